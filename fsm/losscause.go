package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
)

// This file finds the losses that follow from a command, such as a changed mapping or a renamed group. The feed compares access before and after
// every command, so a new cause needs no code here, only a text in directory.LossTexts.

// loseAccess records the teams and roles that people lost by a command. It skips the people whom lose has recorded.
func (tx *applying) loseAccess(p command.Payload, less []feed.Less) {
	if _, ends := p.(*command.EndRestored); ends || len(less) == 0 || tx.state.Level() < command.SixthLevel {
		return
	}
	slices.Sort(tx.lost)
	for len(less) > 0 {
		o := less[0].Organization
		causes := causes{tx: tx, o: o, payload: p}
		var takings []directory.Taking // in the order in which they are met
		people := make(map[directory.Taking][]*directory.User)
		for ; len(less) > 0 && less[0].Organization == o; less = less[1:] {
			user := less[0].User
			if _, known := slices.BinarySearch(tx.lost, user.Number); known {
				continue
			}
			for _, what := range accessOf(&less[0]) {
				taking := causes.of(user, what)
				if people[taking] == nil {
					takings = append(takings, taking)
				}
				people[taking] = append(people[taking], user)
			}
		}
		for _, taking := range takings {
			tx.keepLoss(o, taking, directory.LostAccess, people[taking])
		}
	}
}

// accessOf lists the teams and roles that somebody lost.
func accessOf(less *feed.Less) (lost []directory.Taking) {
	if less.Role != "" {
		lost = append(lost, directory.Taking{Role: less.Role})
	}
	for _, role := range less.Roles {
		lost = append(lost, directory.Taking{Role: role})
	}
	for _, team := range less.Teams {
		lost = append(lost, directory.Taking{Team: team.Team, TeamName: team.Name, TeamKey: team.Key, Role: team.Role})
	}
	return lost
}

// causes finds out why people lose a team or a role.
type causes struct {
	tx      *applying
	o       *state.Organization
	payload command.Payload
	before  *directory.Rules // where the rules changed
}

func (c *causes) of(user *directory.User, what directory.Taking) directory.Taking {
	why := c.tx.cause
	switch c.payload.(type) {
	case *command.PutAccess:
		why = c.ofRules(user, &what)
	case *command.ChangeGrants:
		why.Cause = directory.LossByHand
	case *command.DeleteTeam:
		why.Cause = directory.LossTeamDeleted
	}
	why.Team, why.TeamName, why.TeamKey, why.Role = what.Team, what.TeamName, what.TeamKey, what.Role
	return why
}

// ofRules finds the group that gave the team or role under the previous rules.
func (c *causes) ofRules(user *directory.User, what *directory.Taking) (why directory.Taking) {
	if c.before == nil {
		before := c.o.AccessBefore()
		c.before = directory.NewRules(before[len(before)-1])
	}
	access := directory.Derive(c.before, c.o, user, c.tx.now)
	reasons := access.Why
	if what.Team != "" {
		reasons = nil
		for _, team := range access.Teams {
			if team.ID == what.Team {
				reasons = team.Why
			}
		}
	}
	why.Cause = directory.LossRules
	for _, reason := range reasons {
		if reason.Kind != directory.ReasonGroup || reason.Role != what.Role {
			continue
		}
		group, settings := reason.Membership.Group, c.o.Rules().Settings()
		why.Cause, why.Group, why.GroupName = directory.LossMapping, group.Number, group.DisplayName
		if what.Team == group.Team && settings.Mode == directory.AccessAuto && !c.o.Rules().Passes(group.DisplayNameKey) {
			why.Cause, why.Filter = directory.LossFilter, settings.Auto.FilterText()
		}
		break
	}
	return why
}
