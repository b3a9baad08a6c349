package admin

import (
	"context"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/pause"
)

// getQuietMode returns the region's quiet mode status, including what is waiting to be sent. It reads this node's local
// view.
func (s *Service) getQuietMode(ctx context.Context, _ api.Call, _ api.None) (api.Quiet, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return api.Quiet{}, err
	}
	out := api.Quiet{Since: view.QuietSince().UTCOrNil()}
	for message := range view.Messages() {
		if message.Kind == directory.MessageLogout {
			out.Logouts++
		} else {
			out.Emails++
		}
	}
	for webhook := range view.Webhooks() {
		if !webhook.Paused {
			out.Webhooks++
		}
	}
	return out, nil
}

// endQuietMode ends quiet mode, so that a restored region resumes sending emails and webhooks. If the region is not in
// quiet mode, the call has no effect, even if in.Drop is set.
func (s *Service) endQuietMode(ctx context.Context, call api.Call, in api.EndQuiet) (api.None, error) {
	if err := s.awaitLevelAfterRestore(ctx); err != nil {
		return api.None{}, err
	}
	_, err := s.Propose(ctx, call, &command.EndQuiet{Drop: in.Drop})
	return api.None{}, err
}

// awaitLevelAfterRestore gives a region that was restored from an older release's backup a moment to raise its level. Below level 17,
// the end of quiet mode would not send snapshot.needed to webhooks.
func (s *Service) awaitLevelAfterRestore(ctx context.Context) error {
	const attempts, interval = 40, 50 * time.Millisecond
	for range attempts {
		view, err := s.deps.Viewer.View(ctx, state.Confirmed())
		if err != nil || view.QuietSince() == 0 || view.Level() >= command.Level17 {
			return err
		}
		_ = pause.For(ctx, interval) // If ctx is done, the next call of View fails.
	}
	return nil
}
