package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/mail"
)

// Timing of the mails to owners about failed requests of their identity provider.
const (
	batchWindow        = time.Minute      // from the first failure to the mail, so that a burst of failures is one mail
	minEmailInterval   = time.Hour        // from one mail to the next
	maxRejectedBackoff = 24 * time.Hour   // between tries, while the mail server refuses the owner's address
	minServerBackoff   = 20 * time.Second // between tries, while the mail server fails
	maxServerBackoff   = 10 * time.Minute
)

// failureNotifier notifies owners of failures in their sync log. A mail is sent before it is recorded in the ledger, so none is lost with
// a leader. If the leader fails in between, the next one sends the mail again, with the same Message-ID.
type failureNotifier struct {
	Deps
	pending map[directory.OrganizationID]*pendingReport // each is used by one mail at a time

	mu     sync.Mutex    // guards what follows
	resume time.Time     // nothing is sent before this time, after a failure of the mail server
	wait   time.Duration // that was waited for it
}

// pendingReport is an organization with failures that were not reported yet.
type pendingReport struct {
	backoff
	emailed uint64 // failures that were mailed, but not yet recorded in the ledger
	done    bool   // the ledger knows
}

// run sends what is due.
func (f *failureNotifier) run(ctx context.Context) error {
	if f.isPaused() {
		return nil
	}
	view, err := f.Viewer.View(ctx, state.Confirmed()) // must include the mails of earlier leaders
	if err != nil {
		return fmt.Errorf("look for failures to tell of: %w", err)
	}
	var group errgroup.Group // a mail server may take ten minutes for a mail, which must not delay the next owner
	group.SetLimit(queueWorkers)
	for _, o := range f.dueOrganizations(view, f.Now()) {
		p := f.pending[o.Record().ID]
		group.Go(func() error {
			if f.isPaused() || !f.IsLeader() {
				return nil // the new leader goes on
			}
			return runWithRecover(ctx, func(ctx context.Context) error { return f.notify(ctx, o, p) })
		})
	}
	return group.Wait()
}

func (f *failureNotifier) isPaused() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Now().Before(f.resume)
}

// updateServerBackoff records whether the mail server works.
func (f *failureNotifier) updateServerBackoff(failed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.Now()
	if !failed {
		f.wait = 0
	} else if !now.Before(f.resume) { // simultaneous failures count once
		f.wait = min(max(2*f.wait, minServerBackoff), maxServerBackoff)
		f.resume = now.Add(f.wait)
	}
}

// dueOrganizations returns the organizations whose mail is due, and forgets those with nothing to report.
func (f *failureNotifier) dueOrganizations(view *state.View, now time.Time) []*state.Organization {
	var due []*state.Organization
	next := make(map[directory.OrganizationID]*pendingReport)
	for o := range view.Organizations() {
		org, counts := o.Record(), o.SyncCounts()
		if counts.Failures <= counts.Notified || org.RootEmail == "" {
			continue
		}
		p := f.pending[org.ID]
		if p == nil || p.done {
			p = &pendingReport{backoff: backoff{due: firstAttemptTime(counts, now)}}
		}
		next[org.ID] = p
		if !now.Before(p.due) {
			due = append(due, o)
		}
	}
	f.pending = next
	return due
}

// firstAttemptTime returns when new failures are reported.
func firstAttemptTime(counts directory.SyncCounts, now time.Time) time.Time {
	due := now.Add(batchWindow)
	if counts.NotifiedAt == 0 {
		return due
	}
	last := fromLedgerTime(counts.NotifiedAt)
	if last.After(now) {
		last = now // a clock was wrong
	}
	if next := last.Add(minEmailInterval); next.After(due) {
		return next
	}
	return due
}

// notify sends one organization's mail and records it in the ledger. An error means that other mails would fail too.
func (f *failureNotifier) notify(ctx context.Context, o *state.Organization, p *pendingReport) error {
	org, counts := o.Record().ID, o.SyncCounts()
	if p.emailed == 0 {
		err := f.sendEmail(ctx, kindSyncFailures, f.composer().failureEmail(o))
		serverFailed := err != nil && !isRecipientError(err)
		f.updateServerBackoff(serverFailed)
		switch {
		case serverFailed:
			return fmt.Errorf("tell owners of failures: %w", err)
		case errors.Is(err, mail.ErrDeferred):
			f.scheduleRetry(ctx, org, p, minServerBackoff, maxServerBackoff, err)
			return nil
		case err != nil:
			f.scheduleRetry(ctx, org, p, minEmailInterval, maxRejectedBackoff, err)
			return nil
		}
		p.emailed = counts.Failures
	}
	err := f.propose(ctx, org, &command.MarkNotified{Failures: p.emailed})
	switch directory.KindOf(err) {
	case 0, directory.KindNotFound: // not found: the organization went meanwhile
		p.done = true
		return nil
	case directory.KindUnavailable, directory.KindExpired:
		return fmt.Errorf("note that owners were told of failures: %w", err)
	}
	f.scheduleRetry(ctx, org, p, minEmailInterval, maxRejectedBackoff, err)
	return nil
}

// scheduleRetry retries an organization later, with growing pauses.
func (f *failureNotifier) scheduleRetry(ctx context.Context, org directory.OrganizationID, p *pendingReport, minDelay, maxDelay time.Duration, err error) {
	p.increase(f.Now(), minDelay, maxDelay)
	f.Logger.LogAttrs(ctx, slog.LevelWarn, "owners could not be told of failures",
		slog.String("organization", string(org)), slog.Any("error", err), slog.Duration("again_in", p.wait))
}
