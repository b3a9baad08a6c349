package dev

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/cmd/domicile/dev"
	"domicile/internal/api"
	"domicile/test/port"
	"domicile/test/region"
	"domicile/test/wait"
)

const examples = "../../deploy/examples"

// A consumer is a process that runs one of the example programs in deploy/examples/mirror. These programs mirror a
// region's data by reading its event feed.
type consumer struct {
	name    string
	command []string
	env     []string
	file    string
	process *exec.Cmd
}

func (c *consumer) start(t *testing.T) {
	t.Helper()
	c.process = exec.Command(c.command[0], c.command[1:]...)
	c.process.Env = append(os.Environ(), c.env...)
	c.process.Stderr = os.Stderr
	if err := c.process.Start(); err != nil {
		t.Fatal(err)
	}
}

func (c *consumer) kill() { _, _ = c.process.Process.Kill(), c.process.Wait() }

// startConsumers starts the Go mirror and, if Python is installed, the Python mirror.
func startConsumers(t *testing.T, r dev.RegionManifest) []*consumer {
	t.Helper()
	dir := t.TempDir()
	binary := filepath.Join(dir, "mirror")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary,
		"domicile/deploy/examples/mirror").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	all := []*consumer{{name: "Go", command: []string{binary}}}
	if python, err := exec.LookPath("python3"); err == nil {
		all = append(all, &consumer{name: "Python", command: []string{python, examples + "/mirror/mirror.py"}})
	}
	var created struct {
		Key string `json:"key"`
	}
	callAsOperator(t, r, http.MethodPost, "/keys", map[string]any{"name": "Mirror", "rights": []string{"events:read"}},
		&created)
	for _, c := range all {
		c.file = filepath.Join(dir, c.name+".json")
		c.env = []string{"MIRROR_API=" + r.URL + "/api/v1", "MIRROR_KEY=" + created.Key, "MIRROR_FILE=" + c.file}
		c.start(t)
		t.Cleanup(c.kill)
	}
	return all
}

// readRows returns the contents of the mirror in the same form as fetchRowsFromAPI.
func (c *consumer) readRows() map[string]string {
	var mirror struct {
		Rows map[string]api.Event `json:"rows"`
	}
	text, err := os.ReadFile(c.file)
	if err == nil {
		err = json.Unmarshal(text, &mirror)
	}
	if err != nil {
		return map[string]string{"": err.Error()}
	}
	rows := make(map[string]string)
	for row, e := range mirror.Rows {
		switch {
		case strings.HasPrefix(e.Type, "user."):
			rows[row] = fmt.Sprint(e.User.UserName, " ", *e.User.Active, " ", e.User.DisplayName)
		case e.Connection != nil:
			rows[row] = fmt.Sprint(e.Connection.Issuer, " ", e.Connection.Enabled)
		case e.Group != nil && e.User == nil:
			rows[row] = e.Group.DisplayName
		case e.Team != nil && e.User == nil:
			rows[row] = e.Team.Name
		default:
			rows[row] = e.Name + e.Role + strings.Join(e.Roles, " ")
		}
	}
	return rows
}

// fetchRowsFromAPI reads a region's data from the API's list endpoints. The result uses the same keys as a mirror's rows.
func fetchRowsFromAPI(t *testing.T, r dev.RegionManifest) map[string]string {
	t.Helper()
	rows := make(map[string]string)
	var organizations struct{ Organizations []api.Organization }
	callAsOperator(t, r, http.MethodGet, "/organizations", nil, &organizations)
	for _, o := range organizations.Organizations {
		rows[o.ID+"/organization//"] = o.Name
		path := "/organizations/" + o.ID
		forEachPage(t, r, path+"/connections", func(page api.Connections) {
			for _, c := range page.Connections {
				if c.SAML != nil { // events have the entity ID as the issuer
					c.Issuer = c.SAML.EntityID
				}
				rows[o.ID+"/connection/"+c.ID+"/"] = fmt.Sprint(c.Issuer, " ", c.Enabled)
			}
		})
		forEachPage(t, r, path+"/users", func(page struct{ Users []api.User }) {
			for _, u := range page.Users {
				rows[o.ID+"/user//"+u.ID] = fmt.Sprint(u.UserName, " ", u.Active, " ", u.DisplayName)
				if u.Role != "" {
					rows[o.ID+"/role//"+u.ID] = u.Role + strings.Join(u.Roles, " ")
				}
				var one api.UserWithGroups
				callAsOperator(t, r, http.MethodGet, path+"/users/"+u.ID, nil, &one)
				for _, g := range one.Groups {
					rows[o.ID+"/group.member/"+g.ID+"/"+u.ID] = ""
				}
			}
		})
		forEachPage(t, r, path+"/groups", func(page struct{ Groups []api.Group }) {
			for _, g := range page.Groups {
				rows[o.ID+"/group/"+g.ID+"/"] = g.DisplayName
			}
		})
		forEachPage(t, r, path+"/teams", func(page struct{ Teams []api.Team }) {
			for _, team := range page.Teams {
				rows[o.ID+"/team/"+team.ID+"/"] = team.Name
				forEachPage(t, r, path+"/teams/"+team.ID+"/members", func(page struct{ Members []api.TeamMember }) {
					for _, m := range page.Members {
						rows[o.ID+"/team.member/"+team.ID+"/"+m.ID] = m.Role
					}
				})
			}
		})
	}
	return rows
}

// forEachPage calls visit for each page of a list.
func forEachPage[Page any](t *testing.T, r dev.RegionManifest, path string, visit func(Page)) {
	t.Helper()
	for token := "first"; token != ""; {
		var raw json.RawMessage
		var page Page
		var next api.NextPage
		query := "?page_token=" + token
		if token == "first" {
			query = ""
		}
		callAsOperator(t, r, http.MethodGet, path+query, nil, &raw)
		if err := json.Unmarshal(raw, &page); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(raw, &next); err != nil {
			t.Fatal(err)
		}
		visit(page)
		token = next.NextPageToken
	}
}

// awaitRows waits until the mirror has the expected rows.
func (c *consumer) awaitRows(t *testing.T, after string, want map[string]string) {
	t.Helper()
	for deadline := time.Now().Add(wait.Timeout); ; time.Sleep(50 * time.Millisecond) {
		got := c.readRows()
		if maps.Equal(got, want) {
			return
		}
		if time.Now().After(deadline) {
			for _, row := range slices.Sorted(maps.Keys(want)) {
				if value, ok := got[row]; !ok || value != want[row] {
					t.Errorf("%s, after %s: %s is %q (exists: %v), want %q", c.name, after, row, value, ok, want[row])
				}
			}
			t.Fatalf("%s, after %s: %d rows, want %d", c.name, after, len(got), len(want))
		}
	}
}

// The example mirrors eventually match the data in the API. This holds even if users change while the mirrors are down,
// or if events expire before the mirrors read them.
func TestMirrors_convergeWithAPI(t *testing.T) {
	us := devEnv.Regions[0]
	acme := us.Organizations[0]
	all := startConsumers(t, us)
	awaitAll := func(after string) {
		t.Helper()
		want := fetchRowsFromAPI(t, us)
		for _, c := range all {
			c.awaitRows(t, after, want)
		}
	}
	awaitAll("the start")

	ids := make(map[string]string)
	domain := fmt.Sprintf("@%d.example", time.Now().UnixNano()) // unique, so that the test can be repeated
	provision := func(names ...string) {
		t.Helper()
		for _, name := range names {
			var created struct{ ID string }
			callSCIM(t, acme, http.MethodPost, "/Users", map[string]any{
				"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": name + domain,
				"displayName": name, "active": true,
			}, &created)
			ids[name] = created.ID
		}
	}
	provision("first", "second", "third")
	var group struct{ ID string }
	callSCIM(t, acme, http.MethodPost, "/Groups", map[string]any{
		"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:Group"}, "displayName": "Mirrored" + domain,
		"members": []map[string]any{{"value": ids["first"]}, {"value": ids["second"]}},
	}, &group)
	path := "/organizations/" + acme.ID
	var team api.Team
	callAsOperator(t, us, http.MethodPost, path+"/teams", map[string]any{"name": "By hand" + domain}, &team)
	callAsOperator(t, us, http.MethodPut, path+"/teams/"+team.ID+"/members/"+ids["third"],
		map[string]any{"role": "administrator"}, nil)
	callAsOperator(t, us, http.MethodPut, path+"/users/"+ids["third"]+"/roles/owner", map[string]any{}, nil)
	awaitAll("users, a group and a team were created")

	for _, c := range all {
		provision("before " + c.name)
		c.kill()
	}
	provision("meanwhile")
	callAsOperator(t, us, http.MethodPatch, path+"/teams/"+team.ID, map[string]any{"name": "Renamed" + domain}, nil)
	setUserActive(t, acme, "first"+domain, false)
	callSCIM(t, acme, http.MethodDelete, "/Users/"+ids["second"], nil, nil)
	for _, c := range all {
		c.start(t)
	}
	awaitAll("the mirrors were killed and users were deactivated and deleted")

	for _, c := range all {
		c.kill()
	}
	for i := range 150 { // generate more event data than the feed retains for one organization
		callSCIM(t, acme, http.MethodPatch, "/Users/"+ids["third"], map[string]any{
			"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:PatchOp"},
			"Operations": []map[string]any{
				{"op": "replace", "path": "title", "value": fmt.Sprint(i, strings.Repeat("x", 60_000))},
			},
		}, nil)
	}
	callSCIM(t, acme, http.MethodDelete, "/Groups/"+group.ID, nil, nil)
	for _, c := range all {
		_, raw, err := region.SendJSONRequest(t.Context(), client, http.MethodGet,
			us.URL+"/api/v1/events?after="+c.readCursor(t),
			us.OperatorToken, "", nil)
		if err != nil || !strings.Contains(string(raw), `"status":410`) {
			t.Errorf("%s did not miss events: %.300s, %v", c.name, raw, err)
		}
		c.start(t)
	}
	awaitAll("the mirrors missed events")
}

// readCursor returns the position in the feed from which the mirror resumes.
func (c *consumer) readCursor(t *testing.T) string {
	t.Helper()
	var mirror struct{ Next string }
	text, err := os.ReadFile(c.file)
	if err == nil {
		err = json.Unmarshal(text, &mirror)
	}
	if err != nil {
		t.Fatal(err)
	}
	return mirror.Next
}

// The example webhook receiver accepts only requests that are signed with its secret.
func TestWebhook_exampleReceiverVerifiesSignatures(t *testing.T) {
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Fatalf("the example receiver requires Python: %v", err)
	}
	us := devEnv.Regions[0]
	free, err := port.FindFreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	address := free[0]
	var created api.CreatedWebhook
	callAsOperator(t, us, http.MethodPost, "/webhooks", map[string]any{
		"name": "Example", "url": "http://" + address + "/",
	}, &created)
	process := exec.Command(python, examples+"/webhook.py", address[strings.LastIndex(address, ":")+1:])
	process.Env = append(os.Environ(), "WEBHOOK_SECRET="+string(created.Secret))
	process.Stderr = os.Stderr
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = process.Process.Kill(), process.Wait() })
	deliver := func() (delivery api.Delivery) {
		callAsOperator(t, us, http.MethodPost, "/webhooks/"+created.ID+"/test", nil, &delivery)
		return delivery
	}
	deadline := time.Now().Add(wait.Timeout)
	for delivery := deliver(); delivery.Status != http.StatusNoContent; delivery = deliver() {
		if delivery.Status != 0 || time.Now().After(deadline) { // status 0 means that the receiver is not listening yet
			t.Fatalf("unexpected result of a test delivery: %+v", delivery)
		}
		time.Sleep(time.Second)
	}
	callAsOperator(t, us, http.MethodPost, "/webhooks/"+created.ID+"/rotate-secret", nil, nil)
	if delivery := deliver(); delivery.Status != http.StatusNoContent {
		t.Errorf("with two signatures: %+v", delivery)
	}
	callAsOperator(t, us, http.MethodPost, "/webhooks/"+created.ID+"/finish-rotation", nil, nil)
	if delivery := deliver(); delivery.Status != http.StatusUnauthorized {
		t.Errorf("with another secret: %+v", delivery)
	}
	callAsOperator(t, us, http.MethodDelete, "/webhooks/"+created.ID, nil, nil)
}
