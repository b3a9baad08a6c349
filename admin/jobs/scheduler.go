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
	Leads     func() bool  // whether this node leads its region now; must not block
	Quiet     func() bool  // whether nothing may leave the region, because it was restored; must not block; nil: never
	Post      *mail.Sender // nil: no mail is sent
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
	// Moved notifies the root user's previous address of the change, see directory.MessageRootMoved; nil: no mail is sent.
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
	name  string
	every time.Duration // a pause in between, give or take a tenth
	run   func(context.Context) error
	wait  func() // waits for work that the runs started, after their context has ended; nil: they start none
}

// tick is the pause between runs of a job that polls for work.
const tick = 10 * time.Second

// New makes the scheduler; nothing runs before Run.
func New(deps Deps) *Scheduler {
	s := &Scheduler{Deps: deps, poll: time.Second}
	outbox, failures := newOutbox(deps), failureMails{Deps: deps}
	for _, row := range []struct {
		wanted bool
		job
	}{
		{true, job{"errands", outboxPause, deps.aloud(outbox.run), outbox.wait}},
		{deps.Post != nil, job{"failure mails", tick, deps.aloud(failures.run), nil}},
		{true, job{"secret reminders", time.Hour, reminders{deps}.run, nil}},
		{true, job{"ends", tick, overdue{deps}.run, nil}},
		{deps.Webhooks != nil, webhooksJob(deps)},
		{deps.Recheck != nil, job{"domain recheck", 10 * time.Minute, deps.Recheck, nil}},
		{deps.Refresh != nil, job{"provider refresh", 15 * time.Minute, deps.Refresh, nil}},
		{deps.Backup != nil, job{"backup", time.Minute, deps.aloud(deps.Backup), nil}},
		{deps.NewKey != nil, job{"signing keys", time.Minute, signingKeys{deps}.run, nil}},
	} {
		if row.wanted {
			s.jobs = append(s.jobs, row.job)
		}
	}
	return s
}

// Webhooks sends events to the addresses that want them.
type Webhooks interface {
	// Run starts a sender for each webhook that has none. They run while this node leads and ctx lasts.
	Run(ctx context.Context, leads func() bool) error
	// Wait waits for the senders that Run started.
	Wait()
}

func webhooksJob(deps Deps) job {
	if deps.Webhooks == nil {
		return job{}
	}
	run := func(ctx context.Context) error { return deps.Webhooks.Run(ctx, deps.Leads) }
	return job{"webhooks", time.Second, deps.aloud(run), deps.Webhooks.Wait}
}

// aloud skips a job that sends data out of the region while the region is quiet.
func (d *Deps) aloud(run func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if d.Quiet != nil && d.Quiet() {
			return nil
		}
		return run(ctx)
	}
}

// Run runs each job on its own schedule until ctx ends, and waits for running jobs.
func (s *Scheduler) Run(ctx context.Context) {
	var work sync.WaitGroup
	for _, j := range s.jobs {
		work.Go(func() {
			s.repeat(ctx, j)
			if j.wait != nil {
				j.wait()
			}
		})
	}
	work.Wait()
}

func (s *Scheduler) repeat(ctx context.Context, j job) {
	pause := min(j.every, s.poll)
	slept := seal.Jitter(pause)
	timer := time.NewTimer(slept)
	defer timer.Stop()
	var left time.Duration // until the next run; none for a node that begins to lead
	var met uint64         // the level of the last run
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		left -= slept
		if !s.Leads() {
			left = 0
		} else if level := s.level(ctx); level > 0 && (left <= 0 || level > met) {
			met = max(met, level)
			s.once(ctx, j)
			left = seal.Jitter(j.every) - pause/2 // the nearest poll counts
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

// once runs a job. A failed job is retried at its next turn.
func (s *Scheduler) once(ctx context.Context, j job) {
	err := guard(ctx, j.run)
	s.Metrics.ran(j.name, err)
	if err != nil && !errors.Is(err, context.Canceled) {
		s.Logger.LogAttrs(ctx, slog.LevelWarn, "a job of the leader failed", slog.String("duty", j.name), slog.Any("error", err))
	}
}

// guard turns a panic into an error: a broken job must not crash one leader after the other.
func guard(ctx context.Context, run func(context.Context) error) (err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = fmt.Errorf("panic of type %T\n%s", fault, debug.Stack()) // its text could quote a person's data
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

func (d *Deps) teller() teller { return teller{d.Region, d.Operators, d.Language} }

// mail hands one letter to the mail server and counts it; the errors are those of mail.Sender.Send.
func (d *Deps) mail(ctx context.Context, kind string, l mail.Letter) error {
	err := d.Post.Send(ctx, l)
	d.Metrics.mail(kind, outcomeOf(err))
	return err
}

func instant(t directory.Time) time.Time { return time.UnixMicro(int64(t)).UTC() }

func stamp(t time.Time) directory.Time { return directory.Time(t.UnixMicro()) }
