package console

import (
	"context"
	"slices"
	"time"

	"domicile/internal/api"
)

// RegionPages lists the operator's pages for the whole region, in menu order.
var RegionPages = withSearchPage(OrganizationPages,
	regionPages,
	backupPages,
	organizationListPages,
	reviewListPages,
	planPages,
	applicationPages,
	apiPages,
	rolePages,
	regionLogPages,
	regionSettingPages,
	regionKeyPages,
	regionWebhookPages,
)

var regionPages = []Page{
	{
		Path: "", Title: "Region", Section: sectionOverview, File: "region", Requires: api.Do.ListMembers.Spec,
		Guide: "docs/operate/nodes.md",
		Show:  showRegion, Actions: map[string]Button{
			"dismiss":   {anyCaller{}, dismissItem},
			"lead":      {api.Do.TransferLeader.Spec, transferLeadership},
			"remove":    {api.Do.RemoveMember.Spec, withConfirmation(confirmRemoveNode, removeNode)},
			"allow":     {api.Do.AllowMember.Spec, allowNodeToRejoin},
			"loud":      {api.Do.EndQuiet.Spec, withConfirmation(confirmEndQuiet, leaveQuietMode)},
			"loud-drop": {api.Do.EndQuiet.Spec, withConfirmation(confirmEndQuietAndDiscard, leaveQuietMode)},
		},
		Tasks: []Task{{anyCaller{}, "Check the nodes: cluster, health, leader, certificates, disks, quiet mode"}},
	},
	{
		Path: "/failing", Title: "Failing organizations", Parent: "", File: "failing", Requires: api.Do.ListFailingOrganizations.Spec,
		Guide: "docs/operate/support.md",
		Show:  showFailingOrganizations,
	},
}

var reviewListPages = []Page{
	{
		Path: "/reviews", Title: "Reviews", Section: sectionOrganizations, File: "reviews", Requires: api.Do.ReviewRequests.Spec,
		Guide: "docs/operate/review-connections.md",
		Show:  showPendingReviews,
	},
}

// regionData is the template data for the region's overview page.
type regionData struct {
	Nodes                    []nodeRow
	Seq                      uint64      // highest ledger sequence number on any node
	PendingReviews           int         // number of pending reviews, capped at the page size
	Backup                   *lastBackup // nil if this node cannot reach the other nodes
	Removed                  []api.RemovedMember
	Quiet                    api.Quiet
	Attention                []attentionItem
	ChecksHealth             bool         // whether the caller may see all problems, so that an empty list means that there are none
	Tolerance                int          // number of additional nodes that can fail while the region keeps working
	RecentBackups            []api.Backup // empty if the backup location cannot be listed
	Failing                  int          // number of organizations with failures, capped at the page size
	MoreFailing, MoreReviews bool         // whether these numbers were capped
}

// hasDivergence reports whether any node has the given divergence status. A node has diverged if its data differs from
// that of the other nodes.
func (r *regionData) hasDivergence(divergence string) bool {
	return slices.ContainsFunc(r.Nodes, func(n nodeRow) bool { return n.Divergence == divergence })
}

// lastBackup is the most recent backup and the actor who created it.
type lastBackup struct {
	api.LastBackup
	TakenBy actorView
}

// nodeRow is a cluster node, together with the health metrics that the page shows.
type nodeRow struct {
	api.Member
	Lag         int // replication lag, in number of changes
	DiskPercent int // disk usage in percent, or 0 if unknown
}

// IsDiskAlmostFull reports whether the node's disk is at least 80% full.
func (n nodeRow) IsDiskAlmostFull() bool { return n.DiskPercent >= 80 }

// CertificateExpiresSoon reports whether the node's certificate expires soon.
func (n nodeRow) CertificateExpiresSoon() bool { return expiresSoon(n.Certificate) }

func showRegion(req *Request) (any, error) {
	members, err := runOp(req, api.Do.ListMembers, api.None{})
	if err != nil {
		return nil, err
	}
	data := regionData{Removed: members.Removed, Tolerance: countTolerableFailures(members.Members)}
	data.Quiet, _ = runOp(req, api.Do.GetQuiet, api.None{}) // fails if this node cannot reach the others
	for _, m := range members.Members {
		data.Seq = max(data.Seq, m.Seq)
	}
	for _, m := range members.Members {
		row := nodeRow{Member: m}
		if m.Seq > 0 {
			row.Lag = int(data.Seq - m.Seq)
		}
		if m.DiskSize > 0 {
			row.DiskPercent = int(100 * (m.DiskSize - m.DiskFree) / m.DiskSize)
		}
		data.Nodes = append(data.Nodes, row)
	}
	if backup, err := runOp(req, api.Do.GetLastBackup, api.None{}); err == nil {
		data.Backup = &lastBackup{backup, newActorView(backup.By)}
	}
	if !req.Query.Has("refresh") { // the list is not in the part of the page that refreshes every few seconds
		data.RecentBackups = loadRecentBackups(req)
	}
	waiting, err := runOpIfAllowed(req, api.Do.ReviewRequests, api.Paging{PageSize: 200})
	if err != nil {
		return nil, err
	}
	data.PendingReviews, data.MoreReviews = len(waiting.Reviews), waiting.NextPageToken != ""
	failing, err := runOpIfAllowed(req, api.Do.ListFailingOrganizations,
		api.FailingOrganizationQuery{Order: orderByUrgency, Paging: api.Paging{PageSize: 200}})
	if err != nil {
		return nil, err
	}
	data.Failing, data.MoreFailing = len(failing.Organizations), failing.NextPageToken != ""
	data.ChecksHealth = req.mayRunAll(api.Do.GetLastBackup.Spec, api.Do.ReviewRequests.Spec, api.Do.ListFailingOrganizations.Spec, api.Do.Region.ListWebhooks.Spec)
	data.Attention, err = findRegionProblems(req, &data, failing)
	return data, err
}

// countTolerableFailures returns how many more voters can fail before the region loses its majority.
func countTolerableFailures(members []api.Member) int {
	voters, working := 0, 0
	for _, m := range members {
		if m.Voter {
			voters++
			if m.State != "down" && m.Divergence != "excluded" {
				working++
			}
		}
	}
	return max(0, working-(voters/2+1))
}

// loadRecentBackups returns the newest backups, or none if the backup location does not respond promptly. The overview must
// stay usable during an outage, and the list of backups shows the error.
func loadRecentBackups(req *Request) []api.Backup {
	const maxShown, timeout = 5, time.Second
	quick := *req
	var cancel context.CancelFunc
	quick.Context, cancel = context.WithTimeout(req.Context, timeout)
	defer cancel()
	list, _ := runOp(&quick, api.Do.ListBackups, api.None{})
	return list.Backups[:min(len(list.Backups), maxShown)]
}

// failingList is the template data for the list of organizations with failures.
type failingList struct {
	api.FailingOrganizations
	Next string
}

func showFailingOrganizations(req *Request) (any, error) {
	req = req.withDefaultOrder(orderByUrgency)
	page, err := runOpWithForm(req, api.Do.ListFailingOrganizations, req.Query)
	return failingList{page, req.nextPageURL("/failing", page.NextPage)}, err
}

func transferLeadership(req *Request) (Result, error) {
	member := req.Form.Get("id")
	_, err := runOp(req, api.Do.TransferLeader, api.LeaderTransfer{To: &member})
	return Result{Text: "%s is now the leader.", Args: []any{req.Form.Get("name")}}, err
}

var confirmRemoveNode = confirmPrompt{
	Title: "Remove %s permanently?", Button: "Remove permanently",
	Text: "A removed node cannot rejoin without your approval. If the node is restarting or can be repaired, do not remove it: it will rejoin automatically.",
}

var confirmEndQuiet = confirmPrompt{
	Title: "Leave quiet mode?", Button: "Leave quiet mode",
	Text: "Emails, webhooks and logout notifications will be sent to real users and applications. Do not do this during a recovery drill.",
}

var confirmEndQuietAndDiscard = confirmPrompt{
	Title: "Leave quiet mode?", Button: "Discard queued messages and leave quiet mode",
	Text: "Queued emails and logout notifications will be discarded. Webhook events will still be delivered, because applications rely on them.",
}

func leaveQuietMode(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.EndQuiet, api.EndQuiet{Drop: req.Form.Get("do") == "loud-drop"})
	return Result{Text: "The region has resumed sending emails, webhooks and logout notifications."}, err
}

func allowNodeToRejoin(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.AllowMember, api.None{}, req.Form.Get("id"))
	return Result{
		Text: "%s can now rejoin the region. Start the node with an empty data directory.", Args: []any{req.Form.Get("id")},
	}, err
}

func removeNode(req *Request) (Result, error) {
	_, err := runOp(req, api.Do.RemoveMember, api.None{}, req.Form.Get("id"))
	return Result{Text: "%s was removed from the region.", Args: []any{req.Form.Get("name")}}, err
}

// reviewList is the template data for the list of connection requests that await review.
type reviewList struct {
	api.Reviews
	Next string
}

func showPendingReviews(req *Request) (any, error) {
	pending, err := runOpWithForm(req, api.Do.ReviewRequests, req.Query)
	return reviewList{pending, req.nextPageURL("/reviews", pending.NextPage)}, err
}
