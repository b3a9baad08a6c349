package recovery

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/collections"
)

// The functions in this file use the audit log and the event feed to find out what happened since the backup. Comparing
// the backup with the current state is not always enough.

// isAfterBackup reports whether a change is newer than the backup. It also compares times, because restoring a region turns its
// seq back.
func (p *planner) isAfterBackup(seq uint64, at directory.Time) bool {
	return seq > p.then.region.Seq() || at > p.then.region.Timestamp()
}

// auditRowsSinceBackup iterates over the audit rows that are newer than the backup. If subjects or events are given, it skips most
// other rows.
func (p *planner) auditRowsSinceBackup(subjectsAndEvents ...string) iter.Seq[*directory.AuditRow] {
	from := p.then.region.Seq() + 1
	for row := range p.now.FindOldestAuditRows(state.LogQuery{Since: p.now.region.EarliestTimeAfter(p.then.region) + 1}) {
		from = min(from, row.Seq)
		break
	}
	q := state.RowsFrom(from)
	for _, text := range subjectsAndEvents {
		q.Keys = append(q.Keys, state.TextKeys(text)...)
	}
	return collections.Filter(p.now.FindOldestAuditRows(q), func(row *directory.AuditRow) bool { return p.isAfterBackup(row.Seq, row.At) })
}

// mayHaveEvicted reports whether the audit log may have evicted rows of one chain that are newer than the backup.
func (p *planner) mayHaveEvicted(chain directory.AuditChain) bool {
	first, rows := p.now.AuditChainStart(chain)
	return rows >= directory.MaxAuditRows && p.isAfterBackup(first.Seq, first.At)
}

// isAuditCompleteSinceBackup reports whether the audit log goes back as far as the backup. If so, the log contains every later
// change to settings and resources.
func (p *planner) isAuditCompleteSinceBackup() bool {
	first, rows := p.now.AuditChainStart(directory.ChainOther)
	return rows > 0 && first.Seq <= p.then.region.Seq() && !p.mayHaveEvicted(directory.ChainOther) && !p.hasAuditGap()
}

// hasAuditGap reports whether the organization may have been restored without a copy since the backup, which loses a part of its
// history. If the row that says so may have been evicted, any deletion or move counts.
func (p *planner) hasAuditGap() bool {
	for row := range p.auditRowsSinceBackup("organization") {
		if slices.Contains(row.Changes, directory.AuditGap) {
			return true
		}
	}
	t := p.now.region.Tombstone(p.now.Record().ID)
	mayHaveLeft := max(t.Deleted, t.Arrived) >= p.then.region.Timestamp() || isOlderThanErasures(p.then, p.now.region)
	return mayHaveLeft && p.mayHaveEvicted(directory.ChainOther)
}

// isOlderThanErasures reports whether the region may have forgotten erasures and tombstones that are newer than a backup.
func isOlderThanErasures(then orgView, now *state.View) bool {
	return now.Timestamp() >= then.region.Timestamp()+directory.ErasedRetention
}

// wasOnlyDeleted reports whether the audit log proves that a webhook did not change between the backup and its deletion. Any change
// might have replaced its secret.
func (p *planner) wasOnlyDeleted(old *directory.Webhook) (isDeleted bool) {
	wasPaused := func(c directory.AuditChange) bool { return c.Field == "paused" && c.Old == "true" }
	for row := range p.auditRowsSinceBackup(string(old.ID)) {
		switch {
		case row.Subject != string(old.ID):
		case row.Event == "webhook.changed":
			return false
		case row.Event == "webhook.deleted":
			isDeleted = old.Paused || !slices.ContainsFunc(row.Changes, wasPaused)
		}
	}
	return isDeleted && p.isAuditCompleteSinceBackup()
}

func (p *planner) wasAdoptedSinceBackup(key *directory.Key) bool {
	for row := range p.auditRowsSinceBackup(string(key.ID)) {
		if row.Event == "key.adopted" && row.Subject == string(key.ID) {
			return true
		}
	}
	return false
}

// findManuallyActivatedUsers returns the users who were activated manually since the backup. It omits users whom the
// identity provider activated afterward.
func (p *planner) findManuallyActivatedUsers() map[directory.ResourceID]bool {
	last := make(map[directory.ResourceID]uint64)
	for row := range p.auditRowsSinceBackup() { // The audit log does not record changes by the identity provider.
		if row.Event == "user.changed" &&
			slices.Contains(row.Changes, directory.AuditChange{Field: "active", Old: "false", New: "true"}) {
			last[directory.ResourceID(row.Subject)] = row.Seq
		}
	}
	for event := range p.now.Feed().WithoutSessions().After(directory.EventPosition{}) {
		if event.Kind == directory.UserActivated && directory.IsProviderActor(event.Actor) && event.Seq > last[event.ID] {
			delete(last, event.ID)
		}
	}
	for row := range p.now.SyncLog() { // The feed has no such event for a user who is blocked or unconfirmed.
		if len(last) == 0 || !p.isAfterBackup(row.Seq, row.At) {
			break
		}
		_, transition := row.SplitChanges()
		if transition == directory.SyncReactivated && directory.IsProviderActor(row.Actor) && row.Seq > last[row.ID] {
			delete(last, row.ID)
		}
	}
	activated := make(map[directory.ResourceID]bool, len(last))
	for id := range last {
		activated[id] = true
	}
	return activated
}

// findUsersRestoredAfterIdPDeletion returns the users who were restored since the backup without an earlier manual
// deletion in the audit log. The identity provider probably deleted these users. They still count as deleted by the
// identity provider if they are deleted again, for example by an undo.
func (p *planner) findUsersRestoredAfterIdPDeletion() map[directory.ResourceID]bool {
	restored := make(map[directory.ResourceID]bool)
	for row := range p.auditRowsSinceBackup() {
		id := directory.ResourceID(row.Subject)
		if _, seen := restored[id]; !seen && (row.Event == "user.deleted" || row.Event == "user.restored") {
			restored[id] = row.Event == "user.restored"
		}
	}
	return restored
}

// leaverEmails holds the email addresses and usernames of the users who have left since the backup. It includes those given up since
// the backup, because identity providers rename leavers.
type leaverEmails struct {
	deprovisioned map[string]bool // The identity provider has deactivated or deleted the user.
	deactivated   map[string]bool // The user is inactive for another reason, such as a block, or was converted after a deactivation.
}

func (p *planner) findLeaverEmails() *leaverEmails {
	leavers := &leaverEmails{deprovisioned: make(map[string]bool), deactivated: make(map[string]bool)}
	add := func(user *directory.User, seq uint64, at directory.Time, isDeleted bool) {
		isDeprovisioned := user.Source == directory.SourceSCIM && (isDeleted || !user.IsActiveAtSource())
		if !p.isAfterBackup(seq, at) || (user.Active && !isDeprovisioned) {
			return
		}
		addresses := leavers.deactivated
		if isDeprovisioned {
			addresses = leavers.deprovisioned
		}
		for _, address := range userNameAndEmails(user) {
			addresses[address] = true
		}
		for former := range p.now.FormerNamesOf(user.ID) {
			if !former.External && (former.Seq > p.then.region.Seq() || !p.then.HadName(user.ID, former.Name)) {
				addresses[former.Name] = true
			}
		}
	}
	for user := range p.now.AllUsers() {
		if !user.Active {
			add(user, user.Version, user.Modified, false)
		}
	}
	for deleted := range p.now.DeletedUsers() {
		add(deleted.User, deleted.Seq, deleted.Deleted, true)
	}
	return leavers
}

// wasErasedSinceBackup reports whether a user with the given email address was erased after the backup.
func (p *planner) wasErasedSinceBackup(address string) bool {
	return p.now.region.IsNameErasedSince(p.now.Organization, address, p.now.region.EarliestTimeAfter(p.then.region))
}
