package directory

// ActorRegion is the actor of changes that the ledger makes by itself, such as an automatic activation.
const ActorRegion = "region"

// AutoActivationNote is the reviewer's note of an automatically activated request, and the detail of its audit rows.
const AutoActivationNote = "Approved and activated automatically."

// ReviewReason explains why a connection request cannot be activated automatically. The values appear in the API.
type ReviewReason string

// Reasons why a connection request needs a review.
const (
	ReviewNotNeeded      ReviewReason = ""
	ReviewSettingOff     ReviewReason = "setting_off"          // Settings.AutoActivate is off
	ReviewNotFirst       ReviewReason = "not_first_connection" // the organization has had, or may have had, a connection
	ReviewSuspended      ReviewReason = "suspended"
	ReviewBreakGlass     ReviewReason = "break_glass"     // the request or the organization has break-glass addresses
	ReviewSharedCallback ReviewReason = "shared_callback" // see ConnectionSettings.UsesSharedRedirectWithoutIssuerCheck
	ReviewNoDomains      ReviewReason = "no_domains"      // the connection would also serve domains that are added later
	ReviewPlan           ReviewReason = "plan"            // the organization's plan lacks a requested feature
	ReviewOwners         ReviewReason = "owners"          // the request's author could sign in as an owner
	ReviewUsers          ReviewReason = "users"           // the request's author could sign in as another existing user
	ReviewRevoked        ReviewReason = "revoked"         // the author is no longer an owner, or a link or key that no longer works
	ReviewStarted        ReviewReason = "reviewed"        // the operator has returned or approved one of the requests

	ReviewAssertionIssuer ReviewReason = "assertion_issuer" // no test shows that this issuer is the organization's
)
