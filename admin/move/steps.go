package move

import (
	"context"
	"strings"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// find returns the move of an organization that is here, or has left; o is nil then.
func (s *Service) find(ctx context.Context, at api.At) (view *state.View, o *state.Organization, move *directory.Move, err error) {
	if view, err = s.Viewer.View(ctx, state.Confirmed()); err != nil {
		return nil, nil, nil, err
	}
	if move, left := view.Left(at.Organization); left {
		return view, nil, move, nil
	}
	o, err = ledger.FindOrganization(view, at)
	return view, o, view.Move(directory.OrganizationID(at.Organization)), err
}

func (s *Service) get(ctx context.Context, at api.At, _ api.None) (api.MoveStatus, error) {
	view, o, move, err := s.find(ctx, at)
	if err != nil {
		return api.MoveStatus{}, err
	}
	shown := api.MoveStatus{State: move.State.String(), Modified: move.Modified.UTCOrNil()}
	if move.State != directory.MoveNone {
		shown.Other, shown.WithinRegion = new(destinationOf(move.Other)), move.Other.Region.ID == s.Region.ID
	}
	if move.State == directory.MoveArrived {
		shown.Tasks = tasks(view, o, &move.Other.Region, &s.Region)
	} else if move.State != directory.MoveNone && move.State < directory.MoveLeft {
		shown.Tasks = tasks(view, o, &s.Region, &move.Other.Region)
	}
	return shown, nil
}

// step advances a move to a state unless it is already there, so every request is idempotent. check may refuse the move in its current
// state.
func (s *Service) step(ctx context.Context, at api.At, p command.StepMove, check func(*directory.Move) error) (api.MoveStatus, error) {
	err := ledger.RetryIfStale(func() error {
		_, _, move, err := s.find(ctx, at)
		if err != nil {
			return err
		}
		if err := check(move); err != nil || move.State == p.To {
			return err
		}
		p.ExpectVersion = move.Version
		_, err = s.Propose(ctx, at, &p)
		return err
	})
	if err != nil {
		return api.MoveStatus{}, err
	}
	return s.get(ctx, at, api.None{})
}

func (s *Service) request(ctx context.Context, at api.At, in api.Destination) (api.MoveStatus, error) {
	to, err := s.clusterOf(in)
	if err != nil {
		return api.MoveStatus{}, err
	}
	return s.step(ctx, at, command.StepMove{To: directory.MoveRequested, Destination: to}, func(move *directory.Move) error {
		if move.State != directory.MoveNone && move.State != directory.MoveArrived && move.Other != to {
			return conflict("a move to %s is under way; cancel it first", nameOf(&move.Other))
		}
		return nil
	})
}

func (s *Service) consent(ctx context.Context, at api.At, in api.MoveConsent) (api.MoveStatus, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.MoveStatus{}, err
	}
	// The operator can create keys that act as owners, so what counts is who is behind the key.
	origin := at.Actor
	if key, ok := view.KeyOfActor(directory.OrganizationID(at.Organization), at.Actor); ok {
		origin = view.CreatorsOf(key)[0]
	}
	if at.Authority != api.Owner || !strings.HasPrefix(origin, directory.ActorUserPrefix) {
		return api.MoveStatus{}, directory.Errorf(directory.KindForbidden, "",
			"only an owner of the organization can consent, or a key that an owner created; not the operator, or a key that the operator created")
	}
	return s.step(ctx, at, command.StepMove{To: directory.MoveConsented}, func(move *directory.Move) error {
		if move.State > directory.MoveConsented || move.Other.Region.ID != in.Region {
			return conflict("no move to region %q waits for consent", in.Region)
		}
		return nil
	})
}

func (s *Service) cancel(ctx context.Context, at api.At, _ api.None) (api.None, error) {
	_, err := s.step(ctx, at, command.StepMove{To: directory.MoveNone}, func(move *directory.Move) error {
		if move.State == directory.MoveFrozen {
			return conflict("the organization is frozen and may have arrived already; only the operator can unfreeze it")
		}
		return nil
	})
	return api.None{}, err
}

func (s *Service) freeze(ctx context.Context, at api.At, _ api.None) (api.MoveStatus, error) {
	return s.step(ctx, at, command.StepMove{To: directory.MoveFrozen}, consented)
}

func (s *Service) unfreeze(ctx context.Context, at api.At, _ api.None) (api.MoveStatus, error) {
	return s.step(ctx, at, command.StepMove{To: directory.MoveConsented}, consented)
}

func consented(move *directory.Move) error {
	if refusal := move.Consent(); refusal != nil {
		return refusal
	}
	return nil
}

func (s *Service) finish(ctx context.Context, at api.At, in api.Envelope) (api.MoveStatus, error) {
	var got receipt
	if err := s.openJSON(&in, api.EnvelopeReceipt, &got); err != nil {
		return api.MoveStatus{}, err
	}
	return s.step(ctx, at, command.StepMove{To: directory.MoveLeft, Slug: got.Slug}, func(move *directory.Move) error {
		switch {
		case in.Organization != at.Organization:
			return conflict("the receipt is of another organization")
		case in.FromKey != move.Other.Key || got.Frozen != move.Frozen:
			return conflict("the organization was unfrozen after this archive was made, so it may be in both clusters; delete it in the other one, and move it again")
		}
		return nil
	})
}
