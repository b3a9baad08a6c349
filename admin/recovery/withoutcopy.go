package recovery

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// draft is a deleted organization that is being recreated from a backup because it has no saved copy. It returns locked: nobody and
// nothing can authenticate. The planner then offers the connections, credentials and users as steps that the caller can select.
type draft struct {
	fork      *state.State
	o         *state.Organization
	tombstone *directory.Tombstone
	now       *state.View
	unchanged map[directory.Hash]bool // the organization's users and domains at the time of its deletion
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

// applyTombstone locks a draft, and removes the people who have left. It returns what the operator must check or set up again.
func applyTombstone(fork *state.State, o *state.Organization, t *directory.Tombstone, now *state.View) []string {
	d := draft{fork: fork, o: o, tombstone: t, now: now, unchanged: t.HashSet()}
	d.warnf("the organization is suspended. Its connections are disabled, and have their settings and secrets from the backup")
	d.warnf("tokens, clients, API keys, passkeys, webhooks, the root user, break-glass accounts and the consent at Google Workspace are not restored")
	d.warnf("group memberships, user data, roles, teams and group mappings are restored from the backup and may be out of date. Before you end the suspension, start a full sync at the identity provider, and check the roles")
	d.warnf("log entries written after the backup are lost, and pending invitations must be sent again")
	d.reconcileSettings()
	fork.LockEarlierCopy(o, t)
	d.reconcileUsers()
	o.ScrubErasedUsersFromLogs(now)
	d.disableConnections()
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
			user = d.deactivate(user) // If the user is restored, a new externalId then raises a question.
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
		case inactive:
			d.deactivate(user)
		case user.IsActiveAtSource() && (d.mayHaveOutdatedEmail(user) || d.hasOutdatedSCIMID(user) || d.isInvitedOwner(user)):
			doubted++
			d.deactivate(user)
		}
	}
	for _, deleted := range slices.Collect(o.DeletedUsers()) {
		if d.isErased(deleted.User) {
			fork.EraseDeletedUser(o, deleted)
		} else if !directory.IsProviderActor(deleted.Actor) {
			// The user may have been restored since, and then removed by the identity provider. Without an actor, a later restore asks.
			unknown := *deleted
			unknown.Actor = ""
			state.DeletedUsers.Put(o, &unknown)
		}
	}
	if added > 0 {
		d.warnf("users added after the backup (%d in total) are not restored", added)
	}
	if doubted > 0 {
		d.warnf("some users (%d in total) are restored as deactivated. They are invited owners, their email address may have changed since the backup, or the identity provider may have started to manage them", doubted)
	}
}

// deactivate returns the user's inactive record. No run of the Google sync reactivates the user, because an owner may have
// deactivated them.
func (d *draft) deactivate(user *directory.User) *directory.User {
	if d.fork.ExcludeFromGoogleSync(d.o, user); !user.IsActiveAtSource() {
		return user
	}
	next := *user
	next.SetStatus(false, user.Restrictions)
	next.Version = d.fork.NextSeq()
	next.SetDocument(directory.WithActive(user.Attributes.Text(), false))
	d.o.PutUser(user, &next)
	return &next
}

// isInvitedOwner reports whether a user could sign in with an emailed code alone, and have a role that no identity provider corrects.
func (d *draft) isInvitedOwner(user *directory.User) bool {
	return user.Source == directory.SourceInvited && d.o.DeriveAccess(user, d.now.Timestamp()).Role == directory.RoleOwner
}

// hasOutdatedSCIMID reports whether a user has returned since the backup. The identity provider could not deactivate the user in the
// backup, because it knows them by another ID.
func (d *draft) hasOutdatedSCIMID(user *directory.User) bool {
	hasReturned, underThisID := d.o.ReturnFingerprints(user.ID)
	return d.unchanged[hasReturned] && !d.unchanged[underThisID]
}

// mayHaveOutdatedEmail reports whether a user's email address in the backup may now belong to someone else.
func (d *draft) mayHaveOutdatedEmail(user *directory.User) bool {
	return (user.Source == directory.SourceInvited || user.Source == directory.SourceJIT) && !d.unchanged[d.o.UserFingerprint(user)]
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

// disableConnections also removes what enabling a connection must not bring back, and the requests that could enable one.
func (d *draft) disableConnections() {
	for _, connection := range slices.Collect(d.o.Connections()) {
		d.fork.EmptySignInGroups(d.o, connection.ID)
		next := *connection
		next.Enabled, next.IdentityAssertions, next.Legacy.Key = false, false, nil
		next.Tested, next.Version = 0, d.fork.NextSeq()
		d.fork.PutConnection(d.o, &next)
	}
	for _, request := range slices.Collect(d.o.ConnectionRequests()) {
		if request.State.IsEditable() {
			state.ConnectionRequests.Delete(d.o, request)
		}
	}
}

// reconcileSettings keeps the restrictions and the domains that the organization had in the end. A tombstone of v0.11 has neither.
func (d *draft) reconcileSettings() {
	org, t := *d.o.Record(), d.tombstone
	if t.Detailed {
		org.SignIn = t.SignIn
		org.Phone = t.Phone
		org.SingleToken = t.SingleToken
		org.Withheld = t.Withheld
		org.DeriveEmails = t.DeriveEmails
		org.AgentIdle, org.AgentLifetime = t.AgentIdle, t.AgentLifetime
		org.LongGrantsWithoutSync, org.ForbiddenApplications = t.LongGrantsWithoutSync, t.ForbiddenApplications
		org.SCIM, org.SCIMPaused = t.SCIM, t.SCIMPaused
	} else {
		d.warnf("settings and domains may have changed since the backup. As a precaution, attributes are withheld from applications, and single sign-on is required if the organization has a connection")
		org.SignIn.RequireSSO = org.SignIn.RequireSSO || len(slices.Collect(d.o.Connections())) > 0
		org.Withheld = withholdAllAttributes(org.Withheld, slices.Concat(d.now.Recipients(org.ID), d.fork.Recipients(org.ID)))
	}
	org.Domains = slices.DeleteFunc(slices.Clone(org.Domains), func(name string) bool {
		removed := !d.unchanged[d.o.DomainFingerprint(name)]
		if removed {
			state.Domains.Delete(d.o, &directory.Domain{Name: name})
		}
		return removed
	})
	d.o.DropOrphanedSubdomains(&org)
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
