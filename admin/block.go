package admin

import (
	"cmp"
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// setBlocked returns the method that blocks or unblocks a user.
func (s *Service) setBlocked(blocked bool) api.Method[api.None, api.UserWithGroups] {
	return func(ctx context.Context, call api.Call, _ api.None) (api.UserWithGroups, error) {
		if _, err := s.Propose(ctx, call, &command.BlockUser{ID: directory.ResourceID(call.ID), Blocked: blocked}); err != nil {
			return api.UserWithGroups{}, err
		}
		return s.getUser(ctx, call, api.None{})
	}
}

// checkAddressNotBlocked keeps a caller who may not lift a block from evading it, by deleting the user and giving another user the
// address.
func checkAddressNotBlocked(o *state.Organization, call api.Call, address string) error {
	if api.Do.UnblockUser.Allows(call.Caller) {
		return nil
	}
	address = directory.Fold(address)
	for deleted := range o.DeletedUsersByName(address) {
		if deleted.User.HasEmailAddress(address) && o.HasBlock(deleted.User.ID) {
			return directory.Errorf(directory.KindForbidden, "email",
				"this email address belonged to a blocked user, so only an owner can give it to another user")
		}
	}
	return nil
}

func (s *Service) listRefusedAccounts(_ context.Context, _ api.Call, o *state.Organization, in api.Paging) (api.RefusedAccounts, error) {
	size, after, err := paging.Parse(in)
	if err != nil {
		return api.RefusedAccounts{}, err
	}
	var all []api.RefusedAccount
	for a := range o.RefusedAccounts() {
		all = append(all, api.RefusedAccount{ID: a.ID, Email: a.Email, Created: a.Created.UTC(), Actor: a.Actor})
	}
	for a := range o.DeclinedAccounts() { // Owners must be able to take this answer back too.
		if !hasOwnUser(o, a) {
			all = append(all, api.RefusedAccount{
				ID: a.ID, Email: a.Email, Created: a.Created.UTC(), Actor: a.Actor, Declined: true,
				Users: collections.Map(a.Users, func(id directory.ResourceID) string { return string(id) }),
			})
		}
	}
	for hold := range o.Holds() { // A hold is the only record of an answer without candidates.
		if _, isStored := o.DeclinedAccount(hold.DeclinedID()); hold.Declined && !isStored && hold.Cause != directory.HoldDuplicate {
			all = append(all, api.RefusedAccount{ID: hold.ID, Email: hold.Account.Email, Created: hold.First.UTC(), Declined: true})
		}
	}
	slices.SortFunc(all, func(a, b api.RefusedAccount) int { return cmp.Compare(a.ID, b.ID) })
	rest := collections.Filter(slices.Values(all), func(a api.RefusedAccount) bool { return a.ID > after })
	page, next := paging.TakePage(rest, size, func(a api.RefusedAccount) string { return a.ID })
	return api.RefusedAccounts{NextPage: next, Accounts: page}, nil
}

// hasOwnUser reports whether a declined account's address belongs to a user whom no answer has ruled out.
func hasOwnUser(o *state.Organization, account *directory.DeclinedAccount) bool {
	users := slices.Collect(o.UsersByEmail(account.Email))
	if user, ok := o.UserByName(account.Email); ok {
		users = append(users, user)
	}
	return slices.ContainsFunc(users, func(user *directory.User) bool {
		return user.HasEmailAddress(account.Email) && !slices.Contains(account.Users, user.ID)
	})
}

func (s *Service) allowAccount(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.AllowAccount{ID: call.ID})
	return api.None{}, err
}
