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

// Deps holds the dependencies of the jobs. A field is required unless its comment says what happens when it is unset.
type Deps struct {
	Viewer   state.Viewer
	Proposer command.Proposer
	IsLeader func() bool // reports whether this node is currently the leader; must not block
	// Quiet reports whether the region is in quiet mode after a restore. It must not block. If Quiet is nil, quiet mode
	// is always off.
	Quiet     func() bool
	Mailer    *mail.Sender // nil if email is disabled
	Operators []string     // email addresses to notify of new connection requests; if empty, no such emails are sent
	Region    directory.Region
	Language  *ui.Language // language of the emails
	Now       func() time.Time
	Logger    *slog.Logger
	Metrics   *Metrics

	// Logout notifies an application that a session has ended (see directory.MessageLogout). A KindInvalid error means
	// that the application rejected only this message. If Logout is nil, applications are not notified.
	Logout func(context.Context, *directory.Message) error
	// Setup sends a passkey enrollment link to an email address in an organization (see directory.MessageSetup). If
	// Setup is nil, no email is sent.
	Setup func(ctx context.Context, organization directory.OrganizationID, address string) error
	// Moved sends a notice to the root user's previous email address when the email address changes (see
	// directory.MessageRootEmailChanged). If Moved is nil, no email is sent.
	Moved func(ctx context.Context, organization directory.OrganizationID, seq uint64) error
	// Webhooks delivers the event feed to webhooks. If it is nil, the job is disabled.
	Webhooks Worker
	// GoogleSync reads the directories of Google Workspace. If it is nil, the job is disabled.
	GoogleSync Worker
	// Recheck repeats the DNS check for the domains that are due. If Recheck is nil, the job is disabled.
	Recheck func(context.Context) error
	// Refresh refetches the identity providers' discovery documents and keys before they expire. If Refresh is nil, the
	// job is disabled.
	Refresh func(context.Context) error
	// Backup takes a backup if one is due. If this field is nil, scheduled backups are disabled.
	Backup func(context.Context) error
	// NewKey creates a signing key for the given purpose. It is passed the ID of the newest existing key for that
	// purpose. If NewKey is nil, the job is disabled.
	NewKey func(use directory.KeyUse, expect string) (*command.PutSigningKey, error)
}

// Scheduler runs the jobs.
type Scheduler struct {
	Deps
	jobs []job
	poll time.Duration // maximum time between leadership checks
}

// job is a task that the leader runs periodically. It also runs immediately when the node becomes the leader or when
// the region's level increases.
type job struct {
	name     string
	interval time.Duration // time between the starts of two runs, with 10% jitter
	run      func(context.Context) error
	wait     func() // called after cancellation to wait for the job's background work; may be nil
}

// jobPollInterval is the time between runs of a job that polls for work.
const jobPollInterval = 10 * time.Second

// New returns a scheduler. No job runs until Run is called.
func New(deps Deps) *Scheduler {
	s := &Scheduler{Deps: deps, poll: time.Second}
	outbox, failures := newOutbox(deps), failureNotifier{Deps: deps}
	for _, row := range []struct {
		enabled bool
		job
	}{
		{true, job{"errands", outboxPollInterval, deps.skipIfQuiet(outbox.run), outbox.wait}},
		{deps.Mailer != nil, job{"failure mails", jobPollInterval, deps.skipIfQuiet(failures.run), nil}},
		{true, job{"secret reminders", time.Hour, reminderJob{deps}.run, nil}},
		{true, job{"hold reminders", 10 * time.Minute, holdReminderJob{deps}.run, nil}},
		{true, job{"stopped keys", time.Minute, stoppedKeyJob{deps}.run, nil}},
		{true, job{"ends", jobPollInterval, expirySweeper{deps}.run, nil}},
		{deps.Webhooks != nil, deps.newWorkerJob("webhooks", deps.Webhooks)},
		{deps.GoogleSync != nil, deps.newWorkerJob("google sync", deps.GoogleSync)},
		{deps.Recheck != nil, job{"domain recheck", 10 * time.Minute, deps.Recheck, nil}},
		{deps.Refresh != nil, job{"provider refresh", 15 * time.Minute, deps.Refresh, nil}},
		{deps.Backup != nil, job{"backup", time.Minute, deps.skipIfQuiet(deps.Backup), nil}},
		{deps.NewKey != nil, job{"signing keys", time.Minute, signingKeyJob{deps}.run, nil}},
	} {
		if row.enabled {
			s.jobs = append(s.jobs, row.job)
		}
	}
	return s
}

// A Worker is a job whose tasks outlast the call that starts them.
type Worker interface {
	// Run starts the tasks that are due. They end if this node loses leadership or ctx is canceled.
	Run(ctx context.Context, isLeader func() bool) error
	// Wait waits for the tasks that Run started.
	Wait()
}

func (d *Deps) newWorkerJob(name string, worker Worker) job {
	run := func(ctx context.Context) error { return worker.Run(ctx, d.IsLeader) }
	return job{name, time.Second, d.skipIfQuiet(run), func() { worker.Wait() }}
}

// skipIfQuiet wraps a job that sends data out of the region, so that the job does nothing in quiet mode.
func (d *Deps) skipIfQuiet(run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if d.Quiet != nil && d.Quiet() {
			return nil
		}
		return run(ctx)
	}
}

// Run runs each job on its own schedule until ctx is canceled, and then waits for running jobs to finish.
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
	var remaining time.Duration // time until the next run; zero for a new leader
	var lastLevel uint64        // ledger level at the last run
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		remaining -= slept
		if !s.IsLeader() {
			remaining = 0
		} else if level := s.regionLevel(ctx); level > 0 && (remaining <= 0 || level > lastLevel) {
			lastLevel = max(lastLevel, level)
			started := time.Now()
			s.runOnce(ctx, j)
			remaining = seal.Jitter(j.interval) - pause/2       // subtract half a poll interval to round to the nearest poll
			remaining -= min(time.Since(started), j.interval/2) // a long run does not delay the next, but the job still rests
		}
		slept = seal.Jitter(pause)
		timer.Reset(slept)
	}
}

// regionLevel returns the ledger level from this node's local view, or 0 if the node serves no view. A job may
// require the newest level, so all jobs run again whenever the level rises.
func (s *Scheduler) regionLevel(ctx context.Context) uint64 {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return 0
	}
	return view.Level()
}

// runOnce runs a job and records the result. A failed job is retried at its next scheduled run.
func (s *Scheduler) runOnce(ctx context.Context, j job) {
	err := runWithRecover(ctx, j.run)
	s.Metrics.recordRun(j.name, err)
	if err != nil && !errors.Is(err, context.Canceled) {
		s.Logger.LogAttrs(ctx, slog.LevelWarn, "background job failed", slog.String("duty", j.name), slog.Any("error", err))
	}
}

// runWithRecover runs a job and converts a panic into an error. Otherwise, a broken job would crash one leader after
// another.
func runWithRecover(ctx context.Context, run func(context.Context) error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			// Omit the panic value, because it may contain personal data.
			err = fmt.Errorf("panic of type %T\n%s", r, debug.Stack())
		}
	}()
	return run(ctx)
}

// jobsActor is the actor of the scheduler's commands.
const jobsActor = "jobs"

// propose proposes a command on behalf of the scheduler. The organization ID is empty for commands that apply to the
// whole region.
func (d *Deps) propose(ctx context.Context, org directory.OrganizationID, p command.Payload) error {
	_, err := d.Proposer.Propose(ctx, command.Command{Organization: org, Actor: jobsActor, Payload: p})
	return err
}

func (d *Deps) newComposer() emailComposer { return emailComposer{d.Region, d.Operators, d.Language} }

// sendEmail submits one email to the mail server and records the outcome in the metrics. It returns the error from
// mail.Sender.Send.
func (d *Deps) sendEmail(ctx context.Context, kind string, email mail.Message) error {
	err := d.Mailer.Send(ctx, email)
	d.Metrics.recordEmail(kind, emailOutcome(err))
	return err
}

func fromLedgerTime(t directory.Time) time.Time { return time.UnixMicro(int64(t)).UTC() }

func toLedgerTime(t time.Time) directory.Time { return directory.Time(t.UnixMicro()) }
