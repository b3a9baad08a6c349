package connection

import (
	"context"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
	"domicile/internal/saml"
)

// This file decides what becomes of a SAML identity provider's current certificates when a caller enters new ones.

// WarningCertificateRemoved is the code of the warning about a change that removes a signer.
const WarningCertificateRemoved = "certificate_removed"

// carryOverCertificates adds the certificates that the caller wants to keep to a loaded registration, and returns the discovery
// result with the warnings that then apply. The active connection and the draft, a request that is being edited, may be nil.
func (s *Service) carryOverCertificates(
	r *registration, loaded *api.Discovery, active, draft *directory.Connection,
) (*api.Discovery, error) {
	// The draft comes first, so that an edit does not bring back a certificate that the request removes.
	earlier := slices.DeleteFunc([]*directory.Connection{draft, active}, func(c *directory.Connection) bool {
		return !r.hasSAMLProviderOf(c)
	})
	if len(earlier) == 0 {
		return loaded, nil
	}
	if r.SAML.MetadataURL == "" {
		if err := keepCertificates(r, earlier); err != nil {
			return nil, err
		}
	}
	discovery := *loaded
	discovery.Warnings = slices.DeleteFunc(slices.Clone(loaded.Warnings), func(w api.Warning) bool {
		return w.Code == warningCertificateExpired && !s.deps.Now().After(r.SAML.Expires.UTC())
	})
	if r.hasSAMLProviderOf(active) {
		discovery.Warnings = append(discovery.Warnings, collectRemovalWarnings(&active.SAML, &r.SAML)...)
	}
	return &discovery, nil
}

func (r *registration) hasSAMLProviderOf(c *directory.Connection) bool {
	return c != nil && c.IsSAML() && r.IsSAML() && c.Issuer == r.Issuer
}

// keepCertificates adds the signers of the first connection to a registration, if the caller asks for it, and marks them as kept.
// A certificate that the caller has entered again stays marked, because clients send back what they have read.
func keepCertificates(r *registration, earlier []*directory.Connection) error {
	var kept, superseded []string
	if r.samlSource.KeepCertificates {
		kept, superseded = findRemovedSigners(&earlier[0].SAML, &r.SAML), findSupersededSigners(&earlier[0].SAML, &r.SAML)
	}
	entered := saml.Signers(r.SAML.Certificates)
	if err := addSigners(&r.SAML, kept); err != nil {
		return err
	}
	stillKept := slices.DeleteFunc(slices.Clone(entered), func(der string) bool {
		wasKept := slices.ContainsFunc(earlier, func(c *directory.Connection) bool { return c.SAML.IsKept(der) })
		return !wasKept && !slices.Contains(superseded, der)
	})
	if len(stillKept) < len(entered) { // Otherwise, the identity provider has gone back to them.
		kept = append(kept, stillKept...)
	}
	if len(kept) > 0 {
		r.SAML.KeptCertificates = slices.Sorted(slices.Values(collections.Map(kept, directory.CertificateFingerprint)))
	}
	return nil
}

// findRemovedSigners returns the signers that a change would remove.
func findRemovedSigners(old, next *directory.SAMLSettings) []string {
	return slices.DeleteFunc(saml.Signers(old.Certificates), func(der string) bool { return slices.Contains(next.Certificates, der) })
}

// findSupersededSigners returns the signers that a change lists again, beside a new one that expires later. The metadata of AD FS
// and Entra ID looks like that during a renewal.
func findSupersededSigners(old, next *directory.SAMLSettings) []string {
	signers := saml.Signers(next.Certificates)
	if len(signers) < len(next.Certificates) {
		return nil // An authority would become a signer once the certificate that it issued is removed.
	}
	isOld := func(der string) bool { return slices.Contains(old.Certificates, der) }
	last := saml.Expiry(slices.DeleteFunc(slices.Clone(signers), isOld)...)
	return slices.DeleteFunc(signers, func(der string) bool { return !isOld(der) || !saml.Expiry(der).Before(last) })
}

// addSigners adds certificates to the settings, provided that they and the present signers can all sign users in afterward.
func addSigners(s *directory.SAMLSettings, added []string) error {
	all := slices.Sorted(slices.Values(slices.Concat(s.Certificates, added)))
	if len(all) > directory.MaxSAMLCertificates {
		return directory.Errorf(directory.KindInvalid, "saml.keep_certificates",
			"a connection can have at most %d certificates, so the current ones cannot all be kept. First remove those that your identity provider no longer uses",
			directory.MaxSAMLCertificates)
	}
	if len(saml.Signers(all)) < len(saml.Signers(s.Certificates))+len(added) {
		return directory.Errorf(directory.KindInvalid, "saml.keep_certificates",
			"the current and the new certificate cannot both be trusted, because one has issued the other. Remove the current one when your identity provider switches")
	}
	s.Certificates, s.Expires = all, directory.Time(saml.Expiry(all...).UnixMicro())
	return nil
}

// collectRemovalWarnings returns the warnings about the signers that a change removes. There are none if the identity provider
// has stopped publishing them at the connection's metadata URL.
func collectRemovalWarnings(old, next *directory.SAMLSettings) (all []api.Warning) {
	removed := findRemovedSigners(old, next)
	if len(removed) == 0 || next.MetadataURL != "" && next.MetadataURL == old.MetadataURL {
		return nil
	}
	all = append(all, newWarning(WarningCertificateRemoved,
		message.New("This change removes a signing certificate. If the identity provider still signs with it, no one can sign in.")))
	hasRemovedKey := func(der string) bool {
		return slices.ContainsFunc(removed, func(other string) bool { return saml.HaveSameKey(der, other) })
	}
	if slices.ContainsFunc(saml.Signers(next.Certificates), hasRemovedKey) {
		all = append(all, newWarning("key_still_trusted",
			message.New("Another certificate has the same key as the removed one. If that key has leaked, create a new key at the identity provider.")))
	}
	return all
}

// removeKeptCertificates ends a renewal. It checks that the identity provider has switched, because the caller may have seen that
// before another renewal began.
func (s *Service) removeKeptCertificates(ctx context.Context, call api.Call, in api.SAMLMetadataUpdate) (api.Connection, error) {
	if in != (api.SAMLMetadataUpdate{RemoveKept: true}) {
		return api.Connection{}, directory.Errorf(directory.KindInvalid, "remove_kept", "remove_kept cannot be combined with another field")
	}
	_, err := s.updateConnection(ctx, call, func(_ *state.Organization, next *directory.Connection) error {
		switch {
		case len(next.SAML.KeptCertificates) == 0:
			return directory.Errorf(directory.KindConflict, "", "the connection has no kept certificate")
		case !next.HasSwitched:
			return directory.Errorf(directory.KindConflict, "",
				"the identity provider may still use the old certificate. Activate the new one there, and sign in first")
		}
		remaining := next.CertificatesInUse()
		next.SAML.Certificates, next.SAML.KeptCertificates = remaining, nil
		next.SAML.Expires = directory.Time(saml.Expiry(remaining...).UnixMicro())
		return nil
	})
	if err != nil {
		return api.Connection{}, err
	}
	return s.getConnection(ctx, call, api.None{})
}
