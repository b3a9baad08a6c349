package pages

import (
	"slices"
	"strings"

	"domicile/internal/api"
)

// OfRegion are the operator's pages about the whole region, as the menu has them.
var OfRegion = slices.Concat(
	regionPages,
	organizationPages,
	applicationPages,
	rolePages,
	regionKeyPages,
	regionWebhookPages,
	regionLogPages,
	regionSettingPages,
)

var regionPages = []Page{
	{Path: "", Title: "Region", File: "region", For: api.Do.ListMembers, Show: region, Acts: map[string]Act{
		"lead": lead, "remove": sure(lostNode, removeMember), "allow": allowMember,
		"loud": sure(realRegion, endQuiet), "loud-drop": sure(realRegionDrop, endQuiet),
	}},
	{Path: "/reviews", Title: "Reviews", File: "reviews", For: api.Do.ReviewRequests, Show: reviews},
}

var regionSettingPages = []Page{
	{Path: "/settings", Title: "Settings", File: "region-settings", For: api.Do.PutSettings, Call: api.Do.GetSettings, Show: regionSettings, Acts: map[string]Act{
		"save": submit(api.Do.PutSettings, Done{Text: "The settings were saved."}),
	}},
}

// regionOf is what region shows.
type regionOf struct {
	Nodes   []node
	Seq     uint64      // the newest change that any node has
	Waiting int         // reviews, up to a page of them
	Backup  *lastBackup // nil: this node cannot know, because it has lost the others
	Removed []api.RemovedMember
	Quiet   api.Quiet
}

// Has reports whether any node reports this divergence.
func (r regionOf) Has(divergence string) bool {
	return slices.ContainsFunc(r.Nodes, func(n node) bool { return n.Divergence == divergence })
}

// lastBackup is one with who took it.
type lastBackup struct {
	api.LastBackup
	Who doer
}

// Nodes returns the names of the nodes that have a warning with a code, separated by commas.
func (b *lastBackup) Nodes(code string) string {
	var names []string
	for _, w := range b.Warnings {
		if w.Code == code {
			names = append(names, w.Node)
		}
	}
	return strings.Join(names, ", ")
}

// node is a member with what to look at.
type node struct {
	api.Member
	Lag  int // changes that others have and it has not
	Disk int // percent that is full; 0: not known
}

// Full reports whether a disk needs somebody.
func (n node) Full() bool { return n.Disk >= 80 }

// EndsSoon reports whether the certificate needs somebody.
func (n node) EndsSoon() bool { return endsSoon(n.Certificate) }

func region(v *Visit) (any, error) {
	members, err := ask(v, api.Do.ListMembers, api.None{})
	if err != nil {
		return nil, err
	}
	shown := regionOf{Removed: members.Removed}
	shown.Quiet, _ = ask(v, api.Do.GetQuiet, api.None{}) // or this node has lost the others
	for _, m := range members.Members {
		shown.Seq = max(shown.Seq, m.Seq)
	}
	for _, m := range members.Members {
		one := node{Member: m}
		if m.Seq > 0 {
			one.Lag = int(shown.Seq - m.Seq)
		}
		if m.DiskSize > 0 {
			one.Disk = int(100 * (m.DiskSize - m.DiskFree) / m.DiskSize)
		}
		shown.Nodes = append(shown.Nodes, one)
	}
	if backup, err := ask(v, api.Do.GetLastBackup, api.None{}); err == nil {
		shown.Backup = &lastBackup{backup, doerOf(backup.By)}
	}
	waiting, err := ask(v, api.Do.ReviewRequests, api.Paging{})
	shown.Waiting = len(waiting.Reviews)
	return shown, err
}

func lead(v *Visit) (Done, error) {
	member := v.Form.Get("id")
	_, err := ask(v, api.Do.TransferLeader, api.Successor{To: &member})
	return Done{Text: "%s is now the leader.", About: []any{v.Form.Get("name")}}, err
}

var lostNode = question{
	Title: "Remove %s permanently?", Button: "Remove permanently",
	Text: "Do not remove a node that is restarting or can be repaired: it rejoins automatically. A removed node cannot join again until you allow it.",
}

var realRegion = question{
	Title: "Leave quiet mode?", Button: "Leave quiet mode",
	Text: "Mails, webhooks and logouts will be sent to real people and applications. Do not do this in a drill.",
}

var realRegionDrop = question{
	Title: "Leave quiet mode?", Button: "Discard waiting messages and leave quiet mode",
	Text: "Waiting mails and logouts will be discarded. Webhooks get all events, because applications rely on them.",
}

func endQuiet(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.EndQuiet, api.EndQuiet{Drop: v.Form.Get("do") == "loud-drop"})
	return Done{Text: "The region now sends mails, webhooks and logouts."}, err
}

func allowMember(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.AllowMember, api.None{}, v.Form.Get("id"))
	return Done{Text: "%s can join again with an empty data directory.", About: []any{v.Form.Get("id")}}, err
}

func removeMember(v *Visit) (Done, error) {
	_, err := ask(v, api.Do.RemoveMember, api.None{}, v.Form.Get("id"))
	return Done{Text: "%s was removed from the region.", About: []any{v.Form.Get("name")}}, err
}

// reviewList is what reviews shows.
type reviewList struct {
	api.Reviews
	Next string
}

func reviews(v *Visit) (any, error) {
	waiting, err := askWith(v, api.Do.ReviewRequests, v.Query)
	return reviewList{waiting, v.next("/reviews", waiting.NextPage)}, err
}

func regionSettings(v *Visit) (any, error) { return ask(v, api.Do.GetSettings, api.None{}) }
