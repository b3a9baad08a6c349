package move

import (
	"context"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// findMove returns an organization's move record. If the organization has already left this cluster, the returned
// organization is nil.
func (s *Service) findMove(
	ctx context.Context, call api.Call,
) (view *state.View, o *state.Organization, move *directory.Move, err error) {
	if view, err = s.Viewer.View(ctx, state.Confirmed()); err != nil {
		return nil, nil, nil, err
	}
	if move, left := view.LatestOutboundMove(call.Organization); left {
		return view, nil, move, nil
	}
	o, err = ledger.FindOrganization(view, call)
	return view, o, view.LatestMove(directory.OrganizationID(call.Organization)), err
}

func (s *Service) getStatus(ctx context.Context, call api.Call, _ api.None) (api.MoveStatus, error) {
	view, o, move, err := s.findMove(ctx, call)
	if err != nil {
		return api.MoveStatus{}, err
	}
	status := api.MoveStatus{State: move.State.String(), Modified: move.Modified.UTCOrNil()}
	if move.State != directory.MoveNone {
		status.Other, status.WithinRegion = new(toAPIDestination(move.Other)), move.Other.Region.ID == s.Region.ID
	}
	if move.State == directory.MoveArrived {
		status.Tasks = listManualTasks(view, o, &move.Other.Region, &s.Region)
	} else if move.State != directory.MoveNone && move.State < directory.MoveLeft {
		status.Tasks = listManualTasks(view, o, &s.Region, &move.Other.Region)
	}
	return status, nil
}

// advanceMove advances a move to the command's target state. It does nothing if the move is already in that state, so
// requests are idempotent. The callback can inspect the current move and reject the transition.
func (s *Service) advanceMove(
	ctx context.Context, call api.Call, m command.StepMove, check func(*directory.Move) error,
) (api.MoveStatus, error) {
	err := ledger.RetryIfStale(func() error {
		_, _, move, err := s.findMove(ctx, call)
		if err != nil {
			return err
		}
		if err := check(move); err != nil || move.State == m.To {
			return err
		}
		m.ExpectVersion = move.Version
		_, err = s.Propose(ctx, call, &m)
		return err
	})
	if err != nil {
		return api.MoveStatus{}, err
	}
	return s.getStatus(ctx, call, api.None{})
}

func (s *Service) requestMove(ctx context.Context, call api.Call, in api.Destination) (api.MoveStatus, error) {
	to, err := s.parseDestination(in)
	if err != nil {
		return api.MoveStatus{}, err
	}
	return s.advanceMove(ctx, call, command.StepMove{To: directory.MoveRequested, Destination: to},
		func(move *directory.Move) error {
			if move.State != directory.MoveNone && move.State != directory.MoveArrived && move.Other != to {
				return conflictErrorf("a move to %s is in progress; cancel it first", clusterName(&move.Other))
			}
			return nil
		})
}

func (s *Service) giveConsent(ctx context.Context, call api.Call, in api.MoveConsent) (api.MoveStatus, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.MoveStatus{}, err
	}
	// Consent must come from an owner. The operator can also create API keys with owner permissions, so find out who
	// holds the caller's key.
	origin := view.PersonBehind(directory.OrganizationID(call.Organization), call.Actor)
	if call.Authority != api.Owner || !strings.HasPrefix(origin, directory.ActorUserPrefix) {
		return api.MoveStatus{}, directory.Errorf(directory.KindForbidden, "",
			"the operator and the operator's API keys cannot consent to a move; ask an organization owner to consent, or use an API key created by an owner")
	}
	return s.advanceMove(ctx, call, command.StepMove{To: directory.MoveConsented}, func(move *directory.Move) error {
		if move.State > directory.MoveConsented || move.Other.Region.ID != in.Region {
			return conflictErrorf("no move to region %q is awaiting consent", in.Region)
		}
		return nil
	})
}

func (s *Service) cancelMove(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.advanceMove(ctx, call, command.StepMove{To: directory.MoveNone}, func(move *directory.Move) error {
		if move.State == directory.MoveFrozen {
			return conflictErrorf("the organization may already have been imported at the destination, so only the operator can unfreeze it")
		}
		return nil
	})
	return api.None{}, err
}

func (s *Service) freezeOrganization(ctx context.Context, call api.Call, _ api.None) (api.MoveStatus, error) {
	return s.advanceMove(ctx, call, command.StepMove{To: directory.MoveFrozen}, checkConsent)
}

func (s *Service) unfreezeOrganization(ctx context.Context, call api.Call, _ api.None) (api.MoveStatus, error) {
	return s.advanceMove(ctx, call, command.StepMove{To: directory.MoveConsented}, checkConsent)
}

func checkConsent(move *directory.Move) error {
	if refusal := move.CheckConsent(); refusal != nil {
		return refusal
	}
	return nil
}

func (s *Service) finishMove(ctx context.Context, call api.Call, in api.Envelope) (api.MoveStatus, error) {
	var got receipt
	if err := s.openJSONEnvelope(&in, api.EnvelopeReceipt, &got); err != nil {
		return api.MoveStatus{}, err
	}
	return s.advanceMove(ctx, call, command.StepMove{To: directory.MoveLeft, Slug: got.Slug}, func(move *directory.Move) error {
		switch {
		case in.Organization != call.Organization:
			return conflictErrorf("the receipt belongs to another organization")
		case in.FromKey != move.Other.Key || got.Frozen != move.Frozen:
			return conflictErrorf("the organization was unfrozen after this archive was created and may now exist in both clusters. Delete the organization from the destination cluster and repeat the move")
		}
		return nil
	})
}
