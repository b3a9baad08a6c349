package mirror

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"domicile/internal/api"
)

const (
	snapshotIdleTimeout = time.Minute // maximum time to wait for more data while downloading a snapshot
	progressInterval    = 2 * time.Second
)

// loadSnapshot replaces the contents of the tables with a snapshot of the feed.
func (m *Mirror) loadSnapshot(ctx context.Context, reason string) error {
	start := time.Now()
	var s stagingArea
	err := m.Database.update(ctx, &m.state, func(t *transaction) error {
		m.Log.Info("reading a snapshot", "because", reason)
		s = stagingArea{transaction: t}
		return s.replaceTables(ctx, m.state.version, &m.source, func() (string, error) { return m.stageSnapshot(ctx, &s) })
	})
	if err == nil {
		m.syncedAttributes = sanitizeAll(m.source.Attributes)
		m.missedPosition = ""
		m.Log.Info("applied the snapshot", append(s.rowCountLogAttrs(), "took", time.Since(start).Round(time.Millisecond))...)
	}
	return err
}

// stageSnapshot stages the rows of a snapshot and returns the feed position at which the snapshot ends.
func (m *Mirror) stageSnapshot(ctx context.Context, s *stagingArea) (position string, err error) {
	readCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	idleTimer := time.AfterFunc(snapshotIdleTimeout, cancel)
	defer idleTimer.Stop()
	var body io.ReadCloser
	if body, err = m.Feed.OpenSnapshot(readCtx, m.source.Organization); err != nil {
		return "", err
	}
	defer body.Close()
	for lines, lastLogged := json.NewDecoder(body), time.Now(); ; {
		var event api.Event
		idleTimer.Reset(snapshotIdleTimeout)
		if err := lines.Decode(&event); err != nil {
			return "", fmt.Errorf("the snapshot download was interrupted: %w", err)
		}
		if event.Type == "snapshot.end" {
			m.Log.Info("comparing the snapshot with the tables", s.rowCountLogAttrs()...)
			return event.ID, nil
		}
		if err := s.addEvent(ctx, &event); err != nil {
			return "", err
		}
		if time.Since(lastLogged) > progressInterval {
			m.Log.Info("reading a snapshot", s.rowCountLogAttrs()...)
			lastLogged = time.Now()
		}
	}
}

// stagingArea collects a snapshot in temporary tables. Only the differences are then applied to the real tables, so readers
// are not blocked, and the application's foreign keys, views and grants are preserved.
type stagingArea struct {
	*transaction
	pending   map[*table][][]any
	rowCounts map[*table]int
}

func stagingTableName(t *table) string { return "snapshot_" + t.name }

// replaceTables calls the fill function to stage rows, and then updates the tables to match those rows. It creates and
// migrates the tables in the same transaction, so that readers never see empty tables.
func (s *stagingArea) replaceTables(
	ctx context.Context, version int, source *api.EventSource, fill func() (position string, err error),
) error {
	if err := s.migrate(ctx, version); err != nil {
		return err
	}
	s.pending, s.rowCounts = make(map[*table][][]any), make(map[*table]int)
	for _, t := range tables {
		err := s.execStatement(ctx,
			fmt.Sprintf("CREATE TEMPORARY TABLE %s ON COMMIT DROP AS SELECT %s FROM domicile.%s WITH NO DATA",
				stagingTableName(t), joinColumns(t.columns(), "?", ", "), t.name))
		if err != nil {
			return err
		}
	}
	position, err := fill()
	if err != nil {
		return err
	}
	var merge []string
	for _, t := range tables {
		if err := s.flush(ctx, t); err != nil {
			return err
		}
		// Without fresh statistics, PostgreSQL may choose a nested loop that scans one table for every row of the
		// other.
		merge = append(merge, fmt.Sprintf("ANALYZE pg_temp.%s, domicile.%s", stagingTableName(t), t.name))
	}
	for _, t := range slices.Backward(tables) {
		merge = append(merge,
			t.deleteSQL(fmt.Sprintf("NOT EXISTS (SELECT FROM pg_temp.%s s WHERE %s)", stagingTableName(t),
				joinColumns(t.key, "s.? = t.?", " AND "))))
	}
	for _, t := range tables {
		// Skip unchanged rows with EXCEPT, because ON CONFLICT alone would lock every row.
		columns := joinColumns(t.columns(), "?", ", ")
		merge = append(merge,
			t.upsertSQL(fmt.Sprintf("SELECT %[1]s FROM pg_temp.%[2]s EXCEPT SELECT %[1]s FROM domicile.%[3]s", columns,
				stagingTableName(t), t.name)))
	}
	for _, statement := range merge {
		if err := s.execStatement(ctx, statement); err != nil {
			return err
		}
	}
	return s.saveSource(ctx, source, position)
}

// addEvent stages the rows for an event.
func (s *stagingArea) addEvent(ctx context.Context, e *api.Event) error {
	switch e.Type {
	case "organization.created":
		return s.add(ctx, organizations, organizations.row(e))
	case "user.created":
		return s.add(ctx, people, people.row(e))
	case "team.created":
		return s.add(ctx, teams, teams.row(e))
	case "team.member.added":
		return s.add(ctx, memberships, memberships.row(e))
	case "role.changed":
		for _, role := range eventRoles(e) {
			if err := s.add(ctx, roles, []any{e.Organization, e.User.ID, role}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *stagingArea) add(ctx context.Context, t *table, row []any) error {
	s.rowCounts[t]++
	if s.pending[t] = append(s.pending[t], row); len(s.pending[t]) < batchSize {
		return nil
	}
	return s.flush(ctx, t)
}

func (s *stagingArea) flush(ctx context.Context, t *table) error {
	_, err := s.CopyFrom(ctx, pgx.Identifier{"pg_temp", stagingTableName(t)}, t.columns(), pgx.CopyFromRows(s.pending[t]))
	s.pending[t] = s.pending[t][:0]
	return err
}

// rowCountLogAttrs returns the number of rows staged so far for each table, as key-value pairs for logging.
func (s *stagingArea) rowCountLogAttrs() (all []any) {
	for _, t := range tables {
		all = append(all, t.name, s.rowCounts[t])
	}
	return all
}
