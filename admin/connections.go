package admin

import (
	"context"

	"domicile/admin/connection"
	"domicile/internal/api"
)

// TryConnectionRequest returns the temporary ledger for a test sign-in; see connection.Service.TryRequest. The caller needs permission
// to edit the request.
func (s *Service) TryConnectionRequest(ctx context.Context, at api.At) (*connection.Trial, error) {
	if err := Allow(at, api.Do.EditConnectionRequest.Need); err != nil {
		return nil, err
	}
	return s.connections.TryRequest(ctx, at)
}

// RecheckDomains verifies again the domains whose check is due; see connection.Service.RecheckDomains.
func (s *Service) RecheckDomains(ctx context.Context) error { return s.connections.RecheckDomains(ctx) }
