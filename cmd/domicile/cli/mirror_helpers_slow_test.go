//go:build slow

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

// mirrorFixture holds an application's database and a region with the organization acme.
type mirrorFixture struct {
	*shell
	server   *postgres.Server
	database string
	urlFile  string // path of the file that contains the database URL
	acme     string // organization ID
}

func newMirrorFixture(t *testing.T, server *postgres.Server, database string) *mirrorFixture {
	f := &mirrorFixture{shell: newShell(t), server: server, database: "postgres"}
	f.mustQuery("CREATE DATABASE " + database)
	f.database, f.urlFile = database, writeFile(t, "postgres-url", server.URL("postgres", database)+"\r\n")
	var acme api.Organization
	f.runJSON(&acme, "org", "create", "acme", "--domain", "acme.example", "--reference-id", "customer-7")
	f.acme = acme.ID
	return f
}

// query runs SQL statements and returns the rows of the last one as text.
func (f *mirrorFixture) query(statements string) (string, error) {
	conn, err := pgx.Connect(f.t.Context(), f.server.URL("postgres", f.database))
	if err != nil {
		return "", err
	}
	defer conn.Close(f.t.Context())
	results, err := conn.PgConn().Exec(f.t.Context(), statements).ReadAll()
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

func (f *mirrorFixture) mustQuery(statements string) string {
	f.t.Helper()
	rows, err := f.query(statements)
	if err != nil {
		f.t.Fatalf("%s: %v", statements, err)
	}
	return rows
}

func (f *mirrorFixture) assertRows(query, want string) {
	f.t.Helper()
	if got := f.mustQuery(query); got != want {
		f.t.Errorf("%s\n got %s\nwant %s", query, got, want)
	}
}

// waitForRows polls until the query returns want. Use it when a mirror runs in the background.
func (f *mirrorFixture) waitForRows(query, want string) {
	f.t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		got, err := f.query(query)
		if err == nil && got == want {
			return
		}
		if time.Now().After(end) {
			f.t.Fatalf("%s\n got %s (%v)\nwant %s", query, got, err, want)
		}
	}
}

// runMirrorOnce runs a mirror once, and returns its log.
func (f *mirrorFixture) runMirrorOnce(args ...string) string {
	f.t.Helper()
	return f.run(append([]string{"mirror", "--once", "--to-file", f.urlFile}, args...)...)
}

// runMirrorOnceWithoutSnapshot is like runMirrorOnce, but fails the test if the mirror reads a snapshot.
func (f *mirrorFixture) runMirrorOnceWithoutSnapshot(args ...string) {
	f.t.Helper()
	if log := f.runMirrorOnce(args...); strings.Contains(log, "snapshot") {
		f.t.Errorf("the mirror did not resume from its position:\n%s", log)
	}
}

func (f *mirrorFixture) assertMirrorError(part string, args ...string) {
	f.t.Helper()
	f.assertError(1, part, append([]string{"mirror", "--once", "--to-file", f.urlFile}, args...)...)
}

// assertTablesMatchRegion checks that all tables match a fresh snapshot of the region.
func (f *mirrorFixture) assertTablesMatchRegion() {
	f.t.Helper()
	f.runMirrorOnce("--schema", "fresh")
	var differences []string
	for table := range strings.FieldsSeq("organizations people teams memberships roles") {
		differences = append(differences,
			fmt.Sprintf(`SELECT 'extra', t::text FROM (TABLE domicile.%[1]s EXCEPT TABLE fresh.%[1]s) t
			UNION ALL SELECT 'missing', t::text FROM (TABLE fresh.%[1]s EXCEPT TABLE domicile.%[1]s) t`, table))
	}
	f.assertRows(strings.Join(differences, " UNION ALL "), "")
	f.mustQuery("DROP SCHEMA fresh CASCADE")
}

// startMirror runs a mirror in the background. It returns a function that stops the mirror and reports its error, and a
// channel that is closed when the mirror exits.
func (f *mirrorFixture) startMirror(address string) (stop func() error, ended <-chan struct{}) {
	ctx, cancel := context.WithCancel(f.t.Context())
	done := make(chan struct{})
	var err error
	go func() {
		defer close(done)
		err = f.runAgainstURL(ctx, address, "mirror", "--to-file", f.urlFile)
	}()
	stop = func() error {
		cancel()
		<-done
		return err
	}
	f.t.Cleanup(func() { _ = stop() })
	return stop, done
}

// withNewAPIKey returns a copy of the fixture that uses a new API key with the events:read permission.
func (f *mirrorFixture) withNewAPIKey(args ...string) *mirrorFixture {
	f.t.Helper()
	var key api.CreatedKey
	f.runJSON(&key, append([]string{"key", "create", "--name", "Mirror", "--right", "events:read"}, args...)...)
	other, shell := *f, *f.shell
	other.shell, shell.tokenFile = &shell, writeFile(f.t, "key", string(key.Secret))
	return &other
}

// withCluster returns a copy of the fixture that uses the same database but a different cluster.
func (f *mirrorFixture) withCluster(cluster *shell) *mirrorFixture {
	other := *f
	other.shell = cluster
	return &other
}

// createUsers creates SCIM users in the acme organization, using the names as user IDs.
func (f *mirrorFixture) createUsers(names ...string) (ids []directory.ResourceID) {
	for _, name := range names {
		ids = append(ids, directory.ResourceID(name))
		f.ledger.MustApply(directory.OrganizationID(f.acme), &command.CreateUser{
			ID:     ids[len(ids)-1],
			Source: directory.SourceSCIM, UserFields: command.UserFields{
				Active: true, UserName: name, UserNameKey: name, Emails: []string{name + "@acme.example"},
				Attributes: `{"title":"Engineer"}`,
			},
		})
	}
	return ids
}

// expireEvents advances the clock until the mirror's unread events expire.
func (f *mirrorFixture) expireEvents() {
	f.ledger.Advance(31 * 24 * time.Hour)
	f.run("org", "update", "acme", "--name", "Acme "+f.ledger.Now().Format(time.DateOnly))
}

// isEventsRequest reports whether r requests a page of the event feed.
func isEventsRequest(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/events") }
