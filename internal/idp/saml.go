package idp

import (
	_ "embed"
	"strings"
)

// Values of Provider.Protocol.
const (
	ProtocolOIDC = "oidc"
	ProtocolSAML = "saml"
)

// samlSuffix ends the ID of every SAML entry. The rest is the ID of the product's OpenID Connect entry, if it has one.
const samlSuffix = "-saml"

//go:embed saml.json
var samlJSON []byte

// SAML lists the guides for SAML. The last entry is a generic fallback. These entries never affect a sign-in.
var SAML = decodeProviders(samlJSON)

// SAMLGuide holds the parts of a guide that only SAML has. A label is empty if the identity provider has no such screen.
type SAMLGuide struct {
	AttributeNote string       `json:"attribute_note"`
	Attributes    []GuideField `json:"attributes"` // the name of each attribute, and the identity provider's name for its value

	MetadataURLLabel  string `json:"metadata_url"`
	MetadataFileLabel string `json:"metadata_file"`
	EntityIDLabel     string `json:"entity_id"`
	SSOURLLabel       string `json:"sso_url"`
	CertificateLabel  string `json:"certificate"`

	PostRequests   bool   `json:"post_requests"` // by default, the identity provider accepts requests only with HTTP-POST
	EncryptionNote string `json:"encryption_note"`
}

// UsesSAML reports whether p is a guide for SAML.
func (p *Provider) UsesSAML() bool { return p.Protocol == ProtocolSAML }

// ForProtocol returns the entries for a protocol.
func ForProtocol(protocol string) []Provider {
	if protocol == ProtocolSAML {
		return SAML
	}
	return All
}

// WithProtocol returns the same product's entry for a protocol, or that protocol's generic entry if there is none.
func (p *Provider) WithProtocol(protocol string) *Provider {
	product := strings.TrimSuffix(p.ID, samlSuffix)
	return findProvider(ForProtocol(protocol), func(other *Provider) bool {
		return strings.TrimSuffix(other.ID, samlSuffix) == product
	})
}

// IsADFS reports whether a SAML identity provider is AD FS, which replaces its certificate before that expires.
func IsADFS(entityID, ssoURL string) bool {
	return BySAMLEndpoints(strings.ToLower(entityID), strings.ToLower(ssoURL)).ID == "adfs"+samlSuffix
}

// BySAMLEndpoints returns the SAML entry that matches an entity ID or a sign-in URL, or the generic entry if there is none.
// Both are needed, because JumpCloud's entity ID is free text, and Okta's sign-in URL can be on a customer's own host.
func BySAMLEndpoints(entityID, ssoURL string) *Provider {
	return findProvider(SAML, func(p *Provider) bool { return p.matches(splitURL(entityID)) || p.matches(splitURL(ssoURL)) })
}
