package recovery

import (
	"context"
	"errors"
	"slices"
	"time"

	"domicile/admin/access"
	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// The outcomes of a step.
const (
	outcomeDone    = "done"
	outcomeWaits   = "chosen" // only if it is chosen
	outcomeRefused = "refused"
	outcomeSkipped = "skipped"
	outcomeUntried = "untried"
)

// recovery is one request. A preview differs from the action only in where commands go: see commit.
type recovery struct {
	api.Recovery
	service  *Service
	at       api.At
	preview  bool
	deadline time.Time
	// waitingDeadline ends the time for describing steps that were not chosen. Each request meets them again, so without a limit they
	// could leave no time for the others.
	waitingDeadline time.Time

	done    api.Recovered
	copy    string          // the copy from which this request undid the deletion
	touched map[string]bool // the items of the steps that were taken
	retry   bool            // a step of this pass may succeed in the next
	err     error           // ends the recovery, whereas a refusal ends only its step
}

func (s *Service) preview(ctx context.Context, at api.At, in api.Recovery) (api.Recovered, error) {
	r := &recovery{Recovery: in, service: s, at: at, preview: true}
	err := r.run(ctx)
	return r.done, err
}

func (s *Service) recover(ctx context.Context, at api.At, in api.Recovery) (api.Recovered, error) {
	r := &recovery{Recovery: in, service: s, at: at}
	err := r.run(ctx)
	return r.done, err
}

// run undoes the deletion of the organization, if it was deleted, and then takes the steps from its current state to the backup's.
func (r *recovery) run(ctx context.Context) error {
	s := r.service
	r.deadline = s.Now().Add(requestTimeout)
	reading, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	then, err := r.openBackup(ctx, reading)
	if err != nil {
		return err
	}
	view, err := s.current(ctx)
	if err != nil {
		return err
	}
	if view.Move(then.Record().ID).State == directory.MoveFrozen { // The long pause keeps the command line from waiting for it.
		return directory.Unavailable(api.BackupLocationRetry, nil, "the organization is frozen for a move; finish or cancel the move first")
	}
	if o, exists := view.Organization(then.Record().ID); exists {
		err = sameOrigin(then.Organization, o)
	} else {
		view, err = r.undelete(ctx, reading, then, view)
	}
	if err != nil || r.done.Left > 0 || r.copy == r.done.Backup.Name {
		return err
	}
	r.extendDeadline()
	before, err := r.sideOf(s.atNow(view))
	if err != nil {
		return err
	}
	after := r.steps(ctx, then, before)
	if r.err == nil && after.Organization != before.Organization {
		difference := access.Compare(before.Organization, after.Organization, access.Ask{Now: after.region.At()})
		r.done.Gain, r.done.Lose = r.done.Gain+difference.Gain, difference.Lose
		r.done.UndoAlso = r.undoChoices(before, after)
	}
	return r.err
}

// openBackup returns the organization as the requested backup has it. Without a backup, that is the copy from its deletion.
func (r *recovery) openBackup(ctx, reading context.Context) (side, error) {
	name := r.Backup
	if name == "" {
		view, err := r.service.current(ctx)
		if err != nil {
			return side{}, err
		}
		tombstone, err := findDeleted(view, r.at.Organization)
		if err != nil {
			return side{}, err
		}
		name, r.at.Organization = tombstone.Copy, string(tombstone.Organization)
	}
	from, err := r.service.choose(ctx, name)
	if err != nil {
		return side{}, err
	}
	r.done.Backup = api.Backup(from)
	then, err := r.service.open(reading, from, r.at.Organization)
	if err == nil {
		r.at.Organization = string(then.Record().ID) // The request may name its slug.
	}
	return then, err
}

// current returns the newest view.
func (s *Service) current(ctx context.Context) (*state.View, error) {
	return s.Viewer.View(ctx, state.Confirmed())
}

// atNow returns a view as the next command will find it: without what has expired since the last one.
func (s *Service) atNow(view *state.View) *state.View {
	fork := view.Fork()
	fork.Begin(directory.Time(s.Now().UnixMicro()))
	feed.TellSwept(fork)
	return fork.Publish()
}

// extendDeadline leaves time for work after a slow read.
func (r *recovery) extendDeadline() {
	if least := r.service.Now().Add(requestTimeout / 2); r.deadline.Before(least) {
		r.deadline = least
	}
}

func (r *recovery) late() bool { return r.service.Now().After(r.deadline) }

// maxPasses limits how often the plan is run. A step can remove the obstacle of an earlier one, such as a team that has the same name.
const maxPasses = 3

// steps takes the steps that are chosen, and returns the organization after them.
func (r *recovery) steps(ctx context.Context, then, now side) side {
	r.touched = make(map[string]bool)
	r.waitingDeadline = r.deadline.Add(-r.deadline.Sub(r.service.Now()) / 2)
	p := planner{then: then, now: now, parts: r.Parts, exactly: r.Exactly, apply: func(now side, s step) side { return r.take(ctx, now, s) }}
	first := len(r.done.Steps)
	for pass := 1; ; pass++ {
		taken := r.done.Done
		r.retry, r.done.Left = false, 0
		p.run()
		again := r.done.Left > 0 || r.done.Done > taken && (r.retry || r.Exactly)
		if !again || pass == maxPasses || r.err != nil || r.late() {
			break
		}
		kept := slices.DeleteFunc(r.done.Steps[first:], func(s api.RecoveryStep) bool { return s.Outcome != outcomeDone })
		r.done.Steps = r.done.Steps[:first+len(kept)]
	}
	for _, id := range r.Also {
		if r.done.Left == 0 && !slices.ContainsFunc(r.done.Steps, func(s api.RecoveryStep) bool { return s.ID == id }) {
			r.note(api.RecoveryStep{ID: id, Name: id, Change: returns}, outcomeSkipped, "nothing that could come back has this id")
		}
	}
	return p.now
}

// take tries a step on a copy, which shows what it changes, and then commits it if it is chosen. It returns the organization after it.
func (r *recovery) take(ctx context.Context, now side, s step) side {
	waits := s.waits && !slices.Contains(r.Also, s.ID)
	switch {
	case r.err != nil:
		return now
	case s.payload == nil:
		r.note(s.RecoveryStep, outcomeSkipped, s.Why)
		return now
	case waits && r.service.Now().After(r.waitingDeadline):
		r.note(s.RecoveryStep, outcomeWaits, s.Why)
		return now
	case !waits && r.late() && (r.preview || len(r.touched) > 0): // Every request of a recovery takes at least one step.
		r.postpone(s)
		return now
	}
	result, tried := r.try(now.region, s.payload)
	err := result.Err()
	if err == nil {
		if !result.Changed {
			return now
		}
		after, _ := r.sideOf(tried)
		s.describe(now, after)
	}
	if waits && directory.KindOf(err) != directory.KindUnavailable {
		r.note(s.RecoveryStep, outcomeWaits, s.Why)
		return now
	}
	if err == nil && !r.preview {
		if r.err = r.prepareUndo(ctx, now.region); r.err != nil {
			return now
		}
		tried, err = r.commit(ctx, now.region, s.payload)
	}
	if err != nil {
		return r.failed(ctx, now, s, err)
	}
	r.done.Done++
	r.touched[s.key()] = true
	r.note(s.RecoveryStep, outcomeDone, s.remark)
	now, r.err = r.sideOr(tried, now)
	return now
}

// postpone counts a step for which there is no time. Only a preview lists it: the next request of a recovery takes it.
func (r *recovery) postpone(s step) {
	if r.done.Left++; r.preview {
		r.note(s.RecoveryStep, outcomeUntried, "")
	}
}

// failed handles the error of a step, and returns the organization to continue with.
func (r *recovery) failed(ctx context.Context, now side, s step, err error) side {
	refusal, ok := errors.AsType[*directory.Error](err)
	switch {
	case !ok || refusal.Kind == directory.KindUnavailable:
		r.err = err
	case refusal.Kind == directory.KindStale: // Somebody has changed the item meanwhile, so the next pass decides anew.
		r.done.Left++
		var view *state.View
		if view, r.err = r.service.current(ctx); r.err == nil {
			now, r.err = r.sideOr(view, now)
		}
	default:
		r.retry = true
		r.note(s.RecoveryStep, outcomeRefused, refusal.Detail)
	}
	return now
}

func (r *recovery) try(view *state.View, p command.Payload) (command.Result, *state.View) {
	return r.service.Try(view, r.command(p))
}

// command is the same for a preview and for the action. The right to restore includes the organization's owners.
func (r *recovery) command(p command.Payload) command.Command {
	return command.Command{Organization: directory.OrganizationID(r.at.Organization), Actor: r.at.Actor, Payload: p}
}

// commit applies a command to the ledger, or in a preview to a copy, and returns the view after it.
func (r *recovery) commit(ctx context.Context, view *state.View, p command.Payload) (*state.View, error) {
	if r.preview {
		result, next := r.try(view, p)
		return next, result.Err()
	}
	result, err := r.service.Put(ctx, r.command(p))
	if err != nil {
		return nil, err
	}
	return r.service.Viewer.View(ctx, state.AtLeast(result.Seq))
}

// prepareUndo takes a backup before the first step. A copy from which the organization has just returned serves as well. A region in
// quiet mode writes no backups.
func (r *recovery) prepareUndo(ctx context.Context, now *state.View) error {
	switch {
	case r.WithoutUndo:
	case r.copy != "":
		r.done.Undo = r.copy
	case now.QuietSince() == 0:
		made, err := r.service.Backups.AddAtOnce(ctx, r.service.Now(), r.service.Take)
		if err != nil {
			return directory.Errorf(directory.KindConflict, "without_undo", "nothing was changed, because no backup could be taken to undo it with: %v", err)
		}
		r.done.Undo = made.Name
	}
	r.WithoutUndo = true
	return nil
}

// undoChoices returns the ids that an undo needs in also. It leaves out items that this request has not changed: others have revoked those.
func (r *recovery) undoChoices(before, after side) (ids []string) {
	p := planner{then: before, now: after, exactly: true, apply: func(now side, s step) side {
		if s.waits && r.touched[s.key()] {
			ids = append(ids, s.ID)
		}
		return now
	}}
	p.run()
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (r *recovery) sideOf(view *state.View) (side, error) { return r.sideOr(view, side{}) }

// sideOr returns the organization in a view. If it is gone, it returns the fallback with the error.
func (r *recovery) sideOr(view *state.View, fallback side) (side, error) {
	o, err := ledger.FindOrganization(view, r.at)
	if err != nil {
		return fallback, err
	}
	return side{o, view}, nil
}

func (r *recovery) note(step api.RecoveryStep, outcome, why string) {
	step.Outcome, step.Why = outcome, why
	r.done.Steps = append(r.done.Steps, step)
}
