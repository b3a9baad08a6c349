package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services"
	"domicile/internal/api"
	"domicile/internal/export"
	"domicile/internal/printable"
)

// newShellWithOrganization returns a shell for a region with one organization, and that organization's secrets. The
// organization has resources of every kind, and more users than fit on one page.
func newShellWithOrganization(t *testing.T, changes ...func(*services.Parts)) (s *shell, secrets []string) {
	s = newShell(t, changes...)
	s.run("org", "create", "acme", "--name", `Müller/"Söhne" <GmbH> & Co`, "--domain", "acme.example", "--root-email",
		"root@acme.example")
	scim := s.newSCIMRequester("acme")
	var bulk, members []string
	for i := range 205 {
		bulk = append(bulk,
			fmt.Sprintf(`{"method":"POST","path":"/Users","bulkId":"%d","data":{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],`+
				`"userName":"p%d@acme.example","displayName":"Zoë \"%d\" <O'Neil/Lee>","title":"Köchin","emails":[{"value":"p%d@acme.example"}]}}`, i, i, i, i))
	}
	resp := scim(http.MethodPost, "/Bulk",
		`{"schemas":["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],"Operations":[`+strings.Join(bulk, ",")+`]}`)
	for _, op := range resp["Operations"].([]any) {
		location := op.(map[string]any)["location"].(string)
		members = append(members, `{"value":"`+location[strings.LastIndex(location, "/")+1:]+`"}`)
	}
	group := func(name string, members ...string) string {
		return scim(http.MethodPost, "/Groups",
			`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"`+name+`","members":[`+
				strings.Join(members, ",")+`]}`)["id"].(string)
	}
	staff := group("Küche/Bar", members...)
	group("Outer", `{"value":"`+staff+`"}`, members[0])
	scim(http.MethodDelete, "/Groups/"+group("Gone", members...), "")
	s.run("role", "create", "--id", "billing", "--name", "Billing")
	s.run("user", "give-role", "acme", "p1@acme.example", "billing")
	s.run("user", "invite", "acme", "ivy@acme.example", "--name", "Ivy")
	s.run("user", "invite", "acme", "gone@acme.example")
	s.run("user", "delete", "acme", "gone@acme.example", "--yes")

	var token api.CreatedScimToken
	s.runJSON(&token, "token", "create", "acme")
	var key api.CreatedKey
	s.runJSON(&key, "key", "create", "--of", "acme", "--name", "HR", "--right", "people:read")
	var hook api.CreatedWebhook
	s.runJSON(&hook, "webhook", "create", "--of", "acme", "--name", "Product", "--to", "https://127.0.0.1:1/events")
	s.run("connection", "set", "acme", "--issuer", admintest.NewIssuer(t).URL, "--client-id", "domicile",
		"--client-secret-file", writeFile(t, "secret", "hush hush"))
	return s, []string{string(token.Token), string(key.Secret), string(hook.Secret), "hush hush"}
}

// runAgainstURL runs a command against the given URL instead of the test region's URL.
func (s *shell) runAgainstURL(ctx context.Context, address string, args ...string) error {
	root := New("test")
	root.SetOut(s.t.Output())
	root.SetErr(s.t.Output())
	return Execute(ctx, root, append(args, "--url", address, "--token-file", s.tokenFile))
}

// startProxy starts a reverse proxy in front of the region and returns its URL. Each request is first passed to the
// intercept function. If that function returns true, the request is not forwarded.
func (s *shell) startProxy(intercept func(http.ResponseWriter, *http.Request) (handled bool)) string {
	region, err := url.Parse(s.url)
	if err != nil {
		s.t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(region)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !intercept(w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	s.t.Cleanup(server.Close)
	return server.URL
}

// readJSON decodes the JSON file at path.
func readJSON[T any](t *testing.T, path string) (v T) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return v
}

func TestOrgExport_writesOrganizationData(t *testing.T) {
	t.Parallel()
	s, secrets := newShellWithOrganization(t)
	dir := filepath.Join(t.TempDir(), "Müller & Söhne")
	out := s.run("org", "export", "acme", "--out", dir)
	if !strings.HasPrefix(out, "Exported acme to "+dir+": ") || !strings.Contains(out, ", users 206, ") ||
		strings.Count(out, "\n") != 1 {
		t.Errorf("unexpected output: %s", out)
	}

	users := readJSON[[]struct {
		api.UserWithGroups
		api.UserAccess
	}](t, filepath.Join(dir, "users.json"))
	if len(users) != 206 {
		t.Errorf("%d users", len(users))
	}
	for _, user := range users { // compare with the output of "user get" and "explain"
		if !slices.Contains([]string{"p0@acme.example", "p1@acme.example", "ivy@acme.example"}, user.UserName) {
			continue
		}
		var single api.UserWithGroups
		var access api.UserAccess
		s.runJSON(&single, "user", "get", "acme", user.ID)
		s.runJSON(&access, "explain", "acme", user.ID)
		for _, team := range access.Teams {
			for i := range team.Reasons {
				team.Reasons[i].ActorName = "" // An organization's export identifies actors by their IDs.
			}
		}
		if !reflect.DeepEqual(single.Groups, user.Groups) || single.Phone != user.Phone || user.UserAccess.Role != access.Role {
			t.Errorf("%+v was exported as %+v", single, user)
		}
		hasRoles := len(access.Roles) > 0
		if hasRoles && !reflect.DeepEqual(access, user.UserAccess) || len(access.Teams) != len(user.Teams) ||
			hasRoles != (user.UserName == "p1@acme.example") {
			t.Errorf("%s has access %+v, but the export has %+v", user.UserName, access, user.UserAccess)
		}
	}
	groups := readJSON[[]struct {
		Name    string `json:"display_name"`
		Members []api.UserGroup
	}](t, filepath.Join(dir, "groups.json"))
	if len(groups) != 2 || len(groups[0].Members) != 205 || len(groups[1].Members) != 2 ||
		groups[1].Members[1].DisplayName != "Küche/Bar" && groups[1].Members[0].DisplayName != "Küche/Bar" {
		t.Errorf("groups %+v", groups)
	}
	teams := readJSON[[]struct{ Members []api.TeamMember }](t, filepath.Join(dir, "teams.json"))
	if len(teams) != 2 || len(teams[0].Members) != 205 || teams[0].Members[204].Reasons == nil {
		t.Errorf("teams %+v", teams)
	}
	losses := readJSON[[]api.LossWithPeople](t, filepath.Join(dir, "losses.json"))
	if len(losses) != 1 || len(losses[0].Users) != 205 || len(losses[0].Steps) == 0 {
		t.Errorf("losses %+v", losses)
	}
	if sync := readJSON[[]api.SyncRow](t, filepath.Join(dir, "sync-log.json")); len(sync) < 205 ||
		!strings.Contains(string(sync[len(sync)-1].Document), "Köchin") {
		t.Errorf("%d rows of the sync log, the last is %+v", len(sync), sync[len(sync)-1])
	}
	if sent := readJSON[[]struct{ Title string }](t, filepath.Join(dir, "scim-users.json")); len(sent) != 205 ||
		sent[204].Title != "Köchin" {
		t.Errorf("%d users of the identity provider, the last is %+v", len(sent), sent[len(sent)-1])
	}

	index := readJSON[export.Index](t, filepath.Join(dir, "index.json"))
	if index.Region != "United States" || index.URL != "https://us.example.com" || time.Since(index.Time) > time.Minute {
		t.Errorf("unexpected origin %+v", index.Origin)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != len(index.Files)+1 {
		t.Errorf("%d files, of which the index has %d, %v", len(entries), len(index.Files), err)
	}
	for _, file := range index.Files {
		text, err := os.ReadFile(filepath.Join(dir, file.Name))
		if err != nil || file.Contents == "" {
			t.Errorf("%+v: %v", file, err)
		}
		if file.Rows != nil && len(readJSON[[]any](t, filepath.Join(dir, file.Name))) != *file.Rows {
			t.Errorf("%s does not have %d rows", file.Name, *file.Rows)
		}
		if formatted, err := printable.MarshalJSON(json.RawMessage(text), ""); err != nil ||
			string(formatted)+"\n" != string(text) {
			t.Errorf("%s is not indented correctly, %v:\n%.300s", file.Name, err, text)
		}
		for _, secret := range secrets {
			if strings.Contains(string(text), secret) {
				t.Errorf("%s contains the secret %s", file.Name, secret)
			}
		}
		if info, err := os.Stat(filepath.Join(dir, file.Name)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %s", file.Name, info.Mode())
		}
	}
	if text, _ := os.ReadFile(filepath.Join(dir, "organization.json")); !strings.Contains(string(text),
		`"name": "Müller/\"Söhne\" <GmbH> & Co"`) {
		t.Errorf("the name is escaped unnecessarily:\n%s", text)
	}
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the directory has the mode %s", info.Mode())
	}
}

// An owner can export without the operator's help. The owner needs only the organization's ID and an organization API
// key with all read permissions.
func TestOrgExport_worksWithOwnerAPIKey(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme")
	var key api.CreatedKey
	s.runJSON(&key, "key", "create", "--of", "acme", "--name", "Export", "--right",
		"organizations:read, sign-in:read, domains:read, directory-sync:read, people:read, teams:read, events:read, logs:read, keys:read, received-values:read")
	s.tokenFile = writeFile(t, "key", string(key.Secret))
	dir := filepath.Join(t.TempDir(), "acme")
	_, warning := s.runWithSeparateOutputs("org", "export", org.ID, "--out", dir)
	// The key predates the permission for machine clients.
	index, err := os.ReadFile(filepath.Join(dir, "index.json"))
	if err != nil || !strings.Contains(string(index), `"omitted"`) || !strings.Contains(warning, "machine-clients.json") {
		t.Errorf("%v; warning %q; index %s", err, warning, index)
	}
}

// An existing output file is rejected before any request is sent, and is left unchanged.
func TestExport_rejectsExistingOutput(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	file := writeFile(t, "file.json", "mine")
	dir := filepath.Dir(file)
	for wantErr, args := range map[string][]string{
		dir + " already exists and is not an empty directory":  {"org", "export", "acme", "--out", dir},
		file + " already exists and is not an empty directory": {"org", "export", "acme", "--out", file},
		"no such file": {"org", "export", "acme", "--out", filepath.Join(dir, "a", "b")},
		"--out DIR":    {"org", "export", "acme"},
		file + " already exists; choose another name": {"user", "export", "acme", "ann", "--out", file},
		dir + " already exists; choose another name":  {"user", "export", "acme", "ann", "--out", dir},
		"--out FILE": {"user", "export", "acme", "ann"},
	} {
		address := s.startProxy(func(_ http.ResponseWriter, r *http.Request) bool {
			t.Errorf("unexpected request for %s", r.URL)
			return false
		})
		if err := s.runAgainstURL(t.Context(), address, args...); err == nil || !strings.Contains(err.Error(), wantErr) {
			t.Errorf("%s: %v", args, err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != "mine" {
		t.Errorf("the file contains %q, %v", text, err)
	}
}

// An export retries while the region is busy. An interrupted export removes everything that it created, but keeps an
// empty directory that existed before.
func TestOrgExport_cleansUpAfterInterruptOrError(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	existing, created := t.TempDir(), filepath.Join(t.TempDir(), "acme")
	for name, interrupt := range map[string]func(context.CancelFunc, http.ResponseWriter){
		"interrupt": func(stop context.CancelFunc, _ http.ResponseWriter) { stop() },
		"error":     func(_ context.CancelFunc, w http.ResponseWriter) { w.WriteHeader(http.StatusBadGateway) },
	} {
		for _, dir := range []string{existing, created} {
			ctx, stop := context.WithCancel(t.Context())
			address := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
				matches := strings.HasSuffix(r.URL.Path, "/connections")
				if matches {
					interrupt(stop, w)
				}
				return matches
			})
			if err := s.runAgainstURL(ctx, address, "org", "export", "acme", "--out", dir); err == nil ||
				!strings.Contains(err.Error(), "connections.json: ") {
				t.Errorf("%s: %v", name, err)
			}
			stop()
		}
	}
	if left, err := os.ReadDir(existing); err != nil || len(left) > 0 {
		t.Errorf("%v was left behind, %v", left, err)
	}
	if _, err := os.Stat(created); !os.IsNotExist(err) {
		t.Errorf("a directory was left behind, %v", err)
	}

	busy := map[string]bool{"/events/snapshot": true, "/connections": true}
	address := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
		_, below, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, api.OrganizationsPath+"/"), "/")
		isBusy := busy["/"+below]
		if delete(busy, "/"+below); isBusy {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = w.Write([]byte(`{"status":503,"title":"Temporarily unavailable"}`))
		}
		return isBusy
	})
	if err := s.runAgainstURL(t.Context(), address, "org", "export", "acme", "--out", existing); err != nil || len(busy) > 0 {
		t.Errorf("export from a busy region: %v; paths never requested: %v", err, busy)
	}
}

func TestListUsers_explainsRolesOnlyWithPermissionToReadTeams(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme")
	for rights, allowed := range map[string]bool{"people:read": false, "people:read,teams:read": true} {
		var key api.CreatedKey
		s.runJSON(&key, "key", "create", "--of", "acme", "--name", rights, "--right", rights)
		c, err := (&target{url: s.url, tokenFile: writeFile(t, "key", string(key.Secret))}).client()
		if err != nil {
			t.Fatal(err)
		}
		source := exportSource{c, api.OrganizationsPath + "/" + org.ID}
		err = source.Get(t.Context(), api.Do.ListUsers.Spec, "", api.UserQuery{ExplainRoles: true}, new(api.Users))
		if allowed && err != nil || !allowed && !source.IsForbidden(err) {
			t.Errorf("%s: %v", rights, err)
		}
	}
}
