package oidc

import (
	"context"
	"log/slog"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// noteCertificateSwitch records that the identity provider has stopped signing with a connection's kept certificates, or has
// gone back to one. Any other sign-in writes nothing. If the write fails, the next sign-in repeats it.
func (s *Service) noteCertificateSwitch(ctx context.Context, c *directory.Connection, signers []string) {
	if s.test != nil || len(c.SAML.KeptCertificates) == 0 {
		return
	}
	// The certificates may have changed since the response was verified.
	isOld := func(der string) bool { return c.SAML.IsKept(der) || !slices.Contains(c.SAML.Certificates, der) }
	hasSwitched := !slices.ContainsFunc(signers, isOld)
	if hasSwitched == c.HasSwitched {
		return
	}
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: c.Organization, Actor: serviceActor,
		Payload: &command.NoteCertificateSwitch{Connection: c.ID, ConnectionVersion: c.Version, HasSwitched: hasSwitched},
	})
	if err != nil {
		s.deps.Logger.WarnContext(ctx, "failed to record which certificate the identity provider signs with",
			slog.String("connection", string(c.ID)), slog.Any("error", err))
	}
}
