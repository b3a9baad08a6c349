package apps_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

const (
	invoicesURI   = "https://invoices.example"
	apiSecret     = "secret of the API"
	machineSecret = "secret of the machine"
)

func registerAPI(env *regiontest.AppEnv) {
	env.ProposeForRegion(&command.PutAPI{
		ID: "invoices", Identifier: invoicesURI, SecretHash: seal.HashToken(apiSecret),
		APIFields: directory.APIFields{
			Name: "Invoices", Scopes: []string{"read"}, MachineScopes: []string{"read"},
			Applications: []directory.ApplicationID{env.App},
		},
	})
}

func addMachineClient(env *regiontest.AppEnv, id directory.MachineClientID) {
	env.Propose(&command.CreateMachineClient{ID: id, MachineClientFields: directory.MachineClientFields{
		Name: "Robot", API: invoicesURI, Scopes: []string{"read"}, SecretHash: seal.HashToken(machineSecret),
	}})
}

func introspectionForm(token string, pairs ...string) url.Values {
	return regiontest.WithOverrides(url.Values{"client_id": {"invoices"}, "client_secret": {apiSecret}, "token": {token}}, pairs...)
}

func TestAttack61_standardVerifierRejectsOtherAudiences(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	registerAPI(env)
	ctx, provider, _ := newStandardClient(env, oauth2.AuthStyleInHeader)
	access, id := env.RedeemCode(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail), "resource", invoicesURI))
	for _, c := range []struct {
		token, audience string
		valid           bool
	}{
		{access, invoicesURI, true}, {access, "https://reports.example", false}, {access, string(env.App), false},
		{id, string(env.App), true}, {id, invoicesURI, false},
	} {
		if _, err := provider.Verifier(&oidc.Config{ClientID: c.audience}).Verify(ctx, c.token); (err == nil) != c.valid {
			t.Errorf("audience %s: %v, want valid = %v", c.audience, err, c.valid)
		}
	}
}

func TestUserinfo_challengesTokenWithoutOpenID(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	registerAPI(env)
	code := env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail), "resource", invoicesURI, "scope", "read")
	access, _ := env.RedeemCode(code)
	a := env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access)
	if a.Status != http.StatusForbidden || !strings.Contains(a.Header.Get("WWW-Authenticate"), "insufficient_scope") {
		t.Errorf("%d %v", a.Status, a.Header)
	}
}

func TestIntrospection_respondsAsRFC7662Requires(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	registerAPI(env)
	addMachineClient(env, "robot")
	ctx, provider, _ := newStandardClient(env, oauth2.AuthStyleInHeader)
	config := clientcredentials.Config{ClientID: "robot", ClientSecret: machineSecret, TokenURL: provider.Endpoint().TokenURL}
	token, err := config.Token(ctx)
	if err != nil || token.Extra("id_token") != nil || token.Extra("scope") != "read" {
		t.Fatalf("%+v, %v", token, err)
	}
	repeated := introspectionForm(token.AccessToken)
	repeated.Add("token", "another")
	for name, c := range map[string]struct {
		form   url.Values
		status int
		body   string
	}{
		"valid":        {introspectionForm(token.AccessToken, "token_type_hint", "other"), http.StatusOK, `{"active":true,`},
		"unknown":      {introspectionForm("a.b.c"), http.StatusOK, `{"active":false}`},
		"wrong secret": {introspectionForm(token.AccessToken, "client_secret", "x"), http.StatusUnauthorized, "invalid_client"},
		"no token":     {introspectionForm(""), http.StatusBadRequest, "token is required"},
		"two tokens":   {repeated, http.StatusBadRequest, "must not be repeated"},
		"oversized":    {introspectionForm(strings.Repeat("a", 100_000)), http.StatusRequestEntityTooLarge, "invalid_request"},
	} {
		a := env.SendBackendRequest(http.MethodPost, apps.PathIntrospect, c.form)
		if a.Status != c.status || !strings.Contains(a.Body, c.body) || a.Header.Get("Cache-Control") != "no-store" ||
			a.Header.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("%s: %d %v %s", name, a.Status, a.Header, a.Body)
		}
	}
}

func TestConfirmation_requiresFormFromOwnPage(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.UpdateApp(func(a *directory.ApplicationFields) { a.RequireConfirmation = true })
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	page := env.Get(b, env.AuthorizePath())
	field := regexp.MustCompile(`name="confirm" value="([^"]+)"`).FindStringSubmatch(page.Body)
	if page.Status != http.StatusOK || field == nil || !strings.Contains(page.Body, "Sign in to The &lt;shop&gt;?") ||
		page.Header.Get("X-Frame-Options") != "DENY" {
		t.Fatalf("%d %v\n%s", page.Status, page.Header, page.Body)
	}
	form := url.Values{"confirm": {field[1]}}
	if a := env.Do(b, http.MethodPost, apps.PathAuthorize, form, "Sec-Fetch-Site", "cross-site"); a.Status != http.StatusForbidden {
		t.Errorf("a form from another site: %d to %q", a.Status, a.Header.Get("Location"))
	}
	if a := env.Get(b, apps.PathAuthorize+"?resume="+field[1]+"&confirm="+field[1]); a.Status != http.StatusOK {
		t.Errorf("a link: %d to %q", a.Status, a.Header.Get("Location"))
	}
	if got := env.AppCallbackParams(env.Get(b,
		apps.PathAuthorize+"?abandon=yes&resume="+field[1])); got.Get("error") != "access_denied" {
		t.Errorf("after canceling: %v", got)
	}
	env.Ledger.SetUnavailable(true)
	if a := env.Do(b, http.MethodPost, apps.PathAuthorize, form, "Sec-Fetch-Site", "same-origin"); !strings.HasSuffix(
		a.Header.Get("Location"), "?resume="+field[1]) {
		t.Errorf("an outage loses the request: %d to %q", a.Status, a.Header.Get("Location"))
	}
	env.Ledger.SetUnavailable(false)
	confirmed := env.Do(b, http.MethodPost, apps.PathAuthorize, form, "Sec-Fetch-Site", "same-origin")
	env.RedeemCode(env.AppCallbackParams(confirmed).Get("code"))
}

func TestApplication_isHiddenFromOtherOrganizations(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	for organization, visible := range map[string]bool{string(env.Tenant.ID): true, "another": false} {
		env.UpdateApp(func(a *directory.ApplicationFields) {
			a.Default, a.InitiateURI, a.Organizations = true, "https://shop.example/start", []string{organization}
		})
		b := env.NewBrowser()
		landing := env.SignIn(b, regiontest.AppUserEmail).Header.Get("Location")
		if home := env.Get(b, "/").Body; strings.Contains(home, "shop.example") != visible ||
			strings.Contains(landing, "shop.example") != visible {
			t.Errorf("want visible = %v; the sign-in led to %s\n%s", visible, landing, home)
		}
	}
}
