package cli

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/cmd/domicile/node/services"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// newOtherCluster returns a shell for a second cluster, in test region 0 or 1. It defines the same custom role as
// newShellWithOrganization.
func newOtherCluster(t *testing.T, region int, changes ...func(*services.Parts)) *shell {
	var ledger *fsmtest.Ledger
	s := newShell(t, func(p *services.Parts) {
		p.Region = p.Regions[region]
		p.Identity.Region, p.Identity.Cluster = p.Region.ID, "cluster-2"
		ledger = fsmtest.New(t, state.Identity{Region: p.Region.ID, Cluster: p.Identity.Cluster}, levels.Max)
		p.Ledger = ledger
		for _, change := range changes {
			change(p)
		}
	})
	s.ledger = ledger
	s.run("role", "create", "--id", "billing", "--name", "Billing")
	return s
}

// createOwnersKey creates an API key of acme that the owner olga@acme.example holds.
func (s *shell) createOwnersKey() (id, key string) {
	var acme api.Organization
	s.runJSON(&acme, "org", "get", "acme")
	var holder api.User
	s.runJSON(&holder, "user", "invite", "acme", "olga@acme.example", "--role", "owner")
	secret, hash := seal.MintToken("dom_us_key_")
	create := &command.CreateKey{ID: directory.KeyID(seal.NewID()), Hash: hash, KeyFields: directory.KeyFields{
		Name: "Owner", Rights: []string{"organizations:write"},
		Expires: directory.Time(s.ledger.Now().Add(time.Hour).UnixMicro()),
	}}
	if _, err := s.ledger.Propose(s.t.Context(), command.Command{
		Organization: directory.OrganizationID(acme.ID), Actor: "user:" + holder.ID, Payload: create,
	}); err != nil {
		s.t.Fatal(err)
	}
	return string(create.ID), secret.Reveal()
}

// consentToMove gives consent to move the acme organization, using an owner's API key. It returns the organization ID.
func (s *shell) consentToMove(region string) string {
	var acme api.Organization
	s.runJSON(&acme, "org", "get", "acme")
	_, key := s.createOwnersKey()
	owner := *s
	owner.tokenFile = writeFile(s.t, "key", key)
	owner.run("move", "consent", acme.ID, "--to", region)
	return acme.ID
}

// exportFiles exports acme and returns the contents of each file, keyed by file name. It omits the files named in the
// arguments.
func (s *shell) exportFiles(without ...string) map[string]string {
	dir, files := s.t.TempDir(), make(map[string]string)
	s.run("org", "export", "acme", "--out", dir)
	names, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	for _, file := range names {
		if name := strings.TrimSuffix(filepath.Base(file), ".json"); !slices.Contains(without, name) {
			files[name] = string(readJSON[json.RawMessage](s.t, file))
		}
	}
	return files
}

// assertResponse sends a request with the operator token, and checks that the response has the given status and contains
// substr.
func (s *shell) assertResponse(status int, substr, method, path, body string) {
	s.t.Helper()
	request, _ := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	request.Host = "us.example.com"
	request.Header.Set("Authorization", "Bearer "+testToken)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != status || !strings.Contains(string(text), substr) {
		s.t.Errorf("%s %s: %s, want %d with %q in %s", method, path, resp.Status, status, substr, text)
	}
}

// An organization can be moved to another region by copying files manually. The old region must then point all callers
// to the new one.
func TestMove_supportsManualFileTransfer(t *testing.T) {
	us, _ := newShellWithOrganization(t)
	eu := newOtherCluster(t, 1)
	t.Chdir(t.TempDir())
	writeWindowsFile := func(text string) string {
		return writeFile(t, "carried", "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"))
	}
	eu.run("org", "create", "acme")
	us.run("move", "request", "acme", "--to", writeWindowsFile(eu.run("move", "destination")))
	id := us.consentToMove("eu")
	us.run("move", "archive", "acme", "--out", "first")
	first, err := os.ReadFile("first")
	if err != nil {
		t.Fatal(err)
	}
	eu.assertError(1, "corrupt or truncated", "move", "import", writeFile(t, "half", string(first[:len(first)/2])))
	eu.assertError(1, "not an organization archive", "move", "import", eu.tokenFile)
	us.assertError(1, "created for eu/cluster-2", "move", "import", "first")
	eu.assertError(1, `the short name "acme" is already used`, "move", "import", writeWindowsFile(string(first)))
	us.run("user", "invite", "acme", "late@acme.example")
	us.run("move", "freeze", "acme")
	us.run("move", "archive", "acme", "--since", "first", "--out", "final")
	eu.run("move", "import", "final", "--slug", "acme-us")
	us.run("move", "finish", "acme", "--receipt", "acme-us.receipt", "--yes")
	eu.run("user", "get", "acme-us", "late@acme.example")

	const newLoginLink = `href="https://eu.example.com/login/acme-us"`
	for _, c := range [][4]string{
		{"https://eu.example.com/scim/v2/" + id, http.MethodPost, "/scim/v2/" + id + "/Users", "not read"},
		{"https://eu.example.com", http.MethodPost, api.OrganizationsPath + "/" + id + "/teams", "not read"},
		{newLoginLink, http.MethodGet, "/login/acme"},
		{newLoginLink, http.MethodGet, "/console/acme/people"},
		{newLoginLink, http.MethodPost, "/login/start", "email=P1@acme.example"},
		{newLoginLink, http.MethodPost, "/login/local/mail", "email=ivy@acme.example&organization=acme"},
	} {
		us.assertResponse(http.StatusMisdirectedRequest, c[0], c[1], c[2], c[3])
	}
	us.assertResponse(http.StatusServiceUnavailable, "mail server", http.MethodPost, "/login/local/mail",
		"email=guest-elsewhere@acme.example")
	us.run("org", "create", "acme")
	us.run("user", "invite", "acme", "new@other.example")
}

func TestOrgCopy(t *testing.T) {
	t.Parallel()
	live, _ := newShellWithOrganization(t)
	test := newOtherCluster(t, 1)
	live.run("org", "copy", "acme", "--to-url", test.url, "--to-token-file", test.tokenFile)
	files := test.exportFiles()
	for name, text := range files {
		if found := regexp.MustCompile(`acme\.example|Zoë|Köchin|Ivy|127\.0\.0\.1`).FindString(text); found != "" {
			t.Errorf("%s contains %s", name, found)
		}
	}
	if !strings.Contains(files["scim-users"], "user-205@acme.invalid") || !strings.Contains(files["teams"], "Küche/Bar") {
		t.Errorf("people or teams are missing: %.500s", files["scim-users"])
	}
}
