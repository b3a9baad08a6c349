package attacks_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"domicile/test/product/regiontest"
)

const consoleLinksPath = "/api/v1/console-links"

// newStaffLogin returns a region with two organizations, the path of Acme, and a key for Acme that expires in an hour.
func newStaffLogin(t *testing.T, rights string) (env *regiontest.AdminEnv, acme, key string) {
	env = regiontest.NewAdminEnv(t)
	acme = env.CreateOrganization("acme")
	env.CreateOrganization("globex")
	expires := time.Now().Add(time.Hour).Format(time.RFC3339)
	return env, acme, env.CreateAPIKeyAuthHeader(`"rights":[` + rights + `],"organizations":["acme"],"expires_at":"` + expires + `"`)
}

func TestAttack105_linksGetNoMoreThanTheirKey(t *testing.T) {
	env, _, key := newStaffLogin(t, `"console-links:write","people:read"`)
	const reads = `{"name":"eve","permissions":["people:read"],`
	for name, test := range map[string]struct {
		body   string
		status int
	}{
		"no body":                 {"", http.StatusBadRequest},
		"no permissions":          {`{"name":"eve"}`, http.StatusBadRequest},
		"an empty list":           {`{"name":"eve","permissions":[]}`, http.StatusBadRequest},
		"an empty permission":     {`{"name":"eve","permissions":[""]}`, http.StatusBadRequest},
		"no name":                 {`{"permissions":["people:read"]}`, http.StatusBadRequest},
		"write for read":          {`{"name":"eve","permissions":["people:write"]}`, http.StatusForbidden},
		"received values":         {`{"name":"eve","permissions":["received-values:read"]}`, http.StatusForbidden},
		"a wider set":             {`{"name":"eve","set":"read-only"}`, http.StatusForbidden},
		"creating links":          {`{"name":"eve","permissions":["console-links:write"]}`, http.StatusBadRequest},
		"another organization":    {reads + `"organizations":["acme","globex"]}`, http.StatusForbidden},
		"an unknown organization": {reads + `"organizations":["initech"]}`, http.StatusForbidden},
		"no organizations":        {reads + `"organizations":[]}`, http.StatusBadRequest},
		"a longer lifetime":       {reads + `"lifetime":7200}`, http.StatusForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			if got := env.Do(regiontest.AdminRequest{Method: "POST", Path: consoleLinksPath, Body: test.body, Token: key}); got.Status != test.status {
				t.Errorf("status %d, want %d: %s", got.Status, test.status, got.Body)
			}
		})
	}
}

func TestAttack105_omittedLimitsAreThoseOfTheKey(t *testing.T) {
	env, _, key := newStaffLogin(t, `"console-links:write","organizations:read"`)
	link := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: consoleLinksPath, Body: `{"name":"eve","permissions":["organizations:read"]}`, Token: key,
	})
	list := env.Do(regiontest.AdminRequest{Method: "GET", Path: regiontest.OrganizationsPath, LinkCookie: env.OpenConsoleLink(link)})
	regiontest.WantTexts(t, list.Body, `"acme"`, `!globex`)
	keys := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/keys"})["keys"].([]any)
	if creator, opened := keys[0].(map[string]any), keys[1].(map[string]any); opened["expires_at"] != creator["expires_at"] {
		t.Errorf("the opened link expires at %s, and its key at %s", opened["expires_at"], creator["expires_at"])
	}
}

func TestAttack106_linksCreateNothingWider(t *testing.T) {
	env, acme, key := newStaffLogin(t, `"console-links:write","keys:write","people:write"`)
	cookie := env.OpenConsoleLink(env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: consoleLinksPath, Body: `{"name":"eve","permissions":["keys:write","people:read"]}`, Token: key,
	}))
	ofOperator := env.OpenConsoleLink(env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: consoleLinksPath, Body: `{"name":"eve","permissions":["keys:write","region:write"]}`,
	}))
	tomorrow := time.Now().Add(24 * time.Hour).Format(time.RFC3339)
	for name, test := range map[string]struct {
		cookie, path, body string
		status             int
	}{
		"an operator's link":      {cookie, consoleLinksPath, `{}`, http.StatusForbidden},
		"a link of another name":  {ofOperator, consoleLinksPath, `{"name":"ann","set":"support"}`, http.StatusForbidden},
		"a key of the region":     {cookie, "/api/v1/keys", `{"name":"k","rights":["people:read"]}`, http.StatusForbidden},
		"a permission of its key": {cookie, acme + "/keys", `{"name":"k","rights":["people:write"]}`, http.StatusForbidden},
		"a key that outlives it":  {cookie, acme + "/keys", `{"name":"k","rights":["people:read"],"expires_at":"` + tomorrow + `"}`, http.StatusBadRequest},
		"a setup link":            {cookie, acme + "/setup-links", `{"steps":["sign-in"]}`, http.StatusForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			got := env.Do(regiontest.AdminRequest{Method: "POST", Path: test.path, Body: test.body, LinkCookie: test.cookie, Site: "same-origin"})
			if got.Status != test.status || strings.Contains(got.Body, "dom_") {
				t.Errorf("status %d, want %d: %s", got.Status, test.status, got.Body)
			}
		})
	}
}
