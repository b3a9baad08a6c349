package directory

import (
	"cmp"
	"slices"
	"strings"
)

// Profile is how strictly the SCIM service of an organization reads its IdP (scim/schema.Dialect gives it meaning).
type Profile string

const (
	// ProfileInterop tolerates what the common IdPs are known to send. It is the default.
	ProfileInterop Profile = "interop"
	// ProfileStrict is the RFCs without quirks.
	ProfileStrict Profile = "strict"
	// ProfileEntra is interop for a connection that is known to be Microsoft Entra ID.
	ProfileEntra Profile = "entra"
)

// Valid reports whether p is one of the profiles.
func (p Profile) Valid() bool {
	return p == ProfileInterop || p == ProfileStrict || p == ProfileEntra
}

// Organization is a customer of the SaaS product in one region.
type Organization struct {
	ID OrganizationID
	OrganizationFields
	RootMoves []RootEmailChange
	SCIMSince Time   // when SCIM came to its state; 0: before this was noted
	SCIMNote  string // what the operator said with that

	Created  Time
	Modified Time
	Version  uint64
}

// OrganizationFields is what a person chooses about an organization. Audit rows have the fields in this order, under the names in their
// tags. Released names and their order never change.
type OrganizationFields struct {
	Slug      string   `audit:"slug"`       // unique in the region, see ValidateSlug
	Name      string   `audit:"name"`       // for people
	Domains   []string `audit:"domains"`    // e-mail domains, lower case, each in one organization of the region
	RootEmail string   `audit:"root.email"` // folded address of the root user, may be empty
	Profile   Profile  `audit:"scim_profile"`

	SCIM         ProvisioningState `audit:"scim"`
	SCIMPaused   bool              `audit:"scim_paused"`    // the IdP is asked to come back later; what it provisioned stays as it is
	Principal    string            `audit:"scim_principal"` // what audit and sync log call the IdP's connection; empty: services choose a name
	DeletePolicy DeletePolicy      `audit:"delete_policy"`  // what a SCIM DELETE means
	SingleToken  bool              `audit:"single_token"`   // a new bearer token voids the others at once
	Plan         string            `audit:"plan"`           // see Settings.Allows; empty: the region's default plan

	// Suspended: only owners can sign in, and only to the console. SCIM goes on, so that people who leave meanwhile are gone when the
	// suspension ends.
	Suspended bool `audit:"suspended"`

	SignIn     SignInPolicy `audit:"sign_in"`
	BreakGlass []string     `audit:"break_glass"` // folded addresses that may sign in when the identity provider fails, see ValidateBreakGlass
	Phone      PhonePolicy  `audit:"phone"`

	ReferenceID string   `audit:"reference_id"`        // the SaaS's own id, unique in the region; empty: none
	Withheld    []string `audit:"withheld_attributes"` // attributes of people that no application, key or webhook gets
}

// RootEmailChange is a change of the root user's address that its owner asked for. Until RootEmailRevertPeriod is over, the holder of the address
// before may say that it was somebody else, which takes this change back and all that came after it.
type RootEmailChange struct {
	Seq  uint64 // of the command that changed it
	From string // the address before
	At   Time
}

const (
	// RootEmailRevertPeriod is for how long the address before may take a change back.
	RootEmailRevertPeriod = 7 * day
	// MaxRootEmailChanges bounds the changes within RootEmailRevertPeriod.
	MaxRootEmailChanges = 3
)

// RevertibleRootEmailChanges returns the changes of the root user's address that may be taken back at now, oldest first.
func (o *Organization) RevertibleRootEmailChanges(now Time) []RootEmailChange {
	return slices.DeleteFunc(slices.Clone(o.RootMoves), func(m RootEmailChange) bool { return now >= m.At+RootEmailRevertPeriod })
}

// SignInPolicy is what an organization chooses about sessions and sign-in.
type SignInPolicy struct {
	SessionLifetime Time `audit:"session_lifetime"` // absolute; 0: DefaultSessionLifetime
	SessionIdle     Time `audit:"session_idle"`     // 0: unused sessions do not end early
	RequireSSO      bool `audit:"require_sso"`      // invited people with an address in one of the domains may use the identity provider only
}

// Lifetime returns the absolute life of a session.
func (p SignInPolicy) Lifetime() Time {
	if p.SessionLifetime == 0 {
		return DefaultSessionLifetime
	}
	return p.SessionLifetime
}

// Validate wants lives of sessions within a minute and 30 days.
func (p SignInPolicy) Validate() error {
	const minDuration, maxDuration = Time(60_000_000), 30 * day
	if p.SessionLifetime != 0 && (p.SessionLifetime < minDuration || p.SessionLifetime > maxDuration) {
		return Errorf(KindInvalid, "session_lifetime", "%s must be a minute to 30 days", "session_lifetime")
	}
	if p.SessionIdle != 0 && (p.SessionIdle < minDuration || p.SessionIdle > maxDuration) {
		return Errorf(KindInvalid, "session_idle", "%s must be a minute to 30 days", "session_idle")
	}
	return nil
}

// MaxDomains bounds the domains of an organization, and the claims to some.
const MaxDomains = 100

const (
	maxNameLength      = 200
	maxSlugLength      = 63
	maxPrincipalLength = 100
)

// Validate checks the fields that a person chose.
func (o *Organization) Validate() error {
	if err := ValidateSlug(o.Slug); err != nil {
		return err
	}
	if name := strings.TrimSpace(o.Name); name == "" || len(o.Name) > maxNameLength {
		return Errorf(KindInvalid, "name", "%s must have 1 to %d characters", "name", maxNameLength)
	}
	if len(o.Domains) > MaxDomains {
		return Errorf(KindInvalid, "domains", "at most %d domains", MaxDomains)
	}
	seen := make(map[string]bool, len(o.Domains))
	for _, domain := range o.Domains {
		if err := ValidateDomain(domain); err != nil {
			return err
		}
		if seen[domain] {
			return Errorf(KindInvalid, "domains", "domain %q is listed twice", domain)
		}
		seen[domain] = true
	}
	if o.RootEmail != "" && EmailDomain(o.RootEmail) == "" {
		return Errorf(KindInvalid, "root.email", "%q is not an e-mail address", o.RootEmail)
	}
	if !o.Profile.Valid() {
		return Errorf(KindInvalid, "scim_profile", "scim_profile must be interop, strict or entra")
	}
	if err := cmp.Or(o.SignIn.Validate(), ValidateReferenceID(o.ReferenceID), ValidateAttributes("withheld_attributes", o.Withheld)); err != nil {
		return err
	}
	return o.validateProvisioning()
}

// DefaultPrincipal is what the connection is called while nobody has given it a name.
const DefaultPrincipal = "SCIM provisioning"

// PrincipalName returns what lists and logs call the organization's SCIM connection.
func (o *Organization) PrincipalName() string { return cmp.Or(o.Principal, DefaultPrincipal) }

// IsEmailVerified reports whether a user's primary address counts as verified: it is in one of the organization's domains, and was not imported
// as unverified.
func (o *Organization) IsEmailVerified(u *User) bool {
	_, domain, _ := strings.Cut(u.Email(), "@")
	return !u.EmailUnverified && slices.Contains(o.Domains, domain)
}

// AccountKind says what a folded address is to the organization, invited people apart.
func (o *Organization) AccountKind(address string) AccountKind {
	switch {
	case address == "":
		return AccountNone
	case address == o.RootEmail:
		return AccountRoot
	case slices.Contains(o.BreakGlass, address):
		return AccountBreakGlass
	}
	return AccountNone
}

func (o *Organization) validateProvisioning() error {
	if !o.SCIM.Valid() {
		return Errorf(KindInvalid, "scim", "scim must be off, requested, approved or active")
	}
	if len(o.Principal) > maxPrincipalLength {
		return Errorf(KindInvalid, "principal", "%s must have at most %d characters", "principal", maxPrincipalLength)
	}
	if !o.DeletePolicy.Valid() {
		return Errorf(KindInvalid, "delete_policy", "delete_policy must be delete or deactivate")
	}
	if len(o.Plan) > maxPlanLength {
		return Errorf(KindInvalid, "plan", "%s must have at most %d characters", "plan", maxPlanLength)
	}
	return nil
}

// reservedSlugs are what /login/{slug} is for other things.
var reservedSlugs = []string{"start", "local", "emergency", "setup", "initiate"}

// ValidateSlug wants 1 to 63 of a–z, 0–9 and inner hyphens: a DNS label. A few words are taken by pages of ours.
func ValidateSlug(slug string) error {
	if slices.Contains(reservedSlugs, slug) {
		return Errorf(KindInvalid, "slug", "the short name %q is reserved", slug)
	}
	if !isDNSLabel(slug) {
		return Errorf(KindInvalid, "slug", "the short name must be 1 to %d lowercase letters, digits or inner hyphens", maxSlugLength)
	}
	return nil
}

// ValidateDomain wants a lower-case DNS name of at least two labels, in its ASCII form.
func ValidateDomain(domain string) error {
	labels := strings.Split(domain, ".")
	if len(domain) > 253 || len(labels) < 2 {
		return Errorf(KindInvalid, "domains", "%q is not a domain name", domain)
	}
	for _, label := range labels {
		if !isDNSLabel(label) {
			return Errorf(KindInvalid, "domains", "%q is not a lower-case domain name in its ASCII form", domain)
		}
	}
	return nil
}

func isDNSLabel(s string) bool {
	if s == "" || len(s) > maxSlugLength || s[0] == '-' || s[len(s)-1] == '-' {
		return false
	}
	for i := range len(s) {
		c := s[i]
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' {
			return false
		}
	}
	return true
}

// EmailDomain returns the folded domain of an address with exactly one @ and non-empty sides, else the empty string. The
// address must hold no space, comma, quote or control character.
func EmailDomain(address string) string {
	folded := Fold(address)
	local, domain, ok := strings.Cut(folded, "@")
	if !ok || local == "" || ValidateDomain(domain) != nil {
		return ""
	}
	for _, r := range local {
		if r <= ' ' || r == 0x7f || strings.ContainsRune(`,;"<>()[]\:@`, r) {
			return ""
		}
	}
	return domain
}
