package cli

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/export"
)

func TestUserExport_writesPersonalData(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	scim := s.newSCIMRequester("acme")
	ids := make(map[string]string)
	for _, name := range []string{"ann", "joann"} { // Ann's email address is a substring of Joann's
		ids[name] = scim(http.MethodPost, "/Users",
			`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"`+name+
				`@acme.example","displayName":"Ann \"Zoë\" O'Neil/Lee",`+
				`"title":"Köchin","phoneNumbers":[{"value":"+15550100199"}],"emails":[{"value":"`+name+
				`@acme.example"}]}`)["id"].(string)
		scim(http.MethodPost, "/Groups",
			`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Friends of `+name+
				`","members":[{"value":"`+ids[name]+`"}]}`)
		s.run("user", "give-role", "acme", name+"@acme.example", "administrator")
		s.run("user", "take-role", "acme", name+"@acme.example", "administrator", "--yes")
	}
	var org api.Organization
	s.runJSON(&org, "org", "get", "acme")
	now := directory.Time(time.Now().UnixMicro())
	s.ledger.MustApply(directory.OrganizationID(org.ID), &command.RecordRefusals{Rows: []directory.SignIn{
		{At: now, Method: directory.SignInLocal, Reason: "code_wrong", Email: "ann@acme.example"},
		{At: now, Method: directory.SignInLocal, Reason: "code_wrong", Email: "joann@acme.example"},
		{At: now, Method: directory.SignInProvider, Reason: "link_conflict", User: directory.ResourceID(ids["ann"])},
	}})

	var mutex sync.Mutex
	queries := make(map[string]url.Values)
	address := s.startProxy(func(_ http.ResponseWriter, r *http.Request) bool {
		mutex.Lock()
		defer mutex.Unlock()
		if queries[r.URL.Path] == nil {
			queries[r.URL.Path] = r.URL.Query()
		}
		return false
	})
	file := filepath.Join(t.TempDir(), "Ann Lee.json")
	if err := s.runAgainstURL(t.Context(), address, "user", "export", "acme", "Ann@acme.example", "--out", file); err != nil {
		t.Fatal(err)
	}
	exported := readJSON[export.UserData](t, file)
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), `"title": "Köchin"`) || strings.Contains(string(text), "joann") ||
		strings.Contains(string(text), ids["joann"]) {
		t.Errorf("%v; the export is incomplete or contains another user's data:\n%s", err, text)
	}
	if exported.User.Phone != "+15550100199" || len(exported.User.Groups) != 1 || len(exported.Access.Teams) != 1 ||
		len(exported.SignIns) != 2 || len(exported.Losses) != 1 ||
		len(exported.Audit) != 2 || len(exported.SyncLog) != 1 || !strings.Contains(string(exported.SyncLog[0].Document), "Köchin") {
		t.Errorf("unexpected export:\n%s", text)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file has the mode %s", info.Mode())
	}
	for _, o := range api.Specs() { // the export must call every operation that reads a user or filters by user
		query := false
		for _, field := range api.FieldsOf(o.In, nil) {
			query = query || field.Path == "user"
		}
		if o.Method != http.MethodGet || !strings.HasPrefix(o.Path, api.OrganizationsPath+"/") ||
			!query && !strings.Contains(o.Path, "/:user") || o.MediaType != "" {
			continue
		}
		if slices.Contains([]string{ // GetStoredUser returns the data behind these
			api.Do.GetUser.Spec.ID, api.Do.GetUserAccess.Spec.ID, api.Do.ExplainUserAccess.Spec.ID,
			api.Do.ListUserAttributes.Spec.ID, api.Do.ListUserLinks.Spec.ID,
		}, o.ID) {
			continue
		}
		if params, ok := queries[operationPath(api.OrganizationsPath+"/"+org.ID, o, ids["ann"])]; !ok ||
			query && params.Get("user") != ids["ann"] {
			t.Errorf("%s was not called for the user", o.ID)
		}
	}

	scim(http.MethodDelete, "/Users/"+ids["ann"], "")
	out, stderr := s.runWithSeparateOutputs("user", "export", "acme", "ann@acme.example", "--out", "-")
	var deleted export.UserData
	if err := json.Unmarshal([]byte(out), &deleted); err != nil || deleted.User.Deleted == nil ||
		len(deleted.SignIns) != 2 || len(deleted.SyncLog) != 2 {
		t.Errorf("export of a deleted user: %v\n%s", err, out)
	}
	if !strings.HasPrefix(stderr, "Exported all data about ann@acme.example to - (groups: ") {
		t.Errorf("stderr = %q", stderr)
	}
}
