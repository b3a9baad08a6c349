package directory

import (
	"cmp"
	"slices"
	"strings"
)

// Loss is what the identity provider, or one person, took away in one go. Who lost what is kept apart, as Lost, and how, as Taking.
type Loss struct {
	Seq   uint64 // of its first command
	Begun Time
	Last  Time
	Actor string // who began it

	People      int  // who lost something, each once
	Memberships int  // of groups
	Notified    bool // it was much at once: owner and operator know
	Partial     bool // some of its facts were dropped, because the organization had too many

	Restored   int    // memberships that stand beside the provider's facts
	Regranted  int    // teams and roles that were given back by hand
	RestoredBy string // who did that last

	Steps uint32 // how many there were; those before the sixth level were not kept
}

// LossFact is one fact of a loss: somebody's place in a group, a team or role, or the account itself.
type LossFact struct {
	User  Number
	Group Number // or one of those below
	Step  uint32 // by which it was lost; 0: not kept
}

// What stands in place of a group where something else was taken away. Numbers of groups lie between them.
const (
	LostActiveStatus Number = 0         // the person was deactivated
	LostAccess       Number = 1<<32 - 2 // a team or a role, which the Taking names
	LostAccount      Number = 1<<32 - 1 // the person was deleted
)

// IsMembership reports whether a place in a group was lost.
func (l LossFact) IsMembership() bool {
	return l.Group != LostActiveStatus && l.Group != LostAccess && l.Group != LostAccount
}

// IsTeamOrRole reports whether a team or a role was lost.
func (l LossFact) IsTeamOrRole() bool { return l.Group == LostAccess }

// LossStep is a step of a loss: what one command took from people, the same from each of them.
type LossStep struct {
	Loss    uint64
	Number  uint32 // from 1
	At      Time
	Actor   string
	Request string
	People  int // facts of it that are kept

	Cause        LossCause
	Group        Number // that was left, deleted or renamed, or led to what was lost; 0: none
	GroupName    string // before
	NewGroupName string // the group's name since, with LossRenamed
	Filter       string // by which the group makes no team now

	Team     TeamID // with LostAccess; empty: a role in the organization
	TeamName string
	TeamKey  string // of the name
	Role     RoleID
}

// IsCoveredBy reports whether somebody with an access has what was lost, or more.
func (t *LossStep) IsCoveredBy(a Access) bool {
	if t.Team == "" {
		return slices.Contains(a.Roles, t.Role) || t.Role.Rank() > 0 && a.Role.Rank() >= t.Role.Rank()
	}
	return slices.ContainsFunc(a.Teams, func(team TeamAccess) bool { return team.ID == t.Team && team.Role.Rank() >= t.Role.Rank() })
}

// LossSelector says which facts of a loss are meant. The zero value is all.
type LossSelector struct {
	Groups []Number // through which something was lost
	From   Time
	Until  Time // 0: to the end
}

// Matches reports whether a fact is meant. Of one whose taking was not kept, the time is that of the loss.
func (p *LossSelector) Matches(loss *Loss, fact LossFact, step *LossStep) bool {
	at, group := loss.Begun, fact.Group
	if step != nil {
		at, group = step.At, step.Group
	}
	return at >= p.From && (p.Until == 0 || at <= p.Until) && (len(p.Groups) == 0 || slices.Contains(p.Groups, group))
}

// LossCause says what took something away. Numbers are append-only.
type LossCause uint8

// The causes of losses.
const (
	LossOther        LossCause = 0
	LossLeft         LossCause = 1 // the identity provider took people out of a group
	LossGroupDeleted LossCause = 2
	LossDeactivated  LossCause = 3
	LossDeleted      LossCause = 4
	LossRenamed      LossCause = 5
	LossFilter       LossCause = 6
	LossRules        LossCause = 7
	LossMapping      LossCause = 8 // a group leads there no more
	LossManual       LossCause = 9
	LossTeamDeleted  LossCause = 10
)

// LossFormats say what took something away, with the values that LossStep.Describe gives.
var LossFormats = [...]string{
	LossOther:        "the account changed",
	LossLeft:         "removed from the group %s",
	LossGroupDeleted: "the group %s was deleted",
	LossDeactivated:  "the account was deactivated",
	LossDeleted:      "the account was deleted",
	LossRenamed:      "the group %s was renamed to %s, which the filter %s excludes",
	LossFilter:       "the filter was changed to %s, which excludes the group %s",
	LossRules:        "the group mappings were changed",
	LossMapping:      "the mapping of the group %s was changed",
	LossManual:       "removed manually",
	LossTeamDeleted:  "the team was deleted",
}

// Describe says what took something away: one of LossFormats, and its values.
func (t *LossStep) Describe() (format string, args []any) {
	cause := t.Cause
	if int(cause) >= len(LossFormats) {
		cause = LossOther
	}
	switch cause {
	case LossLeft, LossGroupDeleted, LossMapping:
		args = []any{t.GroupName}
	case LossRenamed:
		args = []any{t.GroupName, t.NewGroupName, t.Filter}
	case LossFilter:
		args = []any{t.Filter, t.GroupName}
	}
	return LossFormats[cause], args
}

// Bounds of what is kept of losses.
const (
	minute = day / (24 * 60)

	lossIdleTimeout = 10 * minute // ends a loss
	maxLossDuration = 60 * minute // the longest one

	LossRetention  = 30 * day
	MaxLossFacts   = 500_000 // facts of an organization; the oldest are deleted first
	MaxRestored    = 200_000 // restored memberships of an organization
	MaxLossSteps   = 100_000 // of an organization; likewise
	MaxLossBatch   = 1000    // people whose memberships one command restores, or ends
	MaxGuardWindow = day
)

// IsContinuedBy reports whether what an actor takes away at now is part of the loss. What people do stands apart from what the identity provider does.
func (l *Loss) IsContinuedBy(now Time, actor string) bool {
	return now < l.Last+lossIdleTimeout && now < l.Begun+maxLossDuration && (l.Actor == actor || IsProviderActor(l.Actor) && IsProviderActor(actor))
}

// IsClosed reports whether the loss is too old at now for any actor to continue it.
func (l *Loss) IsClosed(now Time) bool { return now >= l.Begun+maxLossDuration }

// Expired reports whether the time to restore something is over at now. What was restored stays.
func (l *Loss) Expired(now Time) bool { return now >= l.Begun+LossRetention }

// Guard says when owner and operator are told that much is taken away at once: when more than so many people, and more than so many percent
// of those whom the identity provider manages, lose something within the window. Zeros are the defaults.
type Guard struct {
	People  int
	Percent int // 100: they are never told
	Window  Time
}

// DefaultGuard is what counts where nobody chose something else.
var DefaultGuard = Guard{People: 10, Percent: 10, Window: 60 * minute}

// WithDefaults returns the guard with the defaults in place of zeros.
func (g Guard) WithDefaults() Guard {
	return Guard{
		People: cmp.Or(g.People, DefaultGuard.People), Percent: cmp.Or(g.Percent, DefaultGuard.Percent), Window: cmp.Or(g.Window, DefaultGuard.Window),
	}
}

// IsExceeded reports whether it is much that so many people of all lost something within the window.
func (g Guard) IsExceeded(lost, total int) bool {
	g = g.WithDefaults()
	return g.Percent < 100 && lost > g.People && lost*100 > total*g.Percent
}

// Validate checks what a person chose.
func (g Guard) Validate() error {
	switch {
	case g.People < 0 || g.People > MaxLossFacts:
		return Errorf(KindInvalid, "guard.people", "%s must be 1 to %d", "people", MaxLossFacts)
	case g.Percent < 0 || g.Percent > 100:
		return Errorf(KindInvalid, "guard.percent", "percent must be 1 to 100")
	case g.Window < 0 || g.Window > MaxGuardWindow || g.Window != 0 && g.Window < minute:
		return Errorf(KindInvalid, "guard.window", "the window is a minute to a day")
	}
	return nil
}

// IsProviderActor reports whether an actor is the organization's identity provider: one of its tokens or OAuth clients.
func IsProviderActor(actor string) bool {
	return strings.HasPrefix(actor, "token:") || strings.HasPrefix(actor, "client:")
}
