package directory

// Application is one of the SaaS company's own applications in a region: an OpenID Connect client of ours.
type Application struct {
	ID ApplicationID // its client_id
	ApplicationFields
	SecretHash   Hash // of the client secret that we issued; zero: a public client, which has PKCE alone
	PreviousHash Hash // of the secret before, until its rotation is finished; zero: none
	Created      Time
	Modified     Time
	Version      uint64
}

// ApplicationFields is what is chosen about an application. They are those of api.ApplicationFields, in the same order.
type ApplicationFields struct {
	Name           string
	RedirectURIs   []string // see Registered
	LogoutURIs     []string // post_logout_redirect_uris (OpenID Connect RP-Initiated Logout §3), likewise
	BackChannelURI string   // where it is told that a session ended (Back-Channel Logout §2.2); empty: nowhere
	InitiateURI    string   // where signing in to it begins (initiate_login_uri, OpenID Connect Core §4); empty: nowhere in particular
	Default        bool     // people who signed in for nothing in particular go there
	Description    string   // what people read below its name where their applications are listed
	Algorithm      string   // of its ID tokens and logout tokens: AlgorithmRSA; empty: AlgorithmEC
	RefreshTokens  bool     // it gets them
	Attributes     []string // of people, that it gets beside the standard claims
}

// The algorithms that applications choose from (RFC 7518 §3.1).
const (
	AlgorithmEC  = "ES256"
	AlgorithmRSA = "RS256"
)

const (
	// MaxApplications bounds the applications of a region.
	MaxApplications = 200
	// MaxDescription bounds what people read about an application, in bytes.
	MaxDescription = 300
)

// IsPublic reports whether the application has no secret.
func (a *Application) IsPublic() bool { return a.SecretHash == Hash{} }

// IsRotating reports whether the secret before is still good beside the present one.
func (a *Application) IsRotating() bool { return a.PreviousHash != Hash{} }

// KeyUse returns the use of the keys that sign for the application.
func (a *Application) KeyUse() KeyUse {
	if a.Algorithm == AlgorithmRSA {
		return KeyIDTokenRSA
	}
	return KeyIDToken
}

// Validate checks the fields that a person chose.
func (a *Application) Validate() error {
	if err := a.ValidateForLedger(); err != nil {
		return err
	}
	if err := validateRedirects("redirect_uris", a.RedirectURIs, a.validateAppRedirect); err != nil {
		return err
	}
	if err := validateRedirects("post_logout_redirect_uris", a.LogoutURIs, a.validateAppRedirect); err != nil {
		return err
	}
	for _, entry := range []struct{ field, uri string }{
		{"backchannel_logout_uri", a.BackChannelURI}, {"initiate_login_uri", a.InitiateURI},
	} {
		if entry.uri == "" {
			continue
		}
		if err := validateRedirect(entry.field, entry.uri); err != nil {
			return err
		}
	}
	if a.Default && a.InitiateURI == "" {
		return Errorf(KindInvalid, "initiate_login_uri", "the default application needs an initiate_login_uri")
	}
	return nil
}

// ValidateForLedger is Validate as the ledger can repeat it: without reading web addresses, which toolchains do differently.
func (a *Application) ValidateForLedger() error {
	if a.Name == "" || len(a.Name) > maxNameLength {
		return Errorf(KindInvalid, "name", "%s must have 1 to %d characters", "name", maxNameLength)
	}
	if len(a.Description) > MaxDescription {
		return Errorf(KindInvalid, "description", "%s must have at most %d characters", "description", MaxDescription)
	}
	if a.Algorithm != "" && a.Algorithm != AlgorithmRSA {
		return Errorf(KindInvalid, "id_token_signed_response_alg", "the algorithm must be %s or %s", AlgorithmEC, AlgorithmRSA)
	}
	if len(a.RedirectURIs) == 0 {
		return Errorf(KindInvalid, "redirect_uris", "an application needs a redirect URI")
	}
	if err := validateRedirectLimits("redirect_uris", a.RedirectURIs...); err != nil {
		return err
	}
	if err := validateRedirectLimits("post_logout_redirect_uris", a.LogoutURIs...); err != nil {
		return err
	}
	if err := validateRedirectLimits("initiate_login_uri", a.InitiateURI); err != nil {
		return err
	}
	return validateRedirectLimits("backchannel_logout_uri", a.BackChannelURI)
}

func validateRedirectLimits(field string, uris ...string) error {
	if len(uris) > MaxRedirectURIs {
		return Errorf(KindTooLarge, field, "at most %d addresses", MaxRedirectURIs)
	}
	for _, uri := range uris {
		if len(uri) > maxRedirectLength {
			return Errorf(KindInvalid, field, "an address has at most %d characters", maxRedirectLength)
		}
	}
	return nil
}
