package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/state"
)

// A Replayer applies entries to a ledger. See fsm.Replay.
type Replayer interface {
	Apply(state.AppliedEntry) error
	View() *state.View
}

// ReplayOptions says how far Store.Replay goes.
type ReplayOptions struct {
	Taken    time.Time               // the time in the name of the backup from which the replay starts, if it starts from one
	Until    time.Time               // the zero value means the end of the log
	Progress func(reached time.Time) // may be nil
}

// GapError reports that the log does not lead to the requested time.
type GapError struct {
	// LastGood is the latest time to which a replay from the same backup succeeds.
	LastGood time.Time
	Cause    error
}

func (e *GapError) Error() string {
	return fmt.Sprintf("the log is incomplete: %s. The last good time is %s", e.Cause, FormatTime(e.LastGood))
}

// FormatTime formats a time so that it selects exactly the same state again.
func FormatTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

var errMissingLog = errors.New("some changes are missing from it, or belong to another history")

// Replay returns the state that the shipped log leads to from a view. That is the view itself if no entry follows it.
//
// With a *GapError, Replay also returns the state before the gap, unless an entry could not be applied.
func (s *Store) Replay(ctx context.Context, from *state.View, o ReplayOptions) (*state.View, error) {
	index, err := s.indexLog(ctx, from.BootstrappedAt())
	if err != nil {
		return nil, err
	}
	c, unreadable, err := index.findChain(ctx, from.Position())
	if err != nil {
		return nil, err
	}
	r := &replay{ReplayOptions: o, index: index, at: from.Position()}
	view, cause := from, unreadable
	var ledger Replayer
	if c != nil {
		ledger = s.NewReplayer(from)
	}
	for next := c; next != nil; {
		c = next
		isDone, err := r.follow(ctx, c, ledger)
		if r.at != from.Position() && (err == nil || errors.Is(err, errFork)) {
			view = ledger.View()
		}
		switch {
		case isDone:
			return view, nil
		case errors.Is(err, errFork):
			return view, r.reportGap(errFork)
		case err != nil:
			return nil, err
		}
		// A deposed leader can begin a generation while its successor continues the one before.
		if next, unreadable, err = index.findChain(ctx, r.at); err != nil {
			return nil, err
		}
		cause = cmp.Or(c.unreadable, unreadable)
	}
	goesOn, err := r.goesOn(ctx, c, view.LatestTimeRepair().Seq)
	if err != nil || !goesOn {
		return view, err
	}
	return view, r.reportGap(cmp.Or(cause, errMissingLog))
}

// replay is the state of one call of Store.Replay.
type replay struct {
	ReplayOptions
	index *logIndex
	at    state.Position
}

// follow applies a chain's entries. It reports whether it has stopped because it has reached r.Until.
func (r *replay) follow(ctx context.Context, c *chain, ledger Replayer) (bool, error) {
	for r.Until.IsZero() || r.Until.After(r.at.Time.UTC()) {
		next, ok, err := c.next(ctx, r.at)
		switch {
		case err != nil || !ok:
			return false, err
		case next.isForked:
			return false, errFork
		case !r.Until.IsZero() && next.After.Time.UTC().After(r.Until):
			return true, nil
		}
		if err := ledger.Apply(next.AppliedEntry); err != nil {
			// An earlier time is needed even if the backup's name has a later one, because the entry would fail again.
			return false, &GapError{r.at.Time.UTC(), fmt.Errorf("cannot apply an entry: %w", err)}
		}
		if r.at = next.After; r.Progress != nil {
			r.Progress(r.at.Time.UTC())
		}
	}
	return true, nil
}

// goesOn reports whether the log has later entries, so that the replay may have missed some. The chain is nil if nothing continues the
// backup, which is no gap if the log begins after the requested time. Times from before the last repair, at the given seq, prove nothing.
func (r *replay) goesOn(ctx context.Context, c *chain, repaired uint64) (bool, error) {
	for _, generation := range r.index.generations() {
		if c == nil && !r.Until.IsZero() && !r.index.foldersOf(generation)[0].began.Before(r.Until) {
			continue
		}
		last, err := r.index.findLastFile(ctx, generation)
		isOwn := c != nil && c.generation == generation
		if c != nil && generation < c.generation && isFromFuture(last.time.UTC(), time.Now()) {
			continue // The region was restored to before its time jumped ahead.
		}
		if err != nil || isOwn && last.to > r.at.Seq || last.time > r.at.Time && last.to >= repaired {
			return true, err
		}
	}
	return false, nil
}

// reportGap returns a *GapError, or nil if the requested time is before the gap.
func (r *replay) reportGap(cause error) error {
	lastGood := laterOf(r.Taken, r.at.Time.UTC()) // A time before Taken would select another backup.
	if !r.Until.IsZero() && !r.Until.After(lastGood) {
		return nil
	}
	return &GapError{lastGood, cause}
}
