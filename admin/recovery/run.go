package recovery

import (
	"context"
	"errors"
	"slices"
	"time"

	"domicile/admin/access"
	"domicile/cluster/backup"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// The outcomes of a step.
const (
	outcomeDone     = "done"
	outcomeHeldBack = "chosen" // the step was skipped because the caller did not select it
	outcomeRefused  = "refused"
	outcomeSkipped  = "skipped"
	outcomeUntried  = "untried"
)

// recovery holds the state of one recovery request. A preview works like a real recovery, but applies its commands to a
// copy of the ledger; see commit.
type recovery struct {
	api.Recovery
	service  *Service
	call     api.Call
	preview  bool
	deadline time.Time
	// heldBackDeadline limits the time spent reporting steps that the caller did not select. Every request reports them
	// again, so without a limit there might be no time left for the selected steps.
	heldBackDeadline time.Time

	result  api.Recovered
	copy    string          // name of the saved copy that this request used to recreate the organization
	touched map[string]bool // keys of the steps that were applied
	retry   bool            // whether a rejected step may succeed in the next pass
	err     error           // aborts the recovery; not set when a single step is rejected
}

func (s *Service) previewRecovery(ctx context.Context, call api.Call, in api.Recovery) (api.Recovered, error) {
	r := &recovery{Recovery: in, service: s, call: call, preview: true}
	err := r.run(ctx)
	return r.result, err
}

func (s *Service) runRecovery(ctx context.Context, call api.Call, in api.Recovery) (api.Recovered, error) {
	r := &recovery{Recovery: in, service: s, call: call}
	err := r.run(ctx)
	return r.result, err
}

// run recreates the organization if it was deleted, and then applies the steps that restore it from the backup.
func (r *recovery) run(ctx context.Context) error {
	s := r.service
	if err := s.CheckRoom(); err != nil { // A preview also loads the organization from the backup.
		return err
	}
	r.deadline = s.Now().Add(requestTimeout)
	readCtx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	then, err := r.openBackup(ctx, readCtx)
	if err != nil {
		return err
	}
	view, err := s.latestView(ctx)
	if err != nil {
		return err
	}
	if view.LatestMove(then.Record().ID).State == directory.MoveFrozen {
		// Return a long Retry-After so that the CLI fails immediately instead of retrying.
		return directory.Unavailable(api.BackupLocationRetry, nil,
			"the organization is frozen while it moves to another cluster; finish or cancel the move first")
	}
	original, exists := view.Organization(then.Record().ID)
	if exists {
		err = checkSameOrigin(then.Organization, original)
	} else {
		view, err = r.restoreDeletedOrganization(ctx, readCtx, then, view)
	}
	if err != nil || r.result.Remaining > 0 {
		return err
	}
	if recreated, ok := view.Organization(then.Record().ID); ok && r.copy == r.result.Backup.Name {
		r.result.Routes = compareRoutes(nil, recreated)
		return nil
	}
	r.extendDeadline()
	before, err := r.findOrg(s.sweepExpired(view))
	if err != nil {
		return err
	}
	after := r.runSteps(ctx, then, before)
	r.result.Routes = compareRoutes(original, after.Organization)
	if r.err == nil && after.Organization != before.Organization {
		difference := access.Compare(before.Organization, after.Organization,
			access.CompareOptions{Now: after.region.Timestamp()})
		r.result.Gain = r.result.Gain + difference.Gain
		r.result.Lose = difference.Lose
		r.result.UndoAlso = r.collectUndoIDs(before, after)
	}
	if !r.preview && len(r.touched) > 0 {
		// The steps have been applied and audited, so a missing summary must not fail the request and lose its undo backup.
		if _, err := s.ProposeCommand(ctx, r.newCommand(&command.NoteRecovery{Backup: r.result.Source()})); err != nil {
			s.Logger.WarnContext(ctx, "cannot record the restore in the audit log", "error", err)
		}
	}
	return r.err
}

// openBackup returns the organization from the requested backup. If the request names no backup, it uses the copy that
// was saved when the organization was deleted.
func (r *recovery) openBackup(ctx, readCtx context.Context) (orgView, error) {
	name := r.Backup
	if name == "" {
		view, err := r.service.latestView(ctx)
		if err != nil {
			return orgView{}, err
		}
		tombstone, err := findTombstone(view, r.call.Organization)
		if err != nil {
			return orgView{}, err
		}
		name, r.call.Organization = tombstone.Copy, string(tombstone.Organization)
	}
	from, err := r.service.findBackup(ctx, name)
	if err != nil {
		return orgView{}, err
	}
	r.result.Backup = api.Backup(from)
	until := backup.ParseTime(name)
	then, err := r.service.readOrganization(readCtx, source{from, until}, r.call.Organization)
	if then.reached.After(from.At) && !until.IsZero() {
		r.result.Reached = &then.reached
	}
	if err == nil {
		r.call.Organization = string(then.Record().ID) // The request may have used the slug instead of the ID.
	}
	return then, err
}

// latestView returns a view that contains all acknowledged writes.
func (s *Service) latestView(ctx context.Context) (*state.View, error) {
	return s.Viewer.View(ctx, state.Confirmed())
}

// sweepExpired removes the records that have expired since the last command, and returns the resulting view. This is
// the state that the next command would see.
func (s *Service) sweepExpired(view *state.View) *state.View {
	fork := view.Fork()
	fork.BeginEntry(directory.Time(s.Now().UnixMicro()))
	feed.EmitExpired(fork)
	return fork.Publish()
}

// extendDeadline extends the deadline after a slow backup read, so that at least half of requestTimeout remains.
func (r *recovery) extendDeadline() {
	if earliest := r.service.Now().Add(requestTimeout / 2); r.deadline.Before(earliest) {
		r.deadline = earliest
	}
}

func (r *recovery) isPastDeadline() bool { return r.service.Now().After(r.deadline) }

// maxPasses limits how many times the plan is run. Several passes may be needed, because a later step can unblock an
// earlier one, for example by removing a team with the same name.
const maxPasses = 3

// runSteps runs the plan, and returns the resulting state of the organization.
func (r *recovery) runSteps(ctx context.Context, then, now orgView) orgView {
	r.touched = make(map[string]bool)
	r.heldBackDeadline = r.deadline.Add(-r.deadline.Sub(r.service.Now()) / 2)
	p := planner{
		then:    then,
		now:     now,
		parts:   r.Parts,
		exactly: r.RemoveNewer,
		apply:   func(now orgView, s step) orgView { return r.runStep(ctx, now, s) },
	}
	first := len(r.result.Steps)
	for pass := 1; ; pass++ {
		doneBefore := r.result.Applied
		r.retry, r.result.Remaining, r.result.ConnectionsAlso = false, 0, nil
		p.run()
		repeat := r.result.Remaining > 0 || r.result.Applied > doneBefore && (r.retry || r.RemoveNewer)
		if !repeat || pass == maxPasses || r.err != nil || r.isPastDeadline() {
			break
		}
		applied := slices.DeleteFunc(r.result.Steps[first:], func(s api.RecoveryStep) bool { return s.Outcome != outcomeDone })
		r.result.Steps = r.result.Steps[:first+len(applied)]
	}
	for _, id := range r.ExtraIDs {
		if r.result.Remaining == 0 &&
			!slices.ContainsFunc(r.result.Steps, func(s api.RecoveryStep) bool { return s.ID == id }) {
			r.recordStep(api.RecoveryStep{ID: id, Name: id, Change: changeRestore}, outcomeSkipped,
				"no restorable item has this ID")
		}
	}
	return p.now
}

// runStep performs a dry run of a step to find out what it changes. It then commits the step, unless the step is opt-in
// and the caller did not select it. It returns the resulting state of the organization.
func (r *recovery) runStep(ctx context.Context, now orgView, s step) orgView {
	heldBack := r.isHeldBack(s)
	switch {
	case r.err != nil:
		return now
	case heldBack && (s.payload == nil || r.service.Now().After(r.heldBackDeadline)):
		r.holdBack(s)
		return now
	case s.payload == nil:
		r.recordStep(s.RecoveryStep, outcomeSkipped, s.Reason)
		return now
	case !heldBack && r.isPastDeadline() && (r.preview || len(r.touched) > 0):
		// A real recovery applies at least one step per request before it postpones any. A preview may postpone all
		// steps.
		r.postponeStep(s)
		return now
	}
	result, view := r.dryRun(now.region, s.payload)
	err := result.Err()
	if err == nil {
		if !result.Changed {
			return now
		}
		after, _ := r.findOrg(view)
		s.setChangedFields(now, after)
	}
	if heldBack && directory.KindOf(err) != directory.KindUnavailable {
		r.holdBack(s)
		return now
	}
	if err == nil && !r.preview {
		if r.err = r.takeBackupForUndo(ctx, now.region); r.err != nil {
			return now
		}
		view, err = r.commit(ctx, now.region, s.payload)
	}
	if err != nil {
		return r.handleStepError(ctx, now, s, err)
	}
	r.result.Applied++
	r.touched[s.key()] = true
	r.recordStep(s.RecoveryStep, outcomeDone, s.remark)
	now, r.err = r.findOrgOrFallback(view, now)
	return now
}

func (r *recovery) isHeldBack(s step) bool { return s.optIn && !slices.Contains(r.ExtraIDs, s.ID) }

// holdBack reports a step that the caller has not selected.
func (r *recovery) holdBack(s step) {
	r.recordStep(s.RecoveryStep, outcomeHeldBack, s.Reason)
	if s.choosesConnection() && len(r.result.Doubts) == 0 { // Without a copy, the owners must be checked first.
		r.result.ConnectionsAlso = append(r.result.ConnectionsAlso, s.ID)
	}
}

// postponeStep counts a step that cannot run before the deadline. A preview also lists the step. A real recovery does not,
// because it runs the step in the next request.
func (r *recovery) postponeStep(s step) {
	if r.result.Remaining++; r.preview {
		r.recordStep(s.RecoveryStep, outcomeUntried, "")
	}
}

// handleStepError handles a step's error and returns the organization state to use for the next step.
func (r *recovery) handleStepError(ctx context.Context, now orgView, s step, err error) orgView {
	refusal, ok := errors.AsType[*directory.Error](err)
	switch {
	case !ok || refusal.Kind == directory.KindUnavailable:
		r.err = err
	case refusal.Kind == directory.KindStale: // The item was changed concurrently, so the next pass plans it again.
		r.result.Remaining++
		var view *state.View
		if view, r.err = r.service.latestView(ctx); r.err == nil {
			now, r.err = r.findOrgOrFallback(view, now)
		}
	default:
		r.retry = true
		r.recordStep(s.RecoveryStep, outcomeRefused, refusal.Detail)
	}
	return now
}

func (r *recovery) dryRun(view *state.View, p command.Payload) (command.Result, *state.View) {
	return r.service.Try(view, r.newCommand(p))
}

// newCommand builds the command for a payload, for both previews and real recoveries. The command is allowed to modify
// owners, because the permission to restore an organization also covers its owners.
func (r *recovery) newCommand(p command.Payload) command.Command {
	return command.Command{
		Organization: directory.OrganizationID(r.call.Organization), Actor: r.call.Actor, Address: r.call.Address, Payload: p,
	}
}

// commit applies a command and returns the resulting view. In a preview, it applies the command to a copy instead of
// the ledger.
func (r *recovery) commit(ctx context.Context, view *state.View, p command.Payload) (*state.View, error) {
	if r.preview {
		result, next := r.dryRun(view, p)
		return next, result.Err()
	}
	result, err := r.service.ProposeCommand(ctx, r.newCommand(p))
	if err != nil {
		return nil, err
	}
	return r.service.Viewer.View(ctx, state.AtLeast(result.Seq))
}

// takeBackupForUndo takes a backup before the first step, so that the recovery can be undone. If the organization was just
// recreated from a copy, that copy serves as the backup. No backup is taken in quiet mode.
func (r *recovery) takeBackupForUndo(ctx context.Context, now *state.View) error {
	switch {
	case r.WithoutUndo:
	case r.copy != "":
		r.result.UndoBackup = r.copy
	case now.QuietSince() == 0:
		saved, err := r.service.Backups.AddImmediately(ctx, r.service.Now(), r.service.Take)
		if err != nil {
			return directory.Errorf(directory.KindConflict, "without_undo",
				"the restore did not start because backing up the current state failed: %v", err)
		}
		r.result.UndoBackup = saved.Name
		if err := r.service.Backups.MarkBeforeRestore(ctx, saved); err != nil { // the backup works without its label
			r.service.Logger.Warn("cannot label the backup that was taken before a restore", "file", saved.Name, "error", err)
		}
	}
	r.WithoutUndo = true
	return nil
}

// collectUndoIDs returns the IDs that a caller must list in the "also" field to undo this recovery. It includes only
// items that this request changed, so that an undo cannot restore something that another caller revoked.
func (r *recovery) collectUndoIDs(before, after orgView) (ids []string) {
	p := planner{then: before, now: after, exactly: true, apply: func(now orgView, s step) orgView {
		endedWithParent := false
		if add, ok := s.payload.(*command.AddSubdomains); ok {
			parent := s
			parent.ID = add.Parent
			endedWithParent = r.touched[parent.key()]
		}
		if s.optIn && (r.touched[s.key()] || endedWithParent) {
			ids = append(ids, s.ID)
			_, isConnection := s.payload.(*command.PutConnection)
			// A connection or client returns without identity assertions, so this plan lacks the step that turns them on.
			if id := directory.ConnectionID(s.ID); isConnection && hasIdentityAssertions(before, id) && !hasIdentityAssertions(after, id) {
				ids = append(ids, s.ID+":identity_assertions")
			}
		}
		// Only a user who is back shows whether the undo must also reactivate them.
		if _, isUser := s.payload.(*command.RestoreUser); isUser && r.touched[s.key()] && !r.isHeldBack(s) {
			if result, view := r.dryRun(now.region, s.payload); result.Err() == nil {
				now, _ = r.findOrgOrFallback(view, now)
			}
		}
		return now
	}}
	p.run()
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (r *recovery) findOrg(view *state.View) (orgView, error) {
	return r.findOrgOrFallback(view, orgView{})
}

// findOrgOrFallback returns the organization in a view. If the organization no longer exists, it returns the fallback value and
// an error.
func (r *recovery) findOrgOrFallback(view *state.View, fallback orgView) (orgView, error) {
	o, err := ledger.FindOrganization(view, r.call)
	if err != nil {
		return fallback, err
	}
	return orgView{Organization: o, region: view}, nil
}

func (r *recovery) recordStep(step api.RecoveryStep, outcome, reason string) {
	step.Outcome, step.Reason = outcome, reason
	r.result.Steps = append(r.result.Steps, step)
}
