package apps_test

import (
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

func TestConfirmation_isRequiredIfAnyProgramOnDeviceCouldGetTokens(t *testing.T) {
	h := newHarness(t)
	h.registerApplication(spa, directory.Hash{}, spaRedirectURI, "com.example.notes:/callback", "notes://callback",
		"http://127.0.0.1/callback", "http://[::1]/callback", "http://localhost/callback", "http://notes.localhost:3000/callback")
	cookie := h.signIn(rosa, time.Time{})
	for _, redirect := range []string{
		"com.example.notes:/callback", "notes://callback", "http://127.0.0.1:51004/callback", "http://[::1]:51004/callback",
		"http://localhost:51004/callback", "http://notes.localhost:3000/callback",
	} {
		client := []string{"client_id", string(spa), "redirect_uri", redirect, "client_secret", ""}
		next, err := h.Authorize(t.Context(), cookie, authorizeParams(client...))
		if err != nil || next.Location != "" || next.Confirmation == nil {
			t.Fatalf("%s: %+v, %v", redirect, next, err)
		}
		if next, err = h.ConfirmAuthorization(t.Context(), cookie, next.Confirmation.Request); err != nil {
			t.Fatalf("%s: %v", redirect, err)
		}
		if _, err := h.IssueTokens(t.Context(), codeGrantRequest(parseQuery(t, next.Location).Get("code"), client...)); err != nil {
			t.Errorf("%s: %v", redirect, err)
		}
		_, err = h.Authorize(t.Context(), cookie, authorizeParams(append(client, "prompt", "none")...))
		assertOAuthError(t, err, authserver.CodeConsentRequired, true)
	}
}

func TestConfirmation_isNotRequiredWithWebAddressOrSecret(t *testing.T) {
	h := newHarness(t)
	const loopback = "http://127.0.0.1:3000/callback"
	h.registerApplication(spa, directory.Hash{}, spaRedirectURI, loopback)
	h.registerApplication(billing, seal.HashToken(secret), loopback)
	cookie := h.signIn(rosa, time.Time{})
	h.mustAuthorize(cookie, "client_id", string(spa), "redirect_uri", spaRedirectURI)
	h.mustAuthorize(cookie, "redirect_uri", loopback)
}

func TestConfirmation_isNotRequiredInRegionOnLoopback(t *testing.T) {
	h := newHarness(t)
	deps := h.Deps
	deps.Region.LoginURL = "http://eu.localhost:8080/login"
	h.Service = apps.New(deps)
	const loopback = "http://localhost:3000/callback"
	h.registerApplication(spa, directory.Hash{}, loopback)
	h.mustAuthorize(h.signIn(rosa, time.Time{}), "client_id", string(spa), "redirect_uri", loopback, "prompt", "none")
}
