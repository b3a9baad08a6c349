package scim

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// This file keeps a person from having both a just-in-time user and a SCIM user. A rename cannot take the just-in-time user
// over as a create does, because both users exist already, so the owners are asked.

// findJustInTimeUsers returns the just-in-time users who have the user name or the primary address in fields. It returns none for
// the Google sync, which knows each user's account and has already decided whom to take over.
func (r *request) findJustInTimeUsers(o *state.Organization, fields *command.UserFields) []*directory.User {
	if r.actorName() == directory.GoogleActor {
		return nil
	}
	return o.JustInTimeUsersNamed(fields.UserNameKey, fields.Emails)
}

// hasNewNames reports whether fields give a user another user name or primary address.
func hasNewNames(user *directory.User, fields *command.UserFields) bool {
	return fields.UserNameKey != user.UserNameKey || (len(fields.Emails) > 0 && fields.Emails[0] != user.Email())
}

// explainFailedRename is like explainConflict, but asks the owners if a just-in-time user has the new user name.
func (r *request) explainFailedRename(
	ctx context.Context, o *state.Organization, user *directory.User, fields *command.UserFields, err error,
) error {
	if !isConflictOn("userName", err) {
		return err
	}
	holder, _ := o.UserByName(fields.UserNameKey)
	if slices.Contains(r.findJustInTimeUsers(o, fields), holder) && r.askAboutDuplicate(ctx, o, user, holder) {
		return directory.Errorf(directory.KindConflict, "userName",
			"userName %s is already taken by a user who was created at sign-in. "+
				"An organization owner was asked whether both are the same person; try again after the answer", schema.Quote(fields.UserName))
	}
	return explainConflict(o, Users, "userName", fields.UserName, err)
}

// askAboutDuplicates asks the owners about the just-in-time users whose names a write has given to a user. Only user names are
// unique, so such a write succeeds if it shares an address.
func (r *request) askAboutDuplicates(ctx context.Context, o *state.Organization, user *directory.User, fields *command.UserFields) {
	for _, duplicate := range r.findJustInTimeUsers(o, fields) {
		if duplicate.ID != user.ID {
			// Ask even if the client has gone, because its repeated write would change nothing and so would not ask.
			r.askAboutDuplicate(context.WithoutCancel(ctx), o, user, duplicate)
		}
	}
}

// askAboutDuplicate asks the owners whether a just-in-time user's account belongs to a SCIM user, and reports whether the question
// is open. A failure to store the question does not fail the request.
func (r *request) askAboutDuplicate(ctx context.Context, o *state.Organization, user, duplicate *directory.User) (isOpen bool) {
	link, connection := findLinkToAskAbout(o, duplicate)
	if link == nil {
		return false
	}
	question := &command.HoldSignIn{
		HeldAccount: directory.HeldAccountOf(link, connection, duplicate), ConnectionVersion: connection.Version,
		Cause: directory.HoldDuplicate, Candidates: []directory.ResourceID{user.ID, duplicate.ID},
	}
	if o.IsAccountRefused(directory.RefusedAccountID(link.Issuer, link.Subject, &question.Account)) ||
		o.IsDifferentPerson(link.Issuer, link.Subject, &question.Account, user.ID) {
		return false
	}
	hold, ok := o.HoldOf(link.Connection, link.Subject)
	if !ok || !hold.Asks(&question.HeldAccount, question.Cause, question.Candidates) {
		return r.proposeWithoutLogEntry(ctx, question) == nil
	}
	if r.now() >= hold.Last+directory.HoldRefreshInterval {
		_ = r.proposeWithoutLogEntry(ctx, question) // This only postpones the expiry, and the next retry does that too.
	}
	return !hold.Declined
}

// findLinkToAskAbout returns one of a user's links, if possible at an enabled connection. One question is enough, because the answer
// "same person" deletes the user.
func findLinkToAskAbout(o *state.Organization, user *directory.User) (found *directory.Link, at *directory.Connection) {
	for link := range o.LinksOf(user.ID) {
		connection, ok := o.Connection(link.Connection)
		if !ok || connection.Issuer != link.Issuer {
			continue
		}
		if found == nil || (connection.Enabled && !at.Enabled) {
			found, at = link, connection
		}
	}
	return found, at
}
