package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

var linkWithReceivedValues = api.NewConsoleLink{Name: "expert", Set: api.SetReadOnly, Permissions: []string{api.PermissionReceivedValues}}

func TestStaff_needPermissionToSeeHeldAccounts(t *testing.T) {
	c := newCompany(t, "")
	user := c.signIn(annLee)
	hold := c.hold(andreNovak)
	support, expert := newTenantCrawler(t, c.Tenant, staffLinks[2]), newTenantCrawler(t, c.Tenant, linkWithReceivedValues)
	inAPI := regiontest.OrganizationsPath + "/" + string(c.Tenant.ID)
	for _, path := range append(withUserTabs("/console/acme/people/"+user),
		"/console/acme/held-sign-ins", "/console/acme"+hold, inAPI+"/held-sign-ins", inAPI+hold,
	) {
		regiontest.WantTexts(t, expert.send(http.MethodGet, path, nil).Body, andreNovak.name)
		regiontest.WantTexts(t, support.send(http.MethodGet, path, nil).Body, andreNovak.email, "!"+andreNovak.name, "!"+andreNovak.id)
	}
	var log api.SignInLog
	c.Call("GET", "/sign-ins", "", &log)
	regiontest.WantMainText(t, support.send(http.MethodGet, "/console/acme/sign-ins/"+log.Rows[0].ID, nil), "View details", "!Compare and answer")
	regiontest.WantMainText(t, support.send(http.MethodGet, "/console/acme"+hold, nil), api.PermissionReceivedValues)
}

func TestStaffAndKeys_needPermissionToSeeSCIMRequests(t *testing.T) {
	t.Parallel()
	const value = "Surgeon"
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	user := f.ProvisionUser("sam")
	f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PATCH", Path: "/scim/v2/" + string(f.ID) + "/Users/" + user, Token: f.Params["bearer"],
		Body: `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"replace","path":"title","value":"` + value + `"}]}`,
	})
	rows := f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sync-log"})["sync_log"].([]any)
	row := "/sync-log/" + rows[0].(map[string]any)["id"].(string)
	plainKey, expertKey := createLogKeys(f)
	support, expert := f.Env.SignInAsStaff(staffLinks[2]), f.Env.SignInAsStaff(linkWithReceivedValues)

	for _, request := range []regiontest.AdminRequest{
		{Method: "GET", Path: f.Path + "/sync-log?documents=true"},
		{Method: "GET", Path: f.Path + "/sync-log.csv"},
		{Method: "GET", Path: f.Path + row},
		{Method: "GET", Path: f.Path + "/users/" + user + "/activity"},
		{Method: "GET", Path: "/console/acme" + row},
		{Method: "POST", Path: f.Path + row + "/replay", ContentType: "application/json"},
		{Method: "POST", Path: f.Path + "/scim/dry-run", Body: `{"method":"GET","path":"/Users"}`},
		{Method: "POST", Path: "/console/acme/people/" + user, Body: "do=export", ContentType: regiontest.FormType},
	} {
		request.Site = "same-origin"
		wantStatus := map[string]int{"GET": http.StatusOK, "POST": http.StatusForbidden}[request.Method]
		request.LinkCookie = support
		if got := f.Env.Do(request); got.Status != wantStatus || strings.Contains(got.Body, value) {
			t.Errorf("without the permission: %s: %d %s", request.Path, got.Status, got.Body)
		}
		request.LinkCookie = expert
		regiontest.WantTexts(t, f.Env.Do(request).Body, value)
		if strings.HasPrefix(request.Path, f.Path) {
			request.LinkCookie, request.Token = "", expertKey
			regiontest.WantTexts(t, f.Env.Do(request).Body, value)
			request.Token = plainKey
			if got := f.Env.Do(request); got.Status != wantStatus || strings.Contains(got.Body, value) {
				t.Errorf("a key without the permission: %s: %d %s", request.Path, got.Status, got.Body)
			}
		}
	}
	for cookie, want := range map[string]int{support: http.StatusForbidden, expert: http.StatusOK} {
		if got := f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: "/console/acme/export.zip", LinkCookie: cookie}); got.Status != want {
			t.Errorf("the export: status %d, want %d", got.Status, want)
		}
	}
}

// createLogKeys returns the Authorization headers of two keys, of which only the second has received-values:read.
func createLogKeys(f *regiontest.OrgFixture) (plain, expert string) {
	create := func(more string) string {
		return "Bearer " + f.Env.MustDo(http.StatusCreated, regiontest.AdminRequest{
			Method: "POST", Path: "/api/v1/keys",
			Body: `{"name":"Logs","rights":["logs:read","directory-sync:read","people:read","organizations:read"` + more + `]}`,
		})["key"].(string)
	}
	return create(""), create(`,"` + api.PermissionReceivedValues + `"`)
}

func TestStaffAndKeys_needPermissionToSeeTheValueInAnError(t *testing.T) {
	t.Parallel()
	const value = "Surgeon"
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	user := f.ProvisionUser("sam")
	f.Env.Ledger.MustApply(f.ID, &command.AppendSyncLog{Rows: []directory.SyncRow{{
		At: directory.Time(f.Env.Ledger.Now().Add(time.Second).UnixMicro()), Actor: "token:" + f.Params["token"], Resource: "User",
		ID: directory.ResourceID(user), Name: "sam", SyncNote: directory.SyncNote{Method: directory.SyncPatch},
		Status: http.StatusBadRequest, Detail: `costCenter must be a number, not "` + value + `"`,
	}}})
	rows := f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sync-log"})["sync_log"].([]any)
	row := "/sync-log/" + rows[0].(map[string]any)["id"].(string)
	plainKey, expertKey := createLogKeys(f)
	support, expert := f.Env.SignInAsStaff(staffLinks[2]), f.Env.SignInAsStaff(linkWithReceivedValues)

	for _, path := range []string{
		f.Path + "/sync-log", f.Path + "/sync-log.csv", f.Path + row, f.Path + "/users/" + user + "/activity", f.Path + "/health",
		"/console/acme/sync-log", "/console/acme" + row,
	} {
		get := func(cookie, token string) string {
			return f.Env.Do(regiontest.AdminRequest{Method: "GET", Path: path, LinkCookie: cookie, Token: token}).Body
		}
		regiontest.WantTexts(t, get(support, ""), "ostCenter must be a number", "!"+value)
		regiontest.WantTexts(t, get(expert, ""), value)
		if strings.HasPrefix(path, f.Path) {
			regiontest.WantTexts(t, get("", plainKey), "costCenter must be a number", "!"+value)
			regiontest.WantTexts(t, get("", expertKey), value)
		}
	}
}

func TestStaff_seeOnlyTheOriginOfAWebhook(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	support := newStaffCrawler(t, f.Env, staffLinks[2])
	editor := newStaffCrawler(t, f.Env, api.NewConsoleLink{Name: "editor", Set: api.SetReadOnly, Permissions: []string{"events:write"}})
	for _, body := range []string{
		`{"name":"Chat","url":"https://localhost/token-in-path?key=token-in-query"}`,
		`{"name":"SIEM","url":"https://localhost","format":"json_array","paused":true,"oauth_client_id":"client","oauth_client_secret":"hush",
			"oauth_token_url":"https://localhost/token-in-path?key=token-in-query"}`,
	} {
		id := f.CreateResource("/webhooks", body)
		page := "/console/acme/webhooks/" + url.PathEscape(id)
		regiontest.WantTexts(t, support.send(http.MethodGet, page, nil).Body, "https://localhost/…", "!token-in")
		for _, path := range []string{f.Path + "/webhooks", f.Path + "/webhooks/" + id, page + "?settings"} {
			regiontest.WantTexts(t, support.send(http.MethodGet, path, nil).Body, "https://localhost/…", "!token-in")
			regiontest.WantTexts(t, editor.send(http.MethodGet, path, nil).Body, "token-in-path")
		}
	}
}
