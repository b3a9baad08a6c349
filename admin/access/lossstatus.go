package access

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// minNotableLoss is the number of users from which a loss below the alert thresholds is worth a look.
const minNotableLoss = 5

// countUnresolved returns how many users still lack access from a loss, or 0 if the loss is not worth a look. A loss of a few users is
// routine, unless a group took the owner or administrator role away.
func countUnresolved(o *state.Organization, loss *directory.Loss, now directory.Time) (users int) {
	isNotable := loss.Notified || loss.People >= minNotableLoss
	check := lossCheck{o: o, loss: loss, now: now, groups: make(map[directory.Number]lostGroup)}
	if loss.Expired(now) || !isNotable && !check.tookAdministrativeRole() {
		return 0
	}
	var counted directory.Number
	for fact := range o.LossFacts(loss.Seq, 0) { // The facts are sorted by user.
		if isNotable && fact.User == counted {
			continue
		}
		isMissing, isAdministrative := check.findMissingAccess(fact)
		if isMissing && fact.User != counted {
			users, counted = users+1, fact.User
		}
		isNotable = isNotable || isAdministrative
	}
	if !isNotable {
		return 0
	}
	return users
}

// lossCheck compares the facts of a loss with the users' current access. It derives that once for a user's consecutive facts.
type lossCheck struct {
	o    *state.Organization
	loss *directory.Loss
	now  directory.Time

	groups  map[directory.Number]lostGroup
	deriver directory.Deriver
	user    directory.Number // whose access was derived last
	access  directory.Access
}

// lostGroup is what the facts about one group have in common.
type lostGroup struct {
	current *directory.Group // the group or its successor; nil if it is no longer known
	access  []directory.LossStep
}

func (c *lossCheck) findGroup(number directory.Number) lostGroup {
	group, ok := c.groups[number]
	if !ok {
		if current, isKnown := c.o.ResolveGroup(number); isKnown {
			group = lostGroup{current: current, access: listAccessOfGroup(c.o, current)}
		}
		c.groups[number] = group
	}
	return group
}

// tookAdministrativeRole reports whether the loss includes an administrative role, even if the user has it again.
func (c *lossCheck) tookAdministrativeRole() bool {
	for fact := range c.o.LossFacts(c.loss.Seq, 0) {
		if slices.ContainsFunc(c.listLostAccess(fact), isAdministrativeRole) {
			return true
		}
	}
	return false
}

// isAdministrativeRole reports whether a step took the owner or administrator role, unless somebody removed it manually.
func isAdministrativeRole(step directory.LossStep) bool {
	return step.Team == "" && step.Role.Rank() >= directory.RoleAdministrator.Rank() && step.Cause != directory.LossManual
}

// findMissingAccess reports whether a user still lacks what they lost, and whether that includes the owner or administrator role
// from a group. An inactive user lacks only their account.
func (c *lossCheck) findMissingAccess(fact directory.LossFact) (isMissing, isAdministrative bool) {
	if fact.Settled {
		return false, false
	}
	if fact.IsMembership() {
		if group := c.findGroup(fact.Group).current; group == nil || !c.o.CanRestoreMember(group, fact.User) {
			return false, false
		}
	} else if !fact.IsTeamOrRole() {
		return lacksAccount(c.o, fact.User), false
	}
	user, exists := c.o.UserByNumber(fact.User)
	if !exists || !user.Active {
		return false, false
	}
	lost := c.listLostAccess(fact)
	if len(lost) == 0 {
		return fact.IsMembership(), false // Applications may still decide by the group itself.
	}
	if c.user != user.Number {
		c.user, c.access = user.Number, c.deriver.Derive(c.o.Rules(), c.o, user, c.now)
	}
	for _, step := range lost {
		if !step.IsCoveredBy(c.access) {
			isMissing, isAdministrative = true, isAdministrative || isAdministrativeRole(step)
		}
	}
	return isMissing, isAdministrative
}

// listLostAccess returns the roles and teams that a fact stands for.
func (c *lossCheck) listLostAccess(fact directory.LossFact) []directory.LossStep {
	if fact.IsMembership() {
		return c.findGroup(fact.Group).access
	}
	if step, ok := c.o.LossStep(c.loss.Seq, fact.Step); ok && fact.IsTeamOrRole() {
		return []directory.LossStep{*step}
	}
	return nil
}

// lacksAccount reports whether a user is inactive or deleted. An identity provider repairs a deletion with a new user of the same name.
func lacksAccount(o *state.Organization, number directory.Number) bool {
	affected, ok := findAffectedUser(o, number)
	if !ok {
		return false // The user was erased.
	}
	user, exists := o.UserByName(affected.user.UserNameKey)
	return !exists || !user.Active
}

// listAccessOfGroup returns the roles and teams that the members of a group get.
func listAccessOfGroup(o *state.Organization, group *directory.Group) (access []directory.LossStep) {
	targets := o.Rules().TargetsOf(group)
	for _, role := range targets.Roles {
		access = append(access, directory.LossStep{Role: role})
	}
	for _, team := range targets.Teams {
		access = append(access, directory.LossStep{Team: team.Team, Role: team.Role})
	}
	return access
}
