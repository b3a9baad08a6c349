package admin

import (
	"cmp"
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/oidc/match"
)

// createLink links an account to a user ahead of its first sign-in, or moves it from a duplicate.
func (s *Service) createLink(ctx context.Context, call api.Call, in api.NewLink) (api.HoldAnswered, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	user, ok := o.User(directory.ResourceID(call.ID))
	switch {
	case !ok:
		return api.HoldAnswered{}, userNotFoundError(directory.ResourceID(call.ID))
	case (in.Subject == "") == (in.FromUser == ""):
		return api.HoldAnswered{}, directory.Errorf(directory.KindInvalid, "subject", "give either the account's subject or the user who has it")
	case in.Subject != "":
		return s.linkAhead(ctx, call, view, user, &in)
	}
	return s.moveAccount(ctx, call, view, user, &in)
}

func (s *Service) linkAhead(
	ctx context.Context, call api.Call, view *state.View, user *directory.User, in *api.NewLink,
) (api.HoldAnswered, error) {
	o, _ := view.Organization(directory.OrganizationID(call.Organization))
	if s.accessIfActive(o, user).Role == directory.RoleOwner {
		return api.HoldAnswered{}, directory.Errorf(directory.KindConflict, "subject",
			"an owner cannot be linked ahead of time; have the person sign in, and ask them for the reference that they see")
	}
	connection, err := chooseConnection(slices.Collect(o.Connections()), in.Connection)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	id := match.IdentityOfSubject(connection, in.Subject)
	link := match.LinkAhead(view, connection, &id, user)
	if old, ok := o.Link(connection.ID, connection.Issuer, link.Subject); ok && old.User != user.ID {
		return api.HoldAnswered{}, directory.Errorf(directory.KindConflict, "subject",
			"this account is linked to %s; move it from that user instead", o.UserIncludingDeleted(old.User).UserName)
	}
	return s.applyAnswer(ctx, call, view, link, &id, in.DryRun)
}

func (s *Service) moveAccount(
	ctx context.Context, call api.Call, view *state.View, user *directory.User, in *api.NewLink,
) (api.HoldAnswered, error) {
	o, _ := view.Organization(directory.OrganizationID(call.Organization))
	duplicate, err := findUserByIDOrName(o, "from_user", in.FromUser)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	var linkedAt []*directory.Connection
	for link := range o.LinksOf(duplicate.ID) {
		connection, _ := o.Connection(link.Connection)
		linkedAt = append(linkedAt, connection)
	}
	if duplicate == user || len(linkedAt) == 0 {
		return api.HoldAnswered{}, directory.Errorf(directory.KindConflict, "from_user", "choose another user, who has a linked account")
	}
	// The next account with the user's names would sign in as an owner, without a question.
	if !in.DeleteDuplicate && s.accessIfActive(o, duplicate).Role == directory.RoleOwner {
		return api.HoldAnswered{}, directory.Errorf(directory.KindConflict, "from_user",
			"%s is an owner, and would be left without an account; remove that role first", duplicate.UserName)
	}
	connection, err := chooseConnection(linkedAt, in.Connection)
	if err != nil {
		return api.HoldAnswered{}, err
	}
	old, _ := o.LinkOf(duplicate.ID, connection.ID)
	account := directory.HeldAccountOf(old, connection, duplicate)
	if err := s.checkReference(o, user, match.AccountReference(&account), in.Reference); err != nil {
		return api.HoldAnswered{}, err
	}
	id := match.IdentityOf(&account)
	// Directory sync may know the account by the ID that its next sign-in sends, and give it back to the duplicate.
	id.ExternalID = cmp.Or(id.ExternalID, match.ExternalIDAmong(connection, id.IDs))
	link := match.LinkTo(view, connection, &id, user)
	if in.DeleteDuplicate {
		if o.IsActiveAtProvider(duplicate) {
			return api.HoldAnswered{}, directory.Errorf(directory.KindConflict, "delete_duplicate",
				"the identity provider manages %s; deactivate that user there before you delete them", duplicate.UserName)
		}
		if err := s.access.CheckNotLastOwner(o, call, duplicate.ID); err != nil {
			return api.HoldAnswered{}, err
		}
		link.Release = command.Release{User: duplicate.ID, Version: duplicate.Version}
	}
	return s.applyAnswer(ctx, call, view, link, &id, in.DryRun)
}

// chooseConnection returns the connection with the given ID, or the only one if the ID is empty.
func chooseConnection(connections []*directory.Connection, id string) (*directory.Connection, error) {
	connections = slices.DeleteFunc(connections, func(c *directory.Connection) bool { return id != "" && string(c.ID) != id })
	if len(connections) != 1 {
		return nil, directory.Errorf(directory.KindInvalid, "connection", "choose the connection that the account signs in through")
	}
	return connections[0], nil
}
