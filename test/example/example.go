package example

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"domicile/internal/seal"
	"domicile/test/port"
	"domicile/test/postgres"
	"domicile/test/region"
)

// Dir is the path of deploy/examples, relative to a package directory under test/.
const Dir = "../../deploy/examples"

// Application describes one of the example applications.
type Application struct {
	Name     string   // name of its directory
	Callback string   // path of its redirect URI
	Command  []string // start command; runs in the application's directory
}

// BuildGoApplication builds the Go example application.
func BuildGoApplication(t *testing.T) Application {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "app")
	requireNoError(t, region.RunBinary(t.Context(), "go", "build", "-C", filepath.Join(Dir, "app"), "-o", binary))
	return Application{"app", "/callback", []string{binary}}
}

// StartDatabase calls StartPostgresServer and returns the URL of the database.
func StartDatabase(t *testing.T, extraSQL ...string) string {
	t.Helper()
	return StartPostgresServer(t, extraSQL...).URL("postgres", "postgres")
}

// StartPostgresServer starts a PostgreSQL server, creates the tables of the examples, and runs the statements in extraSQL.
func StartPostgresServer(t *testing.T, extraSQL ...string) *postgres.Server {
	t.Helper()
	server, err := postgres.New(t.Context())
	requireNoError(t, err)
	t.Cleanup(func() { _ = server.Close() })
	db, err := pgx.Connect(t.Context(), server.URL("postgres", "postgres"))
	requireNoError(t, err)
	defer db.Close(t.Context())
	var statements []string
	for _, file := range []string{"users.sql", "link.sql"} {
		text, err := os.ReadFile(filepath.Join(Dir, file))
		requireNoError(t, err)
		statements = append(statements, string(text))
	}
	_, err = db.Exec(t.Context(), strings.Join(append(statements, extraSQL...), ";\n"))
	requireNoError(t, err)
	return server
}

// Start registers the application through a region's operator API, runs it until the test ends, and returns its URL.
func (a Application) Start(t *testing.T, operator region.API, database string) string {
	t.Helper()
	free, err := port.FindFreeAddresses(1)
	requireNoError(t, err)
	_, number, _ := net.SplitHostPort(free[0])
	address := "http://localhost:" + number // Next.js rewrites 127.0.0.1 to localhost
	var registered struct {
		ID     string `json:"id"`
		Secret string `json:"client_secret"`
	}
	requireNoError(t, operator.Do(t.Context(), http.MethodPost, "/applications", map[string]any{
		"name": a.Name, "refresh_tokens": true, "redirect_uris": []string{address + a.Callback},
		"post_logout_redirect_uris": []string{address + "/"},
	}, &registered))

	process := exec.CommandContext(t.Context(), a.Command[0], a.Command[1:]...)
	process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // npm starts child processes
	process.Cancel = func() error { return syscall.Kill(-process.Process.Pid, syscall.SIGKILL) }
	process.Dir, process.Stderr = filepath.Join(Dir, a.Name), t.Output()
	process.Env = append(os.Environ(), "APP_ISSUER="+strings.TrimSuffix(operator.Base, "/api/v1")+"/oidc",
		"APP_CLIENT_ID="+registered.ID,
		"APP_CLIENT_SECRET="+registered.Secret, "APP_URL="+address, "APP_SECRET="+seal.RandomText(32), "PORT="+number,
		"DATABASE_URL="+database)
	requireNoError(t, process.Start())
	t.Cleanup(func() { _ = process.Wait() })
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", free[0]); err == nil {
			_ = conn.Close()
			return address
		} else if time.Now().After(deadline) {
			t.Fatalf("%s did not start: %v", a.Name, err)
		}
	}
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
