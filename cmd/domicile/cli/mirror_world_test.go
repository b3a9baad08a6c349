package cli

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/postgres"
)

// mirrorFixture is a region with the organization acme, and an application's database.
type mirrorFixture struct {
	*shell
	server   *postgres.Server
	database string
	urlFile  string // file with its URL
	acme     string // id
}

func newMirrorFixture(t *testing.T, server *postgres.Server, database string) *mirrorFixture {
	s := &mirrorFixture{shell: newShell(t), server: server, database: "postgres"}
	s.mustQuery("CREATE DATABASE " + database)
	s.database, s.urlFile = database, writeFile(t, "postgres-url", server.URL("postgres", database)+"\r\n")
	var acme api.Organization
	s.runJSON(&acme, "org", "create", "acme", "--domain", "acme.example", "--reference-id", "customer-7")
	s.acme = acme.ID
	return s
}

// query returns the rows of the last of some statements as text.
func (s *mirrorFixture) query(statements string) (string, error) {
	conn, err := pgx.Connect(s.t.Context(), s.server.URL("postgres", s.database))
	if err != nil {
		return "", err
	}
	defer conn.Close(s.t.Context())
	results, err := conn.PgConn().Exec(s.t.Context(), statements).ReadAll()
	if err != nil {
		return "", err
	}
	var rows []string
	for _, row := range results[len(results)-1].Rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, orDash(string(cell)))
		}
		rows = append(rows, strings.Join(cells, " "))
	}
	return strings.Join(rows, "; "), nil
}

func (s *mirrorFixture) mustQuery(statements string) string {
	s.t.Helper()
	rows, err := s.query(statements)
	if err != nil {
		s.t.Fatalf("%s: %v", statements, err)
	}
	return rows
}

func (s *mirrorFixture) wantRows(query, want string) {
	s.t.Helper()
	if got := s.mustQuery(query); got != want {
		s.t.Errorf("%s\n got %s\nwant %s", query, got, want)
	}
}

// waitForRows is has for a mirror that runs beside the test.
func (s *mirrorFixture) waitForRows(query, want string) {
	s.t.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		got, err := s.query(query)
		if err == nil && got == want {
			return
		}
		if time.Now().After(end) {
			s.t.Fatalf("%s\n got %s (%v)\nwant %s", query, got, err, want)
		}
	}
}

// catchUp runs a mirror once, and returns its log.
func (s *mirrorFixture) catchUp(args ...string) string {
	s.t.Helper()
	return s.run(append([]string{"mirror", "--once", "--to-file", s.urlFile}, args...)...)
}

// catchUpFromEvents is catchUp where events must be enough.
func (s *mirrorFixture) catchUpFromEvents(args ...string) {
	s.t.Helper()
	if log := s.catchUp(args...); strings.Contains(log, "snapshot") {
		s.t.Errorf("the mirror did not go on where it was:\n%s", log)
	}
}

func (s *mirrorFixture) wantMirrorError(part string, args ...string) {
	s.t.Helper()
	s.expectError(1, part, append([]string{"mirror", "--once", "--to-file", s.urlFile}, args...)...)
}

// wantMatchesRegion compares all tables with those that a new snapshot makes.
func (s *mirrorFixture) wantMatchesRegion() {
	s.t.Helper()
	s.catchUp("--schema", "fresh")
	var differences []string
	for table := range strings.FieldsSeq("organizations people teams memberships roles") {
		differences = append(differences, fmt.Sprintf(`SELECT 'extra', t::text FROM (TABLE domicile.%[1]s EXCEPT TABLE fresh.%[1]s) t
			UNION ALL SELECT 'missing', t::text FROM (TABLE fresh.%[1]s EXCEPT TABLE domicile.%[1]s) t`, table))
	}
	s.wantRows(strings.Join(differences, " UNION ALL "), "")
	s.mustQuery("DROP SCHEMA fresh CASCADE")
}

// startMirror runs one beside the test, and returns what stops it and tells how it ended.
func (s *mirrorFixture) startMirror(address string) (stop func() error, ended <-chan struct{}) {
	ctx, cancel := context.WithCancel(s.t.Context())
	done := make(chan struct{})
	var err error
	go func() {
		defer close(done)
		err = s.runAt(ctx, address, "mirror", "--to-file", s.urlFile)
	}()
	stop = func() error {
		cancel()
		<-done
		return err
	}
	s.t.Cleanup(func() { _ = stop() })
	return stop, done
}

// withKey is the same with a new key that reads events.
func (s *mirrorFixture) withKey(args ...string) *mirrorFixture {
	s.t.Helper()
	var key api.CreatedKey
	s.runJSON(&key, append([]string{"key", "create", "--name", "Mirror", "--right", "events:read"}, args...)...)
	other, shell := *s, *s.shell
	other.shell, shell.tokenFile = &shell, writeFile(s.t, "key", string(key.Secret))
	return &other
}

// withCluster is the same database with another cluster.
func (s *mirrorFixture) withCluster(cluster *shell) *mirrorFixture {
	other := *s
	other.shell = cluster
	return &other
}

// createUsers makes people of acme whose ids are their names.
func (s *mirrorFixture) createUsers(names ...string) (ids []directory.ResourceID) {
	for _, name := range names {
		ids = append(ids, directory.ResourceID(name))
		s.ledger.MustApply(directory.OrganizationID(s.acme), &command.CreateUser{ID: ids[len(ids)-1], Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: name, UserNameKey: name, Emails: []string{name + "@acme.example"}, Attributes: `{"title":"Engineer"}`,
		}})
	}
	return ids
}

// expireEvents lets the events that a mirror has not read expire.
func (s *mirrorFixture) expireEvents() {
	s.ledger.Advance(31 * 24 * time.Hour)
	s.run("org", "update", "acme", "--name", "Acme "+s.ledger.Now().Format(time.DateOnly))
}

// isEventsRequest reports whether a request is for a page of the feed.
func isEventsRequest(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/events") }
