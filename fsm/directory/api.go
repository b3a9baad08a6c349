package directory

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// API is one of the SaaS company's own APIs. It is an OAuth 2.0 resource server that accepts the region's access tokens.
type API struct {
	ID         APIID
	Identifier string // the resource parameter (RFC 8707) and the audience of tokens; unique in the region
	APIFields
	SecretHash   Hash // hash of the secret with which the API introspects tokens
	PreviousHash Hash // hash of the previous secret during a rotation; zero otherwise
	Authors      Authors
	Created      Time
	Modified     Time
	Version      uint64
}

// APIFields holds the configurable fields of an API.
type APIFields struct {
	Name          string
	Scopes        []string
	Applications  []ApplicationID // applications that may call the API
	DefaultFor    []ApplicationID // applications whose tokens are for this API unless they request another one
	MachineScopes []string        // scopes that organizations may grant to their machine clients
	Lifetime      Time            // lifetime of access tokens; 0 selects the default
	Algorithm     string          // signing algorithm for access tokens: AlgorithmRSA, or empty for AlgorithmEC
	DefaultScopes []string        // see DefaultScopesFor
	// AssertionLifetime is the lifetime of the opaque tokens that identity assertions get. If it is 0, they get JWTs.
	AssertionLifetime Time
}

const (
	// MaxAPIs is the maximum number of APIs in a region.
	MaxAPIs = 100
	// MaxScopeBytes limits the API scopes of one token, joined by spaces, so that the token fits in a header.
	MaxScopeBytes = 1000

	maxScopes           = 100
	maxScopeLength      = 100
	maxIdentifierLength = 300

	defaultAccessTokenLifetime = hour / 30
	minAccessTokenLifetime     = hour / 120
	maxAccessTokenLifetime     = hour
	maxAssertionTokenLifetime  = day
)

var (
	// identifierPattern matches an absolute URI of printable ASCII without a fragment (RFC 8707 §2). A client ID never
	// matches, so the audience of an access token is never that of an ID token.
	identifierPattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*:[!$-~]+$`)
	scopePattern      = regexp.MustCompile(`^[A-Za-z0-9:._/-]+$`)

	// reservedScopes lists the scopes that OpenID Connect defines, and one that clients send to request the groups claim.
	reservedScopes = []string{"openid", "profile", "email", "phone", "address", "offline_access", "groups"}
)

// TokenLifetime returns the lifetime of the API's access tokens.
func (a *API) TokenLifetime() Time { return cmp.Or(a.Lifetime, defaultAccessTokenLifetime) }

// SigningKeyUse returns the kind of key that is used to sign the API's access tokens.
func (a *API) SigningKeyUse() KeyUse { return keyUseForAlgorithm(a.Algorithm) }

// IsRotating reports whether the previous secret is still valid alongside the current one.
func (a *API) IsRotating() bool { return a.PreviousHash != Hash{} }

// AllowsApplication reports whether the application may call the API.
func (a *API) AllowsApplication(id ApplicationID) bool { return slices.Contains(a.Applications, id) }

// HasSameSettings reports whether two versions of an API have the same fields and secrets.
func (a *API) HasSameSettings(b *API) bool {
	return a.Name == b.Name && a.SecretHash == b.SecretHash && a.PreviousHash == b.PreviousHash && a.Algorithm == b.Algorithm &&
		a.TokenLifetime() == b.TokenLifetime() && a.AssertionLifetime == b.AssertionLifetime &&
		slices.Equal(a.Scopes, b.Scopes) && slices.Equal(a.DefaultScopes, b.DefaultScopes) && slices.Equal(a.MachineScopes, b.MachineScopes) &&
		slices.Equal(a.Applications, b.Applications) && slices.Equal(a.DefaultFor, b.DefaultFor)
}

// DefaultScopesFor returns the default scopes if the requested ones include none of the API's, and otherwise nil.
func (a *API) DefaultScopesFor(requested []string) []string {
	if slices.ContainsFunc(a.Scopes, func(scope string) bool { return slices.Contains(requested, scope) }) {
		return nil
	}
	return a.DefaultScopes
}

// Validate runs the checks that do not depend on other records.
func (a *API) Validate() error {
	switch {
	case a.Name == "" || len(a.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	case len(a.Identifier) > maxIdentifierLength || !identifierPattern.MatchString(a.Identifier):
		return Errorf(KindInvalid, "identifier",
			"the identifier must be an absolute URI such as https://api.example.com, with no fragment and at most %d ASCII characters",
			maxIdentifierLength)
	case a.Algorithm != "" && a.Algorithm != AlgorithmRSA:
		return Errorf(KindInvalid, "signing_alg", "the algorithm must be %s or %s", AlgorithmEC, AlgorithmRSA)
	case a.TokenLifetime() < minAccessTokenLifetime || a.TokenLifetime() > maxAccessTokenLifetime:
		return Errorf(KindInvalid, "token_lifetime", "the token lifetime must be between 30 seconds and one hour")
	case a.AssertionLifetime != 0 && (a.AssertionLifetime < minAccessTokenLifetime || a.AssertionLifetime > maxAssertionTokenLifetime):
		return Errorf(KindInvalid, "assertion_token_lifetime", "the token lifetime must be between 30 seconds and 24 hours")
	case !ScopesFitInToken(a.DefaultScopes):
		return Errorf(KindInvalid, "default_scopes", "the default scopes must be at most %d characters in total", MaxScopeBytes)
	case len(a.Scopes) > maxScopes:
		return Errorf(KindTooLarge, "scopes", "an API can have at most %d scopes", maxScopes)
	}
	for _, scope := range a.Scopes {
		switch {
		case len(scope) > maxScopeLength || !scopePattern.MatchString(scope):
			return Errorf(KindInvalid, "scopes",
				"a scope must be 1 to %d characters long, and can contain only letters, digits and : . _ / -", maxScopeLength)
		case IsReservedScope(scope):
			return Errorf(KindInvalid, "scopes", "scope %q is reserved for OpenID Connect", scope)
		}
	}
	return cmp.Or(
		validateUnique("scopes", a.Scopes),
		validateUnique("applications", a.Applications),
		validateSubset("machine_scopes", a.MachineScopes, "scopes", a.Scopes),
		validateSubset("default_scopes", a.DefaultScopes, "scopes", a.Scopes),
		validateSubset("default_for", a.DefaultFor, "applications", a.Applications),
	)
}

// validateUnique returns an error if a list contains a value twice.
func validateUnique[T ~string](field string, values []T) error {
	seen := make(map[T]bool, len(values))
	for _, value := range values {
		if seen[value] {
			return Errorf(KindInvalid, field, "%q is listed twice", string(value))
		}
		seen[value] = true
	}
	return nil
}

// validateSubset returns an error unless the values are unique and also occur in the list of another field.
func validateSubset[T ~string](field string, values []T, otherField string, others []T) error {
	for _, value := range values {
		if !slices.Contains(others, value) {
			return Errorf(KindInvalid, field, "%q must also be listed in %s", string(value), otherField)
		}
	}
	return validateUnique(field, values)
}

// IsReservedScope reports whether a scope belongs to OpenID Connect, so that no API can define it.
func IsReservedScope(scope string) bool { return slices.Contains(reservedScopes, scope) }

// ScopesFitInToken reports whether one token can hold the given API scopes.
func ScopesFitInToken(scopes []string) bool { return len(strings.Join(scopes, " ")) <= MaxScopeBytes }

// IntersectScopes returns the scopes that are also in the allowed list.
func IntersectScopes(scopes, allowed []string) []string {
	return slices.DeleteFunc(slices.Clone(scopes), func(scope string) bool { return !slices.Contains(allowed, scope) })
}
