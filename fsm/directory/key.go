package directory

import "slices"

// KeyKind says who has a key. Numbers are append-only.
type KeyKind uint8

const (
	// KeyAPI is sent by a program with each request.
	KeyAPI KeyKind = 0
	// KeySetupLink is in a link for somebody without an account, who sets up the organization's identity provider: a set-up link.
	KeySetupLink KeyKind = 1
	// KeyConsoleLink is in a link that opens the console once, with the rights of the person who made the link.
	KeyConsoleLink KeyKind = 2
)

const (
	// MaxKeys bounds the keys of each kind that an organization has, and those of the region itself.
	MaxKeys = 100
	// MaxKeyLifetime is how far away the end of a key may be: five years.
	MaxKeyLifetime Time = 5 * 366 * 24 * 3600 * 1_000_000

	maxKeyPermissions   = 50
	maxPermissionLength = 64
	maxKeyOrganizations = 100
	maxReturnURL        = 2048
)

// Prefixes of the actors that are keys and people. The id follows.
const (
	ActorKeyPrefix  = "key:"
	ActorUserPrefix = "user:"
)

// Key opens the API, or the console in a browser, for callers that are not users of the directory. The ledger has a hash, never the key.
type Key struct {
	ID           KeyID
	Organization OrganizationID // that it belongs to; "": the region
	Hash         Hash
	Kind         KeyKind
	KeyFields
	Actor    string // who made it, as the ledger calls them
	Created  Time
	Opened   Time   // of a link: when it opened a browser first; 0: not yet
	LastUsed Time   // 0: never; up to a while behind, because uses are written in batches
	LastIP   string // from where it was used last
}

// KeyFields is what is chosen about a key.
type KeyFields struct {
	Name          string
	Hint          string           // its last four characters, so that people can tell keys apart
	Rights        []string         // as of the console; none: all that its maker may, of a browser's only
	Organizations []OrganizationID // of a region's key: those that it is limited to; none: all
	ReturnURL     string           // of a set-up link: where it leads in the end; "": nowhere
	Expires       Time
	Attributes    []string // of people, which it gets

	// Creators are the actors that the key descends from: first a person or the operator, last its own creator. It is empty below level 10.
	Creators []string
	// SeparateOwners is false for keys that were created below level 10. Their right people:write includes owners:write.
	SeparateOwners bool
}

// EffectivePermissions returns the key's rights, including those that it has because of its age.
func (k *Key) EffectivePermissions() []string {
	if k.SeparateOwners || !slices.Contains(k.Rights, "people:write") || slices.Contains(k.Rights, "owners:write") {
		return k.Rights
	}
	return append(slices.Clip(k.Rights), "owners:write")
}

// Expired reports whether the key is past its life at now.
func (k *Key) Expired(now Time) bool { return now >= k.Expires }

// Validate checks what was chosen about a key that is made now.
func (k *Key) Validate(now Time) error {
	switch {
	case k.Kind > KeyConsoleLink:
		return Errorf(KindInvalid, "kind", "there is no key of kind %d", k.Kind)
	case k.Name == "" || len(k.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must have 1 to %d characters", "name", maxNameLength)
	case len(k.Rights) == 0 && k.Kind != KeyConsoleLink, len(k.Rights) > maxKeyPermissions:
		return Errorf(KindInvalid, "rights", "choose 1 to %d rights for the key", maxKeyPermissions)
	case len(k.Organizations) > maxKeyOrganizations || k.Organization != "" && len(k.Organizations) > 0:
		return Errorf(KindInvalid, "organizations", "a key of the region may be limited to at most %d organizations", maxKeyOrganizations)
	case len(k.ReturnURL) > maxReturnURL:
		return Errorf(KindInvalid, "return_url", "%s must have at most %d characters", "return_url", maxReturnURL)
	case k.Expires <= now:
		return Errorf(KindInvalid, "expires_at", "%s must be in the future", "expires_at")
	case k.Expires > now+MaxKeyLifetime:
		return Errorf(KindInvalid, "expires_at", "%s must be within five years", "expires_at")
	}
	for _, permission := range k.Rights {
		if permission == "" || len(permission) > maxPermissionLength {
			return Errorf(KindInvalid, "rights", "a right has 1 to %d characters", maxPermissionLength)
		}
	}
	return nil
}

// ValidateReturnURL wants what a redirect URI has to be. The ledger does not repeat it: toolchains read web addresses differently.
func ValidateReturnURL(uri string) error { return validateRedirect("return_url", uri) }
