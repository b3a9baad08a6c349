package directory

import (
	"net/url"
	"slices"

	"domicile/internal/loopback"
)

const (
	// MaxSCIMClients is the maximum number of OAuth 2.0 clients per organization.
	MaxSCIMClients = 20
	// MaxRedirectURIs is the maximum number of redirect URIs per client.
	MaxRedirectURIs = 10

	maxRedirectLength = 2000
)

// SCIMClient is an OAuth 2.0 client (RFC 6749 §2). An organization's IdP uses the client to obtain tokens for the SCIM
// endpoint.
type SCIMClient struct {
	ID           SCIMClientID // unique in the region
	Organization OrganizationID
	Name         string
	SecretHash   Hash     // hash of the client secret
	RedirectURIs []string // compared exactly; if empty, only the client credentials grant is available
	Created      Time
	Version      uint64
	Author       // who was shown the newest secret

	SecretExpires  Time       // 0 if the secret never expires
	Reminded       Time       // time of the last reminder about the expiry of either secret
	Previous       SCIMSecret // the secret that a rotation in progress replaces
	PreviousAuthor Author     // who was shown that secret

	LastUsed Time   // the last SCIM request with one of its access tokens; it outlives them
	Days     uint32 // see SyncContact.Days
}

// Contact summarizes the requests with the client's access tokens.
func (scimclient *SCIMClient) Contact() SyncContact {
	return SyncContact{LastRequest: scimclient.LastUsed, Days: scimclient.Days}
}

// SCIMSecret is a secret of a SCIMClient. The zero value stands for none.
type SCIMSecret struct {
	Hash    Hash
	Expires Time // 0 if it never expires
}

// IsValid reports whether the secret exists and has not expired.
func (s SCIMSecret) IsValid(now Time) bool {
	return s.Hash != Hash{} && (s.Expires == 0 || now < s.Expires)
}

// Secret returns the client's newest secret.
func (scimclient *SCIMClient) Secret() SCIMSecret {
	return SCIMSecret{scimclient.SecretHash, scimclient.SecretExpires}
}

// Secrets returns the client's secrets, including expired ones.
func (scimclient *SCIMClient) Secrets() []SCIMSecret {
	if scimclient.Previous.Hash == (Hash{}) {
		return []SCIMSecret{scimclient.Secret()}
	}
	return []SCIMSecret{scimclient.Secret(), scimclient.Previous}
}

// WithSecret returns the client after a rotation to the given secret. The oldest valid secret becomes the previous one.
func (scimclient *SCIMClient) WithSecret(secret SCIMSecret, now Time) *SCIMClient {
	next := *scimclient
	next.SecretHash, next.SecretExpires, next.Previous = secret.Hash, secret.Expires, SCIMSecret{}
	for _, old := range scimclient.Secrets() {
		if old.IsValid(now) {
			next.Previous = old
		}
	}
	if next.Previous == scimclient.Secret() {
		next.PreviousAuthor = scimclient.Author
	}
	return &next
}

// NextExpiry returns when the first of the valid secrets expires, or 0 if none does. The IdP may be using either secret.
func (scimclient *SCIMClient) NextExpiry(now Time) (first Time) {
	for _, secret := range scimclient.Secrets() {
		if secret.Expires > now && (first == 0 || secret.Expires < first) {
			first = secret.Expires
		}
	}
	return first
}

// IsReminderDue reports whether a reminder about NextExpiry has become due since the last reminder.
func (scimclient *SCIMClient) IsReminderDue(now Time) bool {
	expires := scimclient.NextExpiry(now)
	return countDueReminders(expires, now) > countDueReminders(expires, scimclient.Reminded)
}

// Validate checks the client's name and redirect URIs.
func (scimclient *SCIMClient) Validate() error {
	if scimclient.Name == "" || len(scimclient.Name) > maxNameLength {
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	}
	return validateRedirectURIs("redirect_uris", scimclient.RedirectURIs, validateRedirectURI)
}

// validateRedirectURIs checks a list of redirect URIs. The list must have at most MaxRedirectURIs entries and no
// duplicates, and each entry must pass the given validation function.
func validateRedirectURIs(field string, uris []string, validate func(field, uri string) error) error {
	if len(uris) > MaxRedirectURIs {
		return Errorf(KindTooLarge, field, "at most %d URIs are allowed", MaxRedirectURIs)
	}
	var errs []error
	for i, uri := range uris {
		if slices.Contains(uris[:i], uri) {
			errs = append(errs, Errorf(KindInvalid, field, "%q is listed twice", uri))
		} else {
			errs = append(errs, validate(field, uri))
		}
	}
	return JoinErrors(errs...)
}

// HasRedirectURI reports whether uri exactly matches one of the client's redirect URIs (RFC 9700 §2.1).
func (scimclient *SCIMClient) HasRedirectURI(uri string) bool {
	return slices.Contains(scimclient.RedirectURIs, uri)
}

// validateRedirectURI checks that uri is absolute and has no user info or fragment (RFC 6749 §3.1.2). It must use https,
// or http on a loopback address (RFC 8252 §7.3).
func validateRedirectURI(field, uri string) error { return validateWebURL(field, uri, loopback.IsHost) }

// validateProductURL is like validateRedirectURI, but also allows http for the subdomains of localhost (RFC 6761 §6.3). A product
// needs such a name to share a site with the sign-in page of the development mode.
func validateProductURL(field, uri string) error {
	return validateWebURL(field, uri, loopback.IsBrowserHost)
}

func validateWebURL(field, uri string, allowsHTTP func(host string) bool) error {
	parsed, err := url.Parse(uri)
	if err != nil || len(uri) > maxRedirectLength || parsed.Hostname() == "" {
		return Errorf(KindInvalid, field, "a redirect URI must be an absolute https URL of at most %d characters",
			maxRedirectLength)
	}
	if parsed.User != nil || parsed.Fragment != "" || uri[len(uri)-1] == '#' {
		return Errorf(KindInvalid, field, "redirect URI %q must not contain a user name or fragment", uri)
	}
	if parsed.Scheme != "https" && (parsed.Scheme != "http" || !allowsHTTP(parsed.Hostname())) {
		return Errorf(KindInvalid, field, "redirect URI %q must use https, or http on a loopback address", uri)
	}
	return nil
}
