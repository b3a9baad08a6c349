package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// The code in this file settles lost access once somebody ends its restored form on purpose. The same membership or
// grant can be part of several losses, including the one that records this end, so it is settled in all of them. Access that is lost
// again later has a new fact, which is open.

// settleMembership settles what a user lost through a group, or through a group that it has replaced.
func (tx *txn) settleMembership(o *state.Organization, user, group directory.Number) {
	if tx.state.Level() < levels.V0_44 {
		return
	}
	o.SettleLosses(user, func(loss uint64, fact directory.LossFact) bool {
		number := fact.Group
		if step, ok := o.LossStep(loss, fact.Step); ok {
			number = step.Group
		}
		current, ok := o.ResolveGroup(number)
		return ok && current.Number == group
	})
}

// settleMembershipsRestoredFrom must be called before the memberships are removed.
func (tx *txn) settleMembershipsRestoredFrom(o *state.Organization, loss *directory.Loss, user directory.Number) {
	for _, m := range slices.Collect(o.MembershipsOf(user)) {
		if m.Restored == loss.Seq {
			tx.settleMembership(o, user, m.Group.Number)
		}
	}
}

// settleEndedGrants settles the restored grants that a command has dropped, if that was the command's purpose.
func (tx *txn) settleEndedGrants(p command.Payload, dropped []*directory.Grant) {
	isOnPurpose := false
	switch p := p.(type) {
	case *command.ChangeGrants, *command.EndRestored:
		isOnPurpose = true
	case *command.KeepRestored:
		isOnPurpose = p.Manual
	}
	if !isOnPurpose || len(dropped) == 0 || tx.state.Level() < levels.V0_44 {
		return
	}
	if o, refusal := tx.writableOrganization(); refusal == nil {
		tx.settleGrants(o, dropped)
	}
}

// settleGrants settles the lost teams and roles that the restored ones among the grants stand for.
func (tx *txn) settleGrants(o *state.Organization, grants []*directory.Grant) {
	for _, grant := range grants {
		if grant.Loss == 0 || grant.Expired(tx.now) || tx.state.Level() < levels.V0_44 {
			continue
		}
		// The restored memberships of a user whom SCIM no longer manages have become grants.
		user, exists := o.UserByNumber(grant.User)
		standsForGroups := exists && !o.Rules().SCIMGroupsApplyTo(user)
		o.SettleLosses(grant.User, func(loss uint64, fact directory.LossFact) bool {
			if fact.IsMembership() {
				return standsForGroups && loss == grant.Loss
			}
			step, ok := o.LossStep(loss, fact.Step)
			if !ok || !fact.IsTeamOrRole() || step.Team != grant.Team {
				return false
			}
			areBuiltIn := step.Role.Rank() > 0 && grant.Role.Rank() > 0 // A user has only one of these in each place.
			return areBuiltIn || step.Role == grant.Role
		})
	}
}
