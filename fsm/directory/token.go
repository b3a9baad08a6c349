package directory

// TokenKind is the type of a SCIM token. The values are stored and must not be renumbered.
type TokenKind uint8

const (
	// TokenBearer is a static token that an owner copies into the IdP's configuration.
	TokenBearer TokenKind = 0
	// TokenAccess is an OAuth 2.0 access token (RFC 6749 §1.4).
	TokenAccess TokenKind = 1
	// TokenRefresh is an OAuth 2.0 refresh token, which can only be exchanged for access tokens (RFC 6749 §1.5).
	TokenRefresh TokenKind = 2
)

// Valid reports whether k is a known kind.
func (k TokenKind) Valid() bool { return k <= TokenRefresh }

// Limit returns the maximum number of tokens of this kind: per organization for bearer tokens, and per client for OAuth
// tokens.
func (k TokenKind) Limit() int {
	if k == TokenBearer {
		return MaxTokens
	}
	return MaxSCIMClientTokens
}

const (
	// MaxTokens is the maximum number of bearer tokens per organization. At the limit, new tokens are rejected.
	MaxTokens = 100
	// MaxSCIMClientTokens is the maximum number of tokens of each kind per OAuth 2.0 client. At the limit, a new token
	// replaces the oldest.
	MaxSCIMClientTokens = 20
)

// Token is a token that an organization's IdP uses for SCIM (RFC 6750). The ledger stores only the token's hash.
type Token struct {
	ID           TokenID
	Organization OrganizationID
	Hash         Hash
	Kind         TokenKind
	Client       SCIMClientID // client that holds an access or refresh token; empty for a bearer token
	Name         string
	Hint         string // last four characters of the token, to help owners identify it
	Created      Time
	Author              // who was shown a bearer token
	Expires      Time   // 0 means never
	LastUsed     Time   // 0 if never used; may be out of date, because it is updated in batches
	LastIP       string // IP address that the token was last used from
	Days         uint32 // see SyncContact.Days; counted only for a bearer token
}

// Contact summarizes the requests with a bearer token.
func (t *Token) Contact() SyncContact { return SyncContact{LastRequest: t.LastUsed, Days: t.Days} }

// Expired reports whether the token has expired as of the given time.
func (t *Token) Expired(now Time) bool { return t.Expires != 0 && now >= t.Expires }

// CanAuthenticate reports whether the token can authenticate SCIM requests at the given time.
func (t *Token) CanAuthenticate(now Time) bool { return t.Kind != TokenRefresh && !t.Expired(now) }

// LabelToken returns a token's name with its last characters, if those are known. A token and its replacement often share a name.
func LabelToken(name, hint string) string {
	if hint == "" {
		return name
	}
	return name + " (…" + hint + ")"
}

// ValidateTokenName checks that name is 1 to 200 bytes long.
func ValidateTokenName(name string) error {
	if name == "" || len(name) > maxNameLength {
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	}
	return nil
}
