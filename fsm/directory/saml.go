package directory

import (
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"slices"
)

// SAMLSettings holds the settings of a connection that uses SAML 2.0. It is the zero value for OpenID Connect.
//
// A SAML connection also uses these fields of Connection:
//   - Issuer is the identity provider's entity ID, and ClientID is the connection's SAMLClientID.
//   - ClientSecret is our own private key and its certificate. PreviousSecret is the key that it is replacing.
//   - SecretExpires is a copy of Expires.
type SAMLSettings struct {
	MetadataURL  string // where the next five fields are refreshed from; may be empty
	SSOURL       string
	PostRequests bool     // send requests with the HTTP-POST binding instead of HTTP-Redirect
	SignRequests bool     // a refresh can turn this on, but never off
	Certificates []string // the identity provider's certificates in DER format, sorted; see saml.Signers
	Expires      Time     // when the last of the signers expires

	EncryptAssertions bool // publish our key for encryption
	Attributes        SAMLAttributes
	RefuseExpired     bool // refuse signatures by a certificate that has expired

	// KeptCertificates holds the sorted fingerprints of the Certificates that an update has superseded. They are trusted like
	// the others, until an owner removes them.
	KeptCertificates []string
}

// SAMLAttributes names the attributes that describe a user. An empty name selects the usual attributes of known identity
// providers.
type SAMLAttributes struct{ ID, Email, Name string }

// Limits on the settings of a SAML connection.
const (
	MaxSAMLCertificates = 10
	MaxSAMLCertificate  = 8 << 10 // bytes in DER format
	maxSAMLURL          = 2000
	maxAttributeName    = 256
)

// IsSAML reports whether the connection uses SAML instead of OpenID Connect.
func (s *ConnectionSettings) IsSAML() bool { return s.AuthMethod == AuthSAML }

// SAMLClientID returns the client ID of a SAML connection. SAML has no client IDs, but several connections can share an
// identity provider, and the pair of issuer and client ID must be unique.
func (id ConnectionID) SAMLClientID() string { return "saml:" + string(id) }

// SetProvider replaces the settings that the identity provider determines. It never turns request signing off.
func (s *SAMLSettings) SetProvider(ssoURL string, postRequests, signRequests bool, certificates []string, expires Time) {
	s.SSOURL, s.PostRequests, s.SignRequests = ssoURL, postRequests, s.SignRequests || signRequests
	s.Certificates, s.Expires, s.KeptCertificates = certificates, expires, nil
}

// Equal reports whether the settings are the same.
func (s *SAMLSettings) Equal(other *SAMLSettings) bool {
	return s.MetadataURL == other.MetadataURL && s.SSOURL == other.SSOURL && s.PostRequests == other.PostRequests &&
		s.SignRequests == other.SignRequests && s.HasSameCertificates(other) &&
		s.EncryptAssertions == other.EncryptAssertions && s.Attributes == other.Attributes && s.RefuseExpired == other.RefuseExpired
}

// HasSameCertificates reports whether the settings have the same certificates, and keep the same ones among them.
func (s *SAMLSettings) HasSameCertificates(other *SAMLSettings) bool {
	return slices.Equal(s.Certificates, other.Certificates) && slices.Equal(s.KeptCertificates, other.KeptCertificates)
}

// IsKept reports whether a certificate in DER format is one of the KeptCertificates.
func (s *SAMLSettings) IsKept(der string) bool {
	return slices.Contains(s.KeptCertificates, CertificateFingerprint(der))
}

// CertificatesInUse returns a SAML connection's certificates, without the kept ones once the identity provider has switched.
func (c *Connection) CertificatesInUse() []string {
	return slices.DeleteFunc(slices.Clone(c.SAML.Certificates), func(der string) bool { return c.HasSwitched && c.SAML.IsKept(der) })
}

// Fingerprints returns the CertificateFingerprint of each certificate.
func (s *SAMLSettings) Fingerprints() (all []string) {
	for _, der := range s.Certificates {
		all = append(all, CertificateFingerprint(der))
	}
	return all
}

// CertificateFingerprint returns the SHA-256 hash of a certificate in DER format, in hexadecimal.
func CertificateFingerprint(der string) string {
	sum := sha256.Sum256([]byte(der))
	return hex.EncodeToString(sum[:])
}

// validate checks the limits. The ledger does not parse URLs or certificates.
func (s *SAMLSettings) validate() error {
	isOversized := func(der string) bool { return len(der) > MaxSAMLCertificate }
	switch {
	case s.SSOURL == "" || max(len(s.SSOURL), len(s.MetadataURL)) > maxSAMLURL:
		return Errorf(KindInvalid, "saml.sso_url", "%s must be 1 to %d characters long", "sso_url", maxSAMLURL)
	case len(s.Certificates) == 0 || len(s.Certificates) > MaxSAMLCertificates || slices.ContainsFunc(s.Certificates, isOversized):
		return Errorf(KindInvalid, "saml.certificates", "a SAML connection needs 1 to %d certificates of at most %d bytes each",
			MaxSAMLCertificates, MaxSAMLCertificate)
	case max(len(s.Attributes.ID), len(s.Attributes.Email), len(s.Attributes.Name)) > maxAttributeName:
		return Errorf(KindInvalid, "saml.attributes", "%s must be at most %d characters", "attributes", maxAttributeName)
	}
	return nil
}

// By default, AD FS publishes its next certificate 20 days before the current one expires, and signs with it five days later.
const (
	RolloverPublished = 20 * day
	RolloverSwitched  = 15 * day
)

// RolloverReminder is the stage of a reminder that is sent a day after AD FS publishes its next certificate. It falls between the
// stages 1 and 2 of CountDueReminders, which keep their numbers because Connection.Reminded stores them.
const RolloverReminder uint8 = 5

// IsReminderDue reports whether the reminder of a stage is due, and neither it nor a later one has been sent.
func (c *Connection) IsReminderDue(stage uint8, now Time) bool {
	due := c.CountDueReminders(now)
	switch {
	case stage == RolloverReminder:
		return c.IsSAML() && c.Reminded <= 1 && due == 1 && now >= c.SecretExpires-RolloverPublished+day
	case c.Reminded == RolloverReminder:
		return stage > 1 && stage <= due
	}
	return stage > c.Reminded && stage <= due
}

// PathSAML is the path under which each connection has its SAML endpoints.
const PathSAML = "/saml/"

// SAMLEntityID returns our entity ID for a connection. Each connection has its own, so that an assertion for one
// connection is never valid for another.
func (r *Region) SAMLEntityID(id ConnectionID) string {
	return r.Origin() + PathSAML + url.PathEscape(string(id))
}

// SAMLACSURL returns the URL of a connection's assertion consumer service (ACS), which receives responses.
func (r *Region) SAMLACSURL(id ConnectionID) string { return r.SAMLEntityID(id) + "/acs" }

// SAMLMetadataURL returns the URL of our metadata for a connection.
func (r *Region) SAMLMetadataURL(id ConnectionID) string { return r.SAMLEntityID(id) + "/metadata" }

// SAMLCertificateURL returns the URL of our newest certificate for a connection.
func (r *Region) SAMLCertificateURL(id ConnectionID) string {
	return r.SAMLEntityID(id) + "/certificate.pem"
}
