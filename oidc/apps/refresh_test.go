package apps_test

import (
	"bytes"
	"errors"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

// newRefreshing is a harness whose applications both get refresh tokens, and whose clock stands.
func newRefreshing(t *testing.T) *harness {
	h := newHarness(t)
	h.Stop(h.Now())
	for _, id := range []directory.ApplicationID{billing, spa} {
		h.choose(id, func(a *directory.ApplicationFields) { a.RefreshTokens = true })
	}
	return h
}

// first walks to the first refresh token of an application.
func (h *harness) first(id directory.ApplicationID, cookie string) seal.Secret {
	h.t.Helper()
	if id == billing {
		return h.tokens(cookie).Refresh
	}
	public := []string{"client_id", string(spa), "redirect_uri", spaBack, "client_secret", ""}
	tokens, err := h.Token(h.t.Context(), buys(h.code(cookie, public...), public...))
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens.Refresh
}

// refreshes is a good request with a refresh token, but for the pairs.
func refreshes(id directory.ApplicationID, token seal.Secret, pairs ...string) authserver.Request {
	form := url.Values{"grant_type": {"refresh_token"}, "refresh_token": {token.Reveal()}, "client_id": {string(id)}}
	if id == billing {
		form.Set("client_secret", secret)
	}
	return authserver.Request{Form: with(form, pairs...)}
}

func (h *harness) refreshed(id directory.ApplicationID, token seal.Secret, pairs ...string) apps.Tokens {
	h.t.Helper()
	tokens, err := h.Token(h.t.Context(), refreshes(id, token, pairs...))
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens
}

func (h *harness) wantNoRefresh(t *testing.T, id directory.ApplicationID, token seal.Secret) {
	t.Helper()
	_, err := h.Token(t.Context(), refreshes(id, token))
	wantFault(t, err, authserver.CodeInvalidGrant, false)
}

func texts(t apps.Tokens) [3]string {
	return [3]string{t.Access.Reveal(), t.ID.Reveal(), t.Refresh.Reveal()}
}

// An application with a secret keeps its refresh token, which buys the claims of now, and costs no write.
func TestRefresh_confidential(t *testing.T) {
	h := newRefreshing(t)
	first := h.tokens(h.signIn(rosa, h.Now()))
	_, before := h.claims(first.ID.Reveal())
	h.group("g1", "Engineering", rosa)
	for range 2 {
		h.Advance(5 * time.Hour)
		tokens := h.refreshed(billing, first.Refresh)
		_, claims := h.claims(tokens.ID.Reveal())
		for _, name := range []string{"iss", "sub", "aud", "sid", "auth_time", "email"} { // OpenID Connect Core §12.2
			if claims[name] != before[name] {
				t.Errorf("%s was %v and is %v", name, before[name], claims[name])
			}
		}
		if claims["nonce"] != nil || claims["iat"] != float64(h.Now().Unix()) || len(claims["teams"].([]any)) != 1 {
			t.Errorf("claims %v", claims)
		}
		if _, err := h.Userinfo(t.Context(), tokens.Access.Reveal()); err != nil || tokens.Expires != 120 || tokens.Refresh.Reveal() != first.Refresh.Reveal() {
			t.Errorf("for %d s, userinfo: %v; or the refresh token is another", tokens.Expires, err)
		}
	}
	seq := h.FSM.View().Seq()
	if h.refreshed(billing, first.Refresh); h.FSM.View().Seq() != seq {
		t.Error("a refresh was written")
	}
}

// A public application gets the next token. A repeat within a minute gets the same answer, from another node too; a later one ends
// the chain, and no other.
func TestRefresh_rotates(t *testing.T) {
	h := newRefreshing(t)
	cookie := h.signIn(rosa, h.Now())
	first, otherTab := h.first(spa, cookie), h.first(spa, cookie)
	h.Advance(10 * time.Minute)
	second := h.refreshed(spa, first)
	third := h.refreshed(spa, second.Refresh)
	if second.Refresh.Reveal() == first.Reveal() || third.Refresh.Reveal() == second.Refresh.Reveal() {
		t.Fatal("the token stays")
	}

	var snapshot bytes.Buffer
	if err := errors.Join(h.FSM.View().Snapshot(&snapshot), h.FSM.Restore(io.NopCloser(&snapshot))); err != nil {
		t.Fatal(err)
	}
	h.Service = h.node(h.ring)
	h.Advance(59 * time.Second)
	if again := h.refreshed(spa, first); texts(again) != texts(second) || again.Expires != 61 {
		t.Errorf("the repeat gets for %d s\n%q, want\n%q", again.Expires, texts(again), texts(second))
	}
	fourth := h.refreshed(spa, third.Refresh)

	h.Advance(time.Second)
	h.wantNoRefresh(t, spa, first)
	seq := h.FSM.View().Seq()
	if h.wantNoRefresh(t, spa, fourth.Refresh); h.FSM.View().Seq() != seq {
		t.Error("a token that has ended causes a write")
	}
	h.refreshed(spa, otherTab)
}

func TestRefresh_concurrent(t *testing.T) {
	h := newRefreshing(t)
	token := h.first(spa, h.signIn(rosa, h.Now()))
	var answers [8]apps.Tokens
	var work sync.WaitGroup
	for i := range answers {
		work.Go(func() {
			var err error
			if answers[i], err = h.node(h.ring).Token(t.Context(), refreshes(spa, token)); err != nil {
				t.Error(err)
			}
		})
	}
	work.Wait()
	if slices.ContainsFunc(answers[:], func(other apps.Tokens) bool { return texts(other) != texts(answers[0]) }) {
		t.Error("the answers differ")
	}
	h.Advance(time.Hour)
	h.refreshed(spa, answers[0].Refresh)
}

// Neither a node that is cut off nor a lost reply of the leader signs anybody out.
func TestRefresh_unavailable(t *testing.T) {
	h := newRefreshing(t)
	token := h.first(spa, h.signIn(rosa, h.Now()))
	wantUnavailable := func() {
		t.Helper()
		if _, err := h.Token(t.Context(), refreshes(spa, token)); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("got %v", err)
		}
	}
	h.Cut(true)
	wantUnavailable()
	h.Cut(false)
	h.After(func(command.Command) error { return directory.Unavailable(time.Second, nil, "the reply is lost") })
	wantUnavailable()
	h.After(nil)
	h.Advance(30 * time.Second)
	h.refreshed(spa, h.refreshed(spa, token).Refresh)
}

// policy changes what the operator decides about acme.
func (h *harness) policy(change func(*command.OrganizationFields)) {
	h.t.Helper()
	o, _ := h.FSM.View().Organization(acme)
	fields := command.OrganizationFields{Slug: "acme", Name: "Acme", Domains: o.Record().Domains, RootEmail: "root@acme.example", Profile: o.Record().Profile}
	change(&fields)
	h.Must(acme, &command.UpdateOrganization{ExpectVersion: o.Record().Version, OrganizationFields: fields})
}

func TestRefresh_endsWithTheSession(t *testing.T) {
	for name, end := range map[string]func(h *harness, cookie string){
		"lifetime":     func(h *harness, _ string) { h.Advance(12 * time.Hour) },
		"signed out":   func(h *harness, cookie string) { h.Must(acme, &command.CloseSession{Hash: seal.HashToken(cookie)}) },
		"deactivated":  func(h *harness, _ string) { h.deactivate(rosa) },
		"organization": func(h *harness, _ string) { h.Must(acme, &command.DeleteOrganization{}) },
		"suspended, and no longer": func(h *harness, _ string) {
			h.policy(func(o *command.OrganizationFields) { o.Suspended = true })
			h.policy(func(*command.OrganizationFields) {})
		},
		"switched off": func(h *harness, _ string) {
			h.choose(billing, func(a *directory.ApplicationFields) { a.RefreshTokens = false })
			h.choose(spa, func(a *directory.ApplicationFields) { a.RefreshTokens = false })
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newRefreshing(t)
			cookie := h.signIn(rosa, h.Now())
			kept, used := h.first(billing, cookie), h.first(spa, cookie)
			next := h.refreshed(spa, used).Refresh
			end(h, cookie)
			h.wantNoRefresh(t, billing, kept)
			h.wantNoRefresh(t, spa, used) // also in its minute
			h.wantNoRefresh(t, spa, next)
		})
	}
}

// A refresh is a use of the session.
func TestRefresh_idle(t *testing.T) {
	for _, id := range []directory.ApplicationID{billing, spa} {
		h := newRefreshing(t)
		h.Must(acme, &command.OpenLocalSession{
			ID: "session", Hash: seal.HashToken("cookie"), Email: "root@acme.example", User: "root", Challenge: seal.HashToken("challenge"),
			ChallengeExpiry: directory.Time(h.Now().Add(time.Hour).UnixMicro()), Lifetime: (12 * time.Hour).Microseconds(),
			SessionDetails: command.SessionDetails{Idle: directory.Time((30 * time.Minute).Microseconds())},
		})
		token := h.first(id, "cookie")
		for range 3 {
			h.Advance(25 * time.Minute)
			token = h.refreshed(id, token).Refresh
		}
		h.Advance(30 * time.Minute)
		h.wantNoRefresh(t, id, token)
	}
}

// What is refused uses nothing up.
func TestRefresh_refused(t *testing.T) {
	h := newRefreshing(t)
	cookie := h.signIn(rosa, h.Now())
	own, public := h.tokens(cookie), h.first(spa, cookie)
	for name, c := range map[string]struct {
		want    authserver.Code
		request authserver.Request
	}{
		"none":               {authserver.CodeInvalidGrant, refreshes(spa, seal.Secret{})},
		"cut":                {authserver.CodeInvalidGrant, refreshes(spa, seal.NewSecret(public.Reveal()[:100]))},
		"long":               {authserver.CodeInvalidGrant, refreshes(spa, seal.NewSecret(strings.Repeat("A", 60_000)))},
		"of another client":  {authserver.CodeInvalidGrant, refreshes(spa, own.Refresh)},
		"an access token":    {authserver.CodeInvalidGrant, refreshes(billing, own.Access)},
		"a code":             {authserver.CodeInvalidGrant, refreshes(billing, seal.NewSecret(h.code(cookie)))},
		"without the secret": {authserver.CodeInvalidClient, refreshes(billing, own.Refresh, "client_secret", "")},
		"more scopes":        {authserver.CodeInvalidScope, refreshes(spa, public, "scope", "openid phone")},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.Token(t.Context(), c.request)
			wantFault(t, err, c.want, false)
		})
	}
	_, err := h.Userinfo(t.Context(), own.Refresh.Reveal())
	wantFault(t, err, authserver.CodeInvalidToken, false)
	h.Advance(time.Hour)
	h.refreshed(spa, public)
	h.Must("", &command.DeleteApplication{ID: billing})
	_, err = h.Token(t.Context(), refreshes(billing, own.Refresh))
	wantFault(t, err, authserver.CodeInvalidClient, false)
}

// The registration decides about refresh tokens, and the scopes of the answer say so. A refresh may ask for less, this once.
func TestRefresh_scopes(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, h.Now())
	var tokens apps.Tokens
	for _, chosen := range []bool{false, true} {
		h.choose(billing, func(a *directory.ApplicationFields) { a.RefreshTokens = chosen })
		var err error
		tokens, err = h.Token(t.Context(), buys(h.code(cookie, "scope", "openid email offline_access", "prompt", "consent")))
		if err != nil || (tokens.Refresh.Reveal() != "") != chosen || slices.Contains(tokens.Scopes, "offline_access") != chosen {
			t.Fatalf("chosen %t: scopes %v, %v", chosen, tokens.Scopes, err)
		}
	}
	fewer := h.refreshed(billing, tokens.Refresh, "scope", "openid unknown")
	if _, claims := h.claims(fewer.ID.Reveal()); claims["email"] != nil || !slices.Equal(fewer.Scopes, []string{"openid"}) {
		t.Errorf("scopes %v, claims %v", fewer.Scopes, claims)
	}
	if all := h.refreshed(billing, fewer.Refresh); !slices.Equal(all.Scopes, tokens.Scopes) {
		t.Errorf("afterwards the scopes are %v", all.Scopes)
	}
}

// An application that signs in again and again loses the chain that it has not used for longest.
func TestRefresh_bounded(t *testing.T) {
	h := newRefreshing(t)
	cookie := h.signIn(rosa, h.Now())
	used, forgotten := h.first(spa, cookie), h.first(spa, cookie)
	for range 2 * directory.MaxRefreshChains {
		used = h.refreshed(spa, used).Refresh
		h.first(spa, cookie)
	}
	h.wantNoRefresh(t, spa, forgotten)
	if chains := h.session(cookie).Chains; len(chains) != directory.MaxRefreshChains || len(chains[1].Used) != 16 {
		t.Errorf("the session keeps %+v", chains)
	}
}
