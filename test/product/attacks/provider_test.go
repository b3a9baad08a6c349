package attacks_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// rewriteQuery sets the given name-value pairs in the query of u and returns the resulting URL. An empty value removes
// a parameter.
func rewriteQuery(u *url.URL, pairs ...string) string {
	changed := *u
	changed.RawQuery = regiontest.WithOverrides(u.Query(), pairs...).Encode()
	return changed.String()
}

// The authorization endpoint of a malicious organization, "evil", forwards a victim to acme's identity provider. The
// forwarded request uses the code challenge and nonce from a sign-in that the attacker started. Acme's identity
// provider does not send the iss parameter, so the code could end up at the attacker's token endpoint. The attack fails
// because acme's identity provider rejects the malicious organization's redirect URI.
func TestAttack16_preventsMixUpWithoutIssuerParameter(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	evil := e.AddTenant("evil", "evil.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.ConfigureIdP("", oidctest.IssNotSupported)
	evil.Provider.SetFaults(oidctest.Faults{
		Lasting: []oidctest.Fault{oidctest.DiscoveryForeign, oidctest.IssNotSupported}, Foreign: acme.Provider.Issuer(),
	})
	victim, attacker := e.NewBrowser(), e.NewBrowser()
	e.SignIn(victim, "alice@acme.example") // sign in first, so that acme's provider does not ask for a password
	acme.Provider.ResetRequests()
	own, attackerQuery := e.StartOrgSignIn(attacker, "acme")
	lured, victimQuery := e.StartOrgSignIn(victim, "evil")
	for name, address := range map[string]string{
		"evil's redirect URI": rewriteQuery(lured, "client_id", "client-acme", "code_challenge",
			attackerQuery.Get("code_challenge"), "nonce", attackerQuery.Get("nonce")),
		"unchanged": lured.String(),
		"shared redirect URI": rewriteQuery(own, "redirect_uri", e.Server.URL+"/signin-oidc", "state",
			victimQuery.Get("state")),
	} {
		if page := e.Get(victim, address); page.Status < 400 || page.Header.Get("Location") != "" {
			t.Errorf("%s: the honest identity provider returned %d to %q", name, page.Status, page.Header.Get("Location"))
		}
	}
	// With acme's own redirect URI, the identity provider does issue a code. However, the code arrives at acme's
	// callback, which cannot complete a sign-in that was started for the organization "evil".
	page := e.Get(victim, rewriteQuery(own, "state", victimQuery.Get("state")))
	code := regiontest.MustParseURL(t, page.Header.Get("Location"))
	if page.Status != http.StatusSeeOther || !strings.HasPrefix(code.Path, "/signin-oidc/"+string(acme.Connection)) {
		t.Fatalf("%d to %s", page.Status, code)
	}
	if a := e.Get(victim, code.String()); a.Status < 400 {
		t.Errorf("acme's callback returned %d", a.Status)
	}
	if n := evil.Provider.CountRequests(oidctest.EndpointToken) + acme.Provider.CountRequests(oidctest.EndpointToken); n != 0 {
		t.Errorf("%d codes were sent to a provider", n)
	}
}

// Using the shared redirect URI is risky if the identity provider does not send the iss parameter. Both the requesting
// owner and the operator get a warning. The operator must explicitly trust the identity provider before the connection
// can be activated.
func TestAttack16_sharedRedirectURIRequiresReview(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	withoutIss := admintest.NewIssuer(t)
	withIss := admintest.NewIssuer(t)
	withIss.SetField("authorization_response_iss_parameter_supported", true)
	hasWarning := func(doc map[string]any) bool {
		return strings.Contains(fmt.Sprint(doc["discovery"]), "shared_redirect_without_iss")
	}
	createRequest := func(issuer *admintest.Issuer, shared bool) map[string]any {
		return env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: f.Path + "/connection-requests", Session: f.Owner,
			Body: fmt.Sprintf(`{"issuer":%q,"client_id":"second","client_secret":"hush","shared_redirect":%t}`,
				issuer.URL, shared),
		})
	}
	if hasWarning(createRequest(withIss, true)) || hasWarning(createRequest(withoutIss, false)) {
		t.Error("unexpected warning")
	}
	created := createRequest(withoutIss, true)
	path := f.Path + "/connection-requests/" + created["id"].(string)
	if !hasWarning(created) {
		t.Errorf("no warning for the owner: %v", created["discovery"])
	}
	for _, step := range []string{"approve", "enable"} {
		env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/" + step, Session: f.Owner, Body: `{}`},
			http.StatusUnauthorized, "")
	}
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "POST", Path: path + "/submit", Session: f.Owner, Body: `{}`})
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: path + "/activate", Session: f.Owner, Body: `{}`},
		http.StatusConflict, "state")
	if checked := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: path + "/discovery"}); !strings.Contains(fmt.Sprint(checked),
		"shared_redirect_without_iss") {
		t.Errorf("no warning for the operator: %v", checked)
	}
	approval := func(extraFields string) regiontest.AdminRequest {
		version := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: path})["version"]
		return regiontest.AdminRequest{
			Method: "POST", Path: path + "/approve", Body: fmt.Sprintf(`{"version":%.0f%s}`, version, extraFields),
		}
	}
	env.WantProblem(approval(""), http.StatusConflict, "trust_shared_callback")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: path + "/submit", Session: f.Owner, Body: `{"trust_shared_callback":true}`,
	}, http.StatusBadRequest, "trust_shared_callback")
	if approved := env.MustDo(http.StatusOK,
		approval(`,"trust_shared_callback":true`)); !strings.HasPrefix(approved["note"].(string),
		"Approved for the shared redirect URI") {
		t.Errorf("approved with the note %q", approved["note"])
	}
	put := regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/connections",
		Body: fmt.Sprintf(`{"issuer":%q,"client_id":"third","client_secret":"hush","shared_redirect":true}`, withoutIss.URL),
	}
	env.WantProblem(put, http.StatusConflict, "trust_shared_callback")
	put.Body = strings.TrimSuffix(put.Body, "}") + `,"trust_shared_callback":true}`
	env.MustDo(http.StatusCreated, put)
	if log := env.Do(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/audit"}).Body; !strings.Contains(log,
		"created, shared_callback_trusted") {
		t.Errorf("the audit log does not record the trust decision: %s", log)
	}
}

// If an identity provider that uses the shared redirect URI advertised the iss parameter when it was connected, the
// parameter must remain required even after it is no longer advertised.
func TestAttack16_issuerParameterRemainsRequired(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.Settings.SharedRedirect, acme.Settings.NamesIssuer = true, true
	acme.PutConnection(true)
	acme.Provider.SetClient(oidctest.Client{
		ID: "client-acme", Secret: "client secret of acme", RedirectURIs: []string{e.Server.URL + "/signin-oidc"},
	})
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
		t.Fatalf("sign-in with iss: %d\n%s", done.Status, done.Body)
	}
	acme.ConfigureIdP("", oidctest.IssNotSupported)
	e.Ledger.Advance(25 * time.Hour) // expire the cached discovery document
	b := e.NewBrowser()
	e.WantRefusal(b, e.Get(b, e.ObtainCallbackURL(b, "alice@acme.example", "/")), oidc.ReasonResponseIssuer)
}

// Users can sign in through an identity provider that does not check the PKCE verifier. Even then, a code stolen from
// one browser is useless in another, because the ID token contains the first browser's nonce.
func TestAttack23_rejectsStolenCodeEvenWithoutPKCE(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	for _, test := range []struct {
		name   string
		faults []oidctest.Fault
		want   oidc.Reason
	}{
		{"ignored", []oidctest.Fault{oidctest.PKCEIgnored}, oidc.ReasonTokenNonce},
		{
			"ignored, and not announced", []oidctest.Fault{oidctest.PKCEIgnored, oidctest.PKCENotAnnounced},
			oidc.ReasonTokenNonce,
		},
		{
			"ignored, and the nonce is left out", []oidctest.Fault{oidctest.PKCEIgnored, oidctest.NonceMissing},
			oidc.ReasonTokenNonce,
		},
		{"verified", nil, oidc.ReasonExchange},
	} {
		t.Run(test.name, func(t *testing.T) {
			e.T = t
			acme.ConfigureIdP("", test.faults...)
			stolen := regiontest.MustParseURL(t, e.ObtainCallbackURL(e.NewBrowser(), "alice@acme.example", "/")).Query().Get("code")
			attacker := e.NewBrowser()
			own := regiontest.MustParseURL(t, e.ObtainCallbackURL(attacker, "alice@acme.example", "/"))
			e.WantRefusal(attacker, e.Get(attacker, rewriteQuery(own, "code", stolen)), test.want)
		})
	}
	e.T = t
	acme.ConfigureIdP("", oidctest.PKCEIgnored)
	idpURL, query := e.StartOrgSignIn(e.NewBrowser(), "acme")
	if query.Get("code_challenge_method") != "S256" || len(query.Get("code_challenge")) != 43 {
		t.Errorf("no challenge is sent: %s", idpURL)
	}
	if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
		t.Errorf("sign-in without an attack: status %d", done.Status)
	}
}

// A valid ID token is rejected if it was issued for another browser's sign-in with the same identity provider.
func TestAttack06_nonceFromAnotherBrowserIsRejected(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	victim, attacker := e.NewBrowser(), e.NewBrowser()
	_, first := e.StartOrgSignIn(victim, "acme")
	idpURL, _ := e.StartOrgSignIn(attacker, "acme")
	callback := e.AuthenticateAtIdP(attacker, rewriteQuery(idpURL, "nonce", first.Get("nonce")), "alice@acme.example")
	e.WantRefusal(attacker, e.Get(attacker, callback), oidc.ReasonTokenNonce)
}

const tenantB = "7a9b1c1e-0000-4000-8000-00000000000b"

// All Entra ID tenants share the same host and keys, and their administrators can give users any email address. A user
// in tenant B must not be able to sign in as the tenant A user who has the same email address.
func TestAttack25_otherEntraTenantCannotImpersonateUser(t *testing.T) {
	p := regiontest.NewKnownIdPEnv(t, regiontest.EntraIssuer(regiontest.TenantA), "acme.example")
	victim := p.AddUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
	p.AddIdPUser("sub-mallory", "mallory@evil.example", map[string]any{
		"tid": tenantB, "oid": "b-mallory", "email": "alice@acme.example", "email_verified": true, "xms_edov": true,
		"preferred_username": "alice@acme.example", "upn": "alice@acme.example",
	})
	for name, foreign := range map[string]string{
		"tenant B":              regiontest.EntraIssuer(tenantB),
		"tenant B, version 1.0": "https://sts.windows.net/" + tenantB + "/",
		"our own, version 1.0":  "https://sts.windows.net/" + regiontest.TenantA + "/",
		"all tenants":           regiontest.EntraIssuer("common"),
		"placeholder":           regiontest.EntraIssuer("{tenantid}"),
	} {
		t.Run(name, func(t *testing.T) {
			p.Env.T = t
			p.Provider.SetFaults(oidctest.Faults{
				Lasting: []oidctest.Fault{oidctest.IssWrong, oidctest.IssNotSupported}, Foreign: foreign,
			})
			b := p.NewBrowser()
			p.WantRefusal(b, p.SignInViaOrgLink(b, "mallory@evil.example"), oidc.ReasonTokenIssuer)
		})
	}
	o, _ := p.Ledger.FSM.View().Organization(p.ID)
	for link := range o.LinksOf(victim) {
		t.Errorf("the victim is linked to %s", link.Subject)
	}
}

// A low-privileged administrator of tenant A assigns a colleague's email address to another account. If the colleague
// has signed in before, the account must not be able to impersonate the colleague.
func TestAttack25_reassignedEmailCannotTakeOverAccount(t *testing.T) {
	p := regiontest.NewKnownIdPEnv(t, regiontest.EntraIssuer(regiontest.TenantA), "acme.example")
	p.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.IssNotSupported}})
	p.AddUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
	p.AddIdPUser("sub-alice", "alice@acme.example", map[string]any{"tid": regiontest.TenantA, "oid": "a-alice"})
	if done := p.SignInViaOrgLink(p.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
		t.Fatalf("alice's own sign-in: %d %v", done.Status, p.Logs.LastEntry("sign-in refused"))
	}
	p.Provider.RemoveUser("sub-alice")
	p.AddIdPUser("sub-mallory", "alice@acme.example", map[string]any{
		"tid": regiontest.TenantA, "oid": "a-mallory", "preferred_username": "mallory@acme.example", "xms_edov": true,
	})
	b := p.NewBrowser()
	p.WantRefusal(b, p.SignInViaOrgLink(b, "alice@acme.example"), oidc.ReasonHeld)
}

// A multi-tenant issuer URL is rejected when it is entered, before any request is sent to it. The URL is also rejected
// if a discovery document lists it as the issuer.
func TestAttack26_multiTenantIssuerIsRejected(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, issuer := env.NewOrgFixture("acme"), admintest.NewIssuer(t)
	connection := f.Path + "/connections/" + f.Params["connection"]
	request := f.Path + "/connection-requests/" + f.Params["request"]
	wantRejected := func(t *testing.T, authority string) {
		body := fmt.Sprintf(`{"issuer":%q,"client_id":"x","client_secret":"y"}`, authority)
		for _, a := range []regiontest.AdminRequest{
			{Method: "POST", Path: f.Path + "/connection-requests", Session: f.Owner, Body: body},
			{Method: "PUT", Path: request, Session: f.BreakGlass, Body: body},
			{Method: "POST", Path: f.Path + "/connections", Body: body},
			{Method: "PUT", Path: connection, Body: body},
		} {
			detail := env.WantProblem(a, http.StatusBadRequest, "issuer")["detail"].(string)
			if !strings.Contains(detail, "any tenant") {
				t.Errorf("%s %s: %q", a.Method, authority, detail)
			}
		}
	}
	for _, tenant := range []string{
		"common", "organizations", "consumers", "Common", "%63ommon", "9188040d-6c67-4c5b-b112-36a304b66dad",
		"{tenantid}", "%7Btenantid%7D", "/common",
	} {
		for _, form := range []string{
			"https://login.microsoftonline.com/%s/v2.0", "https://login.microsoftonline.com/%s",
			"https://LOGIN.microsoftonline.com/%s/",
			"https://login.microsoftonline.com/%s/v2.0/.well-known/openid-configuration", "https://sts.windows.net/%s/",
			"https://login.microsoftonline.us/%s/v2.0",
		} {
			wantRejected(t, fmt.Sprintf(form, tenant))
		}
	}
	wantRejected(t, "https://login.microsoftonline.com")
	wantRejected(t, "https://login.microsoftonline.com/")
	for _, advertised := range []string{
		regiontest.EntraIssuer("{tenantid}"), regiontest.EntraIssuer("common"), "https://sts.windows.net/{tenantid}/",
	} {
		issuer.SetField("issuer", advertised)
		wantRejected(t, issuer.URL)
	}
}

// A Google account must be refused unless its hosted domain (the hd claim) belongs to the organization. The issuer is
// not enough, because anyone can create a Google account and all accounts have the same issuer.
func TestAttack27_refusesGoogleAccountOutsideHostedDomain(t *testing.T) {
	p := regiontest.NewKnownIdPEnv(t, "https://accounts.google.com", "acme.example", "acme.test")
	p.AddUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
	for name, hosted := range map[string]any{
		"none":            nil,
		"empty":           "",
		"another":         "evil.example",
		"subdomain":       "mail.acme.example",
		"suffix":          "evilacme.example",
		"a list":          []string{"acme.example"},
		"a boolean":       true,
		"two domains":     "evil.example,acme.example",
		"leading space":   " acme.example",
		"dot at the end":  "acme.example.",
		"look-alike":      "ａcme.example",
		"consumer domain": "gmail.com",
	} {
		t.Run(name, func(t *testing.T) {
			p.Env.T = t
			subject := "sub of " + name
			p.AddIdPUser(subject, "alice@acme.example", map[string]any{"hd": hosted})
			defer p.Provider.RemoveUser(subject)
			b := p.NewBrowser()
			p.WantRefusal(b, p.SignInViaOrgLink(b, "alice@acme.example"), oidc.ReasonForeignAccount)
		})
	}
	p.Env.T = t
	t.Run("account removed from the domain", func(t *testing.T) {
		p.Env.T = t
		p.AddIdPUser("sub-alice", "alice@acme.example", map[string]any{"hd": "Acme.example"})
		if done := p.SignInViaOrgLink(p.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
			t.Errorf("the organization's own account: %d %v", done.Status, p.Logs.LastEntry("sign-in refused"))
		}
		p.AddIdPUser("sub-alice", "alice@acme.example", nil)
		b := p.NewBrowser()
		p.WantRefusal(b, p.SignInViaOrgLink(b, "alice@acme.example"), oidc.ReasonForeignAccount)
	})
}
