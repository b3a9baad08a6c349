package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// The code in this file finds the losses that a command causes indirectly, for example by changing a group mapping or
// renaming a group. It relies on the feed, which compares access before and after every command. To support a new cause
// of loss, it is therefore enough to describe it in directory.LossFormats.

// recordAccessLoss records the teams and roles that users lost through a command. It skips users that
// recordProviderLoss has already recorded. It returns the losses in the command's organization.
func (tx *txn) recordAccessLoss(p command.Payload, reductions []feed.AccessReduction) (own []accessLoss) {
	if len(tx.preparedLosses) > 0 {
		o, _ := tx.writableOrganization()
		own = mergeAccessLosses(tx.preparedLosses, tx.groupAccessLosses(o, p, reductions))
		tx.appendAccessLossesInBulk(o, own)
		return own
	}
	// A sign-in affects one user, so its losses would crowd out those that an owner may want to undo.
	kind := p.Kind()
	if kind == command.KindEndRestored || kind == command.KindOpenSession || len(reductions) == 0 ||
		tx.state.Level() < levels.V0_11 {
		return nil
	}
	if kind == command.KindRestoreLoss && tx.state.Level() >= levels.V0_43 { // An override that returns may lower a role.
		return nil
	}
	slices.Sort(tx.lost)
	for len(reductions) > 0 {
		o, n := reductions[0].Organization, 1
		for n < len(reductions) && reductions[n].Organization == o {
			n++
		}
		losses := tx.groupAccessLosses(o, p, reductions[:n])
		tx.appendAccessLosses(o, tx.joinStepsOfEarlierBatches(o, losses))
		if o.Record().ID == tx.organizationID {
			own = losses
		}
		reductions = reductions[n:]
	}
	return own
}

// accessLoss lists the users who lost the same team or role for the same reason.
type accessLoss struct {
	step  directory.LossStep
	users []directory.Number // active users, in ascending order
}

// groupAccessLosses groups the reductions of one organization by what was lost and why, in order of first occurrence.
func (tx *txn) groupAccessLosses(o *state.Organization, p command.Payload, reductions []feed.AccessReduction) (losses []accessLoss) {
	finder := lossCauseFinder{tx: tx, o: o, payload: p}
	positions := make(map[directory.LossStep]int)
	var buffer []directory.LossStep
	for i := range reductions {
		user := reductions[i].User
		if _, known := slices.BinarySearch(tx.lost, user.Number); known {
			continue
		}
		buffer = appendLostTeamsAndRoles(buffer[:0], &reductions[i])
		for _, lost := range buffer {
			step := finder.find(user, lost)
			position, ok := positions[step]
			if !ok {
				position = len(losses)
				positions[step], losses = position, append(losses, accessLoss{step: step})
			}
			losses[position].users = append(losses[position].users, user.Number)
		}
	}
	return losses
}

func (tx *txn) appendAccessLosses(o *state.Organization, losses []accessLoss) {
	for _, lost := range losses {
		loss := tx.beginLossStep(o, new(lost.step), len(lost.users))
		for _, user := range lost.users {
			o.AddLossFact(loss, directory.LossFact{User: user, Group: directory.LostAccess, Step: loss.Steps})
		}
		tx.finishAccessLossStep(o, loss, lost.users)
	}
}

// finishAccessLossStep stores a loss, and counts the users of its last step toward the alert.
func (tx *txn) finishAccessLossStep(o *state.Organization, loss *directory.Loss, users []directory.Number) {
	o.PutLoss(loss)
	if loss.Notified || tx.alertOnMassLoss(o, loss, users) { // An alert discards the recent losses, so do not add them.
		return
	}
	for _, user := range users {
		o.AddRecentLoss(user, false, tx.now)
	}
}

// appendLostTeamsAndRoles appends the teams and roles that one user lost.
func appendLostTeamsAndRoles(lost []directory.LossStep, reduction *feed.AccessReduction) []directory.LossStep {
	if reduction.Role != "" {
		lost = append(lost, directory.LossStep{Role: reduction.Role})
	}
	for _, role := range reduction.Roles {
		lost = append(lost, directory.LossStep{Role: role})
	}
	for _, team := range reduction.Teams {
		lost = append(lost, directory.LossStep{Team: team.Team, TeamName: team.Name, TeamKey: team.Key, Role: team.Role})
	}
	return lost
}

// A lossCauseFinder determines why users lost a team or a role.
type lossCauseFinder struct {
	tx      *txn
	o       *state.Organization
	payload command.Payload
	facts   directory.Facts  // set together with before
	before  *directory.Rules // previous group mappings, built on first use
	deriver directory.Deriver
}

func (c *lossCauseFinder) find(user *directory.User, lost directory.LossStep) directory.LossStep {
	cause := c.tx.cause
	switch c.payload.(type) {
	case *command.PutAccess:
		cause = c.findInMappings(user, &lost)
	case *command.ChangeGrants:
		cause.Cause = directory.LossManual
	case *command.DeleteTeam:
		cause.Cause = directory.LossTeamDeleted
	}
	cause.Team = lost.Team
	cause.TeamName = lost.TeamName
	cause.TeamKey = lost.TeamKey
	cause.Role = lost.Role
	return cause
}

// withAllTeams treats every team as stored, because new mappings may have deleted the record of a team that the previous ones granted.
type withAllTeams struct{ directory.Facts }

func (withAllTeams) StoredTeam(id directory.TeamID) (*directory.Team, bool) {
	return &directory.Team{ID: id}, true
}

// findInMappings determines why a user lost access when the group mappings changed. It looks for the group that
// provided the team or role under the previous mappings.
func (c *lossCauseFinder) findInMappings(user *directory.User, lost *directory.LossStep) (cause directory.LossStep) {
	if c.before == nil {
		before := c.o.AccessHistory()
		c.before, c.facts = directory.NewRules(before[len(before)-1]), c.o
		if c.tx.state.Level() >= levels.V0_42 {
			c.facts = withAllTeams{c.o}
		}
	}
	access := c.deriver.Derive(c.before, c.facts, user, c.tx.now)
	reasons := access.Reasons
	if lost.Team != "" {
		reasons = nil
		for _, team := range access.Teams {
			if team.ID == lost.Team {
				reasons = team.Reasons
			}
		}
	}
	cause.Cause = directory.LossRules
	for _, reason := range reasons {
		if reason.Kind != directory.ReasonGroup || reason.Role != lost.Role {
			continue
		}
		group, settings := reason.Membership.Group, c.o.Rules().Settings()
		cause.Cause = directory.LossMapping
		cause.Group = group.Number
		cause.GroupName = group.DisplayName
		if lost.Team == group.Team && settings.Mode == directory.AccessAuto &&
			!c.o.Rules().MatchesFilter(group.DisplayNameKey) {
			cause.Cause, cause.Filter = directory.LossFilter, settings.Auto.FilterSummary()
		}
		break
	}
	return cause
}
