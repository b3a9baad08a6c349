package directory

import (
	"cmp"
	"slices"
)

// Application is one of the SaaS company's own applications. It is an OpenID Connect client of the region.
type Application struct {
	ID ApplicationID // the OAuth client_id
	ApplicationFields
	SecretHash   Hash // hash of the client secret; zero for a public client, which relies on PKCE alone
	PreviousHash Hash // hash of the previous secret during a rotation; zero otherwise
	Authors      Authors
	Created      Time
	Modified     Time
	Version      uint64
}

// ApplicationFields holds the configurable fields of an application. The fields and their order must match
// api.ApplicationFields.
type ApplicationFields struct {
	Name           string
	RedirectURIs   []string // allowed redirect_uri values; see IsRegisteredURI for how they are matched
	LogoutURIs     []string // post_logout_redirect_uris (OpenID Connect RP-Initiated Logout §3), matched like RedirectURIs
	BackChannelURI string   // optional URL that is notified when a session ends (Back-Channel Logout §2.2)
	// optional URL that starts a sign-in to the application (initiate_login_uri, OpenID Connect Core §4)
	InitiateURI   string
	Default       bool     // users are sent to this application if they sign in without choosing one
	Description   string   // displayed below the name in a user's list of applications
	Algorithm     string   // signing algorithm for ID and logout tokens: AlgorithmRSA, or empty for AlgorithmEC
	RefreshTokens bool     // whether the application receives refresh tokens
	Attributes    []string // user attributes that the application receives in addition to the standard claims
	PKCEOptional  bool     // whether authorization requests may omit PKCE; see RequiresPKCE
	GroupsClaim   bool     // whether the application receives the groups claim
	OmitTeams     bool     // whether ID tokens omit the teams claim
	// whether users must confirm each sign-in, because another program could pose as the application (RFC 8252 §8.6)
	RequireConfirmation bool
	// IDs of the organizations whose users can use the application; empty means all. The ID of a deleted organization
	// stays in the list, because removing the last ID would admit everyone.
	Organizations []string
	BindAPIs      bool // whether codes and refresh tokens work only for the APIs that the sign-in named

	AgentGrants          bool     // whether redeeming a code opens an AgentGrant, which outlives the browser session
	AgentIdleSeconds     int64    // 0 means DefaultAgentIdle
	AgentLifetimeSeconds int64    // 0 means DefaultAgentLifetime
	ClientDocuments      []string // URLs and patterns of the client ID metadata documents that act as this application
	IdentityAssertions   bool     // whether the application can present identity assertions
	KeepGrantsOnReuse    bool     // see ToleratesReuse
}

// Signing algorithms that an application can use (RFC 7518 §3.1).
const (
	AlgorithmEC  = "ES256"
	AlgorithmRSA = "RS256"
)

const (
	// MaxApplications is the maximum number of applications in a region.
	MaxApplications = 200
	// MaxDescription is the maximum length in bytes of an application or role description.
	MaxDescription = 300

	maxApplicationOrganizations = 1000
)

// IsPublic reports whether the application is a public client, which has no secret.
func (a *Application) IsPublic() bool { return a.SecretHash == Hash{} }

// RequiresPKCE reports whether every authorization request must use PKCE. A public client has no other way to prove that
// a code is its own (RFC 9700 §2.1.1).
func (a *Application) RequiresPKCE() bool { return a.IsPublic() || !a.PKCEOptional }

// AllowsOrganization reports whether the organization's users can use the application.
func (a *Application) AllowsOrganization(id OrganizationID) bool {
	return len(a.Organizations) == 0 || slices.Contains(a.Organizations, string(id))
}

// IsRotating reports whether the previous secret is still valid alongside the current one.
func (a *Application) IsRotating() bool { return a.PreviousHash != Hash{} }

// SigningKeyUse returns the kind of key that is used to sign the application's tokens.
func (a *Application) SigningKeyUse() KeyUse { return keyUseForAlgorithm(a.Algorithm) }

func keyUseForAlgorithm(algorithm string) KeyUse {
	if algorithm == AlgorithmRSA {
		return KeyIDTokenRSA
	}
	return KeyIDToken
}

// Validate validates the application's configurable fields, and reports all of their errors.
func (a *Application) Validate() error {
	errs := append(a.checkForLedger(),
		validateRedirectURIs("redirect_uris", a.RedirectURIs, a.validateAppRedirect),
		validateRedirectURIs("post_logout_redirect_uris", a.LogoutURIs, a.validateAppRedirect))
	if a.BackChannelURI != "" {
		errs = append(errs, validateProductURL("backchannel_logout_uri", a.BackChannelURI))
	}
	if a.InitiateURI != "" {
		errs = append(errs, validateProductURL("initiate_login_uri", a.InitiateURI))
	}
	if a.PKCEOptional && a.IsPublic() {
		errs = append(errs, Errorf(KindInvalid, "pkce_optional", "PKCE can be optional only for an application that has a client secret"))
	}
	if a.Default && a.InitiateURI == "" {
		errs = append(errs, Errorf(KindInvalid, "initiate_login_uri", "the default application must have an initiate_login_uri"))
	}
	return JoinErrors(append(errs, a.validateDocumentPatterns())...)
}

// ValidateForLedger runs only the deterministic checks from Validate, and returns the first error. It does not parse URLs,
// because URL parsing differs between Go releases.
func (a *Application) ValidateForLedger() error { return cmp.Or(a.checkForLedger()...) }

// checkForLedger returns the results of the deterministic checks. Their order is part of the ledger's behavior.
func (a *Application) checkForLedger() (errs []error) {
	if a.Name == "" || len(a.Name) > maxNameLength {
		errs = append(errs, Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength))
	}
	if len(a.Description) > MaxDescription {
		errs = append(errs, Errorf(KindInvalid, "description", "%s must be at most %d characters", "description", MaxDescription))
	}
	if a.Algorithm != "" && a.Algorithm != AlgorithmRSA {
		errs = append(errs, Errorf(KindInvalid, "id_token_signed_response_alg", "the algorithm must be %s or %s", AlgorithmEC, AlgorithmRSA))
	}
	if len(a.Organizations) > maxApplicationOrganizations {
		errs = append(errs, Errorf(KindTooLarge, "organizations", "an application can be limited to at most %d organizations",
			maxApplicationOrganizations))
	}
	errs = append(errs, a.checkAgentFields()...)
	if len(a.RedirectURIs) == 0 && len(a.ClientDocuments) == 0 {
		errs = append(errs, Errorf(KindInvalid, "redirect_uris", "an application must have at least one redirect URI"))
	}
	return append(errs,
		validateRedirectLimits("redirect_uris", a.RedirectURIs...),
		validateRedirectLimits("post_logout_redirect_uris", a.LogoutURIs...),
		validateRedirectLimits("initiate_login_uri", a.InitiateURI),
		validateRedirectLimits("backchannel_logout_uri", a.BackChannelURI))
}

func validateRedirectLimits(field string, uris ...string) error {
	if len(uris) > MaxRedirectURIs {
		return Errorf(KindTooLarge, field, "at most %d URIs are allowed", MaxRedirectURIs)
	}
	for _, uri := range uris {
		if len(uri) > maxRedirectLength {
			return Errorf(KindInvalid, field, "the value must be at most %d characters", maxRedirectLength)
		}
	}
	return nil
}

// Receivers returns the URLs that get the application's tokens and its users' data.
func (a *Application) Receivers() []string {
	return slices.DeleteFunc(slices.Concat(a.RedirectURIs, a.ClientDocuments, []string{a.BackChannelURI}), func(url string) bool { return url == "" })
}
