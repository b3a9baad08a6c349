package connection

import (
	"cmp"
	"context"
	"slices"

	"domicile/admin/input"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
)

// patchConnection changes the settings that a patch names. After a conflict, it applies the patch to the connection's new version,
// so a concurrent change of another setting is kept. Its errors are those of PutConnection.
func (s *Service) patchConnection(ctx context.Context, call api.Call, patch api.Patch[api.ConnectionUpdate]) (api.Connection, error) {
	var discovery *api.Discovery
	err := s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
		old, err := findConnection(o, call)
		if err != nil {
			return err
		}
		if err := checkPlanAllowsSignIn(view, o, ""); old.Enabled && err != nil {
			return err
		}
		var next *directory.Connection
		if next, discovery, err = s.applyUpdate(ctx, old, patch); err != nil {
			return err
		}
		if next.Name == connectionDisplayName(o, old) { // The caller has sent back a name that may be generated.
			next.Name = old.Name
		}
		if len(directory.SummarizeConnectionChange(old, next)) == 0 {
			return nil
		}
		if err := cmp.Or(checkCanChangeGroupClaim(call, old.Groups, next.Groups), checkNameAndDomainsAvailable(o, next)); err != nil {
			return err
		}
		if err := checkCanAcceptAssertions(call, view, next); err != nil {
			return err
		}
		return s.writeConnection(ctx, call, next)
	})
	if err != nil {
		return api.Connection{}, err
	}
	resp, err := s.getConnection(ctx, call, api.None{})
	resp.Discovery = discovery
	return resp, err
}

// applyUpdate returns a connection with the patch applied. The discovery result is nil unless the identity provider was read.
func (s *Service) applyUpdate(
	ctx context.Context, old *directory.Connection, patch api.Patch[api.ConnectionUpdate],
) (*directory.Connection, *api.Discovery, error) {
	in, err := mergeUpdate(old, patch)
	if err != nil {
		return nil, nil, err
	}
	r, next := fromAPIRegistration(&in.Registration, in.ClientSecret), *old
	next.Domains = collections.Map(in.Domains, input.FoldDomain)
	if err := directory.JoinErrors(r.normalizeAndValidate(s.deps.Now()), directory.ValidateDomains(next.Domains)); err != nil {
		return nil, nil, err
	}
	var discovery *api.Discovery
	if providerSourceOf(in.Registration) == providerSourceOf(toAPIRegistration(old)) {
		err = r.keepProvider(old)
	} else if discovery, err = s.loadProvider(ctx, &r, old.ID); err == nil {
		discovery, err = s.carryOverCertificates(&r, discovery, old, nil)
	}
	if err != nil {
		return nil, nil, err
	}
	if err := s.resolveAssertionIssuer(ctx, &r, old.AssertionIssuer); err != nil {
		return nil, nil, err
	}
	if slices.Contains(patch.FieldNames(), "client_secret_expires_at") {
		next.SecretExpires = 0 // Null removes the date.
	}
	if err := s.applyRegistration(&next, &r); err != nil {
		return nil, nil, err
	}
	next.IdentityAssertions = in.IdentityAssertions
	next.DropInheritedAssertionTrust(old)
	if err := checkAssertionUpdateTakesEffect(patch, &next); err != nil {
		return nil, nil, err
	}
	isTrusted := in.TrustSharedCallback || !directory.NeedsSharedCallbackTrust(old, &next)
	return &next, discovery, checkSharedCallbackTrust(&next.ConnectionSettings, isTrusted)
}

// mergeUpdate applies a patch to a connection's settings in the same way as a connection request.
func mergeUpdate(old *directory.Connection, patch api.Patch[api.ConnectionUpdate]) (api.ConnectionUpdate, error) {
	given, err := ledger.ApplyPatch(patch, api.ConnectionUpdate{})
	if err != nil {
		return given, err
	}
	if !old.IsSAML() && hasOnlySAMLOptions(&given.Registration) {
		// Asking for the missing metadata would lead the caller to switch the protocol.
		return given, directory.Errorf(directory.KindInvalid, "saml", "the connection uses OpenID Connect, so SAML options do not apply to it")
	}
	current := api.ConnectionUpdate{Registration: toAPIRegistration(old), Domains: old.Domains, IdentityAssertions: old.IdentityAssertions}
	current.SecretExpires = nil // The date belongs to the secret, and resolveSecret keeps or drops them together.
	dropReplacedSAMLProvider(&current.Registration, &given.Registration)
	merged, err := ledger.ApplyPatch(patch, current)
	if err != nil {
		return merged, err
	}
	return merged, checkUpdateTakesEffect(&given, &merged.Registration)
}

// hasOnlySAMLOptions reports whether a patch has SAML options, but names neither a protocol nor an identity provider.
func hasOnlySAMLOptions(given *api.Registration) bool {
	return given.Protocol == "" && providerSourceOf(*given) == providerSource{isSAML: true}
}

// checkUpdateTakesEffect rejects a value that the connection would not store, because the caller would believe that it applies.
func checkUpdateTakesEffect(given *api.ConnectionUpdate, merged *api.Registration) error {
	if given.Groups != nil && merged.Groups.Claim == "" && hasGroupOptions(given.Groups) {
		return directory.Errorf(directory.KindInvalid, "groups.claim", "%s is required", "groups.claim")
	}
	if !usesSAML(merged) {
		return nil
	}
	r := fromAPIOIDCRegistration(&given.Registration, "")
	asOIDC := directory.Connection{Issuer: r.Issuer, ClientID: r.ClientID, ConnectionSettings: r.ConnectionSettings}
	var field string
	switch f := asOIDC.FirstOIDCField(); {
	case f != nil:
		field = f.Name
	case given.ClientSecret != "":
		field = "client_secret"
	case given.SecretExpires != nil:
		field = "client_secret_expires_at"
	case given.Prompt != fromAPISAMLRegistration(&given.Registration).Prompt:
		field = "prompt"
	default:
		return nil
	}
	return directory.Errorf(directory.KindInvalid, field, "this value of %s is only for OpenID Connect, and the connection uses SAML", field)
}

// providerSource holds the input from which loadProvider derives its result.
type providerSource struct {
	isSAML, sharedRedirect      bool
	issuer, metadataURL, ssoURL string
	metadata, certificates      api.Document
}

func providerSourceOf(r api.Registration) providerSource {
	if !usesSAML(&r) {
		return providerSource{issuer: r.Issuer, sharedRedirect: r.SharedRedirect}
	}
	s := cmp.Or(r.SAML, new(api.SAMLRegistration))
	return providerSource{
		isSAML: true, issuer: s.EntityID, metadataURL: s.MetadataURL, ssoURL: s.SSOURL, metadata: s.Metadata, certificates: s.Certificates,
	}
}

// keepProvider completes a registration with what the connection knows about its identity provider, and validates the result.
// Reading the provider again could change settings that the caller did not name, and would fail while it is down.
func (r *registration) keepProvider(c *directory.Connection) error {
	r.Issuer, r.NamesIssuer = c.Issuer, c.NamesIssuer
	if r.IsSAML() {
		r.SAML.SetProvider(c.SAML.SSOURL, r.samlSource.PostRequests, false, c.SAML.Certificates, c.SAML.Expires)
		r.SAML.MetadataURL, r.SAML.KeptCertificates = c.SAML.MetadataURL, c.SAML.KeptCertificates
	}
	return r.ConnectionSettings.Validate()
}
