package googlesync

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"runtime/debug"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google"
	"domicile/internal/seal"
	"domicile/scim"
)

// readTimeout limits the requests to Google, so that a run ends before the next is due.
const readTimeout = 20 * time.Minute

// questionsPerCommand keeps a command within its size, even with the longest values.
const questionsPerCommand = 100

// errSuperseded ends a run after another run or an owner has changed the organization's record.
var errSuperseded = errors.New("the run was superseded")

// run is one comparison of an organization with Google.
type run struct {
	*Service
	snapshot          // the latest that the run has loaded
	id         string // the request ID of the run's writes
	version    uint64 // the version that the organization's record must still have
	hasBegun   bool
	hasAdopted bool // the latest plan has made runs manage an existing user
	actor      scim.Actor
	client     *google.Client
	report     directory.GoogleReport
	findings   *tally          // replaces the findings of the report when the run ends
	rejected   map[string]bool // the fingerprints of writes that are not repeated
}

// Sync runs an organization's sync once. A failure at Google becomes part of the stored report, and is no error.
func (s *Service) Sync(ctx context.Context, org directory.OrganizationID) error {
	now, err := s.load(ctx, api.Call{Organization: string(org)})
	if directory.KindOf(err) == directory.KindNotFound || err == nil && !mayRun(now.view, org) {
		return nil
	} else if err != nil {
		return err
	}
	r := &run{Service: s, snapshot: now, id: seal.NewID(), version: now.sync.Version, report: now.sync.Report, rejected: now.rejectedWrites()}
	r.findings = resumeTally(&r.report)
	r.report.Requests, r.report.Applied, r.report.Failure = now.sync.Requests, directory.GoogleChanges{}, directory.GoogleSucceeded
	r.report.Error = directory.GoogleError{}
	if err = r.readAndWrite(ctx); err != nil && !errors.Is(err, errSuperseded) && ctx.Err() == nil {
		r.report.Failure, r.report.Error = classifyFailure(err), toStoredError(err)
		err = nil
	}
	if err == nil {
		r.logFailure(ctx)
		r.noteAdministrator(ctx)
		r.report.Findings = r.findings.byKind
		err = r.propose(ctx, &command.ReportGoogleRun{ExpectVersion: r.version, GoogleReport: r.report})
	}
	if errors.Is(err, errSuperseded) {
		return nil
	}
	return err
}

// rejectedWrites returns the fingerprints of the writes that are not repeated. A requested run repeats all.
func (s snapshot) rejectedWrites() map[string]bool {
	rejected := make(map[string]bool)
	if !s.sync.IsRequested() {
		for _, fingerprint := range s.sync.Report.Rejected {
			rejected[fingerprint] = true
		}
	}
	return rejected
}

func (r *run) logFailure(ctx context.Context) {
	if r.report.Failure != directory.GoogleSucceeded {
		r.Logger.With(errorAttrs(r.report.Error)...).WarnContext(ctx, "Google Workspace sync failed",
			slog.String("organization", string(r.sync.Organization)), slog.String("failure", r.report.Failure.String()))
	}
}

// markPartial keeps the first error that has left something unread.
func (r *run) markPartial(err error) {
	r.report.Failure, r.report.Error = directory.GooglePartial, cmp.Or(r.report.Error, toStoredError(err))
}

var errEmpty = errors.New("the list of users is empty")

func classifyFailure(err error) directory.GoogleFailure {
	switch {
	case errors.Is(err, google.ErrDenied):
		return directory.GoogleDenied
	case errors.Is(err, google.ErrTooLarge):
		return directory.GoogleTooLarge
	case errors.Is(err, errEmpty):
		return directory.GoogleEmpty
	case errors.Is(err, errNotWritten):
		return directory.GoogleNotWritten
	}
	return directory.GoogleUnavailable
}

// readAndWrite leaves the plan and the findings of the previous run in the report, unless it gets far enough to replace them.
func (r *run) readAndWrite(ctx context.Context) (err error) {
	defer func() { // One organization's data must not crash one leader after another. The panic's value may hold personal data.
		if recover() != nil {
			r.Logger.ErrorContext(ctx, "Google Workspace sync panicked", slog.String("stack", string(debug.Stack())))
			err = errNotWritten
		}
	}()
	if r.sync.Run != "" { // An unfinished run, perhaps on a former leader, must not write what it read before this one.
		if err := r.begin(ctx, new(plan)); err != nil {
			return err
		}
	}
	if r.client, err = r.openClient(r.o, r.sync); err != nil {
		return err
	}
	r.client.IsQuick = false
	readCtx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	users, listErr := r.client.Users(readCtx, r.sync.Customer)
	if len(users) == 0 {
		return cmp.Or(listErr, errEmpty)
	}
	read := newReading(indexAccounts(users))
	if err := r.reload(ctx); err != nil {
		return err
	}
	if r.sync.Started { // Suspensions wait for no further response from Google.
		if err := r.apply(ctx, newPlanner(r.snapshot, read, r.now()).planSuspensions()); err != nil {
			return err
		}
	}
	if listErr != nil {
		return listErr
	}
	if err := r.reload(ctx); err != nil {
		return err
	}
	if err := (reader{r.client, r.snapshot, read}).complete(readCtx, r.now()); err != nil {
		return err
	}
	if err := r.compareAndWrite(ctx, read); err != nil || !r.needsSecondPlan() {
		return err
	}
	planAgain := func() error {
		if err := r.reload(ctx); err != nil {
			return err
		}
		reader{r.client, r.snapshot, read}.confirmMemberships(readCtx)
		return r.compareAndWrite(ctx, read)
	}
	if err := planAgain(); err != nil || !r.hasAdopted {
		return err
	}
	return planAgain() // The second plan may have deleted a user who has a duplicate.
}

// needsSecondPlan reports whether the first plan's writes may have left more to do. A plan removes only the users and memberships that
// were already managed, and a leaver takes along their pending invitations, which may have been in the way of another account.
func (r *run) needsSecondPlan() bool {
	hasLeavers := r.report.Applied[directory.GoogleDeactivateUser]+r.report.Applied[directory.GoogleDeleteUser] > 0
	return r.hasAdopted || hasLeavers && r.findings.byKind[directory.FoundConflict].Count > 0
}

func (r *run) compareAndWrite(ctx context.Context, read *reading) error {
	if err := r.reload(ctx); err != nil {
		return err
	}
	p := newPlanner(r.snapshot, read, r.now()).planAll()
	r.hasAdopted = p.leavesDuplicate
	r.report.Plan, r.report.Waiting, r.report.Rejected, r.report.Root, r.findings = p.id, p.waiting, nil, p.root, p.findings
	if p.id != "" || !read.isPartial() { // The removals that wait may be in the part that was not read.
		r.report.Held, r.report.IsMassRemoval = p.held, p.isMassRemoval
	}
	if read.isPartial() {
		r.markPartial(read.firstError)
	}
	err := r.apply(ctx, p)
	r.reportLeaving(p, err == nil && !read.isPartial())
	return err
}

// reload replaces the snapshot with a current one.
func (r *run) reload(ctx context.Context) error {
	now, err := r.load(ctx, api.Call{Organization: string(r.sync.Organization)})
	if directory.KindOf(err) == directory.KindNotFound || err == nil && now.sync.Version != r.version {
		return errSuperseded
	}
	if err != nil {
		return errors.Join(errNotWritten, err)
	}
	r.snapshot = now
	return nil
}

// begin stores what a plan has decided, and makes this run the only one that may write. A run without changes never calls it.
func (r *run) begin(ctx context.Context, p *plan) (err error) {
	var commands []*command.BeginGoogleRun
	for batch := range slices.Chunk(p.bindings, command.MaxGoogleMarks) {
		commands = append(commands, &command.BeginGoogleRun{Bindings: batch})
	}
	for batch := range slices.Chunk(p.marks, command.MaxGoogleMarks) {
		commands = append(commands, &command.BeginGoogleRun{Marks: batch})
	}
	if len(p.settled) > 0 {
		commands = append(commands, &command.BeginGoogleRun{Settled: p.settled})
	}
	for batch := range slices.Chunk(p.questions, questionsPerCommand) {
		commands = append(commands, &command.BeginGoogleRun{Questions: batch})
	}
	if len(p.unapproved) > 0 {
		commands = append(commands, &command.BeginGoogleRun{Removed: p.unapproved})
	}
	if len(commands) == 0 && !r.hasBegun {
		commands = append(commands, new(command.BeginGoogleRun))
	}
	for _, c := range commands {
		c.ExpectVersion, c.Run = r.version, r.id
		if err := r.propose(ctx, c); err != nil {
			return err
		}
	}
	r.hasBegun = true
	r.actor, err = r.SCIM.NewReaderActor(r.o, directory.GoogleToken, r.id, directory.GoogleActorName)
	return err
}

// propose proposes a command that changes the version of the organization's record.
func (r *run) propose(ctx context.Context, p command.Payload) error {
	result, err := r.ProposeCommand(ctx, command.Command{Organization: r.sync.Organization, Actor: directory.GoogleActor, Payload: p})
	switch kind := directory.KindOf(err); {
	case kind == directory.KindStale, kind == directory.KindNotFound:
		return errSuperseded
	case err != nil:
		return errors.Join(errNotWritten, err)
	}
	r.version = result.Version
	return nil
}
