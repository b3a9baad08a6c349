package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services"
	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/fsmtest"
	"domicile/httpapi"
	"domicile/internal/api"
	"domicile/internal/egress/dnstest"
)

const testToken = servicestest.OperatorToken

func TestMain(m *testing.M) {
	// A developer's environment must not point a command at a real region.
	if err := errors.Join(os.Unsetenv("DOMICILE_URL"), os.Unsetenv("DOMICILE_TOKEN_FILE"), os.Unsetenv("DOMICILE_DEV"),
		os.Setenv("XDG_CONFIG_HOME", "/nonexistent")); err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}

// shell runs commands against a test region that is served on loopback.
type shell struct {
	t         *testing.T
	ledger    *fsmtest.Ledger
	dns       *dnstest.Server
	url       string
	tokenFile string // contains the operator token
}

func newShell(t *testing.T, options ...func(*services.Parts)) *shell {
	t.Helper()
	ledger, dns := admintest.NewLedger(t), dnstest.New(t)
	parts := servicestest.Parts(t, ledger, dns)
	for _, option := range options {
		option(&parts)
	}
	all, err := services.New(parts)
	if err != nil {
		t.Fatal(err)
	}
	handler, err := httpapi.New(all.HTTP)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	s := &shell{t: t, ledger: ledger, dns: dns, url: server.URL, tokenFile: writeFile(t, "token", testToken+"\n")}
	s.run("settings", "set", "--new-scim", "active", "--request-rate", "-1") // same settings as in development mode
	return s
}

// writeFile creates a temporary file that only its owner can read, and returns its path.
func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// runRaw runs a command line without adding any flags. It returns the output, the error message and the exit status.
func (s *shell) runRaw(stdin string, args ...string) (string, string, int) {
	s.t.Helper()
	var out bytes.Buffer
	root := New("test")
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&out)
	root.SetErr(&out)
	err := Execute(s.t.Context(), root, args)
	if err == nil {
		return out.String(), "", ExitCode(nil)
	}
	return out.String(), err.Error(), ExitCode(err)
}

// run runs a command against the test region and returns its output. It fails the test if the command fails.
func (s *shell) run(args ...string) string {
	s.t.Helper()
	out, errMsg, code := s.runRaw("", append(args, "--url", s.url, "--token-file", s.tokenFile)...)
	if code != 0 {
		s.t.Fatalf("domicile %s: exit %d: %s", strings.Join(args, " "), code, errMsg)
	}
	return out
}

// assertError runs a command against the test region. It checks that the command exits with the given code and that the
// error message contains the given substring.
func (s *shell) assertError(code int, part string, args ...string) {
	s.t.Helper()
	out, errMsg, got := s.runRaw("", append(args, "--url", s.url, "--token-file", s.tokenFile)...)
	if got != code || !strings.Contains(errMsg, part) {
		s.t.Fatalf("domicile %s: exit %d %q, want %d %q\n%s", strings.Join(args, " "), got, errMsg, code, part, out)
	}
}

// runJSON runs a command with -o json and decodes its standard output into v.
func (s *shell) runJSON(v any, args ...string) {
	s.t.Helper()
	stdout, _ := s.runWithSeparateOutputs(append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(stdout), v); err != nil {
		s.t.Fatal(err)
	}
}

func TestOrgCommand_managesOrganizations(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	if out := s.run("org", "list"); out != "No organizations.\n" {
		t.Fatalf("output for an empty list: %q", out)
	}
	created := collapseSpaces(s.run("org", "create", "acme", "--name", "Acme <Inc.>", "--domain",
		"acme.example,acme.test", "--root-email", "root@acme.example"))
	for _, row := range []string{"slug acme ", "domains acme.example, acme.test ", "root root@acme.example ", "scim active "} {
		if !strings.Contains(created, row) {
			t.Fatalf("no %q in\n%s", row, created)
		}
	}
	s.run("org", "create", "beta")
	var org api.Organization
	s.runJSON(&org, "org", "get", "acme")
	if org.Name != "Acme <Inc.>" || org.Profile != "interop" {
		t.Fatalf("got %+v", org)
	}
	s.runJSON(&org, "org", "update", org.ID, "--scim-profile", "entra", "--domain=")
	if org.Profile != "entra" || len(org.Domains) != 0 || org.Name != "Acme <Inc.>" || org.Root == nil {
		t.Fatalf("after org update: %+v", org)
	}
	lines := strings.Split(strings.TrimSpace(s.run("org", "list")), "\n")
	if len(lines) != 3 || !strings.HasPrefix(lines[0], "SLUG  NAME         DOMAINS  SCIM    SCIM PROFILE") {
		t.Fatalf("unexpected list output:\n%s", strings.Join(lines, "\n"))
	}
	var all []api.Organization
	if s.runJSON(&all, "org", "list"); len(all) != 2 {
		t.Fatalf("unexpected list: %+v", all)
	}
	s.assertError(1, `the short name "acme" is already used`, "org", "create", "acme")
	s.assertError(1, `the short name "acme" is already used`, "org", "create", "Acme")
	s.assertError(1, "the short name must be", "org", "create", "acme_inc")
	s.assertError(1, "must be one word", "org", "create", "Acme Inc")
	s.assertError(1, `organization "nobody" not found`, "org", "get", "nobody")
	s.assertError(1, `organization "../x" not found`, "org", "get", "../x")
	s.assertError(2, "empty", "org", "get", "")
	s.assertError(2, "nothing to update", "org", "update", "acme")
	s.assertError(2, "add --yes", "org", "delete", "acme")
	if out := s.run("org", "delete", "acme", "--yes"); out != "Deleted organization acme.\n" {
		t.Fatalf("output of org delete: %q", out)
	}
	s.assertError(1, `organization "acme" not found`, "org", "delete", "acme", "--yes")
}

func TestTokenCommand_managesSCIMTokens(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	var created api.CreatedScimToken
	s.runJSON(&created, "token", "create", "acme", "--name", "Okta", "--expires-in", "24h")
	if !strings.HasPrefix(string(created.Token), "dom_us_") || created.SCIMBase == "" || created.Expires == nil ||
		time.Until(*created.Expires) > 24*time.Hour || time.Until(*created.Expires) < 23*time.Hour {
		t.Fatalf("created token: %+v", created)
	}
	if out := s.run("token", "create", "acme"); !strings.HasPrefix(out, "token      dom_us_") ||
		!strings.Contains(out, "\nexpires    never\n") {
		t.Fatalf("output of token create:\n%s", out)
	}
	list := s.run("token", "list", "acme")
	if strings.Contains(list, string(created.Token)) || !strings.Contains(list, "Okta  "+created.Hint) {
		t.Fatalf("unexpected list output:\n%s", list)
	}
	s.run("token", "revoke", "acme", created.ID, "--yes")
	s.assertError(1, `token "`+created.ID+`" not found`, "token", "revoke", "acme", created.ID, "--yes")
	s.assertError(1, `organization "nobody" not found`, "token", "list", "nobody")
	s.assertError(2, "--expires-in must be", "token", "create", "acme", "--expires-in", "-1h")
	s.assertError(2, "--expires-in must be", "token", "create", "acme", "--expires-in", "0")
}

func TestConnectionCommand_managesConnections(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	s.run("org", "create", "acme")
	if out := s.run("connection", "list", "acme"); out != "No connections.\n" {
		t.Fatalf("output for an empty list: %q", out)
	}
	secret := writeFile(t, "secret", "hush\n")
	base := []string{"connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "domicile"}
	s.assertError(1, "a client secret is required", base...)
	var created, replaced api.Connection
	s.runJSON(&created, append(base, "--client-secret-file", secret, "--scope", "groups")...)
	if created.RedirectURI == "" || !created.Enabled || created.Discovery.TokenEndpoint != issuer.URL+"/token" {
		t.Fatalf("created connection: %+v", created)
	}
	s.runJSON(&replaced, append(base, "--disabled")...)
	if replaced.ID != created.ID || replaced.Enabled {
		t.Fatalf("replaced connection: %+v", replaced)
	}
	out, errMsg, code := s.runRaw("other secret\n",
		append(base, "--id", created.ID, "--client-secret-file", "-", "--url", s.url, "--token-file", s.tokenFile)...)
	if code != 0 || !strings.Contains(out, "token endpoint") {
		t.Fatalf("exit %d: %s\n%s", code, errMsg, out)
	}
	list := s.run("connection", "list", "acme")
	if !strings.HasPrefix(list, "ISSUER ") || !strings.Contains(list, issuer.URL+"  domicile   enabled") ||
		strings.Contains(list, "hush") {
		t.Fatalf("unexpected list output:\n%s", list)
	}
	s.assertError(1, "issuer", "connection", "set", "acme", "--issuer", "ftp://127.0.0.1", "--client-id", "x",
		"--client-secret-file", secret)
	s.assertError(2, "--issuer and --client-id", "connection", "set", "acme")
	s.run("connection", "delete", "acme", created.ID, "--yes")
	s.assertError(1, `connection "`+created.ID+`" not found`, "connection", "delete", "acme", created.ID, "--yes")
}

func TestTarget_validatesRegionAndTokenFlags(t *testing.T) {
	s := newShell(t)
	worldReadable := writeFile(t, "open", testToken)
	if err := os.Chmod(worldReadable, 0o644); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Dir(writeFile(t, "dev.json", `{"regions":[{"id":"eu","url":"http://127.0.0.1:1","operator_token":"x"},`+
		`{"id":"us","url":"`+s.url+`/","operator_token":"`+testToken+`"}]}`))
	for name, test := range map[string]struct {
		args []string
		code int
		part string
	}{
		"no flags": {[]string{"org", "list"}, 2, "specify a region"},
		"no token": {[]string{"org", "list", "--url", s.url}, 2, "specify a region"},
		"unsupported URL scheme": {
			[]string{"org", "list", "--url", "ftp://us.example.com", "--token-file", s.tokenFile},
			2,
			"--url must be a URL such as",
		},
		"URL with spaces and API path": {
			[]string{"org", "list", "--url", " " + s.url + "/api/v1/ ", "--token-file", s.tokenFile}, 0, "",
		},
		"quoted token": {
			[]string{"org", "list", "--url", s.url, "--token-file", writeFile(t, "quoted", `"`+testToken+`"`+"\r\n")}, 0, "",
		},
		"token with Bearer prefix": {
			[]string{"org", "list", "--url", s.url, "--token-file", writeFile(t, "header", "Bearer "+testToken)},
			1,
			"more than one word",
		},
		"missing file": {
			[]string{"org", "list", "--url", s.url, "--token-file", "/nonexistent"}, 1, "no such file",
		},
		"world-readable token file": {
			[]string{"org", "list", "--url", s.url, "--token-file", worldReadable}, 1, "accessible to all users",
		},
		"wrong token": {
			[]string{"org", "list", "--url", s.url, "--token-file", writeFile(t, "wrong", "x")},
			1,
			"not a valid operator token",
		},
		"connection refused": {
			[]string{"org", "list", "--url", "http://127.0.0.1:1", "--token-file", s.tokenFile}, 1, "refused",
		},
		"dev": {[]string{"org", "list", "--dev", dir, "--region", "us"}, 0, ""},
		"dev, unknown region": {
			[]string{"org", "list", "--dev", dir, "--region", "ap"}, 2, `no region "ap"; available regions: eu, us`,
		},
		"dev, default region":    {[]string{"org", "list", "--dev", dir}, 1, "127.0.0.1:1"},
		"dev and URL":            {[]string{"org", "list", "--dev", dir, "--url", s.url}, 2, "--dev cannot be combined with"},
		"dev directory is empty": {[]string{"org", "list", "--dev", t.TempDir()}, 1, "no such file"},
		"region without dev":     {[]string{"org", "list", "--region", "us"}, 2, "requires --dev"},
		"invalid output format":  {[]string{"org", "list", "-o", "xml", "--dev", dir}, 2, "must be table or json"},
		"unknown flag":           {[]string{"org", "list", "--colour"}, 2, "unknown flag"},
		"unknown command":        {[]string{"org", "destroy"}, 2, "no subcommand"},
		"unknown group":          {[]string{"frobnicate"}, 2, "no subcommand"},
		"unknown root flag":      {[]string{"--frobnicate"}, 2, "unknown flag"},
		"no argument":            {[]string{"org", "get"}, 2, "usage: domicile org get SLUG|ID"},
		"help":                   {[]string{"org"}, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, errMsg, code := s.runRaw("", test.args...)
			if code != test.code || !strings.Contains(errMsg, test.part) {
				t.Fatalf("exit %d %q, want %d %q", code, errMsg, test.code, test.part)
			}
		})
	}
	t.Run("environment", func(t *testing.T) {
		t.Setenv("DOMICILE_URL", s.url)
		t.Setenv("DOMICILE_TOKEN_FILE", s.tokenFile)
		if _, errMsg, code := s.runRaw("", "org", "list"); code != 0 {
			t.Fatal(errMsg)
		}
	})
}

// Every command must treat a wrong number of arguments and an unknown flag as usage errors.
func TestExitStatus_isTwoForUsageErrors(t *testing.T) {
	t.Parallel()
	s := &shell{t: t}
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		path := strings.Fields(cmd.CommandPath())[1:]
		for _, extra := range [][]string{{"a", "b", "c", "d"}, {"--frobnicate"}} {
			if _, errMsg, code := s.runRaw("", append(path, extra...)...); code != 2 {
				t.Errorf("domicile %s %s: exit %d %q, want 2", strings.Join(path, " "), strings.Join(extra, " "), code, errMsg)
			}
		}
		for _, child := range cmd.Commands() {
			walk(child)
		}
	}
	walk(New("test"))
	help, _, code := s.runRaw("", "--help")
	if code != 0 || !strings.Contains(help, "Exit status: 0") || !strings.Contains(help, "2 for an invalid command line") {
		t.Errorf("exit %d; the help does not explain the exit statuses:\n%s", code, help)
	}
}
