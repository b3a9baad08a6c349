package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func startReplacement(tx *txn, o *state.Organization, s *command.StartReplacement) (command.Result, *directory.Error) {
	connection, ok := o.Connection(s.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", s.Connection)
	}
	next := directory.Replacement{
		Former: directory.Client{Connection: connection.ID, Issuer: connection.Issuer, ClientID: connection.ClientID}, Started: tx.now,
	}
	switch old, exists := o.Replacement(); {
	case !exists:
		tx.audit("connection.replacement_started", string(connection.ID), "")
	case old.Former.Connection != connection.ID:
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"the identity provider of another connection is being replaced; finish or cancel that first")
	case old.Provider == s.Provider:
		return command.Result{}, nil
	default:
		next = *old
	}
	next.Provider = s.Provider
	o.PutReplacement(next)
	return tx.resultForChange(next.Started), nil
}

func startHandover(tx *txn, o *state.Organization, _ *command.StartHandover) (command.Result, *directory.Error) {
	r, ok := o.Replacement()
	if !ok {
		return command.Result{}, directory.NoReplacement()
	}
	if r.HandoverStarted != 0 {
		return command.Result{}, nil
	}
	if connection, ok := o.Connection(r.Former.Connection); !ok || !r.IsSwitched(connection) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "switch sign-in to the new identity provider first")
	}
	o.StartHandover(*r, tx.now)
	tx.audit("connection.handover_started", string(r.Former.Connection), "")
	return tx.resultForChange(r.Started), nil
}

func endReplacement(tx *txn, o *state.Organization, _ *command.EndReplacement) (command.Result, *directory.Error) {
	r, ok := o.Replacement()
	if !ok {
		return command.Result{}, directory.NoReplacement()
	}
	o.EndReplacement()
	tx.audit("connection.replacement_ended", string(r.Former.Connection), "")
	return tx.resultForChange(r.Started), nil
}

func recordClaims(_ *txn, o *state.Organization, c *command.RecordClaims) (command.Result, *directory.Error) {
	if len(c.Numbers) > command.MaxClaims {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "", "at most %d changes can be made in one request", command.MaxClaims)
	}
	var result command.Result
	if handover, ok := o.Handover(); ok {
		for _, n := range c.Numbers {
			result.Changed = handover.Claim(c.Group, n) || result.Changed
		}
	}
	return result, nil
}

func removeLeftover(tx *txn, o *state.Organization, r *command.RemoveLeftover) (command.Result, *directory.Error) {
	user, _ := o.User(r.User)
	group, _ := o.Group(r.Group)
	if !isLeftover(o, r, group, user) {
		return command.Result{}, directory.NoLeftover()
	}
	isOwner := user != nil && o.DeriveAccess(user, tx.now).Role == directory.RoleOwner
	makesOwners := user == nil && slices.Contains(o.Rules().TargetsOf(group).Roles, directory.RoleOwner)
	if !isOwner && !makesOwners { // Looking for another owner can take a scan of all users.
		return tx.applyRemoval(o, group, user)
	}
	checkpoint := tx.state.Publish()
	before, _ := checkpoint.Organization(tx.organizationID)
	after, _ := tx.state.WritableOrganization(tx.organizationID) // The checkpoint shares o.
	result, refusal := tx.applyRemoval(after, group, user)
	if refusal == nil {
		refusal = state.CheckOwnersKeepAccess(before, after, tx.actor, tx.now)
	}
	if refusal != nil {
		tx.state.RollBack(checkpoint)
		tx.cause, tx.lost, tx.preparedLosses = directory.LossStep{}, nil, nil
		return command.Result{}, refusal
	}
	return result, nil
}

// isLeftover reports whether a command names a leftover. The group and the user are nil unless it names them and they exist.
func isLeftover(o *state.Organization, r *command.RemoveLeftover, group *directory.Group, user *directory.User) bool {
	handover, ok := o.Handover()
	switch {
	case !ok:
		return false
	case r.Group == "":
		return user != nil && handover.IsLeftoverUser(user)
	case r.User == "":
		return group != nil && handover.IsLeftoverGroup(group)
	}
	return group != nil && user != nil && handover.IsLeftoverMembership(group, user)
}

// applyRemoval deletes a user or a group, or removes the user from the group if neither is nil.
func (tx *txn) applyRemoval(o *state.Organization, group *directory.Group, user *directory.User) (command.Result, *directory.Error) {
	switch {
	case group == nil:
		return deleteUser(tx, o, &command.DeleteUser{ID: user.ID})
	case user == nil:
		return deleteGroup(tx, o, &command.DeleteGroup{ID: group.ID})
	}
	tx.audit("user.removed_from_group", string(user.ID), group.DisplayName)
	return updateGroup(tx, o, &command.UpdateGroup{ID: group.ID, Mode: command.MembersDelta, Remove: []directory.ResourceID{user.ID}})
}
