package admin

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/idp"
)

func (s *Service) getReplacement(ctx context.Context, call api.Call, _ api.None) (api.Replacement, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Replacement{}, err
	}
	r, ok := o.Replacement()
	if !ok {
		return api.Replacement{}, directory.NoReplacement()
	}
	connection, exists := o.Connection(r.Former.Connection)
	return api.Replacement{
		NewReplacement: api.NewReplacement{Connection: string(r.Former.Connection), Provider: r.Provider},
		Started:        r.Started.UTC(), Switched: exists && r.IsSwitched(connection), HandoverStarted: r.HandoverStarted.UTCOrNil(),
	}, nil
}

func (s *Service) startReplacement(ctx context.Context, call api.Call, in api.NewReplacement) (api.Replacement, error) {
	if idp.ByID(in.Provider).ID != in.Provider {
		return api.Replacement{}, directory.Errorf(directory.KindInvalid, "provider", "unknown identity provider; use generic or generic-saml")
	}
	start := &command.StartReplacement{Connection: directory.ConnectionID(in.Connection), Provider: in.Provider}
	if _, err := s.Propose(ctx, call, start); err != nil {
		return api.Replacement{}, err
	}
	return s.getReplacement(ctx, call, api.None{})
}

func (s *Service) startHandover(ctx context.Context, call api.Call, _ api.None) (api.Replacement, error) {
	if _, err := s.Propose(ctx, call, new(command.StartHandover)); err != nil {
		return api.Replacement{}, err
	}
	return s.getReplacement(ctx, call, api.None{})
}

func (s *Service) endReplacement(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, new(command.EndReplacement))
	return api.None{}, err
}
