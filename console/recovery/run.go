package recovery

import (
	"context"
	"errors"
	"slices"

	"domicile/console/access"
	"domicile/console/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// recovery is one request under way.
type recovery struct {
	api.Recovery
	at api.At
	// take takes a step, and returns the view after it. A refusal is a *directory.Error.
	take func(ctx context.Context, at api.At, now *state.View, p command.Payload) (*state.View, error)
	late func() bool // reports whether it is time to answer
	done api.Recovered
}

func (s *Service) preview(ctx context.Context, at api.At, in api.Recovery) (api.Recovered, error) {
	r := &recovery{Recovery: in, at: at}
	r.take = func(_ context.Context, at api.At, now *state.View, p command.Payload) (*state.View, error) {
		result, next := s.Try(now, command.Command{Organization: directory.OrganizationID(at.Organization), Actor: at.Actor, Payload: p})
		return next, result.Err()
	}
	err := s.run(ctx, r)
	for _, id := range in.Also {
		if r.done.More == 0 && !slices.ContainsFunc(r.done.Steps, func(s api.RecoveryStep) bool { return s.ID == id }) {
			r.note(api.RecoveryStep{ID: id, Name: id, Change: returns}, "refused", "nothing that could come back has this id")
		}
	}
	return r.done, err
}

func (s *Service) recover(ctx context.Context, at api.At, in api.Recovery) (api.Recovered, error) {
	r := &recovery{Recovery: in, at: at}
	r.take = func(ctx context.Context, at api.At, now *state.View, p command.Payload) (*state.View, error) {
		if err := s.prepareUndo(ctx, r, now); err != nil {
			return nil, err
		}
		result, err := s.Propose(ctx, at, p)
		if err != nil {
			return nil, err
		}
		return s.Viewer.View(ctx, state.AtLeast(result.Seq))
	}
	err := s.run(ctx, r)
	return r.done, err
}

// noUndo ends a recovery, whereas a refusal ends only its step.
type noUndo struct{ error }

// prepareUndo takes a backup before the first change. A deleted organization has nothing to lose, and a region in quiet mode writes no backups.
func (s *Service) prepareUndo(ctx context.Context, r *recovery, now *state.View) error {
	_, there := now.Organization(directory.OrganizationID(r.at.Organization))
	needed := !r.WithoutUndo && there && now.QuietSince() == 0
	if r.WithoutUndo = true; !needed {
		return nil
	}
	made, err := s.Backups.Add(ctx, s.Now(), s.Take)
	if err != nil {
		return noUndo{directory.Errorf(directory.KindConflict, "without_undo", "nothing was changed, because no backup could be taken to undo it with: %v", err)}
	}
	r.done.Undo = made.Name
	return nil
}

// run finds the organization as the backup has it and as it is now, and takes the steps between them. One that was deleted is made first.
func (s *Service) run(ctx context.Context, r *recovery) error {
	until := s.Now().Add(patience)
	r.late = func() bool { return s.Now().After(until) }
	from, err := s.choose(ctx, r.Backup)
	if err != nil {
		return err
	}
	r.done.Backup = api.Backup{Name: from.Name, At: from.At}
	then, err := s.open(ctx, from, r.at.Organization)
	if err != nil {
		return err
	}
	r.at.Organization = string(then.Record().ID) // it may have been asked for by its slug
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	if _, there := view.Organization(then.Record().ID); !there {
		if view, err = r.remake(ctx, then, view); err != nil || r.done.Left > 0 {
			return err
		}
	}
	before, err := r.sideOf(view)
	if err != nil {
		return err
	}
	after, err := r.steps(ctx, then, before)
	if err != nil {
		return err
	}
	if after.Organization != before.Organization {
		difference := access.Compare(before.Organization, after.Organization, access.Ask{Now: directory.Time(s.Now().UnixMicro())})
		r.done.Gain, r.done.Lose = r.done.Gain+difference.Gain, difference.Lose
	}
	return nil
}

// steps takes those that are chosen, one after the other.
func (r *recovery) steps(ctx context.Context, then, now side) (side, error) {
	for _, step := range plan(then, now, r.Exactly) {
		switch {
		case len(r.Parts) > 0 && !slices.Contains(r.Parts, step.Part):
			continue
		case step.waits && !slices.Contains(r.Also, step.ID):
			r.note(step.RecoveryStep, "chosen", step.Why)
			continue
		case r.late():
			r.done.Left++
			continue
		}
		payload := step.payload(now)
		if payload == nil {
			continue
		}
		view, err := r.take(ctx, r.at, now.region, payload)
		if failed, ok := errors.AsType[noUndo](err); ok {
			return now, failed.error
		}
		if refusal, ok := errors.AsType[*directory.Error](err); ok && refusal.Kind != directory.KindUnavailable {
			r.note(step.RecoveryStep, "refused", refusal.Detail)
			continue
		}
		if err == nil {
			now, err = r.sideOf(view)
		}
		if err != nil {
			return now, err
		}
		r.done.Done++
		r.note(step.RecoveryStep, "done", "")
	}
	return now, nil
}

func (r *recovery) sideOf(view *state.View) (side, error) {
	o, err := ledger.Find(view, r.at)
	return side{o, view}, err
}

func (r *recovery) note(step api.RecoveryStep, outcome, why string) {
	if len(r.done.Steps) == maxSteps {
		r.done.More++
		return
	}
	step.Outcome, step.Why = outcome, why
	r.done.Steps = append(r.done.Steps, step)
}
