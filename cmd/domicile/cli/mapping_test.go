package cli

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"unicode/utf16"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// newShellWithGroups returns a shell with the organization acme, which has SCIM groups with the given names.
func newShellWithGroups(t *testing.T, names ...string) *shell {
	s := newShell(t)
	s.run("org", "create", "acme")
	for _, name := range names {
		s.createGroup("acme", name)
	}
	return s
}

func (s *shell) createGroup(organization, name string) {
	s.t.Helper()
	var org api.Organization
	s.runJSON(&org, "org", "get", organization)
	s.ledger.MustApply(directory.OrganizationID(org.ID), &command.CreateGroup{
		ID:     directory.ResourceID("id of " + name),
		Source: directory.SourceSCIM, GroupFields: command.GroupFields{
			DisplayName: name, DisplayNameKey: directory.Fold(name), ExternalID: name,
		},
	})
}

// Mapping files may use any encoding that editors produce. Errors are reported before anything changes, and they
// identify the file or the invalid entry.
func TestMapping_decodesAndValidatesFiles(t *testing.T) {
	t.Parallel()
	const good = `{"mode":"auto","auto":{"roles":[{"group":"küche & \"Bar\"","role":"administrator"}]}}`
	s := newShellWithGroups(t, `Küche & "Bar"`)
	utf16LE := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(good)) {
		utf16LE = append(utf16LE, byte(unit), byte(unit>>8))
	}
	for _, text := range []string{good, "\ufeff" + good, string(utf16LE), good + "\r\n"} {
		if out := s.run("mapping", "apply", "acme", writeFile(t, "rules.json", text), "--yes"); !strings.Contains(out,
			`Küche & "Bar" → administrator`) {
			t.Errorf("applying %q printed\n%s", text, out)
		}
	}
	twice := strings.Replace(good, "[", `[{"group":"id of Küche & \"Bar\"","role":"administrator"},`, 1)
	if out := s.run("mapping", "apply", "acme", writeFile(t, "rules.json", twice), "--yes"); strings.Count(out,
		"administrator") != 1 {
		t.Errorf("a duplicate mapping was kept:\n%s", out)
	}
	var before []api.Access
	if s.runJSON(&before, "mapping", "history", "acme"); len(before) != 1 {
		t.Errorf("applying the same mappings repeatedly created %d versions", len(before))
	}
	for text, wantErr := range map[string]string{
		"":                                    "is empty",
		" \n":                                 "is empty",
		`{"mode":`:                            "unexpected end of input",
		"mode: auto":                          "is not valid JSON",
		"[]":                                  "must contain a JSON object",
		"null":                                "must contain a JSON object",
		good + good:                           "expected the end of the input after the top-level value",
		strings.Replace(good, "ü", "\xfc", 1): "that cannot be read as text; save the file as UTF-8",
		`{"mode":"a"}`:                        "mode must be one of auto, manual",
		strings.Replace(good, "küche", "Küchen",
			1): `group "Küchen & \"Bar\"" not found`,
		strings.Replace(good, "administrator", "boss", 1):                                       `role "boss" not found`,
		`{"mode":"manual","manual":{"teams":[{"group":"id of Küche & \"Bar\"","team":"Süd"}]}}`: `manually created team "Süd" not found`,
	} {
		for _, verb := range []string{"preview", "apply"} {
			s.assertError(1, wantErr, "mapping", verb, "acme", writeFile(t, "rules.json", text))
		}
	}
}

// If the preview is out of date when the user confirms, the command shows the current preview and prompts again.
func TestMapping_promptsAgainAfterStalePreview(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t, "Sales")
	person, shell := newTerminal(t)
	root := New("test")
	root.SetArgs([]string{
		"mapping", "apply", "acme", writeFile(t, "rules.json", `{"mode":"manual"}`), "--url", s.url, "--token-file",
		s.tokenFile,
	})
	root.SetIn(shell)
	root.SetOut(io.Discard)
	root.SetErr(shell)
	done := make(chan error, 1)
	go func() { done <- root.ExecuteContext(t.Context()) }()
	terminal := bufio.NewReader(person)
	for _, step := range []struct{ want, notWant, newGroup string }{{"Sales", "Design", "Design"}, {"Design", "Staff", ""}} {
		prompt, err := terminal.ReadString('?')
		if err != nil || !strings.Contains(prompt, step.want) || strings.Contains(prompt, step.notWant) {
			t.Fatalf("%v: the prompt is\n%s", err, prompt)
		}
		if step.newGroup != "" {
			s.createGroup("acme", step.newGroup)
		}
		if _, err := io.WriteString(person, "yes\n"); err != nil {
			t.Fatal(err)
		}
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	if out := s.run("mapping", "get", "acme"); !strings.Contains(out, "manual") {
		t.Errorf("unexpected active mappings:\n%s", out)
	}
}

// With --yes there is no prompt, so a stale preview makes the command fail and print the current preview.
func TestMapping_failsOnStalePreviewWithYesFlag(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t, "Sales")
	region, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(region)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			s.createGroup("acme", "Design")
		}
		proxy.ServeHTTP(w, r)
	}))
	defer server.Close()
	out, stderr, code := s.runRaw("", "mapping", "apply", "acme", writeFile(t, "rules.json", `{"mode":"manual"}`),
		"--yes", "--url", server.URL, "--token-file", s.tokenFile)
	if code != 1 || !strings.Contains(stderr, "groups or mappings have changed since the preview") ||
		!strings.Contains(collapseSpaces(out), "team Design +0 −0, gone") {
		t.Errorf("exit %d: %s\n%s", code, stderr, out)
	}
}

// With --convert, applying the mappings also converts existing unprovisioned users to SCIM users. The preview shows the
// access that those users gain.
func TestMapping_convertsExistingUsers(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var org api.Organization
	s.runJSON(&org, "org", "get", "acme")
	acme := directory.OrganizationID(org.ID)
	s.ledger.MustApply(acme, &command.CreateUser{ID: "dan", Source: directory.SourceJIT, UserFields: command.UserFields{
		Active: true, UserName: "Dan", UserNameKey: "dan", Attributes: "{}",
	}})
	s.ledger.MustApply(acme, &command.CreateGroup{
		ID: "sales", Source: directory.SourceSCIM,
		Members: []directory.ResourceID{"dan"}, GroupFields: command.GroupFields{
			DisplayName: "Sales", DisplayNameKey: "sales",
		},
	})
	s.ledger.MustApply(acme, &command.AppendSyncLog{
		Rows: []directory.SyncRow{{Resource: "User", Status: 409, ScimType: "uniqueness", Name: "Dan"}},
	})
	rules := writeFile(t, "rules.json", `{"mode":"auto"}`)
	for _, tc := range []struct {
		args []string
		want []string
	}{
		{nil, []string{"0 of 1 gain", "Dan already exists"}},
		{
			[]string{"--convert"},
			[]string{
				"1 of 1 gain", "Dan will be managed by the identity provider", "team Sales +1 −0", "Dan member → member, Sales",
			},
		},
	} {
		out := collapseSpaces(s.run(append([]string{"mapping", "preview", "acme", rules}, tc.args...)...))
		for _, part := range tc.want {
			if !strings.Contains(out, part) {
				t.Errorf("%v: no %q in\n%s", tc.args, part, out)
			}
		}
	}
	s.run("mapping", "apply", "acme", rules, "--convert", "--yes")
	if out := s.run("team", "members", "acme", "Sales"); !strings.Contains(out, "Dan") {
		t.Errorf("the members of Sales are\n%s", out)
	}
}

// Commands can refer to a team by name, no matter which characters the name contains.
func TestTeamLookup_acceptsAnyCharactersInName(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t, "Sales")
	for _, name := range []string{`Süd "1" / O'Hara`, "100 %", "a?b#c", ".."} {
		s.run("team", "create", "acme", "--name", name)
		if out := s.run("team", "get", "acme", strings.ToUpper(name)); !strings.Contains(out, name) {
			t.Errorf("%q is\n%s", name, out)
		}
		s.run("team", "delete", "acme", name, "--yes")
		s.assertError(1, fmt.Sprintf("team %q not found", name), "team", "get", "acme", name)
	}
	s.assertError(1, `group "Sales"`, "team", "delete", "acme", "sales", "--yes")
	s.assertError(1, `team "" not found`, "team", "members", "acme", "")
}

// Given a team or role, "explain" prints why the user does or does not have it.
func TestExplain_acceptsTeamOrRole(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t, "IT", "Sales")
	s.provisionUser("acme", "ada", "ada@acme.example")
	s.run("user", "invite", "acme", "ivy@acme.example")
	s.run("team", "create", "acme", "--name", "By hand")
	s.run("role", "create", "--id", "billing", "--name", "Billing")
	s.run("mapping", "apply", "acme",
		writeFile(t, "rules.json", `{"mode":"auto","auto":{"roles":[{"group":"IT","role":"administrator"}]}}`), "--yes")
	s.run("team", "add", "acme", "Sales", "ivy@acme.example")
	s.run("user", "give-role", "acme", "ivy@acme.example", "owner")
	for _, tc := range []struct{ person, teamOrRole, want string }{
		{
			"ada", "sales",
			`ada does not have membership in team Sales: group "Sales" is mapped to it, but the user is not in it`,
		},
		{"ada", "administrator", `the role administrator: group "IT" is mapped to it`},
		{"ada", "billing", "no group is mapped to it, and it was not assigned manually"},
		{"ada", "by hand", "no group is mapped to it, and it was not assigned manually"},
		{"ada", "member", "member, the default role"},
		{"ivy@acme.example", "it", "only to users provisioned by the identity provider"},
		{"ivy@acme.example", "Sales", "member assigned manually"},
		{"ivy@acme.example", "administrator", "owner assigned manually"},
	} {
		if out := s.run("explain", "acme", tc.person, tc.teamOrRole); !strings.Contains(out, tc.want) ||
			strings.Contains(out, "team IT  ") {
			t.Errorf("%s and %s: %s", tc.person, tc.teamOrRole, out)
		}
	}
	s.assertError(1, `team or role "Nix" not found`, "explain", "acme", "ada", "Nix")
	s.assertError(2, "ROLE must not be empty", "explain", "acme", "ada", " ")
	s.run("mapping", "apply", "acme", writeFile(t, "manual.json", `{"mode":"manual"}`), "--yes")
	s.run("team", "create", "acme", "--name", "IT")
	s.run("mapping", "apply", "acme",
		writeFile(t, "mapped.json",
			`{"mode":"manual","waiting":true,"manual":{"teams":[{"group":"Sales","team":"IT"}]}}`), "--yes")
	if out := s.run("explain", "acme", "ada", "IT"); !strings.Contains(out,
		`group "Sales" is mapped to it, but group mappings have no effect until`) {
		t.Errorf("while mappings are on hold: %s", out)
	}
	s.run("mapping", "apply", "acme", writeFile(t, "auto.json", `{"mode":"auto"}`), "--yes")
	s.assertError(1, "IT matches 2 teams; specify one by ID", "explain", "acme", "ada", "IT")
}

func TestMapping_acceptsItsOwnExportOfManyKeptTeams(t *testing.T) {
	t.Parallel()
	names := []string{strings.Repeat("Long ", 50), "Zero\u200bwidth"}
	for i := range 3000 {
		names = append(names, fmt.Sprintf("%090d", i))
	}
	s := newShell(t)
	var org api.Organization
	s.runJSON(&org, "org", "create", "acme")
	for i, name := range names {
		s.ledger.MustApply(directory.OrganizationID(org.ID), &command.CreateGroup{
			ID: directory.ResourceID(fmt.Sprintf("%036d", i)), Source: directory.SourceSCIM,
			GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: directory.Fold(name)},
		})
	}
	s.run("mapping", "apply", "acme", writeFile(t, "manual.json", `{"mode":"manual"}`), "--keep-teams", "--yes")
	s.run("mapping", "apply", "acme", writeFile(t, "export.json", s.run("mapping", "export", "acme")), "--yes")
	s.run("mapping", "wait", "acme", "--yes")
}

func TestMapping_keepsTeamsWhenSwitchingToManualMode(t *testing.T) {
	t.Parallel()
	s := newShellWithGroups(t, "Sales")
	var before, after []api.Team
	s.runJSON(&before, "team", "list", "acme")
	file := writeFile(t, "manual.json", `{"mode":"manual"}`)
	if out := collapseSpaces(s.run("mapping", "preview", "acme", file, "--keep-teams")); !strings.Contains(out, "teams kept 1") ||
		strings.Contains(out, "gone") {
		t.Errorf("the preview is\n%s", out)
	}
	if out := s.run("mapping", "apply", "acme", file, "--keep-teams", "--yes"); !strings.Contains(out, "Sales → Sales, as member") {
		t.Errorf("the mappings are\n%s", out)
	}
	s.assertError(1, "only in a switch from auto mode", "mapping", "apply", "acme", file, "--keep-teams", "--yes")
	s.run("mapping", "undo", "acme", "--yes")
	s.run("mapping", "undo", "acme", "--yes")
	if s.runJSON(&after, "team", "list", "acme"); len(after) != 1 || after[0].ID != before[0].ID || after[0].Source != "hand" {
		t.Errorf("the teams were %+v, and are %+v", before, after)
	}
}
