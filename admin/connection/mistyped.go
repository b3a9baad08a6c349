package connection

import (
	"context"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// The holder of a setup link may not remove domains, but must be able to correct a typing mistake. So a caller may withdraw a
// claim that it has made itself, as long as nothing depends on it.

// canWithdrawClaim reports whether a domain is the caller's own pending claim, which no connection or pending request lists.
func canWithdrawClaim(call api.Call, o *state.Organization, name string) bool {
	claim, ok := o.Domain(name)
	if !ok || claim.State != directory.DomainPending || claim.ClaimedBy == "" || claim.ClaimedBy != call.Actor {
		return false
	}
	for c := range o.Connections() {
		if slices.Contains(c.Domains, name) {
			return false
		}
	}
	for r := range o.ConnectionRequests() {
		if r.State.IsEditable() && slices.Contains(r.Domains, name) {
			return false
		}
	}
	return true
}

// withdrawClaim deletes a claim if the caller may withdraw it, and reports whether it did. The expected version keeps a domain that
// was verified in the meantime.
func (s *Service) withdrawClaim(ctx context.Context, call api.Call, name string) (withdrawn bool, err error) {
	err = ledger.RetryIfStale(func() error {
		o, err := s.Organization(ctx, call)
		if withdrawn = err == nil && canWithdrawClaim(call, o, name); withdrawn {
			claim, _ := o.Domain(name)
			_, err = s.Propose(ctx, call, &command.DeleteDomain{Name: name, ExpectVersion: claim.Version})
		}
		return err
	})
	return withdrawn, err
}

// withdrawMistypedClaim deletes the claim that a new one replaces.
func (s *Service) withdrawMistypedClaim(ctx context.Context, call api.Call, name string) error {
	if withdrawn, err := s.withdrawClaim(ctx, call, name); withdrawn || err != nil {
		return err
	}
	return directory.Errorf(directory.KindConflict, "replaces",
		"you can correct only an unverified domain that you have added, and that no connection or request lists")
}

// withdrawDroppedClaims deletes a setup link's claims to those of a request's earlier domains that it no longer lists. Other
// callers keep their claims, because they can remove domains.
func (s *Service) withdrawDroppedClaims(ctx context.Context, call api.Call, earlier []string) error {
	if !call.ViaSetupLink {
		return nil
	}
	for _, name := range earlier {
		if _, err := s.withdrawClaim(ctx, call, name); err != nil {
			return err
		}
	}
	return nil
}
