package httpapi_test

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/test/product/regiontest"
)

// newRateLimitedEnv returns an admin test environment with rate limits enabled and the clock stopped.
func newRateLimitedEnv(t *testing.T) *regiontest.AdminEnv {
	env := regiontest.NewAdminEnv(t)
	env.Ledger.Stop(time.Now())
	env.RateLimited = true
	env.ReplaceNodes(1)
	return env
}

// An organization that exceeds its rate limit gets a SCIM error with a Retry-After header in whole seconds. Other
// organizations are not affected.
func TestSCIM_limitsRequestRatePerOrganization(t *testing.T) {
	env := newRateLimitedEnv(t)
	version := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/settings"})["version"].(float64)
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "PUT", Path: "/api/v1/settings",
		Body: `{"request_rate":3,"version":` + strconv.Itoa(int(version)) + `}`})
	base := map[string]string{}
	token := map[string]string{}
	for _, slug := range []string{"noisy", "quiet"} {
		path := env.CreateOrganization(slug)
		created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: path + "/scim-tokens", Body: `{"name":"idp"}`,
		})
		base[slug], token[slug] = "/scim/v2/"+path[strings.LastIndex(path, "/")+1:], "Bearer "+created["token"].(string)
	}
	get := func(slug, path string) regiontest.Reply {
		return env.Do(regiontest.AdminRequest{Method: "GET", Path: base[slug] + path, Token: token[slug]})
	}
	for range 6 {
		if got := get("noisy", "/Users"); got.Status != http.StatusOK {
			t.Fatalf("within the burst: %d %s", got.Status, got.Body)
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
	if got := get("quiet", "/Users"); got.Status != http.StatusOK {
		t.Errorf("other organization: %d %s", got.Status, got.Body)
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: base["noisy"] + "/Users", Token: "Bearer wrong",
	}); got.Status != http.StatusUnauthorized {
		t.Errorf("invalid token: %d, want 401; only authenticated callers may see rate limits", got.Status)
	}
	for range 10 { // unauthenticated requests do not count toward the limit
		env.Do(regiontest.AdminRequest{Method: "GET", Path: base["quiet"] + "/Users", Token: "Bearer wrong"})
	}
	for range 5 {
		if got := get("quiet", "/Users"); got.Status != http.StatusOK {
			t.Errorf("other organization after unauthenticated requests: %d", got.Status)
		}
	}
	families, err := env.Nodes[0].Parts.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == "domicile_scim_limited_total" && family.GetMetric()[0].GetCounter().GetValue() != 4 {
			t.Errorf("%v requests counted as limited, want 4", family.GetMetric()[0].GetCounter().GetValue())
		}
	}
}

func checkRateLimited(t *testing.T, path string, got regiontest.Reply) {
	t.Helper()
	var body struct {
		Schemas []string `json:"schemas"`
		Status  string   `json:"status"`
	}
	if err := json.Unmarshal([]byte(got.Body), &body); err != nil || got.Status != 429 ||
		got.Header.Get("Retry-After") != "1" ||
		body.Status != "429" || len(body.Schemas) != 1 || got.Header.Get("Content-Type") != "application/scim+json" {
		t.Errorf("%s: %d %v %s", path, got.Status, got.Header, got.Body)
	}
}

// All of an owner's operations that contact other hosts share one rate limit. The limit does not affect the operator or
// other organizations.
func TestAPI_limitsOutboundRequests(t *testing.T) {
	env := newRateLimitedEnv(t)
	mine, other := env.NewOrgFixture("mine"), env.NewOrgFixture("other")
	check := func(f *regiontest.OrgFixture) regiontest.AdminRequest {
		return regiontest.AdminRequest{
			Method: "GET", Path: f.Path + "/connection-requests/" + f.Params["request"] + "/discovery",
			Session: f.Owner, Site: "same-origin",
		}
	}
	for range 30 {
		env.MustDo(http.StatusOK, check(mine))
	}
	body := `{"issuer":"https://idp.example","client_id":"x","client_secret":"y"}`
	for _, a := range []regiontest.AdminRequest{
		check(mine),
		{Method: "POST", Path: mine.Path + "/connection-requests", Session: mine.BreakGlass, Site: "same-origin", Body: body},
		{
			Method: "POST", Path: mine.Path + "/domains/" + mine.Params["name"] + "/verify", Session: mine.Owner,
			Site: "same-origin", Body: `{}`,
		},
	} {
		if got := env.Do(a); got.Status != http.StatusTooManyRequests || got.Header.Get("Retry-After") != "2" {
			t.Errorf("%s %s: %d, Retry-After %q\n%s", a.Method, a.Path, got.Status, got.Header.Get("Retry-After"), got.Body)
		}
	}
	asOperator := check(mine)
	asOperator.Session = ""
	env.MustDo(http.StatusOK, asOperator)
	env.MustDo(http.StatusOK, check(other))
}
