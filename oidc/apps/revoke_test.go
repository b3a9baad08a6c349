package apps_test

import (
	"encoding/base64"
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
				otherApplication := obtain(other, cookie)
				otherSession := obtain(id, h.signIn(rosa, time.Time{}))
				earlier := obtain(id, cookie)
				revoked := obtain(id, cookie)
				later := obtain(id, cookie)

				h.mustRevoke(other, choose(later)) // not its token, so this has no effect
				h.mustRevoke(id, choose(revoked))
				h.mustRevoke(id, choose(revoked))
				h.mustRevoke(id, choose(earlier))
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

// A repeated request must also wait for all nodes, because the first one may still be waiting for a slow node.
func TestRevoke_repeatedRequestWaitsForAllNodes(t *testing.T) {
	h := newRefreshHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	tokens := h.obtainTokens(cookie)
	h.mustRevoke(billing, tokens.Refresh)
	seq := h.FSM.View().Seq()
	if h.mustRevoke(billing, tokens.Refresh); h.FSM.View().Seq() == seq {
		t.Error("the repeated request proposed no command")
	}
	h.MustApply(acme, &command.RevokeAppTokens{
		Session: seal.HashToken(cookie), TokenCutoff: directory.TokenCutoff{Application: billing, Before: 1},
	})
	h.assertRevoked(t, billing, tokens) // the lower cutoff has not replaced the higher one
}

// forgeToken returns a token of the billing application with the given JSON fields in addition to the session's hash.
func (h *harness) forgeToken(purpose, aad, cookie, fields string) seal.Secret {
	hash, identity := seal.HashToken(cookie), testIdentity()
	plain := `{"s":"` + base64.StdEncoding.EncodeToString(hash[:]) + `","p":["openid"],` + fields + `}`
	sealed := h.ring.Box(purpose, identity.Region, identity.Cluster).Seal(nil, []byte(plain), []byte(aad))
	return seal.NewSecret(base64.RawURLEncoding.EncodeToString(sealed))
}

// After a restore, the ledger's seq is lower than that of the tokens that were issued after the backup.
func TestRevoke_endsSessionOfTokenFromAfterBackup(t *testing.T) {
	h := newRefreshHarness(t)
	token := h.forgeToken("application refresh token", string(billing), h.signIn(rosa, time.Time{}), `"c":1000`)
	tokens := h.mustRefresh(billing, token)
	h.mustRevoke(billing, token)
	h.assertRevoked(t, billing, tokens)
}

func TestRevoke_tokenCannotSetReferenceID(t *testing.T) {
	h := newRefreshHarness(t)
	token := h.obtainTokens(h.signIn(rosa, time.Time{})).Access
	h.mustRevoke(billing, token)
	err := h.SetReferenceID(t.Context(),
		newRefreshRequest(billing, seal.Secret{}, "access_token", token.Reveal(), "reference_id", "1"))
	assertOAuthError(t, err, authserver.CodeInvalidGrant, false)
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

	later := h.obtainTokens(cookie)
	for range 2 {
		_, err = h.IssueTokens(t.Context(), codeGrantRequest(code))
		assertOAuthError(t, err, authserver.CodeInvalidGrant, false)
		h.assertRevoked(t, billing, tokens)
		h.assertValid(t, billing, later)
	}
}
