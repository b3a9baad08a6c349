package httpapi_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"
)

// editCase describes a console form that edits an existing resource.
type editCase struct {
	page             string // path of the page, relative to the organization's console
	action           string
	hiddenFields     []string // name-value pairs that identify the form if several forms have the same button
	field            string
	input            string
	path             string // API path of the same resource
	conflictingPatch string // another user's change to the same field
	unrelatedPatch   string // another user's change to a different field
}

func newEditCases(f *orgFixture) []editCase {
	userID := f.createResource("/users", `{"email":"bob@acme.example","display_name":"Bob"}`)
	hook := f.createResource("/webhooks", `{"name":"Hook","url":"https://app.example/events","types":["user."]}`)
	return []editCase{
		{"/settings", "save", nil, "name", "Mine", f.path, `{"name":"Theirs"}`, `{"phone":{"may_change":true}}`},
		{
			"/settings", "save", nil, "sign_in.session_idle", "28800", f.path, `{"sign_in":{"session_idle":3600}}`,
			`{"sign_in":{"session_lifetime":3600}}`,
		},
		{
			"/settings", "save", nil, "break_glass", "mine@acme.example", f.path,
			`{"break_glass":["theirs@acme.example"]}`, `{"scim_token_mode":"single"}`,
		},
		{
			"/teams/" + f.params["team"], "rename", nil, "name", "Mine", f.path + "/teams/" + f.params["team"],
			`{"name":"Theirs"}`, `{}`,
		},
		{
			"/people/" + userID, "save", nil, "display_name", "Mine", f.path + "/users/" + userID,
			`{"display_name":"Theirs"}`, `{"email":"rob@acme.example"}`,
		},
		{
			"/webhooks/" + hook, "save", nil, "name", "Mine", f.path + "/webhooks/" + hook, `{"name":"Theirs"}`,
			`{"url":"https://other.example/"}`,
		},
	}
}

// Saving an outdated form changes only the fields that the user edited. If another user has changed one of those fields
// in the meantime, the page reports a conflict.
func TestForms_saveOnlyEditedFields(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	fetch := func(x editCase) map[string]any {
		resource := env.mustDo(http.StatusOK, adminRequest{method: "GET", path: x.path})
		delete(resource, "updated_at")
		return resource
	}
	for _, x := range newEditCases(f) {
		page := f.openPage(x.page)
		form := defaultFormValues(t, page, x.action, x.hiddenFields...)
		before := fetch(x)
		if got := f.submitAsOwner(x.page, form); got.status != http.StatusOK {
			t.Errorf("%s, %s: unedited: %d\n%s", x.page, x.field, got.status, got.body)
		}
		if after := fetch(x); !reflect.DeepEqual(after, before) {
			t.Errorf("%s: submitting an unedited form changed\n%v to\n%v", x.page, before, after)
		}

		env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: x.path, body: x.unrelatedPatch})
		changed := fetch(x)
		if got := f.submitAsOwner(x.page, withFormValues(form, x.field, x.input)); got.status != http.StatusOK {
			t.Errorf("%s, %s: after a concurrent change to another field: %d\n%s", x.page, x.field, got.status, got.body)
		}
		var others map[string]any
		_ = json.Unmarshal([]byte(x.unrelatedPatch), &others)
		for name := range others {
			if after := fetch(x); !reflect.DeepEqual(after[name], changed[name]) && !strings.HasPrefix(x.field, name+".") {
				t.Errorf("%s: %s changed from %v to %v", x.page, name, changed[name], after[name])
			}
		}
		if text, _ := json.Marshal(fetch(x)); !strings.Contains(string(text), x.input) {
			t.Errorf("%s: %s not found in %s", x.page, x.input, text)
		}

		form = withFormValues(defaultFormValues(t, f.openPage(x.page), x.action, x.hiddenFields...), x.field, "")
		env.mustDo(http.StatusOK, adminRequest{method: "PATCH", path: x.path, body: x.conflictingPatch})
		form[x.field] = []string{strings.Replace(x.input, "ine", "y own", 1)}
		if x.field == "sign_in.session_idle" {
			form[x.field] = []string{"86400"}
		}
		got := f.submitAsOwner(x.page, form)
		if got.status != http.StatusConflict || !strings.Contains(got.body, "changed this value to “") {
			t.Errorf("%s, %s: after a concurrent change to the same field: %d\n%s", x.page, x.field, got.status, got.body)
			continue
		}
		if redisplayed := defaultFormValues(t, got, x.action,
			x.hiddenFields...); redisplayed.Get(x.field) != form.Get(x.field) {
			t.Errorf("%s, %s: the redisplayed form has %q, want %q", x.page, x.field, redisplayed.Get(x.field),
				form.Get(x.field))
		} else if retry := f.submitAsOwner(x.page, redisplayed); retry.status != http.StatusOK && x.field != "break_glass" {
			t.Errorf("%s, %s: resubmitting the form: %d\n%s", x.page, x.field, retry.status, retry.body)
		}
	}
}

// A rejected form is shown again with all of the user's input, for every type of field. The error appears next to the
// invalid field.
func TestForms_keepInputAfterError(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	form := withFormValues(defaultFormValues(t, f.openPage("/keys"), "link"), "name", "Kim & \"Co\"", "expires_at",
		"2001-01-01")
	form["steps"] = []string{"domains"}
	got := f.submitAsOwner("/keys", form)
	redisplayed := defaultFormValues(t, got, "link")
	if got.status != http.StatusBadRequest || !reflect.DeepEqual(redisplayed["steps"], []string{"domains"}) ||
		redisplayed.Get("name") != form.Get("name") || redisplayed.Get("expires_at") != "2001-01-01" {
		t.Errorf("%d with %v\n%s", got.status, redisplayed, got.body)
	}
	for _, text := range []string{
		`<a href="#until">`, `aria-invalid="true"`, `aria-describedby="fault-1"`, `autofocus`,
		`<span class="fault" id="fault-1">`,
	} {
		if strings.Count(got.body, text) != 1 {
			t.Errorf("%q appears %d times, want once\n%s", text, strings.Count(got.body, text), got.body)
		}
	}
	if other := defaultFormValues(t, got, "create"); other.Get("expires_at") != "" || other.Get("name") != "" {
		t.Errorf("another form on the page was filled with %v", other)
	}
}

// If group mappings are edited in two tabs, the second tab must not overwrite mappings that were added in the first.
// This holds even if those mappings do not affect any user yet. Submitting an outdated review page must not overwrite
// them either.
func TestMappingsForm_detectsConcurrentEdits(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	f.putSCIMGroup("Sales")
	f.putSCIMGroup("Support")
	teamID := f.createResource("/teams", `{"name":"Crew"}`)
	activeMappings := func() string {
		t.Helper()
		return env.do(adminRequest{method: "GET", path: f.path + "/access"}).body
	}
	page := f.openPage("/rules")
	tab := func(group string) url.Values {
		form := defaultFormValues(t, page, "review")
		form["manual.teams.group"][0], form["manual.teams.team"][0] = group, teamID
		form.Set("mode", "manual")
		return form
	}
	apply := func(review reply) reply {
		return f.submitAsOwner("/rules/review", defaultFormValues(t, review, "apply"))
	}

	first := tab("Sales")
	second := tab("Support")
	old := f.submitAsOwner("/rules", tab("Support"))
	if got := apply(f.submitAsOwner("/rules", first)); got.status != http.StatusOK ||
		!strings.Contains(activeMappings(), "Sales") {
		t.Fatalf("the first tab: %d\n%s", got.status, got.body)
	}
	got := f.submitAsOwner("/rules", second)
	if got.status != http.StatusConflict || !strings.Contains(got.body, "changed the mappings while you were editing") {
		t.Fatalf("the second tab: %d\n%s", got.status, got.body)
	}
	if got := apply(old); got.status != http.StatusConflict || strings.Contains(activeMappings(), "Support") {
		t.Fatalf("applying an outdated review: %d\n%s", got.status, got.body)
	}
	merged := defaultFormValues(t, got, "review")
	merged.Set("guard.people", "50")
	if got := apply(f.submitAsOwner("/rules", merged)); got.status != http.StatusOK ||
		!strings.Contains(activeMappings(), "Sales") || !strings.Contains(activeMappings(), "Support") {
		t.Errorf("applying the merged mappings: %d, active mappings are %s", got.status, activeMappings())
	}
	var mappings map[string]any
	_ = json.Unmarshal([]byte(activeMappings()), &mappings)
	for _, name := range []string{"actor", "updated_at"} {
		delete(mappings, name)
	}
	mappings["version"] = 1
	body, _ := json.Marshal(mappings)
	if got := env.do(adminRequest{
		method: "PUT", path: f.path + "/access", body: string(body),
	}); got.status != http.StatusPreconditionFailed {
		t.Errorf("API request with an outdated version: %d\n%s", got.status, got.body)
	}
}

// A single Save button stores every field on the settings page. If the user makes single sign-on mandatory, a
// confirmation page is shown first. Going back from that page keeps the input.
func TestSettingsForm_savesAllFieldsAfterConfirmation(t *testing.T) {
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	form := withFormValues(defaultFormValues(t, f.openPage("/settings"), "save"), "name", "Acme & Co", "break_glass",
		"new@acme.example", "scim_principal", "Entra")
	form["sign_in.require_sso"] = append(form["sign_in.require_sso"], "true")
	confirmation := f.submitAsOwner("/settings", form)
	back := defaultFormValues(t, confirmation, "save")
	back.Del("do")
	back.Set("back", "save")
	if got := defaultFormValues(t, f.submitAsOwner("/settings", back), "save"); got.Get("name") != "Acme & Co" ||
		got.Get("scim_principal") != "Entra" || len(got["sign_in.require_sso"]) != 2 {
		t.Errorf("after going back from the confirmation page, the form has %v", got)
	}
	if got := f.submitAsOwner("/settings", defaultFormValues(t, confirmation, "save")); got.status != http.StatusOK {
		t.Errorf("%d\n%s", got.status, got.body)
	}
	saved := env.do(adminRequest{method: "GET", path: f.path}).body
	for _, text := range []string{`"require_sso":true`, "new@acme.example", "Entra", `Acme \u0026 Co`} {
		if !strings.Contains(saved, text) {
			t.Errorf("%s not found in %s", text, saved)
		}
	}
}
