package admin

import (
	"context"
	"slices"

	"domicile/admin/input"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

func (s *Service) listBreakGlassAccounts(ctx context.Context, call api.Call, _ api.None) (api.BreakGlassAccounts, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.BreakGlassAccounts{}, err
	}
	return api.BreakGlassAccounts{Accounts: collections.Map(o.Record().BreakGlass, func(address string) api.BreakGlassAccount {
		return toAPIBreakGlassAccount(o, address)
	})}, nil
}

func toAPIBreakGlassAccount(o *state.Organization, address string) api.BreakGlassAccount {
	account := api.BreakGlassAccount{Email: address, Status: o.BreakGlassStatus(address).String()}
	for _, mark := range o.BreakGlassMarks(address) {
		if mark.User != "" {
			account.Users = append(account.Users, string(mark.User))
		}
	}
	return account
}

func (s *Service) clearBreakGlassMark(ctx context.Context, call api.Call, in api.BreakGlassChoice) (api.BreakGlassAccount, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.BreakGlassAccount{}, err
	}
	address := input.FoldEmail(in.Email)
	if !slices.Contains(o.Record().BreakGlass, address) {
		return api.BreakGlassAccount{}, directory.Errorf(directory.KindNotFound, "email", "no break-glass account has this address")
	}
	if len(o.BreakGlassMarks(address)) > 0 {
		_, err = s.Propose(ctx, call, &command.ClearBreakGlassMark{Email: address})
	}
	return api.BreakGlassAccount{Email: address, Status: directory.BreakGlassActive.String()}, err
}
