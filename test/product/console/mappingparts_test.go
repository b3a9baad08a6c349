package console_test

import (
	"net/http"
	"reflect"
	"testing"

	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func readMappings(f *regiontest.OrgFixture) api.AccessFields {
	return regiontest.FetchJSON[api.Access](f.Env, regiontest.AdminRequest{Method: "GET", Path: f.Path + "/access"}).AccessFields
}

func TestMappingPages_keepWhatTheyDoNotShow(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	putSCIMGroup(f, "Legal")
	putSCIMGroup(f, "Sales")
	f.CreateResource("/teams", `{"name":"Crew"}`)
	for _, mode := range []string{"auto", "manual"} {
		fields := `"mode":"` + mode + `","waiting":true,"owner_by_group":true,"guard":{"people":7,"percent":8,"window":900},
			"auto":{"default_role":"administrator","team_role":"administrator","filter":["a*","s*"],"roles":[{"group":"Legal","role":"owner"}]},
			"manual":{"default_role":"administrator","roles":[{"group":"Sales","role":"administrator"}],
				"teams":[{"group":"Legal","team":"Crew","role":"administrator"},{"group":"Sales","team":"Crew"}]}`
		preview := regiontest.FetchJSON[api.AccessPreview](f.Env,
			regiontest.AdminRequest{Method: "POST", Path: f.Path + "/access/preview", Body: "{" + fields + "}"})
		f.Env.MustDo(http.StatusOK, regiontest.AdminRequest{
			Method: "PUT", Path: f.Path + "/access", Body: `{"confirm":"administrator","preview":"` + preview.Digest + `",` + fields + "}",
		})
		want := readMappings(f)
		for _, path := range []string{"/rules", "/rules?tab=teams", "/rules/settings"} {
			review := f.SubmitAsOwner(path, regiontest.DefaultFormValues(t, f.OpenPage(path), "review"))
			regiontest.WantMainText(t, f.SubmitAsOwner("/rules/review", regiontest.DefaultFormValues(t, review, "apply")),
				"Mode and safeguards", "!Apply changes")
			if got := readMappings(f); !reflect.DeepEqual(got, want) {
				t.Errorf("%s in %s mode saved\n%+v\nwant\n%+v", path, mode, got, want)
			}
		}
	}
	regiontest.WantMainText(t, f.OpenPage("/rules"), "!Map the groups of your identity provider", "!Put group mappings on hold", "!Crew")
	regiontest.WantMainText(t, f.OpenPage("/rules/versions"), "created from groups, on hold", "Restore")
}

func TestMappingPages_applyModeAndMappingsTogether(t *testing.T) {
	t.Parallel()
	f := regiontest.NewAdminEnv(t).NewOrgFixture("acme")
	putSCIMGroup(f, "Sales")
	f.CreateResource("/teams", `{"name":"Crew"}`)
	submit := func(page regiontest.Reply, do, path string, fields ...string) regiontest.Reply {
		t.Helper()
		form := regiontest.DefaultFormValues(t, page, "review")
		for i := 0; i < len(fields); i += 2 {
			form[fields[i]][0] = fields[i+1]
		}
		return f.SubmitAsOwner(path, regiontest.WithFormValues(form, "do", do))
	}
	regiontest.WantTexts(t, f.OpenPage("/rules").Body, `value="edit" formaction="/console/acme/rules?tab=teams"`)
	teams := submit(f.OpenPage("/rules/settings"), "edit", "/rules?tab=teams", "mode", "manual")
	regiontest.WantTexts(t, teams.Body, `value="edit" formaction="/console/acme/rules"`, `value="edit" formaction="/console/acme/rules/settings"`)
	roles := submit(teams, "edit", "/rules", "manual.teams.team", "Crew")
	review := submit(roles, "review", "/rules", "manual.roles.role", "administrator")
	if got := readMappings(f); got.Mode == "manual" {
		t.Fatalf("the draft was applied before its review: %+v", got)
	}
	f.SubmitAsOwner("/rules/review", regiontest.DefaultFormValues(t, review, "apply"))
	if got := readMappings(f); got.Mode != "manual" || len(got.Manual.Teams) != 1 || len(got.Manual.Roles) != 1 {
		t.Errorf("the mappings are %+v", got)
	}
	// A link would leave the page without the draft.
	regiontest.WantMainText(t, f.OpenPage("/rules"), "Previous versions")
	regiontest.WantMainText(t, submit(f.OpenPage("/rules/settings"), "edit", "/rules", "mode", "auto"), "!Previous versions")
}
