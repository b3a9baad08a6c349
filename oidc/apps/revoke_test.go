package apps_test

import (
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

func (h *harness) mustRevoke(id directory.ApplicationID, token seal.Secret) {
	h.t.Helper()
	if err := h.Revoke(h.t.Context(), newRefreshRequest(id, seal.Secret{}, "token", token.Reveal())); err != nil {
		h.t.Fatal(err)
	}
}

func (h *harness) assertRevoked(t *testing.T, id directory.ApplicationID, tokens apps.Tokens) {
	t.Helper()
	_, err := h.UserInfo(t.Context(), tokens.Access.Reveal())
	assertOAuthError(t, err, authserver.CodeInvalidToken, false)
	h.assertRefreshRejected(t, id, tokens.Refresh)
}

func (h *harness) assertValid(t *testing.T, id directory.ApplicationID, tokens apps.Tokens) {
	t.Helper()
	if _, err := h.UserInfo(t.Context(), tokens.Access.Reveal()); err != nil {
		t.Error(err)
	}
	h.mustRefresh(id, tokens.Refresh)
}

func TestRevoke_affectsOnlySameAndEarlierGrants(t *testing.T) {
	for _, id := range []directory.ApplicationID{billing, spa} {
		for kind, choose := range map[string]func(apps.Tokens) seal.Secret{
			"access":  func(tokens apps.Tokens) seal.Secret { return tokens.Access },
			"refresh": func(tokens apps.Tokens) seal.Secret { return tokens.Refresh },
		} {
			t.Run(string(id)+" "+kind, func(t *testing.T) {
				h := newRefreshHarness(t)
				obtain := func(id directory.ApplicationID, cookie string) apps.Tokens {
					return h.mustRefresh(id, h.obtainRefreshToken(id, cookie))
				}
				other := map[directory.ApplicationID]directory.ApplicationID{billing: spa, spa: billing}[id]
				cookie := h.signIn(rosa, time.Time{})
				otherApplication, otherSession := obtain(other, cookie), obtain(id, h.signIn(rosa, time.Time{}))
				earlier, revoked, later := obtain(id, cookie), obtain(id, cookie), obtain(id, cookie)

				h.mustRevoke(other, choose(later)) // not its token, so this has no effect
				h.mustRevoke(id, choose(revoked))
				seq := h.FSM.View().Seq()
				h.mustRevoke(id, choose(revoked))
				h.mustRevoke(id, choose(earlier))
				if h.FSM.View().Seq() != seq {
					t.Error("revoking a revoked token wrote to the ledger")
				}
				h.assertRevoked(t, id, revoked)
				h.assertRevoked(t, id, earlier)
				h.assertValid(t, id, later)
				h.assertValid(t, id, obtain(id, cookie))
				h.assertValid(t, id, otherSession)
				h.assertValid(t, other, otherApplication)
			})
		}
	}
}

func TestRevoke_acceptsExpiredAccessToken(t *testing.T) {
	h := newRefreshHarness(t)
	tokens := h.obtainTokens(h.signIn(rosa, time.Time{}))
	h.Advance(2 * apps.TokenLifetime)
	h.mustRevoke(billing, tokens.Access)
	h.assertRefreshRejected(t, billing, tokens.Refresh)
}

// A suspension ends even an owner's session, so a revocation has nothing left to do.
func TestRevoke_succeedsDuringSuspension(t *testing.T) {
	h := newRefreshHarness(t)
	h.MustApply(acme, &command.ChangeGrants{Put: []command.Grant{{User: rosa, Role: directory.RoleOwner}}})
	tokens := h.obtainTokens(h.signIn(rosa, time.Time{}))
	h.replaceAcmeSettings(func(o *command.OrganizationFields) { o.Suspended = true })
	h.mustRevoke(billing, tokens.Refresh)
	h.replaceAcmeSettings(func(*command.OrganizationFields) {})
	h.assertRevoked(t, billing, tokens)
}

// Commands can be applied in a different order than they were proposed.
func TestRevoke_isNotUndoneByLowerCutoff(t *testing.T) {
	h := newRefreshHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	tokens := h.obtainTokens(cookie)
	h.mustRevoke(billing, tokens.Refresh)
	h.MustApply(acme, &command.RevokeAppTokens{
		Session: seal.HashToken(cookie), TokenCutoff: directory.TokenCutoff{Application: billing, Before: 1},
	})
	h.assertRevoked(t, billing, tokens)
}

func TestToken_reusedCodeRevokesItsTokens(t *testing.T) {
	h := newRefreshHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	code := h.mustAuthorize(cookie)
	tokens, err := h.IssueTokens(t.Context(), codeGrantRequest(code))
	if err != nil {
		t.Fatal(err)
	}
	// Someone who has only seen the code cannot use it to sign the user out.
	_, err = h.IssueTokens(t.Context(), codeGrantRequest(code, "code_verifier", "wrong"))
	assertOAuthError(t, err, authserver.CodeInvalidGrant, false)
	h.assertValid(t, billing, tokens)

	_, err = h.IssueTokens(t.Context(), codeGrantRequest(code))
	assertOAuthError(t, err, authserver.CodeInvalidGrant, false)
	h.assertRevoked(t, billing, tokens)
	h.assertValid(t, billing, h.obtainTokens(cookie))
}
