package console_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// newUnusedConnection returns an organization whose connection the single sign-on page checks on every visit.
func newUnusedConnection(t *testing.T, rateLimited bool) (*regiontest.Tenant, *oidctest.Browser) {
	e := regiontest.NewEnv(t, false)
	e.Ledger.Stop(time.Now())
	e.RateLimited = rateLimited
	e.ReplaceNodes(1)
	tn := e.AddTenant("acme", "acme.example")
	return tn, tn.OpenAsOperator()
}

func TestSingleSignOnPage_limitsItsChecksButNotTheRepair(t *testing.T) {
	const visits = 60
	tn, b := newUnusedConnection(t, true)
	for range visits {
		checkConsolePage(tn, b, "/sign-in", []string{"Replace secret"}, nil)
	}
	if n := tn.Provider.CountRequests(oidctest.EndpointToken); n < 30 || n == visits {
		t.Errorf("%d visits caused %d token requests", visits, n)
	}
	regiontest.WantTexts(t, tn.FillIn(b, "/sign-in", "replace-secret", "client_secret", regiontest.AcmeSecret).Body,
		"The new secret is now in use.")
}

func TestSingleSignOnPage_runsActionsWithoutWaitingForTheProvider(t *testing.T) {
	tn, b := newUnusedConnection(t, false)
	got := tn.Env.Do(b, http.MethodPost, "/console/acme/sign-in", url.Values{
		"do": {"disable-now"}, "connection": {string(tn.Connection)},
	})
	if n := tn.Provider.CountRequests(oidctest.EndpointToken); got.Status != http.StatusSeeOther || n != 0 {
		t.Errorf("status %d after %d token requests", got.Status, n)
	}
}

func TestConsole_limitsItsChecksOfAConnectionWithTwoSecrets(t *testing.T) {
	const visits, secrets = 60, 2
	tn, b := newUnusedConnection(t, true)
	tn.FillIn(b, "/sign-in", "replace-secret", "client_secret", "another secret")
	before := tn.Provider.CountRequests(oidctest.EndpointToken)
	tn.Env.Do(b, http.MethodPost, "/console/acme/sign-in", url.Values{"do": {"stop-requiring"}})
	if n := tn.Provider.CountRequests(oidctest.EndpointToken) - before; n != 0 {
		t.Errorf("an action waited for %d token requests", n)
	}
	for range visits / 2 {
		checkConsolePage(tn, b, "", nil, nil)
		checkConsolePage(tn, b, "/sign-in", nil, nil)
	}
	if n := tn.Provider.CountRequests(oidctest.EndpointToken) - before; n == 0 || n >= visits*secrets {
		t.Errorf("%d visits caused %d token requests", visits, n)
	}
}
