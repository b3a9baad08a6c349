package fsm

import (
	"fmt"
	"maps"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// The code in this file restores lost access, and can undo such a restore. A lost group membership is restored as a
// separate "restored membership". A lost team or role is restored as a grant. In both cases, the data from the identity
// provider is unchanged.

// restoreLoss restores the access that users lost. It skips deactivated and deleted users. It also skips access that
// the identity provider has already given back. The command is idempotent.
func restoreLoss(tx *txn, o *state.Organization, r *command.RestoreLoss) (command.Result, *directory.Error) {
	loss, refusal := findLoss(o, r.Loss, r.Users)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if loss.Expired(tx.now) {
		return command.Result{}, lossNotFoundError(r.Loss)
	}
	memberships, grants := findRestorableAccess(o, loss, r)
	switch {
	case o.RestoredMembershipCount()+len(memberships) > directory.MaxRestored:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d restored memberships", directory.MaxRestored)
	case len(grants) > 0 && o.GrantCount()+len(grants) > directory.MaxGrants:
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d manually assigned roles and team memberships", directory.MaxGrants)
	}
	changed := false
	for _, membership := range memberships {
		if _, ok := o.FindGroupForRestore(membership); !ok && tx.state.Level() >= levels.V0_11 {
			continue // already restored by this loop, possibly through an equivalent group
		}
		changed = true
		// Drop old team role overrides, which the restored membership would otherwise reactivate.
		tx.state.DropStaleOverrides(o, membership.User)
		o.RestoreMembership(loss.Seq, membership.User, membership.Group, tx.membershipStartTime())
	}
	for _, fact := range grants {
		changed = tx.restoreAsGrant(o, loss, fact) || changed
	}
	if !changed {
		return command.Result{}, nil
	}
	o.UpdateLoss(loss.Seq, func(l *directory.Loss) { l.RestoredBy = tx.actor })
	tx.audit("loss.restored", fmt.Sprint(r.Loss), "")
	return tx.resultForChange(loss.Begun), nil
}

// findRestorableAccess returns what a command would restore: group memberships, and the teams and roles to restore as grants.
func findRestorableAccess(
	o *state.Organization, loss *directory.Loss, r *command.RestoreLoss,
) (memberships, grants []directory.LossFact) {
	for _, id := range r.Users {
		user, ok := o.User(id)
		if !ok || !user.Active {
			continue
		}
		for fact := range o.LossFactsOf(loss.Seq, user.Number) {
			step, _ := o.LossStep(loss.Seq, fact.Step)
			if !r.Selector.Matches(loss, fact, step) {
				continue
			}
			if fact.Group == directory.LostAccess {
				grants = append(grants, fact)
			} else if group, ok := o.FindGroupForRestore(fact); ok && o.Rules().SCIMGroupsApplyTo(user) {
				memberships = append(memberships, directory.LossFact{User: fact.User, Group: group})
			}
		}
	}
	return memberships, grants
}

// restoreAsGrant restores a user's lost team or role as a grant. It returns false if the user already has that access,
// or if the access cannot be granted.
func (tx *txn) restoreAsGrant(o *state.Organization, loss *directory.Loss, fact directory.LossFact) bool {
	step, ok := o.LossStep(loss.Seq, fact.Step)
	user, userExists := o.UserByNumber(fact.User)
	if !ok || !userExists || step.IsCoveredBy(o.DeriveAccess(user, tx.now)) {
		return false
	}
	if step.Team == "" && tx.checkRoleExists("role", step.Role) != nil {
		return false
	}
	if _, stored := o.StoredTeam(step.Team); !stored && step.Team != "" {
		if o.StoredTeamCount() >= directory.MaxTeams {
			return false
		}
		tx.ensureTeamStored(o, step.Team)
		if _, stored := o.StoredTeam(step.Team); !stored {
			o.PutTeam(&directory.Team{
				ID:         step.Team,
				TeamFields: directory.TeamFields{Name: step.TeamName},
				NameKey:    step.TeamKey,
				Created:    tx.now,
				Modified:   tx.now,
				Version:    tx.seq,
			})
		}
	}
	tx.state.PutGrant(o, &directory.Grant{
		User: fact.User, Team: step.Team, Role: step.Role, Converted: true, Created: tx.now, Actor: tx.actor, Loss: loss.Seq,
	})
	return true
}

func revokeRestoredAccess(tx *txn, o *state.Organization, r *command.EndRestored) (command.Result, *directory.Error) {
	loss, refusal := findLoss(o, r.Loss, r.Users)
	if refusal != nil {
		return command.Result{}, refusal
	}
	changed := false
	for _, id := range r.Users {
		number, ok := o.NumberOf(id)
		if !ok {
			deleted, ok := o.DeletedUser(id)
			if !ok {
				continue
			}
			number = deleted.User.Number
		}
		changed = o.RemoveMembershipsRestoredFrom(loss.Seq, number) || changed
		changed = tx.state.DropRestoredGrants(o, loss.Seq, number, func(*directory.Grant) bool { return true }) || changed
		tx.state.DropStaleOverrides(o, number)
	}
	if !changed {
		return command.Result{}, nil
	}
	tx.audit("loss.restore_ended", fmt.Sprint(r.Loss), "")
	return tx.resultForChange(loss.Begun), nil
}

// dropRedundantRestoredGrants deletes a restored grant once a group provides the same access. Otherwise the user would
// keep that access after the group stops providing it.
func (tx *txn) dropRedundantRestoredGrants() {
	if o, ok := tx.state.Organization(tx.organizationID); !ok || !o.HasRestoredGrants() {
		return // the common case
	}
	var deriver directory.Deriver
	for _, o := range tx.state.ChangedOrganizations() {
		for _, number := range slices.Sorted(maps.Keys(o.Changes().People)) {
			if user, ok := o.UserByNumber(number); ok {
				access := deriver.Derive(o.Rules(), o, user, tx.now)
				tx.state.DropRestoredGrants(o, 0, number, func(grant *directory.Grant) bool {
					return isCoveredByGroup(&access, grant)
				})
			}
		}
	}
}

// isCoveredByGroup reports whether the user's groups already provide at least as much access as the given grant.
func isCoveredByGroup(access *directory.Access, grant *directory.Grant) bool {
	covers := func(reason directory.Reason) bool {
		return reason.Kind == directory.ReasonGroup &&
			(reason.Role == grant.Role || grant.Role.Rank() > 0 && reason.Role.Rank() > grant.Role.Rank())
	}
	if grant.Team == "" {
		return slices.ContainsFunc(access.Reasons, covers)
	}
	return slices.ContainsFunc(access.Teams, func(team directory.TeamAccess) bool {
		return team.ID == grant.Team && slices.ContainsFunc(team.Reasons, covers)
	})
}

func findLoss(o *state.Organization, seq uint64, users []directory.ResourceID) (*directory.Loss, *directory.Error) {
	if len(users) > directory.MaxLossBatch {
		return nil, directory.Errorf(directory.KindTooLarge, "users",
			"at most %d users can be specified in one request", directory.MaxLossBatch)
	}
	loss, ok := o.Loss(seq)
	if !ok {
		return nil, lossNotFoundError(seq)
	}
	return loss, nil
}

func lossNotFoundError(seq uint64) *directory.Error {
	return directory.Errorf(directory.KindNotFound, "", "loss record %d not found", seq)
}
