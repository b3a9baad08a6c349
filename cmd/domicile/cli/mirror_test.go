package cli

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cmd/domicile/mirror"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/test/postgres"
)

// The subtests share one PostgreSQL server, because creating one takes a second.
func TestMirror(t *testing.T) {
	server, err := postgres.New(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	for name, subtest := range map[string]func(*mirrorFixture){
		"changes": testMirrorChanges, "attributes": testMirrorAttributes, "foreign_keys": testMirrorForeignKeys,
		"whole_states": testMirrorAtomicUpdates,
		"outages":      testMirrorOutages, "one_organization": testMirrorOneOrganization, "moves": testMirrorMoves,
		"refusals":   testMirrorErrors,
		"unverified": testMirrorUnverifiedEmails, "texts": testMirrorUnusualStrings, "status": testMirrorStatus,
		"manual": testMirrorDocs, "withheld_without_a_key": testMirrorDropsWithheldAttributesAfterKeyRevocation,
	} {
		t.Run(name, func(t *testing.T) { subtest(newMirrorFixture(t, server, name)) })
	}
}

const (
	selectUserNames   = "SELECT user_name FROM domicile.people ORDER BY 1"
	selectMemberships = "SELECT t.name, p.user_name, role FROM domicile.memberships LEFT JOIN domicile.teams t ON t.id = team_id LEFT JOIN domicile.people p ON p.id = person_id ORDER BY 1, 2"
	selectRoles       = "SELECT p.user_name, role FROM domicile.roles LEFT JOIN domicile.people p ON p.id = person_id ORDER BY 1, 2"
	countAcmeRows     = "SELECT count(*) FROM (SELECT FROM domicile.organizations UNION ALL SELECT FROM domicile.people UNION ALL SELECT FROM domicile.roles) rows"
	deactivatedAlan   = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"alan","emails":[{"value":"alan@acme.example"}],"active":false}`
)

func (s *mirrorFixture) setReferenceID(user, reference string) {
	s.ledger.MustApply(directory.OrganizationID(s.acme), &command.PutReferences{
		References: []directory.Reference{{Kind: directory.ReferenceUser, ID: user, Value: reference}},
	})
}

func testMirrorChanges(s *mirrorFixture) {
	s.createUsers("ada", "alan")
	s.setReferenceID("ada", "42")
	s.run("role", "create", "--id", "billing", "--name", "Billing")
	s.run("team", "create", "acme", "--name", "Payments")
	s.run("team", "add", "acme", "Payments", "ada")
	if log := s.catchUp(); !strings.Contains(log, "organizations=1 people=2 teams=1 memberships=1 roles=2") {
		s.t.Errorf("log after a snapshot:\n%s", log)
	}
	s.wantRows("SELECT reference_id, slug, domains, suspended, deleted FROM domicile.organizations",
		"customer-7 acme {acme.example} f f")
	s.wantRows("SELECT id, reference_id, email, email_verified, active, source, attributes FROM domicile.people ORDER BY 1",
		"ada 42 ada@acme.example t t scim {}; alan - alan@acme.example t t scim {}")

	provider := s.scimRequester("acme")
	s.run("user", "invite", "acme", "guest@other.example")
	s.run("team", "add", "acme", "Payments", "ada", "--role", "administrator")
	s.run("team", "add", "acme", "Payments", "alan")
	s.run("team", "update", "acme", "Payments", "--name", "Money")
	s.run("user", "give-role", "acme", "ada", "billing")
	s.run("user", "give-role", "acme", "ada", "owner")
	s.catchUpFromEvents()
	s.wantRows(selectMemberships, "Money ada administrator; Money alan member")
	s.wantRows(selectRoles, "ada billing; ada owner; alan member; guest@other.example member")
	s.wantRows("SELECT user_name FROM domicile.people WHERE NOT email_verified", "guest@other.example")

	provider(http.MethodPut, "/Users/alan", deactivatedAlan)
	s.run("user", "delete", "acme", "guest@other.example")
	s.run("org", "update", "acme", "--domain", "other.example", "--reference-id", "customer-8")
	s.catchUpFromEvents()
	s.wantRows("SELECT id, active, email_verified FROM domicile.people ORDER BY 1", "ada t f; alan f f")
	s.wantRows(selectRoles, "ada billing; ada owner")
	s.wantMatchesRegion()

	s.run("user", "restore", "acme", "guest@other.example")
	s.run("user", "invite", "acme", "brief@acme.example", "--team", "Money")
	s.run("user", "delete", "acme", "brief@acme.example")
	s.run("user", "erase", "acme", "brief@acme.example", "--yes")
	s.catchUpFromEvents()
	s.wantRows(selectUserNames, "ada; alan; guest@other.example")
	s.wantRows(selectMemberships, "Money ada administrator")
	s.run("team", "delete", "acme", "Money", "--yes")
	s.catchUpFromEvents()
	s.wantMatchesRegion()

	s.run("org", "delete", "acme", "--yes")
	s.catchUpFromEvents()
	s.wantRows(countAcmeRows, "0")
}

func testMirrorUnverifiedEmails(s *mirrorFixture) {
	const verified = "SELECT user_name, email_verified FROM domicile.people ORDER BY 1"
	file := writeFile(s.t, "t.csv", "id,email,email_verified\n1,ann@acme.example,false\n")
	s.runImport(0, file, "--organization", "acme")
	s.catchUp()
	s.wantRows(verified, "ann@acme.example f")
	s.runImport(0, file, "--organization", "acme", "--trust-emails")
	s.runImport(0, writeFile(s.t, "t.csv", "id,email,email_verified\n2,bob@acme.example,false\n"), "--organization", "acme")
	s.catchUpFromEvents()
	s.wantRows(verified, "ann@acme.example t; bob@acme.example f")
}

func testMirrorAttributes(s *mirrorFixture) {
	const attributes = "SELECT attributes FROM domicile.people"
	s.createUsers("ada")
	s.withKey().catchUp()
	s.wantRows(attributes, "{}")
	titles := s.withKey("--attribute", "title")
	titles.catchUp()
	s.wantRows(attributes, `{"title": "Engineer"}`)
	s.withKey("--attribute", "title").catchUpFromEvents()

	stop, ended := titles.startMirror(s.url)
	s.createUsers("alan")
	s.waitForRows(selectUserNames, "ada; alan")
	s.withKey().catchUp()
	s.createUsers("grace")
	select {
	case <-ended:
	case <-time.After(30 * time.Second):
	}
	if err := stop(); err == nil || !strings.Contains(err.Error(), "has taken over") {
		s.t.Errorf("two mirrors with different attributes: %v", err)
	}
	s.wantRows(attributes+" WHERE attributes <> '{}'", "")

	titles.catchUp()
	s.wantRows(attributes+" GROUP BY 1", `{"title": "Engineer"}`)
	s.run("org", "update", "acme", "--withhold", "title")
	titles.catchUp()
	s.wantRows(attributes+" GROUP BY 1", "{}")
}

// The application's own views and foreign keys on the mirrored tables survive a new snapshot, and do not block the
// mirror.
func testMirrorForeignKeys(s *mirrorFixture) {
	s.createUsers("ada", "alan", "grace", "linus", "rosa")
	s.setReferenceID("alan", "42")
	s.catchUp()
	s.mustQuery(`CREATE VIEW staff AS SELECT id FROM domicile.people WHERE active ORDER BY 1;
		CREATE TABLE notes (person text, organization text REFERENCES domicile.organizations, FOREIGN KEY (person, organization) REFERENCES domicile.people DEFERRABLE INITIALLY DEFERRED);
		CREATE TABLE drafts (person text, organization text, FOREIGN KEY (person, organization) REFERENCES domicile.people ON DELETE CASCADE);
		INSERT INTO notes SELECT id, organization_id FROM domicile.people WHERE id IN ('alan', 'grace');
		INSERT INTO drafts SELECT id, organization_id FROM domicile.people WHERE id IN ('ada', 'linus')`)
	const adasRow, selectDeleted = "SELECT xmin FROM domicile.people WHERE id = 'ada'", "SELECT id, user_name, email, emails, reference_id, active FROM domicile.people WHERE deleted ORDER BY 1"
	written := s.mustQuery(adasRow)
	provider := s.scimRequester("acme")
	provider(http.MethodDelete, "/Users/alan", "")
	s.catchUpFromEvents()
	s.wantRows(selectDeleted, "alan - - {} - f")
	s.run("user", "restore", "acme", "alan")
	s.catchUpFromEvents()
	s.wantRows(selectDeleted, "")

	for _, id := range []string{"grace", "linus", "rosa"} {
		provider(http.MethodDelete, "/Users/"+id, "")
	}
	s.expireEvents()
	if log := s.catchUp(); !strings.Contains(log, "events were missed") {
		s.t.Errorf("log after events expired:\n%s", log)
	}
	s.wantRows("TABLE staff", "ada; alan")
	s.wantRows(selectDeleted, "grace - - {} - f")
	s.wantRows("SELECT person FROM drafts", "ada")
	s.wantRows(adasRow, written)

	s.run("org", "delete", "acme", "--yes")
	s.catchUpFromEvents()
	s.wantRows(selectDeleted, "alan - - {} - f; grace - - {} - f")
	s.wantRows("SELECT name, reference_id, suspended, deleted FROM domicile.organizations", "- - t t")
	s.mustQuery("DELETE FROM notes; DELETE FROM domicile.mirror")
	s.catchUp()
	s.wantRows(countAcmeRows, "0")
}

// Readers never see a partial snapshot, or a partial change whose events span several pages.
func testMirrorAtomicUpdates(s *mirrorFixture) {
	var names []string
	for i := range 1100 {
		names = append(names, fmt.Sprint("p", i))
	}
	ids := s.createUsers(names...)
	var truncated atomic.Bool
	var seen []string // result of the watched query at each request
	watched := "SELECT count(*) FROM pg_tables WHERE schemaname = 'domicile'"
	region := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
		rows, err := s.query(watched)
		if err != nil {
			s.t.Error(err)
		}
		seen = append(seen, rows)
		if isEventsRequest(r) || strings.HasSuffix(r.URL.Path, "/source") || truncated.Swap(true) {
			return false
		}
		request, _ := http.NewRequestWithContext(r.Context(), http.MethodGet, s.url+r.URL.Path, nil)
		request.Header = r.Header
		if resp, err := http.DefaultClient.Do(request); err == nil {
			body, _ := io.ReadAll(resp.Body)
			_ = resp.Body.Close()
			_, _ = w.Write(body[:strings.LastIndex(string(body), `{"id"`)]) // truncate the snapshot
		}
		return true
	})
	wantSeen := func(want string) {
		s.t.Helper()
		seen = nil
		if err := s.runAt(s.t.Context(), region, "mirror", "--once", "--to-file", s.urlFile); err != nil ||
			strings.Join(seen, " ") != want {
			s.t.Errorf("%s returned %q, want %q (%v)", watched, seen, want, err)
		}
	}
	wantSeen("0 0 0 0 7")
	s.ledger.MustApply(directory.OrganizationID(s.acme), &command.CreateGroup{
		ID: "all", Source: directory.SourceSCIM, Members: ids,
		GroupFields: command.GroupFields{DisplayName: "All", DisplayNameKey: "all"},
	})
	watched = "SELECT count(*) FROM domicile.memberships"
	wantSeen("0 0 0 0")
	s.wantRows(watched, "1100")
}

// Two mirrors share a schema during outages of the region and of the database.
func testMirrorOutages(s *mirrorFixture) {
	var down atomic.Bool
	var rejected atomic.Int32
	region := s.startProxy(func(w http.ResponseWriter, _ *http.Request) bool {
		if !down.Load() {
			return false
		}
		rejected.Add(1)
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	down.Store(true)
	first, _ := s.startMirror(region)
	second, _ := s.startMirror(region)
	s.createUsers("ada")
	for rejected.Load() < 2 {
		time.Sleep(10 * time.Millisecond)
	}
	down.Store(false)
	s.waitForRows(selectUserNames, "ada")
	s.mustQuery(`CREATE TABLE told (id text);
		CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO told VALUES (NEW.id); RETURN NEW; END';
		CREATE TRIGGER tell BEFORE INSERT ON domicile.people FOR EACH ROW EXECUTE FUNCTION tell()`)
	s.createUsers("alan")
	if err := s.server.Kill(); err != nil {
		s.t.Fatal(err)
	}
	s.createUsers("grace")
	if err := s.server.Start(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	s.waitForRows(selectUserNames, "ada; alan; grace")
	s.createUsers("linus")
	s.waitForRows(selectUserNames, "ada; alan; grace; linus")
	if one, other := first(), second(); one != nil || other != nil {
		s.t.Errorf("the mirrors ended with %v and %v", one, other)
	}
	s.wantRows("SELECT id FROM told ORDER BY 1", "alan; grace; linus") // each event was applied exactly once
	s.wantMatchesRegion()

	down.Store(true)
	if err := s.runAt(s.t.Context(), region, "mirror", "--once", "--to-file", s.urlFile, "--give-up-after",
		"1s"); err == nil || !strings.Contains(err.Error(), "502") {
		s.t.Errorf("--once while the region is down: %v", err)
	}
}

func testMirrorOneOrganization(s *mirrorFixture) {
	s.createUsers("ada")
	s.run("org", "create", "globex")
	s.run("user", "invite", "globex", "hank@globex.example")
	limited := s.withKey("--organization", "acme")
	own := s.withKey("--of", "acme")
	foreign := s.withKey("--organization", "globex")
	limited.wantMirrorError("--of")
	limited.wantMirrorError("use the organization ID", "--of", "acme")
	s.wantMirrorError(`organization "initech" not found`, "--of", "initech")
	limited.catchUp("--of", s.acme)
	s.createUsers("alan")
	own.catchUpFromEvents("--of", s.acme)
	s.catchUpFromEvents("--of", "acme")
	foreign.wantMirrorError(`organization "`+s.acme+`" not found`, "--of", s.acme)
	s.wantMirrorError("is a copy of organization " + s.acme)
	s.wantMirrorError("is a copy of organization "+s.acme, "--of", "globex")
	s.wantRows(selectUserNames, "ada; alan")

	s.run("org", "delete", "acme", "--yes")
	limited.wantMirrorError("was deleted", "--of", s.acme)
	s.wantRows(countAcmeRows, "0")
	s.wantMirrorError("was deleted", "--of", "acme")
}

func testMirrorMoves(s *mirrorFixture) {
	s.run("user", "invite", "acme", "ada@acme.example")
	eu := newOtherCluster(s.t, 1)
	s.catchUp()
	s.catchUp("--of", "acme", "--schema", "acme")
	s.withCluster(eu).catchUp("--schema", "eu")
	s.expectError(1, "ask an owner to consent", "org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.tokenFile)
	s.consentToMove("eu")
	s.run("org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.tokenFile)
	s.catchUpFromEvents()
	s.wantRows(countAcmeRows, "0")
	s.withCluster(eu).catchUp("--schema", "eu")
	s.wantRows("SELECT o.reference_id, email FROM eu.people, eu.organizations o", "customer-7 ada@acme.example")

	s.wantMirrorError("has moved to https://eu.example.com", "--of", "acme", "--schema", "acme")
	s.wantRows("SELECT count(*) FROM acme.people", "0")
	s.withCluster(eu).wantMirrorError("is a copy of organization", "--of", "acme", "--schema", "acme")
	s.mustQuery("DELETE FROM acme.mirror")
	s.withCluster(eu).catchUp("--of", "acme", "--schema", "acme")
	s.wantRows("SELECT email FROM acme.people", "ada@acme.example")
}

func testMirrorErrors(s *mirrorFixture) {
	s.createUsers("ada")
	s.mustQuery(`CREATE ROLE copier LOGIN PASSWORD 'se/cret'; CREATE TABLE people (name text)`)
	s.mustQuery(`CREATE DATABASE latin ENCODING LATIN1 TEMPLATE template0`)
	to := func(url string) []string { return []string{"--to-file", writeFile(s.t, "url", url)} }
	copier := to("\ufeff" + s.server.URL("copier:se%2Fcret", s.database))
	s.wantMirrorError("permission denied", copier...)
	s.mustQuery("CREATE SCHEMA domicile AUTHORIZATION copier")
	s.catchUp(copier...)

	s.withCluster(newOtherCluster(s.t, 1)).wantMirrorError("is a copy of region us")
	s.withCluster(newOtherCluster(s.t, 0)).wantMirrorError("this is region us (cluster cluster-2)")
	s.wantMirrorError("is a copy of region us", "--of", "acme")
	s.wantMirrorError(`"people" already exists`, "--schema", "public")
	s.wantMirrorError("password authentication failed", to(s.server.URL("copier:wrong", s.database))...)
	s.wantMirrorError(`"none" does not exist`, to(s.server.URL("postgres", "none"))...)
	s.wantMirrorError("encoding LATIN1", to(s.server.URL("postgres", "latin"))...)
	for _, url := range []string{
		"DATABASE_URL=" + s.server.URL("copier:secret", "x"), s.server.URL("copier:secret%zz", "x"),
		s.server.URL("copier:secret", "x") + "&connect_timeout=soon",
	} {
		_, stderr, code := s.runRaw("", append(to(url), "mirror", "--url", s.url, "--token-file", s.tokenFile)...)
		if code != 1 || !strings.Contains(stderr, "postgres://USER") || strings.Contains(stderr, "secret") {
			s.t.Errorf("%s: exit %d: %s", url, code, stderr)
		}
	}
	s.expectError(2, "to-file", "mirror")
	s.expectError(2, "a file that contains the URL", "mirror", "--to-file", s.server.URL("postgres", s.database))
	s.expectError(2, "--schema must", "mirror", "--to-file", s.urlFile, "--schema", `a"b`)
	stranger := s.withKey()
	stranger.tokenFile = writeFile(s.t, "key", "dom_us_none")
	stranger.wantMirrorError("not a valid operator token or API key")
	s.mustQuery("UPDATE domicile.mirror_version SET version = version + 1")
	s.wantMirrorError("use a newer domicile")
	s.wantRows(selectUserNames, "ada")
}

// PostgreSQL rejects NUL bytes in text values, and long values in most indexes.
func testMirrorUnusualStrings(s *mirrorFixture) {
	titles := s.withKey("--attribute", "title")
	titles.catchUp()
	var long strings.Builder
	for i := range 400 {
		fmt.Fprint(&long, i*i*7919)
	}
	const odd = "a\x00'\\\t\n😀 domicile.$$"
	s.ledger.MustApply(directory.OrganizationID(s.acme), &command.CreateUser{
		ID: "odd", Source: directory.SourceSCIM,
		UserFields: command.UserFields{
			Active: true, UserName: odd, UserNameKey: odd, DisplayName: odd, ExternalID: odd,
			Emails:     []string{long.String() + "@acme.example", odd},
			Attributes: `{"title":"a\u0000b \\u0000"}`,
		},
	})
	s.createGroup("acme", odd)
	const texts = "SELECT display_name, name, attributes->>'title' FROM domicile.people, domicile.teams"
	stored := strings.ReplaceAll(odd, "\x00", "\uFFFD")
	titles.catchUpFromEvents()
	s.wantRows(texts, stored+" "+stored+" a\uFFFDb \\u0000")
	titles.wantMatchesRegion()
}

func testMirrorStatus(s *mirrorFixture) {
	status := []string{"mirror", "status", "--to-file", s.urlFile, "--max-behind", "10m"}
	s.expectError(1, "does not contain a snapshot", status...)
	s.catchUp()
	s.mustQuery("UPDATE domicile.mirror SET as_of = now() - interval '1 hour'")
	s.expectError(1, "may be up to 1h0m", status...)
	s.catchUpFromEvents() // without events
	var state mirror.State
	if s.runJSON(&state, status...); state.Region != "us" || state.Position == "" || state.Behind > 600 {
		s.t.Errorf("the status is %+v", state)
	}
	if out := s.run(status...); !strings.Contains(out, "region us") || !strings.Contains(out, state.Position) {
		s.t.Errorf("status as a table:\n%s", out)
	}
}

// The example query in docs/mirror.md must work, and that page must list every column.
func testMirrorDocs(s *mirrorFixture) {
	page, err := os.ReadFile("../../../docs/mirror.md")
	if err != nil {
		s.t.Fatal(err)
	}
	s.createUsers("ada", "alan")
	s.setReferenceID("ada", "42")
	s.run("team", "create", "acme", "--name", "Payments")
	s.run("team", "add", "acme", "Payments", "ada")
	s.catchUp()
	s.mustQuery("CREATE TABLE users (id bigint, customer_id text); INSERT INTO users VALUES (42, 'customer-7'), (43, 'customer-7')")
	_, query, _ := strings.Cut(string(page), "```sql\n")
	query, _, _ = strings.Cut(query, "```")
	s.wantRows(query, "42 t {member} {Payments}")
	for column := range strings.SplitSeq(s.mustQuery(`SELECT table_name, column_name FROM information_schema.columns
		WHERE table_schema = 'domicile' AND table_name NOT LIKE 'mirror%'`), "; ") {
		table, name, _ := strings.Cut(column, " ")
		_, row, _ := strings.Cut(string(page), "\n| `"+table+"` |")
		if row, _, _ = strings.Cut(row, "\n"); !strings.Contains(row, "`"+name+"`") {
			s.t.Errorf("the manual lacks %s.%s", table, name)
		}
	}
}
