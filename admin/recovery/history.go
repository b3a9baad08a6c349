package recovery

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
)

// The functions in this file use the audit log and the event feed to find out what happened since the backup. Comparing
// the backup with the current state is not always enough.

func (p *planner) auditRowsSinceBackup() iter.Seq[*directory.AuditRow] {
	return p.now.AuditRowsFrom(p.then.region.Seq() + 1)
}

// isAuditCompleteSinceBackup reports whether the audit log goes back as far as the backup. If so, the log contains every later
// change to settings and resources.
func (p *planner) isAuditCompleteSinceBackup() bool {
	for row := range p.now.AuditRowsFrom(0) {
		if row.Chain() == directory.ChainOther {
			return row.Seq <= p.then.region.Seq() && !p.hasAuditGap()
		}
	}
	return false
}

// hasAuditGap reports whether the organization was restored without a copy since the backup, which loses a part of its history.
func (p *planner) hasAuditGap() bool {
	for row := range p.auditRowsSinceBackup() {
		if slices.Contains(row.Changes, directory.AuditGap) {
			return true
		}
	}
	return false
}

// findDeletionIfUnchanged returns the audit row that records the deletion of a connection or webhook. It returns false
// unless the log proves that the resource did not change between the backup and the deletion, because any change might
// have replaced its secret.
func (p *planner) findDeletionIfUnchanged(kind, id string) (deletion *directory.AuditRow, ok bool) {
	for row := range p.auditRowsSinceBackup() {
		switch {
		case row.Subject == id && row.Event == kind+".changed":
			return nil, false
		case deletion == nil && kind == "connection" && strings.HasPrefix(row.Event, "request."):
			// Audit rows for connection requests do not name the connection, so assume that the request changed this
			// connection.
			return nil, false
		case row.Subject == id && row.Event == kind+".deleted":
			deletion = row
		}
	}
	return deletion, deletion != nil && p.isAuditCompleteSinceBackup()
}

// wasTrueBeforeChange reports whether a boolean field was true before the change in the given audit row.
func wasTrueBeforeChange(row *directory.AuditRow, field string) bool {
	return slices.ContainsFunc(row.Changes, func(c directory.AuditChange) bool { return c.Field == field && c.Old == "true" })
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
	for event := range p.now.EventsAfter(directory.EventPosition{Seq: p.then.region.Seq()}) {
		if event.Kind == directory.UserActivated && directory.IsProviderActor(event.Actor) && event.Seq > last[event.ID] {
			delete(last, event.ID)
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

// findDeprovisionedEmails returns the email addresses and usernames of users that the identity provider has deactivated
// or deleted since the backup.
func (p *planner) findDeprovisionedEmails() map[string]bool {
	addresses := make(map[string]bool)
	add := func(user *directory.User, seq uint64) {
		if user.Source == directory.SourceSCIM && seq > p.then.region.Seq() {
			for _, address := range userNameAndEmails(user) {
				addresses[address] = true
			}
		}
	}
	for user := range p.now.UsersBySource(directory.SourceSCIM, 0) {
		if !user.Active {
			add(user, user.Version)
		}
	}
	for deleted := range p.now.DeletedUsers() {
		add(deleted.User, deleted.Seq)
	}
	return addresses
}

// wasErasedSinceBackup reports whether a user with the given email address was erased after the backup.
func (p *planner) wasErasedSinceBackup(address string) bool {
	return p.now.region.IsNameErasedSince(p.now.Organization, address, p.then.region.Timestamp())
}
