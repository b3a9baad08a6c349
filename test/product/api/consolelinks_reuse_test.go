package api_test

import (
	"net/http"
	"slices"
	"testing"

	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func TestNamedLink_followsItsOrganizationAndNotTheSlug(t *testing.T) {
	env := regiontest.NewAdminEnv(t)
	env.EnableBackups()
	path := func(name string) string { return regiontest.OrganizationsPath + "/" + name }
	first := env.MustDo(http.StatusCreated, regiontest.AdminRequest{
		Method: "POST", Path: regiontest.OrganizationsPath, Body: `{"slug":"acme","name":"First"}`,
	})["id"].(string)
	all := slices.DeleteFunc(slices.Clone(api.Permissions), func(p string) bool { return p == api.PermissionConsoleLinks })
	cookie := env.SignInAsStaff(api.NewConsoleLink{Name: "ann", Permissions: all, Organizations: []string{"acme"}})
	want := func(status int, method, path, body string) {
		t.Helper()
		got := env.Do(regiontest.AdminRequest{Method: method, Path: path, Body: body, LinkCookie: cookie, Site: "same-origin"})
		if got.Status != status {
			t.Errorf("%s %s: got %d %s, want %d", method, path, got.Status, got.Body, status)
		}
	}
	want(http.StatusOK, "GET", "/console/acme/keys", "")

	env.MustDo(http.StatusNoContent, regiontest.AdminRequest{Method: "DELETE", Path: path(first)})
	const file = `{"organization":{"known_as":"acme","new":{"slug":"acme","name":"Second"}}}`
	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "POST", Path: "/api/v1/imports", Body: file})
	view, _ := env.Ledger.View(t.Context(), state.Confirmed())
	second, ok := view.OrganizationBySlug("acme")
	if !ok {
		t.Fatal("the import has not reused the slug")
	}
	backup := regiontest.ParseBackupName(t, env.Do(regiontest.CreateBackupRequest))
	want(http.StatusNotFound, "GET", "/console/acme/keys", "")
	want(http.StatusNotFound, "GET", path(string(second.Record().ID))+"/users", "")
	want(http.StatusNotFound, "POST", path("acme")+"/recovery", `{"backup":"`+backup+`"}`)
	want(http.StatusForbidden, "POST", "/api/v1/imports", file)

	env.MustDo(http.StatusOK, regiontest.AdminRequest{Method: "POST", Path: path(first) + "/recovery", Body: `{}`})
	want(http.StatusOK, "GET", "/console/acme-restored/keys", "")
	want(http.StatusNotFound, "GET", "/console/acme/keys", "")
}
