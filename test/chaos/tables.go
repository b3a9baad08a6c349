package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"domicile/internal/api"
	"domicile/test/postgres"
)

// tables are what domicile mirror keeps of a region in a PostgreSQL. It asks through a balancer, and nobody restarts it but a strike.
type tables struct {
	side     *side
	database *postgres.Server
	balancer *httptest.Server
	command  []string
	log      string
	process  *exec.Cmd
}

// keepTables starts the database and the mirror.
func (s *side) keepTables(ctx context.Context, run settings) error {
	var key api.CreatedKey
	wanted := map[string]any{"name": "Mirror", "rights": []string{"events:read"}}
	if err := s.region.Admin(ctx, s.region.Nodes[0], http.MethodPost, "/keys", wanted, &key); err != nil {
		return err
	}
	database, err := postgres.New(ctx)
	if err != nil {
		return err
	}
	t := &tables{side: s, database: database, log: filepath.Join(run.dir, "mirror.log")}
	t.balancer = httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", s.places[s.route(rand.IntN(len(s.places)), 0)].address
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	})
	s.tables = t
	keyFile, urlFile := filepath.Join(run.dir, "mirror.key"), filepath.Join(run.dir, "postgres-url")
	t.command = []string{run.binary, "mirror", "--to-file", urlFile, "--url", t.balancer.URL, "--token-file", keyFile}
	return errors.Join(os.WriteFile(keyFile, []byte(key.Secret), 0o600), os.WriteFile(urlFile, []byte(t.url()), 0o600), t.start())
}

func (t *tables) url() string { return t.database.URL("postgres", "postgres") }

func (t *tables) start() error {
	log, err := os.OpenFile(t.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	t.process = exec.Command(t.command[0], t.command[1:]...)
	t.process.Stdout, t.process.Stderr = log, log
	return t.process.Start()
}

// kill ends the mirror. It is an error if that had ended by itself.
func (t *tables) kill() error {
	if t.process == nil || t.process.Process == nil {
		return nil
	}
	_ = t.process.Process.Kill()
	_ = t.process.Wait()
	ended := t.process.ProcessState
	if t.process = nil; ended.Exited() {
		return fmt.Errorf("domicile mirror ended by itself (%s): see %s", ended, t.log)
	}
	return nil
}

func (t *tables) close() error {
	if t == nil {
		return nil
	}
	err := t.kill()
	t.balancer.Close()
	return errors.Join(err, t.database.Close())
}

// killDatabase kills the database under the mirror, and the leader while it is away. Later the mirror is killed too, and then the database again,
// so that the mirror which is audited has had to find it by itself.
func killDatabase(ctx context.Context, t *trial) error {
	kept := t.side.tables
	awhile := func() error { return rest(ctx, time.Duration(500+t.rng.IntN(1000))*time.Millisecond) }
	if err := errors.Join(kept.database.Kill(), killLeader(ctx, t), kept.database.Start(ctx), awhile()); err != nil {
		return err
	}
	return errors.Join(kept.kill(), kept.start(), awhile(), kept.database.Kill(), kept.database.Start(ctx))
}

// audit waits until the tables have all events, compares them with the copy that the audit compares with every node, and returns the number
// of rows. Nobody may write meanwhile.
func (t *tables) audit(ctx context.Context) (rows int) {
	found, err := t.read(ctx)
	if err != nil {
		t.side.score.fault("TABLES: %v; see %s", err, t.log)
		return 0
	}
	region := t.side.mirror.has
	for id := range found {
		if region[id] == nil {
			t.side.score.fault("TABLES: they have rows of organization %s, which is not there", id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(region)) {
		want := maps.Clone(region[id])
		maps.DeleteFunc(want, func(key, _ string) bool {
			return strings.HasPrefix(key, "group ") || strings.HasPrefix(key, "connection ")
		})
		for _, difference := range found[id].differences(want) {
			t.side.score.fault("TABLES: the region %s", difference)
		}
		rows += len(want)
	}
	return rows
}

// asFacts gives the rows of all tables as factOf gives events.
const asFacts = `SELECT id, 'organization', name FROM domicile.organizations
	UNION ALL SELECT organization_id, 'user ' || id, format('%s %s %s', coalesce(display_name, user_name), user_name, external_id) FROM domicile.people
	UNION ALL SELECT organization_id, 'team ' || id, name FROM domicile.teams
	UNION ALL SELECT organization_id, 'team ' || team_id || ' ' || person_id, role FROM domicile.memberships
	UNION ALL SELECT organization_id, 'role ' || person_id, string_agg(role, ' ') FROM domicile.roles GROUP BY 1, 2`

func (t *tables) read(ctx context.Context) (regionFacts, error) {
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	conn, err := pgx.Connect(ctx, t.url())
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	position := ""
	err = until(ctx, func(int) error {
		t.side.mirror.catchUp(ctx)
		if err := conn.QueryRow(ctx, "SELECT position FROM domicile.mirror").Scan(&position); err != nil || position != t.side.mirror.cursor {
			return errors.Join(fmt.Errorf("they are at %q after %s, and the feed is at %q", position, finishTimeout, t.side.mirror.cursor), err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	found := regionFacts{}
	var organization, key, value string
	rows, _ := conn.Query(ctx, asFacts)
	_, err = pgx.ForEachRow(rows, []any{&organization, &key, &value}, func() error {
		if found[organization] == nil {
			found[organization] = facts{}
		}
		found[organization][key] = value
		return nil
	})
	return found, err
}
