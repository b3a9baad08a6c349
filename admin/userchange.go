package admin

import (
	"context"
	"strings"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// updateUser changes a person's name and address. Errors: KindInvalid with the field, KindNotFound, KindForbidden for an owner; KindConflict
// for people whom the identity provider manages, and where the address is somebody else's.
func (s *Service) updateUser(ctx context.Context, at api.At, in api.Patch[api.UserChange]) (api.UserWithGroups, error) {
	id := directory.ResourceID(at.ID)
	err := s.Change(ctx, at, func(_ *state.View, o *state.Organization) error {
		u, ok := o.User(id)
		if !ok {
			return noUser(id)
		}
		if locked(o, u.Source) {
			return directory.Errorf(directory.KindConflict, "", "%s names this user: change it at the identity provider", o.Record().PrincipalName())
		}
		chosen, err := ledger.ApplyPatch(in, api.UserChange{DisplayName: u.DisplayName, Email: u.Email()})
		if err != nil {
			return err
		}
		change, err := s.changeOf(o, at, u, &chosen)
		if err != nil {
			return err
		}
		_, err = s.ProposeNoted(ctx, at, directory.SyncPatch, change)
		return err
	})
	if err != nil {
		return api.UserWithGroups{}, err
	}
	return s.getUser(ctx, at, api.None{})
}

// changeOf returns the command that gives a user the name and the address that were chosen.
func (s *Service) changeOf(o *state.Organization, at api.At, u *directory.User, chosen *api.UserChange) (command.Payload, error) {
	name, address := strings.TrimSpace(chosen.DisplayName), strings.TrimSpace(chosen.Email)
	moves := directory.Fold(address) != u.Email()
	if moves && directory.Fold(name) == u.Email() { // there was no other name
		name = address
	}
	if moves {
		if err := validateAddress(address); err != nil {
			return nil, err
		}
	}
	if name == "" || len(name) > maxDisplayName {
		return nil, directory.Errorf(directory.KindInvalid, "display_name", "%s must have 1 to %d characters", "display_name", maxDisplayName)
	}
	if err := directory.ValidateText("display_name", name); err != nil {
		return nil, err
	}
	next := command.FieldsOf(u)
	if name != u.DisplayName {
		next.DisplayName, next.Attributes = name, directory.WithDisplayName(next.Attributes, name)
	}
	if chosen.Active != nil && *chosen.Active != u.Active {
		if err := s.mayChangeState(o, at, u, moves); err != nil {
			return nil, err
		}
		next = next.WithActive(*chosen.Active)
	}
	if !moves {
		return &command.ReplaceUser{ID: u.ID, ExpectVersion: u.Version, UserFields: next}, nil
	}
	if err := s.access.MayMove(o, at, u); err != nil {
		return nil, err
	}
	if err := s.access.StaysOwned(o, at, u.ID); err != nil { // a slip would lock everybody out
		return nil, err
	}
	next.Emails, next.Attributes = []string{directory.Fold(address)}, directory.WithEmail(next.Attributes, address)
	if u.Source == directory.SourceInvited || directory.EmailDomain(u.UserName) != "" { // people are called by their address
		next.UserName, next.UserNameKey = address, next.Emails[0]
		next.Attributes, _ = directory.ReplaceUserName(next.Attributes, address)
	}
	return &command.MoveUser{ID: u.ID, ExpectVersion: u.Version, UserFields: next}, nil
}
