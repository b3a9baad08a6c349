package cli

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestUserExport(t *testing.T) {
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	scim := s.scim("acme")
	ids := make(map[string]string)
	for _, name := range []string{"ann", "joann"} { // whose address has the other's in it
		ids[name] = scim(http.MethodPost, "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"`+name+`@acme.example","displayName":"Ann \"Zoë\" O'Neil/Lee",`+
			`"title":"Köchin","phoneNumbers":[{"value":"+15550100199"}],"emails":[{"value":"`+name+`@acme.example"}]}`)["id"].(string)
		scim(http.MethodPost, "/Groups", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"Friends of `+name+`","members":[{"value":"`+ids[name]+`"}]}`)
		s.run("user", "give-role", "acme", name+"@acme.example", "administrator")
		s.run("user", "take-role", "acme", name+"@acme.example", "administrator", "--yes")
	}
	var org api.Organization
	s.json(&org, "org", "get", "acme")
	now := directory.Time(time.Now().UnixMicro())
	s.ledger.Must(directory.OrganizationID(org.ID), &command.RecordRefusals{Rows: []directory.SignIn{
		{At: now, Way: directory.WayLocal, Reason: "code_wrong", Email: "ann@acme.example"}, {At: now, Way: directory.WayLocal, Reason: "code_wrong", Email: "joann@acme.example"},
		{At: now, Way: directory.WayProvider, Reason: "link_conflict", User: directory.ResourceID(ids["ann"])},
	}})

	var mutex sync.Mutex
	asked := make(map[string]url.Values)
	address := s.behind(func(_ http.ResponseWriter, r *http.Request) bool {
		mutex.Lock()
		defer mutex.Unlock()
		if asked[r.URL.Path] == nil {
			asked[r.URL.Path] = r.URL.Query()
		}
		return false
	})
	file := filepath.Join(t.TempDir(), "Ann Lee.json")
	if err := s.in(t.Context(), address, "user", "export", "acme", "Ann@acme.example", "--out", file); err != nil {
		t.Fatal(err)
	}
	held := readJSON[heldAbout](t, file)
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), `"title": "Köchin"`) || strings.Contains(string(text), "joann") || strings.Contains(string(text), ids["joann"]) {
		t.Errorf("%v, of somebody else, or not all of her:\n%s", err, text)
	}
	if held.User.Phone != "+15550100199" || len(held.User.Groups) != 1 || len(held.Access.Teams) != 1 || len(held.SignIns) != 2 || len(held.Losses) != 1 ||
		len(held.Audit) != 2 || len(held.SyncLog) != 1 || !strings.Contains(string(held.SyncLog[0].Document), "Köchin") {
		t.Errorf("held is\n%s", text)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file has the mode %s", info.Mode())
	}
	for _, o := range api.Rows() { // that are about a user, or may be asked so
		query := false
		for _, field := range api.FieldsOf(o.In, nil) {
			query = query || field.Path == "user"
		}
		if o.Method != http.MethodGet || !strings.HasPrefix(o.Path, api.OrganizationsPath+"/") || !query && !strings.Contains(o.Path, "/:user") || o.Media != "" {
			continue
		}
		if o.ID == api.Do.ExplainUserAccess.ID { // a part of her access
			continue
		}
		if of, ok := asked[pathOf(api.OrganizationsPath+"/"+org.ID, o, ids["ann"])]; !ok || query && of.Get("user") != ids["ann"] {
			t.Errorf("%s was not asked about her", o.ID)
		}
	}

	scim(http.MethodDelete, "/Users/"+ids["ann"], "")
	out, notes := s.split("user", "export", "acme", "ann@acme.example", "--out", "-")
	var gone heldAbout
	if err := json.Unmarshal([]byte(out), &gone); err != nil || gone.User.Deleted == nil || len(gone.SignIns) != 2 || len(gone.SyncLog) != 2 {
		t.Errorf("deleted she is %v\n%s", err, out)
	}
	if !strings.HasPrefix(notes, "All about ann@acme.example is in -: ") {
		t.Errorf("said %q", notes)
	}
}
