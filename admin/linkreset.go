package admin

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// linkResetBatch is the number of users whom one command unlinks. All writes of the region wait for that command.
const linkResetBatch = 400

// resetLinks unlinks the identities of all active users at a connection.
func (s *Service) resetLinks(ctx context.Context, call api.Call, in api.LinkReset) (api.LinkResetDone, error) {
	// The ledger protects only the owners who are linked now. The reset also decides who can be linked to an owner later.
	if !call.CanChangeOwners() {
		return api.LinkResetDone{}, directory.Errorf(directory.KindForbidden, "",
			"the API key must have the owners:write permission, because owners are matched again too")
	}
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.LinkResetDone{}, err
	}
	connection, ok := o.Connection(directory.ConnectionID(call.ID))
	if !ok {
		return api.LinkResetDone{}, ledger.NotFoundError("connection", call.ID)
	}
	users := listLinkedUsers(o, connection, view.Timestamp())
	if in.DryRun { // Only the first batch can be refused.
		_, err = s.Preview(view, call, nextLinkBatch(connection, users, 0))
	} else {
		err = s.resetLinksInBatches(ctx, call, connection, users)
	}
	return api.LinkResetDone{DryRun: in.DryRun, Users: len(users)}, err
}

// listLinkedUsers returns the users whom a reset affects. Owners come first, so that a caller whom the ledger does not allow to
// unlink an owner is refused before anything has changed.
func listLinkedUsers(o *state.Organization, connection *directory.Connection, now directory.Time) []command.LinkedUser {
	stillIdentifies := func(r *directory.RetiredLink) bool { return r.Issuer == connection.Issuer && !r.IsContradicted() }
	var owners, others []command.LinkedUser
	var deriver directory.Deriver
	for user := range o.AllUsers() {
		link, isLinked := o.LinkOf(user.ID, connection.ID)
		if !user.Active || !isLinked && !slices.ContainsFunc(o.RetiredLinksOf(user.ID), stillIdentifies) {
			continue
		}
		listed := command.LinkedUser{ID: user.ID}
		if isLinked {
			listed.LinkCreated = link.Created
		}
		if deriver.Derive(o.Rules(), o, user, now).Role == directory.RoleOwner {
			owners = append(owners, listed)
		} else {
			others = append(others, listed)
		}
	}
	return append(owners, others...)
}

// resetLinksInBatches proposes a batch even if there are no users, because it waits until an earlier reset has reached every node.
func (s *Service) resetLinksInBatches(
	ctx context.Context, call api.Call, connection *directory.Connection, users []command.LinkedUser,
) error {
	// A reset must not stop halfway because its request has timed out. Each write has its own timeout.
	ctx = context.WithoutCancel(ctx)
	for firstAt := directory.Time(0); ; {
		reset := nextLinkBatch(connection, users, firstAt)
		result, err := s.Propose(ctx, call, reset)
		if users = users[len(reset.Batch.Users):]; err != nil || len(users) == 0 {
			return err
		}
		if firstAt == 0 && result.Changed {
			firstAt = result.Modified
		}
	}
}

func nextLinkBatch(connection *directory.Connection, users []command.LinkedUser, firstAt directory.Time) *command.DeleteLink {
	batch := &command.LinkBatch{Users: users[:min(len(users), linkResetBatch)], FirstAt: firstAt}
	return &command.DeleteLink{All: true, Connection: connection.ID, Issuer: connection.Issuer, Batch: batch}
}
