package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// minPreparedUsers is the number of users from which a change of the group mappings is prepared.
const minPreparedUsers = 1000

// mappingEffects holds what follows from a change of the group mappings. Finding it takes most of the command's time, because the
// access of every affected user is derived before and after the change.
type mappingEffects struct {
	source *state.Organization // the organization before the change
	level  uint64
	rules  *directory.Rules // after the change
	events []*directory.EventRow
	teams  []directory.TeamID // the teams that have an event of their own
	losses []accessLoss
	grants *state.DroppedGrants
}

func isLargeMappingChange(view *state.View, c *command.Command) bool {
	o, ok := view.Organization(c.Organization)
	if !ok {
		return false
	}
	active, deactivated := o.UserCountsByStatus()
	return active+deactivated >= minPreparedUsers
}

// prepareMappingChange runs the real handler on a fork. It converts no users, because a conversion stores the command's seq and time.
func prepareMappingChange(tx *txn, payload command.Payload) any {
	p := *payload.(*command.PutAccess)
	p.Convert = nil
	source, ok := tx.state.Organization(tx.organizationID)
	// Before v0.42, the cause of one user's loss can depend on another's grant. A leader of v0.42 may still have such a level.
	if !ok || tx.state.Level() < levels.V0_42 || len(p.MoveTeams) > 0 { // A move needs its members' access for the feed.
		return nil
	}
	o, _ := tx.writableOrganization()
	if _, refusal := putAccess(tx, o, &p); refusal != nil {
		return nil
	}
	tx.dropRedundantRestoredGrants()
	events, teams, reductions := feed.Prepare(o)
	return &mappingEffects{
		source, tx.state.Level(), o.Rules(), events, teams, tx.groupAccessLosses(o, &p, reductions), state.FindDroppedGrants(source, o),
	}
}

// replaceMappings activates new group mappings. With a usable preparation, it derives access only for the users whom the command
// converts, and for those who have changed since. The preparation supplies the effects on all others.
//
// Those others are not listed as changed, so withOwnerProtection compares only the mappings for them. That is enough, because
// mappings with the same owner groups and default role make the same users owners.
func (tx *txn) replaceMappings(o *state.Organization, p *command.PutAccess, next *directory.AccessSettings) {
	previous := o.Rules().Settings().Manual.Teams
	tx.storeMappedTeams(o, next.Manual.Teams)
	effects, isPrepared := tx.findMappingEffects(o)
	if !isPrepared {
		if tx.state.Level() >= levels.V0_19 {
			o.SaveFormerGroupTeamsForFeed()
		}
		if tx.state.Level() >= levels.V0_43 {
			o.PutAccessForAffected(next, p.MoveTeams)
		} else {
			o.PutAccess(next)
		}
		tx.dropUnmappedTeamRecords(o, previous)
		return
	}
	diff := o.DiffAccess(effects.source, effects.rules)
	converted, _ := o.ResolveIDsToNumbers(p.Convert)
	diff.Add(converted, effects.teams)
	o.PutPreparedAccess(next, diff, effects.events)
	tx.dropUnmappedTeamRecords(o, previous)
	o.DropPreparedGrants(effects.grants, diff)
	tx.preparedLosses, tx.usedPrepared = updatePreparedLosses(o, effects.losses, diff), true
}

// findMappingEffects returns the command's preparation, or false if there is no usable one.
func (tx *txn) findMappingEffects(o *state.Organization) (*mappingEffects, bool) {
	effects, ok := tx.prepared.(*mappingEffects)
	active, deactivated := o.UserCountsByStatus() // Without users, the unprepared path may not trim the feed.
	if !ok || active+deactivated == 0 {
		return nil, false
	}
	return effects, effects.level == tx.state.Level() && effects.source.Rules() == o.Rules()
}

// updatePreparedLosses removes the users in diff from the losses, and gives their teams and groups the current names.
func updatePreparedLosses(o *state.Organization, prepared []accessLoss, diff *state.AccessDiff) (losses []accessLoss) {
	for _, loss := range prepared {
		if loss.users = diff.RemoveUsersFrom(loss.users); len(loss.users) == 0 {
			continue
		}
		if loss.step.Team != "" {
			team := o.Changes().LastKnownTeam(o, loss.step.Team)
			loss.step.TeamName, loss.step.TeamKey = team.Name, team.Key
		}
		if group, ok := o.ResolveGroup(loss.step.Group); ok {
			loss.step.GroupName = group.DisplayName
		}
		losses = append(losses, loss)
	}
	return losses
}

// mergeAccessLosses merges the losses of two distinct sets of users.
func mergeAccessLosses(prepared, fresh []accessLoss) []accessLoss {
	positions := make(map[directory.LossStep]int, len(fresh))
	for i := range fresh {
		positions[fresh[i].step] = i
	}
	merged := fresh
	for _, loss := range prepared {
		if i, ok := positions[loss.step]; ok {
			merged[i].users = state.MergeNumbers(loss.users, merged[i].users)
		} else {
			merged = append(merged, loss)
		}
	}
	// Restore the order of groupAccessLosses: by first user, and then as in appendLostTeamsAndRoles.
	slices.SortFunc(merged, func(a, b accessLoss) int {
		return cmp.Or(cmp.Compare(a.users[0], b.users[0]), cmp.Compare(a.step.Team, b.step.Team),
			cmp.Compare(b.step.Role.Rank(), a.step.Role.Rank()), cmp.Compare(a.step.Role, b.step.Role))
	})
	return merged
}

// appendAccessLossesInBulk has the same result as appendAccessLosses, but inserts the facts of all steps in one sorted pass.
func (tx *txn) appendAccessLossesInBulk(o *state.Organization, losses []accessLoss) {
	steps, facts := make([][]directory.Number, len(losses)), 0
	for i := range losses {
		steps[i], facts = losses[i].users, facts+len(losses[i].users)
	}
	if facts == 0 || !o.HasRoomForLosses(len(steps), facts) { // What a step evicts depends on the facts of the steps before it.
		tx.appendAccessLosses(o, losses)
		return
	}
	var seq uint64
	for _, lost := range losses {
		loss := tx.beginLossStep(o, new(lost.step), len(lost.users))
		seq = loss.Seq
		tx.finishAccessLossStep(o, loss, lost.users)
	}
	o.UpdateLoss(seq, func(loss *directory.Loss) { o.AddLostAccessFacts(loss, steps) })
}
