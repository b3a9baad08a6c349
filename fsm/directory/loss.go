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
	Told        bool // it was much at once: owner and operator know
	Partial     bool // some of its facts were dropped, because the organization had too many

	Restored   int    // memberships that stand beside the provider's facts
	Given      int    // teams and roles that were given back by hand
	RestoredBy string // who did that last

	Takings uint32 // how many there were; those before the sixth level were not kept
}

// Lost is one fact of a loss: somebody's place in a group, a team or role, or the account itself.
type Lost struct {
	User   Number
	Group  Number // or one of those below
	Taking uint32 // by which it was lost; 0: not kept
}

// What stands in place of a group where something else was taken away. Numbers of groups lie between them.
const (
	LostActivity Number = 0         // the person was deactivated
	LostAccess   Number = 1<<32 - 2 // a team or a role, which the Taking names
	LostAccount  Number = 1<<32 - 1 // the person was deleted
)

// OfGroup reports whether a place in a group was lost.
func (l Lost) OfGroup() bool {
	return l.Group != LostActivity && l.Group != LostAccess && l.Group != LostAccount
}

// OfAccess reports whether a team or a role was lost.
func (l Lost) OfAccess() bool { return l.Group == LostAccess }

// Taking is a step of a loss: what one command took from people, the same from each of them.
type Taking struct {
	Loss    uint64
	Number  uint32 // from 1
	At      Time
	Actor   string
	Request string
	People  int // facts of it that are kept

	Cause     LossCause
	Group     Number // that was left, deleted or renamed, or led to what was lost; 0: none
	GroupName string // before
	Now       string // the group's name since, with LossRenamed
	Filter    string // by which the group makes no team now

	Team     TeamID // with LostAccess; empty: a role in the organization
	TeamName string
	TeamKey  string // of the name
	Role     RoleID
}

// Held reports whether somebody with an access has what was lost, or more.
func (t *Taking) Held(a Access) bool {
	if t.Team == "" {
		return slices.Contains(a.Roles, t.Role) || t.Role.Rank() > 0 && a.Role.Rank() >= t.Role.Rank()
	}
	return slices.ContainsFunc(a.Teams, func(team TeamAccess) bool { return team.ID == t.Team && team.Role.Rank() >= t.Role.Rank() })
}

// LossPart says which facts of a loss are meant. The zero value is all.
type LossPart struct {
	Groups []Number // through which something was lost
	From   Time
	Until  Time // 0: to the end
}

// Has reports whether a fact is meant. Of one whose taking was not kept, the time is that of the loss.
func (p *LossPart) Has(loss *Loss, fact Lost, taking *Taking) bool {
	at, group := loss.Begun, fact.Group
	if taking != nil {
		at, group = taking.At, taking.Group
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
	LossByHand       LossCause = 9
	LossTeamDeleted  LossCause = 10
)

// LossTexts say what took something away, with the values that Taking.Why gives.
var LossTexts = [...]string{
	LossOther:        "the account changed",
	LossLeft:         "removed from the group %s",
	LossGroupDeleted: "the group %s was deleted",
	LossDeactivated:  "the account was deactivated",
	LossDeleted:      "the account was deleted",
	LossRenamed:      "the group %s was renamed to %s, which the filter %s excludes",
	LossFilter:       "the filter was changed to %s, which excludes the group %s",
	LossRules:        "the group mappings were changed",
	LossMapping:      "the mapping of the group %s was changed",
	LossByHand:       "removed manually",
	LossTeamDeleted:  "the team was deleted",
}

// Why says what took something away: one of LossTexts, and its values.
func (t *Taking) Why() (text string, values []any) {
	cause := t.Cause
	if int(cause) >= len(LossTexts) {
		cause = LossOther
	}
	switch cause {
	case LossLeft, LossGroupDeleted, LossMapping:
		values = []any{t.GroupName}
	case LossRenamed:
		values = []any{t.GroupName, t.Now, t.Filter}
	case LossFilter:
		values = []any{t.Filter, t.GroupName}
	}
	return LossTexts[cause], values
}

// Bounds of what is kept of losses.
const (
	minute = day / (24 * 60)

	lossPause = 10 * minute // ends a loss
	lossSpan  = 60 * minute // the longest one

	LossLife       = 30 * day
	MaxLost        = 500_000 // facts of an organization; the oldest are deleted first
	MaxRestored    = 200_000 // restored memberships of an organization
	MaxTakings     = 100_000 // of an organization; likewise
	MaxLossBatch   = 1000    // people whose memberships one command restores, or ends
	MaxGuardWindow = day
)

// GoesOn reports whether what an actor takes away at now is part of the loss. What people do stands apart from what the identity provider does.
func (l *Loss) GoesOn(now Time, actor string) bool {
	return now < l.Last+lossPause && now < l.Begun+lossSpan && (l.Actor == actor || ByProvider(l.Actor) && ByProvider(actor))
}

// Closed reports whether the loss is too old at now for any actor to continue it.
func (l *Loss) Closed(now Time) bool { return now >= l.Begun+lossSpan }

// Expired reports whether the time to restore something is over at now. What was restored stays.
func (l *Loss) Expired(now Time) bool { return now >= l.Begun+LossLife }

// Guard says when owner and operator are told that much is taken away at once: when more than so many people, and more than so many percent
// of those whom the identity provider manages, lose something within the window. Zeros are the defaults.
type Guard struct {
	People  int
	Percent int // 100: they are never told
	Window  Time
}

// DefaultGuard is what counts where nobody chose something else.
var DefaultGuard = Guard{People: 10, Percent: 10, Window: 60 * minute}

// InForce returns the guard with the defaults in place of zeros.
func (g Guard) InForce() Guard {
	return Guard{
		People: cmp.Or(g.People, DefaultGuard.People), Percent: cmp.Or(g.Percent, DefaultGuard.Percent), Window: cmp.Or(g.Window, DefaultGuard.Window),
	}
}

// IsMuch reports whether it is much that so many people of all lost something within the window.
func (g Guard) IsMuch(lost, all int) bool {
	g = g.InForce()
	return g.Percent < 100 && lost > g.People && lost*100 > all*g.Percent
}

// Validate checks what a person chose.
func (g Guard) Validate() error {
	switch {
	case g.People < 0 || g.People > MaxLost:
		return Errorf(KindInvalid, "guard.people", "%s must be 1 to %d", "people", MaxLost)
	case g.Percent < 0 || g.Percent > 100:
		return Errorf(KindInvalid, "guard.percent", "percent must be 1 to 100")
	case g.Window < 0 || g.Window > MaxGuardWindow || g.Window != 0 && g.Window < minute:
		return Errorf(KindInvalid, "guard.window", "the window is a minute to a day")
	}
	return nil
}

// ByProvider reports whether an actor is the organization's identity provider: one of its tokens or OAuth clients.
func ByProvider(actor string) bool {
	return strings.HasPrefix(actor, "token:") || strings.HasPrefix(actor, "client:")
}
