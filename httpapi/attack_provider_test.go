package httpapi_test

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
)

// startOrgSignIn starts a sign-in to an organization, and returns the identity provider's authorization URL and its
// query parameters.
func (e *testEnv) startOrgSignIn(b *oidctest.Browser, slug string) (*url.URL, url.Values) {
	e.t.Helper()
	location, page := e.startSignIn(b, url.Values{"organization": {slug}})
	if location == "" {
		e.t.Fatalf("the sign-in did not start: %d\n%s", page.status, page.body)
	}
	u := mustParseURL(e.t, location)
	return u, u.Query()
}

// rewriteQuery sets the given name-value pairs in the query of u and returns the resulting URL. An empty value removes
// a parameter.
func rewriteQuery(u *url.URL, pairs ...string) string {
	changed := *u
	changed.RawQuery = withOverrides(u.Query(), pairs...).Encode()
	return changed.String()
}

// The authorization endpoint of a malicious organization, "evil", forwards a victim to acme's identity provider. The
// forwarded request uses the code challenge and nonce from a sign-in that the attacker started. Acme's identity
// provider does not send the iss parameter, so the code could end up at the attacker's token endpoint. The attack fails
// because acme's identity provider rejects the malicious organization's redirect URI.
func TestAttack16_preventsMixUpWithoutIssuerParameter(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	evil := e.addTenant("evil", "evil.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.configureIdP("", oidctest.IssNotSupported)
	evil.provider.SetFaults(oidctest.Faults{
		Lasting: []oidctest.Fault{oidctest.DiscoveryForeign, oidctest.IssNotSupported}, Foreign: acme.provider.Issuer(),
	})
	victim, attacker := e.newBrowser(), e.newBrowser()
	e.signIn(victim, "alice@acme.example") // sign in first, so that acme's provider does not ask for a password
	acme.provider.ResetRequests()
	own, attackerQuery := e.startOrgSignIn(attacker, "acme")
	lured, victimQuery := e.startOrgSignIn(victim, "evil")
	for name, address := range map[string]string{
		"evil's redirect URI": rewriteQuery(lured, "client_id", "client-acme", "code_challenge",
			attackerQuery.Get("code_challenge"), "nonce", attackerQuery.Get("nonce")),
		"unchanged": lured.String(),
		"shared redirect URI": rewriteQuery(own, "redirect_uri", e.server.URL+"/signin-oidc", "state",
			victimQuery.Get("state")),
	} {
		if page := e.get(victim, address); page.status < 400 || page.header.Get("Location") != "" {
			t.Errorf("%s: the honest identity provider returned %d to %q", name, page.status, page.header.Get("Location"))
		}
	}
	// With acme's own redirect URI, the identity provider does issue a code. However, the code arrives at acme's
	// callback, which cannot complete a sign-in that was started for the organization "evil".
	page := e.get(victim, rewriteQuery(own, "state", victimQuery.Get("state")))
	code := mustParseURL(t, page.header.Get("Location"))
	if page.status != http.StatusSeeOther || !strings.HasPrefix(code.Path, "/signin-oidc/"+string(acme.connection)) {
		t.Fatalf("%d to %s", page.status, code)
	}
	if a := e.get(victim, code.String()); a.status < 400 {
		t.Errorf("acme's callback returned %d", a.status)
	}
	if n := evil.provider.CountRequests(oidctest.EndpointToken) + acme.provider.CountRequests(oidctest.EndpointToken); n != 0 {
		t.Errorf("%d codes were sent to a provider", n)
	}
}

// Using the shared redirect URI is risky if the identity provider does not send the iss parameter. Both the requesting
// owner and the operator get a warning. The operator must explicitly trust the identity provider before the connection
// can be activated.
func TestAttack16_sharedRedirectURIRequiresReview(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	withoutIss := admintest.NewIssuer(t)
	withIss := admintest.NewIssuer(t)
	withIss.SetField("authorization_response_iss_parameter_supported", true)
	hasWarning := func(doc map[string]any) bool {
		return strings.Contains(fmt.Sprint(doc["discovery"]), "shared_redirect_without_iss")
	}
	createRequest := func(issuer *admintest.Issuer, shared bool) map[string]any {
		return env.mustDo(http.StatusCreated, adminRequest{
			method: "POST", path: f.path + "/connection-requests", session: f.owner,
			body: fmt.Sprintf(`{"issuer":%q,"client_id":"second","client_secret":"hush","shared_redirect":%t}`,
				issuer.URL, shared),
		})
	}
	if hasWarning(createRequest(withIss, true)) || hasWarning(createRequest(withoutIss, false)) {
		t.Error("unexpected warning")
	}
	created := createRequest(withoutIss, true)
	path := f.path + "/connection-requests/" + created["id"].(string)
	if !hasWarning(created) {
		t.Errorf("no warning for the owner: %v", created["discovery"])
	}
	for _, step := range []string{"approve", "enable"} {
		env.wantProblem(adminRequest{method: "POST", path: path + "/" + step, session: f.owner, body: `{}`},
			http.StatusUnauthorized, "")
	}
	env.mustDo(http.StatusOK, adminRequest{method: "POST", path: path + "/submit", session: f.owner, body: `{}`})
	env.wantProblem(adminRequest{method: "POST", path: path + "/activate", session: f.owner, body: `{}`},
		http.StatusConflict, "state")
	if checked := env.mustDo(http.StatusOK,
		adminRequest{method: "GET", path: path + "/discovery"}); !strings.Contains(fmt.Sprint(checked),
		"shared_redirect_without_iss") {
		t.Errorf("no warning for the operator: %v", checked)
	}
	approval := func(extraFields string) adminRequest {
		version := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})["version"]
		return adminRequest{
			method: "POST", path: path + "/approve", body: fmt.Sprintf(`{"version":%.0f%s}`, version, extraFields),
		}
	}
	env.wantProblem(approval(""), http.StatusConflict, "trust_shared_callback")
	env.wantProblem(adminRequest{
		method: "POST", path: path + "/submit", session: f.owner, body: `{"trust_shared_callback":true}`,
	}, http.StatusBadRequest, "trust_shared_callback")
	if approved := env.mustDo(http.StatusOK,
		approval(`,"trust_shared_callback":true`)); !strings.HasPrefix(approved["note"].(string),
		"Approved for the shared redirect URI") {
		t.Errorf("approved with the note %q", approved["note"])
	}
	put := adminRequest{
		method: "POST", path: f.path + "/connections",
		body: fmt.Sprintf(`{"issuer":%q,"client_id":"third","client_secret":"hush","shared_redirect":true}`, withoutIss.URL),
	}
	env.wantProblem(put, http.StatusConflict, "trust_shared_callback")
	put.body = strings.TrimSuffix(put.body, "}") + `,"trust_shared_callback":true}`
	env.mustDo(http.StatusCreated, put)
	if log := env.do(adminRequest{method: "GET", path: f.path + "/audit"}).body; !strings.Contains(log,
		"created, shared_callback_trusted") {
		t.Errorf("the audit log does not record the trust decision: %s", log)
	}
}

// If an identity provider that uses the shared redirect URI advertised the iss parameter when it was connected, the
// parameter must remain required even after it is no longer advertised.
func TestAttack16_issuerParameterRemainsRequired(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.settings.SharedRedirect, acme.settings.NamesIssuer = true, true
	acme.putConnection(true)
	acme.provider.SetClient(oidctest.Client{
		ID: "client-acme", Secret: "client secret of acme", RedirectURIs: []string{e.server.URL + "/signin-oidc"},
	})
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Fatalf("sign-in with iss: %d\n%s", done.status, done.body)
	}
	acme.configureIdP("", oidctest.IssNotSupported)
	e.ledger.Advance(25 * time.Hour) // expire the cached discovery document
	b := e.newBrowser()
	e.wantRefusal(b, e.get(b, e.obtainCallbackURL(b, "alice@acme.example", "/")), oidc.ReasonResponseIssuer)
}

// Users can sign in through an identity provider that does not check the PKCE verifier. Even then, a code stolen from
// one browser is useless in another, because the ID token contains the first browser's nonce.
func TestAttack23_rejectsStolenCodeEvenWithoutPKCE(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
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
			e.t = t
			acme.configureIdP("", test.faults...)
			stolen := mustParseURL(t, e.obtainCallbackURL(e.newBrowser(), "alice@acme.example", "/")).Query().Get("code")
			attacker := e.newBrowser()
			own := mustParseURL(t, e.obtainCallbackURL(attacker, "alice@acme.example", "/"))
			e.wantRefusal(attacker, e.get(attacker, rewriteQuery(own, "code", stolen)), test.want)
		})
	}
	e.t = t
	acme.configureIdP("", oidctest.PKCEIgnored)
	idpURL, query := e.startOrgSignIn(e.newBrowser(), "acme")
	if query.Get("code_challenge_method") != "S256" || len(query.Get("code_challenge")) != 43 {
		t.Errorf("no challenge is sent: %s", idpURL)
	}
	if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("sign-in without an attack: status %d", done.status)
	}
}

// A valid ID token is rejected if it was issued for another browser's sign-in with the same identity provider.
func TestAttack06_nonceFromAnotherBrowserIsRejected(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	victim, attacker := e.newBrowser(), e.newBrowser()
	_, first := e.startOrgSignIn(victim, "acme")
	idpURL, _ := e.startOrgSignIn(attacker, "acme")
	callback := e.authenticateAtIdP(attacker, rewriteQuery(idpURL, "nonce", first.Get("nonce")), "alice@acme.example")
	e.wantRefusal(attacker, e.get(attacker, callback), oidc.ReasonTokenNonce)
}

const (
	tenantA = "7a9b1c1e-0000-4000-8000-00000000000a"
	tenantB = "7a9b1c1e-0000-4000-8000-00000000000b"
)

func entraIssuer(tenant string) string {
	return "https://login.microsoftonline.com/" + tenant + "/v2.0"
}

// All Entra ID tenants share the same host and keys, and their administrators can give users any email address. A user
// in tenant B must not be able to sign in as the tenant A user who has the same email address.
func TestAttack25_otherEntraTenantCannotImpersonateUser(t *testing.T) {
	p := newKnownIdPEnv(t, entraIssuer(tenantA), "acme.example")
	victim := p.addUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
	p.addIdPUser("sub-mallory", "mallory@evil.example", map[string]any{
		"tid": tenantB, "oid": "b-mallory", "email": "alice@acme.example", "email_verified": true, "xms_edov": true,
		"preferred_username": "alice@acme.example", "upn": "alice@acme.example",
	})
	for name, foreign := range map[string]string{
		"tenant B":              entraIssuer(tenantB),
		"tenant B, version 1.0": "https://sts.windows.net/" + tenantB + "/",
		"our own, version 1.0":  "https://sts.windows.net/" + tenantA + "/",
		"all tenants":           entraIssuer("common"),
		"placeholder":           entraIssuer("{tenantid}"),
	} {
		t.Run(name, func(t *testing.T) {
			p.testEnv.t = t
			p.provider.SetFaults(oidctest.Faults{
				Lasting: []oidctest.Fault{oidctest.IssWrong, oidctest.IssNotSupported}, Foreign: foreign,
			})
			b := p.newBrowser()
			p.wantRefusal(b, p.signInViaOrgLink(b, "mallory@evil.example"), oidc.ReasonTokenIssuer)
		})
	}
	o, _ := p.ledger.FSM.View().Organization(p.id)
	for link := range o.LinksOf(victim) {
		t.Errorf("the victim is linked to %s", link.Subject)
	}
}

// A low-privileged administrator of tenant A assigns a colleague's email address to another account. If the colleague
// has signed in before, the account must not be able to impersonate the colleague.
func TestAttack25_reassignedEmailCannotTakeOverAccount(t *testing.T) {
	p := newKnownIdPEnv(t, entraIssuer(tenantA), "acme.example")
	p.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.IssNotSupported}})
	p.addUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
	p.addIdPUser("sub-alice", "alice@acme.example", map[string]any{"tid": tenantA, "oid": "a-alice"})
	if done := p.signInViaOrgLink(p.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Fatalf("alice's own sign-in: %d %v", done.status, p.logs.lastEntry("sign-in refused"))
	}
	p.provider.RemoveUser("sub-alice")
	p.addIdPUser("sub-mallory", "alice@acme.example", map[string]any{
		"tid": tenantA, "oid": "a-mallory", "preferred_username": "mallory@acme.example", "xms_edov": true,
	})
	b := p.newBrowser()
	p.wantRefusal(b, p.signInViaOrgLink(b, "alice@acme.example"), oidc.ReasonLinkConflict)
}

// A multi-tenant issuer URL is rejected when it is entered, before any request is sent to it. The URL is also rejected
// if a discovery document lists it as the issuer.
func TestAttack26_multiTenantIssuerIsRejected(t *testing.T) {
	env := newAdminEnv(t)
	f, issuer := env.newOrgFixture("acme"), admintest.NewIssuer(t)
	connection := f.path + "/connections/" + f.params["connection"]
	request := f.path + "/connection-requests/" + f.params["request"]
	wantRejected := func(t *testing.T, authority string) {
		body := fmt.Sprintf(`{"issuer":%q,"client_id":"x","client_secret":"y"}`, authority)
		for _, a := range []adminRequest{
			{method: "POST", path: f.path + "/connection-requests", session: f.owner, body: body},
			{method: "PUT", path: request, session: f.breakGlass, body: body},
			{method: "POST", path: f.path + "/connections", body: body},
			{method: "PUT", path: connection, body: body},
		} {
			detail := env.wantProblem(a, http.StatusBadRequest, "issuer")["detail"].(string)
			if !strings.Contains(detail, "any tenant") {
				t.Errorf("%s %s: %q", a.method, authority, detail)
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
		entraIssuer("{tenantid}"), entraIssuer("common"), "https://sts.windows.net/{tenantid}/",
	} {
		issuer.SetField("issuer", advertised)
		wantRejected(t, issuer.URL)
	}
}

// A Google account must be refused unless its hosted domain (the hd claim) belongs to the organization. The issuer is
// not enough, because anyone can create a Google account and all accounts have the same issuer.
func TestAttack27_refusesGoogleAccountOutsideHostedDomain(t *testing.T) {
	p := newKnownIdPEnv(t, "https://accounts.google.com", "acme.example", "acme.test")
	p.addUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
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
			p.testEnv.t = t
			subject := "sub of " + name
			p.addIdPUser(subject, "alice@acme.example", map[string]any{"hd": hosted})
			defer p.provider.RemoveUser(subject)
			b := p.newBrowser()
			p.wantRefusal(b, p.signInViaOrgLink(b, "alice@acme.example"), oidc.ReasonForeignAccount)
		})
	}
	p.testEnv.t = t
	t.Run("account removed from the domain", func(t *testing.T) {
		p.testEnv.t = t
		p.addIdPUser("sub-alice", "alice@acme.example", map[string]any{"hd": "Acme.example"})
		if done := p.signInViaOrgLink(p.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
			t.Errorf("the organization's own account: %d %v", done.status, p.logs.lastEntry("sign-in refused"))
		}
		p.addIdPUser("sub-alice", "alice@acme.example", nil)
		b := p.newBrowser()
		p.wantRefusal(b, p.signInViaOrgLink(b, "alice@acme.example"), oidc.ReasonForeignAccount)
	})
}
