package connection

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// newSetEnabledHandler returns the operation that enables or disables a connection without changing its other settings.
// The operation is idempotent. It also updates the state of the corresponding connection request.
//
// Enabling returns KindForbidden if the plan does not include sign-in, and KindConflict if one of the domains now
// belongs to another connection.
func (s *Service) newSetEnabledHandler(enabled bool) api.Method[api.None, api.Connection] {
	return func(ctx context.Context, call api.Call, _ api.None) (api.Connection, error) {
		err := s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
			old, err := findConnection(o, call)
			if err != nil || old.Enabled == enabled {
				return err
			}
			next := *old
			next.Enabled = enabled
			if enabled {
				if err := directory.JoinErrors(checkPlanAllowsSignIn(view, o, ""),
					checkNameAndDomainsAvailable(o, &next)); err != nil {
					return err
				}
			}
			request, to := findRequestToEnableOrDisable(o, &next)
			if request == nil {
				return s.writeConnection(ctx, call, &next)
			}
			_, err = s.Propose(ctx, call, &command.StepConnectionRequest{
				ID: request.ID, ExpectVersion: request.Version, To: to,
			})
			return err
		})
		if err != nil {
			return api.Connection{}, err
		}
		return s.getConnection(ctx, call, api.None{})
	}
}

// findRequestToEnableOrDisable returns the connection request to update when a connection is enabled or disabled, along
// with the request's new state. When disabling, it picks the active request. When enabling, it picks the most recently
// disabled request. It returns nil if there is no such request, which happens if the operator created or disabled the
// connection directly.
func findRequestToEnableOrDisable(
	o *state.Organization, next *directory.Connection,
) (found *directory.ConnectionRequest, to directory.ConnectionRequestState) {
	for request := range o.ConnectionRequests() {
		switch {
		case request.Connection != next.ID:
		case request.State == directory.ConnectionRequestActive && next.Enabled:
			return nil, 0
		case request.State == directory.ConnectionRequestActive:
			return request, directory.ConnectionRequestDisabled
		case request.State == directory.ConnectionRequestDisabled && next.Enabled &&
			(found == nil || request.Modified > found.Modified):
			found, to = request, directory.ConnectionRequestActive
		}
	}
	return found, to
}
