package pages

import (
	"slices"
	"strings"

	"domicile/internal/api"
)

// OfRegion are the operator's pages about the whole region, as the menu has them.
var OfRegion = slices.Concat(
	regionPages,
	organizationListPages,
	applicationPages,
	rolePages,
	regionKeyPages,
	regionWebhookPages,
	regionLogPages,
	regionSettingPages,
)

var regionPages = []Page{
	{Path: "", Title: "Region", File: "region", Requires: api.Do.ListMembers, Show: showRegion, Actions: map[string]Action{
		"lead": transferLeadership, "remove": withConfirmation(confirmRemoveNode, removeMember), "allow": allowMember,
		"loud": withConfirmation(confirmEndQuiet, endQuiet), "loud-drop": withConfirmation(confirmEndQuietAndDiscard, endQuiet),
	}},
	{Path: "/reviews", Title: "Reviews", File: "reviews", Requires: api.Do.ReviewRequests, Show: showReviews},
}

var regionSettingPages = []Page{
	{Path: "/settings", Title: "Settings", File: "region-settings", Requires: api.Do.PutSettings, APICall: api.Do.GetSettings, Show: showRegionSettings, Actions: map[string]Action{
		"save": formAction(api.Do.PutSettings, Result{Text: "The settings were saved."}),
	}},
}

// regionData is what region shows.
type regionData struct {
	Nodes   []nodeRow
	Seq     uint64      // the newest change that any node has
	Waiting int         // reviews, up to a page of them
	Backup  *lastBackup // nil: this node cannot know, because it has lost the others
	Removed []api.RemovedMember
	Quiet   api.Quiet
}

// Has reports whether any node reports this divergence.
func (r regionData) Has(divergence string) bool {
	return slices.ContainsFunc(r.Nodes, func(n nodeRow) bool { return n.Divergence == divergence })
}

// lastBackup is one with who took it.
type lastBackup struct {
	api.LastBackup
	Who actorView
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

// nodeRow is a member with what to look at.
type nodeRow struct {
	api.Member
	Lag  int // changes that others have and it has not
	Disk int // percent that is full; 0: not known
}

// Full reports whether a disk needs somebody.
func (n nodeRow) Full() bool { return n.Disk >= 80 }

// EndsSoon reports whether the certificate needs somebody.
func (n nodeRow) EndsSoon() bool { return expiresSoon(n.Certificate) }

func showRegion(v *Request) (any, error) {
	members, err := runOp(v, api.Do.ListMembers, api.None{})
	if err != nil {
		return nil, err
	}
	data := regionData{Removed: members.Removed}
	data.Quiet, _ = runOp(v, api.Do.GetQuiet, api.None{}) // or this node has lost the others
	for _, m := range members.Members {
		data.Seq = max(data.Seq, m.Seq)
	}
	for _, m := range members.Members {
		row := nodeRow{Member: m}
		if m.Seq > 0 {
			row.Lag = int(data.Seq - m.Seq)
		}
		if m.DiskSize > 0 {
			row.Disk = int(100 * (m.DiskSize - m.DiskFree) / m.DiskSize)
		}
		data.Nodes = append(data.Nodes, row)
	}
	if backup, err := runOp(v, api.Do.GetLastBackup, api.None{}); err == nil {
		data.Backup = &lastBackup{backup, newActorView(backup.By)}
	}
	waiting, err := runOp(v, api.Do.ReviewRequests, api.Paging{})
	data.Waiting = len(waiting.Reviews)
	return data, err
}

func transferLeadership(v *Request) (Result, error) {
	member := v.Form.Get("id")
	_, err := runOp(v, api.Do.TransferLeader, api.LeaderTransfer{To: &member})
	return Result{Text: "%s is now the leader.", Args: []any{v.Form.Get("name")}}, err
}

var confirmRemoveNode = confirmPrompt{
	Title: "Remove %s permanently?", Button: "Remove permanently",
	Text: "Do not remove a node that is restarting or can be repaired: it rejoins automatically. A removed node cannot join again until you allow it.",
}

var confirmEndQuiet = confirmPrompt{
	Title: "Leave quiet mode?", Button: "Leave quiet mode",
	Text: "Mails, webhooks and logouts will be sent to real people and applications. Do not do this in a drill.",
}

var confirmEndQuietAndDiscard = confirmPrompt{
	Title: "Leave quiet mode?", Button: "Discard waiting messages and leave quiet mode",
	Text: "Waiting mails and logouts will be discarded. Webhooks get all events, because applications rely on them.",
}

func endQuiet(v *Request) (Result, error) {
	_, err := runOp(v, api.Do.EndQuiet, api.EndQuiet{Drop: v.Form.Get("do") == "loud-drop"})
	return Result{Text: "The region now sends mails, webhooks and logouts."}, err
}

func allowMember(v *Request) (Result, error) {
	_, err := runOp(v, api.Do.AllowMember, api.None{}, v.Form.Get("id"))
	return Result{Text: "%s can join again with an empty data directory.", Args: []any{v.Form.Get("id")}}, err
}

func removeMember(v *Request) (Result, error) {
	_, err := runOp(v, api.Do.RemoveMember, api.None{}, v.Form.Get("id"))
	return Result{Text: "%s was removed from the region.", Args: []any{v.Form.Get("name")}}, err
}

// reviewList is what reviews shows.
type reviewList struct {
	api.Reviews
	Next string
}

func showReviews(v *Request) (any, error) {
	pending, err := runForm(v, api.Do.ReviewRequests, v.Query)
	return reviewList{pending, v.nextPageURL("/reviews", pending.NextPage)}, err
}

func showRegionSettings(v *Request) (any, error) { return runOp(v, api.Do.GetSettings, api.None{}) }
