package directory

import (
	"cmp"
	"slices"
	"strings"
)

// SCIMProfile determines how strictly the SCIM service interprets requests from an organization's IdP. See
// scim/schema.Dialect.
type SCIMProfile string

const (
	// ProfileInterop tolerates the known deviations of common IdPs. It is the default.
	ProfileInterop SCIMProfile = "interop"
	// ProfileStrict follows the RFCs exactly.
	ProfileStrict SCIMProfile = "strict"
	// ProfileEntra is the variant of ProfileInterop for Microsoft Entra ID.
	ProfileEntra SCIMProfile = "entra"
)

// Valid reports whether p is a known profile.
func (p SCIMProfile) Valid() bool {
	return p == ProfileInterop || p == ProfileStrict || p == ProfileEntra
}

// Organization is a customer of the SaaS product in one region.
type Organization struct {
	ID OrganizationID
	OrganizationFields
	RootMoves []RootEmailChange
	SCIMSince Time   // when the SCIM state last changed; 0 if the change predates this field
	SCIMNote  string // the operator's note about the most recent SCIM state change
	// RolesUnchecked makes the suspension apply to owners too, because their roles come from an older backup. It ends with the suspension.
	RolesUnchecked bool

	Created  Time
	Modified Time
	Version  uint64
}

// OrganizationFields holds the configurable fields of an organization. The audit log lists the fields in this order,
// under the names given in their audit tags. Once released, the names and the order must not change.
type OrganizationFields struct {
	Slug      string      `audit:"slug"`       // unique in the region, see ValidateSlug
	Name      string      `audit:"name"`       // display name
	Domains   []string    `audit:"domains"`    // lowercase email domains; each belongs to only one organization in the region
	RootEmail string      `audit:"root.email"` // the root user's case-folded email address; may be empty
	Profile   SCIMProfile `audit:"scim_profile"`

	SCIM ProvisioningState `audit:"scim"`
	// if true, the IdP is told to retry later; provisioned data is not affected
	SCIMPaused bool `audit:"scim_paused"`
	// Principal is the name under which the SCIM connection appears in the audit and sync logs. If it is empty,
	// DefaultPrincipal is used.
	Principal    string       `audit:"scim_principal"`
	DeletePolicy DeletePolicy `audit:"delete_policy"` // what happens when the IdP deletes a user
	SingleToken  bool         `audit:"single_token"`  // if true, creating a bearer token immediately revokes all others
	// plan name, or empty for the region's default plan; see Settings.EffectivePlan
	Plan string `audit:"plan"`

	// Suspended blocks sign-in for everyone except owners, who can use only the console. SCIM keeps running, so that
	// users who are deactivated in the meantime do not regain access when the suspension ends.
	Suspended bool `audit:"suspended"`

	SignIn SignInPolicy `audit:"sign_in"`
	// case-folded email addresses that can sign in if the IdP is down; see ValidateBreakGlass
	BreakGlass []string    `audit:"break_glass"`
	Phone      PhonePolicy `audit:"phone"`

	ReferenceID string `audit:"reference_id"` // optional ID in the SaaS product's own database; unique in the region
	// user attributes that are hidden from all applications, API keys and webhooks
	Withheld []string `audit:"withheld_attributes"`

	// AgentIdle and AgentLifetime shorten the lifetimes that applications set for agent grants. Zero means no limit.
	AgentIdle     Time `audit:"agent_idle"`
	AgentLifetime Time `audit:"agent_lifetime"`
	// whether agent grants can outlast the limits in SignIn for users whom no directory sync manages
	LongGrantsWithoutSync bool     `audit:"long_grants_without_sync"`
	ForbiddenApplications []string `audit:"forbidden_applications"` // IDs of the applications that get no agent grants

	// whether applications get the best address of a SCIM user, and not just the first; see Organization.DerivedEmail
	DeriveEmails bool `audit:"derive_emails"`
}

// RootEmailChange records that the root user changed their own email address. Within RootEmailRevertPeriod, anyone with
// access to the previous email address can report the change as unauthorized. Doing so reverts this change and all
// later ones.
type RootEmailChange struct {
	Seq  uint64 // seq of the command that changed the address
	From string // previous email address
	At   Time
}

const (
	// RootEmailRevertPeriod is how long a change to the root user's email address can be reverted.
	RootEmailRevertPeriod = 7 * day
	// MaxRootEmailChanges limits how many times the root user can change their email address within
	// RootEmailRevertPeriod.
	MaxRootEmailChanges = 3
)

// RevertibleRootEmailChanges returns the root email changes that can still be reverted at the given time, oldest first.
func (o *Organization) RevertibleRootEmailChanges(now Time) []RootEmailChange {
	return slices.DeleteFunc(slices.Clone(o.RootMoves), func(m RootEmailChange) bool {
		return now >= m.At+RootEmailRevertPeriod
	})
}

// SignInPolicy holds an organization's settings for sessions and sign-in.
type SignInPolicy struct {
	SessionLifetime Time `audit:"session_lifetime"` // absolute lifetime; 0 means DefaultSessionLifetime
	SessionIdle     Time `audit:"session_idle"`     // idle timeout; 0 means none
	// RequireSSO forces invited users to sign in through the IdP if their email address is in one of the organization's
	// domains.
	RequireSSO bool `audit:"require_sso"`
}

// Lifetime returns the absolute lifetime of a session.
func (p SignInPolicy) Lifetime() Time {
	if p.SessionLifetime == 0 {
		return DefaultSessionLifetime
	}
	return p.SessionLifetime
}

// Limit returns a copy of a session that obeys the policy's lifetime and idle timeout. It never extends the session. Agent grants and
// break-glass sessions have limits of their own.
func (p SignInPolicy) Limit(s Session) Session {
	if s.IsAgentGrant() || s.Kind == SessionBreakGlass {
		return s
	}
	return s.WithinLifetimes(cmp.Or(p.SessionIdle, s.Idle), p.Lifetime())
}

// Validate checks that the session lifetime and idle timeout, if set, are between one minute and 30 days.
func (p SignInPolicy) Validate() error {
	const minDuration, maxDuration = Time(60_000_000), 30 * day
	if p.SessionLifetime != 0 && (p.SessionLifetime < minDuration || p.SessionLifetime > maxDuration) {
		return Errorf(KindInvalid, "session_lifetime", "%s must be between one minute and 30 days", "session_lifetime")
	}
	if p.SessionIdle != 0 && (p.SessionIdle < minDuration || p.SessionIdle > maxDuration) {
		return Errorf(KindInvalid, "session_idle", "%s must be between one minute and 30 days", "session_idle")
	}
	return nil
}

// MaxDomains is the maximum number of domains per organization. The same limit applies separately to the domains that
// an organization has claimed for verification.
const MaxDomains = 100

const (
	maxNameLength      = 200
	maxSlugLength      = 63
	maxPrincipalLength = 100
)

// Validate checks the organization's configurable fields.
func (o *Organization) Validate() error {
	if err := ValidateSlug(o.Slug); err != nil {
		return err
	}
	if name := strings.TrimSpace(o.Name); name == "" || len(o.Name) > maxNameLength {
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	}
	if len(o.Domains) > MaxDomains {
		return Errorf(KindInvalid, "domains", "at most %d domains are allowed", MaxDomains)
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
		return Errorf(KindInvalid, "root.email", "%q is not a valid email address", o.RootEmail)
	}
	if !o.Profile.Valid() {
		return Errorf(KindInvalid, "scim_profile", "scim_profile must be interop, strict or entra")
	}
	if err := cmp.Or(o.SignIn.Validate(), o.ValidateAgentFields(), ValidateReferenceID(o.ReferenceID),
		ValidateAttributes("withheld_attributes", o.Withheld)); err != nil {
		return err
	}
	return o.validateProvisioning()
}

// DefaultPrincipal is the default name of the SCIM connection. It is used if Organization.Principal is empty.
const DefaultPrincipal = "SCIM provisioning"

// PrincipalName returns the name of the organization's SCIM connection, for use in lists and logs.
func (o *Organization) PrincipalName() string { return cmp.Or(o.Principal, DefaultPrincipal) }

// IsEmailVerified reports whether a user's primary email address counts as verified. The address must be in one of the
// organization's domains, and must not have been imported as unverified.
func (o *Organization) IsEmailVerified(u *User) bool {
	_, domain, _ := strings.Cut(u.Email(), "@")
	return !u.EmailUnverified && slices.Contains(o.Domains, domain)
}

// AccountKind returns AccountRoot or AccountBreakGlass if the case-folded email address belongs to such an account. It
// returns AccountNone for any other email address, including an invited user's.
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
		return Errorf(KindInvalid, "principal", "%s must be at most %d characters", "principal", maxPrincipalLength)
	}
	if !o.DeletePolicy.Valid() {
		return Errorf(KindInvalid, "delete_policy", "delete_policy must be delete or deactivate")
	}
	if len(o.Plan) > maxPlanLength {
		return Errorf(KindInvalid, "plan", "%s must be at most %d characters", "plan", maxPlanLength)
	}
	return nil
}

// reservedSlugs lists the slugs that organizations cannot use because they collide with other paths under /login.
var reservedSlugs = []string{"start", "local", "emergency", "setup", "initiate"}

// ValidateSlug checks that slug is a DNS label (1 to 63 characters from a–z, 0–9 and inner hyphens) and is not
// reserved.
func ValidateSlug(slug string) error {
	if slices.Contains(reservedSlugs, slug) {
		return Errorf(KindInvalid, "slug", "the short name %q is reserved", slug)
	}
	if !isDNSLabel(slug) {
		return Errorf(KindInvalid, "slug",
			"the short name must be 1 to %d lowercase letters, digits or hyphens, and must not start or end with a hyphen", maxSlugLength)
	}
	return nil
}

// ValidateDomain checks that domain is a lowercase DNS name in ASCII form with at least two labels.
func ValidateDomain(domain string) error {
	labels := strings.Split(domain, ".")
	if len(domain) > 253 || len(labels) < 2 {
		return Errorf(KindInvalid, "domains", "%q is not a valid domain name", domain)
	}
	for _, label := range labels {
		if !isDNSLabel(label) {
			return Errorf(KindInvalid, "domains", "%q must be a valid domain name in lowercase ASCII form", domain)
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

// EmailDomain returns the case-folded domain of an email address, or "" if the address is invalid. A valid address has
// exactly one @, a valid domain and a non-empty local part. The local part must not contain spaces, control characters,
// or special characters such as commas and quotes.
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

// WithDomain returns the address that has the same local part in another domain.
func WithDomain(address, domain string) string {
	return address[:strings.LastIndexByte(address, '@')+1] + domain
}
