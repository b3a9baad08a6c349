package ledger

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/state"
)

// Sandbox is a temporary copy of the ledger. Commands have their full effect on the copy, but are never visible outside
// it.
type Sandbox struct {
	original *state.View
	view     *state.View
	dryRun   func(*state.View, command.Command) (command.Result, *state.View)
}

// Propose implements command.Proposer.
func (s *Sandbox) Propose(_ context.Context, c command.Command) (command.Result, error) {
	result, after := s.dryRun(s.view, c)
	if result.Error == nil {
		s.view = after
	}
	return result, nil
}

// View implements state.Viewer.
func (s *Sandbox) View(context.Context, state.Freshness) (*state.View, error) { return s.view, nil }

// Original returns the view that the sandbox started from.
func (s *Sandbox) Original() *state.View { return s.original }

// NewSandbox returns a temporary copy of the ledger.
func (l Ledger) NewSandbox(ctx context.Context) (*Sandbox, error) {
	view, err := l.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	return &Sandbox{original: view, view: view, dryRun: l.Try}, nil
}

// Current returns the view with the effects of the commands that were proposed to the sandbox.
func (s *Sandbox) Current() *state.View { return s.view }

// Ledger returns a ledger that reads and changes only the sandbox.
func (s *Sandbox) Ledger() Ledger {
	return Ledger{Proposer: s, Viewer: Viewer{Viewer: s}, Try: s.dryRun}
}
