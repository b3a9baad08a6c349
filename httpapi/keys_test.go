package httpapi_test

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/admin/admintest"
)

const (
	keysPath = "/api/v1/keys"
	form     = "application/x-www-form-urlencoded"
)

// pathOf is where a link leads, without the region's address.
func pathOf(t testing.TB, made map[string]any) string {
	t.Helper()
	path, ok := strings.CutPrefix(made["url"].(string), "https://us.example.com")
	if !ok || !strings.HasPrefix(path, "/enter/dom_us_link_") {
		t.Fatalf("the link is %v", made["url"])
	}
	return path
}

// follow opens a link in a browser and returns its cookie.
func (o *office) follow(method, path, to string) string {
	o.t.Helper()
	a := ask{method: method, path: path, token: "-", site: "same-origin", contentType: form, stays: true}
	if method == http.MethodGet {
		a.site, a.contentType = "cross-site", ""
	}
	got := o.do(a)
	cookie, err := http.ParseSetCookie(got.header.Get("Set-Cookie"))
	if err != nil || got.status != http.StatusSeeOther || got.header.Get("Location") != to {
		o.t.Fatalf("%s %s: status %d to %q, cookie %v: %s", method, path, got.status, got.header.Get("Location"), err, got.body)
	}
	if cookie.Name != "__Host-domicile_visit" || !cookie.HttpOnly || !cookie.Secure || cookie.MaxAge < 12*3600-5 || cookie.MaxAge > 12*3600 {
		o.t.Errorf("cookie %+v", cookie)
	}
	return cookie.Value
}

// A link opens the console in one browser, once, when somebody presses the button.
func TestConsoleLink(t *testing.T) {
	o := newOffice(t)
	made := o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/console-links"})
	path := pathOf(t, made)
	for _, method := range []string{"GET", "GET", "HEAD"} { // as mail scanners do
		if got := o.do(ask{method: method, path: path, token: "-", site: "cross-site"}); got.status != http.StatusOK || got.header.Get("Set-Cookie") != "" ||
			method == "GET" && !strings.Contains(got.body, `<form method="post" action="`+path+`">`) {
			t.Fatalf("%s: status %d, cookie %q: %s", method, got.status, got.header.Get("Set-Cookie"), got.body)
		}
	}
	if got := o.do(ask{method: "POST", path: path, token: "-", site: "cross-site", contentType: form}); got.status != http.StatusForbidden {
		t.Fatalf("another site opens it: %d", got.status)
	}
	cookie := o.follow("POST", path, "/region")
	for _, method := range []string{"GET", "POST"} {
		if got := o.do(ask{method: method, path: path, token: "-", site: "same-origin"}); got.status != http.StatusNotFound || got.header.Get("Set-Cookie") != "" {
			t.Errorf("%s once more: %d", method, got.status)
		}
	}
	organization := o.must(http.StatusCreated, ask{method: "POST", path: organizationsPath, body: `{"slug":"acme","name":"Acme"}`, visit: cookie, site: "same-origin"})
	for name, c := range map[string]struct {
		ask
		want int
	}{
		"another site": {ask{site: "cross-site"}, http.StatusForbidden},
		"a form":       {ask{site: "same-origin", contentType: form}, http.StatusUnsupportedMediaType},
	} {
		c.method, c.path, c.body, c.visit = "DELETE", organizationsPath+"/"+organization["id"].(string), "{}", cookie
		if got := o.do(c.ask); got.status != c.want {
			t.Errorf("%s: status %d, want %d", name, got.status, c.want)
		}
	}
	for _, wrong := range []string{"x", cookie[1:], cookie + "A", strings.Repeat("A", 5000)} {
		o.refused(ask{method: "GET", path: keysPath, visit: wrong}, http.StatusUnauthorized, "")
	}
	keys := o.must(http.StatusOK, ask{method: "GET", path: keysPath, visit: cookie})["keys"].([]any)
	if len(keys) != 1 {
		t.Fatalf("keys %v", keys)
	}
	key := keys[0].(map[string]any)
	if key["kind"] != "browser" || key["created_by"] != "operator" || key["id"] != made["id"] || key["creator_left"] != false {
		t.Errorf("key %v", key)
	}
	o.must(http.StatusNoContent, ask{method: "DELETE", path: keysPath + "/" + key["id"].(string)})
	o.refused(ask{method: "GET", path: keysPath, visit: cookie}, http.StatusUnauthorized, "")
}

// Of many who press the button at once one comes in.
func TestConsoleLink_concurrent(t *testing.T) {
	o := newOffice(t)
	path := pathOf(t, o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/console-links"}))
	var entered sync.Map
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			if got := o.do(ask{method: "POST", path: path, token: "-", site: "same-origin", contentType: form, stays: true}); got.header.Get("Set-Cookie") != "" {
				entered.Store(i, true)
			}
		})
	}
	all.Wait()
	count := 0
	entered.Range(func(any, any) bool { count++; return true })
	if count != 1 {
		t.Errorf("%d browsers were opened", count)
	}
}

// A key may do what its rights say, where it belongs, until it is revoked.
func TestKeys(t *testing.T) {
	o := newOffice(t)
	mine, theirs := o.estate("mine"), o.estate("theirs")
	key := func(path, body string) (id, token string) {
		t.Helper()
		made := o.must(http.StatusCreated, ask{method: "POST", path: path, body: body})
		if text := made["key"].(string); !strings.HasPrefix(text, "dom_us_key_") || !strings.HasSuffix(text, made["hint"].(string)) {
			t.Errorf("made %v", made)
		}
		return made["id"].(string), "Bearer " + made["key"].(string)
	}
	as := func(token, method, path, body string, want int) {
		t.Helper()
		if got := o.do(ask{method: method, path: path, body: body, token: token}); got.status != want {
			t.Errorf("%s %s: status %d, want %d: %s", method, path, got.status, want, got.body)
		}
	}
	id, region := key(keysPath, `{"name":"Payroll","rights":["people:read","teams:write"]}`)
	as(region, "GET", mine.path+"/users", "", http.StatusOK)
	as(region, "GET", theirs.path+"/teams", "", http.StatusOK)
	as(region, "POST", mine.path+"/teams", `{"name":"Made by a program"}`, http.StatusCreated)
	as(region, "POST", mine.path+"/users", `{"email":"b@mine.example"}`, http.StatusForbidden)
	as(region, "GET", mine.path, "", http.StatusForbidden)
	as(region, "GET", organizationsPath, "", http.StatusForbidden)
	as(region, "POST", keysPath, `{"name":"more","rights":["people:read"]}`, http.StatusForbidden)
	as(region, "POST", "/api/v1/console-links", "", http.StatusForbidden)

	_, limited := key(keysPath, `{"name":"x","rights":["people:read","organizations:write"],"organizations":["`+string(mine.id)+`"]}`)
	as(limited, "GET", mine.path+"/users", "", http.StatusOK)
	as(limited, "GET", theirs.path+"/users", "", http.StatusNotFound)
	as(limited, "GET", "/api/v1/roles", "", http.StatusForbidden)
	if list := o.must(http.StatusOK, ask{method: "GET", path: organizationsPath, token: limited})["organizations"].([]any); len(list) != 1 ||
		list[0].(map[string]any)["id"] != string(mine.id) {
		t.Errorf("a limited key sees the organizations %v", list)
	}
	as(limited, "POST", organizationsPath, `{"slug":"new","name":"x"}`, http.StatusForbidden)

	own, owned := key(mine.path+"/keys", `{"name":"x","rights":["organizations:write","keys:write"]}`)
	as(owned, "GET", mine.path, "", http.StatusOK)
	as(owned, "PATCH", mine.path, `{"name":"Mine"}`, http.StatusOK)
	as(owned, "PATCH", mine.path, `{"plan":""}`, http.StatusForbidden) // the operator's to choose
	as(owned, "DELETE", mine.path, "", http.StatusForbidden)
	as(owned, "GET", theirs.path, "", http.StatusNotFound)
	as(owned, "GET", keysPath, "", http.StatusForbidden)
	as(owned, "POST", mine.path+"/keys", `{"name":"x","rights":["people:read"]}`, http.StatusForbidden)
	as(owned, "POST", mine.path+"/keys", `{"name":"x","rights":["organizations:read"]}`, http.StatusCreated)

	as(region, "DELETE", keysPath+"/"+id, "", http.StatusForbidden)
	o.must(http.StatusNoContent, ask{method: "DELETE", path: keysPath + "/" + id})
	as(region, "GET", mine.path+"/users", "", http.StatusUnauthorized)
	o.refused(ask{method: "DELETE", path: keysPath + "/" + id}, http.StatusNotFound, "")
	o.refused(ask{method: "DELETE", path: theirs.path + "/keys/" + own}, http.StatusNotFound, "")

	list := o.must(http.StatusOK, ask{method: "GET", path: mine.path + "/keys", session: mine.owner})["keys"].([]any)
	if last := list[len(list)-1].(map[string]any); len(list) != 3 || last["created_by"] != "key:"+own || last["creator_left"] != false {
		t.Errorf("keys %v", list)
	}
	o.must(http.StatusNoContent, ask{method: "DELETE", path: mine.path + "/keys/" + own})
	list = o.must(http.StatusOK, ask{method: "GET", path: mine.path + "/keys", session: mine.owner})["keys"].([]any)
	if len(list) != 2 || list[1].(map[string]any)["creator_left"] != true {
		t.Errorf("keys %v", list)
	}
	if strings.Contains(o.logs.String(), "dom_us_key_") {
		t.Error("a key is in the log")
	}
}

func TestKeys_refused(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	for body, field := range map[string]string{
		`{"rights":["people:read"]}`:                                 "name",
		`{"name":" ","rights":["people:read"]}`:                      "name",
		`{"name":"a\u0007","rights":["people:read"]}`:                "name",
		`{"name":"` + strings.Repeat("x", 201) + `","rights":["x"]}`: "name",
		`{"name":"x"}`:                                                        "rights",
		`{"name":"x","rights":[]}`:                                            "rights",
		`{"name":"x","rights":["people"]}`:                                    "rights[0]",
		`{"name":"x","rights":["sign-in:set-up"]}`:                            "rights[0]",
		`{"name":"x","rights":["people:read"],"expires_at":"soon"}`:           "expires_at",
		`{"name":"x","rights":["people:read"],"expires_at":"` + in(-1) + `"}`: "expires_at",
		`{"name":"x","rights":["people:read"],"expires_at":"` + in(7) + `"}`:  "expires_at",
		`{"name":"x","rights":["people:read"],"scope":"all"}`:                 "scope",
	} {
		o.refused(ask{method: "POST", path: keysPath, body: body}, http.StatusBadRequest, field)
		o.refused(ask{method: "POST", path: e.path + "/keys", body: body, session: e.owner}, http.StatusBadRequest, field)
	}
	o.refused(ask{method: "POST", path: keysPath, body: `{"name":"x","rights":["people:read"],"organizations":["none"]}`}, http.StatusBadRequest, "organizations")
	o.refused(ask{method: "POST", path: e.path + "/keys", body: `{"name":"x","rights":["region:read"]}`}, http.StatusBadRequest, "rights")
	o.refused(ask{method: "POST", path: e.path + "/keys", body: `{"name":"x","rights":["people:read"]}`, session: e.breakGlass}, http.StatusForbidden, "")
	o.refused(ask{method: "POST", path: keysPath, body: strings.Repeat(" ", 70_000)}, http.StatusRequestEntityTooLarge, "")
	o.refused(ask{method: "POST", path: keysPath, body: `{"name":"x",`}, http.StatusBadRequest, "")
	for _, token := range []string{"dom_us_key_", "dom_us_key_x", "dom_us_link_" + strings.Repeat("x", 49), "dom_us_key_" + strings.Repeat("x", 5000)} {
		o.refused(ask{method: "GET", path: keysPath, token: "Bearer " + token}, http.StatusUnauthorized, "")
	}
}

// in is a time some years from now.
func in(years int) string { return time.Now().AddDate(years, 0, 0).Format(time.RFC3339) }

// TestKeys_everyRoute walks every route of the API with a key of each right: it is let in exactly where the route wants that right, or
// one that it includes.
func TestKeys_everyRoute(t *testing.T) {
	o := newOffice(t)
	var keys struct {
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct{ Items struct{ Enum []string } }
			}
		}
	}
	if err := json.Unmarshal([]byte(o.do(ask{method: "GET", path: "/api/v1/openapi.json"}).body), &keys); err != nil {
		t.Fatal(err)
	}
	rights := keys.Components.Schemas["NewRegionKey"].Properties["rights"].Items.Enum
	if len(rights) < 15 {
		t.Fatalf("rights %v", rights)
	}
	nothing := regexp.MustCompile(`:[a-z]+`) // is there by this name
	for _, right := range rights {
		token := "Bearer " + o.must(http.StatusCreated, ask{method: "POST", path: keysPath, body: `{"name":"x","rights":["` + right + `"]}`})["key"].(string)
		subject, does, _ := strings.Cut(right, ":")
		for _, r := range apiRoutes() {
			if r.ID == "getBackup" || r.ID == "transferLeader" {
				continue // nothing is left of the region's quiet after them
			}
			about, wants, _ := strings.Cut(r.Right, ":")
			got := o.do(ask{method: r.Method, path: nothing.ReplaceAllString(r.Path, "none"), body: bodyFor(r), token: token})
			covers := about == subject || subject == "region" && (about == "backups" || about == "nodes")
			lets := covers && (does == "write" || wants == "read") || right == "people:write" && about == "sessions"
			if lets == strings.Contains(got.body, "this key has not the right") {
				t.Errorf("%s, %s %s, which wants %s: status %d: %s", right, r.Method, r.Path, r.Right, got.status, got.body)
			}
		}
	}
}

// A guest sets up what the link names, and nothing else.
func TestSetupLinks(t *testing.T) {
	o := newOffice(t)
	e, other := o.estate("acme"), o.estate("other")
	made := o.must(http.StatusCreated, ask{
		method: "POST", path: e.path + "/setup-links", session: e.owner, site: "same-origin",
		body: `{"steps":["sign-in","domains","directory-sync"],"name":"it@acme.example","return_url":"https://product.example/settings"}`,
	})
	path := pathOf(t, made)
	shown := func() map[string]any {
		t.Helper()
		for _, link := range o.must(http.StatusOK, ask{method: "GET", path: e.path + "/setup-links"})["setup_links"].([]any) {
			if link := link.(map[string]any); link["id"] == made["id"] {
				return link
			}
		}
		t.Fatal("the link is not in the list")
		return nil
	}
	o.do(ask{method: "HEAD", path: path, token: "-"})
	if link := shown(); link["opened_at"] != nil || link["return_url"] != "https://product.example/settings" || link["url"] != nil {
		t.Errorf("link %v", link)
	}
	cookie := o.follow("GET", path, "/console/acme/sign-in")
	o.follow("GET", path, "/console/acme/sign-in") // as often as the guest comes
	if shown()["opened_at"] == nil {
		t.Error("it was not opened")
	}
	as := func(method, path, body string, want int) map[string]any {
		t.Helper()
		return o.must(want, ask{method: method, path: path, body: body, visit: cookie, site: "same-origin", contentType: "application/json"})
	}
	registration := `"issuer":"` + admintest.NewIssuer(t).URL + `","client_id":"guest","client_secret":"hush","domains":["acme.example"]`
	request := as("POST", e.path+"/connection-requests", `{`+registration+`}`, http.StatusCreated)
	if addresses := request["break_glass"].([]any); len(addresses) != 1 || addresses[0] != "help@acme.example" {
		t.Errorf("the request takes the organization's break-glass addresses: %v", addresses)
	}
	as("PUT", e.path+"/connection-requests/"+request["id"].(string), `{`+registration+`,"directory_sync":true}`, http.StatusOK)
	refusal := as("PUT", e.path+"/connection-requests/"+request["id"].(string), `{`+registration+`,"break_glass":["me@acme.example"]}`, http.StatusForbidden)
	if refusal["field"] != "break_glass" || !strings.Contains(refusal["detail"].(string), "owner") {
		t.Errorf("refusal %v", refusal)
	}
	as("POST", e.path+"/connection-requests/"+request["id"].(string)+"/submit", `{}`, http.StatusOK)
	as("POST", e.path+"/connection-requests/"+request["id"].(string)+"/withdraw", `{}`, http.StatusForbidden)
	as("POST", e.path+"/domains", `{"name":"more.example"}`, http.StatusCreated)
	as("DELETE", e.path+"/domains/more.example", ``, http.StatusForbidden)
	as("POST", e.path+"/scim-tokens", `{"name":"Entra"}`, http.StatusCreated)
	as("GET", e.path, "", http.StatusOK)
	if got := o.do(ask{method: "GET", path: "/console/acme/sign-in", visit: cookie}); got.status != http.StatusOK || !strings.Contains(got.body, "it@acme.example") {
		t.Errorf("the guest's first page: status %d: %s", got.status, got.body)
	}
	as("PUT", e.path+"/access", `{}`, http.StatusForbidden)
	as("PATCH", e.path, `{"break_glass":[]}`, http.StatusForbidden)
	as("GET", e.path+"/users", "", http.StatusForbidden)
	as("POST", e.path+"/setup-links", `{"steps":["domains"]}`, http.StatusForbidden)
	as("GET", other.path, "", http.StatusNotFound)
	as("GET", keysPath, "", http.StatusForbidden)
	o.refused(ask{method: "GET", path: e.path, token: "Bearer " + strings.TrimPrefix(path, "/enter/")}, http.StatusUnauthorized, "")

	o.must(http.StatusNoContent, ask{method: "DELETE", path: e.path + "/setup-links/" + made["id"].(string)})
	as("GET", e.path, "", http.StatusUnauthorized)
	if got := o.do(ask{method: "GET", path: path, token: "-"}); got.status != http.StatusNotFound || got.header.Get("Set-Cookie") != "" {
		t.Errorf("a revoked link: %d", got.status)
	}
}

func TestSetupLinks_refused(t *testing.T) {
	o := newOffice(t)
	e := o.estate("acme")
	for body, field := range map[string]string{
		`{}`:                                     "steps",
		`{"steps":[]}`:                           "steps",
		`{"steps":["people"]}`:                   "steps[0]",
		`{"steps":["domains"],"return_url":"x"}`: "return_url",
		`{"steps":["domains"],"return_url":"http://product.example/"}`:   "return_url",
		`{"steps":["domains"],"return_url":"javascript:alert(1)"}`:       "return_url",
		`{"steps":["domains"],"return_url":"https://a@product.example"}`: "return_url",
		`{"steps":["domains"],"expires_at":"` + in(-1) + `"}`:            "expires_at",
	} {
		o.refused(ask{method: "POST", path: e.path + "/setup-links", body: body}, http.StatusBadRequest, field)
	}
	key := func(right string) string {
		return "Bearer " + o.must(http.StatusCreated, ask{method: "POST", path: keysPath, body: `{"name":"x","rights":["keys:write","` + right + `"]}`})["key"].(string)
	}
	o.refused(ask{method: "POST", path: e.path + "/setup-links", body: `{"steps":["domains"]}`, token: key("domains:read")}, http.StatusForbidden, "")
	o.must(http.StatusCreated, ask{method: "POST", path: e.path + "/setup-links", body: `{"steps":["domains"]}`, token: key("domains:write")})
}

// A link counts where it leads. Elsewhere, whoever followed one is who they were: anybody can send an owner a link.
func TestSetupLinks_besideASession(t *testing.T) {
	o := newOffice(t)
	mine, theirs := o.estate("mine"), o.estate("theirs")
	cookie := o.follow("GET", pathOf(t, o.must(http.StatusCreated, ask{method: "POST", path: theirs.path + "/setup-links", body: `{"steps":["domains"]}`})), "/console/theirs/domains")
	for path, want := range map[string]int{
		mine.path + "/users": http.StatusOK, theirs.path + "/domains": http.StatusOK, theirs.path + "/users": http.StatusForbidden, keysPath: http.StatusUnauthorized,
		"/console/mine/people": http.StatusOK, "/console/theirs/people": http.StatusForbidden,
	} {
		if got := o.do(ask{method: "GET", path: path, visit: cookie, session: mine.owner}); got.status != want {
			t.Errorf("%s: status %d, want %d: %s", path, got.status, want, got.body)
		}
	}
	if got := o.do(ask{method: "GET", path: "/console", visit: cookie, session: mine.owner, stays: true}); got.header.Get("Location") != "/console/mine" {
		t.Errorf("/console leads to %q", got.header.Get("Location"))
	}
}
