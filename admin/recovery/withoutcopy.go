package recovery

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// draft is a deleted organization that is being recreated from a backup because it has no saved copy. Any item that may
// have been revoked since the backup is removed from the draft. The planner then offers those items as steps that the
// caller can select.
type draft struct {
	fork      *state.State
	o         *state.Organization
	tombstone *directory.Tombstone
	now       *state.View
	unchanged map[directory.Hash]bool // fingerprints of the organization's items at the time of its deletion
	doubts    []string
}

// checkBackupUsable returns an error unless the region has records of all erasures since the backup.
func checkBackupUsable(then orgView, now *state.View, t *directory.Tombstone) error {
	beforeArrival := then.region.Timestamp() < t.Arrived || then.region.Timestamp() == t.Arrived && then.IsTestCopy()
	if t.Deleted == 0 || then.storedLevel < levels.V0_11 || beforeArrival || isOlderThanErasures(then, now) {
		return directory.Errorf(directory.KindConflict, "backup",
			"cannot restore the deleted organization from this backup, which may contain erased users; specify a newer backup")
	}
	return nil
}

// applyTombstone removes items from a draft if the tombstone shows that they were revoked. It returns warnings about
// what may have changed since the backup.
func applyTombstone(fork *state.State, o *state.Organization, t *directory.Tombstone, now *state.View) []string {
	d := draft{fork: fork, o: o, tombstone: t, now: now, unchanged: make(map[directory.Hash]bool, len(t.Credentials))}
	for _, hash := range t.Credentials {
		d.unchanged[hash] = true
	}
	d.warnf("group memberships, user data, roles, teams and group mappings are restored from the backup and may be out of date. Check the roles, and start a full sync at the identity provider")
	d.warnf("log entries written after the backup are lost, and pending invitations must be sent again")
	root := o.Record().RootEmail
	if fork.DropRevokedCredentials(o, t); root != o.Record().RootEmail {
		d.warnf("the root user was replaced after the backup was created; set the root user's email address again")
	}
	for client := range o.SCIMClients() {
		d.warnf("OAuth client %s is restored with its secret from the backup. A secret that was created since no longer works; if there was one, rotate the secret again", client.Name)
	}
	if _, ok := o.GoogleSync(); ok {
		d.warnf("Google Workspace may have been disconnected since the backup, so it needs a new consent")
	}
	d.reconcileUsers()
	o.ScrubErasedUsersFromLogs(now)
	d.reconcileConnections()
	d.reconcileSettings()
	d.reconcileWebhooks()
	return d.doubts
}

func (d *draft) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(d.doubts, text) {
		d.doubts = append(d.doubts, text)
	}
}

// isErased reports whether a user of the organization was erased.
func (d *draft) isErased(user *directory.User) bool {
	return d.now.IsErased(d.tombstone.Organization, user.ID)
}

func (d *draft) reconcileUsers() {
	fork, o, t := d.fork, d.o, d.tombstone
	added, doubted := len(t.Active), 0
	for _, user := range slices.Collect(o.AllUsers()) {
		_, active := slices.BinarySearch(t.Active, user.Number)
		_, inactive := slices.BinarySearch(t.Inactive, user.Number)
		if active {
			added--
		}
		d.endRestoredAccess(user)
		switch {
		case !active && !inactive || d.isErased(user):
			groups := slices.Collect(o.GroupsOf(user.Number))
			fork.ExcludeFromGoogleSync(o, user)
			fork.DeleteUser(o, user)
			fork.DeleteStaleCredentials(o, user.UserNameKey)
			state.DeletedUsers.Put(o, &directory.DeletedUser{ // PutDeletedUser could evict a recent leaver.
				Organization: t.Organization,
				User:         user,
				Groups:       groups,
				Seq:          fork.NextSeq(),
				Deleted:      t.Deleted,
				Expires:      t.Deleted + directory.DeletedRetention,
			})
		case user.IsActiveAtSource() && (inactive || d.mayHaveOutdatedEmail(user) || d.hasOutdatedSCIMID(user)):
			if active {
				doubted++
			}
			fork.ExcludeFromGoogleSync(o, user)
			next := *user
			next.SetStatus(false, user.Restrictions)
			next.Version = fork.NextSeq()
			next.SetDocument(directory.WithActive(user.Attributes.Text(), false))
			o.PutUser(user, &next)
		case inactive: // The user may have been active since the backup, and then deactivated by an owner.
			fork.ExcludeFromGoogleSync(o, user)
		}
	}
	for _, deleted := range slices.Collect(o.DeletedUsers()) {
		if d.isErased(deleted.User) {
			fork.EraseDeletedUser(o, deleted)
		}
	}
	if added > 0 {
		d.warnf("users added after the backup (%d in total) are not restored", added)
	}
	if doubted > 0 {
		d.warnf("some users (%d in total) are restored as deactivated. Since the backup, their email address may have changed, or the identity provider may have started to manage them", doubted)
	}
}

// hasOutdatedSCIMID reports whether a user has returned since the backup. The identity provider could not deactivate the user in the
// backup, because it knows them by another ID.
func (d *draft) hasOutdatedSCIMID(user *directory.User) bool {
	hasReturned, underThisID := d.o.ReturnFingerprints(user.ID)
	return d.unchanged[hasReturned] && !d.unchanged[underThisID]
}

// mayHaveOutdatedEmail reports whether a user's email address in the backup may now belong to someone else. Tombstones
// written before v0.19 do not record enough to tell. In that case, it returns true only for owners and
// administrators.
func (d *draft) mayHaveOutdatedEmail(user *directory.User) bool {
	if user.Source != directory.SourceInvited && user.Source != directory.SourceJIT {
		return false
	}
	if d.tombstone.Detailed {
		return !d.unchanged[d.o.UserFingerprint(user)]
	}
	return d.o.DeriveAccess(user, d.now.Timestamp()).Role.Rank() > directory.RoleMember.Rank()
}

// endRestoredAccess revokes any access that was restored to a user after a loss. Such access is temporary and may have
// ended since the backup.
func (d *draft) endRestoredAccess(user *directory.User) {
	ended := d.o.RemoveMembershipsRestoredFrom(0, user.Number)
	if d.fork.DropRestoredGrants(d.o, 0, user.Number, func(*directory.Grant) bool { return true }) || ended {
		d.fork.DropStaleOverrides(d.o, user.Number)
		d.warnf("temporary access that owners granted to users who had lost access has been revoked")
	}
}

func (d *draft) reconcileConnections() {
	for _, connection := range slices.Collect(d.o.Connections()) {
		if d.unchanged[d.o.ConnectionFingerprint(connection)] {
			d.endUnlinkedMemberships(connection.ID)
			continue
		}
		d.fork.EmptySignInGroups(d.o, connection.ID) // the change may have ended the memberships
		d.warnf("connection %s is restored as disabled because it may have been changed, disabled or deleted since the backup. Its settings and secret come from the backup", connectionName(connection))
		next := *connection
		next.Enabled, next.Tested, next.Version = false, 0, d.fork.NextSeq()
		next.IdentityAssertions = false // Enabling the connection must not undo that an owner has turned them off.
		if next.Legacy.HasKey() {
			d.warnf("connection %s is restored without its legacy key, which may have been retired", connectionName(connection))
			next.Legacy.Key = nil
		}
		d.fork.PutConnection(d.o, &next)
		dropWaitingRequest(d.o, connection.ID)
	}
}

// endUnlinkedMemberships removes users from a connection's groups unless they still have a linked account there. Removing the
// link may have ended their memberships.
func (d *draft) endUnlinkedMemberships(id directory.ConnectionID) {
	isAtConnection := func(link *directory.Link) bool { return link.Connection == id }
	for _, confirmation := range slices.Collect(d.o.GroupConfirmations(id)) {
		user, ok := d.o.UserByNumber(confirmation.User)
		if !ok || !slices.ContainsFunc(slices.Collect(d.o.LinksOf(user.ID)), isAtConnection) {
			d.fork.LeaveSignInGroups(d.o, id, confirmation.User)
		}
	}
}

func (d *draft) reconcileWebhooks() {
	for _, webhook := range slices.Collect(d.fork.WebhooksOf(d.tombstone.Organization)) {
		if !d.unchanged[d.o.WebhookFingerprint(webhook)] {
			d.warnf("webhook %s is skipped because it may have been changed or deleted since the backup. Select the webhook to restore it with the secret from the backup", webhook.Name)
			state.Webhooks.Delete(d.fork, webhook)
		}
	}
}

func (d *draft) reconcileSettings() {
	org, t := *d.o.Record(), d.tombstone
	if t.Detailed {
		org.SignIn = t.SignIn
		org.Phone = t.Phone
		org.SingleToken = t.SingleToken
		org.Withheld = t.Withheld
		org.AgentIdle, org.AgentLifetime = t.AgentIdle, t.AgentLifetime
		org.LongGrantsWithoutSync, org.ForbiddenApplications = t.LongGrantsWithoutSync, t.ForbiddenApplications
		org.SCIM, org.SCIMPaused = t.SCIM, t.SCIMPaused
		org.Domains = slices.DeleteFunc(slices.Clone(org.Domains), func(name string) bool {
			removed := !d.unchanged[d.o.DomainFingerprint(name)]
			if removed {
				state.Domains.Delete(d.o, &directory.Domain{Name: name})
			}
			return removed
		})
	} else {
		d.warnf("settings and domains may have changed since the backup. As a precaution, attributes are withheld from applications, and single sign-on is required if the organization has a connection")
		org.SignIn.RequireSSO = org.SignIn.RequireSSO || len(slices.Collect(d.o.Connections())) > 0
		org.Withheld = withholdAllAttributes(org.Withheld, slices.Concat(d.now.Recipients(org.ID), d.fork.Recipients(org.ID)))
	}
	d.fork.PutOrganization(&org)
}

// withholdAllAttributes adds every attribute that any recipient would receive to the list of withheld attributes.
func withholdAllAttributes(withheld []string, recipients []state.Recipient) []string {
	withheld = slices.Clip(withheld)
	for _, recipient := range recipients {
		for _, name := range recipient.Attributes {
			if strings.Contains(name, ":") {
				name = directory.CustomAttributes
			}
			if !directory.ContainsAttribute(withheld, name) {
				withheld = append(withheld, name)
			}
		}
	}
	return withheld
}
