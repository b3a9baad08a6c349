package console_test

import (
	"net/http"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func listApplications(env *regiontest.AdminEnv) []api.Application {
	return regiontest.FetchJSON[api.Applications](env, regiontest.AdminRequest{Method: "GET", Path: "/api/v1/applications"}).Applications
}

func TestNewApplication_kindSelectsFirstSettings(t *testing.T) {
	t.Parallel()
	type settings struct{ public, refresh, confirm, agents, documents bool }
	env := regiontest.NewAdminEnv(t)
	operator := env.SignInAsOperator()
	for kind, want := range map[string]settings{
		"web":         {refresh: true},
		"single-page": {public: true, refresh: true},
		"native":      {public: true, refresh: true, confirm: true},
		"agent":       {public: true, agents: true, documents: true},
	} {
		page := env.Do(regiontest.AdminRequest{Method: "GET", Path: "/region/applications", LinkCookie: operator})
		form := regiontest.WithFormValues(regiontest.DefaultFormValues(t, page, "create"),
			"kind", kind, "name", kind, "redirect_uris", "https://app.example/callback", "client_documents", agentDocument)
		created := env.PostFormWithLinkCookie("/region/applications", operator, form.Encode())
		var got settings
		for _, a := range listApplications(env) {
			if a.Name == kind {
				got = settings{a.Public, a.RefreshTokens, a.RequireConfirmation, a.AgentGrants, len(a.ClientDocuments) > 0}
				if !a.BindAPIs {
					t.Errorf("%s lacks bind_apis", kind)
				}
				regiontest.WantMainText(t, created, a.ID, a.Issuer+"/.well-known/openid-configuration")
			}
		}
		if got != want || strings.Contains(created.Body, "shown only once") == want.public ||
			strings.Contains(created.Body, "only the APIs that list") != want.agents {
			t.Errorf("%s has %+v, want %+v\n%s", kind, got, want, regiontest.MainText(created))
		}
	}
}

func TestNewApplication_needsAKind(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAdminEnv(t)
	got := env.PostFormWithLinkCookie("/region/applications", env.SignInAsOperator(),
		"do=create&name=Shop&redirect_uris=https://app.example/callback&refresh_tokens=false")
	if all := listApplications(env); got.Status != http.StatusBadRequest || len(all) != 0 {
		t.Errorf("status %d and the applications %+v, want 400 and none", got.Status, all)
	}
}

func TestApplicationForms_reportAllErrorsAtOnce(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAdminEnv(t)
	operator := env.SignInAsOperator()
	wantErrors := func(path string, count int, fields ...string) {
		t.Helper()
		got := env.PostFormWithLinkCookie(path, operator, fields...)
		if got.Status != http.StatusBadRequest || strings.Count(got.Body, `class="fault"`) != count {
			t.Errorf("%q: status %d, want %d errors\n%s", fields, got.Status, count, regiontest.MainText(got))
		}
	}
	for _, uri := range []string{"", "http://app.example/", "not+a+URI"} {
		wantErrors("/region/applications", 2, "do=create", "kind=web", "name=", "redirect_uris="+uri)
	}
	// Without the field that cannot be parsed, this form would be valid.
	wantErrors("/region/applications", 1, "do=create", "kind=agent", "name=Agent", "redirect_uris=not+a+URI", "client_documents="+agentDocument)
	if all := listApplications(env); len(all) > 0 {
		t.Fatalf("a rejected form created %+v", all)
	}

	env.PostFormWithLinkCookie("/region/applications", operator, "do=create", "kind=web", "name=Shop", "redirect_uris=https://shop.example/")
	path := "/region/applications/" + listApplications(env)[0].ID
	wantErrors(path, 6, "do=save", "name=", "redirect_uris=http://a.example/%0Ahttp://b.example/", "initiate_login_uri=not+a+URI",
		"organizations=nobody", "identity_assertions=true")
	wantErrors(path, 1, "do=save", "name=Store", "initiate_login_uri=not+a+URI")
	if a := listApplications(env)[0]; a.Name != "Shop" {
		t.Errorf("a rejected form saved %+v", a)
	}
}
