package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/feed"
	"domicile/fsm/state"
)

// accessEffects holds the events and losses of a prepared command that changes the access of many users. Finding them takes most of
// the command's time, because each user's access is derived before and after the change.
type accessEffects struct {
	source *state.Organization // the organization before the change
	level  uint64
	events []*directory.EventRow
	teams  []directory.TeamID // the teams that have an event of their own
	losses []accessLoss
}

// collectAccessEffects is called on a fork, after the command's handler has turned source into o.
func (tx *txn) collectAccessEffects(source, o *state.Organization, p command.Payload) accessEffects {
	tx.dropRedundantRestoredGrants()
	events, teams, reductions := feed.Prepare(o)
	return accessEffects{source, tx.state.Level(), events, teams, tx.groupAccessLosses(o, p, reductions)}
}

// appliesTo reports whether the effects are still right for the users whom DiffAccess does not list.
func (e *accessEffects) appliesTo(tx *txn, o *state.Organization) bool {
	return e.level == tx.state.Level() && e.source.Rules() == o.Rules()
}

// useAccessEffects supplies the events and losses of the users who are not in diff. It is called after the change, and modifies e.
func (tx *txn) useAccessEffects(o *state.Organization, e *accessEffects, diff *state.AccessDiff) {
	o.AddPreparedEvents(e.events, diff)
	tx.preparedLosses, tx.usedPrepared = updatePreparedLosses(o, e.losses, diff), true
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
	o.UpdateLoss(seq, func(loss *directory.Loss) { o.AddLossFacts(loss, directory.LostAccess, steps) })
}
