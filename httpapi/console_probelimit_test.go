package httpapi_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/oidc/oidctest"
)

// newUnusedConnection returns an organization whose connection the single sign-on page checks on every visit.
func newUnusedConnection(t *testing.T, rateLimited bool) (*tenant, *oidctest.Browser) {
	e := newTestEnv(t, false)
	e.ledger.Stop(time.Now())
	e.rateLimited = rateLimited
	e.replaceNodes(1)
	tn := e.addTenant("acme", "acme.example")
	return tn, tn.openAsOperator()
}

func TestSingleSignOnPage_limitsItsChecksButNotTheRepair(t *testing.T) {
	const visits = 60
	tn, b := newUnusedConnection(t, true)
	for range visits {
		tn.checkConsolePage(b, "/sign-in", []string{"Replace secret"}, nil)
	}
	if n := tn.provider.CountRequests(oidctest.EndpointToken); n < 30 || n == visits {
		t.Errorf("%d visits caused %d token requests", visits, n)
	}
	wantTexts(t, tn.fillIn(b, "/sign-in", "replace-secret", "client_secret", acmeSecret).body, "The new secret is now in use.")
}

func TestSingleSignOnPage_runsActionsWithoutWaitingForTheProvider(t *testing.T) {
	tn, b := newUnusedConnection(t, false)
	got := tn.env.do(b, http.MethodPost, "/console/acme/sign-in", url.Values{
		"do": {"disable-now"}, "connection": {string(tn.connection)},
	})
	if n := tn.provider.CountRequests(oidctest.EndpointToken); got.status != http.StatusSeeOther || n != 0 {
		t.Errorf("status %d after %d token requests", got.status, n)
	}
}

func TestConsole_limitsItsChecksOfAConnectionWithTwoSecrets(t *testing.T) {
	const visits, secrets = 60, 2
	tn, b := newUnusedConnection(t, true)
	tn.fillIn(b, "/sign-in", "replace-secret", "client_secret", "another secret")
	before := tn.provider.CountRequests(oidctest.EndpointToken)
	tn.env.do(b, http.MethodPost, "/console/acme/sign-in", url.Values{"do": {"stop-requiring"}})
	if n := tn.provider.CountRequests(oidctest.EndpointToken) - before; n != 0 {
		t.Errorf("an action waited for %d token requests", n)
	}
	for range visits / 2 {
		tn.checkConsolePage(b, "", nil, nil)
		tn.checkConsolePage(b, "/sign-in", nil, nil)
	}
	if n := tn.provider.CountRequests(oidctest.EndpointToken) - before; n == 0 || n >= visits*secrets {
		t.Errorf("%d visits caused %d token requests", visits, n)
	}
}
