package httpapi_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// The sign-in log supports every filter, and only authorized callers may read it.
func TestSignInLog_appliesFiltersAndChecksPermissions(t *testing.T) {
	env := newAdminEnv(t)
	// Each organization has three sessions, one each for the root user, a break-glass account and an invited user.
	f, other := env.newOrgFixture("acme"), env.newOrgFixture("other")
	f.propose(&command.RecordRefusals{Rows: []directory.SignIn{
		{
			At: directory.Time(time.Now().UnixMicro()), Method: directory.SignInProvider, Reason: "not_provisioned",
			Reference: "4F2A9C01", More: 2,
			Connection: directory.ConnectionID(f.params["connection"]), Agent: "Firefox on Linux", Address: "192.0.2.7",
		},
		{Method: directory.SignInLocal, Reason: "code_wrong", User: directory.ResourceID(f.params["user"])},
	}})
	list := func(query string) (rows []map[string]any) {
		t.Helper()
		for _, row := range env.mustDo(http.StatusOK, adminRequest{
			method: "GET", path: f.path + "/sign-ins" + query, session: f.owner,
		})["sign_ins"].([]any) {
			rows = append(rows, row.(map[string]any))
		}
		return rows
	}
	all := list("")
	successful := len(all) - 2
	newest := all[1] // rows from the same command are listed in reverse order
	delete(newest, "id")
	at := newest["at"]
	delete(newest, "at")
	if want := map[string]any{
		"way": "provider", "outcome": "refused", "reason": "not_provisioned", "exact_reason": "not_provisioned",
		"reference": "4F2A9C01", "more": 2.0,
		"connection": f.params["connection"], "linked": false, "agent": "Firefox on Linux", "address": "192.0.2.7",
	}; !equalJSON(newest, want) {
		t.Errorf("row %v, want %v", newest, want)
	}
	if parsed, err := time.Parse(time.RFC3339, at.(string)); err != nil || time.Since(parsed) > time.Hour {
		t.Errorf("at %v: %v", at, err)
	}
	for query, want := range map[string]int{
		"?outcome=refused": 2, "?outcome=signed_in": successful, "?reference=4f2a9c01": 1, "?reference=nothing": 0,
		"?user=nobody": 0,
		"?outcome=refused&user=" + f.params["user"]: 1, "?user=help%40acme.example": 1,
	} {
		if got := len(list(query)); got != want {
			t.Errorf("%s: %d rows, want %d", query, got, want)
		}
	}
	breakGlassRow := list("?user=help%40acme.example")[0]
	if breakGlassRow["way"] != "break_glass" || breakGlassRow["email"] != "help@acme.example" ||
		breakGlassRow["session"] == "" || breakGlassRow["outcome"] != "signed_in" {
		t.Errorf("break glass %v", breakGlassRow)
	}
	paged := make(map[any]bool)
	for token := ""; ; {
		page := env.mustDo(http.StatusOK, adminRequest{
			method: "GET", path: f.path + "/sign-ins?page_size=1&page_token=" + url.QueryEscape(token), session: f.owner,
		})
		for _, row := range page["sign_ins"].([]any) {
			paged[row.(map[string]any)["id"]] = true
		}
		next, more := page["next_page_token"].(string)
		if token = next; !more {
			break
		}
	}
	if len(paged) != len(all) {
		t.Errorf("got %d rows with page size 1, but %d in a single page", len(paged), len(all))
	}
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/sign-ins?page_token=AAAA"}, http.StatusBadRequest,
		"page_token")
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/sign-ins?page_size=201"}, http.StatusBadRequest, "page_size")
	env.wantProblem(adminRequest{method: "GET", path: f.path + "/sign-ins?outcome=late"}, http.StatusBadRequest, "outcome")
	env.wantProblem(adminRequest{method: "GET", path: organizationsPath + "/nowhere/sign-ins"}, http.StatusNotFound, "")
	for name, session := range map[string]string{
		"break glass": f.breakGlass, "regular user": f.member, "owner of another organization": other.owner,
	} {
		if got := env.do(adminRequest{
			method: "GET", path: f.path + "/sign-ins", session: session,
		}); got.status < http.StatusForbidden || got.status > http.StatusNotFound {
			t.Errorf("%s: status %d", name, got.status)
		}
	}
	if got := env.do(adminRequest{
		method: "GET", path: f.path + "/sign-ins", session: "none",
	}); got.status != http.StatusUnauthorized {
		t.Errorf("invalid session: status %d", got.status)
	}
}
