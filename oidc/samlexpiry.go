package oidc

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/saml"
)

// correctSAMLExpiry stores when a connection's last signer expires, and reports whether the connection had another date.
// A kept certificate stops counting when the identity provider has switched.
// v0.19 counted certificate authorities too, and its dates also return with restores, moves and requests.
func (s *Service) correctSAMLExpiry(ctx context.Context, c *directory.Connection) (bool, error) {
	if len(c.SAML.Certificates) < 2 {
		return false, nil
	}
	expires := directory.Time(saml.Expiry(c.CertificatesInUse()...).UnixMicro())
	if expires == c.SAML.Expires {
		return false, nil
	}
	next := *c
	next.SAML.Expires = expires
	return true, s.storeSAMLSettings(ctx, &next)
}

// storeSAMLSettings stores a change that no caller has asked for. It gives way to any other change of the connection.
func (s *Service) storeSAMLSettings(ctx context.Context, next *directory.Connection) error {
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: next.Organization, Actor: "connection:" + string(next.ID), Payload: command.NewPutConnection(next),
	})
	if directory.KindOf(err) == directory.KindStale { // another sign-in may have stored the same change
		return nil
	}
	return err
}
