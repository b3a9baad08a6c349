package directory

import (
	"slices"

	"domicile/internal/seal"
)

const (
	// GoogleIssuer is the issuer of every Google account.
	GoogleIssuer = "https://accounts.google.com"
	// GoogleToken takes the place of a SCIM token in the writes of a GoogleSync.
	GoogleToken TokenID = "google"
	// GoogleActor is the actor of those writes.
	GoogleActor = "token:" + string(GoogleToken)

	// MaxGoogleGroups is the maximum number of selected groups.
	MaxGoogleGroups = 2000
	// GoogleFailurePeriod is how long runs may fail until that is a problem.
	GoogleFailurePeriod = 120 * minute
	// GoogleRemovalWindow is how long a removal that nobody has approved counts toward the thresholds.
	GoogleRemovalWindow = day
)

// GoogleSync is an organization's link to its Google Workspace directory, which the leader reads in place of receiving SCIM requests.
type GoogleSync struct {
	Organization OrganizationID
	GoogleConsent
	GoogleSelection

	Started  bool   // an owner has approved the first plan
	Approved string // the GoogleReport.Plan that an owner has approved
	Requests uint32 // counts the requests for a run, and the changes that need one
	// Run names the only run that may write. It is empty once that run has reported, or an owner has changed the settings.
	Run string

	Report       GoogleReport
	LastRun      Time
	FailingSince Time            // the first of the runs that have failed in a row, or 0
	Notified     GoogleProblems  // the current problems about which an email was sent
	Removals     []GoogleRemoval // oldest first; at most one for each user

	Created Time
	Version uint64 // changes with everything that outdates a run in progress
}

// GoogleRemoval records that a run has taken access from a user without an approval.
type GoogleRemoval struct {
	User Number
	At   Time
}

// RecentRemovals returns the removals within GoogleRemovalWindow, apart from those of the given users, who must be sorted.
func (s *GoogleSync) RecentRemovals(now Time, except []Number) []GoogleRemoval {
	return slices.DeleteFunc(slices.Clone(s.Removals), func(r GoogleRemoval) bool {
		_, isExcepted := slices.BinarySearch(except, r.User)
		return isExcepted || now >= r.At+GoogleRemovalWindow
	})
}

// GoogleConsent is a Google administrator's permission to read the directory.
type GoogleConsent struct {
	Connection ConnectionID
	ClientID   string // the token works only for this OAuth client
	Customer   string
	Token      seal.Sealed // the refresh token; empty after a restore from a backup

	Administrator string // the case-folded address of whoever consented; empty after their erasure, and for a consent before v0.42
	Expires       Time   // when Google will end the consent, or 0
}

// GoogleSelection says what is provisioned.
type GoogleSelection struct {
	Everybody bool     // all users, and not only the members of Groups
	Groups    []string // Google's IDs
	Patterns  []string // select further groups by name or address
}

// GoogleSecretRow is the location of GoogleConsent.Token.
var GoogleSecretRow = SecretRow{"google", "refresh_token"}

// Secrets returns the record's secret fields.
func (s *GoogleSync) Secrets() []Secret { return GoogleSecretRow.toSecrets(&s.Token) }

// IsRequested reports whether a request for a run is still open.
func (s *GoogleSync) IsRequested() bool { return s.Requests != s.Report.Requests }

// GoogleProblem is a state in which leavers may keep their access. The values are stored and must not be renumbered.
type GoogleProblem uint8

// The problems, most urgent first.
const (
	GoogleConsentEnded GoogleProblem = iota
	GoogleSuspendedHasAccess
	GoogleReadsFail
	GoogleRemovalsHeld
	GooglePlanWaits
	GoogleConsentExpires
	NumGoogleProblems
)

var googleProblemNames = [NumGoogleProblems]string{
	"consent_ended", "suspended_has_access", "failing", "removals_held", "plan_waits", "consent_expires",
}

// String returns the problem's name in the API.
func (p GoogleProblem) String() string { return enumName(p, googleProblemNames[:]) }

// GoogleProblems is a set with one bit for each GoogleProblem.
type GoogleProblems uint8

// List returns the problems, most urgent first.
func (set GoogleProblems) List() (all []GoogleProblem) {
	for p := range NumGoogleProblems {
		if set&(1<<p) != 0 {
			all = append(all, p)
		}
	}
	return all
}

// Problems returns the problems to report to the owners. A run that was skipped counts as a failed run.
func (s *GoogleSync) Problems(now Time) (set GoogleProblems) {
	hasEnded := s.Report.Failure == GoogleDenied || len(s.Token) == 0
	hasWaited := !s.Started && s.Report.Plan != "" && now >= s.Created+day
	failingSince := s.FailingSince
	if failingSince == 0 {
		failingSince = max(s.LastRun, s.Created)
	}
	for p, applies := range [NumGoogleProblems]bool{
		GoogleConsentEnded:       hasEnded,
		GoogleSuspendedHasAccess: (s.Started || hasWaited) && s.Report.Findings[FoundSuspended].Count > 0,
		GoogleReadsFail:          !hasEnded && now >= failingSince+GoogleFailurePeriod,
		GoogleRemovalsHeld:       s.Started && s.Report.Plan != "" && s.Report.Plan != s.Approved,
		GooglePlanWaits:          hasWaited,
		GoogleConsentExpires:     !hasEnded && s.Expires != 0,
	} {
		if applies {
			set |= 1 << p
		}
	}
	return set
}

// GoogleNotConnected returns the error for an organization without a GoogleSync.
func GoogleNotConnected() *Error {
	return Errorf(KindNotFound, "", "the organization is not connected to Google Workspace")
}
