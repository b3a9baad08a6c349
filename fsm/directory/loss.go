package directory

import (
	"cmp"
	"slices"
)

// Loss is a series of access revocations that one actor, such as the identity provider, made within a short period. The
// details are stored separately: a LossFact records which user lost what, and a LossStep records the cause.
type Loss struct {
	Seq   uint64 // seq of the first command
	Begun Time
	Last  Time
	Actor string // actor of the first command

	People      int  // number of distinct users affected
	Memberships int  // number of group memberships lost
	Notified    bool // whether the loss exceeded the LossThresholds and the owner and operator were notified
	Partial     bool // some LossFact records were dropped because the organization reached its limit

	Restored   int    // number of restored group memberships; these are stored separately from the IdP's data
	Regranted  int    // number of teams and roles that were restored as grants
	RestoredBy string // actor of the most recent restore
	// The owners have been reminded of the restored access that ends by this time.
	RemindedUntil Time

	Steps uint32 // number of LossStep records; not tracked before v0.11
}

// LossFact records one thing that a user lost: a group membership, a team, a role, or the account itself.
type LossFact struct {
	User  Number
	Group Number // a group number, or one of the constants below
	Step  uint32 // number of the LossStep; 0 if it was not recorded
	// Settled means that the access was restored, and that somebody then ended it on purpose.
	Settled bool
}

// Special values of LossFact.Group, used when something other than a group membership was lost. They cannot collide
// with real group numbers.
const (
	LostActiveStatus Number = 0         // the user was deactivated
	LostAccess       Number = 1<<32 - 2 // the user lost the team or role that the LossStep names
	LostAccount      Number = 1<<32 - 1 // the user was deleted
)

// IsMembership reports whether the user lost a group membership.
func (l LossFact) IsMembership() bool {
	return l.Group != LostActiveStatus && l.Group != LostAccess && l.Group != LostAccount
}

// IsTeamOrRole reports whether the user lost a team or a role.
func (l LossFact) IsTeamOrRole() bool { return l.Group == LostAccess }

// LossStep is one step of a loss. It records that a single command revoked the same access from one or more users.
type LossStep struct {
	Loss    uint64
	Number  uint32 // position within the loss, starting at 1
	At      Time
	Actor   string
	Request string
	People  int // number of stored LossFact records that refer to this step

	Cause        LossCause
	Group        Number // group through which access was lost; 0 if none
	GroupName    string // the group's name before the change
	NewGroupName string // the group's new name, for LossRenamed
	Filter       string // the filter that now excludes the group

	Team     TeamID // set only for LostAccess: the team that was lost, or empty for an organization role
	TeamName string
	TeamKey  string // case-folded TeamName
	Role     RoleID
}

// IsCoveredBy reports whether the given access includes the team or organization role that this step revoked, at the
// same or a higher rank.
func (s *LossStep) IsCoveredBy(a Access) bool {
	if s.Team == "" {
		return slices.Contains(a.Roles, s.Role) || s.Role.Rank() > 0 && a.Role.Rank() >= s.Role.Rank()
	}
	return slices.ContainsFunc(a.Teams, func(team TeamAccess) bool {
		return team.ID == s.Team && team.Role.Rank() >= s.Role.Rank()
	})
}

// LossSelector is a filter for the LossFact records of a loss. The zero value matches all records.
type LossSelector struct {
	Groups []Number // groups through which access was lost; empty means any
	From   Time
	Until  Time // 0 means no upper limit
}

// Matches reports whether the selector matches the fact. If the fact has no recorded step, the time filter is applied
// to the start time of the loss.
func (s *LossSelector) Matches(loss *Loss, fact LossFact, step *LossStep) bool {
	at, group := loss.Begun, fact.Group
	if step != nil {
		at, group = step.At, step.Group
	}
	isInPeriod := at >= s.From && (s.Until == 0 || at <= s.Until)
	return isInPeriod && (len(s.Groups) == 0 || slices.Contains(s.Groups, group))
}

// LossCause is the cause of a LossStep. The values are stored and must not be renumbered.
type LossCause uint8

// The causes of losses.
const (
	LossOther            LossCause = 0
	LossRemovedFromGroup LossCause = 1 // the identity provider removed users from a group
	LossGroupDeleted     LossCause = 2
	LossDeactivated      LossCause = 3
	LossDeleted          LossCause = 4
	LossRenamed          LossCause = 5
	LossFilter           LossCause = 6
	LossRules            LossCause = 7
	LossMapping          LossCause = 8 // a group is no longer mapped to the team or role
	LossManual           LossCause = 9
	LossTeamDeleted      LossCause = 10
	LossConnection       LossCause = 11 // a connection no longer provides the group; see GroupClaim
)

// LossFormats holds the format string that describes each cause. LossStep.Describe provides the arguments.
var LossFormats = [...]string{
	LossOther:            "the account changed",
	LossRemovedFromGroup: "removed from the group %s",
	LossGroupDeleted:     "the group %s was deleted",
	LossDeactivated:      "the account was deactivated",
	LossDeleted:          "the account was deleted",
	LossRenamed:          "the group %s was renamed to %s, which the filter %s excludes",
	LossFilter:           "the filter was changed to %s, which excludes the group %s",
	LossRules:            "the group mappings were changed",
	LossMapping:          "the mapping of the group %s was changed",
	LossManual:           "removed manually",
	LossTeamDeleted:      "the team was deleted",
	LossConnection:       "the connection that provided the group was changed",
}

// Describe returns a format string and arguments that describe the step's cause. The format comes from LossFormats.
func (s *LossStep) Describe() (format string, args []any) {
	cause := s.Cause
	if int(cause) >= len(LossFormats) {
		cause = LossOther
	}
	switch cause {
	case LossRemovedFromGroup, LossGroupDeleted, LossMapping:
		args = []any{s.GroupName}
	case LossRenamed:
		args = []any{s.GroupName, s.NewGroupName, s.Filter}
	case LossFilter:
		args = []any{s.Filter, s.GroupName}
	}
	return LossFormats[cause], args
}

// Limits on stored losses.
const (
	minute = day / (24 * 60)

	lossIdleTimeout = 10 * minute // a loss ends if no access is revoked for this long
	maxLossDuration = 60 * minute // measured from the first command of the loss

	LossRetention  = 30 * day
	MaxLossFacts   = 500_000 // per organization; the oldest are deleted first
	MaxRestored    = 200_000 // restored memberships per organization
	MaxLossSteps   = 100_000 // per organization; the oldest are deleted first
	MaxLossBatch   = 1000    // users per RestoreLoss, KeepRestored or EndRestored command
	MaxGuardWindow = day
)

// CanIncludeRevocation reports whether a revocation with the given time and actor belongs to this loss. All of the identity
// provider's tokens and clients count as one actor. Revocations by different actors never share a loss.
func (l *Loss) CanIncludeRevocation(now Time, actor string) bool {
	if isOpen := now < l.Last+lossIdleTimeout && now < l.Begun+maxLossDuration; !isOpen {
		return false
	}
	return l.Actor == actor || (IsProviderActor(l.Actor) && IsProviderActor(actor))
}

// IsClosed reports whether the loss has reached its maximum duration by the given time. No more revocations can be
// added to a closed loss.
func (l *Loss) IsClosed(now Time) bool { return now >= l.Begun+maxLossDuration }

// Expired reports whether it is too late to restore the lost access at the given time. Expiry does not affect access
// that was already restored.
func (l *Loss) Expired(now Time) bool { return now >= l.Begun+LossRetention }

// LossThresholds determines what counts as a mass revocation. The owner and the operator are notified if the number of
// users who lose access within Window exceeds both an absolute number (People) and a percentage (Percent) of the users
// that the identity provider manages. Fields that are zero default to the values in DefaultGuard.
type LossThresholds struct {
	People  int
	Percent int // 100 disables notifications
	Window  Time
}

// DefaultGuard holds the default thresholds.
var DefaultGuard = LossThresholds{People: 10, Percent: 10, Window: 60 * minute}

// WithDefaults returns g with its zero fields set to their defaults.
func (g LossThresholds) WithDefaults() LossThresholds {
	return LossThresholds{
		People:  cmp.Or(g.People, DefaultGuard.People),
		Percent: cmp.Or(g.Percent, DefaultGuard.Percent),
		Window:  cmp.Or(g.Window, DefaultGuard.Window),
	}
}

// IsExceeded reports whether both thresholds are exceeded. The arguments are the number of users who lost access within
// the window, and the total number of users.
func (g LossThresholds) IsExceeded(lost, total int) bool {
	g = g.WithDefaults()
	return g.Percent < 100 && lost > g.People && lost*100 > total*g.Percent
}

// Validate checks that the thresholds are within range.
func (g LossThresholds) Validate() error {
	switch {
	case g.People < 0 || g.People > MaxLossFacts:
		return Errorf(KindInvalid, "guard.people", "%s must be between 1 and %d", "people", MaxLossFacts)
	case g.Percent < 0 || g.Percent > 100:
		return Errorf(KindInvalid, "guard.percent", "percent must be between 1 and 100")
	case g.Window < 0 || g.Window > MaxGuardWindow || g.Window != 0 && g.Window < minute:
		return Errorf(KindInvalid, "guard.window", "the window must be between one minute and one day")
	}
	return nil
}
