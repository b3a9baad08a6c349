package api_test

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/test/product/regiontest"
)

const keysPath = "/api/v1/keys"

// A console link can be used only once, in a single browser. It is not consumed until the user clicks the button on the
// link's page.
func TestConsoleLink_worksOnce(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/console-links"})
	path := regiontest.LinkPath(t, created)
	for _, method := range []string{"GET", "GET", "HEAD"} { // email scanners prefetch links
		if got := env.Do(regiontest.AdminRequest{
			Method: method, Path: path, Token: "-", Site: "cross-site",
		}); got.Status != http.StatusOK || got.Header.Get("Set-Cookie") != "" ||
			method == "GET" && !strings.Contains(got.Body, `<form method="post" action="`+path+`">`) {
			t.Fatalf("%s: status %d, cookie %q: %s", method, got.Status, got.Header.Get("Set-Cookie"), got.Body)
		}
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "POST", Path: path, Token: "-", Site: "cross-site", ContentType: regiontest.FormType,
	}); got.Status != http.StatusForbidden {
		t.Fatalf("cross-site POST: status %d, want 403", got.Status)
	}
	cookie := env.FollowLink("POST", path, "/region")
	for _, method := range []string{"GET", "POST"} {
		if got := env.Do(regiontest.AdminRequest{
			Method: method, Path: path, Token: "-", Site: "same-origin",
		}); got.Status != http.StatusNotFound || got.Header.Get("Set-Cookie") != "" {
			t.Errorf("%s of a used link: status %d, want 404", method, got.Status)
		}
	}
	organization := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"acme","name":"Acme"}`, LinkCookie: cookie,
		Site: "same-origin",
	})
	for name, c := range map[string]struct {
		regiontest.AdminRequest
		want int
	}{
		"another site": {regiontest.AdminRequest{Site: "cross-site"}, http.StatusForbidden},
		"a form": {
			regiontest.AdminRequest{Site: "same-origin", ContentType: regiontest.FormType}, http.StatusUnsupportedMediaType,
		},
	} {
		c.Method, c.Path, c.Body, c.LinkCookie = "DELETE", regiontest.OrganizationsPath+"/"+organization["id"].(string), "{}",
			cookie
		if got := env.Do(c.AdminRequest); got.Status != c.want {
			t.Errorf("%s: status %d, want %d", name, got.Status, c.want)
		}
	}
	for _, wrong := range []string{"x", cookie[1:], cookie + "A", strings.Repeat("A", 5000)} {
		env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: keysPath, LinkCookie: wrong}, http.StatusUnauthorized, "")
	}
	keys := env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: keysPath, LinkCookie: cookie})["keys"].([]any)
	if len(keys) != 1 {
		t.Fatalf("keys %v", keys)
	}
	key := keys[0].(map[string]any)
	if key["kind"] != "browser" || key["created_by"] != "operator" || key["id"] != created["id"] ||
		key["creator_left"] != false {
		t.Errorf("key %v", key)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: keysPath + "/" + key["id"].(string)})
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: keysPath, LinkCookie: cookie}, http.StatusUnauthorized, "")
}

// If several browsers use a console link at the same time, exactly one is signed in.
func TestConsoleLink_worksOnceUnderConcurrentRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	path := regiontest.LinkPath(t, env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: "/api/v1/console-links",
	}))
	var entered sync.Map
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			if got := env.Do(regiontest.AdminRequest{
				Method: "POST", Path: path, Token: "-", Site: "same-origin", ContentType: regiontest.FormType, NoRedirect: true,
			}); got.Header.Get("Set-Cookie") != "" {
				entered.Store(i, true)
			}
		})
	}
	wg.Wait()
	count := 0
	entered.Range(func(any, any) bool {
		count++
		return true
	})
	if count != 1 {
		t.Errorf("%d browsers were signed in, want 1", count)
	}
}

// An API key is limited to its permissions and scope, and stops working when it is revoked.
func TestAPIKeys_enforcePermissionsAndScope(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	mine := env.NewOrgFixture("mine")
	theirs := env.NewOrgFixture("theirs")
	createKey := func(path, body string) (id, token string) {
		t.Helper()
		created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{Method: "POST", Path: path, Body: body})
		if text := created["key"].(string); !strings.HasPrefix(text, "dom_us_key_") ||
			!strings.HasSuffix(text, created["hint"].(string)) {
			t.Errorf("created key = %v", created)
		}
		return created["id"].(string), "Bearer " + created["key"].(string)
	}
	wantStatus := func(token, method, path, body string, want int) {
		t.Helper()
		if got := env.Do(regiontest.AdminRequest{Method: method, Path: path, Body: body, Token: token}); got.Status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.Status, want, got.Body)
		}
	}
	id, region := createKey(keysPath, `{"name":"Payroll","rights":["people:read","teams:write"]}`)
	wantStatus(region, "GET", mine.Path+"/users", "", http.StatusOK)
	wantStatus(region, "GET", theirs.Path+"/teams", "", http.StatusOK)
	wantStatus(region, "POST", mine.Path+"/teams", `{"name":"Made by a program"}`, http.StatusCreated)
	wantStatus(region, "POST", mine.Path+"/users", `{"email":"b@mine.example"}`, http.StatusForbidden)
	wantStatus(region, "GET", mine.Path, "", http.StatusForbidden)
	wantStatus(region, "GET", regiontest.OrganizationsPath, "", http.StatusForbidden)
	wantStatus(region, "POST", keysPath, `{"name":"more","rights":["people:read"]}`, http.StatusForbidden)
	wantStatus(region, "POST", "/api/v1/console-links", "", http.StatusForbidden)

	_, limited := createKey(keysPath,
		`{"name":"x","rights":["people:read","organizations:write"],"organizations":["`+string(mine.ID)+`"]}`)
	wantStatus(limited, "GET", mine.Path+"/users", "", http.StatusOK)
	wantStatus(limited, "GET", theirs.Path+"/users", "", http.StatusNotFound)
	wantStatus(limited, "GET", "/api/v1/roles", "", http.StatusForbidden)
	if list := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{
			Method: "GET", Path: regiontest.OrganizationsPath, Token: limited,
		})["organizations"].([]any); len(list) != 1 ||
		list[0].(map[string]any)["id"] != string(mine.ID) {
		t.Errorf("a limited key sees the organizations %v", list)
	}
	wantStatus(limited, "POST", regiontest.OrganizationsPath, `{"slug":"new","name":"x"}`, http.StatusForbidden)

	orgKeyID, orgKey := createKey(mine.Path+"/keys", `{"name":"x","rights":["organizations:write","keys:write"]}`)
	wantStatus(orgKey, "GET", mine.Path, "", http.StatusOK)
	wantStatus(orgKey, "PATCH", mine.Path, `{"name":"Mine"}`, http.StatusOK)
	wantStatus(orgKey, "PATCH", mine.Path, `{"plan":""}`, http.StatusForbidden) // only the operator may change the plan
	wantStatus(orgKey, "DELETE", mine.Path, "", http.StatusForbidden)
	wantStatus(orgKey, "GET", theirs.Path, "", http.StatusNotFound)
	wantStatus(orgKey, "GET", keysPath, "", http.StatusForbidden)
	wantStatus(orgKey, "POST", mine.Path+"/keys", `{"name":"x","rights":["people:read"]}`, http.StatusForbidden)
	wantStatus(orgKey, "POST", mine.Path+"/keys", `{"name":"x","rights":["organizations:read"]}`, http.StatusCreated)

	wantStatus(region, "DELETE", keysPath+"/"+id, "", http.StatusForbidden)
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: keysPath + "/" + id})
	wantStatus(region, "GET", mine.Path+"/users", "", http.StatusUnauthorized)
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: keysPath + "/" + id}, http.StatusNotFound, "")
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: theirs.Path + "/keys/" + orgKeyID}, http.StatusNotFound, "")

	list := env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: mine.Path + "/keys", Session: mine.Owner})["keys"].([]any)
	if last := list[len(list)-1].(map[string]any); len(list) != 3 || last["created_by"] != "key:"+orgKeyID ||
		last["creator_left"] != false {
		t.Errorf("keys %v", list)
	}
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: mine.Path + "/keys/" + orgKeyID + "?cascade=false"})
	list = env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: mine.Path + "/keys", Session: mine.Owner})["keys"].([]any)
	if len(list) != 2 || list[1].(map[string]any)["creator_left"] != true {
		t.Errorf("keys %v", list)
	}
	if strings.Contains(env.Logs.String(), "dom_us_key_") {
		t.Error("an API key appears in the logs")
	}
}

func TestAPIKeys_rejectInvalidRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for body, field := range map[string]string{
		`{"rights":["people:read"]}`:                                 "name",
		`{"name":" ","rights":["people:read"]}`:                      "name",
		`{"name":"a\u0007","rights":["people:read"]}`:                "name",
		`{"name":"` + strings.Repeat("x", 201) + `","rights":["x"]}`: "name",
		`{"name":"x"}`:                                              "rights",
		`{"name":"x","rights":[]}`:                                  "rights",
		`{"name":"x","rights":["people"]}`:                          "rights[0]",
		`{"name":"x","rights":["sign-in:set-up"]}`:                  "rights[0]",
		`{"name":"x","rights":["people:read"],"expires_at":"soon"}`: "expires_at",
		`{"name":"x","rights":["people:read"],"expires_at":"` + yearsFromNow(-1) + `"}`: "expires_at",
		`{"name":"x","rights":["people:read"],"expires_at":"` + yearsFromNow(7) + `"}`:  "expires_at",
		`{"name":"x","rights":["people:read"],"scope":"all"}`:                           "scope",
	} {
		env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: keysPath, Body: body}, http.StatusBadRequest, field)
		env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: f.Path + "/keys", Body: body, Session: f.Owner},
			http.StatusBadRequest, field)
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: keysPath, Body: `{"name":"x","rights":["people:read"],"organizations":["none"]}`,
	}, http.StatusBadRequest, "organizations")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: f.Path + "/keys", Body: `{"name":"x","rights":["region:read"]}`},
		http.StatusBadRequest, "rights")
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/keys", Body: `{"name":"x","rights":["people:read"]}`, Session: f.BreakGlass,
	}, http.StatusForbidden, "")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: keysPath, Body: strings.Repeat(" ", 70_000)},
		http.StatusRequestEntityTooLarge, "")
	env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: keysPath, Body: `{"name":"x",`}, http.StatusBadRequest, "")
	for _, token := range []string{
		"dom_us_key_", "dom_us_key_x", "dom_us_link_" + strings.Repeat("x", 49), "dom_us_key_" + strings.Repeat("x", 5000),
	} {
		env.WantProblem(regiontest.AdminRequest{
			Method: "GET", Path: keysPath, Token: "Bearer " + token,
		}, http.StatusUnauthorized, "")
	}
}

// yearsFromNow adds the given number of years to the current time, and returns the result in RFC 3339 format.
func yearsFromNow(years int) string { return time.Now().AddDate(years, 0, 0).Format(time.RFC3339) }

// This test creates one API key for each permission, and calls every API route with each key. A key must be accepted if
// and only if it has the required permission or a broader one.
func TestAPIKeys_everyRouteRequiresItsPermission(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	var doc struct {
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct{ Items struct{ Enum []string } }
			}
		}
	}
	if err := json.Unmarshal([]byte(env.Do(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/openapi.json"}).Body),
		&doc); err != nil {
		t.Fatal(err)
	}
	permissions := doc.Components.Schemas["NewRegionKey"].Properties["rights"].Items.Enum
	if len(permissions) < 15 {
		t.Fatalf("too few permissions: %v", permissions)
	}
	paramPattern := regexp.MustCompile(`:[a-z]+`) // path parameters are replaced with an ID that does not exist
	for _, permission := range permissions {
		token := "Bearer " + env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: keysPath, Body: `{"name":"x","rights":["` + permission + `"]}`,
		})["key"].(string)
		subject, granted, _ := strings.Cut(permission, ":")
		for _, r := range regiontest.APIRoutes() {
			if r.ID == "getBackup" || r.ID == "transferLeader" {
				continue // skip operations whose side effects would break the rest of the test
			}
			routeSubject, required, _ := strings.Cut(r.Scope, ":")
			got := env.Do(regiontest.AdminRequest{
				Method: r.Method, Path: paramPattern.ReplaceAllString(r.Path, "none"), Body: sampleBodyFor(r), Token: token,
			})
			covers := routeSubject == subject || subject == "region" && (routeSubject == "backups" || routeSubject == "nodes")
			allowed := covers && (granted == "write" || required == "read") ||
				permission == "people:write" && routeSubject == "sessions"
			if allowed == strings.Contains(got.Body, "this API key lacks the") {
				t.Errorf("key with %s, %s %s (requires %s): status %d: %s", permission, r.Method, r.Path, r.Scope,
					got.Status, got.Body)
			}
		}
	}
}

// The holder of a setup link can configure only the steps that the link lists.
func TestSetupLinks_allowOnlyListedSteps(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	created := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/setup-links", Session: f.Owner, Site: "same-origin",
		Body: `{"steps":["sign-in","domains","directory-sync"],"name":"it@acme.example","return_url":"https://product.example/settings"}`,
	})
	path := regiontest.LinkPath(t, created)
	findLinkInList := func() map[string]any {
		t.Helper()
		for _, link := range env.MustDo(http.StatusOK,
			regiontest.AdminRequest{Method: "GET", Path: f.Path + "/setup-links"})["setup_links"].([]any) {
			if link := link.(map[string]any); link["id"] == created["id"] {
				return link
			}
		}
		t.Fatal("the link is not in the list")
		return nil
	}
	env.Do(regiontest.AdminRequest{Method: "HEAD", Path: path, Token: "-"})
	if link := findLinkInList(); link["opened_at"] != nil || link["return_url"] != "https://product.example/settings" ||
		link["url"] != nil {
		t.Errorf("link %v", link)
	}
	cookie := env.FollowLink("GET", path, "/console/acme/setup")
	env.FollowLink("GET", path, "/console/acme/setup") // a setup link can be used repeatedly
	if findLinkInList()["opened_at"] == nil {
		t.Error("opened_at is not set after the link was opened")
	}
	doAsGuest := func(method, path, body string, want int) map[string]any {
		t.Helper()
		return env.MustDo(want, regiontest.AdminRequest{
			Method: method, Path: path, Body: body, LinkCookie: cookie, Site: "same-origin", ContentType: "application/json",
		})
	}
	registration := `"issuer":"` + admintest.NewIssuer(t).URL +
		`","client_id":"guest","client_secret":"hush","domains":["acme.example"]`
	request := doAsGuest("POST", f.Path+"/connection-requests", `{`+registration+`}`, http.StatusCreated)
	if addresses := request["break_glass"].([]any); len(addresses) != 1 || addresses[0] != "help@acme.example" {
		t.Errorf("the request did not inherit the organization's break-glass addresses: %v", addresses)
	}
	doAsGuest("PUT", f.Path+"/connection-requests/"+request["id"].(string), `{`+registration+`,"directory_sync":true}`,
		http.StatusOK)
	problem := doAsGuest("PUT", f.Path+"/connection-requests/"+request["id"].(string),
		`{`+registration+`,"break_glass":["me@acme.example"]}`, http.StatusForbidden)
	if problem["field"] != "break_glass" || !strings.Contains(problem["detail"].(string), "owner") {
		t.Errorf("problem = %v", problem)
	}
	doAsGuest("POST", f.Path+"/connection-requests/"+request["id"].(string)+"/submit", `{}`, http.StatusOK)
	doAsGuest("POST", f.Path+"/connection-requests/"+request["id"].(string)+"/withdraw", `{}`, http.StatusForbidden)
	doAsGuest("POST", f.Path+"/domains", `{"name":"more.example"}`, http.StatusCreated)
	doAsGuest("DELETE", f.Path+"/domains/more.example", ``, http.StatusForbidden)
	doAsGuest("POST", f.Path+"/scim-tokens", `{"name":"Entra"}`, http.StatusCreated)
	doAsGuest("GET", f.Path, "", http.StatusOK)
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: "/console/acme/sign-in", LinkCookie: cookie,
	}); got.Status != http.StatusOK || !strings.Contains(got.Body, "it@acme.example") {
		t.Errorf("the guest's first page: status %d: %s", got.Status, got.Body)
	}
	doAsGuest("PUT", f.Path+"/access", `{}`, http.StatusForbidden)
	doAsGuest("PATCH", f.Path, `{"break_glass":[]}`, http.StatusForbidden)
	doAsGuest("GET", f.Path+"/users", "", http.StatusForbidden)
	doAsGuest("POST", f.Path+"/setup-links", `{"steps":["domains"]}`, http.StatusForbidden)
	doAsGuest("GET", other.Path, "", http.StatusNotFound)
	doAsGuest("GET", keysPath, "", http.StatusForbidden)
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path, Token: "Bearer " + strings.TrimPrefix(path, "/enter/")},
		http.StatusUnauthorized, "")

	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{
		Method: "DELETE", Path: f.Path + "/setup-links/" + created["id"].(string),
	})
	doAsGuest("GET", f.Path, "", http.StatusUnauthorized)
	if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Token: "-"}); got.Status != http.StatusNotFound ||
		got.Header.Get("Set-Cookie") != "" {
		t.Errorf("a revoked link: %d", got.Status)
	}
}

func TestSetupLinks_rejectInvalidRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for body, field := range map[string]string{
		`{}`:                                     "steps",
		`{"steps":[]}`:                           "steps",
		`{"steps":["people"]}`:                   "steps[0]",
		`{"steps":["domains"],"return_url":"x"}`: "return_url",
		`{"steps":["domains"],"return_url":"http://product.example/"}`:   "return_url",
		`{"steps":["domains"],"return_url":"javascript:alert(1)"}`:       "return_url",
		`{"steps":["domains"],"return_url":"https://a@product.example"}`: "return_url",
		`{"steps":["domains"],"expires_at":"` + yearsFromNow(-1) + `"}`:  "expires_at",
	} {
		env.WantProblem(regiontest.AdminRequest{
			Method: "POST", Path: f.Path + "/setup-links", Body: body,
		}, http.StatusBadRequest, field)
	}
	createKey := func(permission string) string {
		return "Bearer " + env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: keysPath, Body: `{"name":"x","rights":["keys:write","` + permission + `"]}`,
		})["key"].(string)
	}
	env.WantProblem(regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/setup-links", Body: `{"steps":["domains"]}`, Token: createKey("domains:read"),
	}, http.StatusForbidden, "")
	env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: f.Path + "/setup-links", Body: `{"steps":["domains"]}`, Token: createKey("domains:write"),
	})
}

// A setup link applies only to its own organization. Everywhere else, the browser keeps its existing session. This
// matters because anyone can send a setup link to an owner.
func TestSetupLinks_doNotReplaceExistingSession(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	mine := env.NewOrgFixture("mine")
	theirs := env.NewOrgFixture("theirs")
	cookie := env.FollowLink("GET", regiontest.LinkPath(t, env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: theirs.Path + "/setup-links", Body: `{"steps":["domains"]}`,
	})), "/console/theirs/setup")
	for path, want := range map[string]int{
		mine.Path + "/users": http.StatusOK, theirs.Path + "/domains": http.StatusOK,
		theirs.Path + "/users": http.StatusForbidden, keysPath: http.StatusUnauthorized,
		"/console/mine/people": http.StatusOK, "/console/theirs/people": http.StatusForbidden,
	} {
		if got := env.Do(regiontest.AdminRequest{
			Method: "GET", Path: path, LinkCookie: cookie, Session: mine.Owner,
		}); got.Status != want {
			t.Errorf("%s: status %d, want %d: %s", path, got.Status, want, got.Body)
		}
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: "/console", LinkCookie: cookie, Session: mine.Owner, NoRedirect: true,
	}); got.Header.Get("Location") != "/console/mine" {
		t.Errorf("/console redirects to %q", got.Header.Get("Location"))
	}
}
