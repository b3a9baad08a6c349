package httpapi_test

import (
	"bytes"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
)

func TestSAML_canStartAndFinishOnDifferentNodes(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	b := o.newBrowser()
	_, page := o.startSignIn(b, url.Values{"email": {"ada@acme.example"}, "return_to": {"/account"}})
	if cookies := strings.Join(page.header.Values("Set-Cookie"), "\n"); strings.Count(cookies, "SameSite=None") != 1 {
		t.Errorf("only the cookie of the sign-in must be cross-site:\n%s", cookies)
	}
	otherTab, response := o.startSAML(b), o.idp.NewResponse(o.parseSAMLRedirect(page)).Encode()
	o.activeNode.Store(1)
	if a := o.postSAML(b, response); a.header.Get("Location") != "/account" {
		t.Errorf("%d to %q", a.status, a.header.Get("Location"))
	}
	o.wantSignedIn(b, true)
	if a := o.answerSAML(b, otherTab); a.header.Get("Location") != "/" || len(o.cookiesMatching(b, "_tx_")) != 0 {
		t.Errorf("the other tab: %d to %q", a.status, a.header.Get("Location"))
	}
	if a := o.postSAML(b, response); a.header.Get("Location") != "/" {
		t.Errorf("after the Back button: %d to %q", a.status, a.header.Get("Location"))
	}
	o.wantSignedIn(b, true)
}

func TestSAML_recoversFromLostCookiesWithoutLoops(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	none := func(*http.Request, *http.Cookie) bool { return false }
	noTransaction := func(_ *http.Request, c *http.Cookie) bool { return !strings.Contains(c.Name, "_tx_") }
	for name, c := range map[string]struct {
		keep         func(*http.Request, *http.Cookie) bool
		inResponseTo string // replaces the ID of the request; "-" omits it
		crowded      bool   // the browser has so many cookies that each sign-in deletes the previous one's
		requests     int
		reason       oidc.Reason
	}{
		"usual browser":                    {keep: o.keepsCrossSiteCookies, requests: 1},
		"no cookies on a cross-site POST":  {keep: o.isSameSite, requests: 1},
		"no cookies at all":                {keep: none, requests: 1, reason: oidc.ReasonNoCookies},
		"cookie of the sign-in is blocked": {keep: noTransaction, requests: 2, reason: oidc.ReasonTransactionMissing},
		"never an ID":                      {keep: o.isSameSite, inResponseTo: "-", requests: 3, reason: oidc.ReasonSAMLUnsolicited},
		"never an ID, no cookies":          {keep: none, inResponseTo: "-", requests: 1, reason: oidc.ReasonNoCookies},
		"never an ID, too many cookies": {
			keep: o.isSameSite, inResponseTo: "-", crowded: true, requests: 3, reason: oidc.ReasonSAMLUnsolicited,
		},
		"always an old ID": {
			keep: o.isSameSite, inResponseTo: "id-old", requests: 3, reason: oidc.ReasonTransactionMissing,
		},
		"always an old ID, no cookies": {keep: none, inResponseTo: "id-old", requests: 1, reason: oidc.ReasonNoCookies},
	} {
		o.run(name, func(t *testing.T) {
			o.respond(func(r *samltest.Response) {
				if c.inResponseTo != "" {
					r.InResponseTo = strings.TrimPrefix(c.inResponseTo, "-")
				}
			})
			b, filter := o.newFilteringBrowser(c.keep)
			if c.crowded {
				o.plantCookie(b, "a", strings.Repeat("a", 3500))
				o.plantCookie(b, "b", strings.Repeat("b", 3500))
			}
			o.follow(b, o.connection.InitiateURI)
			if o.wantSignedIn(b, c.reason == ""); filter.requests != c.requests {
				t.Errorf("%d requests, want %d", filter.requests, c.requests)
			}
			if c.reason != "" && o.lastSAMLReason() != string(c.reason) {
				t.Errorf("refused as %s, want %s", o.lastSAMLReason(), c.reason)
			}
		})
	}
}

func TestSAML_signsInFromThePortal(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	b, _ := o.newFilteringBrowser(o.keepsCrossSiteCookies)
	clickTile := func(relayState string) samltest.Request {
		return o.parseSAMLRedirect(o.postSAML(b, o.idp.NewResponse(o.portalRequest()).Encode(), "RelayState", relayState))
	}
	for relayState, want := range map[string]string{
		"": "/", "/account": "/account", o.server.URL + "/account": "/account", "opaque": "/", strings.Repeat(`"`, 20_000): "/",
	} {
		if a := o.answerSAML(b, clickTile(relayState)); a.header.Get("Location") != want {
			t.Errorf("%.20q leads to %q with status %d", relayState, a.header.Get("Location"), a.status)
		}
		o.wantSignedIn(b, true)
	}
	form := url.Values{oidc.SAMLResponseField: {o.idp.NewResponse(o.portalRequest()).Encode()}, "RelayState": make([]string, 5000)}
	form["RelayState"][0] = strings.Repeat(`"`, 20_000)
	if page := o.testEnv.do(b, http.MethodPost, o.connection.SAMLSetup.ACSURL, form); len(page.body) > 20_000 {
		t.Errorf("the page that posts again has %d bytes", len(page.body))
	}

	b, _ = o.newFilteringBrowser(o.keepsCrossSiteCookies)
	clickTile("")
	clickTile("")
	o.wantRefusal(b, o.answerSAML(b, o.portalRequest()), oidc.ReasonSAMLUnsolicited)
	o.ledger.Clock.Advance(11 * time.Minute)
	o.answerSAML(b, clickTile(""))
	o.wantSignedIn(b, true)
}

func TestSAML_lateResponseStartsAgainWithTheSameReturnURL(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	b := o.newBrowser()
	_, page := o.startSignIn(b, url.Values{"email": {"ada@acme.example"}, "return_to": {"/account"}})
	for range 2 { // a retry can be late too
		o.ledger.Clock.Advance(11 * time.Minute)
		page = o.answerSAML(b, o.parseSAMLRedirect(page))
		o.wantSignedIn(b, false)
	}
	if a := o.answerSAML(b, o.parseSAMLRedirect(page)); a.header.Get("Location") != "/account" {
		t.Errorf("%d to %q", a.status, a.header.Get("Location"))
	}
}

func TestSAML_maxAgeForcesAuthenticationOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"max_age":60`)
	ago := func(d time.Duration) func(*samltest.Response) {
		return func(r *samltest.Response) { r.Authenticated = r.Issued.Add(-d) }
	}
	b := o.newBrowser()
	first := o.startSAML(b)
	second := o.parseSAMLRedirect(o.answerSAML(b, first, ago(time.Hour)))
	if o.wantSignedIn(b, false); first.ForceAuthn || !second.ForceAuthn {
		t.Errorf("ForceAuthn is %t, then %t", first.ForceAuthn, second.ForceAuthn)
	}
	o.wantRefusal(b, o.answerSAML(b, second, ago(time.Hour)), oidc.ReasonTokenAuthTime)
	o.answerSAML(b, o.parseSAMLRedirect(o.answerSAML(b, o.startSAML(b), ago(time.Hour))))
	o.wantSignedIn(b, true)

	// The user enters the password at once, but needs two minutes for the second factor.
	b = o.newBrowser()
	request := o.startSAML(b)
	o.ledger.Clock.Advance(2 * time.Minute)
	o.answerSAML(b, request, ago(2*time.Minute))
	o.wantSignedIn(b, true)
}

func TestSAML_requestsAndChecksTheAuthenticationContext(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"acr_values":["urn:example:mfa","urn:example:key"]`)
	b := o.newBrowser()
	request := o.startSAML(b)
	if !bytes.Contains(request.XML, []byte(">urn:example:mfa<")) || !bytes.Contains(request.XML, []byte(">urn:example:key<")) {
		t.Errorf("the request is %s", request.XML)
	}
	o.wantRefusal(b, o.answerSAML(b, request), oidc.ReasonTokenContext)
	if row := o.lastSignIn(); row.Expected != "urn:example:mfa, urn:example:key" || !strings.Contains(row.Received, "Password") {
		t.Errorf("%+v", row)
	}
	o.respond(func(r *samltest.Response) { r.Context = "urn:example:key" })
	o.mustSignIn()
}

func TestSAML_logoutAndSuspensionEndAccess(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	b, user := o.signInAs("ada@acme.example")
	a := o.testEnv.do(b, http.MethodPost, "/logout", nil)
	o.wantSignedIn(b, false)
	if a.status != http.StatusSeeOther || strings.Contains(a.header.Get("Location"), o.idp.Settings().URL) {
		t.Errorf("the logout: %d to %q", a.status, a.header.Get("Location"))
	}
	tn := &tenant{env: o.testEnv, id: o.id}
	b = o.wantSignInAs(user, "ada@acme.example")
	tn.updateOrg(func(f *command.OrganizationFields) { f.Suspended = true })
	o.wantSignedIn(b, false)
	o.wantSignInAs(string(oidc.ReasonSuspended), "ada@acme.example")
	o.wantSignInAs(string(oidc.ReasonSuspended), "new@acme.example")
	tn.updateOrg(func(f *command.OrganizationFields) { f.Suspended = false })
	o.wantSignInAs(user, "ada@acme.example")

	b = o.newBrowser()
	request := o.startSAML(b)
	o.call("POST", "/connections/"+o.connection.ID+"/disable", "", nil)
	o.wantRefusal(b, o.answerSAML(b, request), oidc.ReasonConnectionChanged)
}

func TestSAML_retryReplacesTheBrowsersSession(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"max_age":60`)
	for name, causeRetry := range map[string]func(*samltest.Response){
		"old authentication": func(r *samltest.Response) { r.Authenticated = r.Issued.Add(-time.Hour) },
		"late response":      func(*samltest.Response) { o.ledger.Clock.Advance(11 * time.Minute) },
	} {
		o.run(name, func(*testing.T) {
			b, _ := o.newFilteringBrowser(o.keepsCrossSiteCookies)
			o.answerSAML(b, o.startSAML(b))
			previous := o.newBrowser()
			previous.SetCookies(o.serverURL(), b.Cookies(o.serverURL()))
			o.wantSignedIn(previous, true)
			o.answerSAML(b, o.parseSAMLRedirect(o.answerSAML(b, o.startSAML(b), causeRetry)))
			o.wantSignedIn(b, true)
			o.wantSignedIn(previous, false)
		})
	}
}

func TestSAML_secondTabReplacesTheSessionOfTheFirst(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	isLax := map[string]bool{}
	b, _ := o.newFilteringBrowser(func(r *http.Request, c *http.Cookie) bool {
		return o.isSameSite(r, c) || o.keepsCrossSiteCookies(r, c) && !isLax[c.Name]
	})
	first, second := o.startSAML(b), o.startSAML(b)
	for _, cookie := range (&http.Response{Header: o.answerSAML(b, first).header}).Cookies() {
		isLax[cookie.Name] = cookie.SameSite == http.SameSiteLaxMode
	}
	previous := o.newBrowser()
	previous.SetCookies(o.serverURL(), b.Cookies(o.serverURL()))
	o.wantSignedIn(previous, true)
	o.answerSAML(b, second)
	o.wantSignedIn(b, true)
	o.wantSignedIn(previous, false)
}
