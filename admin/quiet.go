package admin

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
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
	_, err := s.Propose(ctx, call, &command.EndQuiet{Drop: in.Drop})
	return api.None{}, err
}
