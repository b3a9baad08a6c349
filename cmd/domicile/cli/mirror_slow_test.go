//go:build slow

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
	"domicile/internal/api"
	"domicile/test/postgres"
)

// The subtests share one PostgreSQL server, because creating one takes a second.
func TestMirror(t *testing.T) {
	t.Parallel()
	server, err := postgres.New(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	for name, subtest := range map[string]func(*mirrorFixture){
		"changes": testMirrorAppliesChanges, "attributes": testMirrorAttributes, "foreign_keys": testMirrorForeignKeys,
		"whole_states": testMirrorAtomicUpdates,
		"outages":      testMirrorSurvivesOutages, "one_organization": testMirrorOneOrganization,
		"moves":      testMirrorHandlesOrganizationMove,
		"refusals":   testMirrorErrors,
		"unverified": testMirrorUnverifiedEmails, "texts": testMirrorUnusualStrings, "status": testMirrorStatus,
		"manual": testMirrorDocs, "withheld_without_a_key": testMirrorDropsWithheldAttributes,
		"pooler": testMirrorBehindPgBouncer, "query_modes": testMirrorQueryModes,
		"publication": testMirrorInPublishedDatabase, "replica_identity": testMirrorRepairsReplicaIdentity,
		"transaction_timeout": testMirrorDisablesTransactionTimeout,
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

func (f *mirrorFixture) setReferenceID(user, reference string) {
	f.ledger.MustApply(directory.OrganizationID(f.acme), &command.PutReferences{
		References: []directory.Reference{{Kind: directory.ReferenceUser, ID: user, Value: reference}},
	})
}

func testMirrorAppliesChanges(f *mirrorFixture) {
	f.createUsers("ada", "alan")
	f.setReferenceID("ada", "42")
	f.run("role", "create", "--id", "billing", "--name", "Billing")
	f.run("team", "create", "acme", "--name", "Payments")
	f.run("team", "add", "acme", "Payments", "ada")
	if log := f.runMirrorOnce(); !strings.Contains(log, "organizations=1 people=2 teams=1 memberships=1 roles=2") {
		f.t.Errorf("log after a snapshot:\n%s", log)
	}
	f.assertRows("SELECT reference_id, slug, domains, suspended, deleted FROM domicile.organizations",
		"customer-7 acme {acme.example} f f")
	f.assertRows("SELECT id, reference_id, email, email_verified, active, source, attributes FROM domicile.people ORDER BY 1",
		"ada 42 ada@acme.example t t scim {}; alan - alan@acme.example t t scim {}")

	provider := f.newSCIMRequester("acme")
	f.run("user", "invite", "acme", "guest@other.example")
	f.run("team", "add", "acme", "Payments", "ada", "--role", "administrator")
	f.run("team", "add", "acme", "Payments", "alan")
	f.run("team", "update", "acme", "Payments", "--name", "Money")
	f.run("user", "give-role", "acme", "ada", "billing")
	f.run("user", "give-role", "acme", "ada", "owner")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectMemberships, "Money ada administrator; Money alan member")
	f.assertRows(selectRoles, "ada billing; ada owner; alan member; guest@other.example member")
	f.assertRows("SELECT user_name FROM domicile.people WHERE NOT email_verified", "guest@other.example")

	provider(http.MethodPut, "/Users/alan", deactivatedAlan)
	f.run("user", "delete", "acme", "guest@other.example", "--yes")
	f.run("org", "update", "acme", "--domain", "other.example", "--reference-id", "customer-8")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows("SELECT id, active, email_verified FROM domicile.people ORDER BY 1", "ada t f; alan f f")
	f.assertRows(selectRoles, "ada billing; ada owner")
	f.assertTablesMatchRegion()

	f.run("user", "restore", "acme", "guest@other.example")
	f.run("user", "invite", "acme", "brief@acme.example", "--team", "Money")
	f.run("user", "delete", "acme", "brief@acme.example", "--yes")
	f.run("user", "erase", "acme", "brief@acme.example", "--yes")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectUserNames, "ada; alan; guest@other.example")
	f.assertRows(selectMemberships, "Money ada administrator")
	f.run("team", "delete", "acme", "Money", "--yes")
	f.runMirrorOnceWithoutSnapshot()
	f.assertTablesMatchRegion()

	f.run("org", "delete", "acme", "--yes")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(countAcmeRows, "0")
}

func testMirrorUnverifiedEmails(f *mirrorFixture) {
	const verified = "SELECT user_name, email_verified FROM domicile.people ORDER BY 1"
	file := writeFile(f.t, "t.csv", "id,email,email_verified\n1,ann@acme.example,false\n")
	f.runImport(0, file, "--organization", "acme")
	f.runMirrorOnce()
	f.assertRows(verified, "ann@acme.example f")
	f.runImport(0, file, "--organization", "acme", "--trust-emails")
	f.runImport(0, writeFile(f.t, "t.csv", "id,email,email_verified\n2,bob@acme.example,false\n"), "--organization", "acme")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(verified, "ann@acme.example t; bob@acme.example f")
}

func testMirrorAttributes(f *mirrorFixture) {
	const attributes = "SELECT attributes FROM domicile.people"
	f.createUsers("ada")
	f.withNewAPIKey().runMirrorOnce()
	f.assertRows(attributes, "{}")
	titles := f.withNewAPIKey("--attribute", "title")
	titles.runMirrorOnce()
	f.assertRows(attributes, `{"title": "Engineer"}`)
	f.withNewAPIKey("--attribute", "title").runMirrorOnceWithoutSnapshot()

	stop, ended := titles.startMirror(f.url)
	f.createUsers("alan")
	f.waitForRows(selectUserNames, "ada; alan")
	f.withNewAPIKey().runMirrorOnce()
	f.createUsers("grace")
	select {
	case <-ended:
	case <-time.After(time.Minute):
	}
	if err := stop(); err == nil || !strings.Contains(err.Error(), "is being updated by another mirror") {
		f.t.Errorf("two mirrors with different attributes: %v", err)
	}
	f.assertRows(attributes+" WHERE attributes <> '{}'", "")

	titles.runMirrorOnce()
	f.assertRows(attributes+" GROUP BY 1", `{"title": "Engineer"}`)
	f.run("org", "update", "acme", "--withhold", "title")
	titles.runMirrorOnce()
	f.assertRows(attributes+" GROUP BY 1", "{}")
}

// An application may define views and foreign keys on the mirrored tables. These must survive a new snapshot and must
// not block the mirror.
func testMirrorForeignKeys(f *mirrorFixture) {
	f.createUsers("ada", "alan", "grace", "linus", "rosa")
	f.setReferenceID("alan", "42")
	f.runMirrorOnce()
	f.mustQuery(`CREATE VIEW staff AS SELECT id FROM domicile.people WHERE active ORDER BY 1;
		CREATE TABLE notes (person text, organization text REFERENCES domicile.organizations, FOREIGN KEY (person, organization) REFERENCES domicile.people DEFERRABLE INITIALLY DEFERRED);
		CREATE TABLE drafts (person text, organization text, FOREIGN KEY (person, organization) REFERENCES domicile.people ON DELETE CASCADE);
		INSERT INTO notes SELECT id, organization_id FROM domicile.people WHERE id IN ('alan', 'grace');
		INSERT INTO drafts SELECT id, organization_id FROM domicile.people WHERE id IN ('ada', 'linus')`)
	const adasRow, selectDeleted = "SELECT xmin FROM domicile.people WHERE id = 'ada'", "SELECT id, user_name, email, emails, reference_id, active FROM domicile.people WHERE deleted ORDER BY 1"
	written := f.mustQuery(adasRow)
	provider := f.newSCIMRequester("acme")
	provider(http.MethodDelete, "/Users/alan", "")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectDeleted, "alan - - {} - f")
	f.run("user", "restore", "acme", "alan")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectDeleted, "")

	for _, id := range []string{"grace", "linus", "rosa"} {
		provider(http.MethodDelete, "/Users/"+id, "")
	}
	f.expireEvents()
	if log := f.runMirrorOnce(); !strings.Contains(log, "events were missed") {
		f.t.Errorf("log after events expired:\n%s", log)
	}
	f.assertRows("TABLE staff", "ada; alan")
	f.assertRows(selectDeleted, "grace - - {} - f")
	f.assertRows("SELECT person FROM drafts", "ada")
	f.assertRows(adasRow, written)

	f.run("org", "delete", "acme", "--yes")
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(selectDeleted, "alan - - {} - f; grace - - {} - f")
	f.assertRows("SELECT name, reference_id, suspended, deleted FROM domicile.organizations", "- - t t")
	f.mustQuery("DELETE FROM notes; DELETE FROM domicile.mirror")
	f.runMirrorOnce()
	f.assertRows(countAcmeRows, "0")
}

// Readers must never see a partially applied snapshot or change, even if the change's events span several pages.
func testMirrorAtomicUpdates(f *mirrorFixture) {
	var names []string
	for i := range 1100 {
		names = append(names, fmt.Sprint("p", i))
	}
	ids := f.createUsers(names...)
	var truncated atomic.Bool
	var seen []string // result of the test query at the time of each request
	watched := "SELECT count(*) FROM pg_tables WHERE schemaname = 'domicile'"
	region := f.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
		rows, err := f.query(watched)
		if err != nil {
			f.t.Error(err)
		}
		seen = append(seen, rows)
		if isEventsRequest(r) || strings.HasSuffix(r.URL.Path, "/source") || truncated.Swap(true) {
			return false
		}
		request, _ := http.NewRequestWithContext(r.Context(), http.MethodGet, f.url+r.URL.Path, nil)
		request.Header = r.Header
		if resp, err := http.DefaultClient.Do(request); err == nil {
			body, _ := io.ReadAll(resp.Body)
			_ = resp.Body.Close()
			_, _ = w.Write(body[:strings.LastIndex(string(body), `{"id"`)]) // truncate the snapshot
		}
		return true
	})
	wantSeen := func(want string) {
		f.t.Helper()
		seen = nil
		if err := f.runAgainstURL(f.t.Context(), region, "mirror", "--once", "--to-file", f.urlFile); err != nil ||
			strings.Join(seen, " ") != want {
			f.t.Errorf("%s returned %q, want %q (%v)", watched, seen, want, err)
		}
	}
	wantSeen("0 0 0 0 7")
	f.ledger.MustApply(directory.OrganizationID(f.acme), &command.CreateGroup{
		ID: "all", Source: directory.SourceSCIM, Members: ids,
		GroupFields: command.GroupFields{DisplayName: "All", DisplayNameKey: "all"},
	})
	watched = "SELECT count(*) FROM domicile.memberships"
	wantSeen("0 0 0 0")
	f.assertRows(watched, "1100")
}

// Two mirrors share a schema and must survive both region and database outages.
func testMirrorSurvivesOutages(f *mirrorFixture) {
	var down atomic.Bool
	var rejected atomic.Int32
	region := f.startProxy(func(w http.ResponseWriter, _ *http.Request) bool {
		if !down.Load() {
			return false
		}
		rejected.Add(1)
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	down.Store(true)
	first, _ := f.startMirror(region)
	second, _ := f.startMirror(region)
	f.createUsers("ada")
	for rejected.Load() < 2 {
		time.Sleep(10 * time.Millisecond)
	}
	down.Store(false)
	f.waitForRows(selectUserNames, "ada")
	f.mustQuery(`CREATE TABLE told (id text);
		CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO told VALUES (NEW.id); RETURN NEW; END';
		CREATE TRIGGER tell BEFORE INSERT ON domicile.people FOR EACH ROW EXECUTE FUNCTION tell()`)
	f.createUsers("alan")
	if err := f.server.Kill(); err != nil {
		f.t.Fatal(err)
	}
	f.createUsers("grace")
	if err := f.server.Start(f.t.Context()); err != nil {
		f.t.Fatal(err)
	}
	f.waitForRows(selectUserNames, "ada; alan; grace")
	f.createUsers("linus")
	f.waitForRows(selectUserNames, "ada; alan; grace; linus")
	if one, other := first(), second(); one != nil || other != nil {
		f.t.Errorf("the mirrors ended with %v and %v", one, other)
	}
	f.assertRows("SELECT id FROM told ORDER BY 1", "alan; grace; linus") // each event was applied exactly once
	f.assertTablesMatchRegion()

	down.Store(true)
	if err := f.runAgainstURL(f.t.Context(), region, "mirror", "--once", "--to-file", f.urlFile, "--give-up-after",
		"1s"); err == nil || !strings.Contains(err.Error(), "502") {
		f.t.Errorf("--once while the region is down: %v", err)
	}
}

func testMirrorOneOrganization(f *mirrorFixture) {
	f.createUsers("ada")
	f.run("org", "create", "globex")
	f.run("user", "invite", "globex", "hank@globex.example")
	limited := f.withNewAPIKey("--organization", "acme")
	own := f.withNewAPIKey("--of", "acme")
	foreign := f.withNewAPIKey("--organization", "globex")
	limited.assertMirrorError("--of")
	limited.assertMirrorError("use the organization ID", "--of", "acme")
	f.assertMirrorError(`organization "initech" not found`, "--of", "initech")
	limited.runMirrorOnce("--of", f.acme)
	f.createUsers("alan")
	own.runMirrorOnceWithoutSnapshot("--of", f.acme)
	f.runMirrorOnceWithoutSnapshot("--of", "acme")
	foreign.assertMirrorError(`organization "`+f.acme+`" not found`, "--of", f.acme)
	f.assertMirrorError("already mirrors organization " + f.acme)
	f.assertMirrorError("already mirrors organization "+f.acme, "--of", "globex")
	f.assertRows(selectUserNames, "ada; alan")

	f.run("org", "delete", "acme", "--yes")
	limited.assertMirrorError("was deleted", "--of", f.acme)
	f.assertRows(countAcmeRows, "0")
	f.assertMirrorError("was deleted", "--of", "acme")
}

func testMirrorHandlesOrganizationMove(f *mirrorFixture) {
	f.run("user", "invite", "acme", "ada@acme.example")
	eu := newOtherCluster(f.t, 1)
	f.runMirrorOnce()
	f.runMirrorOnce("--of", "acme", "--schema", "acme")
	f.withCluster(eu).runMirrorOnce("--schema", "eu")
	f.assertError(1, "Ask an owner to give consent", "org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.tokenFile)
	f.consentToMove("eu")
	f.run("org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.tokenFile)
	f.runMirrorOnceWithoutSnapshot()
	f.assertRows(countAcmeRows, "0")
	f.withCluster(eu).runMirrorOnce("--schema", "eu")
	f.assertRows("SELECT o.reference_id, email FROM eu.people, eu.organizations o ORDER BY email",
		"customer-7 ada@acme.example; customer-7 olga@acme.example")

	f.assertMirrorError("has moved to https://eu.example.com", "--of", "acme", "--schema", "acme")
	f.assertRows("SELECT count(*) FROM acme.people", "0")
	f.withCluster(eu).assertMirrorError("already mirrors organization", "--of", "acme", "--schema", "acme")
	f.mustQuery("DELETE FROM acme.mirror")
	f.withCluster(eu).runMirrorOnce("--of", "acme", "--schema", "acme")
	f.assertRows("SELECT email FROM acme.people ORDER BY email", "ada@acme.example; olga@acme.example")
}

func testMirrorErrors(f *mirrorFixture) {
	f.createUsers("ada")
	f.mustQuery(`CREATE ROLE copier LOGIN PASSWORD 'se/cret'; CREATE TABLE people (name text)`)
	f.mustQuery(`CREATE DATABASE latin ENCODING LATIN1 TEMPLATE template0`)
	to := func(url string) []string { return []string{"--to-file", writeFile(f.t, "url", url)} }
	copier := to("\ufeff" + f.server.URL("copier:se%2Fcret", f.database))
	f.assertMirrorError("permission denied", copier...)
	f.mustQuery("CREATE SCHEMA domicile AUTHORIZATION copier")
	f.runMirrorOnce(copier...)

	f.withCluster(newOtherCluster(f.t, 1)).assertMirrorError("already mirrors region us")
	f.withCluster(newOtherCluster(f.t, 0)).assertMirrorError("cannot also mirror region us (cluster cluster-2)")
	f.assertMirrorError("already mirrors region us", "--of", "acme")
	f.assertMirrorError(`"people" already exists`, "--schema", "public")
	f.assertMirrorError("password authentication failed", to(f.server.URL("copier:wrong", f.database))...)
	f.assertMirrorError(`"none" does not exist`, to(f.server.URL("postgres", "none"))...)
	f.assertMirrorError("database encoding is LATIN1", to(f.server.URL("postgres", "latin"))...)
	for _, url := range []string{
		"DATABASE_URL=" + f.server.URL("copier:secret", "x"), f.server.URL("copier:secret%zz", "x"),
		f.server.URL("copier:secret", "x") + "&connect_timeout=soon",
	} {
		_, stderr, code := f.runRaw("", append(to(url), "mirror", "--url", f.url, "--token-file", f.tokenFile)...)
		if code != 1 || !strings.Contains(stderr, "postgres://USER") || strings.Contains(stderr, "secret") {
			f.t.Errorf("%s: exit %d: %s", url, code, stderr)
		}
	}
	f.assertError(2, "to-file", "mirror")
	f.assertError(2, "a file that contains the URL", "mirror", "--to-file", f.server.URL("postgres", f.database))
	f.assertError(2, "--schema must", "mirror", "--to-file", f.urlFile, "--schema", `a"b`)
	stranger := f.withNewAPIKey()
	stranger.tokenFile = writeFile(f.t, "key", "dom_us_none")
	stranger.assertMirrorError("not a valid operator token or API key")
	f.mustQuery("UPDATE domicile.mirror_version SET version = version + 1")
	f.assertMirrorError("use a newer domicile")
	f.assertRows(selectUserNames, "ada")
}

// The mirror must handle strings that PostgreSQL can reject: those with NUL bytes, and those too long for most indexes.
func testMirrorUnusualStrings(f *mirrorFixture) {
	titles := f.withNewAPIKey("--attribute", "title")
	titles.runMirrorOnce()
	var long strings.Builder
	for i := range 400 {
		fmt.Fprint(&long, i*i*7919)
	}
	const odd = "a\x00'\\\t\n😀 domicile.$$"
	f.ledger.MustApply(directory.OrganizationID(f.acme), &command.CreateUser{
		ID: "odd", Source: directory.SourceSCIM,
		UserFields: command.UserFields{
			Active: true, UserName: odd, UserNameKey: odd, DisplayName: odd, ExternalID: odd,
			Emails:     []string{long.String() + "@acme.example", odd},
			Attributes: `{"title":"a\u0000b \\u0000"}`,
		},
	})
	f.createGroup("acme", odd)
	const texts = "SELECT display_name, name, attributes->>'title' FROM domicile.people, domicile.teams"
	stored := strings.ReplaceAll(odd, "\x00", "\uFFFD")
	titles.runMirrorOnceWithoutSnapshot()
	f.assertRows(texts, stored+" "+stored+" a\uFFFDb \\u0000")
	titles.assertTablesMatchRegion()
}

func testMirrorStatus(f *mirrorFixture) {
	status := []string{"mirror", "status", "--to-file", f.urlFile, "--max-behind", "10m"}
	f.assertError(1, "does not contain a snapshot", status...)
	f.runMirrorOnce()
	f.mustQuery("UPDATE domicile.mirror SET as_of = now() - interval '1 hour'")
	f.assertError(1, "lag may be as high as 1h0m", status...)
	f.runMirrorOnceWithoutSnapshot() // there are no new events
	var state mirror.State
	if f.runJSON(&state, status...); state.Region != "us" || state.Position == "" || state.Behind > 600 {
		f.t.Errorf("the status is %+v", state)
	}
	if out := f.run(status...); !strings.Contains(out, "region us") || !strings.Contains(out, state.Position) {
		f.t.Errorf("status as a table:\n%s", out)
	}
}

// The example query in docs/apps/mirror.md must work, and that page must list every column.
func testMirrorDocs(f *mirrorFixture) {
	page, err := os.ReadFile("../../../docs/apps/mirror.md")
	if err != nil {
		f.t.Fatal(err)
	}
	f.createUsers("ada", "alan")
	f.setReferenceID("ada", "42")
	f.run("team", "create", "acme", "--name", "Payments")
	f.run("team", "add", "acme", "Payments", "ada")
	f.runMirrorOnce()
	f.mustQuery("CREATE TABLE users (id bigint, customer_id text); INSERT INTO users VALUES (42, 'customer-7'), (43, 'customer-7')")
	_, query, _ := strings.Cut(string(page), "```sql\n")
	query, _, _ = strings.Cut(query, "```")
	f.assertRows(query, "42 t {member} {Payments}")
	for column := range strings.SplitSeq(f.mustQuery(`SELECT table_name, column_name FROM information_schema.columns
		WHERE table_schema = 'domicile' AND table_name NOT LIKE 'mirror%'`), "; ") {
		table, name, _ := strings.Cut(column, " ")
		_, row, _ := strings.Cut(string(page), "\n| `"+table+"` |")
		if row, _, _ = strings.Cut(row, "\n"); !strings.Contains(row, "`"+name+"`") {
			f.t.Errorf("the manual lacks %s.%s", table, name)
		}
	}
}

func testMirrorDropsWithheldAttributes(f *mirrorFixture) {
	const attributes = "SELECT attributes FROM domicile.people"
	f.createUsers("ada")
	f.withNewAPIKey("--attribute", "title").runMirrorOnce()
	f.assertRows(attributes, `{"title": "Engineer"}`)
	var keys []api.Key
	f.runJSON(&keys, "key", "list")
	f.run("key", "revoke", keys[0].ID, "--yes")
	f.run("org", "update", "acme", "--withhold", "title")
	f.withNewAPIKey("--attribute", "title").runMirrorOnceWithoutSnapshot()
	f.assertRows(attributes, "{}")
}
