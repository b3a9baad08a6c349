package api_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

// The sign-in log supports every filter, and only authorized callers may read it.
func TestSignInLog_appliesFiltersAndChecksPermissions(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	// Each organization has three sessions, one each for the root user, a break-glass account and an invited user.
	f, other := env.NewOrgFixture("acme"), env.NewOrgFixture("other")
	f.Propose(&command.RecordRefusals{Rows: []directory.SignIn{
		{
			At: directory.Time(time.Now().UnixMicro()), Method: directory.SignInProvider, Reason: "not_provisioned",
			Reference: "4F2A9C01", More: 2,
			Connection: directory.ConnectionID(f.Params["connection"]), Agent: "Firefox on Linux", Address: "192.0.2.7",
		},
		{Method: directory.SignInLocal, Reason: "code_wrong", User: directory.ResourceID(f.Params["user"])},
	}})
	list := func(query string) (rows []map[string]any) {
		t.Helper()
		for _, row := range env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: f.Path + "/sign-ins" + query, Session: f.Owner,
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
		"connection": f.Params["connection"], "linked": false, "agent": "Firefox on Linux", "address": "192.0.2.7",
	}; !regiontest.EqualJSON(newest, want) {
		t.Errorf("row %v, want %v", newest, want)
	}
	if parsed, err := time.Parse(time.RFC3339, at.(string)); err != nil || time.Since(parsed) > time.Hour {
		t.Errorf("at %v: %v", at, err)
	}
	for query, want := range map[string]int{
		"?outcome=refused": 2, "?outcome=signed_in": successful, "?reference=4f2a9c01": 1, "?reference=nothing": 0,
		"?user=nobody": 0,
		"?outcome=refused&user=" + f.Params["user"]: 1, "?user=help%40acme.example": 1,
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
		page := env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "GET", Path: f.Path + "/sign-ins?page_size=1&page_token=" + url.QueryEscape(token), Session: f.Owner,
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
	env.WantProblem(regiontest.AdminRequest{Method: "GET", Path: f.Path + "/sign-ins?page_token=AAAA"}, http.StatusBadRequest,
		"page_token")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/sign-ins?page_size=201",
	}, http.StatusBadRequest, "page_size")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/sign-ins?outcome=late",
	}, http.StatusBadRequest, "outcome")
	env.WantProblem(regiontest.AdminRequest{
		Method: "GET", Path: regiontest.OrganizationsPath + "/nowhere/sign-ins",
	}, http.StatusNotFound, "")
	for name, session := range map[string]string{
		"break glass": f.BreakGlass, "regular user": f.Member, "owner of another organization": other.Owner,
	} {
		if got := env.Do(regiontest.AdminRequest{
			Method: "GET", Path: f.Path + "/sign-ins", Session: session,
		}); got.Status < http.StatusForbidden || got.Status > http.StatusNotFound {
			t.Errorf("%s: status %d", name, got.Status)
		}
	}
	if got := env.Do(regiontest.AdminRequest{
		Method: "GET", Path: f.Path + "/sign-ins", Session: "none",
	}); got.Status != http.StatusUnauthorized {
		t.Errorf("invalid session: status %d", got.Status)
	}
}
