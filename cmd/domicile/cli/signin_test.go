package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/egress/dnstest"
)

// collapseSpaces replaces each run of white space with a single space, and trims both ends.
func collapseSpaces(out string) string { return strings.Join(strings.Fields(out), " ") }

func TestConnectionRequestCommand(t *testing.T) {
	t.Parallel()
	s, issuer := newShell(t), admintest.NewIssuer(t)
	secret := writeFile(t, "secret", "canary-51c2\n")
	s.run("org", "create", "acme", "--root-email", "root@acme.example")
	if out := s.run("request", "list", "acme"); out != "No requests.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	s.assertError(2, "--issuer and --client-id", "request", "create", "acme")
	var created api.ConnectionRequest
	s.runJSON(&created, "request", "create", "acme", "--issuer", issuer.URL, "--client-id", "domicile",
		"--client-secret-file", secret,
		"--secret-expires-in", "8760h", "--domain", "corp.example", "--break-glass", "it@corp.example", "--max-age",
		"1h", "--acr", "phr")
	if created.State != "draft" || created.ClientSecret != "given" || created.MaxAge != 3600 ||
		created.SecretExpires == nil || created.Discovery == nil {
		t.Fatalf("created %+v", created)
	}
	out := collapseSpaces(s.run("request", "edit", "acme", created.ID, "--scope", "groups", "--phone-may-change"))
	for _, row := range []string{"scopes openid profile email groups", "acr values phr", "client secret given",
		"organization acme connection", "domain corp.example, pending", "phone may be changed",
		"warning The identity provider"} {
		if !strings.Contains(out, row) {
			t.Fatalf("no %q in\n%s", row, out)
		}
	}
	s.run("request", "submit", "acme", created.ID)
	s.assertError(2, "--version is required", "request", "approve", "acme", created.ID)
	s.assertError(1, "has changed since you last read it", "request", "return", "acme", created.ID, "--version", "1",
		"--note", "x")
	s.runJSON(&created, "request", "get", "acme", created.ID)
	s.runJSON(&created, "request", "approve", "acme", created.ID, "--version", fmt.Sprint(created.Version))
	if list := collapseSpaces(s.run("request", "list", "--state", "approved")); !strings.Contains(list,
		"acme approved "+issuer.URL) {
		t.Fatalf("listed\n%s", list)
	}
	s.run("request", "activate", "acme", created.ID)
	s.assertError(1, "cannot delete an active connection request", "request", "delete", "acme", created.ID, "--yes")
	if out := s.run("request", "check", "acme", created.ID); !strings.Contains(out, issuer.URL+"/token") ||
		strings.Contains(out, "canary") {
		t.Fatalf("checked\n%s", out)
	}

	// A later request for the same connection inherits the connection's current settings.
	var next api.ConnectionRequest
	s.runJSON(&next, "request", "create", "acme", "--connection", created.Connection, "--just-in-time", "--break-glass",
		"it@corp.example,ops@corp.example")
	if next.Connection != created.Connection || next.ClientSecret != "kept" || next.MaxAge != 3600 ||
		len(next.Scopes) != 1 || !next.Phone.MayChange ||
		len(next.Domains) != 1 || len(next.Changes) != 3 || next.Changes[0].Field != "just_in_time" ||
		next.Changes[2].Field != "break_glass" {
		t.Fatalf("created %+v", next)
	}
	s.assertError(1, "(use --client-secret-file or --auth-method private_key_jwt)", "request", "edit", "acme", next.ID,
		"--client-id", "another")
	s.runJSON(&next, "request", "edit", "acme", next.ID, "--client-id", "another", "--client-secret-file", secret,
		"--shared-redirect")
	s.run("request", "submit", "acme", next.ID)
	s.runJSON(&next, "request", "get", "acme", next.ID)
	s.assertError(1, "trust_shared_callback is required", "request", "approve", "acme", next.ID, "--version",
		fmt.Sprint(next.Version))
	s.runJSON(&next, "request", "approve", "acme", next.ID, "--version", fmt.Sprint(next.Version),
		"--trust-shared-callback", "--note", "fine")
	if !strings.HasPrefix(next.Note, "Approved for the shared") || !strings.HasSuffix(next.Note, "\nfine") {
		t.Fatalf("note %q", next.Note)
	}
	s.run("request", "delete", "acme", next.ID, "--yes")
	s.assertError(1, `connection "nothing" not found in the organization`, "request", "create", "acme", "--connection",
		"nothing")

	var conn api.Connection
	newer := writeFile(t, "newer", "canary-51c3\n")
	s.runJSON(&conn, "connection", "rotate-secret", "acme", created.Connection, "--client-secret-file", newer,
		"--expires-in", "24h")
	s.assertError(1, "rotation is already in progress", "connection", "rotate-secret", "acme", created.Connection,
		"--client-secret-file", secret)
	s.runJSON(&conn, "connection", "rotate-secret", "acme", created.Connection, "--client-secret-file", secret,
		"--expires-in", "24h", "--replace-newest")
	if !conn.Rotating || conn.SecretExpires == nil {
		t.Fatalf("rotated %+v", conn)
	}
	s.run("connection", "drop-previous-secret", "acme", created.Connection, "--yes")
	s.assertError(2, "--client-secret-file is required", "connection", "rotate-secret", "acme", created.Connection)
	if out := collapseSpaces(s.run("connection", "get", "acme", created.Connection)); !strings.Contains(out,
		"initiate login uri https://us.example.com/login/initiate/"+created.Connection) ||
		!strings.Contains(out, "domains corp.example ") {
		t.Fatalf("got\n%s", out)
	}
	set := []string{
		"connection", "set", "acme", "--issuer", issuer.URL, "--client-id", "subsidiary", "--client-secret-file",
		secret, "--domain",
	}
	s.assertError(1, `is already used by connection "`, append(set, "Corp.example")...)
	s.runJSON(&conn, append(set, "Sub.example")...)
	if len(conn.Domains) != 1 || conn.Domains[0] != "sub.example" {
		t.Fatalf("set %+v", conn)
	}
	s.run("request", "disable", "acme", created.ID)
	s.run("request", "delete", "acme", created.ID, "--yes")
	if out := s.run("audit", "list", "acme", "--limit", "0"); !strings.Contains(out, "request.active") ||
		!strings.Contains(out, "operator") {
		t.Fatalf("audit\n%s", out)
	}
}

func TestDomainCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	if out := s.run("domain", "list", "acme"); out != "No domains.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	var created api.Domain
	s.runJSON(&created, "domain", "claim", "acme", "corp.example")
	if created.Record == nil || created.Record.Name != "_domicile-challenge.corp.example" || created.State != "pending" {
		t.Fatalf("created %+v", created)
	}
	if out := collapseSpaces(s.run("domain", "get", "acme", "corp.example")); !strings.Contains(out,
		"record value "+created.Record.Value) {
		t.Fatalf("got\n%s", out)
	}
	s.assertError(1, "public email service", "domain", "claim", "acme", "gmail.com")
	s.assertError(1, `domain "other.example" not found`, "domain", "verify", "acme", "other.example")
	wanted := "Expected a TXT record named " + created.Record.Name + " with the value " + created.Record.Value +
		", but found: "
	s.assertError(1, "corp.example is not verified (missing). "+wanted+"no record", "domain", "verify", "acme", "corp.example")
	s.dns.SetTXT(created.Record.Name, "v=spf1 -all", "domicile-verification=wrong")
	s.assertError(1, wanted+"v=spf1 -all | domicile-verification=wrong", "domain", "verify", "acme", "corp.example")
	s.dns.SetTXT(created.Record.Name+".corp.example", created.Record.Value)
	s.assertError(1,
		"the DNS record is named _domicile-challenge.corp.example.corp.example instead of _domicile-challenge.corp.example. Many DNS providers append the domain "+
			"automatically. Enter only _domicile-challenge as the record name", "domain", "verify", "acme", "corp.example")
	s.dns.SetTXT(created.Record.Name, `"`+created.Record.Value+`"`)
	if out := collapseSpaces(s.run("domain", "verify", "acme", "corp.example")); !strings.Contains(out, "state verified") {
		t.Fatalf("verified\n%s", out)
	}
	for name, want := range map[string]string{
		"ada@Corp.example": "name corp.example known yes", "other.example": "name other.example known no",
	} {
		if out := strings.Join(strings.Fields(s.run("domain", "lookup", name)), " "); !strings.HasPrefix(out, want) {
			t.Errorf("lookup of %s printed %s", name, out)
		}
	}
	s.dns.SetMode(dnstest.Refusing)
	s.assertError(1, "corp.example is not verified (unclear)", "domain", "verify", "acme", "corp.example")
	s.run("domain", "delete", "acme", "corp.example", "--yes")
	s.assertError(1, `domain "corp.example" not found`, "domain", "get", "acme", "corp.example")
}

func TestSessionAndLinkCommands(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--session-lifetime", "1h", "--session-idle", "10m", "--require-sso", "--phone-may-change")
	if out := s.run("org", "update", "acme", "--phone-must-confirm"); !strings.Contains(out, "sessions         1h0m0s\n") ||
		!strings.Contains(out, "phone            may be changed, must be confirmed\n") {
		t.Fatalf("updated to\n%s", out)
	}
	if out := s.run("session", "list", "acme"); out != "No active sessions.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	if out := s.run("link", "list", "acme"); out != "No links.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	s.run("session", "end", "acme", "--all", "--yes")
	s.assertError(1, `"nothing" is neither a session ID nor`, "session", "end", "acme", "nothing", "--yes")
	s.assertError(1, `user "nobody" not found`, "session", "end", "acme", "--user", "nobody", "--yes")
	for _, args := range [][]string{{"acme"}, {"acme", "x", "--all"}, {"acme", "--user", "x", "--all"}} {
		s.assertError(2, "specify exactly one of the following: a session", append([]string{"session", "end", "--yes"}, args...)...)
	}
	s.assertError(1, `user "nobody" not found`, "link", "delete", "acme", "nobody", "nothing", "--yes")
	s.assertError(1, `user "nobody" not found`, "link", "delete", "acme", "nobody", "--yes")
	s.assertError(2, "--limit", "audit", "list", "acme", "--limit", "-1")
}

func TestSignInPreview_saysIfItListsOnlySomeUsers(t *testing.T) {
	t.Parallel()
	listed := []api.LockedPerson{{Locked: true}, {Sessions: 2}}
	for _, tc := range []struct{ lockedOut, sessions, wantRows int }{{1, 2, 0}, {2, 2, 1}, {1, 3, 1}} {
		preview := api.SignInPreview{LockedOut: tc.lockedOut, Sessions: tc.sessions, People: listed}
		if rows := unlistedUsersRow(&preview); len(rows) != tc.wantRows {
			t.Errorf("%+v has the rows %q, want %d", preview, rows, tc.wantRows)
		}
	}
}

func TestSignInLogCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	if out := s.run("sign-in", "list", "acme"); out != "No entries.\n" {
		t.Fatalf("an empty list is %q", out)
	}
	var org api.Organization
	s.runJSON(&org, "org", "get", "acme")
	s.ledger.MustApply(directory.OrganizationID(org.ID), &command.RecordRefusals{Rows: []directory.SignIn{
		{
			At: directory.Time(time.Now().UnixMicro()), Method: directory.SignInProvider, Reason: "not_provisioned",
			Reference: "4F2A9C01", Agent: "Firefox on Linux", Address: "192.0.2.7",
			Details: &directory.SignInDetails{TypedEmail: "k@acme.example", Account: directory.ReceivedAccount{Subject: "id-of-kim", Name: "Kim Berg"}},
		},
		{
			At: directory.Time(time.Now().UnixMicro()), Method: directory.SignInLocal, Reason: "code_wrong",
			Reference: "00000000", More: 7,
		},
	}})
	out := collapseSpaces(s.run("sign-in", "list", "acme", "--refused"))
	for _, row := range []string{
		"provider - not_provisioned 4F2A9C01 Firefox on Linux 192.0.2.7", "local - code_wrong, and 7 more 00000000 - -",
	} {
		if !strings.Contains(out, row) {
			t.Fatalf("no %q in\n%s", row, out)
		}
	}
	var rows []api.SignInRow
	s.runJSON(&rows, "sign-in", "list", "acme", "--reference", "4f2a9c01", "--limit", "0")
	if len(rows) != 1 || rows[0].Reason != "not_provisioned" || rows[0].Outcome != "refused" {
		t.Fatalf("rows %+v", rows)
	}
	out = collapseSpaces(s.run("sign-in", "get", "acme", rows[0].ID))
	for _, row := range []string{"account subject id-of-kim", "account name Kim Berg", "typed address (not verified) k@acme.example"} {
		if !strings.Contains(out, row) || strings.Contains(out, "provider's error") {
			t.Errorf("no %q, or an empty error, in\n%s", row, out)
		}
	}
	if out := s.run("sign-in", "list", "acme", "--user", "nobody"); out != "No entries.\n" {
		t.Fatalf("sign-ins of an unknown user: %q", out)
	}
	s.assertError(2, "--limit", "sign-in", "list", "acme", "--limit", "-1")
	s.assertError(2, "no subcommand", "sign-in", "lost")
}
