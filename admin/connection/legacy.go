package connection

import (
	"context"
	"iter"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/service/ledger"
)

// ToAPILegacyValues returns the legacy values without the key.
func ToAPILegacyValues(l *directory.Legacy) api.LegacyValues {
	return api.LegacyValues{EntityID: l.EntityID, ACSURL: l.ACSURL, NameIDFormat: l.NameIDFormat, RedirectURI: l.RedirectURI}
}

func toAPILegacy(l *directory.Legacy) *api.Legacy {
	if l.IsZero() {
		return nil
	}
	return &api.Legacy{LegacyValues: ToAPILegacyValues(l), HasKey: l.HasKey()}
}

// CountLegacyKeys includes disabled connections, because an owner can enable them again.
func CountLegacyKeys(connections iter.Seq[*directory.Connection]) (count int) {
	for c := range connections {
		if c.Legacy.HasKey() {
			count++
		}
	}
	return count
}

// UpdateLegacy applies a patch to a connection's legacy values.
func (s *Service) UpdateLegacy(ctx context.Context, call api.Call, patch api.Patch[api.LegacyChange]) (api.Connection, error) {
	err := ledger.RetryIfStale(func() error {
		o, err := s.Organization(ctx, call)
		if err != nil {
			return err
		}
		c, err := findConnection(o, call)
		if err != nil {
			return err
		}
		in, err := ledger.ApplyPatch(patch, api.LegacyChange{LegacyValues: ToAPILegacyValues(&c.Legacy)})
		if err != nil {
			return err
		}
		legacy, err := s.fromAPILegacy(c, &in)
		if err == nil {
			_, err = s.Propose(ctx, call, &command.PutLegacy{Connection: c.ID, ExpectVersion: c.Version, Legacy: legacy})
		}
		return err
	})
	if err != nil {
		return api.Connection{}, err
	}
	return s.getConnection(ctx, call, api.None{})
}

func (s *Service) fromAPILegacy(c *directory.Connection, in *api.LegacyChange) (directory.Legacy, error) {
	l := directory.Legacy{
		EntityID: in.EntityID, ACSURL: in.ACSURL, NameIDFormat: in.NameIDFormat, RedirectURI: in.RedirectURI, Key: c.Legacy.Key,
	}
	isDevelopment := s.deps.Egress.AllowsHTTP()
	err := directory.JoinErrors(
		directory.ValidateLegacyURL("acs_url", l.ACSURL, isDevelopment), directory.ValidateLegacyURL("redirect_uri", l.RedirectURI, isDevelopment),
		s.checkNotOwnURL("entity_id", l.EntityID), s.checkNotOwnURL("acs_url", l.ACSURL), s.checkNotOwnURL("redirect_uri", l.RedirectURI))
	switch {
	case err != nil:
	case l.NameIDFormat != "" && !strings.Contains(l.NameIDFormat, ":"):
		err = directory.Errorf(directory.KindInvalid, "name_id_format", "%s must be a complete URI", "name_id_format")
	case in.RetireKey && in.Key != "":
		err = directory.Errorf(directory.KindInvalid, "retire_key", "specify either a key or retire_key, not both")
	case in.RetireKey:
		l.Key = nil
	case in.Key != "":
		key, keyErr := saml.ImportKey(string(in.Key))
		if keyErr != nil {
			return l, directory.Errorf(directory.KindInvalid, "key", "%s", keyErr)
		}
		l.Key, err = s.deps.Keyring.Seal(s.secretSealScope(c.Organization, c.ID), key)
	}
	return l, err
}

// checkNotOwnURL rejects a value that a connection may have as its own. The ledger compares legacy values only with each other.
func (s *Service) checkNotOwnURL(field, value string) error {
	if region := &s.deps.Region; strings.HasPrefix(value, region.SAMLEntityID("")) || strings.HasPrefix(value, region.SharedRedirectURI()) {
		return directory.Errorf(directory.KindInvalid, field, "%s must be a value of the earlier system, not of this region", field)
	}
	return nil
}
