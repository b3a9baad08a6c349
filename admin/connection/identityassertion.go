package connection

import (
	"context"
	"errors"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/conflict"
)

// newSetAssertionsHandler returns the operation that turns a connection's identity assertions on or off. It is idempotent.
func (s *Service) newSetAssertionsHandler(accept bool) api.Method[api.None, api.Connection] {
	return func(ctx context.Context, call api.Call, _ api.None) (api.Connection, error) {
		err := s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
			old, err := findConnection(o, call)
			if err != nil || old.IdentityAssertions == accept {
				return err
			}
			next := *old
			next.IdentityAssertions = accept
			if err := checkCanAcceptAssertions(call, view, &next); err != nil {
				return err
			}
			return s.writeConnection(ctx, call, &next)
		})
		if err != nil {
			return api.Connection{}, err
		}
		return s.getConnection(ctx, call, api.None{})
	}
}

// checkCanAcceptAssertions checks that the issuer is the organization's own, because the first connection to accept an issuer
// excludes all others. Either the operator vouches for that, or only this organization's users have signed in through it.
func checkCanAcceptAssertions(call api.Call, view *state.View, c *directory.Connection) error {
	const field = "identity_assertions"
	switch {
	case !c.IdentityAssertions, c.EffectiveAssertionIssuer() == "": // The ledger rejects a missing issuer.
		return nil
	case directory.IsSharedIssuer(c.EffectiveAssertionIssuer()):
		return newSharedIssuerError(field)
	case call.Authority == api.Operator, c.AssertionIssuer != "":
		return nil
	case !hasProvenIssuer(c):
		return directory.Errorf(directory.KindConflict, field,
			"no one has signed in through this connection yet; run a test sign-in first").Because(conflict.AssertionIssuerUnproven.Alone())
	}
	for other := range view.ConnectionsByIssuer(c.Issuer) {
		if other.Organization != c.Organization && hasProvenIssuer(other) {
			return directory.Errorf(directory.KindConflict, field,
				"this issuer needs a review; enter it as the issuer of identity assertions in a connection request").
				Because(conflict.AssertionIssuerUnproven.Alone())
		}
	}
	return nil
}

// hasProvenIssuer reports whether a sign-in or a test has shown that the connection's client is registered at its issuer.
func hasProvenIssuer(c *directory.Connection) bool { return c.Algorithm != "" || c.Tested != 0 }

func newSharedIssuerError(field string) error {
	return directory.Errorf(directory.KindInvalid, field,
		"all customers of this identity provider share its issuer, so its identity assertions cannot be accepted")
}

// resolveAssertionIssuer validates an issuer of identity assertions that differs from the current one, and replaces it with the
// spelling in its discovery document.
func (s *Service) resolveAssertionIssuer(ctx context.Context, r *registration, current string) error {
	const field = "assertion_issuer"
	if r.AssertionIssuer == "" || r.AssertionIssuer == current {
		return nil
	}
	if directory.IsSharedIssuer(r.AssertionIssuer) {
		return newSharedIssuerError(field)
	}
	probe := registration{Issuer: NormalizeIssuerURL(r.AssertionIssuer)}
	_, err := s.fetchDiscoveryDocument(ctx, &probe)
	if invalid, ok := errors.AsType[*directory.Error](err); ok {
		invalid.Field = field
	}
	r.AssertionIssuer = probe.Issuer
	return err
}

// checkAssertionUpdateTakesEffect rejects an update that asks for a setting which its other changes remove.
func checkAssertionUpdateTakesEffect(patch api.Patch[api.ConnectionUpdate], next *directory.Connection) error {
	given, err := patch.Apply(api.ConnectionUpdate{})
	losesSwitch := given.IdentityAssertions && !next.IdentityAssertions
	losesIssuer := given.AssertionIssuer != "" && next.AssertionIssuer == ""
	if losesSwitch || losesIssuer {
		return directory.Errorf(directory.KindInvalid, "identity_assertions",
			"changing the identity provider or the issuer turns identity assertions off; set them up again in a second update")
	}
	return err
}
