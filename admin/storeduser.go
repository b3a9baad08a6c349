package admin

import (
	"context"
	"encoding/json"
	"slices"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/disclosure"
)

// getStoredUser reads everything by the user's ID and from one view, because names and SCIM IDs pass to other people.
func (s *Service) getStoredUser(ctx context.Context, call api.Call, _ api.None) (out api.StoredUser, err error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return out, err
	}
	current := o.UserIncludingDeleted(directory.ResourceID(call.ID))
	if current == nil {
		return out, userNotFoundError(directory.ResourceID(call.ID))
	}
	user := personBehind(o, current)
	if deleted, ok := o.DeletedUser(user.ID); ok {
		record := *deleted
		if record.User = user; user != current {
			record.Groups = nil // Some may be the next person's.
		}
		out.User = s.toAPIDeletedUser(call, o, &record)
	} else {
		out.User = s.toAPIUserWithGroups(call, o, user, access.OwnGroups(o, user))
	}
	out.Attributes = visibleAttributes(call, o, user)
	out.Links = findStoredLinks(o, user.ID, out.User.Deleted != nil)
	out.Shared = findSharedNames(o, user)

	switch {
	case !hasReceivedDocument(o, user):
	case !api.Do.DryRunScim.Allows(call.Caller) || disclosure.HidesReceivedValues(call.Caller):
		out.Omitted = append(out.Omitted, "scim")
	default:
		out.SCIM = json.RawMessage(user.Attributes.Text())
	}
	if api.Do.GetUserAccess.Allows(call.Caller) {
		out.Access = new(s.access.StoredAccess(view, o, call.Caller, user))
	} else {
		out.Omitted = append(out.Omitted, "access")
	}
	return out, nil
}

// personBehind returns a user as they were before their record may have been reused. The user's links, grants and logs
// are that person's, whatever an owner answers.
func personBehind(o *state.Organization, user *directory.User) *directory.User {
	found := o.FormerPersonOf(user)
	if found == nil {
		return user
	}
	former := *found
	former.Source = user.Source
	former.SetStatus(user.IsActiveAtSource(), user.Restrictions)
	return &former
}

// hasReceivedDocument reports whether SCIM or an import has sent a user's document. The document of another user only
// repeats their names. A user whom an owner took back from SCIM before v0.43 has no import record, but an externalId.
func hasReceivedDocument(o *state.Organization, user *directory.User) bool {
	_, wasImportedOrTakenBack := o.ImportRecord(user.ID)
	return user.Source == directory.SourceSCIM || wasImportedOrTakenBack || user.Source == directory.SourceInvited && user.ExternalID != ""
}

// findStoredLinks returns a user's links, oldest first. Those of a deleted user are retired, and return after a restore.
func findStoredLinks(o *state.Organization, user directory.ResourceID, isDeleted bool) (links []api.Link) {
	for link := range o.LinksOf(user) {
		links = append(links, toAPILinkedAccount(o, link))
	}
	for _, retired := range o.RetiredLinksOf(user) {
		if isDeleted && retired.Cause == directory.RetiredWithUser {
			links = append(links, toAPILinkedAccount(o, &retired.Link))
		}
	}
	slices.SortStableFunc(links, func(a, b api.Link) int { return a.Created.Compare(b.Created) })
	return links
}

// findSharedNames returns the periods in which a user's names stood for other users. The time between two holders
// counts for neither of them.
func findSharedNames(o *state.Organization, user *directory.User) (shared []api.SharedName) {
	var deletedAt directory.Time
	if deleted, ok := o.DeletedUser(user.ID); ok {
		deletedAt = deleted.Deleted
	}
	period := func(name string, from, until directory.Time) {
		shared = append(shared, api.SharedName{Name: name, From: from.UTCOrNil(), Until: until.UTCOrNil()})
	}
	outlasts := func(until directory.Time) bool { return deletedAt != 0 && (until == 0 || until > deletedAt) }
	wasRenamed := len(slices.Collect(o.FormerNamesOf(user.ID))) > 0 // The user may have got a name long after their creation.
	// add records that another user had a name until the given time, or still has it if that is 0.
	add := func(name string, other *directory.User, until directory.Time) {
		switch {
		case other.ID == user.ID:
		case until == 0 && deletedAt == 0: // Two users can share a mailbox.
		case other.Number > user.Number:
			if outlasts(until) {
				period(name, deletedAt, until)
			} else {
				period(name, other.Created, until)
			}
		default:
			if wasRenamed && !outlasts(until) {
				period(name, 0, max(user.Created, until))
			} else {
				period(name, 0, user.Created)
			}
			if outlasts(until) {
				period(name, deletedAt, until)
			}
		}
	}
	names := append([]string{user.UserNameKey}, user.Emails...)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if other, ok := o.UserByName(name); ok && !slices.Contains(other.Emails, name) {
			add(name, other, 0)
		}
		for other := range o.UsersByEmail(name) {
			add(name, other, 0)
		}
		for other := range o.DeletedUsersByName(name) {
			add(name, other.User, other.Deleted)
		}
		for former := range o.FormerHolders(name) { // The time of the rename is not stored.
			if other := o.UserIncludingDeleted(former.User); other != nil && (other.Number > user.Number || wasRenamed) {
				add(name, other, other.Modified)
			} else if other != nil {
				add(name, other, user.Created)
			}
		}
	}
	if id, ok := o.ResolveSCIMID(false, string(user.ID)); ok && id != user.ID {
		if successor := o.UserIncludingDeleted(id); successor != nil {
			period(string(user.ID), successor.Created, 0)
		}
	}
	return shared
}
