package httpapi_test

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// newRateLimitedEnv returns an admin test environment with rate limits enabled and the clock stopped.
func newRateLimitedEnv(t *testing.T) *adminEnv {
	env := newAdminEnv(t)
	env.ledger.Stop(time.Now())
	env.rateLimited = true
	env.replaceNodes(1)
	return env
}

// An organization that exceeds its rate limit gets a SCIM error with a Retry-After header in whole seconds. Other
// organizations are not affected.
func TestSCIM_limitsRequestRatePerOrganization(t *testing.T) {
	env := newRateLimitedEnv(t)
	version := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: "/api/v1/settings"})["version"].(float64)
	env.mustDo(http.StatusOK, adminRequest{method: "PUT", path: "/api/v1/settings",
		body: `{"request_rate":3,"version":` + strconv.Itoa(int(version)) + `}`})
	base := map[string]string{}
	token := map[string]string{}
	for _, slug := range []string{"noisy", "quiet"} {
		path := env.createOrganization(slug)
		created := env.mustDo(http.StatusCreated, adminRequest{
			method: "POST", path: path + "/scim-tokens", body: `{"name":"idp"}`,
		})
		base[slug], token[slug] = "/scim/v2/"+path[strings.LastIndex(path, "/")+1:], "Bearer "+created["token"].(string)
	}
	get := func(slug, path string) reply {
		return env.do(adminRequest{method: "GET", path: base[slug] + path, token: token[slug]})
	}
	for range 6 {
		if got := get("noisy", "/Users"); got.status != http.StatusOK {
			t.Fatalf("within the burst: %d %s", got.status, got.body)
		}
	}
	start := time.Now()
	var wg sync.WaitGroup
	for _, path := range []string{"/Users", "/Groups", "/Schemas", "/Users/x"} {
		wg.Go(func() { checkRateLimited(t, path, get("noisy", path)) })
	}
	wg.Wait()
	if took := time.Since(start); took < 900*time.Millisecond {
		t.Errorf("rejected after %v, want a delay of one second so that clients that ignore Retry-After do not spin", took)
	}
	if got := get("quiet", "/Users"); got.status != http.StatusOK {
		t.Errorf("other organization: %d %s", got.status, got.body)
	}
	if got := env.do(adminRequest{
		method: "GET", path: base["noisy"] + "/Users", token: "Bearer wrong",
	}); got.status != http.StatusUnauthorized {
		t.Errorf("invalid token: %d, want 401; only authenticated callers may see rate limits", got.status)
	}
	for range 10 { // unauthenticated requests do not count toward the limit
		env.do(adminRequest{method: "GET", path: base["quiet"] + "/Users", token: "Bearer wrong"})
	}
	for range 5 {
		if got := get("quiet", "/Users"); got.status != http.StatusOK {
			t.Errorf("other organization after unauthenticated requests: %d", got.status)
		}
	}
	families, err := env.nodes[0].parts.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == "domicile_scim_limited_total" && family.GetMetric()[0].GetCounter().GetValue() != 4 {
			t.Errorf("%v requests counted as limited, want 4", family.GetMetric()[0].GetCounter().GetValue())
		}
	}
}

func checkRateLimited(t *testing.T, path string, got reply) {
	t.Helper()
	var body struct {
		Schemas []string `json:"schemas"`
		Status  string   `json:"status"`
	}
	if err := json.Unmarshal([]byte(got.body), &body); err != nil || got.status != 429 ||
		got.header.Get("Retry-After") != "1" ||
		body.Status != "429" || len(body.Schemas) != 1 || got.header.Get("Content-Type") != "application/scim+json" {
		t.Errorf("%s: %d %v %s", path, got.status, got.header, got.body)
	}
}

// All of an owner's operations that contact other hosts share one rate limit. The limit does not affect the operator or
// other organizations.
func TestAPI_limitsOutboundRequests(t *testing.T) {
	env := newRateLimitedEnv(t)
	mine, other := env.newOrgFixture("mine"), env.newOrgFixture("other")
	check := func(f *orgFixture) adminRequest {
		return adminRequest{
			method: "GET", path: f.path + "/connection-requests/" + f.params["request"] + "/discovery",
			session: f.owner, site: "same-origin",
		}
	}
	for range 30 {
		env.mustDo(http.StatusOK, check(mine))
	}
	body := `{"issuer":"https://idp.example","client_id":"x","client_secret":"y"}`
	for _, a := range []adminRequest{
		check(mine),
		{method: "POST", path: mine.path + "/connection-requests", session: mine.breakGlass, site: "same-origin", body: body},
		{
			method: "POST", path: mine.path + "/domains/" + mine.params["name"] + "/verify", session: mine.owner,
			site: "same-origin", body: `{}`,
		},
	} {
		if got := env.do(a); got.status != http.StatusTooManyRequests || got.header.Get("Retry-After") != "2" {
			t.Errorf("%s %s: %d, Retry-After %q\n%s", a.method, a.path, got.status, got.header.Get("Retry-After"), got.body)
		}
	}
	asOperator := check(mine)
	asOperator.session = ""
	env.mustDo(http.StatusOK, asOperator)
	env.mustDo(http.StatusOK, check(other))
}
