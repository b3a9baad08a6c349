package scim

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// This file serves a reader, which fetches a directory from an identity provider that sends no SCIM requests, and then makes the
// requests itself.

// NewReaderActor returns the actor for a reader's requests. The ledger decides whether the reader may write.
func (e *Engine) NewReaderActor(o *state.Organization, token directory.TokenID, requestID, client string) (Actor, error) {
	actor, err := e.newActor(o)
	actor.Profile, actor.Token, actor.RequestID, actor.Client = directory.ProfileInterop, token, requestID, client
	return actor, err
}

// IfVersion returns the conditions for a write that applies only to the given version of a resource.
func IfVersion(version uint64) Conditions { return Conditions{IfMatch: etag(version)} }

// Adopt hands a user of any source over to the identity provider, and sets its externalId and status. The user keeps its ID and its
// other attributes. The error has KindStale if the user has changed.
func (e *Engine) Adopt(ctx context.Context, a Actor, user *directory.User, externalID string, active bool) (resp Response, err error) {
	r := e.newRequest(a, directory.SyncPut, opReplace, Users)
	defer r.finish(&resp, &err)
	r.id, r.name = string(user.ID), user.UserName
	current := userRecord(user)
	next, err := current.decode(a.types.byKind[Users])
	if err != nil {
		return Response{}, err
	}
	next["externalId"], next["active"] = externalID, active
	fields, err := a.types.toUserFields(next, user)
	if err != nil {
		return Response{}, err
	}
	if fields, err = r.trimNames(ctx, fields, user); err != nil {
		return Response{}, err
	}
	if r.note.Changes, err = findChangedAttributes(a.types.byKind[Users], current, next); err != nil {
		return Response{}, err
	}
	r.note.Changes = withStatusTransition(r.note.Changes, user.IsActiveAtSource(), active)
	_, err = r.propose(ctx, &command.ReplaceUser{ID: user.ID, ExpectVersion: user.Version, UserFields: fields, Adopt: true})
	return Response{Status: statusNoContent}, err
}
