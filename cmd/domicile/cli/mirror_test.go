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

// The stories share a server, which takes a second to make.
func TestMirror(t *testing.T) {
	server, err := postgres.New(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	for name, story := range map[string]func(*saas){
		"changes": mirrorChanges, "attributes": mirrorAttributes, "foreign_keys": mirrorForeignKeys, "whole_states": mirrorWholeStates,
		"outages": mirrorOutages, "one_organization": mirrorOneOrganization, "moves": mirrorMoves, "refusals": mirrorRefusals,
		"unverified": mirrorUnverified, "texts": mirrorTexts, "status": mirrorStatus, "manual": mirrorManual, "withheld_without_a_key": mirrorDropsWhatWasWithheldWithoutAKey,
	} {
		t.Run(name, func(t *testing.T) { story(newSaaS(t, server, name)) })
	}
}

const (
	everybody   = "SELECT user_name FROM domicile.people ORDER BY 1"
	inTeams     = "SELECT t.name, p.user_name, role FROM domicile.memberships LEFT JOIN domicile.teams t ON t.id = team_id LEFT JOIN domicile.people p ON p.id = person_id ORDER BY 1, 2"
	withRoles   = "SELECT p.user_name, role FROM domicile.roles LEFT JOIN domicile.people p ON p.id = person_id ORDER BY 1, 2"
	rowsOfAcme  = "SELECT count(*) FROM (SELECT FROM domicile.organizations UNION ALL SELECT FROM domicile.people UNION ALL SELECT FROM domicile.roles) rows"
	deactivated = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"alan","emails":[{"value":"alan@acme.example"}],"active":false}`
)

func (s *saas) refer(user, reference string) {
	s.ledger.Must(directory.OrganizationID(s.acme), &command.PutReferences{References: []directory.Reference{{Kind: directory.OfUser, ID: user, Value: reference}}})
}

func mirrorChanges(s *saas) {
	s.hire("ada", "alan")
	s.refer("ada", "42")
	s.run("role", "create", "--id", "billing", "--name", "Billing")
	s.run("team", "create", "acme", "--name", "Payments")
	s.run("team", "add", "acme", "Payments", "ada")
	if log := s.catchUp(); !strings.Contains(log, "organizations=1 people=2 teams=1 memberships=1 roles=2") {
		s.t.Errorf("the log of a snapshot:\n%s", log)
	}
	s.has("SELECT reference_id, slug, domains, suspended, deleted FROM domicile.organizations", "customer-7 acme {acme.example} f f")
	s.has("SELECT id, reference_id, email, email_verified, active, source, attributes FROM domicile.people ORDER BY 1",
		"ada 42 ada@acme.example t t scim {}; alan - alan@acme.example t t scim {}")

	provider := s.scim("acme")
	s.run("user", "invite", "acme", "guest@other.example")
	s.run("team", "add", "acme", "Payments", "ada", "--role", "administrator")
	s.run("team", "add", "acme", "Payments", "alan")
	s.run("team", "update", "acme", "Payments", "--name", "Money")
	s.run("user", "give-role", "acme", "ada", "billing")
	s.run("user", "give-role", "acme", "ada", "owner")
	s.follows()
	s.has(inTeams, "Money ada administrator; Money alan member")
	s.has(withRoles, "ada billing; ada owner; alan member; guest@other.example member")
	s.has("SELECT user_name FROM domicile.people WHERE NOT email_verified", "guest@other.example")

	provider(http.MethodPut, "/Users/alan", deactivated)
	s.run("user", "delete", "acme", "guest@other.example")
	s.run("org", "update", "acme", "--domain", "other.example", "--reference-id", "customer-8")
	s.follows()
	s.has("SELECT id, active, email_verified FROM domicile.people ORDER BY 1", "ada t f; alan f f")
	s.has(withRoles, "ada billing; ada owner")
	s.isRegion()

	s.run("user", "restore", "acme", "guest@other.example")
	s.run("user", "invite", "acme", "brief@acme.example", "--team", "Money")
	s.run("user", "delete", "acme", "brief@acme.example")
	s.run("user", "erase", "acme", "brief@acme.example", "--yes")
	s.follows()
	s.has(everybody, "ada; alan; guest@other.example")
	s.has(inTeams, "Money ada administrator")
	s.run("team", "delete", "acme", "Money", "--yes")
	s.follows()
	s.isRegion()

	s.run("org", "delete", "acme", "--yes")
	s.follows()
	s.has(rowsOfAcme, "0")
}

func mirrorUnverified(s *saas) {
	const verified = "SELECT user_name, email_verified FROM domicile.people ORDER BY 1"
	file := writeFile(s.t, "t.csv", "id,email,email_verified\n1,ann@acme.example,false\n")
	s.imports(0, file, "--organization", "acme")
	s.catchUp()
	s.has(verified, "ann@acme.example f")
	s.imports(0, file, "--organization", "acme", "--trust-emails")
	s.imports(0, writeFile(s.t, "t.csv", "id,email,email_verified\n2,bob@acme.example,false\n"), "--organization", "acme")
	s.follows()
	s.has(verified, "ann@acme.example t; bob@acme.example f")
}

func mirrorAttributes(s *saas) {
	const attributes = "SELECT attributes FROM domicile.people"
	s.hire("ada")
	s.withKey().catchUp()
	s.has(attributes, "{}")
	titles := s.withKey("--attribute", "title")
	titles.catchUp()
	s.has(attributes, `{"title": "Engineer"}`)
	s.withKey("--attribute", "title").follows()

	stop, ended := titles.mirror(s.url)
	s.hire("alan")
	s.gets(everybody, "ada; alan")
	s.withKey().catchUp()
	s.hire("grace")
	select {
	case <-ended:
	case <-time.After(30 * time.Second):
	}
	if err := stop(); err == nil || !strings.Contains(err.Error(), "has taken over") {
		s.t.Errorf("a mirror beside one with other attributes: %v", err)
	}
	s.has(attributes+" WHERE attributes <> '{}'", "")

	titles.catchUp()
	s.has(attributes+" GROUP BY 1", `{"title": "Engineer"}`)
	s.run("org", "update", "acme", "--withhold", "title")
	titles.catchUp()
	s.has(attributes+" GROUP BY 1", "{}")
}

// The application's own objects on the tables survive a new snapshot, and do not stop the mirror.
func mirrorForeignKeys(s *saas) {
	s.hire("ada", "alan", "grace", "linus", "rosa")
	s.refer("alan", "42")
	s.catchUp()
	s.sql(`CREATE VIEW staff AS SELECT id FROM domicile.people WHERE active ORDER BY 1;
		CREATE TABLE notes (person text, organization text REFERENCES domicile.organizations, FOREIGN KEY (person, organization) REFERENCES domicile.people DEFERRABLE INITIALLY DEFERRED);
		CREATE TABLE drafts (person text, organization text, FOREIGN KEY (person, organization) REFERENCES domicile.people ON DELETE CASCADE);
		INSERT INTO notes SELECT id, organization_id FROM domicile.people WHERE id IN ('alan', 'grace');
		INSERT INTO drafts SELECT id, organization_id FROM domicile.people WHERE id IN ('ada', 'linus')`)
	const adasRow, held = "SELECT xmin FROM domicile.people WHERE id = 'ada'", "SELECT id, user_name, email, emails, reference_id, active FROM domicile.people WHERE deleted ORDER BY 1"
	written := s.sql(adasRow)
	provider := s.scim("acme")
	provider(http.MethodDelete, "/Users/alan", "")
	s.follows()
	s.has(held, "alan - - {} - f")
	s.run("user", "restore", "acme", "alan")
	s.follows()
	s.has(held, "")

	for _, id := range []string{"grace", "linus", "rosa"} {
		provider(http.MethodDelete, "/Users/"+id, "")
	}
	s.miss()
	if log := s.catchUp(); !strings.Contains(log, "events were missed") {
		s.t.Errorf("the log after a long time:\n%s", log)
	}
	s.has("TABLE staff", "ada; alan")
	s.has(held, "grace - - {} - f")
	s.has("SELECT person FROM drafts", "ada")
	s.has(adasRow, written)

	s.run("org", "delete", "acme", "--yes")
	s.follows()
	s.has(held, "alan - - {} - f; grace - - {} - f")
	s.has("SELECT name, reference_id, suspended, deleted FROM domicile.organizations", "- - t t")
	s.sql("DELETE FROM notes; DELETE FROM domicile.mirror")
	s.catchUp()
	s.has(rowsOfAcme, "0")
}

// Readers see no part of a snapshot, and no part of a change that has more events than a page.
func mirrorWholeStates(s *saas) {
	var names []string
	for i := range 1100 {
		names = append(names, fmt.Sprint("p", i))
	}
	ids := s.hire(names...)
	var cut atomic.Bool
	var seen []string // at each request
	watched := "SELECT count(*) FROM pg_tables WHERE schemaname = 'domicile'"
	region := s.behind(func(w http.ResponseWriter, r *http.Request) bool {
		rows, err := s.query(watched)
		if err != nil {
			s.t.Error(err)
		}
		seen = append(seen, rows)
		if asksForEvents(r) || strings.HasSuffix(r.URL.Path, "/source") || cut.Swap(true) {
			return false
		}
		request, _ := http.NewRequestWithContext(r.Context(), http.MethodGet, s.url+r.URL.Path, nil)
		request.Header = r.Header
		if answer, err := http.DefaultClient.Do(request); err == nil {
			whole, _ := io.ReadAll(answer.Body)
			_ = answer.Body.Close()
			_, _ = w.Write(whole[:strings.LastIndex(string(whole), `{"id"`)]) // all but its end
		}
		return true
	})
	sees := func(want string) {
		s.t.Helper()
		seen = nil
		if err := s.in(s.t.Context(), region, "mirror", "--once", "--to-file", s.to); err != nil || strings.Join(seen, " ") != want {
			s.t.Errorf("%s gave %q, want %q (%v)", watched, seen, want, err)
		}
	}
	sees("0 0 0 0 7")
	s.ledger.Must(directory.OrganizationID(s.acme), &command.CreateGroup{
		ID: "all", Source: directory.SourceSCIM, Members: ids, GroupFields: command.GroupFields{DisplayName: "All", DisplayNameKey: "all"},
	})
	watched = "SELECT count(*) FROM domicile.memberships"
	sees("0 0 0 0")
	s.has(watched, "1100")
}

// Two mirrors share a schema while the region and the database go away.
func mirrorOutages(s *saas) {
	var away atomic.Bool
	var refused atomic.Int32
	region := s.behind(func(w http.ResponseWriter, _ *http.Request) bool {
		if !away.Load() {
			return false
		}
		refused.Add(1)
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	away.Store(true)
	first, _ := s.mirror(region)
	second, _ := s.mirror(region)
	s.hire("ada")
	for refused.Load() < 2 {
		time.Sleep(10 * time.Millisecond)
	}
	away.Store(false)
	s.gets(everybody, "ada")
	s.sql(`CREATE TABLE told (id text);
		CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO told VALUES (NEW.id); RETURN NEW; END';
		CREATE TRIGGER tell BEFORE INSERT ON domicile.people FOR EACH ROW EXECUTE FUNCTION tell()`)
	s.hire("alan")
	if err := s.server.Kill(); err != nil {
		s.t.Fatal(err)
	}
	s.hire("grace")
	if err := s.server.Start(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	s.gets(everybody, "ada; alan; grace")
	s.hire("linus")
	s.gets(everybody, "ada; alan; grace; linus")
	if one, other := first(), second(); one != nil || other != nil {
		s.t.Errorf("the mirrors ended with %v and %v", one, other)
	}
	s.has("SELECT id FROM told ORDER BY 1", "alan; grace; linus") // each event once
	s.isRegion()

	away.Store(true)
	if err := s.in(s.t.Context(), region, "mirror", "--once", "--to-file", s.to, "--give-up-after", "1s"); err == nil || !strings.Contains(err.Error(), "502") {
		s.t.Errorf("once, without a region: %v", err)
	}
}

func mirrorOneOrganization(s *saas) {
	s.hire("ada")
	s.run("org", "create", "globex")
	s.run("user", "invite", "globex", "hank@globex.example")
	limited, own, foreign := s.withKey("--organization", "acme"), s.withKey("--of", "acme"), s.withKey("--organization", "globex")
	limited.refused("--of")
	limited.refused("give its id", "--of", "acme")
	s.refused("there is no organization", "--of", "initech")
	limited.catchUp("--of", s.acme)
	s.hire("alan")
	own.follows("--of", s.acme)
	s.follows("--of", "acme")
	foreign.refused("no organization", "--of", s.acme)
	s.refused("is a copy of organization " + s.acme)
	s.refused("is a copy of organization "+s.acme, "--of", "globex")
	s.has(everybody, "ada; alan")

	s.run("org", "delete", "acme", "--yes")
	limited.refused("was deleted", "--of", s.acme)
	s.has(rowsOfAcme, "0")
	s.refused("was deleted", "--of", "acme")
}

func mirrorMoves(s *saas) {
	s.run("user", "invite", "acme", "ada@acme.example")
	eu := newOtherCluster(s.t, 1)
	s.catchUp()
	s.catchUp("--of", "acme", "--schema", "acme")
	s.at(eu).catchUp("--schema", "eu")
	s.fails(1, "an owner has to consent", "org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.file)
	s.consent("eu")
	s.run("org", "move", "acme", "--to-url", eu.url, "--to-token-file", eu.file)
	s.follows()
	s.has(rowsOfAcme, "0")
	s.at(eu).catchUp("--schema", "eu")
	s.has("SELECT o.reference_id, email FROM eu.people, eu.organizations o", "customer-7 ada@acme.example")

	s.refused("has moved to https://eu.example.com", "--of", "acme", "--schema", "acme")
	s.has("SELECT count(*) FROM acme.people", "0")
	s.at(eu).refused("is a copy of organization", "--of", "acme", "--schema", "acme")
	s.sql("DELETE FROM acme.mirror")
	s.at(eu).catchUp("--of", "acme", "--schema", "acme")
	s.has("SELECT email FROM acme.people", "ada@acme.example")
}

func mirrorRefusals(s *saas) {
	s.hire("ada")
	s.sql(`CREATE ROLE copier LOGIN PASSWORD 'se/cret'; CREATE TABLE people (name text)`)
	s.sql(`CREATE DATABASE latin ENCODING LATIN1 TEMPLATE template0`)
	to := func(url string) []string { return []string{"--to-file", writeFile(s.t, "url", url)} }
	copier := to("\ufeff" + s.server.URL("copier:se%2Fcret", s.database))
	s.refused("permission denied", copier...)
	s.sql("CREATE SCHEMA domicile AUTHORIZATION copier")
	s.catchUp(copier...)

	s.at(newOtherCluster(s.t, 1)).refused("is a copy of region us")
	s.at(newOtherCluster(s.t, 0)).refused("this is region us (cluster cluster-2)")
	s.refused("is a copy of region us", "--of", "acme")
	s.refused(`"people" already exists`, "--schema", "public")
	s.refused("password authentication failed", to(s.server.URL("copier:wrong", s.database))...)
	s.refused(`"none" does not exist`, to(s.server.URL("postgres", "none"))...)
	s.refused("encoding LATIN1", to(s.server.URL("postgres", "latin"))...)
	for _, url := range []string{"DATABASE_URL=" + s.server.URL("copier:secret", "x"), s.server.URL("copier:secret%zz", "x"), s.server.URL("copier:secret", "x") + "&connect_timeout=soon"} {
		_, complaint, code := s.bare("", append(to(url), "mirror", "--url", s.url, "--token-file", s.file)...)
		if code != 1 || !strings.Contains(complaint, "postgres://USER") || strings.Contains(complaint, "secret") {
			s.t.Errorf("%s: exit %d: %s", url, code, complaint)
		}
	}
	s.fails(2, "to-file", "mirror")
	s.fails(2, "a file that holds the URL", "mirror", "--to-file", s.server.URL("postgres", s.database))
	s.fails(2, "--schema must", "mirror", "--to-file", s.to, "--schema", `a"b`)
	stranger := s.withKey()
	stranger.file = writeFile(s.t, "key", "dom_us_none")
	stranger.refused("no key that is good")
	s.sql("UPDATE domicile.mirror_version SET version = version + 1")
	s.refused("use a newer domicile")
	s.has(everybody, "ada")
}

// PostgreSQL refuses zero bytes in texts, and long texts in most indexes.
func mirrorTexts(s *saas) {
	titles := s.withKey("--attribute", "title")
	titles.catchUp()
	var long strings.Builder
	for i := range 400 {
		fmt.Fprint(&long, i*i*7919)
	}
	const odd = "a\x00'\\\t\n😀 domicile.$$"
	s.ledger.Must(directory.OrganizationID(s.acme), &command.CreateUser{ID: "odd", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: odd, UserNameKey: odd, DisplayName: odd, ExternalID: odd, Emails: []string{long.String() + "@acme.example", odd},
		Attributes: `{"title":"a\u0000b \\u0000"}`,
	}})
	s.makeGroup("acme", odd)
	const texts = "SELECT display_name, name, attributes->>'title' FROM domicile.people, domicile.teams"
	stored := strings.ReplaceAll(odd, "\x00", "\uFFFD")
	titles.follows()
	s.has(texts, stored+" "+stored+" a\uFFFDb \\u0000")
	titles.isRegion()
}

func mirrorStatus(s *saas) {
	status := []string{"mirror", "status", "--to-file", s.to, "--max-behind", "10m"}
	s.fails(1, "holds no snapshot", status...)
	s.catchUp()
	s.sql("UPDATE domicile.mirror SET as_of = now() - interval '1 hour'")
	s.fails(1, "may be 1h0m", status...)
	s.follows() // without events
	var state mirror.State
	if s.json(&state, status...); state.Region != "us" || state.Position == "" || state.Behind > 600 {
		s.t.Errorf("the status is %+v", state)
	}
	if out := s.run(status...); !strings.Contains(out, "region us") || !strings.Contains(out, state.Position) {
		s.t.Errorf("the status for people:\n%s", out)
	}
}

// The manual's query runs, and its table names every column.
func mirrorManual(s *saas) {
	page, err := os.ReadFile("../../../docs/mirror.md")
	if err != nil {
		s.t.Fatal(err)
	}
	s.hire("ada", "alan")
	s.refer("ada", "42")
	s.run("team", "create", "acme", "--name", "Payments")
	s.run("team", "add", "acme", "Payments", "ada")
	s.catchUp()
	s.sql("CREATE TABLE users (id bigint, customer_id text); INSERT INTO users VALUES (42, 'customer-7'), (43, 'customer-7')")
	_, query, _ := strings.Cut(string(page), "```sql\n")
	query, _, _ = strings.Cut(query, "```")
	s.has(query, "42 t {member} {Payments}")
	for column := range strings.SplitSeq(s.sql(`SELECT table_name, column_name FROM information_schema.columns
		WHERE table_schema = 'domicile' AND table_name NOT LIKE 'mirror%'`), "; ") {
		table, name, _ := strings.Cut(column, " ")
		_, row, _ := strings.Cut(string(page), "\n| `"+table+"` |")
		if row, _, _ = strings.Cut(row, "\n"); !strings.Contains(row, "`"+name+"`") {
			s.t.Errorf("the manual lacks %s.%s", table, name)
		}
	}
}
