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

// mirrorFixture is a region with the organization acme, together with an application's database.
type mirrorFixture struct {
	*shell
	server   *postgres.Server
	database string
	urlFile  string // path of the file that contains the database URL
	acme     string // organization ID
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

// query runs SQL statements and returns the rows of the last one as text.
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

// waitForRows polls until the query returns want. Use it when a mirror runs in the background.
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

// catchUpFromEvents is like catchUp, but fails the test if the mirror reads a snapshot.
func (s *mirrorFixture) catchUpFromEvents(args ...string) {
	s.t.Helper()
	if log := s.catchUp(args...); strings.Contains(log, "snapshot") {
		s.t.Errorf("the mirror did not resume from its position:\n%s", log)
	}
}

func (s *mirrorFixture) wantMirrorError(part string, args ...string) {
	s.t.Helper()
	s.expectError(1, part, append([]string{"mirror", "--once", "--to-file", s.urlFile}, args...)...)
}

// wantMatchesRegion checks that all tables equal those created from a fresh snapshot.
func (s *mirrorFixture) wantMatchesRegion() {
	s.t.Helper()
	s.catchUp("--schema", "fresh")
	var differences []string
	for table := range strings.FieldsSeq("organizations people teams memberships roles") {
		differences = append(differences,
			fmt.Sprintf(`SELECT 'extra', t::text FROM (TABLE domicile.%[1]s EXCEPT TABLE fresh.%[1]s) t
			UNION ALL SELECT 'missing', t::text FROM (TABLE fresh.%[1]s EXCEPT TABLE domicile.%[1]s) t`, table))
	}
	s.wantRows(strings.Join(differences, " UNION ALL "), "")
	s.mustQuery("DROP SCHEMA fresh CASCADE")
}

// startMirror runs a mirror in the background. It returns a function that stops the mirror and returns its error, and a
// channel that is closed when the mirror exits.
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

// withKey returns a copy of s that uses a new API key with the events:read permission.
func (s *mirrorFixture) withKey(args ...string) *mirrorFixture {
	s.t.Helper()
	var key api.CreatedKey
	s.runJSON(&key, append([]string{"key", "create", "--name", "Mirror", "--right", "events:read"}, args...)...)
	other, shell := *s, *s.shell
	other.shell, shell.tokenFile = &shell, writeFile(s.t, "key", string(key.Secret))
	return &other
}

// withCluster returns a copy of s that uses the same database with another cluster.
func (s *mirrorFixture) withCluster(cluster *shell) *mirrorFixture {
	other := *s
	other.shell = cluster
	return &other
}

// createUsers creates SCIM users in acme, using their names as IDs.
func (s *mirrorFixture) createUsers(names ...string) (ids []directory.ResourceID) {
	for _, name := range names {
		ids = append(ids, directory.ResourceID(name))
		s.ledger.MustApply(directory.OrganizationID(s.acme), &command.CreateUser{
			ID:     ids[len(ids)-1],
			Source: directory.SourceSCIM, UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, Emails: []string{name + "@acme.example"},
				Attributes: `{"title":"Engineer"}`,
			},
		})
	}
	return ids
}

// expireEvents advances the clock until the events that the mirror has not read expire.
func (s *mirrorFixture) expireEvents() {
	s.ledger.Advance(31 * 24 * time.Hour)
	s.run("org", "update", "acme", "--name", "Acme "+s.ledger.Now().Format(time.DateOnly))
}

// isEventsRequest reports whether r requests a page of the event feed.
func isEventsRequest(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/events") }
