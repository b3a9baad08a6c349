package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"
)

const poolerPort = 6432

// Pooler is a PgBouncer in transaction mode. It keeps one server connection for each database, so every client sees
// what earlier clients left in the session. It listens only on a Unix socket, and admits only the user "postgres".
type Pooler struct {
	server  *Server
	process *exec.Cmd
}

// StartPooler starts a Pooler in front of the server, and waits until it accepts connections. A server can have one
// Pooler at a time.
func (s *Server) StartPooler(ctx context.Context) (*Pooler, error) {
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/pgbouncer")
	}
	if err != nil {
		return nil, errors.New("pgbouncer not found; install it with make pgbouncer")
	}
	config := fmt.Sprintf(`[databases]
* = host=%[1]s port=%[2]d
[pgbouncer]
unix_socket_dir = %[1]s
listen_port = %[3]d
auth_type = trust
auth_file = pgbouncer.users
logfile = pgbouncer.log
pool_mode = transaction
default_pool_size = 1
`, s.dir, serverPort, poolerPort)
	for name, text := range map[string]string{"pgbouncer.ini": config, "pgbouncer.users": `"postgres" ""` + "\n"} {
		path := filepath.Join(s.dir, name)
		// PgBouncer may run as another user, who must be able to read the file regardless of the umask.
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o644), os.Chmod(path, 0o644)); err != nil {
			return nil, err
		}
	}
	p := &Pooler{server: s, process: s.command(program, "pgbouncer.ini")}
	if err := p.process.Start(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for {
		conn, err := pgx.Connect(ctx, p.URL("postgres"))
		if err == nil {
			_ = conn.Close(ctx)
			return p, nil
		}
		if ctx.Err() != nil {
			p.Close()
			log, _ := os.ReadFile(filepath.Join(s.dir, "pgbouncer.log"))
			return nil, fmt.Errorf("start PgBouncer: %w\n%s", err, log[max(0, len(log)-2000):])
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// URL returns the URL that connects to a database through the pooler.
func (p *Pooler) URL(database string) string {
	return p.server.urlWithPort("postgres", database, poolerPort)
}

// Close stops the pooler.
func (p *Pooler) Close() {
	_ = p.process.Process.Kill()
	_ = p.process.Wait()
}
