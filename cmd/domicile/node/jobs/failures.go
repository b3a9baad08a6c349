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

// These constants control when owners are notified that their identity provider's requests are failing.
const (
	batchWindow        = time.Minute      // delay after the first failure, so that a burst results in one email
	minEmailInterval   = time.Hour        // minimum time between two emails
	maxRejectedBackoff = 24 * time.Hour   // maximum retry delay while the mail server rejects the recipient
	minServerBackoff   = 20 * time.Second // minimum retry delay while the mail server is failing
	maxServerBackoff   = 10 * time.Minute
)

// failureNotifier emails owners about failures in their sync log. It records each email in the ledger only after
// sending it, so no email is lost if the leader crashes. If the leader crashes between the two steps, the next leader
// resends the email with the same Message-ID.
type failureNotifier struct {
	Deps
	pending map[directory.OrganizationID]*pendingReport // each entry is used by one goroutine at a time

	mu     sync.Mutex
	server backoff // after a mail server failure, no email is sent until this is due; guarded by mu
}

// pendingReport tracks an organization whose failures have not been reported yet.
type pendingReport struct {
	backoff
	emailed uint64 // number of failures that were reported by email but are not yet marked as reported in the ledger
	done    bool   // the notification is recorded in the ledger
}

// run sends the emails that are due.
func (f *failureNotifier) run(ctx context.Context) error {
	if f.isPaused() {
		return nil
	}
	view, err := f.Viewer.View(ctx, state.Confirmed()) // the view must include the emails that earlier leaders recorded
	if err != nil {
		return fmt.Errorf("cannot check for unreported sync failures: %w", err)
	}
	var group errgroup.Group // sending one email can take ten minutes and must not delay the others
	group.SetLimit(queueWorkers)
	for _, o := range f.findDueOrganizations(view, f.Now()) {
		p := f.pending[o.Record().ID]
		group.Go(func() error {
			if f.isPaused() || !f.IsLeader() {
				return nil // a later run or the new leader sends the email
			}
			return runWithRecover(ctx, func(ctx context.Context) error { return f.notify(ctx, o, p) })
		})
	}
	return group.Wait()
}

func (f *failureNotifier) isPaused() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Now().Before(f.server.due)
}

// updateServerBackoff increases the backoff after a mail server failure, and resets it otherwise.
func (f *failureNotifier) updateServerBackoff(failed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.Now()
	if !failed {
		f.server.wait = 0
	} else if !now.Before(f.server.due) { // simultaneous failures increase the backoff only once
		f.server.increase(now, minServerBackoff, maxServerBackoff)
	}
}

// findDueOrganizations returns the organizations that are due for an email. It stops tracking organizations that have
// nothing to report.
func (f *failureNotifier) findDueOrganizations(view *state.View, now time.Time) []*state.Organization {
	var due []*state.Organization
	next := make(map[directory.OrganizationID]*pendingReport)
	for o := range view.SelectOrganizations("", func(s state.Summary) bool { return s.UnreportedFailures }) {
		org, counts := o.Record(), o.SyncCounts()
		if org.RootEmail == "" {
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

// firstAttemptTime returns the earliest time at which new failures may be reported.
func firstAttemptTime(counts directory.SyncCounts, now time.Time) time.Time {
	due := now.Add(batchWindow)
	if counts.NotifiedAt == 0 {
		return due
	}
	last := fromLedgerTime(counts.NotifiedAt)
	if last.After(now) {
		last = now // clock skew can put the last notification in the future
	}
	if next := last.Add(minEmailInterval); next.After(due) {
		return next
	}
	return due
}

// notify sends one organization's email and records it in the ledger. It returns an error only if other emails would
// fail too.
func (f *failureNotifier) notify(ctx context.Context, o *state.Organization, p *pendingReport) error {
	org, counts := o.Record().ID, o.SyncCounts()
	if p.emailed == 0 {
		err := f.sendEmail(ctx, kindSyncFailures, f.newComposer().composeFailureEmail(o))
		serverFailed := err != nil && !isRecipientError(err)
		f.updateServerBackoff(serverFailed)
		switch {
		case serverFailed:
			return fmt.Errorf("cannot notify owners of sync failures: %w", err)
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
	case 0, directory.KindNotFound: // KindNotFound means that the organization was deleted in the meantime.
		p.done = true
		return nil
	case directory.KindUnavailable, directory.KindExpired:
		return fmt.Errorf("cannot record the sync failure notification: %w", err)
	}
	f.scheduleRetry(ctx, org, p, minEmailInterval, maxRejectedBackoff, err)
	return nil
}

// scheduleRetry logs the error and schedules another attempt to notify the organization, using exponential backoff.
func (f *failureNotifier) scheduleRetry(
	ctx context.Context, org directory.OrganizationID, p *pendingReport, minDelay, maxDelay time.Duration, err error,
) {
	p.increase(f.Now(), minDelay, maxDelay)
	f.Logger.LogAttrs(ctx, slog.LevelWarn, "failed to notify owners of sync failures",
		slog.String("organization", string(org)), slog.Any("error", err), slog.Duration("again_in", p.wait))
}
