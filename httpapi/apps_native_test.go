package httpapi_test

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
)

const (
	phoneCallback = "com.example.shop://app/callback"
	deskCallback  = "http://127.0.0.1:51004/callback"
)

// registerNative registers a public application for telephones and desks, with all that it can choose.
func (s *shop) registerNative() {
	s.world.t.Helper()
	uris := []string{phoneCallback, "http://127.0.0.1/callback"}
	s.region(&command.PutApplication{ID: "native", ApplicationFields: directory.ApplicationFields{
		Name: "Native", RedirectURIs: uris, LogoutURIs: uris, Algorithm: "RS256", RefreshTokens: true,
	}})
}

// The stock libraries of an application on somebody's device sign in, take RS256 alone, and refresh on two nodes in turn until the
// person leaves.
func TestApps_native(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	key, err := oidc.NewSigningKey(s.parts.Keyring, home, s.ledger.Now(), directory.KeyIDTokenRSA, "")
	if err != nil {
		t.Fatal(err)
	}
	s.region(&key)
	s.registerNative()
	ctx, provider, config := s.stock(oauth2.AuthStyleAutoDetect)
	config.ClientID, config.ClientSecret, config.Scopes = "native", "", append(config.Scopes, stock.ScopeOfflineAccess)
	verifier := provider.Verifier(&stock.Config{ClientID: "native", SupportedSigningAlgs: []string{stock.RS256}})
	b := s.enter(buyer)
	var token *oauth2.Token
	refresh := func() (*oauth2.Token, error) {
		return config.TokenSource(ctx, &oauth2.Token{RefreshToken: token.RefreshToken}).Token()
	}
	for _, config.RedirectURL = range []string{phoneCallback, deskCallback} {
		location := s.get(b, config.AuthCodeURL("state", oauth2.S256ChallengeOption(shopVerifier))).header.Get("Location")
		at, query, _ := strings.Cut(location, "?")
		told, _ := url.ParseQuery(query)
		if token, err = config.Exchange(ctx, told.Get("code"), oauth2.VerifierOption(shopVerifier)); err != nil || at != config.RedirectURL {
			t.Fatalf("sent to %s: %v", location, err)
		}
		s.turn.Store(0)
		lost, err := refresh()
		if err != nil || lost.RefreshToken == token.RefreshToken {
			t.Fatalf("no other refresh token: %v", err)
		}
		s.turn.Store(1)
		if token, err = refresh(); err != nil || token.RefreshToken != lost.RefreshToken || token.AccessToken != lost.AccessToken {
			t.Fatalf("the repeat gets another answer: %v", err)
		}
		id, err := verifier.Verify(ctx, token.Extra("id_token").(string))
		if err != nil || id.Subject != string(s.person) || id.VerifyAccessToken(token.AccessToken) != nil {
			t.Fatalf("%+v, %v", id, err)
		}
	}
	s.deactivate()
	if _, err := refresh(); err == nil || !strings.Contains(err.Error(), "invalid_grant") {
		t.Errorf("after the deactivation: %v", err)
	}
}

// Forms may lead to an application on a device, once there is one, and no page has a link that a browser cannot follow.
func TestApps_nativePages(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	b := s.enter(buyer)
	policy := func(a reply) string { return a.header.Get("Content-Security-Policy") }
	strict := policy(s.get(s.browser(), "/login"))
	s.registerNative()
	open := policy(s.get(s.browser(), "/login"))
	if open == strict || open != strings.Replace(strict, "form-action 'self' https:; ", "", 1) {
		t.Errorf("the policy was %q and is %q", strict, open)
	}
	for _, back := range []string{phoneCallback, deskCallback} {
		form := url.Values{"client_id": {"native"}, "post_logout_redirect_uri": {back}}
		question, list := s.get(b, "/oidc/logout?"+form.Encode()), s.get(b, "/")
		if question.status != http.StatusOK || policy(question) != open || strings.Contains(question.body+list.body, "ZgotmplZ") {
			t.Errorf("%d with the policy %q\n%s\n%s", question.status, policy(question), question.body, list.body)
		}
		if a := s.get(s.browser(), "/oidc/logout?"+form.Encode()); a.header.Get("Location") != back {
			t.Errorf("signed out: %d to %q", a.status, a.header.Get("Location"))
		}
	}
}
