package apps_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/oidc/apps"
	"domicile/test/product/regiontest"
)

// newRateLimitedAppEnv returns an environment with a stopped clock, a second confidential application and a public one.
func newRateLimitedAppEnv(t *testing.T, rate int) *regiontest.AppEnv {
	env := regiontest.NewAppEnv(t, false)
	env.RegisterApp("blog", "blog secret", "", "https://blog.example/callback")
	env.RegisterApp("spa", "", "", "https://spa.example/callback")
	env.Ledger.Stop(time.Now())
	env.RateLimited, env.Parts.AppRequestRate = true, rate
	env.ReplaceNodes(1)
	return env
}

// countAdmitted sends token requests from one public IP address, and returns how many were not rate limited. It calls the
// handler directly, because requests from a loopback address are exempt from the limit per network.
func countAdmitted(env *regiontest.AppEnv, requests int, id, secret string) (admitted int) {
	form := url.Values{"grant_type": {"refresh_token"}, "refresh_token": {"x"}, "client_id": {id}, "client_secret": {secret}}
	for range requests {
		request := httptest.NewRequest(http.MethodPost, env.Server.URL+apps.PathToken, strings.NewReader(form.Encode()))
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		recorder := httptest.NewRecorder()
		env.Nodes[0].ServeHTTP(recorder, request)
		if recorder.Code != http.StatusTooManyRequests {
			admitted++
		}
	}
	return admitted
}

func TestToken_limitsOnlyUnauthenticatedClientsByNetwork(t *testing.T) {
	env := newRateLimitedAppEnv(t, 0)
	if n := countAdmitted(env, 600, "shop", "wrong") + countAdmitted(env, 600, "spa", ""); n != 1000 {
		t.Errorf("%d requests without a valid secret were admitted, want 1000", n)
	}
	const requests = 10_000
	if n := countAdmitted(env, requests, "shop", regiontest.ShopSecret); n != requests {
		t.Errorf("%d requests with a valid secret were admitted, want all", n)
	}
}

func TestToken_limitsEachApplicationSeparately(t *testing.T) {
	for rate, want := range map[int]int{5: 10, -1: 30} {
		env := newRateLimitedAppEnv(t, rate)
		countAdmitted(env, 30, "shop", "wrong") // must not use up the application's limit
		shop := countAdmitted(env, 30, "shop", regiontest.ShopSecret)
		blog := countAdmitted(env, 30, "blog", "blog secret")
		if shop != want || blog != want {
			t.Errorf("rate %d: %d and %d requests were admitted, want %d each", rate, shop, blog, want)
		}
	}
}

func TestToken_machineClientsShareLimitOfOrganization(t *testing.T) {
	env := newRateLimitedAppEnv(t, 0)
	registerAPI(env)
	addMachineClient(env, "first")
	addMachineClient(env, "second")
	if n := countAdmitted(env, 600, "first", machineSecret) + countAdmitted(env, 600, "second", machineSecret); n != 1000 {
		t.Errorf("%d requests of machine clients were admitted, want 1000", n)
	}
	if n := countAdmitted(env, 1, "spa", "") + countAdmitted(env, 1200, "invoices", apiSecret); n != 1201 {
		t.Errorf("%d requests of other clients were admitted, want all", n)
	}
}
