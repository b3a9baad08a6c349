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
	gathering    = time.Minute      // from the first failure to the mail, so that a burst of failures is one mail
	betweenMails = time.Hour        // from one mail to the next
	refusedMax   = 24 * time.Hour   // between tries, while the mail server refuses the owner's address
	troubleMin   = 20 * time.Second // between tries, while the mail server fails
	troubleMax   = 10 * time.Minute
)

// failureMails notifies owners of failures in their sync log. A mail is sent before it is recorded in the ledger, so none is lost with
// a leader. If the leader fails in between, the next one sends the mail again, with the same Message-ID.
type failureMails struct {
	Deps
	pending map[directory.OrganizationID]*pending // each is used by one mail at a time

	mu     sync.Mutex    // guards what follows
	resume time.Time     // nothing is sent before this time, after a failure of the mail server
	wait   time.Duration // that was waited for it
}

// pending is an organization with failures that were not reported yet.
type pending struct {
	backoff
	told uint64 // failures that were mailed, but not yet recorded in the ledger
	done bool   // the ledger knows
}

// run sends what is due.
func (f *failureMails) run(ctx context.Context) error {
	if f.paused() {
		return nil
	}
	view, err := f.Viewer.View(ctx, state.Confirmed()) // must include the mails of earlier leaders
	if err != nil {
		return fmt.Errorf("look for failures to tell of: %w", err)
	}
	var mails errgroup.Group // a mail server may take ten minutes for a mail, which must not delay the next owner
	mails.SetLimit(queueWorkers)
	for _, o := range f.due(view, f.Now()) {
		p := f.pending[o.Record().ID]
		mails.Go(func() error {
			if f.paused() || !f.Leads() {
				return nil // the new leader goes on
			}
			return guard(ctx, func(ctx context.Context) error { return f.tell(ctx, o, p) })
		})
	}
	return mails.Wait()
}

func (f *failureMails) paused() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Now().Before(f.resume)
}

// server records whether the mail server works.
func (f *failureMails) server(trouble bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.Now()
	if !trouble {
		f.wait = 0
	} else if !now.Before(f.resume) { // simultaneous failures count once
		f.wait = min(max(2*f.wait, troubleMin), troubleMax)
		f.resume = now.Add(f.wait)
	}
}

// due returns the organizations whose mail is due, and forgets those with nothing to report.
func (f *failureMails) due(view *state.View, now time.Time) []*state.Organization {
	var due []*state.Organization
	next := make(map[directory.OrganizationID]*pending)
	for o := range view.Organizations() {
		org, counts := o.Record(), o.SyncCounts()
		if counts.Failures <= counts.Notified || org.RootEmail == "" {
			continue
		}
		p := f.pending[org.ID]
		if p == nil || p.done {
			p = &pending{backoff: backoff{due: firstDue(counts, now)}}
		}
		next[org.ID] = p
		if !now.Before(p.due) {
			due = append(due, o)
		}
	}
	f.pending = next
	return due
}

// firstDue returns when new failures are reported.
func firstDue(counts directory.SyncCounts, now time.Time) time.Time {
	due := now.Add(gathering)
	if counts.NotifiedAt == 0 {
		return due
	}
	last := instant(counts.NotifiedAt)
	if last.After(now) {
		last = now // a clock was wrong
	}
	if next := last.Add(betweenMails); next.After(due) {
		return next
	}
	return due
}

// tell sends one organization's mail and records it in the ledger. An error means that other mails would fail too.
func (f *failureMails) tell(ctx context.Context, o *state.Organization, p *pending) error {
	org, counts := o.Record().ID, o.SyncCounts()
	if p.told == 0 {
		err := f.mail(ctx, kindSyncFailures, f.teller().failureLetter(o))
		trouble := err != nil && !aboutLetter(err)
		f.server(trouble)
		switch {
		case trouble:
			return fmt.Errorf("tell owners of failures: %w", err)
		case errors.Is(err, mail.ErrPutOff):
			f.putOff(ctx, org, p, troubleMin, troubleMax, err)
			return nil
		case err != nil:
			f.putOff(ctx, org, p, betweenMails, refusedMax, err)
			return nil
		}
		p.told = counts.Failures
	}
	err := f.propose(ctx, org, &command.MarkNotified{Failures: p.told})
	switch directory.KindOf(err) {
	case 0, directory.KindNotFound: // not found: the organization went meanwhile
		p.done = true
		return nil
	case directory.KindUnavailable, directory.KindExpired:
		return fmt.Errorf("note that owners were told of failures: %w", err)
	}
	f.putOff(ctx, org, p, betweenMails, refusedMax, err)
	return nil
}

// putOff retries an organization later, with growing pauses.
func (f *failureMails) putOff(ctx context.Context, org directory.OrganizationID, p *pending, least, most time.Duration, err error) {
	p.later(f.Now(), least, most)
	f.Logger.LogAttrs(ctx, slog.LevelWarn, "owners could not be told of failures",
		slog.String("organization", string(org)), slog.Any("error", err), slog.Duration("again_in", p.wait))
}
