package console

import (
	"cmp"
	"slices"
	"strings"

	"domicile/internal/api"
)

// maxFailingShown limits the failing organizations on the region's overview. One outage of an identity provider can affect
// thousands.
const maxFailingShown = 10

// findRegionProblems returns what needs the operator's attention. The failing organizations must be sorted by urgency.
func findRegionProblems(req *Request, data *regionData, failing api.FailingOrganizations) ([]attentionItem, error) {
	l := &attentionList{req: req}
	l.checkNodes(data)
	if data.Backup != nil {
		l.checkBackups(&data.Backup.LastBackup)
	}
	err := cmp.Or(l.checkWebhooks(api.Do.Region.ListWebhooks), l.checkPlansAllowSignIn(), l.checkLegacyKeys(), l.checkExpiringCertificates(),
		l.checkRegistrations())
	if err != nil {
		return nil, err
	}
	// The item about plans already covers the organizations that have no other failure.
	named := slices.DeleteFunc(slices.Clone(failing.Organizations), func(o api.FailingOrganization) bool {
		return o.Failures == api.Failures{StoppedByPlan: true}
	})
	for _, o := range named[:min(len(named), maxFailingShown)] {
		if o.SignInFailing {
			l.addForOperator(warning, "Sign-ins of %s are failing.", o.Name).link("View the log", RootURL(o.Slug)+"/sign-ins?outcome=refused")
		}
		switch pageURL := RootURL(o.Slug) + "/directory-sync"; {
		case o.GoogleProblem:
			l.addForOperator(urgent, "The Google Workspace sync of %s needs attention: users who leave may keep their access.", o.Name).
				link("Open the sync", RootURL(o.Slug)+googleSyncPath)
		case o.CredentialRejected:
			l.addForOperator(urgent, "Directory sync of %s needs attention: requests use a credential that no longer works.", o.Name).
				link("Open directory sync", pageURL)
		case o.SyncStopped:
			l.addForOperator(warning, "Directory sync of %s has stopped: no request has arrived for three days.", o.Name).
				link("Open directory sync", pageURL)
		case o.SyncFailing:
			l.addForOperator(warning, "Directory sync of %s is failing.", o.Name).
				link("View the log", RootURL(o.Slug)+"/sync-log?outcome=failed")
		}
	}
	if len(named) > maxFailingShown {
		l.addForOperator(warning, "More organizations have failures.").link("View all", req.URL("/failing"))
	}
	if data.PendingReviews > 0 {
		l.addForOperator(reminder, "%d requests are waiting for your review.", data.PendingReviews).link("Review", req.URL("/reviews"))
	}
	return l.sorted(), nil
}

// checkPlansAllowSignIn adds one item for all organizations whose plan stops their sign-in, because a change of the default plan
// can affect thousands.
func (l *attentionList) checkPlansAllowSignIn() error {
	if !api.Do.ListFailingOrganizations.Allows(l.req.Caller) {
		return nil
	}
	names, count, err := l.req.Console.FindOrganizationsStoppedByPlan(l.req, l.req.NewCall(), maxFailingShown)
	if count == 0 {
		return err
	}
	item := l.addForOperator(warning, "%d organizations cannot use single sign-on, because their plan does not include it.", count)
	item.link("Review the plans", l.req.URL("/plans")).Detail = strings.Join(names, ", ")
	if count > len(names) {
		item.Detail += " " + l.req.Language.Text("and %d more", count-len(names))
	}
	return nil
}

// checkLegacyKeys adds one item for all connections with a legacy key. It stays until the last key is retired.
func (l *attentionList) checkLegacyKeys() error {
	if !api.Do.ListProviders.Allows(l.req.Caller) {
		return nil
	}
	count, err := l.req.Console.CountLegacyKeys(l.req, l.req.NewCall())
	if count > 0 {
		l.addForOperator(warning, "%d connections still use the key of an earlier system.", count).
			link("View the organizations", l.req.URL("/organizations?connection=legacy_key")).Commands = []attentionCommand{{
			l.req.Language.Text("Give each identity provider the connection’s own certificate, then retire the key:"),
			"domicile connection legacy ORGANIZATION CONNECTION --retire-key",
		}}
	}
	return err
}

func (l *attentionList) checkNodes(data *regionData) {
	text := l.req.Language.Text
	if data.hasDivergence("excluded") {
		l.addForOperator(urgent, "An excluded node has data that differs from the majority, and serves no requests. Stop it, move its data directory aside, and start it again.")
	}
	if data.hasDivergence("disputed") || data.hasDivergence("mismatched") {
		item := l.addForOperator(urgent, "The nodes hold different data, and no version has a majority.")
		if data.hasDivergence("disputed") {
			item.Detail = text("Writes are stopped.")
		}
		item.Commands = []attentionCommand{
			{text("Start the nodes that are down, or choose the node to keep:"), "domicile member keep"},
		}
	}
	for _, node := range data.Nodes {
		switch {
		case node.State == "down":
			level := warning
			if data.Tolerance == 0 {
				level = urgent
			}
			l.addForOperator(level, "%s is not responding.", node.Node).
				Detail = text("If it is restarting, wait: it rejoins automatically. Otherwise, check its host and start it again.")
		case node.DiskFull:
			l.addForOperator(urgent, "The disk of %s is full.", node.Node).Detail = text("Free up disk space.")
		case node.IsDiskAlmostFull():
			l.addForOperator(warning, "The disk of %s is almost full.", node.Node).Detail = text("Free up disk space.")
		}
		if node.CertificateExpiresSoon() {
			l.addForOperator(warning, "The certificate of %s expires soon. Renew it.", node.Node)
		}
	}
}

func (l *attentionList) checkBackups(backup *api.LastBackup) {
	text := l.req.Language.Text
	nodesWith := func(code string) string {
		var names []string
		for _, w := range backup.Warnings {
			if w.Code == code {
				names = append(names, w.Node)
			}
		}
		return strings.Join(names, ", ")
	}
	if nodesWith("earlier_backups") != "" {
		l.addForOperator(urgent, "Backups are stopped: the backup location has backups of an earlier region with this cluster ID.").
			Commands = []attentionCommand{
			{text("This region was probably started empty after all disks were lost. Restore the earlier region:"), "domicile restore"},
			{text("Only if you want to continue without its data:"), "domicile backup start-over"},
		}
	}
	if nodes := nodesWith("unchecked"); nodes != "" {
		l.addForOperator(urgent, "Backups are stopped: the leader cannot check the backup location.").
			Commands = []attentionCommand{{text("To see why, run this on %s:", nodes), "domicile backup probe"}}
	}
	if nodes := nodesWith(api.BackupOnDataVolume); nodes != "" {
		l.addForOperator(warning, "The backups are on the same volume as the data of %s, and would be lost with it.", nodes).
			Commands = []attentionCommand{{text("Use a bucket, or a file system that all nodes mount:"), "backup.to"}}
	}
	if nodesWith(api.BackupOtherHistory) != "" {
		l.addForOperator(urgent, "The backup location has changes that this region lacks. Its disks were rolled back, or another region uses the location.")
	}
	stopped := nodesWith("earlier_backups")+nodesWith("unchecked") != ""
	if backup.IsLogLagging() && !stopped {
		l.addForOperator(urgent, "Changes are not reaching the backup location, so a restore would lose them.").
			Commands = []attentionCommand{{text("To see why, run this on the leader:"), "domicile backup probe"}}
	}
	if !backup.Overdue || stopped {
		return
	}
	problem := "The last backup is more than a day old."
	if backup.At == nil {
		problem = "There is no backup yet."
	}
	l.addForOperator(warning, problem).link("View backups", l.req.URL("/backups")).Commands = []attentionCommand{{
		text("Without a backup, you cannot recover the region if all nodes lose their disks. Schedule backups in the node configuration:"),
		"backup.to",
	}}
}
