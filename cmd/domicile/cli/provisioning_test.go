package cli

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestSettingsCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	out := collapseSpaces(s.run("settings", "set", "--plan", "basic=sign-in", "--plan", "business=sign-in+scim",
		"--plan", "none=", "--default-plan", "basic"))
	for _, row := range []string{
		"plans basic=sign-in, business=sign-in+scim, none= ", "request rate no limit ", "new scim active ",
	} {
		if !strings.Contains(out, row) {
			t.Fatalf("no %q in\n%s", row, out)
		}
	}
	var got api.Settings
	s.runJSON(&got, "settings", "get")
	if len(got.Plans) != 3 || got.DefaultPlan != "basic" || got.RequestRate != -1 || got.Version == 0 {
		t.Fatalf("got %+v", got)
	}
	s.assertError(1, `the plan "basic" does not include SCIM`, "token", "create", "acme")
	s.run("org", "update", "acme", "--plan", "business")
	s.run("token", "create", "acme")
	s.assertError(1, "is still assigned to organization acme", "settings", "set", "--plan", "basic=sign-in")
	s.assertError(2, "--plan must have the form", "settings", "set", "--plan", "basic")
	s.assertError(2, "--plan must have the form", "settings", "set", "--plan", "basic=mail")
	s.assertError(1, "new_scim must be", "settings", "set", "--new-scim", "on")
	s.run("org", "update", "acme", "--plan", "")
	s.assertError(2, "--provider-port must be a number", "settings", "set", "--provider-port", "https")
	if out := collapseSpaces(s.run("settings", "set", "--provider-port", "8443,9443")); !strings.Contains(out,
		"provider ports 8443, 9443 ") {
		t.Fatalf("unexpected output:\n%s", out)
	}
	s.run("settings", "set", "--plan=", "--default-plan=", "--provider-port=")
	if s.runJSON(&got, "settings", "get"); len(got.Plans) != 0 || len(got.ProviderPorts) != 0 {
		t.Fatalf("after clearing: %+v", got)
	}
}

func TestOrgCommand_configuresSCIMProvisioning(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme", "--scim", "off", "--scim-principal", "Okta", "--scim-token-mode", "single",
		"--delete-policy", "deactivate")
	if org.SCIM != "off" || org.SCIMBase != "" || org.Principal != "Okta" || org.TokenMode != "single" ||
		org.DeletePolicy != "deactivate" {
		t.Fatalf("created %+v", org)
	}
	s.assertError(1, "until single sign-on is set up", "org", "update", "acme", "--scim", "active")
	s.run("settings", "set", "--scim-without-sign-in")
	if out := s.run("org", "update", "acme", "--scim", "active",
		"--scim-paused"); !strings.Contains(collapseSpaces(out), "scim active ") ||
		!strings.Contains(collapseSpaces(out), "scim paused yes ") {
		t.Fatalf("updated to\n%s", out)
	}
	s.runJSON(&org, "org", "update", "acme", "--scim-paused=false")
	if org.SCIMPaused || org.SCIMBase == "" {
		t.Fatalf("resumed as %+v", org)
	}
	var first, second api.CreatedScimToken
	s.runJSON(&first, "token", "create", "acme")
	s.runJSON(&second, "token", "create", "acme")
	if len(second.Revoked) != 1 || second.Revoked[0] != first.ID {
		t.Fatalf("voided %v", second.Revoked)
	}
}

func TestSCIMClientCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	if out := s.run("scim-client", "list", "acme"); out != "No SCIM clients.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	var created api.CreatedScimClient
	s.runJSON(&created, "scim-client", "create", "acme", "--name", "Okta", "--redirect-uri", "https://idp.example/back")
	if created.Secret == "" || created.TokenURL == "" {
		t.Fatalf("created %+v", created)
	}
	if list := s.run("scim-client", "list", "acme"); strings.Contains(list, string(created.Secret)) ||
		!strings.Contains(list, "Okta  https://idp.example/back") {
		t.Fatalf("listed\n%s", list)
	}
	if out := s.run("scim-client", "approve", "acme", created.ID); !strings.HasPrefix(out, "code     ") {
		t.Fatalf("approved\n%s", out)
	}
	s.assertError(1, "redirect URI", "scim-client", "create", "acme", "--redirect-uri", "http://idp.example")
	s.run("scim-client", "rotate-secret", "acme", created.ID)
	s.run("scim-client", "rotate-secret", "acme", created.ID, "--replace-newest")
	s.assertError(1, "expires-in", "scim-client", "rotate-secret", "acme", created.ID, "--finish", "--expires-in", "5d")
	if list := s.run("scim-client", "list", "acme"); !strings.Contains(list, "ROTATING  PREVIOUS EXPIRES") {
		t.Fatalf("listed\n%s", list)
	}
	s.run("scim-client", "delete", "acme", created.ID, "--yes")
	s.assertError(1, `OAuth client "`+created.ID+`" not found`, "scim-client", "delete", "acme", created.ID, "--yes")
}

func TestSchemaCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	const urn = "urn:example:scim:schemas:Badge:1.0:User"
	file := writeFile(t, "badge.json", `{"id":"`+urn+`","name":"Badge","attributes":[{"name":"number","type":"string"}]}`)
	s.assertError(1, "resource", "schema", "put", "acme", file)
	s.run("schema", "put", "acme", file, "--resource", "User")
	if list := s.run("schema", "list", "acme"); !strings.Contains(list, urn+"  Badge  User      1") {
		t.Fatalf("listed\n%s", list)
	}
	got := s.run("schema", "get", "acme", urn)
	if _, stderr, code := s.runRaw(got, "schema", "put", "acme", "-", "--url", s.url, "--token-file", s.tokenFile); code != 0 {
		t.Fatalf("the output of schema get was rejected by schema put: %s\n%s", stderr, got)
	}
	s.assertError(1, "has no id", "schema", "put", "acme", writeFile(t, "empty.json", "{}"))
	s.assertError(1, "must contain a JSON object", "schema", "put", "acme", writeFile(t, "list.json", "[]"))
	s.assertError(1, "no such file", "schema", "put", "acme", file+".none")
	s.run("schema", "delete", "acme", urn, "--yes")
	s.assertError(1, `schema "`+urn+`" not found`, "schema", "get", "acme", urn)
}

func TestUserCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var ann api.UserWithGroups
	s.runJSON(&ann, "user", "invite", "acme", "ann@acme.example", "--name", "Ann")
	if list := s.run("user", "list", "acme", "--source", "invited", "--prefix", "AN"); !strings.Contains(list,
		"ann@acme.example  Ann           invited  yes") {
		t.Fatalf("listed\n%s", list)
	}
	if out := s.run("user", "list", "acme", "--active", "false"); out != "No users.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	if out := s.run("user", "convert", "acme", ann.ID, "--to", "scim"); out != "converted  1\n" {
		t.Fatalf("converted %q", out)
	}
	s.assertError(1, "managed by the organization's identity provider", "user", "delete", "acme", ann.ID, "--yes")
	s.run("user", "convert", "acme", ann.ID, "--to", "invited")
	if out := s.run("user", "rename", "acme",
		"--dry-run"); out != "Every user name already matches the user's primary email address.\n" {
		t.Fatalf("planned %q", out)
	}
	s.run("user", "rename", "acme", "--yes")
	s.assertError(2, "--dry-run", "user", "rename", "acme")
	s.assertError(2, "--to must be", "user", "convert", "acme", ann.ID)
	s.run("user", "delete", "acme", ann.ID, "--yes")
	if list := s.run("user", "deleted", "acme"); !strings.Contains(list, "ann@acme.example  invited") {
		t.Fatalf("listed\n%s", list)
	}
	if out := s.run("user", "get", "acme", ann.ID); !strings.Contains(out, " operator\n") {
		t.Fatalf("got\n%s", out)
	}
	s.run("user", "restore", "acme", ann.ID)
	s.run("user", "delete", "acme", ann.ID, "--yes")
	s.run("user", "erase", "acme", ann.ID, "--yes")
	s.assertError(1, `deleted user "`+ann.ID+`" not found`, "user", "erase", "acme", ann.ID, "--yes")
	s.run("user", "invite", "acme", "bob@acme.example")
	s.assertError(1, `userName "BOB@acme.example" is already used`, "user", "invite", "acme", "BOB@acme.example")
}

func TestUserInvite_addsUserToTeams(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("team", "create", "acme", "--name", "Payments")
	s.run("user", "invite", "acme", "ann@acme.example", "--team", "payments", "--expires", "14d")
	s.run("user", "invite", "acme", "bob@acme.example", "--name", "Bob")
	if out := s.run("user", "list", "acme", "--team", "Payments", "--search", "ANN"); !strings.Contains(out,
		"ann@acme.example") || strings.Contains(out, "bob") {
		t.Errorf("listed\n%s", out)
	}
	s.assertError(1, "less than a minute ago", "user", "reinvite", "acme", "ann@acme.example")
	s.assertError(2, "requires --team", "user", "invite", "acme", "eve@acme.example", "--team-role", "member")
}

func TestSyncLogCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("user", "invite", "acme", "ann@acme.example")
	var rows []api.SyncRow
	s.runJSON(&rows, "sync-log", "list", "acme", "--user", "ann@acme.example", "--outcome", "ok")
	if len(rows) != 1 || rows[0].Method != "POST" || rows[0].Actor != "operator" {
		t.Fatalf("listed %+v", rows)
	}
	if out := s.run("sync-log", "get", "acme", rows[0].ID); !strings.Contains(out, "name         ann@acme.example\n") ||
		!strings.Contains(out, "\ndocument ") {
		t.Fatalf("row\n%s", out)
	}
	if out := s.run("sync-log", "list", "acme", "--outcome", "failed"); out != "No entries.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	body := writeFile(t, "user.json",
		`{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"bob@acme.example"}`)
	out := s.run("sync-log", "try", "acme", "post", "/Users", "--body", body)
	if !strings.Contains(out, "would POST  User bob@acme.example: ") || !strings.HasPrefix(out, "status      201\n") {
		t.Fatalf("unexpected dry run output:\n%s", out)
	}
	var replayed api.ScimRehearsal
	s.runJSON(&replayed, "sync-log", "replay", "acme", rows[0].ID)
	if replayed.Status != http.StatusCreated {
		// The replay should succeed, because SCIM can take over an invited user who has never signed in.
		t.Fatalf("replayed %+v", replayed)
	}
	s.assertError(1, `entry "x" not found`, "sync-log", "replay", "acme", "x")
	s.assertError(1, `row "9.9" not found`, "sync-log", "get", "acme", "9.9")
	s.assertError(2, "--limit", "sync-log", "list", "acme", "--limit", "-1")
}

func TestPagination_fetchesPagesUpToLimit(t *testing.T) {
	t.Parallel()
	requests := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests++
		pages := map[string]string{
			"": `{"rows":[1,2],"next_page_token":"a"}`, "a": `{"rows":[3],"next_page_token":"b"}`, "b": `{"rows":[]}`,
		}
		_, _ = w.Write([]byte(pages[r.URL.Query().Get("page_token")]))
	}))
	defer server.Close()
	c := newClient(server.URL, seal.NewSecret("x"))
	for limit, want := range map[int][2]int{0: {3, 3}, 2: {2, 1}, 3: {3, 2}} {
		requests = 0
		rows, err := listAll[int](t.Context(), c, "/list", "rows", url.Values{"q": {"x"}}, limit)
		if err != nil || len(rows) != want[0] || requests != want[1] {
			t.Errorf("limit %d: %v after %d requests, %v", limit, rows, requests, err)
		}
	}
}
