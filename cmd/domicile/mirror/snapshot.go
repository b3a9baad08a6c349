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
	maxSilence    = time.Minute // of a region in the middle of a snapshot
	progressEvery = 2 * time.Second
)

// snapshot makes the tables equal to a snapshot of the feed.
func (m *Mirror) snapshot(ctx context.Context, why string) error {
	began := time.Now()
	var s staging
	err := m.Database.change(ctx, &m.state, func(t *transaction) error {
		m.Log.Info("reading a snapshot", "because", why)
		s = staging{transaction: t}
		return s.replace(ctx, m.state.version, &m.source, func() (string, error) { return m.download(ctx, &s) })
	})
	if err == nil {
		m.had, m.missed = cleanAll(m.source.Attributes), ""
		m.Log.Info("the snapshot is in the tables", append(s.counts(), "took", time.Since(began).Round(time.Millisecond))...)
	}
	return err
}

// download stages the rows of a snapshot, and returns the position at its end.
func (m *Mirror) download(ctx context.Context, s *staging) (position string, err error) {
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(maxSilence, cancel)
	defer silence.Stop()
	var body io.ReadCloser
	if body, err = m.Feed.Snapshot(reading, m.source.Organization); err != nil {
		return "", err
	}
	defer body.Close()
	for lines, told := json.NewDecoder(body), time.Now(); ; {
		var event api.Event
		silence.Reset(maxSilence)
		if err := lines.Decode(&event); err != nil {
			return "", fmt.Errorf("the snapshot was cut off: %w", err)
		}
		if event.Type == "snapshot.end" {
			m.Log.Info("comparing the snapshot with the tables", s.counts()...)
			return event.ID, nil
		}
		if err := s.take(ctx, &event); err != nil {
			return "", err
		}
		if time.Since(told) > progressEvery {
			m.Log.Info("reading a snapshot", s.counts()...)
			told = time.Now()
		}
	}
}

// staging collects a snapshot in temporary tables. Only the differences go from there to the real ones, so readers do not wait, and the
// application's foreign keys, views and grants stay.
type staging struct {
	*transaction
	waiting map[*table][][]any
	rows    map[*table]int
}

func stagingOf(t *table) string { return "snapshot_" + t.name }

// replace makes the tables equal to the rows that fill stages. It also creates and migrates them, so that no reader sees them empty.
func (s *staging) replace(ctx context.Context, version int, source *api.EventSource, fill func() (position string, err error)) error {
	if err := s.migrate(ctx, version); err != nil {
		return err
	}
	s.waiting, s.rows = make(map[*table][][]any), make(map[*table]int)
	for _, t := range tables {
		err := s.run(ctx, fmt.Sprintf("CREATE TEMPORARY TABLE %s ON COMMIT DROP AS SELECT %s FROM domicile.%s WITH NO DATA",
			stagingOf(t), list(t.columns(), "?", ", "), t.name))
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
		// Without fresh statistics, the comparison may read one table once for each row of the other.
		merge = append(merge, fmt.Sprintf("ANALYZE pg_temp.%s, domicile.%s", stagingOf(t), t.name))
	}
	for _, t := range slices.Backward(tables) {
		merge = append(merge, t.remove(fmt.Sprintf("NOT EXISTS (SELECT FROM pg_temp.%s s WHERE %s)", stagingOf(t), list(t.key, "s.? = t.?", " AND "))))
	}
	for _, t := range tables {
		// ON CONFLICT alone would lock every row.
		columns := list(t.columns(), "?", ", ")
		merge = append(merge, t.put(fmt.Sprintf("SELECT %[1]s FROM pg_temp.%[2]s EXCEPT SELECT %[1]s FROM domicile.%[3]s", columns, stagingOf(t), t.name)))
	}
	for _, statement := range merge {
		if err := s.run(ctx, statement); err != nil {
			return err
		}
	}
	return s.claim(ctx, source, position)
}

// take stages the rows of an event.
func (s *staging) take(ctx context.Context, e *api.Event) error {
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
		for _, role := range rolesOf(e) {
			if err := s.add(ctx, roles, []any{e.Organization, e.User.ID, role}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *staging) add(ctx context.Context, t *table, row []any) error {
	s.rows[t]++
	if s.waiting[t] = append(s.waiting[t], row); len(s.waiting[t]) < batchSize {
		return nil
	}
	return s.flush(ctx, t)
}

func (s *staging) flush(ctx context.Context, t *table) error {
	_, err := s.CopyFrom(ctx, pgx.Identifier{"pg_temp", stagingOf(t)}, t.columns(), pgx.CopyFromRows(s.waiting[t]))
	s.waiting[t] = s.waiting[t][:0]
	return err
}

// counts says how many rows each table has so far, for the log.
func (s *staging) counts() (all []any) {
	for _, t := range tables {
		all = append(all, t.name, s.rows[t])
	}
	return all
}
