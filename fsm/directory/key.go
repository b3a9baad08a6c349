package directory

import "slices"

// KeyKind distinguishes API keys from the keys in setup links and console links. The values are stored and must not be
// renumbered.
type KeyKind uint8

const (
	// KeyAPI is an API key, which a program sends with each request.
	KeyAPI KeyKind = 0
	// KeySetupLink is the key in a setup link. With this link, an outside administrator can configure the
	// organization's identity provider without having an account.
	KeySetupLink KeyKind = 1
	// KeyConsoleLink is the key in a single-use link that opens the operator's console. See Key.IsNamedLink.
	KeyConsoleLink KeyKind = 2
)

const (
	// MaxKeys is the maximum number of keys of each kind per organization. The same limit applies to region-level keys,
	// and separately to named console links, which must not keep the operator out of the console.
	MaxKeys = 100
	// MaxKeyLifetime is the maximum lifetime of a key, five years.
	MaxKeyLifetime Time = 5 * 366 * 24 * 3600 * 1_000_000

	// KeyGracePeriod is how long an API key keeps working if its holder had already left at the upgrade to v0.43.
	KeyGracePeriod = 30 * day

	maxKeyPermissions   = 50
	maxPermissionLength = 64
	maxKeyOrganizations = 100
	maxReturnURL        = 2048
)

// KeyStatus says whether the holder of an unexpired key still has access. The values are stored and must not be renumbered.
type KeyStatus uint8

const (
	// KeyActive means that the key's holder is the operator or an active owner.
	KeyActive KeyStatus = 0
	// KeyStopping means that the key works until Key.GraceEnds, but creates no credentials, links or owners.
	KeyStopping KeyStatus = 1
	// KeyStopped means that the key is refused until its holder can act as an owner again, or until it is adopted.
	KeyStopped KeyStatus = 2
)

// String returns the status as the API shows it.
func (s KeyStatus) String() string { return [...]string{"active", "stopping", "stopped"}[s] }

// Key is a credential that gives access to the API or the console without a user account. The ledger stores only a hash
// of the secret.
type Key struct {
	ID           KeyID
	Organization OrganizationID // empty for a region-level key
	Hash         Hash
	Kind         KeyKind
	KeyFields
	Actor    string // actor who created the key
	Created  Time
	Opened   Time   // when the link was first opened; 0 for API keys and unopened links
	LastUsed Time   // 0 if never used; may be out of date, because it is updated in batches
	LastIP   string // IP address that the key was last used from

	GraceEnds Time      // 0 unless the key has a KeyGracePeriod
	Announced KeyStatus // the status that the owners were last told of

	// SharesName means that audit rows get the key's name. It is set for the region's keys from v0.43 on, because older names were
	// chosen when no organization could read them.
	SharesName bool
	// IsSpent means that directory sync has got a credential since this setup link was created.
	IsSpent bool
}

// KeyFields holds the fields that are set when a key is created.
type KeyFields struct {
	Name string
	Hint string // last four characters of the key, to help users identify it
	// Rights lists the key's permissions. Only a console link can have an empty list, which gives the link its
	// creator's permissions.
	Rights        []string
	Organizations []OrganizationID // organizations that a region-level key is restricted to; empty means all
	ReturnURL     string           // where a setup link redirects when setup is complete; optional
	Expires       Time
	Attributes    []string // user attributes that the key can read

	// Creators lists the actors that directly or indirectly created the key. There can be several, because one key can
	// create another. The list starts with the key's holder, who is a user or the operator, and ends with its direct
	// creator. An adoption leaves only the adopter. The list is empty until the upgrade to v0.19.
	Creators []string
	// SeparateOwners means that the owners:write permission must be granted explicitly. It is false for keys created
	// before v0.19, for which people:write implies owners:write.
	SeparateOwners bool
	// TeamsWithoutOwners is the same for teams:write, which implies owners:write for keys created before v0.44.
	TeamsWithoutOwners bool
	// SessionEnds is when the session of a named console link ends. It is 0 for all other keys.
	SessionEnds Time
}

// IsNamedLink reports whether the key is a console link with its own actor and limits. Other console links act as the operator.
func (k *Key) IsNamedLink() bool { return k.Kind == KeyConsoleLink && k.SessionEnds != 0 }

// EffectivePermissions returns the key's permissions, including owners:write if an older release has implied it.
func (k *Key) EffectivePermissions() []string {
	has := func(permission string) bool { return slices.Contains(k.Rights, permission) }
	if isImplied := !k.SeparateOwners && has("people:write") || !k.TeamsWithoutOwners && has("teams:write"); !isImplied || has("owners:write") {
		return k.Rights
	}
	return append(slices.Clip(k.Rights), "owners:write")
}

// Expired reports whether the key has expired as of the given time.
func (k *Key) Expired(now Time) bool { return now >= k.Expires }

// Validate validates a key that is being created at the given time.
func (k *Key) Validate(now Time) error {
	switch {
	case k.Kind > KeyConsoleLink:
		return Errorf(KindInvalid, "kind", "unknown key kind %d", k.Kind)
	case k.Name == "" || len(k.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	case len(k.Rights) == 0 && k.Kind != KeyConsoleLink, len(k.Rights) > maxKeyPermissions:
		return Errorf(KindInvalid, "rights", "an API key must have 1 to %d permissions", maxKeyPermissions)
	case len(k.Organizations) > maxKeyOrganizations || k.Organization != "" && len(k.Organizations) > 0:
		return Errorf(KindInvalid, "organizations", "a region-level API key can be restricted to at most %d organizations",
			maxKeyOrganizations)
	case len(k.ReturnURL) > maxReturnURL:
		return Errorf(KindInvalid, "return_url", "%s must be at most %d characters", "return_url", maxReturnURL)
	case k.Expires <= now:
		return Errorf(KindInvalid, "expires_at", "%s must be in the future", "expires_at")
	case k.Expires > now+MaxKeyLifetime:
		return Errorf(KindInvalid, "expires_at", "%s must be at most five years in the future", "expires_at")
	}
	for _, permission := range k.Rights {
		if permission == "" || len(permission) > maxPermissionLength {
			return Errorf(KindInvalid, "rights", "a permission name must be 1 to %d characters long", maxPermissionLength)
		}
	}
	return nil
}

// ValidateReturnURL applies the rules for redirect URIs to a return URL. The ledger does not call it, because URL
// parsing differs between Go releases.
func ValidateReturnURL(uri string) error { return validateProductURL("return_url", uri) }
