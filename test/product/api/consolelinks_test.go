package api_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"domicile/admin/auditfile"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

const consoleLinksPath = "/api/v1/console-links"

// staffLogin is an API key that signs staff in.
type staffLogin struct {
	env       *regiontest.AdminEnv
	id, token string
}

func newStaffLogin(env *regiontest.AdminEnv) staffLogin {
	key := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: keysPath, Body: `{"name":"Staff login","rights":["console-links:write","keys:write"],"set":"support"}`,
	})
	return staffLogin{env, key["id"].(string), "Bearer " + key["key"].(string)}
}

func (l staffLogin) linkRequest(name string) regiontest.AdminRequest {
	return regiontest.AdminRequest{Method: "POST", Path: consoleLinksPath, Body: `{"name":"` + name + `","set":"support"}`, Token: l.token}
}

func (l staffLogin) signIn(name string) (cookie string) {
	return l.env.OpenConsoleLink(l.env.MustDo(http.StatusCreated, l.linkRequest(name)))
}

func (l staffLogin) revoke(name string) int {
	return regiontest.FetchJSON[api.RevokedConsoleLinks](l.env, regiontest.AdminRequest{
		Method: "DELETE", Path: consoleLinksPath + "?name=" + name, Token: l.token,
	}).Revoked
}

func isSignedIn(env *regiontest.AdminEnv, cookie string) bool {
	return env.Do(regiontest.AdminRequest{Method: "GET", Path: regiontest.OrganizationsPath, LinkCookie: cookie}).Status == http.StatusOK
}

func TestNamedLink_isRevokedByNameOrWithItsKey(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	login, other := newStaffLogin(env), newStaffLogin(env)
	cookies := []string{login.signIn("ann"), login.signIn("bob"), other.signIn("ann"), env.SignInAsOperator()}
	want := func(step string, revoked, wantRevoked int, signedIn ...bool) {
		t.Helper()
		for i, cookie := range cookies {
			if isSignedIn(env, cookie) != signedIn[i] || revoked != wantRevoked {
				t.Errorf("%s: revoked %d, want %d; browser %d should be signed in: %t", step, revoked, wantRevoked, i, signedIn[i])
			}
		}
	}
	want("another name", login.revoke("an"), 0, true, true, true, true)
	want("a key's own link", login.revoke("Ann"), 1, false, true, true, true)
	want("again", login.revoke("ann"), 0, false, true, true, true)

	unopened := regiontest.LinkPath(t, env.MustDo(http.StatusCreated, login.linkRequest("cy")))
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: keysPath + "/" + login.id})
	if got := env.Do(regiontest.AdminRequest{Method: "GET", Path: unopened, Token: "-"}); got.Status != http.StatusNotFound {
		t.Errorf("a link of the revoked key: status %d", got.Status)
	}
	operator := staffLogin{env: env}
	want("the key", operator.revoke("Console+in+a+browser"), 0, false, false, true, true)
	want("the operator", operator.revoke("ann"), 1, false, false, false, true)
	env.WantProblem(regiontest.AdminRequest{Method: "DELETE", Path: consoleLinksPath}, http.StatusBadRequest, "name")
}

func TestNamedLink_revocationByNameEndsTheKeysThatItCreated(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	login := newStaffLogin(env)
	request := login.linkRequest("ann")
	request.Body = `{"name":"ann","permissions":["keys:write"]}`
	key := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: keysPath, Body: `{"name":"Mine","rights":["keys:read"]}`, Site: "same-origin",
		LinkCookie: env.OpenConsoleLink(env.MustDo(http.StatusCreated, request)),
	})
	use := regiontest.AdminRequest{Method: "GET", Path: keysPath, Token: "Bearer " + key["key"].(string)}
	env.MustDo(http.StatusOK, use)
	login.revoke("ann")
	env.WantProblem(use, http.StatusUnauthorized, "")
}

func TestNamedLink_revocationByNameEndsTheKeysOfALimitedLink(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	keys := env.NewOrgFixture("acme").Path + "/keys"
	key := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: keys, Body: `{"name":"Mine","rights":["keys:read"]}`, Site: "same-origin",
		LinkCookie: env.SignInAsStaff(api.NewConsoleLink{Name: "ann", Permissions: []string{"keys:write"}, Organizations: []string{"acme"}}),
	})
	use := regiontest.AdminRequest{Method: "GET", Path: keys, Token: "Bearer " + key["key"].(string)}
	env.MustDo(http.StatusOK, use)
	staffLogin{env: env}.revoke("ann")
	env.WantProblem(use, http.StatusUnauthorized, "")
}

func TestNamedLink_rejectsInvalidRequests(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	for body, field := range map[string]string{
		`{"name":"ann@example.com"}`:                    "name",
		`{"name":"` + strings.Repeat("a", 201) + `"}`:   "name",
		`{"set":"admin"}`:                               "set",
		`{"permissions":[]}`:                            "permissions",
		`{"permissions":["people:reed"]}`:               "permissions",
		`{"organizations":[]}`:                          "organizations",
		`{"set":"support","organizations":["nowhere"]}`: "organizations",
		`{"organizations":["acme"]}`:                    "permissions",
		`{"lifetime":60}`:                               "permissions",
		`{"name":"ann"}`:                                "permissions",
		`{"lifetime":59}`:                               "lifetime",
		`{"lifetime":-1}`:                               "lifetime",
		`{"lifetime":43201}`:                            "lifetime",
		`{"rights":["people:read"]}`:                    "rights",
		`{"name":`:                                      "",
	} {
		env.WantProblem(regiontest.AdminRequest{Method: "POST", Path: consoleLinksPath, Body: body}, http.StatusBadRequest, field)
	}
}

func TestNamedLink_hasALimitThatLeavesRoomForTheOperator(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	login := newStaffLogin(env)
	var created atomic.Int32
	var wg sync.WaitGroup
	for worker := range 4 {
		wg.Go(func() {
			for range directory.MaxKeys/4 + 2 {
				if env.Do(login.linkRequest(fmt.Sprint("staff-", worker))).Status == http.StatusCreated {
					created.Add(1)
				}
			}
		})
	}
	if wg.Wait(); created.Load() != directory.MaxKeys {
		t.Errorf("%d links were created, want %d", created.Load(), directory.MaxKeys)
	}
	if !isSignedIn(env, env.SignInAsOperator()) {
		t.Error("the operator cannot open the console")
	}
	for worker := range 4 {
		login.revoke(fmt.Sprint("staff-", worker))
	}
	login.signIn("ann")
}

func TestNamedLink_keepsItsNameInTheAuditLog(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	f := env.NewOrgFixture("acme")
	user := f.CreateResource("/users", `{"email":"bo@acme.example"}`)
	cookie := env.SignInAsStaff(api.NewConsoleLink{Name: "=ann<b>", Permissions: []string{"people:write"}})
	env.MustDo(http.StatusOK, regiontest.AdminRequest{
		Method: "PATCH", Path: f.Path + "/users/" + user, Body: `{"display_name":"Bo"}`, LinkCookie: cookie, Site: "same-origin",
	})
	get := func(path string) string {
		return env.Do(regiontest.AdminRequest{Method: "GET", Path: path, Session: f.Owner}).Body
	}
	regiontest.WantTexts(t, env.Do(regiontest.AdminRequest{Method: "GET", Path: "/region/audit", LinkCookie: env.SignInAsOperator()}).Body,
		"=ann<b> (operator)", "!setup link")
	regiontest.WantTexts(t, env.Do(regiontest.AdminRequest{Method: "GET", Path: "/api/v1/residency.txt"}).Body, "=ann<b>", "console link")

	staffLogin{env: env}.revoke("%3Dann%3Cb%3E")
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/users/" + user})
	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: f.Path + "/deleted-users/" + user})

	rows := regiontest.FetchJSON[api.Audit](env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/audit?search=%3Dann"}).Rows
	if len(rows) != 1 || rows[0].OperatorName != "=ann<b>" || !strings.HasPrefix(rows[0].Actor, "key:") {
		t.Errorf("the entries are %+v", rows)
	}
	regiontest.WantTexts(t, get(f.Path+"/audit.csv"), ",operator_name,mentions\r\n", ",'=ann<b>,")
	if page := get("/console/acme/audit"); !strings.Contains(page, "=ann&lt;b&gt; (operator)") {
		t.Errorf("the page lacks the escaped name:\n%s", page)
	}
	file := get(f.Path + "/audit.jsonl")
	regiontest.WantTexts(t, file, `"operator_name":"=ann`)
	withoutSignature := file[:strings.LastIndex(strings.TrimSpace(file), "\n")]
	if _, err := auditfile.NewReader(strings.NewReader(withoutSignature)).Verify(); err != nil {
		t.Error(err)
	}
}

func TestNewPermissions_areImpliedByNoOther(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	domain := env.NewOrgFixture("acme").Path + "/domains/acme.example"
	for permission, request := range map[string]regiontest.AdminRequest{
		"console-links:write": {Path: consoleLinksPath, Body: `{"name":"ann","permissions":["people:read"]}`},
		"subdomains:write":    {Path: domain + "/subdomains", Body: `{"names":["uk.acme.example"]}`},
		"domain-moves:write":  {Path: domain + "/move-users", Body: `{"to":"other.example","dry_run":true}`},
	} {
		others := slices.DeleteFunc(slices.Clone(api.Permissions), func(p string) bool { return p == permission })
		request.Method, request.Token = "POST", env.CreateAPIKeyAuthHeader(`"rights":["`+strings.Join(others, `","`)+`"]`)
		if got := env.Do(request); got.Status != http.StatusForbidden || !strings.Contains(got.Body, permission) {
			t.Errorf("without %s: %d %s", permission, got.Status, got.Body)
		}
		env.WantProblem(regiontest.AdminRequest{
			Method: "POST", Path: keysPath, Body: `{"name":"More","rights":["` + permission + `"]}`, Token: request.Token,
		}, http.StatusForbidden, "")
		request.Token = env.CreateAPIKeyAuthHeader(`"rights":["people:read","` + permission + `"]`)
		if got := env.Do(request); got.Status == http.StatusForbidden {
			t.Errorf("with %s: %s", permission, got.Body)
		}
	}
}

func TestPermissionSets_allowOnlyReadingAndEndingSessions(t *testing.T) {
	for set, permissions := range api.PermissionSets {
		staff := api.Caller{Authority: api.Operator, Permissions: permissions}
		for _, permission := range api.Permissions {
			subject, action, _ := strings.Cut(permission, ":")
			isExcluded := slices.Contains([]string{"region", "backups", "access-report", "received-values"}, subject)
			want := action == "read" && !isExcluded || set == api.SetSupport && permission == "sessions:write"
			if staff.HasScope(permission) != want {
				t.Errorf("the set %s should have %s: %t", set, permission, want)
			}
		}
	}
}
