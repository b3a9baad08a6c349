package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// groupEffects holds what follows from deleting a group.
type groupEffects struct {
	accessEffects
	group   *directory.Group
	removal *state.MemberRemoval
	// unprepared lists the members who have an override or lose a grant. What happens to those can depend on the time.
	unprepared []directory.Number
}

// findDeletedGroup returns the group that a command would delete.
func findDeletedGroup(o *state.Organization, p command.Payload) (*directory.Group, bool) {
	if leftover, ok := p.(*command.RemoveLeftover); ok {
		group, exists := o.Group(leftover.Group)
		return group, exists && leftover.User == ""
	}
	return o.Group(p.(*command.DeleteGroup).ID)
}

func isLargeGroupDeletion(o *state.Organization, p command.Payload) bool {
	group, ok := findDeletedGroup(o, p)
	return ok && o.CountMembersUpTo(group.Number, minPreparedUsers) == minPreparedUsers
}

// prepareGroupDeletion runs the real handler on a fork.
func prepareGroupDeletion(tx *txn, p command.Payload) any {
	source, ok := tx.findPreparableOrganization()
	if !ok {
		return nil
	}
	group, ok := findDeletedGroup(source, p)
	if !ok {
		return nil
	}
	o, _ := tx.writableOrganization()
	if _, refusal := deleteGroup(tx, o, &command.DeleteGroup{ID: group.ID}); refusal != nil {
		return nil
	}
	effects := &groupEffects{
		accessEffects: tx.collectAccessEffects(source, o, p), group: group, removal: source.PrepareMemberRemoval(group.Number),
	}
	for member := range source.MembersOf(group.Number) {
		grants := slices.Collect(source.GrantsOf(member))
		hasOverride := slices.ContainsFunc(grants, func(g *directory.Grant) bool { return g.Override })
		if hasOverride || !slices.Equal(grants, slices.Collect(o.GrantsOf(member))) {
			effects.unprepared = append(effects.unprepared, member)
		}
	}
	return effects
}

// removeGroup deletes a group with its memberships, and records the loss. With a usable preparation, it derives access only for the
// members who have changed since, and for the unprepared ones.
//
// The others are not listed as changed, so withOwnerProtection does not look at them. That is enough, because it refuses to delete a
// group that grants the owner role.
func (tx *txn) removeGroup(o *state.Organization, group *directory.Group) {
	effects, ok := tx.prepared.(*groupEffects)
	isPrepared := ok && effects.appliesTo(tx, o) && effects.group.Number == group.Number && effects.group.DisplayName == group.DisplayName
	if !isPrepared {
		tx.recordMembershipLoss(o, group.Number, tx.removeGroupAndEachMember(o, group))
		return
	}
	diff := o.DiffAccess(effects.source, o.Rules())
	diff.Add(effects.unprepared, nil)
	prepared := o.RemovePreparedMembers(effects.removal, diff)
	others := tx.removeGroupAndEachMember(o, group)
	tx.recordMembershipLossInBulk(o, group.Number, prepared, others)
	tx.useAccessEffects(o, &effects.accessEffects, diff)
}

// removeGroupAndEachMember returns the members that the group had.
func (tx *txn) removeGroupAndEachMember(o *state.Organization, group *directory.Group) []directory.Number {
	members := o.CollectMembers(group.Number)
	o.DeleteGroup(group)
	tx.recordFormerGroup(o, group, members)
	return members
}

// recordMembershipLossInBulk has the same result as recordMembershipLoss for two sorted lists of members, but reads no user's record.
// The prepared members need not be in tx.lost, because they have no override, and their access is not compared.
func (tx *txn) recordMembershipLossInBulk(o *state.Organization, group directory.Number, prepared, others []directory.Number) {
	if !tx.isFromProvider() {
		return
	}
	prepared, others = o.WithoutWithheld(group, prepared), o.WithoutWithheld(group, others)
	users, active := o.FilterSCIMUsers(state.MergeNumbers(prepared, others))
	if len(users) == 0 {
		return
	}
	if o.Rules().Settings().Waiting {
		active = nil // While the mappings are on hold, nobody loses access.
	}
	loss := tx.beginLossStep(o, new(membershipLossStep(o, group)), len(users))
	o.AddLossFacts(loss, group, [][]directory.Number{users})
	tx.finishAccessLossStep(o, loss, active)
	tx.lost, _ = o.FilterSCIMUsers(others)
}
