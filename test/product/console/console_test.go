package console_test

import (
	"encoding/json"
	"html"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/console"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// consoleUser is a signed-in user who opens console pages.
type consoleUser struct {
	role    string
	caller  api.Caller
	session string
}

// setUpConsoleUsers returns a signed-in user for each privilege level. It also makes the regular member a team
// administrator.
func setUpConsoleUsers(f *regiontest.OrgFixture) []consoleUser {
	f.Env.T.Helper()
	admin := f.CreateResource("/users", `{"email":"admin@`+f.Slug+`.example","role":"administrator"}`)
	session, _ := f.OpenLocalSession("admin@"+f.Slug+".example", directory.ResourceID(admin))
	f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{ // make the member a team administrator
		Method: "PUT", Path: f.Path + "/teams/" + f.Params["team"] + "/members/" + f.Params["user"],
		Body: `{"role":"administrator"}`,
	})
	all := []consoleUser{
		{"owner", api.Caller{Authority: api.Owner}, f.Owner},
		{"administrator", api.Caller{Authority: api.Administrator}, session},
		{"break-glass address", api.Caller{Authority: api.BreakGlass}, f.BreakGlass},
		{"member", api.Caller{Authority: api.Person}, f.Member},
	}
	for i := range all {
		all[i].caller.Organization = string(f.ID)
	}
	return all
}

// consolePagePath returns the path of a console page for this organization. It replaces any :id placeholder with the ID
// of an existing resource.
func consolePagePath(f *regiontest.OrgFixture, page *console.Page) string {
	path := console.RootURL(f.Slug) + page.Path
	if strings.Contains(path, "/sync-log/") {
		f.Propose(&command.AppendSyncLog{
			Rows: []directory.SyncRow{{Actor: "operator", Resource: "User", Name: "ann", Status: 400}},
		})
		rows := f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sync-log"})["sync_log"].([]any)
		f.Params["row"] = rows[0].(map[string]any)["id"].(string)
	}
	if strings.Contains(path, "/sign-ins/") {
		log := regiontest.FetchJSON[api.SignInLog](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sign-ins"})
		return strings.Replace(path, ":id", log.Rows[0].ID, 1)
	}
	if strings.Contains(path, "/held-sign-ins/") {
		return strings.Replace(path, ":id", holdAccountOfAnn(f), 1)
	}
	if strings.Contains(path, "/groups/") {
		if f.Params["group Shown"] == "" {
			putSCIMGroup(f, "Shown")
		}
		return strings.Replace(path, ":id", f.Params["group Shown"], 1)
	}
	for segment, name := range map[string]string{
		"/people/": "user", "/teams/": "team", "/requests/": "request", "/connect/": "user", "/sync-log/": "row",
		"/restore/": "loss", "/webhooks/": "webhook",
	} {
		if strings.Contains(path, segment) {
			path = strings.Replace(path, ":id", f.Params[name], 1)
		}
	}
	return path
}

// Each page and its forms are available only to callers who may run the page's operation. Forms that are posted from
// another site are rejected.
func TestConsole_enforcesPermissions(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	putSCIMGroup(f, "Sales", f.ProvisionUser("sam"))
	putSCIMGroup(f, "Sales")
	other := env.NewOrgFixture("umbrella")
	for _, who := range setUpConsoleUsers(f) {
		for i := range console.OrganizationPages {
			page := &console.OrganizationPages[i]
			address, want := consolePagePath(f, page), http.StatusForbidden
			if page.Requires.Allows(who.caller) {
				want = http.StatusOK
			}
			got := env.Do(regiontest.AdminRequest{Method: "GET", Path: address, Session: who.session})
			if got.Status != want || strings.Contains(got.Body, "ZgotmplZ") {
				t.Errorf("%s opens %s: %d, want %d\n%s", who.role, address, got.Status, want, got.Body)
			}
			if got := env.Do(regiontest.AdminRequest{
				Method: "GET", Path: consolePagePath(other, page), Session: who.session,
			}); got.Status != http.StatusNotFound {
				t.Errorf("%s opens %s: %d, want 404", who.role, consolePagePath(other, page), got.Status)
			}
			for do := range page.Actions {
				form := regiontest.AdminRequest{
					Method: "POST", Path: address, Body: url.Values{"do": {do}}.Encode(),
					ContentType: "application/x-www-form-urlencoded", Session: who.session,
				}
				form.Site = "cross-site"
				if got := env.Do(form); got.Status != http.StatusForbidden {
					t.Errorf("%s sends %q to %s from another site: %d, want 403", who.role, do, address, got.Status)
				}
				if form.Site = "same-origin"; want == http.StatusForbidden && env.Do(form).Status != want {
					t.Errorf("%s must not be able to submit %q at %s", who.role, do, address)
				}
			}
		}
	}
}

// putSCIMGroup creates or replaces a SCIM group so that it has exactly the given members. If this causes a loss of
// access, the loss ID is saved in f.params["loss"].
func putSCIMGroup(f *regiontest.OrgFixture, name string, members ...string) {
	f.Env.T.Helper()
	list := []map[string]string{}
	for _, id := range members {
		list = append(list, map[string]string{"value": id})
	}
	body, _ := json.Marshal(map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": name, "members": list,
	})
	if f.Params["group "+name] == "" {
		f.Params["group "+name] = f.MustSendSCIM("POST", "/Groups", string(body))["id"].(string)
		return
	}
	f.MustSendSCIM("PUT", "/Groups/"+f.Params["group "+name], string(body))
	if losses := f.Env.MustDo(http.StatusOK,
		regiontest.AdminRequest{Method: "GET", Path: f.Path + "/losses"})["losses"].([]any); len(losses) > 0 {
		f.Params["loss"] = losses[0].(map[string]any)["id"].(string)
	}
}

// A rejected form is shown again with the user's input and the reason.
func TestConsole_keepsInputWhenFormIsRejected(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	for _, c := range []struct {
		form     url.Values
		status   int
		wantText string
	}{
		{url.Values{"do": {"invite"}, "email": {`"><script>`}}, http.StatusBadRequest, `value="&#34;&gt;&lt;script&gt;"`},
		{
			url.Values{"do": {"invite"}, "email": {"ann@acme.example"}},
			http.StatusConflict,
			`ann@acme.example is already in this organization.</a> <a href="/console/acme/people/` + f.Params["user"],
		},
		{url.Values{"do": {"invite"}}, http.StatusBadRequest, `role="alert"`},
		{url.Values{"do": {"something else"}}, http.StatusBadRequest, "this page does not support"},
		{url.Values{"do": {"invite"}, "email": {"bob@acme.example"}}, http.StatusOK, "bob@acme.example"},
	} {
		if got := f.SubmitAsOwner("/people", c.form); got.Status != c.status ||
			!strings.Contains(strings.ToLower(got.Body), strings.ToLower(c.wantText)) ||
			strings.Contains(got.Body, "<script>") {
			t.Errorf("%v: %d, want %d with %q\n%s", c.form, got.Status, c.status, c.wantText, got.Body)
		}
	}
}

// API errors are translated into the browser's language. The values in the message are preserved.
func TestConsole_translatesErrorsIntoGerman(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	f.CreateResource("/teams", `{"name":"Sales"}`)
	for _, c := range []struct {
		path, wantText string
		form           url.Values
	}{
		{"/teams", `heißt schon "Sales"`, url.Values{"do": {"create"}, "name": {"Sales"}}},
		{"/teams", "„Name“ ist zu lang: höchstens", url.Values{"do": {"create"}, "name": {strings.Repeat("x", 5000)}}},
		{"/people", "Wählen Sie zuerst Benutzer aus", url.Values{"do": {"take"}}},
		{
			"/keys", "„Ablaufdatum“ muss in der Zukunft liegen",
			url.Values{"do": {"create"}, "name": {"x"}, "rights": {"people:read"}, "expires_at": {"2001-01-01"}},
		},
		{
			"/webhooks", "Die Adresse muss mit https beginnen",
			url.Values{"do": {"create"}, "name": {"x"}, "url": {"ftp://x.example"}},
		},
	} {
		got := env.Do(regiontest.AdminRequest{
			Method: "POST", Path: "/console/acme" + c.path, Body: c.form.Encode(),
			ContentType: "application/x-www-form-urlencoded",
			Session:     f.Owner, Site: "same-origin", Language: "de",
		})
		_, alert, _ := strings.Cut(html.UnescapeString(got.Body), `role="alert"`)
		if alert, _, _ = strings.Cut(alert, "</p>"); !strings.Contains(alert, c.wantText) {
			t.Errorf("%s: status %d with alert %q, want %q", c.path, got.Status, alert, c.wantText)
		}
	}
}

// A user who is not signed in is redirected to the sign-in page, with the requested page as the return URL.
func TestConsole_redirectsToSignIn(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.Server.Client().CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	got := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/people?search=x", Token: "-"})
	if want := "/login?return_to=" + url.QueryEscape("/console/acme/people?search=x"); got.Header.Get("Location") != want {
		t.Errorf("%d to %s, want %s", got.Status, got.Header.Get("Location"), want)
	}
}

// If a form is submitted after the session has ended, it is shown again so that the user can resubmit it. All input
// except secrets is kept. No input is echoed for a cross-site or oversized form.
func TestConsole_keepsFormInputAfterSessionEnds(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	const typed, escaped, secret = `Bob "><script>`, `value="Bob &#34;&gt;&lt;script&gt;"`, "dont-show-me"
	form := url.Values{"do": {"invite"}, "email": {"bob@acme.example"}, "display_name": {typed}, "client_secret": {secret}}
	large := url.Values{"display_name": {typed + strings.Repeat("x", 1<<20)}}
	for _, c := range []struct {
		path, site string
		form       url.Values
		status     int
		wantTexts  []string
	}{
		{"/console/acme/people?search=x", "same-origin", form, http.StatusUnauthorized, []string{
			escaped, `name="do" value="invite"`, `name="client_secret" type="password"`, "Send again",
			`href="/login?return_to=%2Fconsole%2Facme%2Fpeople%3Fsearch%3Dx" target="_blank"`,
		}},
		{
			"/region/organizations", "same-origin", form, http.StatusUnauthorized,
			[]string{escaped, "“domicile console”", "Send again"},
		},
		{"/console/acme/people", "cross-site", form, http.StatusForbidden, nil},
		{"/console/acme/people", "same-origin", large, http.StatusRequestEntityTooLarge, nil},
	} {
		got := env.Do(regiontest.AdminRequest{
			Method: "POST", Path: c.path, Body: c.form.Encode(), ContentType: "application/x-www-form-urlencoded",
			Token: "-", Site: c.site,
		})
		if got.Status != c.status || strings.Contains(got.Body, secret) || strings.Contains(got.Body, "<script>") ||
			strings.Contains(got.Body, escaped) != (c.wantTexts != nil) {
			t.Errorf("%s from %s: %d, want %d\n%s", c.path, c.site, got.Status, c.status, got.Body)
		}
		for _, text := range c.wantTexts {
			if !strings.Contains(got.Body, text) {
				t.Errorf("%s: no %q in\n%s", c.path, text, got.Body)
			}
		}
	}
	if got := f.SubmitAsOwner("/people", form); got.Status != http.StatusOK || !strings.Contains(got.Body, "bob@acme.example") {
		t.Errorf("resubmitted form: %d\n%s", got.Status, got.Body)
	}
}
