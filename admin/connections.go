package admin

import (
	"context"

	"domicile/admin/connection"
	"domicile/internal/api"
)

// PrepareTestSignIn returns the temporary ledger for a test sign-in; see connection.Service.PrepareTestSignIn. The
// caller needs permission to edit the connection request.
func (s *Service) PrepareTestSignIn(ctx context.Context, call api.Call) (*connection.Sandbox, error) {
	if err := CheckPermission(call, api.Do.EditConnectionRequest.Spec.Permission); err != nil {
		return nil, err
	}
	return s.connections.PrepareTestSignIn(ctx, call)
}

// RecordTestSignIn records a test sign-in that has passed; see connection.Service.RecordTestSignIn. The caller needs
// permission to edit the connection request.
func (s *Service) RecordTestSignIn(ctx context.Context, call api.Call, sandbox *connection.Sandbox) (bool, error) {
	if err := CheckPermission(call, api.Do.EditConnectionRequest.Spec.Permission); err != nil {
		return false, err
	}
	return s.connections.RecordTestSignIn(ctx, call, sandbox)
}

// RecheckDomains re-verifies the domains that are due for a check; see connection.Service.RecheckDomains.
func (s *Service) RecheckDomains(ctx context.Context) error { return s.connections.RecheckDomains(ctx) }
