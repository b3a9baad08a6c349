package idp

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"net/url"
	"strings"
)

// Provider is a row. Names of menus and fields are in the provider's own words; notes are texts of the catalogue.
type Provider struct {
	ID   string `json:"id"`
	Name string `json:"name"`

	Hosts []string `json:"hosts"` // of its issuers; ".okta.com" is every host below okta.com
	Path  string   `json:"path"`  // that its issuers contain, where it may be installed at any host

	// Immutable names the claim with the provider's own id of the person, which SCIM's externalId may carry. The subject of some providers differs
	// from application to application.
	Immutable string `json:"immutable"`
	// Authoritative: an address about which the provider does not say whether it is verified counts as verified, because it comes from the
	// organization's own tenant.
	Authoritative bool `json:"authoritative"`
	// VerifiedClaim is asked where the provider does not send email_verified; empty: there is none.
	VerifiedClaim string `json:"verified_claim"`
	// DomainClaim names the organization's domain where every account in the world has the same issuer; else empty.
	DomainClaim string `json:"domain_claim"`
	// Certificate: private_key_jwt takes a certificate that was uploaded, instead of keys that the provider fetches.
	Certificate bool `json:"certificate"`
	// NoPromptLogin: the provider does not support prompt=login (OpenID Connect Core §3.1.2.1). It may respond to an unsupported prompt with
	// its own error page, and never redirect back.
	NoPromptLogin bool `json:"no_prompt_login"`
	// Failures classify its error descriptions by prefix.
	Failures map[string]Failure `json:"failures"`

	Checked string      `json:"checked"` // the day on which its labels were last compared with its documentation
	SignIn  SignInGuide `json:"sign_in"`
	Sync    SyncGuide   `json:"sync"`
}

// SignInGuide says how sign-in is set up there.
type SignInGuide struct {
	Open         string       `json:"open"` // where to click
	Enter        []GuideField `json:"enter"`
	Issuer       string       `json:"issuer"` // as an example
	Same         bool         `json:"same"`   // for all its customers
	AuthMethod   string       `json:"auth_method"`
	ClientID     string       `json:"client_id"` // where it is shown
	ClientSecret string       `json:"client_secret"`
	Notes        []string     `json:"notes"`
}

// GuideField is a field there, and which of our addresses goes into it.
type GuideField struct {
	Field string `json:"field"`
	Value string `json:"value"` // as of api.ConnectionSetup
}

// SyncGuide says how provisioning is set up there.
type SyncGuide struct {
	Open  string   `json:"open"`
	Base  string   `json:"base"` // what it calls the SCIM base URL
	Token string   `json:"token"`
	Notes []string `json:"notes"`
}

// Failure is what a provider's own error code means to us.
type Failure string

// The failures that are worth telling apart.
const (
	FailureUnknown       Failure = ""
	FailureNotAssigned   Failure = "not_assigned"   // the person is not assigned to our application there
	FailureAccount       Failure = "account"        // the person's account is blocked, or excluded by a policy of the organization
	FailureConsent       Failure = "consent"        // nobody at the organization has consented to the application
	FailureSecretExpired Failure = "secret_expired" // the client secret has expired
	FailureSecretWrong   Failure = "secret_wrong"   // the client secret is wrong
	FailureExpired       Failure = "expired"        // the login page was open for too long, or in two tabs; the next try finds the person signed in
)

//go:embed providers.json
var providersJSON []byte

// All has every provider. The last stands for those that are not known.
var All = func() (all []Provider) {
	decoder := json.NewDecoder(bytes.NewReader(providersJSON))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&all); err != nil {
		panic(err)
	}
	return all
}()

// Other reports whether it stands for all that are not known.
func (p *Provider) Other() bool { return p.ID == All[len(All)-1].ID }

// ByID finds a provider by its id, or the one for all others.
func ByID(id string) *Provider {
	return findProvider(func(p *Provider) bool { return p.ID == id })
}

// ByIssuer finds the provider of an issuer or authority, or the one for all others.
func ByIssuer(issuer string) *Provider {
	u, err := url.Parse(issuer)
	if err != nil {
		u = new(url.URL)
	}
	host := strings.ToLower(u.Hostname())
	return findProvider(func(p *Provider) bool { return p.matchesIssuer(host, u.Path) })
}

func findProvider(match func(*Provider) bool) *Provider {
	for i := range All {
		if match(&All[i]) {
			return &All[i]
		}
	}
	return &All[len(All)-1]
}

func (p *Provider) matchesIssuer(host, path string) bool {
	for _, known := range p.Hosts {
		if host == known || known[0] == '.' && strings.HasSuffix(host, known) {
			return true
		}
	}
	return p.Path != "" && strings.Contains(path, p.Path)
}

// DisplayName returns the name of an issuer's provider, or the issuer's host if the provider is unknown.
func DisplayName(issuer string) string {
	if p := ByIssuer(issuer); !p.Other() {
		return p.Name
	}
	if address, err := url.Parse(issuer); err == nil && address.Host != "" {
		return address.Host
	}
	return issuer
}

// ClassifyError classifies a provider's error description. The text is untrusted, so only its prefix is compared.
func (p *Provider) ClassifyError(description string) Failure {
	for _, known := range []map[string]Failure{p.Failures, All[len(All)-1].Failures} {
		for prefix, failure := range known { // any order: no prefix begins with another one
			if strings.HasPrefix(description, prefix) {
				return failure
			}
		}
	}
	return FailureUnknown
}
