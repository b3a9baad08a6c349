package scim

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/scim/schema"
)

// This file handles a request to create a user for a person who already has one. state.Organization.DecideCreate finds that user.

// resolveCreateConflict handles a request to create a user that the ledger has refused. If the request means an existing user, it
// replaces that user's attributes, and the identity provider manages the user from then on.
func (r *request) resolveCreateConflict(
	ctx context.Context, id directory.ResourceID, fields command.UserFields, q *Query, conflictErr error,
) (Response, error) {
	v, err := r.loadView(ctx, state.Confirmed())
	if err != nil {
		return Response{}, err
	}
	found, users := v.org.DecideCreate(&state.SCIMCreate{
		UserNameKey: fields.UserNameKey, Emails: fields.Emails, ExternalID: fields.ExternalID,
		Level: v.level, FromGoogle: r.actorName() == directory.GoogleActor,
	})
	if err := r.checkReuse(v.org, found, users, &fields, conflictErr); err != nil {
		return Response{}, err
	}
	existing := users[0]
	reused := userRecord(existing)
	if err := r.claimResource(ctx, v.org, reused); err != nil {
		return Response{}, err
	}
	write := &command.ReplaceUser{
		ID: existing.ID, ExpectVersion: existing.Version, UserFields: fields, Adopt: existing.Source != directory.SourceSCIM,
	}
	wasActive := existing.IsActiveAtSource()
	if found == state.CreateReturned {
		write.ReturnAs, wasActive = string(id), false
		reused = record{kind: Users, source: directory.SourceSCIM, id: id}
	}
	r.note.Changes = withStatusTransition(nil, wasActive, fields.Active)
	result, err := r.propose(ctx, write)
	if kind := directory.KindOf(err); kind == directory.KindStale || kind == directory.KindNotFound {
		return Response{}, directory.Unavailable(0, err, "the user was modified by another request")
	}
	if err != nil {
		return Response{}, explainConflict(v.org, Users, "userName", fields.UserName, err)
	}
	r.askAboutDuplicates(ctx, v.org, existing, &fields)
	reused = reused.withWriteApplied(fields.Attributes, result)
	return r.resourceResponse(&v, &reused, v.types.compileSelection(q), statusCreated)
}

// checkReuse returns nil if the request may write to the only user whom it means.
func (r *request) checkReuse(
	o *state.Organization, found state.CreateCase, users []*directory.User, fields *command.UserFields, conflictErr error,
) error {
	holder, isNameTaken := o.UserByName(fields.UserNameKey)
	switch {
	case found == state.CreateNew, found == state.CreateInvitation: // The ledger has refused the new user for another reason.
	case isNameTaken && !slices.Contains(users, holder):
	case found == state.CreateReactivated && !r.tolerate(schema.RestoreInactive, "userName"):
	case found == state.CreateTakenOver:
		return r.checkTakeover(o, users, fields, conflictErr)
	default:
		return nil
	}
	return explainConflict(o, Users, "userName", fields.UserName, conflictErr)
}

// checkTakeover returns an error that says what an owner must do before SCIM can take over a user, or nil.
func (r *request) checkTakeover(o *state.Organization, users []*directory.User, fields *command.UserFields, conflictErr error) error {
	user := users[0]
	switch locksOutOwner := r.locksOutOwner(o, user); {
	case len(users) > 1:
		return directory.Errorf(directory.KindConflict, "userName",
			"userName %s and its primary email address match several users who were invited or created at sign-in. "+
				"An organization owner must rename or delete all but one of them", schema.Quote(fields.UserName))
	case locksOutOwner && user.UserNameKey == fields.UserNameKey:
		return explainConflict(o, Users, "userName", fields.UserName, conflictErr)
	case locksOutOwner:
		return directory.Errorf(directory.KindConflict, "userName",
			"userName %s has the primary email address of a user who was not provisioned through SCIM. An organization owner can "+
				"either enable a connection for that address, or choose “Convert to SCIM” for them in the console", schema.Quote(fields.UserName))
	case !o.IdentityFacts().TakeoverAllowed && len(o.GroupsLostInTakeover(user)) > 0:
		return directory.Errorf(directory.KindConflict, "userName",
			"userName %s matches a user who was invited or created at sign-in, and who would lose the groups from their sign-ins. "+
				"An organization owner must allow SCIM to take over such users. The console’s overview asks for this", schema.Quote(fields.UserName))
	}
	return nil
}

// locksOutOwner reports whether a user is an invited owner who could not sign in after a takeover, which ends passkeys and emailed
// codes.
func (r *request) locksOutOwner(o *state.Organization, user *directory.User) bool {
	if user.Source != directory.SourceInvited || !o.OwnerStatus(user.ID, r.now()).Owner {
		return false
	}
	for connection := range o.Connections() {
		if connection.Enabled && o.IsAuthoritative(connection, directory.EmailDomain(user.Email())) {
			return false
		}
	}
	return true
}
