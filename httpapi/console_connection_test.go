package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// newTenantWithOwner returns a test region, a tenant in it, and a browser in which the tenant's owner is signed in.
func newTenantWithOwner(t *testing.T) (*testEnv, *tenant, *oidctest.Browser) {
	t.Helper()
	w := newTestEnv(t, false)
	x := w.addTenant("acme", "acme.example")
	x.propose(&command.ChangeGrants{
		Put: []command.Grant{{User: x.addProvisionedUser("ada", "ada@acme.example"), Role: directory.RoleOwner}},
	})
	b := w.browser()
	w.signIn(b, "ada@acme.example")
	return w, x, b
}

// checkConsolePage opens a console page and checks that it contains every string in present and none in absent.
func (x *tenant) checkConsolePage(b *oidctest.Browser, path string, present, absent []string) reply {
	x.env.t.Helper()
	page := x.env.get(b, "/console/acme"+path)
	for _, text := range present {
		if !strings.Contains(page.body, text) {
			x.env.t.Errorf("%s: status %d, page does not contain %q\n%s", path, page.status, text, page.body)
		}
	}
	for _, text := range absent {
		if strings.Contains(page.body, text) {
			x.env.t.Errorf("%s: status %d, page must not contain %q\n%s", path, page.status, text, page.body)
		}
	}
	return page
}

// submitConsoleForm posts a console form and follows the redirect, if there is one.
func (x *tenant) submitConsoleForm(b *oidctest.Browser, path string, form url.Values) reply {
	x.env.t.Helper()
	got := x.env.do(b, http.MethodPost, path, form)
	if to := got.header.Get("Location"); got.status == http.StatusSeeOther {
		return x.env.get(b, to)
	}
	return got
}

// Submitting the edit form of a connection unchanged has no effect, even if the organization's settings change before
// the request is activated.
func TestConsole_uneditedConnectionFormChangesNothing(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	page := "/console/acme/connect/generic?connection=" + string(x.connection)
	form := defaultFormValues(t, reply{body: w.get(b, page).body}, "create")
	created := w.do(b, http.MethodPost, page, form)
	request := created.header.Get("Location")
	if created.status != http.StatusSeeOther {
		t.Fatalf("%d\n%s", created.status, created.body)
	}
	if got := w.get(b, request); strings.Contains(got.body, "Changes") {
		t.Errorf("an unedited form would change something\n%s", got.body)
	}
	service, operator := w.nodes[0].services().Console, api.Call{
		Caller: api.Caller{Actor: "operator", Authority: api.Operator}, Organization: string(x.id),
	}
	var patch api.Patch[api.OrganizationChange]
	if err := patch.UnmarshalJSON([]byte(`{"break_glass":["it@acme.example"],"phone":{"may_change":true,"must_confirm":true}}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := api.Run(t.Context(), service, api.Do.UpdateOrganization, operator, patch); err != nil {
		t.Fatal(err)
	}
	operator.ID = request[strings.LastIndexByte(request, '/')+1:]
	w.do(b, http.MethodPost, request, url.Values{"do": {"submit"}})
	r, err := api.Run(t.Context(), service, api.Do.GetConnectionRequest, operator, api.None{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = api.Run(t.Context(), service, api.Do.ApproveConnectionRequest, operator, api.ConnectionRequestApproval{
		ConnectionRequestStep: api.ConnectionRequestStep{Version: r.Version},
	}); err != nil {
		t.Fatal(err)
	}
	if got := x.submitConsoleForm(b, request, url.Values{"do": {"activate"}}); !strings.Contains(got.body,
		"Single sign-on is enabled. People now sign in through your identity provider.") {
		t.Errorf("%d\n%s", got.status, got.body)
	}
	if o := x.record(); len(o.BreakGlass) != 1 || !o.Phone.MayChange || !o.Phone.MustConfirm {
		t.Errorf("the organization has %v, %+v", o.BreakGlass, o.Phone)
	}
}

// The sign-in page and the overview point out a connection that has never been used. The sign-in page also lists the
// connection's unverified domains.
func TestConsole_flagsUnusedConnection(t *testing.T) {
	_, x, b := newTenantWithOwner(t)
	x.checkConsolePage(b, "/sign-in", nil, []string{"No one has signed in through this connection yet"})
	other := x.addSubsidiary("new.example")
	x.checkConsolePage(b, "/sign-in", []string{
		"No one has signed in through this connection yet", "when these domains are verified: new.example",
	}, nil)
	x.checkConsolePage(b, "", []string{
		"No one has signed in through " + strings.TrimPrefix(other.provider.Issuer(), "https://"),
	}, nil)
}

// The log and the test sign-in both report the specific reason for a refusal, for example that the email address is a
// break-glass address.
func TestConsole_reportsSpecificRefusalReason(t *testing.T) {
	w, x, _ := newTenantWithOwner(t)
	sub := x.addSubsidiary("sub.example") // has just-in-time provisioning enabled
	x.setBreakGlass("it@acme.example")
	sub.addIdPUser("it", "it@acme.example", nil)
	sub.addIdPUser("far", "far@else.example", nil)
	for email, want := range map[string]struct {
		reason oidc.Reason
		text   string
	}{
		"it@acme.example":  {oidc.ReasonNewcomerReserved, "the root user must first change it at /account/keys"},
		"far@else.example": {oidc.ReasonNewcomerDomain, "not in a verified domain of this connection"},
	} {
		other := w.browser()
		idpURL := w.initiate(other, http.MethodGet, "/login/initiate/"+string(sub.connection), nil).header.Get("Location")
		w.wantRefusal(other, w.get(other, w.authenticateAtIdP(other, idpURL, email)), want.reason)

		b := w.browser()
		w.signIn(b, "ada@acme.example")
		b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(sub.provider.Issuer(), u.Scheme+"://"+u.Host) }
		started := w.do(b, http.MethodPost, "/console/acme/sign-in", url.Values{
			"do": {"test"}, "connection": {string(sub.connection)},
		})
		b.StopAt = nil
		if started.status != http.StatusSeeOther {
			t.Fatalf("the test sign-in did not start: %d\n%s", started.status, started.body)
		}
		if got := w.get(b, w.authenticateAtIdP(b, started.header.Get("Location"), email)); !strings.Contains(got.body,
			want.text) {
			t.Errorf("test sign-in of %s: %d\n%s", email, got.status, got.body)
		}
	}
}

// The holder of a setup link is not allowed to see whether a break-glass address has been set up.
func TestConsole_hidesBreakGlassStatusFromSetupLinks(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	x.setBreakGlass("it@acme.example")
	x.checkConsolePage(b, "/sign-in", []string{"it@acme.example", "sign-in not set up yet"}, []string{">ready"})
	link, err := api.Run(t.Context(), w.nodes[0].services().Console, api.Do.CreateSetupLink, api.Call{
		Caller: api.Caller{Actor: "operator", Authority: api.Operator}, Organization: string(x.id),
	}, api.NewSetupLink{Steps: []string{"sign-in"}})
	if err != nil {
		t.Fatal(err)
	}
	guest := w.browser()
	address, _ := url.Parse(string(link.URL))
	w.do(guest, http.MethodPost, address.Path, nil)
	x.checkConsolePage(guest, "/sign-in", []string{"it@acme.example"}, []string{">ready", "sign-in not set up yet", "Disable"})
}

// The warning about a rejected client secret stays until the secret is replaced. The overview is red, and shows the
// reason, as long as the most recent sign-in was refused. It also reports when the operator has requested changes.
func TestConsole_warningsStayUntilResolved(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	const secretWarning, red = "rejects the new", `<span class="dot bad">`
	w.do(b, http.MethodPost, "/console/acme/sign-in", url.Values{
		"do": {"replace-secret"}, "connection": {string(x.connection)}, "client_secret": {"wrong"}, "replace_newest": {"true"},
	})
	for range 2 {
		x.checkConsolePage(b, "/sign-in", []string{secretWarning}, nil)
		x.checkConsolePage(b, "", []string{secretWarning}, []string{red})
	}
	w.do(b, http.MethodPost, "/console/acme/sign-in", url.Values{
		"do": {"replace-secret"}, "connection": {string(x.connection)}, "client_secret": {"client secret of acme"},
		"replace_newest": {"true"},
	})
	x.checkConsolePage(b, "/sign-in", nil, []string{secretWarning})
	x.checkConsolePage(b, "", nil, []string{secretWarning})

	x.propose(&command.RecordRefusals{Rows: []directory.SignIn{{
		At: directory.Time(w.ledger.Now().UnixMicro()), Method: directory.SignInProvider,
		Reason: string(oidc.ReasonNotProvisioned), Reference: "4F2A9C01", Connection: x.connection,
	}}})
	x.checkConsolePage(b, "", []string{red, "No person here matches this account."}, nil)
	w.signIn(w.browser(), "ada@acme.example")
	x.checkConsolePage(b, "", nil, []string{red, "No person here matches this account."})

	x.propose(&command.PutConnectionRequest{
		ID: "r", Connection: "new",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://idp.example", ClientID: "new", ClientSecret: seal.Sealed("x"),
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, Name: "Head office"},
		},
	})
	x.propose(&command.StepConnectionRequest{ID: "r", To: directory.ConnectionRequestSubmitted})
	x.propose(&command.StepConnectionRequest{
		ID: "r", To: directory.ConnectionRequestReturned, Note: "Please use another client.",
	})
	x.checkConsolePage(b, "", []string{"The operator has requested changes to your request for Head office."}, nil)
}

// An owner can test and disable a connection on the page that lists it. Before it is disabled, the console shows who
// would no longer be able to sign in.
func TestConsole_confirmsBeforeDisablingConnection(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	x.addProvisionedUser("bob", "bob@acme.example")
	page := x.checkConsolePage(b, "/sign-in", []string{"Test sign-in"}, nil)
	form := defaultFormValues(t, reply{body: page.body}, "disable")
	confirmPage := w.do(b, http.MethodPost, "/console/acme/sign-in", form)
	if !strings.Contains(confirmPage.body, "2 people could no longer sign in.") ||
		!strings.Contains(confirmPage.body, "bob@acme.example") {
		t.Fatalf("%d\n%s", confirmPage.status, confirmPage.body)
	}
	if c := x.storedConnection(); !c.Enabled {
		t.Fatal("the connection was disabled without confirmation")
	}
	confirmForm := defaultFormValues(t, reply{body: confirmPage.body}, "disable-now")
	w.do(b, http.MethodPost, "/console/acme/sign-in", confirmForm)
	if c := x.storedConnection(); c.Enabled {
		t.Error("the connection is still enabled")
	}
	if status, _ := w.session(b); status != http.StatusUnauthorized {
		t.Errorf("session of the disabled connection: status %d, want 401", status)
	}
}

func (x *tenant) storedConnection() *directory.Connection {
	o, _ := x.env.ledger.FSM.View().Organization(x.id)
	c, _ := o.Connection(x.connection)
	return c
}

// The connection form offers the same settings as the API, and the sign-in page links to the setup links.
func TestConsole_connectionFormAcceptsAdvancedSettings(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	x.checkConsolePage(b, "/sign-in", []string{`href="keys#links"`}, nil)
	page := "/console/acme/connect/generic"
	form := defaultFormValues(t, reply{body: w.get(b, page).body}, "create")
	form["scopes"], form["phone.may_change"], form["phone.must_confirm"] = []string{"groups\r\nteams"}, []string{"false", "true"}, []string{"false"}
	form["issuer"], form["client_id"], form["client_secret"], form["name"] = []string{x.provider.Issuer()}, []string{"second"}, []string{"hush"}, []string{"Head office"}
	got := x.submitConsoleForm(b, page, form)
	if got.status != http.StatusOK {
		t.Fatalf("%d\n%s", got.status, got.body)
	}
	for _, text := range []string{"Connection to Head office", "groups, teams", "People can change the phone number"} {
		if !strings.Contains(got.body, text) {
			t.Errorf("no %q in\n%s", text, got.body)
		}
	}
}

// The form shows each validation error next to its field, and the client secret does not have to be entered again.
func TestConsole_connectionFormShowsAllErrors(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	page := "/console/acme/connect/generic"
	form := defaultFormValues(t, reply{body: w.get(b, page).body}, "create")
	form["issuer"], form["client_id"], form["client_secret"] = []string{x.provider.Issuer()}, []string{"second"}, []string{"hush hush"}
	form["domains"], form["scopes"], form["break_glass"] = []string{"gmail.com"}, []string{`a"b`}, []string{"it@else.example"}
	got := w.do(b, http.MethodPost, page, form)
	if n := strings.Count(got.body, `class="fault"`); got.status != http.StatusBadRequest || n != 3 ||
		strings.Contains(got.body, "hush hush") {
		t.Fatalf("status %d with %d field errors\n%s", got.status, n, got.body)
	}
	retry := defaultFormValues(t, reply{body: got.body}, "create")
	retry["domains"], retry["scopes"], retry["break_glass"] = nil, nil, nil
	if got := x.submitConsoleForm(b, page, retry); got.status != http.StatusOK ||
		!strings.Contains(got.body, "Submit for review") {
		t.Errorf("%d\n%s", got.status, got.body)
	}
	var secret seal.Sealed
	o, _ := w.ledger.FSM.View().Organization(x.id)
	for r := range o.ConnectionRequests() {
		secret = r.ClientSecret
	}
	if len(secret) == 0 {
		t.Error("the secret has to be typed again")
	}
}

// A connection without domains covers all of the organization's domains. The form for a second connection does not
// prefill any of them, so submitting it unchanged reroutes no users. The page then says that the new connection is not
// used.
func TestConsole_secondConnectionDoesNotTakeOverDomains(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	form := defaultFormValues(t, reply{body: w.get(b, "/console/acme/connect/generic").body}, "create")
	if form.Get("domains") != "" {
		t.Errorf("the form prefills %q, which belongs to another connection", form.Get("domains"))
	}
	x.propose(&command.PutConnection{ID: "second", Issuer: x.provider.Issuer(), ClientID: "second", Enabled: true})
	body := x.env.get(b, "/console/acme/sign-in").body
	if !strings.Contains(body, "This connection is not used, because all your domains belong to ") ||
		strings.Count(body, "all verified domains") != 1 {
		t.Errorf("the page shows both connections as covering all domains\n%s", body)
	}
	x.addSubsidiary("new.example")
	x.checkConsolePage(b, "/sign-in", []string{"all verified domains that no other connection uses"}, nil)
}

// If a change to a connection is pending, the connection links to that request. So does the error page for a form that
// was opened earlier.
func TestConsole_linksToPendingConnectionChange(t *testing.T) {
	w, x, b := newTenantWithOwner(t)
	page := "/connect/generic?connection=" + string(x.connection)
	form := defaultFormValues(t, reply{body: w.get(b, "/console/acme"+page).body}, "create")
	request := w.do(b, http.MethodPost, "/console/acme"+page, form).header.Get("Location")
	link := `href="` + strings.TrimPrefix(request, "/console/acme/") + `"`
	x.checkConsolePage(b, "/sign-in", []string{link + ">Continue the change"}, []string{"Edit connection"})
	resubmitted := x.submitConsoleForm(b, "/console/acme"+page, form)
	if resubmitted.status != http.StatusConflict ||
		!strings.Contains(resubmitted.body, `<a href="`+request+`">Open</a>`) ||
		strings.Contains(resubmitted.body, "Request "+request[strings.LastIndexByte(request, '/')+1:]) {
		t.Errorf("status %d, want a conflict page that links to %s\n%s", resubmitted.status, request, resubmitted.body)
	}
}
