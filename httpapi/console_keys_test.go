package httpapi_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

func TestConsole_keepsRejectedTextInFieldThatStartedEmpty(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	const typed = "department\r\nno such <attribute>\r\ntitle"
	form := withFormValues(defaultFormValues(t, f.openPage("/keys"), "create"), "name", "CI", "attributes", typed)
	form.Set("rights", "people:read")
	got := f.submitAsOwner("/keys", form)
	if got.status != http.StatusBadRequest || !strings.Contains(got.body, `aria-invalid="true"`) {
		t.Fatalf("status %d\n%s", got.status, got.body)
	}
	if kept := defaultFormValues(t, got, "create").Get("attributes"); kept != typed {
		t.Errorf("the field has %q, want %q", kept, typed)
	}
}

func TestConsole_managesSCIMTokensOnAPIKeysPage(t *testing.T) {
	t.Parallel()
	env := newAdminEnv(t)
	f := env.newOrgFixture("acme")
	form := withFormValues(defaultFormValues(t, f.openPage("/keys"), "create-token"), "name", "Provisioning")
	token := regexp.MustCompile(`dom_us_\w{49}`).FindString(f.submitAsOwner("/keys", form).body)
	listUsers := adminRequest{method: "GET", path: "/scim/v2/" + string(f.id) + "/Users", token: "Bearer " + token}
	env.mustDo(http.StatusOK, listUsers)

	rowPattern := regexp.MustCompile(`(?s)<strong>Provisioning</strong>.*?name="id" value="([^"]+)"`)
	row := rowPattern.FindStringSubmatch(f.openPage("/keys").body)
	if row == nil {
		t.Fatal("the page does not list the token")
	}
	f.submitAsOwner("/keys", url.Values{"do": {"revoke-token"}, "id": {row[1]}, "sure": {"true"}})
	env.mustDo(http.StatusUnauthorized, listUsers)
	wantMainText(t, f.openPage("/audit"), "revoked the SCIM token Provisioning")
}

func TestDirectorySyncPage_showsUnresolvedFailures(t *testing.T) {
	t.Parallel()
	f := newAdminEnv(t).newOrgFixture("acme")
	wantTexts(t, f.openPage("/directory-sync").body, "!from the last 24 hours")
	f.logSyncFailure("", "carla", "the user name is taken")
	wantTexts(t, f.openPage("/directory-sync").body,
		"1 sync problem from the last 24 hours is unresolved.", "sync-log?outcome=failed")
}
