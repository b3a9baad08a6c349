package httpapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// provisionedOrg is an organization whose users were provisioned through SCIM.
type provisionedOrg struct {
	*scimOrg
	users []string // user IDs
}

func newProvisionedOrg(t *testing.T, userCount int) *provisionedOrg {
	t.Helper()
	s := &provisionedOrg{scimOrg: newSCIMOrg(t)}
	for i := range userCount {
		user := s.mustSCIM(http.StatusCreated, "POST", "/Users",
			fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"p%d@acme.example","active":true}`, i))
		s.users = append(s.users, user["id"].(string))
	}
	return s
}

func (s *provisionedOrg) mustSCIM(status int, method, path, body string) map[string]any {
	s.t.Helper()
	return s.mustDo(status, adminRequest{
		method: method, path: s.base + path, body: body, token: s.token, contentType: "application/scim+json",
	})
}

func groupDocument(name string, userIDs []string) string {
	members := make([]string, len(userIDs))
	for i, id := range userIDs {
		members[i] = `{"value":"` + id + `"}`
	}
	return fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":%q,"members":[%s]}`,
		name, strings.Join(members, ","))
}

func (s *provisionedOrg) createGroup(name string, userIDs []string) string {
	s.t.Helper()
	return s.mustSCIM(http.StatusCreated, "POST", "/Groups", groupDocument(name, userIDs))["id"].(string)
}

// applyMappings previews the group mappings and then applies them.
func (s *provisionedOrg) applyMappings(rules string) {
	s.t.Helper()
	preview := s.mustDo(http.StatusOK,
		adminRequest{method: "POST", path: s.path + "/access/preview", body: rules})["preview"].(string)
	s.mustDo(http.StatusOK, adminRequest{
		method: "PUT", path: s.path + "/access", body: strings.TrimSuffix(rules, "}") + `,"preview":"` + preview + `"}`,
	})
}

func (s *provisionedOrg) userAccess(index int) map[string]any {
	s.t.Helper()
	return s.mustDo(http.StatusOK, adminRequest{method: "GET", path: s.path + "/users/" + s.users[index] + "/access"})
}

func (s *provisionedOrg) listLosses() []any {
	s.t.Helper()
	return s.mustDo(http.StatusOK, adminRequest{method: "GET", path: s.path + "/losses"})["losses"].([]any)
}

// latestLoss returns the path of the most recent loss, and the items that each user lost in it.
func (s *provisionedOrg) latestLoss() (path string, byUser map[string][]map[string]any) {
	s.t.Helper()
	path, byUser = s.path+"/losses/"+s.listLosses()[0].(map[string]any)["id"].(string), make(map[string][]map[string]any)
	for _, user := range s.mustDo(http.StatusOK, adminRequest{method: "GET", path: path + "?page_size=200"})["users"].([]any) {
		user := user.(map[string]any)
		for _, item := range user["lost"].([]any) {
			byUser[user["id"].(string)] = append(byUser[user["id"].(string)], item.(map[string]any))
		}
	}
	return path, byUser
}

// Renaming a group so that it no longer matches the filter is recorded as a loss.
func TestLosses_recordsGroupRenamedOutOfFilter(t *testing.T) {
	s := newProvisionedOrg(t, 20)
	group := s.createGroup("site-a", s.users)
	s.applyMappings(`{"auto":{"filter":["site-*"]}}`)
	if teams := s.userAccess(0)["teams"].([]any); len(teams) != 1 || len(s.listLosses()) != 0 {
		t.Fatalf("teams %v, losses %v", teams, s.listLosses())
	}
	s.mustSCIM(http.StatusOK, "PUT", "/Groups/"+group, groupDocument("Standort A", s.users))
	const why = "the group site-a was renamed to Standort A, which the filter site-* excludes"
	loss := s.listLosses()[0].(map[string]any)
	if loss["people"] != 20.0 || loss["much"] != true || loss["why"] != why {
		t.Errorf("loss %v", loss)
	}
	path, byUser := s.latestLoss()
	item := byUser[s.users[3]][0]
	if item["what"] != "team" || item["name"] != "site-a" || item["why"] != why || item["now"] != "lost" || item["at"] == nil ||
		item["request_id"] == nil || !strings.HasPrefix(item["actor"].(string), "token:") {
		t.Errorf("lost %v", item)
	}
	unmapped := s.userAccess(3)["groups_without_team"].([]any)
	if len(unmapped) != 1 || unmapped[0].(map[string]any)["display_name"] != "Standort A" ||
		unmapped[0].(map[string]any)["filter"] != "site-*" {
		t.Errorf("groups without a team: %v", unmapped)
	}

	s.wantProblem(adminRequest{method: "POST", path: path + "/restore", body: `{"groups":["site-b"]}`},
		http.StatusBadRequest, "groups.0")
	partial := fmt.Sprintf(`{"users":[%q,%q],"groups":["Standort A"]}`, s.users[3], s.users[4])
	for range 2 {
		if got := s.mustDo(http.StatusOK,
			adminRequest{method: "POST", path: path + "/restore", body: partial}); got["restored"] != 2.0 {
			t.Fatalf("restored %v", got)
		}
	}
	if teams := s.userAccess(3)["teams"].([]any); len(teams) != 1 || teams[0].(map[string]any)["name"] != "site-a" ||
		len(s.userAccess(5)["teams"].([]any)) != 0 {
		t.Errorf("teams after a partial restore: %v", teams)
	}
	// the group grants the team again, so the restored memberships are no longer needed
	s.applyMappings(`{"auto":{"filter":["site-*","standort*"]}}`)
	if loss := s.listLosses()[0].(map[string]any); loss["restored"] != 0.0 {
		t.Errorf("%v restored memberships remain in addition to those from the group", loss["restored"])
	}
	s.mustSCIM(http.StatusOK, "PUT", "/Groups/"+group, groupDocument("Standort A", nil))
	if teams := s.userAccess(3)["teams"].([]any); len(teams) != 0 {
		t.Errorf("teams after emptying the group: %v", teams)
	}
}

// Changing the filter or removing a mapping is recorded as a loss, and attributed to the caller who made the change.
func TestLosses_recordsChangedMappings(t *testing.T) {
	s := newProvisionedOrg(t, 3)
	s.createGroup("site-a", s.users[:2])
	s.createGroup("IT", s.users[2:])
	s.applyMappings(`{"auto":{"roles":[{"group":"IT","role":"administrator"}]}}`)
	s.applyMappings(`{"auto":{"filter":["it"]}}`)
	path, byUser := s.latestLoss()
	if item := byUser[s.users[0]][0]; item["why"] != "the filter was changed to it, which excludes the group site-a" ||
		item["actor"] != "operator" {
		t.Errorf("lost %v", item)
	}
	item := byUser[s.users[2]][0]
	if item["what"] != "role" || item["role"] != "administrator" || item["why"] != "the mapping of the group IT was changed" {
		t.Errorf("lost %v", item)
	}
	s.mustDo(http.StatusOK, adminRequest{method: "POST", path: path + "/restore", body: `{"groups":["IT"]}`})
	if s.userAccess(2)["role"] != "administrator" || len(s.userAccess(0)["teams"].([]any)) != 0 {
		t.Error("want only the access lost through the group IT to be restored")
	}
	if got := s.do(adminRequest{method: "DELETE", path: path + "/restore"}); got.status != http.StatusNoContent ||
		s.userAccess(2)["role"] != "member" {
		t.Errorf("ending the restoration: status %d, role %v", got.status, s.userAccess(2)["role"])
	}
	if losses := s.listLosses(); len(losses) != 1 {
		t.Errorf("ending a restoration was recorded as a loss: %v", losses)
	}
}

// The identity provider deletes a group and recreates it without an externalId. The mapping remembers the group's name,
// so a single request can switch it to the new group.
func TestMappings_switchToRecreatedGroup(t *testing.T) {
	s := newProvisionedOrg(t, 2)
	old := s.createGroup("IT", s.users)
	s.applyMappings(`{"auto":{"roles":[{"group":"IT","role":"administrator"}]}}`)
	s.mustSCIM(http.StatusNoContent, "DELETE", "/Groups/"+old, "")
	getMapping := func() map[string]any {
		t.Helper()
		return s.mustDo(http.StatusOK,
			adminRequest{method: "GET", path: s.path + "/access"})["auto"].(map[string]any)["roles"].([]any)[0].(map[string]any)
	}
	if got := getMapping(); got["group_name"] != "IT" || got["group_gone"] != true || got["group_now"] != nil {
		t.Errorf("mapping of the deleted group: %v", got)
	}
	if _, byUser := s.latestLoss(); byUser[s.users[0]][0]["why"] != "the group IT was deleted" {
		t.Errorf("lost %v", byUser)
	}
	takeOver := s.path + "/access/take-over"
	s.wantProblem(adminRequest{method: "POST", path: takeOver, body: `{"groups":["IT"]}`}, http.StatusBadRequest, "groups")
	next := s.createGroup("IT", s.users)
	if got := getMapping(); got["group_now"] != next || s.userAccess(0)["role"] != "member" {
		t.Errorf("mapping of the recreated group: %v", got)
	}
	s.wantProblem(adminRequest{method: "POST", path: takeOver, body: `{"groups":["Sales"]}`}, http.StatusBadRequest, "groups")
	for range 2 {
		s.mustDo(http.StatusOK, adminRequest{method: "POST", path: takeOver, body: `{}`})
		if got := getMapping(); got["group"] != next || got["group_gone"] != nil || s.userAccess(0)["role"] != "administrator" {
			t.Errorf("mapping after switching to the new group: %v", got)
		}
	}
}

// One user is removed from a group on purpose, and later 13 more by accident. Restoring by time brings back only those
// 13.
func TestLosses_restoresOnlySinceGivenTime(t *testing.T) {
	s := newProvisionedOrg(t, 14)
	group := s.createGroup("Staff", s.users)
	s.mustSCIM(http.StatusOK, "PUT", "/Groups/"+group, groupDocument("Staff", s.users[1:]))
	time.Sleep(2 * time.Millisecond)
	s.mustSCIM(http.StatusOK, "PUT", "/Groups/"+group, groupDocument("Staff", nil))
	path, byUser := s.latestLoss()
	first, later := byUser[s.users[0]][0], byUser[s.users[1]][0]
	if first["at"] == later["at"] || first["request_id"] == later["request_id"] ||
		first["why"] != "removed from the group Staff" {
		t.Errorf("on purpose %v, by accident %v", first, later)
	}
	for _, body := range []string{`{"since":"yesterday"}`, `{"groups":"Staff"}`, `{"sinse":"2026-01-01T00:00:00Z"}`} {
		if got := s.do(adminRequest{method: "POST", path: path + "/restore", body: body}); got.status != http.StatusBadRequest {
			t.Errorf("%s: %d", body, got.status)
		}
	}
	got := s.mustDo(http.StatusOK, adminRequest{
		method: "POST", path: path + "/restore", body: fmt.Sprintf(`{"since":%q}`, later["at"]),
	})
	if got["restored"] != 13.0 || len(s.userAccess(0)["teams"].([]any)) != 0 || len(s.userAccess(13)["teams"].([]any)) != 1 {
		t.Errorf("restored %v", got)
	}
}

// The console page of a loss explains what happened, and can restore a single step or selected users.
func TestConsole_explainsAndRestoresLoss(t *testing.T) {
	s := newProvisionedOrg(t, 4)
	staff := s.createGroup("Staff", s.users)
	site := s.createGroup("Site", s.users)
	s.mustSCIM(http.StatusOK, "PUT", "/Groups/"+staff, groupDocument("Staff", s.users[1:]))
	s.mustSCIM(http.StatusNoContent, "DELETE", "/Groups/"+site, "")
	path, _ := s.latestLoss()
	page, cookie := "/console/acme/restore"+path[strings.LastIndex(path, "/"):], s.signInAsOperator()
	got := s.do(adminRequest{method: "GET", path: page, linkCookie: cookie}).body
	for _, want := range []string{"removed from the group Staff", "the group Site was deleted", "Restore"} {
		if !strings.Contains(got, want) {
			t.Errorf("the page does not contain %q\n%s", want, got)
		}
	}
	if got := s.do(adminRequest{
		method: "GET", path: page, linkCookie: cookie, language: "de",
	}).body; !strings.Contains(got, "die Gruppe Site wurde gelöscht") {
		t.Errorf("the German page does not say what happened\n%s", got)
	}
	steps := s.mustDo(http.StatusOK, adminRequest{method: "GET", path: path})["steps"].([]any)
	step := steps[1].(map[string]any)
	if len(steps) != 2 || step["people"] != 4.0 {
		t.Fatalf("steps %v", steps)
	}
	fields := []string{
		"do=restore-step", "since=" + step["at"].(string), "until=" + step["last_at"].(string),
		"group=" + step["group_id"].(string),
	}
	if got := s.postFormWithLinkCookie(page, cookie, fields...); got.status != http.StatusOK {
		t.Errorf("restoring a step: status %d\n%s", got.status, got.body)
	}
	if teams := s.userAccess(0)["teams"].([]any); len(teams) != 1 || teams[0].(map[string]any)["name"] != "Site" {
		t.Errorf("teams of the first user: %v", teams)
	}
	if got := s.postFormWithLinkCookie(page, cookie, "do=restore-step", "since=now"); got.status != http.StatusBadRequest {
		t.Errorf("with an invalid time: status %d", got.status)
	}
	s.postFormWithLinkCookie(page, cookie, "do=restore", "users="+s.users[0])
	if teams := s.userAccess(0)["teams"].([]any); len(teams) != 2 {
		t.Errorf("teams of the first user: %v", teams)
	}

	s.applyMappings(`{"auto":{"roles":[{"group":"Staff","role":"administrator"}]}}`)
	s.mustSCIM(http.StatusNoContent, "DELETE", "/Groups/"+staff, "")
	s.createGroup("Staff", s.users)
	if got := s.do(adminRequest{
		method: "GET", path: "/console/acme/rules", linkCookie: cookie,
	}).body; !strings.Contains(got, "Use the new groups in the mappings") {
		t.Errorf("the mappings page does not offer the recreated group\n%s", got)
	}
	if got := s.postFormWithLinkCookie("/console/acme/rules", cookie, "do=take-over"); got.status != http.StatusOK ||
		s.userAccess(3)["role"] != "administrator" {
		t.Errorf("switching to the new group: status %d", got.status)
	}
}

// A mapping whose group name and group ID disagree is rejected. Otherwise a user could edit the name, and the ID would
// silently take precedence.
func TestMappings_rejectMismatchedGroupNameAndID(t *testing.T) {
	s := newProvisionedOrg(t, 2)
	s.createGroup("Interns", s.users[:1])
	s.createGroup("Admins", s.users[1:])
	s.applyMappings(`{"auto":{"roles":[{"group":"Interns","role":"administrator"}]}}`)
	mapping := s.mustDo(http.StatusOK,
		adminRequest{method: "GET", path: s.path + "/access"})["auto"].(map[string]any)["roles"].([]any)[0].(map[string]any)
	edited := fmt.Sprintf(`{"auto":{"roles":[{"group":%q,"group_name":"Admins","role":"administrator"}]}}`, mapping["group"])
	got := s.do(adminRequest{method: "POST", path: s.path + "/access/preview", body: edited})
	if got.status != http.StatusBadRequest || !strings.Contains(got.body, "Interns") || !strings.Contains(got.body, "Admins") {
		t.Errorf("an edited name: %d %v", got.status, got.body)
	}
	s.applyMappings(`{"auto":{"roles":[{"group":"Admins","role":"administrator"}]}}`)
	s.applyMappings(fmt.Sprintf(`{"auto":{"roles":[{"group":%q,"group_name":" interns ","role":"administrator"}]}}`,
		mapping["group"]))
}
