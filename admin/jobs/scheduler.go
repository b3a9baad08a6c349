package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/internal/ui"
	"domicile/mail"
)

// Deps is what the jobs need. All fields are required, unless their comment describes the zero value.
type Deps struct {
	Viewer    state.Viewer
	Proposer  command.Proposer
	IsLeader  func() bool  // whether this node leads its region now; must not block
	Quiet     func() bool  // whether nothing may leave the region, because it was restored; must not block; nil: never
	Mailer    *mail.Sender // nil: no mail is sent
	Operators []string     // addresses of the reviewers of connection requests; none: no mail about new requests
	Region    directory.Region
	Language  *ui.Language // of the mails
	Now       func() time.Time
	Logger    *slog.Logger
	Metrics   *Metrics

	// Logout tells an application that a session ended, see directory.MessageLogout; nil: none is told. An error of
	// KindInvalid means that the application rejected this message only.
	Logout func(context.Context, *directory.Message) error
	// Setup mails a setup link to an address of an organization, see directory.MessageSetup; nil: no mail is sent.
	Setup func(ctx context.Context, organization directory.OrganizationID, address string) error
	// Moved notifies the root user's previous address of the change, see directory.MessageRootEmailChanged; nil: no mail is sent.
	Moved func(ctx context.Context, organization directory.OrganizationID, seq uint64) error
	// Webhooks delivers the event feed to webhooks; nil: disabled.
	Webhooks Webhooks
	// Recheck verifies the domains that are due again; nil: disabled.
	Recheck func(context.Context) error
	// Refresh fetches the providers' documents again before they expire; nil: disabled.
	Refresh func(context.Context) error
	// Backup takes a backup if one is due; nil: none is taken by schedule.
	Backup func(context.Context) error
	// NewKey creates a signing key for a use whose newest key is expect; nil: disabled.
	NewKey func(use directory.KeyUse, expect string) (*command.PutSigningKey, error)
}

// Scheduler runs the jobs.
type Scheduler struct {
	Deps
	jobs []job
	poll time.Duration // the longest pause between checks whether this node leads
}

// job is a task that the leader runs periodically, and at once when it becomes leader or the region's level rises.
type job struct {
	name     string
	interval time.Duration // a pause in between, give or take a tenth
	run      func(context.Context) error
	wait     func() // waits for work that the runs started, after their context has ended; nil: they start none
}

// jobPollInterval is the pause between runs of a job that polls for work.
const jobPollInterval = 10 * time.Second

// New makes the scheduler; nothing runs before Run.
func New(deps Deps) *Scheduler {
	s := &Scheduler{Deps: deps, poll: time.Second}
	outbox, failures := newOutbox(deps), failureNotifier{Deps: deps}
	for _, row := range []struct {
		enabled bool
		job
	}{
		{true, job{"errands", outboxPollInterval, deps.skipIfQuiet(outbox.run), outbox.wait}},
		{deps.Mailer != nil, job{"failure mails", jobPollInterval, deps.skipIfQuiet(failures.run), nil}},
		{true, job{"secret reminders", time.Hour, reminders{deps}.run, nil}},
		{true, job{"ends", jobPollInterval, expirySweeper{deps}.run, nil}},
		{deps.Webhooks != nil, webhooksJob(deps)},
		{deps.Recheck != nil, job{"domain recheck", 10 * time.Minute, deps.Recheck, nil}},
		{deps.Refresh != nil, job{"provider refresh", 15 * time.Minute, deps.Refresh, nil}},
		{deps.Backup != nil, job{"backup", time.Minute, deps.skipIfQuiet(deps.Backup), nil}},
		{deps.NewKey != nil, job{"signing keys", time.Minute, signingKeys{deps}.run, nil}},
	} {
		if row.enabled {
			s.jobs = append(s.jobs, row.job)
		}
	}
	return s
}

// Webhooks sends events to the addresses that want them.
type Webhooks interface {
	// Run starts a sender for each webhook that has none. They run while this node leads and ctx lasts.
	Run(ctx context.Context, isLeader func() bool) error
	// Wait waits for the senders that Run started.
	Wait()
}

func webhooksJob(deps Deps) job {
	if deps.Webhooks == nil {
		return job{}
	}
	run := func(ctx context.Context) error { return deps.Webhooks.Run(ctx, deps.IsLeader) }
	return job{"webhooks", time.Second, deps.skipIfQuiet(run), deps.Webhooks.Wait}
}

// skipIfQuiet skips a job that sends data out of the region while the region is quiet.
func (d *Deps) skipIfQuiet(run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if d.Quiet != nil && d.Quiet() {
			return nil
		}
		return run(ctx)
	}
}

// Run runs each job on its own schedule until ctx ends, and waits for running jobs.
func (s *Scheduler) Run(ctx context.Context) {
	var wg sync.WaitGroup
	for _, j := range s.jobs {
		wg.Go(func() {
			s.runLoop(ctx, j)
			if j.wait != nil {
				j.wait()
			}
		})
	}
	wg.Wait()
}

func (s *Scheduler) runLoop(ctx context.Context, j job) {
	pause := min(j.interval, s.poll)
	slept := seal.Jitter(pause)
	timer := time.NewTimer(slept)
	defer timer.Stop()
	var remaining time.Duration // until the next run; none for a node that begins to lead
	var lastLevel uint64        // the level of the last run
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		remaining -= slept
		if !s.IsLeader() {
			remaining = 0
		} else if level := s.level(ctx); level > 0 && (remaining <= 0 || level > lastLevel) {
			lastLevel = max(lastLevel, level)
			s.runOnce(ctx, j)
			remaining = seal.Jitter(j.interval) - pause/2 // the nearest poll counts
		}
		slept = seal.Jitter(pause)
		timer.Reset(slept)
	}
}

// level returns the region's level as this node knows it; 0 if it is unknown. Work that a job skipped because the level was too low, as
// in a region's first moments, is done once it has risen.
func (s *Scheduler) level(ctx context.Context) uint64 {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return 0
	}
	return view.Level()
}

// runOnce runs a job. A failed job is retried at its next turn.
func (s *Scheduler) runOnce(ctx context.Context, j job) {
	err := runWithRecover(ctx, j.run)
	s.Metrics.recordRun(j.name, err)
	if err != nil && !errors.Is(err, context.Canceled) {
		s.Logger.LogAttrs(ctx, slog.LevelWarn, "a job of the leader failed", slog.String("duty", j.name), slog.Any("error", err))
	}
}

// runWithRecover turns a panic into an error: a broken job must not crash one leader after the other.
func runWithRecover(ctx context.Context, run func(context.Context) error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic of type %T\n%s", r, debug.Stack()) // its text could quote a person's data
		}
	}()
	return run(ctx)
}

// jobsActor is the actor of the scheduler's commands.
const jobsActor = "jobs"

// propose puts a command of the scheduler through the log; no organization for the region's own.
func (d *Deps) propose(ctx context.Context, org directory.OrganizationID, p command.Payload) error {
	_, err := d.Proposer.Propose(ctx, command.Command{Organization: org, Actor: jobsActor, Payload: p})
	return err
}

func (d *Deps) composer() composer { return composer{d.Region, d.Operators, d.Language} }

// sendEmail hands one letter to the mail server and counts it; the errors are those of mail.Sender.Send.
func (d *Deps) sendEmail(ctx context.Context, kind string, email mail.Message) error {
	err := d.Mailer.Send(ctx, email)
	d.Metrics.recordEmail(kind, emailOutcome(err))
	return err
}

func fromLedgerTime(t directory.Time) time.Time { return time.UnixMicro(int64(t)).UTC() }

func toLedgerTime(t time.Time) directory.Time { return directory.Time(t.UnixMicro()) }
