package connection

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/message"
	"domicile/internal/saml"
	"domicile/internal/seal"
)

// API names of the protocols.
const (
	protocolOIDC = "oidc"
	protocolSAML = "saml"
)

// usesSAML reports whether the input describes a SAML connection.
func usesSAML(in *api.Registration) bool {
	return in.Protocol == protocolSAML || in.Protocol != protocolOIDC && in.SAML != nil
}

// dropReplacedSAMLProvider clears the active settings that would take precedence over the identity provider that a patch
// describes. The patch would otherwise be ignored without an error.
func dropReplacedSAMLProvider(active, patch *api.Registration) {
	switch p := patch.SAML; {
	case active.SAML == nil:
	case !usesSAML(patch) && patch.Issuer != "":
		active.Protocol, active.SAML = "", nil
	case p != nil && (p.EntityID != "" || p.SSOURL != "" || p.Certificates != ""):
		active.SAML.MetadataURL = ""
	}
}

// fromAPISAMLRegistration converts the input for a SAML connection. It ignores the fields that only OpenID Connect has, because
// they are still set when a connection is switched to SAML. The identity provider is filled in by loadSAMLProvider.
func fromAPISAMLRegistration(in *api.Registration) registration {
	source := cmp.Or(in.SAML, new(api.SAMLRegistration))
	r := registration{samlSource: source, ConnectionSettings: directory.ConnectionSettings{
		AuthMethod: directory.AuthSAML, MaxAge: in.MaxAge, ACRValues: in.ACRValues, JustInTime: in.JustInTime,
		Name: strings.TrimSpace(in.Name),
		SAML: directory.SAMLSettings{
			SignRequests: source.SignRequests, EncryptAssertions: source.EncryptAssertions, RefuseExpired: source.RefuseExpired,
			Attributes: directory.SAMLAttributes{ID: source.Attributes.ID, Email: source.Attributes.Email, Name: source.Attributes.Name},
		},
	}}
	if in.Prompt == "login" {
		r.Prompt = in.Prompt
	}
	return r
}

func toAPISAMLRegistration(c *directory.Connection) *api.SAMLRegistration {
	s := &c.SAML
	return &api.SAMLRegistration{
		MetadataURL: s.MetadataURL, EntityID: c.Issuer, SSOURL: s.SSOURL,
		Certificates: api.Document(strings.Join(collections.Map(s.Certificates, saml.EncodeCertificate), "")),
		PostRequests: s.PostRequests, SignRequests: s.SignRequests, EncryptAssertions: s.EncryptAssertions, RefuseExpired: s.RefuseExpired,
		Attributes: api.SAMLAttributes{ID: s.Attributes.ID, Email: s.Attributes.Email, Name: s.Attributes.Name},
	}
}

func toAPISAMLCertificates(s *directory.SAMLSettings) (all []api.SAMLCertificate) {
	for _, der := range saml.Signers(s.Certificates) {
		all = append(all, api.SAMLCertificate{
			Fingerprint: directory.CertificateFingerprint(der), Expires: saml.Expiry(der).UTC(), Kept: s.IsKept(der),
		})
	}
	return all
}

func (s *Service) toAPISAMLSetup(id directory.ConnectionID) *api.SAMLSetup {
	region := &s.deps.Region
	return &api.SAMLSetup{
		EntityID: region.SAMLEntityID(id), ACSURL: region.SAMLACSURL(id), MetadataURL: region.SAMLMetadataURL(id),
		CertificateURL: region.SAMLCertificateURL(id), StartURL: region.InitiateURI(id),
	}
}

// getSAMLSetup returns the values to enter at the identity provider, for an existing, a requested or the next connection.
func (s *Service) getSAMLSetup(_ context.Context, _ api.Call, o *state.Organization, in api.SAMLSetupQuery) (api.SAMLSetup, error) {
	id := directory.ConnectionID(in.Connection)
	if id == "" {
		id = deriveNextConnectionID(o)
	} else if !listConnectionIDs(o)[id] {
		return api.SAMLSetup{}, directory.Errorf(directory.KindNotFound, "connection", "connection %q not found", id)
	}
	return *s.toAPISAMLSetup(id), nil
}

// loadSAMLProvider completes a registration for the given connection with its identity provider, and validates the result.
func (s *Service) loadSAMLProvider(ctx context.Context, r *registration, id directory.ConnectionID) (*api.Discovery, error) {
	provider, field, err := s.readSAMLProvider(ctx, r.samlSource)
	if err != nil {
		return nil, directory.Errorf(directory.KindInvalid, field, "%s", err)
	}
	if err := saml.CheckSSOURL(provider.SSOURL, s.deps.Egress.AllowsHTTP()); err != nil {
		return nil, directory.Errorf(directory.KindInvalid, field, "%s", err)
	}
	if len(provider.EntityID) > maxIssuer || directory.ValidateText(field, provider.EntityID) != nil {
		return nil, directory.Errorf(directory.KindInvalid, field, "the entity ID must be at most %d characters on one line", maxIssuer)
	}
	if r.samlSource.Metadata == "" {
		r.SAML.MetadataURL = r.samlSource.MetadataURL
	}
	r.Issuer, r.ClientID = provider.EntityID, id.SAMLClientID()
	r.SAML.SetProvider(provider.SSOURL, provider.PostRequests, provider.SignRequests, provider.Certificates,
		directory.Time(saml.Expiry(provider.Certificates...).UnixMicro()))
	if err := r.ConnectionSettings.Validate(); err != nil {
		return nil, err
	}
	return &api.Discovery{
		Metadata: api.Metadata{Issuer: provider.EntityID, AuthorizationEndpoint: provider.SSOURL},
		Warnings: collectSAMLWarnings(&provider, &r.SAML, s.deps.Now()),
	}, nil
}

const warningCertificateExpired = "certificate_expired"

func newWarning(code string, text message.Message) api.Warning {
	return api.Warning{Code: code, Detail: text.String(), Message: text}
}

// collectSAMLWarnings returns the signs that the description of an identity provider is outdated. None of them is an error,
// because an owner must be able to edit a connection that works.
func collectSAMLWarnings(provider *saml.Provider, settings *directory.SAMLSettings, now time.Time) (all []api.Warning) {
	add := func(code string, warning message.Message) { all = append(all, newWarning(code, warning)) }
	switch {
	case !now.After(settings.Expires.UTC()):
	case settings.RefuseExpired:
		add(warningCertificateExpired, message.New("All of the identity provider's certificates have expired, so no one can sign in."))
	default:
		add(warningCertificateExpired,
			message.New("All of the identity provider's certificates have expired. They are still accepted, but check that they are current."))
	}
	if provider.HasExpired(now) {
		add("metadata_expired", message.New("The metadata expired on %s (validUntil). It is still used, but check that it is current.",
			provider.ValidUntil.Format(time.DateOnly)))
	}
	if provider.OmitsSAML2 {
		add("saml2_not_listed",
			message.New("The metadata lists only SAML 1.1 or another protocol. Check that SAML 2.0 is turned on at your identity provider."))
	}
	return all
}

// readSAMLProvider returns the identity provider that the input describes, and the field that an error is about.
func (s *Service) readSAMLProvider(ctx context.Context, in *api.SAMLRegistration) (p saml.Provider, field string, err error) {
	switch {
	case in.Metadata != "":
		p, err = saml.ParseMetadata([]byte(in.Metadata))
		return p, "saml.metadata", err
	case in.MetadataURL != "":
		p, err = saml.FetchMetadata(ctx, s.deps.Egress.HTTPClient(), in.MetadataURL)
		return p, "saml.metadata_url", err
	case in.EntityID == "" && in.SSOURL == "" && in.Certificates == "":
		return p, "saml.metadata_url",
			message.Errorf("enter the metadata URL, upload the metadata, or enter the entity ID, the sign-in URL and the certificate")
	case in.EntityID == "":
		return p, "saml.entity_id", message.Errorf("enter the identity provider's entity ID")
	}
	p = saml.Provider{EntityID: in.EntityID, SSOURL: in.SSOURL, PostRequests: in.PostRequests}
	if p.Certificates, err = saml.ParseCertificates([]string{string(in.Certificates)}); err != nil {
		return p, "saml.certificates", err
	}
	return p, "saml.sso_url", nil
}

// newSAMLKey generates and seals a key for a connection.
func (s *Service) newSAMLKey(org directory.OrganizationID, id directory.ConnectionID) (seal.Sealed, error) {
	key, err := saml.NewKey("Domicile "+string(id), s.deps.Now())
	var sealed seal.Sealed
	if err == nil {
		sealed, err = s.deps.Keyring.Seal(s.secretSealScope(org, id), key)
	}
	if err != nil {
		return nil, &directory.Error{Kind: directory.KindInternal, Err: err}
	}
	return sealed, nil
}

func notSAMLError() error {
	return directory.Errorf(directory.KindConflict, "", "the connection does not use SAML")
}

// rotateSAMLKey gives a connection a new key. The previous key stays in use until dropPreviousSecret removes it.
func (s *Service) rotateSAMLKey(ctx context.Context, call api.Call, _ api.None) (api.Connection, error) {
	_, err := s.updateConnection(ctx, call, func(_ *state.Organization, next *directory.Connection) (err error) {
		switch {
		case !next.IsSAML():
			return notSAMLError()
		case len(next.PreviousSecret) > 0:
			return directory.Errorf(directory.KindConflict, "",
				"the key is already being replaced. Give your identity provider the new certificate, then delete the previous key")
		}
		next.PreviousSecret = next.ClientSecret
		next.ClientSecret, err = s.newSAMLKey(next.Organization, next.ID)
		return err
	})
	if err != nil {
		return api.Connection{}, err
	}
	return s.getConnection(ctx, call, api.None{})
}

// updateSAMLMetadata replaces the certificates of a connection's identity provider. It needs no review, because nobody can sign
// in between a change of certificates and this call.
func (s *Service) updateSAMLMetadata(ctx context.Context, call api.Call, in api.SAMLMetadataUpdate) (api.Connection, error) {
	if !call.CanChangeOwners() {
		return api.Connection{}, directory.Errorf(directory.KindForbidden, "",
			"the API key must have the owners:write permission, because a certificate can sign in as any user")
	}
	if in.RemoveKept {
		return s.removeKeptCertificates(ctx, call, in)
	}
	if in.Metadata != "" && in.Certificates != "" { // the certificates would be ignored
		return api.Connection{}, directory.Errorf(directory.KindInvalid, "certificates",
			"specify either the metadata or the certificates, not both")
	}
	var discovery *api.Discovery
	_, err := s.updateConnection(ctx, call, func(_ *state.Organization, next *directory.Connection) (err error) {
		if !next.IsSAML() {
			return notSAMLError()
		}
		r := registration{ConnectionSettings: next.ConnectionSettings, samlSource: toAPISAMLRegistration(next)}
		if in.Metadata != "" || in.Certificates != "" {
			r.SAML.MetadataURL, r.samlSource.MetadataURL = "", ""
			r.samlSource.Metadata, r.samlSource.Certificates, r.samlSource.KeepCertificates = in.Metadata, in.Certificates, in.KeepCertificates
		} else if next.SAML.MetadataURL == "" {
			return directory.Errorf(directory.KindInvalid, "metadata", "upload the new metadata, or enter the certificates")
		}
		if discovery, err = s.loadSAMLProvider(ctx, &r, next.ID); err != nil {
			return withoutSAMLPrefix(err)
		}
		if r.Issuer != next.Issuer {
			return directory.Errorf(directory.KindConflict, "metadata",
				"the metadata has the entity ID %q instead of %q. To use another identity provider, change the connection",
				r.Issuer, next.Issuer)
		}
		if discovery, err = s.carryOverCertificates(&r, discovery, next, nil); err != nil {
			return withoutSAMLPrefix(err)
		}
		next.SAML = r.SAML
		return nil
	})
	if err != nil {
		return api.Connection{}, err
	}
	resp, err := s.getConnection(ctx, call, api.None{})
	resp.Discovery = discovery
	return resp, err
}

// withoutSAMLPrefix makes an error about a field of api.SAMLRegistration refer to the same field of api.SAMLMetadataUpdate.
func withoutSAMLPrefix(err error) error {
	if e, ok := errors.AsType[*directory.Error](err); ok {
		e.Field = strings.TrimPrefix(e.Field, "saml.")
	}
	return err
}
