package cli

import (
	"testing"

	"domicile/internal/api"
)

func TestDescribeRoute_comparesWithFirstRequest(t *testing.T) {
	t.Parallel()
	okta := &api.RoutedConnection{ID: "a", Name: "Okta", Issuer: "https://a.example"}
	entra := &api.RoutedConnection{ID: "b", Name: "Entra", Issuer: "https://b.example"}
	first := api.Recovered{Routes: []api.RecoveryRoute{{Domain: "acme.example", Current: entra, New: okta}}}
	last := api.Recovered{Routes: []api.RecoveryRoute{{Domain: "acme.example", Current: okta, New: okta}}}
	const routed = "Sign-ins for acme.example go to Okta (a, https://a.example)"
	if got := describeRoute(last.Routes[0]); got != routed+", as before." {
		t.Error(got)
	}
	if got := describeRoute(mergeRestoreResults(first, last).Routes[0]); got != routed+" INSTEAD OF Entra (b, https://b.example)." {
		t.Error(got)
	}
}
