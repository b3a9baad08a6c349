package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"domicile/internal/api"
	"domicile/internal/pause"
)

// Feed is the event feed of a region. Its methods take an organization ID, or "" for all organizations.
type Feed interface {
	// FindOrganization returns the ID of the organization with the given name.
	FindOrganization(ctx context.Context, name string) (string, error)
	FetchSource(ctx context.Context, organization string) (api.EventSource, error)
	OpenSnapshot(ctx context.Context, organization string) (io.ReadCloser, error)
	// FetchEvents returns the events after a position, or ErrMissed if the feed cannot resume from that position.
	FetchEvents(ctx context.Context, organization, after string, wait time.Duration) (api.Events, error)
}

// ErrMissed means that the mirror has missed events and must load a new snapshot.
var ErrMissed = errors.New("events were missed, or the region was restored")

// PermanentError wraps an error that retrying cannot fix. It stops the mirror.
type PermanentError struct{ Err error }

// Error implements error.
func (e PermanentError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e PermanentError) Unwrap() error { return e.Err }

func permanentErrorf(format string, args ...any) error {
	return PermanentError{fmt.Errorf(format, args...)}
}

// Mirror keeps the tables of a schema in sync with a feed.
type Mirror struct {
	Feed         Feed
	Database     *Database
	Of           string        // name or ID of the only organization to mirror; empty for all
	Once         bool          // whether to exit once the tables have caught up
	RetryTimeout time.Duration // how long to keep retrying after a failure; 0 means forever
	Log          *slog.Logger

	source           api.EventSource
	state            State
	syncedAttributes []string  // user attributes that the feed included at the last sync; nil before the first sync
	failingSince     time.Time // zero if the last attempt succeeded
	following        bool      // whether the feed has responded since the last failure
	missedPosition   string    // the position that the feed rejected with ErrMissed
}

const (
	pollWait      = 10 * time.Second       // long-poll timeout; also how often an idle mirror updates its timestamp
	batchDelay    = 100 * time.Millisecond // delay between transactions, so that a busy region's events are batched
	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 5 * time.Second
	applyTimeout  = 10 * time.Minute
)

// Run follows the feed until ctx is canceled. Cancellation is an error only if Once is set. Run retries after every
// error except a PermanentError.
func (m *Mirror) Run(ctx context.Context) error {
	defer m.Database.Close()
	for {
		err := m.follow(ctx)
		_, permanent := errors.AsType[PermanentError](err)
		switch {
		case err == nil || permanent:
			return err
		case ctx.Err() != nil && m.Once:
			return errors.New("interrupted before the tables had caught up")
		case ctx.Err() != nil:
			return nil
		case m.failingSince.IsZero():
			m.failingSince = time.Now()
		}
		elapsed := time.Since(m.failingSince)
		if m.RetryTimeout > 0 && elapsed >= m.RetryTimeout {
			return fmt.Errorf("gave up after %s: %w", m.RetryTimeout, err)
		}
		wait := min(max(elapsed/2, minRetryDelay), maxRetryDelay)
		m.Log.Warn("retrying", "in", wait.Round(minRetryDelay), "error", err)
		m.Database.Close()
		_ = pause.For(ctx, wait)
	}
}

// follow calls step repeatedly until an error occurs. It first resolves the source again, because the URL may point to
// a different cluster after an outage.
func (m *Mirror) follow(ctx context.Context) error {
	if err := m.resolveSource(ctx); err != nil {
		return err
	}
	if m.state.version > 0 {
		// Only a migration needs the replica identity, so a failure must not delay changes.
		if err := m.Database.repairReplicaIdentity(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn("cannot add a replica identity to the table mirror_version; continuing without it", "error", err)
		}
	}
	for m.following = false; ; {
		caughtUp, err := m.syncOnce(ctx)
		if err != nil && !errors.Is(err, errConcurrentUpdate) {
			return err
		}
		if caughtUp && m.Once {
			return nil
		}
		if caughtUp {
			_ = pause.For(ctx, batchDelay)
		}
	}
}

// resolveSource determines which feed to mirror and stores it in m.source.
func (m *Mirror) resolveSource(ctx context.Context) (err error) {
	if m.state, err = m.Database.ReadState(ctx); err != nil {
		return err
	}
	id := ""
	if m.Of != "" {
		// Try the stored ID first. If the organization was deleted, its name may no longer exist or may now belong to
		// another organization.
		if m.state.Organization != "" {
			m.source, err = m.Feed.FetchSource(ctx, m.state.Organization)
			if _, permanent := errors.AsType[PermanentError](err); !permanent && (err != nil || m.source.Missing) {
				return err
			}
		}
		if id, err = m.Feed.FindOrganization(ctx, m.Of); err != nil {
			return err
		}
	}
	m.source, err = m.Feed.FetchSource(ctx, id)
	return err
}

// syncOnce loads a snapshot, applies the next events or clears the tables, depending on the state of the schema and the
// source.
func (m *Mirror) syncOnce(ctx context.Context) (caughtUp bool, err error) {
	if m.state, err = m.Database.ReadState(ctx); err != nil {
		return false, err
	}
	if m.state.Region != "" && !isSameFeed(&m.state.EventSource, &m.source) {
		return false, permanentErrorf("schema %s already mirrors %s and cannot also mirror %s; choose another --schema",
			m.Database.schema, DescribeFeed(&m.state.EventSource), DescribeFeed(&m.source))
	}
	switch same := slices.Equal(m.state.Attributes, m.source.Attributes); {
	case m.source.Missing:
		return false, m.clearTables(ctx)
	case m.state.Position == "":
		return false, m.loadSnapshot(ctx, "the schema has no snapshot yet")
	case m.state.version < len(migrations):
		return false, m.loadSnapshot(ctx, "the schema was created by an older release")
	case !same && m.syncedAttributes != nil && slices.Equal(m.syncedAttributes, m.source.Attributes):
		// Stop here, or the two mirrors would keep replacing each other's snapshot.
		return false, permanentErrorf("schema %s is being updated by another mirror whose API key has access to different attributes",
			m.Database.schema)
	case !same:
		return false, m.loadSnapshot(ctx, "the set of attributes available to the API key has changed since the last snapshot")
	case m.state.Position == m.missedPosition:
		return false, m.loadSnapshot(ctx, ErrMissed.Error())
	}
	m.syncedAttributes = sanitizeAll(m.source.Attributes)
	return m.applyNextEvents(ctx)
}

// applyNextEvents fetches and applies the next events.
func (m *Mirror) applyNextEvents(ctx context.Context) (caughtUp bool, err error) {
	wait := pollWait
	if m.Once || !m.following {
		wait = 0
	}
	page, err := m.readEvents(ctx, wait)
	if errors.Is(err, ErrMissed) {
		m.missedPosition = m.state.Position
	}
	if err != nil {
		return false, err
	}
	var asOf *time.Time
	if page.More {
		asOf = &page.Events[len(page.Events)-1].Time
	}
	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	err = m.Database.update(ctx, &m.state, func(t *transaction) error {
		if err := t.apply(ctx, page.Events); err != nil {
			return err
		}
		return t.savePosition(ctx, page.Next, asOf)
	})
	if err != nil && !errors.Is(err, errConcurrentUpdate) {
		return false, err
	}
	if !m.following {
		m.Log.Info("following the feed", "of", DescribeFeed(&m.source), "schema", m.Database.schema, "position", page.Next)
	}
	m.following, m.failingSince = true, time.Time{}
	return err == nil && !page.More, err
}

// maxChangeEvents limits how many events of a single change are applied in one transaction.
const maxChangeEvents = 200_000

// readEvents returns the next batch of events. It keeps the events of one change, which share a timestamp, in the same
// batch unless there are more than maxChangeEvents. This ensures that a user who switches teams never appears in both
// teams or in neither.
func (m *Mirror) readEvents(ctx context.Context, wait time.Duration) (api.Events, error) {
	all := api.Events{Next: m.state.Position}
	for {
		page, err := m.Feed.FetchEvents(ctx, m.source.Organization, all.Next, wait)
		if err != nil {
			return all, err
		}
		all = api.Events{Events: append(all.Events, page.Events...), Next: page.Next, More: page.More && len(page.Events) > 0}
		if !all.More || len(all.Events) >= maxChangeEvents {
			return all, nil
		}
		last := all.Events[len(all.Events)-1].Time
		for i := len(all.Events) - 1; i >= len(all.Events)-len(page.Events)-1 && i >= 0; i-- {
			if !all.Events[i].Time.Equal(last) {
				return api.Events{Events: all.Events[:i+1], Next: all.Events[i].ID, More: true}, nil
			}
		}
	}
}

// clearTables removes the rows of an organization that was deleted or moved. It then returns a PermanentError to stop
// the mirror.
func (m *Mirror) clearTables(ctx context.Context) error {
	if m.state.Region == "" {
		return permanentErrorf("organization %q not found in region %s", m.Of, m.source.Region)
	}
	err := m.Database.update(ctx, &m.state, func(t *transaction) error {
		s := stagingArea{transaction: t}
		return s.replaceTables(ctx, m.state.version, &m.source, func() (string, error) { return "", nil })
	})
	if err != nil {
		return err
	}
	outcome := "was deleted"
	if m.source.MovedTo != "" {
		outcome = "has moved to " + m.source.MovedTo
	}
	return permanentErrorf("organization %s %s; its rows have been removed from schema %s", m.source.Organization,
		outcome, m.Database.schema)
}

func isSameFeed(a, b *api.EventSource) bool {
	return a.Region == b.Region && a.Cluster == b.Cluster && a.Organization == b.Organization
}

// DescribeFeed returns a readable name for a feed.
func DescribeFeed(s *api.EventSource) string {
	region := fmt.Sprintf("region %s (cluster %s)", s.Region, s.Cluster)
	if s.Organization == "" {
		return region
	}
	return "organization " + s.Organization + " of " + region
}
