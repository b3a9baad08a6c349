package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"domicile/fsm/state"
	"domicile/internal/pause"
)

const (
	// shipInterval is the time between two log files, unless an entry revokes access.
	shipInterval = 5 * time.Second
	// minShipInterval limits the number of files while an identity provider deactivates many users.
	minShipInterval = 250 * time.Millisecond
	// recheckInterval is how long the leader ships before it looks at the location again.
	recheckInterval = time.Minute
	// maxAttachDelay is the longest pause after a failed attempt to continue the log or to begin a generation.
	maxAttachDelay = 20 * time.Second
	// flushTimeout is how long a former leader tries to ship its last entries.
	flushTimeout = 2 * time.Second

	maxLogFileBytes = 4 << 20
	// A folder is deleted as a whole, and one request lists 1,000 files.
	maxFolderAge   = time.Hour
	maxFolderFiles = 1000
)

// Shipper writes the committed entries to the backup location while its node is the leader. It implements cluster.LogShipper.
type Shipper struct {
	queue
	// Scheduler takes the backup with which a generation begins. It must be set before the node starts.
	Scheduler *Scheduler

	shipping     sync.Mutex                    // held by Ship, because the last upload of a term can overlap the next term
	behindSince  atomic.Pointer[time.Time]     // since when entries are waiting; nil if none is
	otherHistory atomic.Pointer[time.Time]     // when the location last had changes that the region lacks
	rollback     atomic.Pointer[RollbackError] // the last one that was found, until an operator accepts it
}

// NewShipper returns a Shipper without a Scheduler.
func NewShipper() *Shipper {
	return &Shipper{queue: queue{grown: make(chan struct{}, 1), revoked: make(chan struct{}, 1)}}
}

func (s *Shipper) logger() *slog.Logger { return s.Scheduler.Logger }

// Lag returns how long the leader's oldest entry has been waiting to be shipped. It is 0 on other nodes.
func (s *Shipper) Lag() time.Duration {
	if since := s.behindSince.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

// CheckRollback implements cluster.LogShipper. A location that cannot be read within QuickTimeout does not stop the region. Once this
// process has found a rollback, it refuses until an operator accepts that, even if the files disappear.
func (s *Shipper) CheckRollback(ctx context.Context, view *state.View) error {
	if view.QuietSince() != 0 || view.Checksum() == (state.Checksum{}) {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, QuickTimeout)
	defer cancel()
	accepted, err := s.Scheduler.checkRollback(limited, view)
	if found, ok := errors.AsType[*RollbackError](err); ok {
		s.rollback.Store(found)
		return found
	}
	// The view may have caught up since, while another node was the leader.
	if found := s.rollback.Load(); found != nil && !accepted.After(found.accepted) && found.Disks.Equal(view.Timestamp().UTC()) {
		return found
	}
	s.rollback.Store(nil)
	if err != nil && ctx.Err() == nil {
		s.logger().Warn("cannot check whether the region's disks were rolled back", "error", err)
	}
	return nil
}

// cursor is the place at which the leader continues the log.
type cursor struct {
	folder  logFolder
	files   int // in the folder
	at      state.Position
	checked time.Time // when the location was last listed
}

var errDropped = errors.New("entries were dropped before they could be shipped")

// Ship implements cluster.LogShipper.
func (s *Shipper) Ship(ctx context.Context) {
	if lock(ctx, &s.shipping) != nil {
		return
	}
	defer s.shipping.Unlock()
	defer s.behindSince.Store(nil)
	defer s.hold(nil)
	for s.quiet() {
		if await(ctx, s.grown, nil) != nil {
			return
		}
	}
	s.behindSince.Store(new(time.Now()))
	backoff := pause.NewBackoff(50*time.Millisecond, shipInterval)
	var logged time.Time
	var generation uint64
	for ctx.Err() == nil {
		began := time.Now()
		c, err := s.attach(ctx, generation)
		if err == nil {
			generation, err = c.folder.generation, s.shipFrom(ctx, c)
		}
		if err == nil || ctx.Err() != nil {
			backoff.Reset()
			continue
		}
		s.behindSince.CompareAndSwap(nil, new(time.Now()))
		if s.Lag() > shipInterval && time.Since(logged) > recheckInterval { // A new leader usually needs a few attempts.
			s.logger().Warn("cannot ship the log to the backup location", "error", err)
			logged = time.Now()
		}
		delay := backoff.NextBackOff()
		if c == nil {
			delay = max(delay, min(time.Since(began), maxAttachDelay)) // The attempt may have included a whole backup.
		}
		_ = pause.For(ctx, delay)
	}
}

// shipFrom ships entries until an upload fails, the location is due to be listed again, or ctx is done.
func (s *Shipper) shipFrom(ctx context.Context, c *cursor) error {
	defer s.flush(ctx, c)
	for {
		began := time.Now()
		if err := s.shipPending(ctx, c); err != nil {
			return err
		}
		if time.Since(c.checked) > recheckInterval {
			return nil
		}
		for next, _ := s.after(isAt(c.at), 1); next.From == c.at && len(next.Entries) == 0; next, _ = s.after(isAt(c.at), 1) {
			if err := await(ctx, s.grown, nil); err != nil {
				return err
			}
		}
		s.behindSince.Store(new(time.Now()))
		if err := await(ctx, s.revoked, time.After(shipInterval-time.Since(began))); err != nil {
			return err
		}
		if err := pause.For(ctx, minShipInterval-time.Since(began)); err != nil {
			return err
		}
	}
}

// flush ships the last entries of a term that has ended, because the region may be shutting down.
func (s *Shipper) flush(ctx context.Context, c *cursor) {
	if ctx.Err() != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
		defer cancel()
		_ = s.shipPending(ctx, c) // The next leader ships them too.
	}
}

// shipPending ships the entries that are waiting now.
func (s *Shipper) shipPending(ctx context.Context, c *cursor) error {
	select {
	case <-s.revoked:
	default:
	}
	for size := maxLogFileBytes; size >= maxLogFileBytes; {
		span, ok := s.after(isAt(c.at), maxLogFileBytes)
		if !ok {
			return errDropped
		}
		if size = 0; len(span.Entries) == 0 {
			break
		}
		if err := s.upload(ctx, c, span); err != nil {
			return err
		}
		for _, e := range span.Entries {
			size += len(e.Data)
		}
	}
	s.behindSince.Store(nil)
	return nil
}

func (s *Shipper) upload(ctx context.Context, c *cursor, span state.LogSpan) error {
	store, now := s.Scheduler.Store, s.Scheduler.Now().UTC().Truncate(time.Second)
	if key := store.ActiveKey(); key != c.folder.key || c.files >= maxFolderFiles || now.Sub(c.folder.began).Abs() >= maxFolderAge {
		c.folder, c.files = logFolder{c.folder.ledger, c.folder.generation, c.at.Seq, now, key}, 0
	}
	content, err := store.SealLog(span)
	if err != nil {
		return err
	}
	name := newLogFile(c.folder, span).path()
	if err := store.withTimeout(ctx, logTimeout, func(ctx context.Context) error { return store.Location.Put(ctx, name, content) }); err != nil {
		return fmt.Errorf("cannot write %s in %s: %w", name, store.Location, err)
	}
	c.at, c.files = span.End(), c.files+1
	s.hold(new(c.at))
	return nil
}

// await waits for a signal, for the timeout if there is one, or until ctx is done.
func await(ctx context.Context, signal <-chan struct{}, timeout <-chan time.Time) error {
	select {
	case <-signal:
	case <-timeout:
	case <-ctx.Done():
	}
	return ctx.Err()
}
