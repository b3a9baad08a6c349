package apps_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	stock "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

const (
	phoneCallback   = "com.example.shop://app/callback"
	desktopCallback = "http://127.0.0.1:51004/callback"
)

// registerNativeApp registers a native (mobile or desktop) application. It is a public client that uses RS256 and refresh
// tokens.
func registerNativeApp(env *regiontest.AppEnv) {
	env.Env.T.Helper()
	uris := []string{phoneCallback, "http://127.0.0.1/callback"}
	env.ProposeForRegion(&command.PutApplication{ID: "native", ApplicationFields: directory.ApplicationFields{
		Name: "Native", RedirectURIs: uris, LogoutURIs: uris, Algorithm: "RS256", RefreshTokens: true,
	}})
}

// A native application that accepts only RS256 can sign users in using the unmodified go-oidc and oauth2 libraries. It
// can refresh tokens on either node until the user is deactivated.
func TestNativeApp_canSignInAndRefreshTokens(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	key, err := oidc.NewSigningKey(env.Parts.Keyring, regiontest.Identity, env.Ledger.Now(), directory.KeyIDTokenRSA, "")
	if err != nil {
		t.Fatal(err)
	}
	env.ProposeForRegion(&key)
	registerNativeApp(env)
	ctx, provider, config := newStandardClient(env, oauth2.AuthStyleAutoDetect)
	config.ClientID, config.ClientSecret, config.Scopes = "native", "", append(config.Scopes, stock.ScopeOfflineAccess)
	verifier := provider.Verifier(&stock.Config{ClientID: "native", SupportedSigningAlgs: []string{stock.RS256}})
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	var token *oauth2.Token
	refresh := func() (*oauth2.Token, error) {
		return config.TokenSource(ctx, &oauth2.Token{RefreshToken: token.RefreshToken}).Token()
	}
	for _, config.RedirectURL = range []string{phoneCallback, desktopCallback} {
		location := env.Get(b, config.AuthCodeURL("state",
			oauth2.S256ChallengeOption(regiontest.ShopVerifier))).Header.Get("Location")
		redirectURI, query, _ := strings.Cut(location, "?")
		params, _ := url.ParseQuery(query)
		if token, err = config.Exchange(ctx, params.Get("code"), oauth2.VerifierOption(regiontest.ShopVerifier)); err != nil ||
			redirectURI != config.RedirectURL {
			t.Fatalf("sent to %s: %v", location, err)
		}
		env.ActiveNode.Store(0)
		lost, err := refresh()
		if err != nil || lost.RefreshToken == token.RefreshToken {
			t.Fatalf("the refresh token was not rotated: %v", err)
		}
		env.ActiveNode.Store(1)
		if token, err = refresh(); err != nil || token.RefreshToken != lost.RefreshToken ||
			token.AccessToken != lost.AccessToken {
			t.Fatalf("the retried refresh returned different tokens: %v", err)
		}
		id, err := verifier.Verify(ctx, token.Extra("id_token").(string))
		if err != nil || id.Subject != string(env.AppUserID) || id.VerifyAccessToken(token.AccessToken) != nil {
			t.Fatalf("%+v, %v", id, err)
		}
	}
	deactivateAppUser(env)
	if _, err := refresh(); err == nil || !strings.Contains(err.Error(), "invalid_grant") {
		t.Errorf("after the deactivation: %v", err)
	}
}

// Once a native application is registered, the Content Security Policy allows forms to redirect to it. The HTML
// templates must not filter out the application's URLs as unsafe.
func TestNativeApp_isAllowedByFormActionPolicy(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	policy := func(a regiontest.Reply) string { return a.Header.Get("Content-Security-Policy") }
	strict := policy(env.Get(env.NewBrowser(), "/login"))
	registerNativeApp(env)
	relaxed := policy(env.Get(env.NewBrowser(), "/login"))
	if relaxed == strict || relaxed != strings.Replace(strict, "form-action 'self' https:; ", "", 1) {
		t.Errorf("the policy was %q and is %q", strict, relaxed)
	}
	for _, redirectURI := range []string{phoneCallback, desktopCallback} {
		form := url.Values{"client_id": {"native"}, "post_logout_redirect_uri": {redirectURI}}
		confirmPage := env.Get(b, "/oidc/logout?"+form.Encode())
		list := env.Get(b, "/")
		if confirmPage.Status != http.StatusOK || policy(confirmPage) != relaxed ||
			strings.Contains(confirmPage.Body+list.Body, "ZgotmplZ") {
			t.Errorf("%d with the policy %q\n%s\n%s", confirmPage.Status, policy(confirmPage), confirmPage.Body, list.Body)
		}
		if a := env.Get(env.NewBrowser(), "/oidc/logout?"+form.Encode()); a.Header.Get("Location") != redirectURI {
			t.Errorf("signed out: %d to %q", a.Status, a.Header.Get("Location"))
		}
	}
}
