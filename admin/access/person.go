package access

import (
	"context"
	"strconv"
	"time"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// OfUser says what somebody may do and why. Errors: KindNotFound.
func (s *Service) OfUser(ctx context.Context, at api.At, _ api.None) (api.UserAccess, error) {
	o, err := s.Organization(ctx, at)
	if err != nil {
		return api.UserAccess{}, err
	}
	user, ok := o.User(directory.ResourceID(at.ID))
	if !ok {
		return api.UserAccess{}, ledger.NotFound("user", at.ID)
	}
	found := o.Access(user, s.now())
	shown := tell(o).access(&found)
	shown.WithoutTeam = withoutTeam(o, user)
	return shown, nil
}

// withoutTeam lists the groups of somebody that would make a team, but for the filter.
func withoutTeam(o *state.Organization, user *directory.User) (groups []api.GroupWithoutTeam) {
	rules, settings := o.Rules(), o.Rules().Settings()
	if settings.Mode != directory.AccessAuto || settings.Waiting || !user.Active || !rules.Provisions(user) {
		return nil
	}
	for m := range o.MembershipsOf(user.Number) {
		if m.Group.Source == directory.SourceSCIM && !rules.Passes(m.Group.DisplayNameKey) {
			groups = append(groups, api.GroupWithoutTeam{
				UserGroup: api.UserGroup{ID: string(m.Group.ID), DisplayName: m.Group.DisplayName}, Filter: settings.Auto.FilterText(),
				Formerly: nameBefore(o, user, m.Group),
			})
		}
	}
	return groups
}

// nameBefore is what a group was called when somebody lost its team because it was renamed, as far as that is known.
func nameBefore(o *state.Organization, user *directory.User, group *directory.Group) string {
	for loss := range o.Losses() {
		for fact := range o.LostBy(loss.Seq, user.Number) {
			if taking, ok := o.Taking(loss.Seq, fact.Taking); ok && taking.Cause == directory.LossRenamed && taking.Group == group.Number {
				return taking.GroupName
			}
		}
	}
	return ""
}

// telling shows what people may do, and why.
type telling struct{ o *state.Organization }

func tell(o *state.Organization) telling { return telling{o} }

func (t telling) access(a *directory.Access) api.UserAccess {
	return api.UserAccess{
		Role: string(a.Role), Roles: collections.Map(a.Roles, func(r directory.RoleID) string { return string(r) }), Why: t.reasons(a.Why),
		Teams: collections.Map(a.Teams, func(in directory.TeamAccess) api.UserInTeam {
			return api.UserInTeam{ID: string(in.ID), Name: in.Name, Role: string(in.Role), Why: t.reasons(in.Why)}
		}),
	}
}

func (t telling) reasons(reasons []directory.Reason) []api.Reason {
	return collections.Map(reasons, func(r directory.Reason) api.Reason {
		shown := api.Reason{Kind: string(r.Kind), Role: string(r.Role)}
		if group := r.Membership.Group; group != nil {
			shown.Group = &api.UserGroup{ID: string(group.ID), DisplayName: group.DisplayName}
			shown.Restored = r.Membership.Restored != 0
			if since := r.Membership.Since; since != 0 {
				at := time.Unix(int64(since), 0).UTC()
				shown.Since = &at
				if loss, ok := t.o.Loss(r.Membership.Restored); ok {
					shown.Loss, shown.Actor = strconv.FormatUint(loss.Seq, 10), loss.RestoredBy
				} else if row, ok := t.o.SyncChange(group.ID, since); ok { // who put the person there
					shown.Actor, shown.Request = row.Actor, row.Request
				}
			}
		}
		if g := r.Grant; g != nil {
			shown.Since, shown.Actor, shown.Expires = g.Created.UTCOrNil(), g.Actor, g.Expires.UTCOrNil()
			if shown.Restored = g.Loss != 0; shown.Restored {
				shown.Loss = strconv.FormatUint(g.Loss, 10)
			}
		}
		return shown
	})
}

// GiveRole gives somebody a role in the organization by hand. Errors: KindInvalid with the field, KindNotFound; KindForbidden for more than
// the caller has.
func (s *Service) GiveRole(ctx context.Context, at api.At, in api.RoleGiven) (api.UserAccess, error) {
	grant := command.Grant{User: directory.ResourceID(at.ID), Role: directory.RoleID(at.Below), Expires: timeOf(in.Expires)}
	return s.changeGrants(ctx, at, at.ID, &command.ChangeGrants{Put: []command.Grant{grant}})
}

// TakeRole takes away a role that somebody was given by hand. Errors: KindNotFound; KindForbidden for more than the caller has; KindConflict
// for the last owner.
func (s *Service) TakeRole(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	role := directory.RoleID(at.Below)
	if role == directory.RoleOwner {
		o, err := s.Organization(ctx, at)
		if err == nil {
			err = s.StaysOwned(o, at, directory.ResourceID(at.ID))
		}
		if err != nil {
			return api.None{}, err
		}
	}
	_, err := s.changeGrants(ctx, at, at.ID, &command.ChangeGrants{Drop: []command.Grant{{User: directory.ResourceID(at.ID), Role: role}}})
	return api.None{}, err
}

// StaysOwned refuses to let the last owner go, unless the operator does it, who alone could name another one. Callers who may
// not change owners are left to the ledger, which refuses them for that reason.
func (s *Service) StaysOwned(o *state.Organization, at api.At, leaving directory.ResourceID) error {
	owners, now := Filter{Role: directory.RoleOwner}, s.now()
	user, ok := o.User(leaving)
	if at.Authority == api.Operator || !at.MayChangeOwners() || o.Record().RootEmail != "" || !ok || !owners.Passes(o, user, now) {
		return nil
	}
	for other := range owners.Candidates(o, 0, now) {
		if other.ID != leaving && owners.Passes(o, other, now) {
			return nil
		}
	}
	return directory.Errorf(directory.KindConflict, "", "this is the last owner: make somebody else an owner first")
}

// MayMove refuses to let administrators give another administrator an address, by which they could sign in as that person.
func (s *Service) MayMove(o *state.Organization, at api.At, user *directory.User) error {
	if !at.Authority.May(api.Owner) && at.User != string(user.ID) && o.Access(user, s.now()).Role == directory.RoleAdministrator {
		return directory.Errorf(directory.KindForbidden, "email", "only an owner may change the address of another administrator")
	}
	return nil
}

func timeOf(t *time.Time) directory.Time {
	if t == nil {
		return 0
	}
	return directory.Time(t.UnixMicro())
}
