package oidc

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
)

// flow is a test fixture for sign-ins: a region with one organization, a loopback IdP and a browser. Its HTTP server
// captures callbacks instead of handling them.
type flow struct {
	*ledger
	t         *testing.T
	ring      *seal.Keyring
	logs      *bytes.Buffer
	metrics   *Metrics
	registry  *prometheus.Registry
	server    *httptest.Server
	provider  *oidctest.Provider
	service   *Service
	settings  directory.ConnectionSettings // settings for the test connection
	callbacks chan Callback
	drift     time.Duration // offset of the IdP's clock
}

const (
	flowSecret   = "the client's secret"
	flowPassword = "correct horse"
	flowAgent    = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"
)

func newFlow(t *testing.T) *flow {
	t.Helper()
	f := &flow{
		ledger: newLedger(t), t: t, ring: seal.GenerateKeyring(), logs: new(bytes.Buffer), callbacks: make(chan Callback, 1),
	}
	f.settings.AuthMethod = directory.AuthBasic
	f.server = httptest.NewServer(http.HandlerFunc(f.handleRequest))
	t.Cleanup(f.server.Close)
	f.restart()
	var err error
	f.provider, err = oidctest.New(oidctest.Config{
		Now: func() time.Time { return f.Now().Add(f.drift) }, Clients: []oidctest.Client{{ID: "client", Secret: flowSecret}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.provider.Close)
	f.putConnection(flowSecret, "")
	return f
}

// restart replaces the service with a new one, which simulates a node restart.
func (f *flow) restart() {
	f.registry = prometheus.NewRegistry()
	f.metrics = NewMetrics(f.registry)
	f.service = New(Deps{
		Proposer: f.ledger, Viewer: f.ledger, Keyring: f.ring, Identity: testIdentity(), HTTP: f.server.Client(), Now: f.Now,
		Region: directory.Region{ID: "eu", LoginURL: f.server.URL + "/login"}, Dev: true, Metrics: f.metrics,
		Logger: slog.New(slog.NewJSONHandler(f.logs, nil)),
	})
}

func (f *flow) handleRequest(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/keys" {
		keys, err := f.service.ClientKeys(r.Context())
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write(keys)
		return
	}
	_ = r.ParseForm()
	id := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, "/signin-oidc"), "/")
	select {
	case f.callbacks <- Callback{
		Connection: directory.ConnectionID(id), Values: r.Form, UserAgent: flowAgent, Address: "192.0.2.7",
	}:
	default:
		f.t.Error("received a second callback")
	}
}

// putConnection stores the test connection with the given current and previous client secrets.
func (f *flow) putConnection(secret, previous string) {
	f.t.Helper()
	put := &command.PutConnection{
		ID: connection, Issuer: f.provider.Issuer(), ClientID: "client", Enabled: true, ConnectionSettings: f.settings,
		ClientSecret: f.sealSecret(secret),
	}
	if previous != "" {
		put.PreviousSecret = f.sealSecret(previous)
	}
	f.mustApply(put)
}

func (f *flow) sealSecret(secret string) seal.Sealed {
	f.t.Helper()
	sealed, err := f.ring.Seal(ClientSecretScope(testIdentity(), acme, connection), seal.NewSecret(secret))
	if err != nil {
		f.t.Fatal(err)
	}
	return sealed
}

// addAccount creates an account at the IdP.
func (f *flow) addAccount(subject, email string, claims map[string]any) {
	f.provider.AddUser(oidctest.User{
		Subject: subject, Email: email, EmailVerified: true, Name: "Name of " + subject, Password: flowPassword, Claims: claims,
	})
}

// addAlice creates Alice both at the IdP and in the directory.
func (f *flow) addAlice(claims map[string]any) {
	f.t.Helper()
	f.addAccount("sub-alice", "alice@acme.example", claims)
	if _, ok := f.organization().User("alice@acme.example"); !ok {
		f.addUser(directory.SourceSCIM, "alice@acme.example", "", true, "alice@acme.example")
	}
}

// runUntilCallback starts a sign-in, authenticates at the IdP, and returns the initial redirect and the callback.
func (f *flow) runUntilCallback(request StartRequest, email string) (Redirect, Callback) {
	f.t.Helper()
	redirect, err := f.service.StartSignIn(f.t.Context(), request)
	if err != nil {
		f.t.Fatal(err)
	}
	if _, _, err := oidctest.NewBrowser(nil).SignIn(f.t.Context(), redirect.URL, email, flowPassword); err != nil {
		f.t.Fatal(err)
	}
	select {
	case callback := <-f.callbacks:
		callback.Cookies = []*http.Cookie{{Name: redirect.CookieName, Value: redirect.CookieValue}}
		return redirect, callback
	default:
		f.t.Fatalf("the IdP did not redirect %s back", email)
		return redirect, Callback{}
	}
}

// signIn performs a complete sign-in.
func (f *flow) signIn(email string) (SignInResult, error) {
	f.t.Helper()
	_, callback := f.runUntilCallback(StartRequest{Connection: connection}, email)
	return f.service.FinishSignIn(f.t.Context(), callback)
}

// mustSignIn signs in and returns the session. It fails the test on error.
func (f *flow) mustSignIn(email string) *directory.Session {
	f.t.Helper()
	result, err := f.signIn(email)
	if err != nil {
		f.t.Fatal(err)
	}
	session, ok := f.FSM.View().Session(seal.HashToken(result.SessionToken.Reveal()))
	if !ok {
		f.t.Fatal("session not found")
	}
	return session
}

// assertSignInRefused attempts a sign-in and checks that it is refused for the given reason.
func (f *flow) assertSignInRefused(email string, want Reason) {
	f.t.Helper()
	_, err := f.signIn(email)
	f.assertRefusal(err, want)
}

// assertSignInHeld checks that a sign-in waits for an owner, and the reason that the sign-in log gives. It returns the refusal.
func (f *flow) assertSignInHeld(email string, want Reason) *Refusal {
	f.t.Helper()
	_, err := f.signIn(email)
	refusal, ok := err.(*Refusal)
	if !ok || refusal.Reason != ReasonHeld || refusal.logReason != want {
		f.t.Fatalf("got %+v, want a hold with the reason %s", err, want)
	}
	return refusal
}

func (f *flow) assertRefusal(err error, want Reason) {
	f.t.Helper()
	refusal, ok := err.(*Refusal)
	if !ok || refusal.Reason != want {
		f.t.Errorf("got %v, want %s", err, want)
	}
}

// flushProviderDocuments writes newly fetched discovery documents and key sets to the ledger.
func (f *flow) flushProviderDocuments() { f.service.providers.Flush(context.Background()) }

func (f *flow) organization() *state.Organization {
	o, ok := f.FSM.View().Organization(acme)
	if !ok {
		f.t.Fatal("the organization no longer exists")
	}
	return o
}

// counterValue returns the sum of all series of the named counter.
func (f *flow) counterValue(name string) (sum float64) {
	f.t.Helper()
	families, err := f.registry.Gather()
	if err != nil {
		f.t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name {
			for _, metric := range family.GetMetric() {
				sum += metric.GetCounter().GetValue()
			}
		}
	}
	return sum
}

func parseQuery(t *testing.T, rawURL string) url.Values {
	t.Helper()
	u, err := url.Parse(rawURL)
	if err != nil {
		t.Fatal(err)
	}
	return u.Query()
}

// The connection's settings are sent in the authentication request, and the response is validated against them.
func TestFlow_appliesConnectionSettings(t *testing.T) {
	f := newFlow(t)
	f.settings = directory.ConnectionSettings{
		AuthMethod: directory.AuthPost, ResponseMode: directory.ResponseFormPost, Prompt: "login", MaxAge: 300,
		ACRValues: []string{"phr", "phrh"}, Scopes: []string{"groups", "email"},
	}
	f.putConnection(flowSecret, "")
	f.addAlice(map[string]any{"acr": "phrh"})
	redirect, callback := f.runUntilCallback(StartRequest{Connection: connection, Email: "alice@acme.example"},
		"alice@acme.example")
	query := parseQuery(t, redirect.URL)
	for name, want := range map[string]string{
		"response_type": "code", "response_mode": "form_post", "prompt": "login", "max_age": "300", "acr_values": "phr phrh",
		"scope": "openid profile email groups", "login_hint": "alice@acme.example", "code_challenge_method": "S256",
	} {
		if got := query.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if !redirect.CrossSite {
		t.Error("the cookie would not be sent with a cross-site form post")
	}
	result, err := f.service.FinishSignIn(t.Context(), callback)
	if err != nil {
		t.Fatal(err)
	}
	session, _ := f.FSM.View().Session(seal.HashToken(result.SessionToken.Reveal()))
	if session.ProviderSID == "" || session.Context != "phrh" || strings.Join(session.Methods, " ") != "pwd" ||
		session.AuthTime == 0 || session.Subject != "sub-alice" || session.Agent != "Firefox on Linux" ||
		session.Address != "192.0.2.7" {
		t.Errorf("session = %+v", session)
	}

	for _, fault := range []oidctest.Fault{oidctest.AuthTimeMissing, oidctest.AuthTimeOld} {
		f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{fault}})
		f.assertSignInRefused("alice@acme.example", ReasonTokenAuthTime)
	}
	f.provider.SetFaults(oidctest.Faults{})
	for _, acr := range []any{"phr2", "", nil, []string{"phr"}, 2} {
		f.addAlice(map[string]any{"acr": acr})
		f.assertSignInRefused("alice@acme.example", ReasonTokenContext)
	}
	f.addAlice(nil)
	f.assertSignInRefused("alice@acme.example", ReasonTokenContext)
}

func TestFlow_omitsOptionalParametersByDefault(t *testing.T) {
	f := newFlow(t)
	f.addAlice(map[string]any{"auth_time": f.Now().Add(-1000 * 3600e9).Unix()})
	redirect, _ := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
	query := parseQuery(t, redirect.URL)
	for _, name := range []string{"response_mode", "prompt", "max_age", "acr_values", "login_hint"} {
		if query.Has(name) {
			t.Errorf("%s=%q is sent", name, query.Get(name))
		}
	}
	if redirect.CrossSite {
		t.Error("the cookie is unexpectedly marked as cross-site")
	}
	f.mustSignIn("alice@acme.example")
}

func TestLoginHint(t *testing.T) {
	plain := new(directory.Connection)
	selecting := new(directory.Connection)
	selecting.Prompt = "select_account"
	for _, test := range []struct {
		connection *directory.Connection
		request    StartRequest
		want       string
	}{
		{plain, StartRequest{Email: " alice@acme.example "}, "alice@acme.example"},
		{plain, StartRequest{Email: "alice"}, ""},
		{plain, StartRequest{Email: "alice@acme.example", LoginHint: "00u1"}, "00u1"},
		{plain, StartRequest{LoginHint: "a\r\nb"}, ""},
		{plain, StartRequest{LoginHint: "\xff"}, ""},
		{plain, StartRequest{LoginHint: strings.Repeat("a", maxHint+1)}, ""},
		{selecting, StartRequest{Email: "alice@acme.example"}, ""},
	} {
		if got := loginHint(test.connection, test.request); got != test.want {
			t.Errorf("%+v: %q, want %q", test.request, got, test.want)
		}
	}
}

// An IdP-initiated sign-in identifies its connection either by ID or by an issuer that only one connection uses.
func TestFlow_supportsProviderInitiatedSignIn(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	redirect, callback := f.runUntilCallback(StartRequest{
		Issuer: f.provider.Issuer(), LoginHint: "00u1", ReturnTo: "/target", Email: "x@elsewhere.example",
	}, "alice@acme.example")
	if got := parseQuery(t, redirect.URL).Get("login_hint"); got != "00u1" {
		t.Errorf("login_hint %q", got)
	}
	result, err := f.service.FinishSignIn(t.Context(), callback)
	if err != nil || result.ReturnTo != "/target" {
		t.Errorf("%q, %v", result.ReturnTo, err)
	}
	for _, issuer := range []string{
		f.provider.Issuer() + "/", "https://foreign.example", strings.ToUpper(f.provider.Issuer()), "x",
	} {
		_, err := f.service.StartSignIn(t.Context(), StartRequest{Issuer: issuer, Email: "alice@acme.example"})
		f.assertRefusal(err, ReasonNoConnection)
	}
	f.mustApply(&command.PutConnection{
		ID: "second", Issuer: f.provider.Issuer(), ClientID: "another client", ClientSecret: f.sealSecret("x"), Enabled: true,
		ConnectionSettings: f.settings,
	})
	_, err = f.service.StartSignIn(t.Context(), StartRequest{Issuer: f.provider.Issuer()})
	f.assertRefusal(err, ReasonNoConnection)
	if _, err := f.service.StartSignIn(t.Context(),
		StartRequest{Connection: connection, Issuer: f.provider.Issuer()}); err != nil {
		t.Errorf("start by connection ID: %v", err)
	}
	// An unsolicited callback is refused before any request to the IdP.
	before := f.provider.CountRequests(oidctest.EndpointToken)
	_, err = f.service.FinishSignIn(t.Context(), Callback{
		Connection: connection, Values: url.Values{"code": {"code"}, "state": {"state"}, "iss": {f.provider.Issuer()}},
	})
	f.assertRefusal(err, ReasonTransactionMissing)
	if f.provider.CountRequests(oidctest.EndpointToken) != before {
		t.Error("an unsolicited code was sent to the provider")
	}
}

// A connection is configured to use either the shared redirect URI or its own. It accepts callbacks only at the
// configured URI.
func TestFlow_requiresConfiguredRedirectURI(t *testing.T) {
	f := newFlow(t)
	f.addAlice(nil)
	_, own := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
	own.Connection = ""
	_, err := f.service.FinishSignIn(t.Context(), own)
	f.assertRefusal(err, ReasonOtherConnection)

	f.settings.SharedRedirect = true
	f.putConnection(flowSecret, "")
	redirect, shared := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
	if got := parseQuery(t, redirect.URL).Get("redirect_uri"); got != f.server.URL+"/signin-oidc" || shared.Connection != "" {
		t.Errorf("redirect URI = %q, callback connection = %q", got, shared.Connection)
	}
	misdirected := shared
	misdirected.Connection = connection
	_, err = f.service.FinishSignIn(t.Context(), misdirected)
	f.assertRefusal(err, ReasonOtherConnection)
	if _, err := f.service.FinishSignIn(t.Context(), shared); err != nil {
		t.Error(err)
	}
	for fault, want := range map[oidctest.Fault]Reason{
		oidctest.ResponseIssMissing: ReasonResponseIssuer, oidctest.ResponseIssWrong: ReasonResponseIssuer,
	} {
		f.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{fault}})
		f.assertSignInRefused("alice@acme.example", want)
	}
	// The setting changes while the user is at the IdP.
	f.provider.SetFaults(oidctest.Faults{})
	_, late := f.runUntilCallback(StartRequest{Connection: connection}, "alice@acme.example")
	f.settings.SharedRedirect = false
	f.putConnection(flowSecret, "")
	_, err = f.service.FinishSignIn(t.Context(), late)
	f.assertRefusal(err, ReasonConnectionChanged)
	if refusal := err.(*Refusal); refusal.Connection != connection {
		t.Errorf("a retry would use connection %q", refusal.Connection)
	}
}
