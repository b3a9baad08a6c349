package admin

import (
	"context"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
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

func (s *Service) startHandover(ctx context.Context, call api.Call, in api.Handover) (api.Replacement, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err == nil && !in.KeepCredentials {
		err = checkOldCredentialsAreRevoked(o, view.Timestamp())
	}
	if err == nil {
		_, err = s.Propose(ctx, call, new(command.StartHandover))
	}
	if err != nil {
		return api.Replacement{}, err
	}
	return s.getReplacement(ctx, call, api.None{})
}

// checkOldCredentialsAreRevoked keeps the old identity provider from claiming users whom the new one would never deactivate. It passes
// if no handover is due, so that nobody is advised to revoke a credential before the switch.
func checkOldCredentialsAreRevoked(o *state.Organization, now directory.Time) error {
	r, ok := o.Replacement()
	if !ok || r.HandoverStarted != 0 {
		return nil
	}
	if connection, ok := o.Connection(r.Former.Connection); !ok || !r.IsSwitched(connection) {
		return nil
	}
	var old []string
	for token := range o.TokensOf(directory.TokenBearer, "") {
		if token.Created <= r.Started && !token.Expired(now) {
			old = append(old, string(token.ID))
		}
	}
	for client := range o.SCIMClients() {
		if client.Created <= r.Started {
			old = append(old, string(client.ID))
		}
	}
	if len(old) == 0 {
		return nil
	}
	return directory.Errorf(directory.KindConflict, "keep_credentials",
		"these SCIM credentials are older than the replacement: %s. Revoke those of the old identity provider, and set keep_credentials if others must stay",
		strings.Join(old, ", "))
}

func (s *Service) endReplacement(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, new(command.EndReplacement))
	return api.None{}, err
}
