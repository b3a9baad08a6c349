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

// postgresMirror runs `domicile mirror`, which copies a region's data into PostgreSQL tables. The process connects
// through a load balancer. It is restarted only as part of a fault.
type postgresMirror struct {
	cluster  *testCluster
	database *postgres.Server
	balancer *httptest.Server
	command  []string
	log      string
	process  *exec.Cmd
}

// startPostgresMirror starts the database and the `domicile mirror` process.
func (tc *testCluster) startPostgresMirror(ctx context.Context, run settings) error {
	var key api.CreatedKey
	body := map[string]any{"name": "Mirror", "rights": []string{"events:read"}}
	if err := tc.region.CallAdmin(ctx, tc.region.Nodes[0], http.MethodPost, "/keys", body, &key); err != nil {
		return err
	}
	database, err := postgres.New(ctx)
	if err != nil {
		return err
	}
	m := &postgresMirror{cluster: tc, database: database, log: filepath.Join(run.dir, "mirror.log")}
	m.balancer = httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", tc.nodes[tc.pickNode(rand.IntN(len(tc.nodes)), 0)].address
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	})
	tc.tables = m
	keyFile := filepath.Join(run.dir, "mirror.key")
	urlFile := filepath.Join(run.dir, "postgres-url")
	m.command = []string{run.binary, "mirror", "--to-file", urlFile, "--url", m.balancer.URL, "--token-file", keyFile}
	return errors.Join(os.WriteFile(keyFile, []byte(key.Secret), 0o600), os.WriteFile(urlFile, []byte(m.url()), 0o600),
		m.start())
}

func (m *postgresMirror) url() string { return m.database.URL("postgres", "postgres") }

func (m *postgresMirror) start() error {
	log, err := os.OpenFile(m.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	m.process = exec.Command(m.command[0], m.command[1:]...)
	m.process.Stdout, m.process.Stderr = log, log
	return m.process.Start()
}

// kill kills the mirror process. It returns an error if the process had already exited.
func (m *postgresMirror) kill() error {
	if m.process == nil || m.process.Process == nil {
		return nil
	}
	_ = m.process.Process.Kill()
	_ = m.process.Wait()
	state := m.process.ProcessState
	if m.process = nil; state.Exited() {
		return fmt.Errorf("domicile mirror exited unexpectedly (%s); see %s", state, m.log)
	}
	return nil
}

func (m *postgresMirror) close() error {
	if m == nil {
		return nil
	}
	err := m.kill()
	m.balancer.Close()
	return errors.Join(err, m.database.Close())
}

// killDatabaseThenLeaderThenMirror kills the mirror's database, then the leader (while the database is down), and then the
// mirror. Finally, it kills the database again to verify that the new mirror process can reconnect on its own.
func killDatabaseThenLeaderThenMirror(ctx context.Context, t *trial) error {
	m := t.cluster.tables
	pause := func() error { return sleep(ctx, time.Duration(500+t.rng.IntN(1000))*time.Millisecond) }
	if err := errors.Join(m.database.Kill(), killLeader(ctx, t), m.database.Start(ctx), pause()); err != nil {
		return err
	}
	return errors.Join(m.kill(), m.start(), pause(), m.database.Kill(), m.database.Start(ctx))
}

// audit waits until the PostgreSQL tables reflect all events, compares the tables with the in-memory mirror, and
// returns the number of rows. The in-memory mirror is a valid reference, because the cluster's audit compares it with
// every node. The writers must be paused.
func (m *postgresMirror) audit(ctx context.Context) (rows int) {
	found, err := m.readFacts(ctx)
	if err != nil {
		m.cluster.recorder.recordViolationf("TABLES: %v; see %s", err, m.log)
		return 0
	}
	region := m.cluster.mirror.state
	for id := range found {
		if region[id] == nil {
			m.cluster.recorder.recordViolationf("TABLES: found rows for organization %s, which does not exist", id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(region)) {
		want := maps.Clone(region[id])
		maps.DeleteFunc(want, func(key, _ string) bool {
			return strings.HasPrefix(key, "group ") || strings.HasPrefix(key, "connection ")
		})
		for _, difference := range found[id].describeDifferences(want) {
			m.cluster.recorder.recordViolationf("TABLES: the region %s", difference)
		}
		rows += len(want)
	}
	return rows
}

// factsQuery selects the rows of all tables in the key-value form that factForEvent uses for events.
const factsQuery = `SELECT id, 'organization', name FROM domicile.organizations
	UNION ALL SELECT organization_id, 'user ' || id, format('%s %s %s', coalesce(display_name, user_name), user_name, external_id) FROM domicile.people
	UNION ALL SELECT organization_id, 'team ' || id, name FROM domicile.teams
	UNION ALL SELECT organization_id, 'team ' || team_id || ' ' || person_id, role FROM domicile.memberships
	UNION ALL SELECT organization_id, 'role ' || person_id, string_agg(role, ' ') FROM domicile.roles GROUP BY 1, 2`

func (m *postgresMirror) readFacts(ctx context.Context) (regionFacts, error) {
	ctx, cancel := context.WithTimeout(ctx, finishTimeout)
	defer cancel()
	conn, err := pgx.Connect(ctx, m.url())
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	position := ""
	err = retry(ctx, func(int) error {
		m.cluster.mirror.catchUp(ctx)
		if err := conn.QueryRow(ctx, "SELECT position FROM domicile.mirror").Scan(&position); err != nil ||
			position != m.cluster.mirror.cursor {
			return errors.Join(fmt.Errorf("the tables are at %q after %s, but the feed is at %q", position,
				finishTimeout, m.cluster.mirror.cursor), err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	found := regionFacts{}
	var organization, key, value string
	rows, _ := conn.Query(ctx, factsQuery)
	_, err = pgx.ForEachRow(rows, []any{&organization, &key, &value}, func() error {
		if found[organization] == nil {
			found[organization] = facts{}
		}
		found[organization][key] = value
		return nil
	})
	return found, err
}
