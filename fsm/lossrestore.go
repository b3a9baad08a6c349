package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strings"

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
	restore := lossRestore{tx: tx, o: o, loss: loss, expires: tx.restoredExpiry()}
	if refusal := restore.plan(r); refusal != nil {
		return command.Result{}, refusal
	}
	changed := restore.restoreMemberships()
	for _, fact := range restore.grants {
		changed = restore.restoreAsGrant(fact) || changed
	}
	for _, override := range restore.overrides {
		changed = restore.restoreOverride(override) || changed
	}
	if !changed {
		return command.Result{}, nil
	}
	o.UpdateLoss(loss.Seq, func(l *directory.Loss) { l.RestoredBy = tx.actor })
	for _, items := range restore.done {
		tx.auditRestored("user.access_restored", loss, items)
	}
	tx.audit("loss.restored", fmt.Sprint(r.Loss), "")
	return tx.resultForChange(loss.Begun), nil
}

// restoredExpiry returns the end of access that is restored or extended now. Before v0.43, there is none.
func (tx *txn) restoredExpiry() directory.Time {
	if tx.state.Level() < levels.V0_43 {
		return 0
	}
	return tx.now + directory.RestoredLifetime
}

// A lossRestore applies one RestoreLoss command.
type lossRestore struct {
	tx      *txn
	o       *state.Organization
	loss    *directory.Loss
	expires directory.Time

	memberships, grants []directory.LossFact
	overrides           []lostOverride
	concernsGroups      bool // The selection includes a lost membership, even one that the user has regained.

	done   []*restoredItems // in the order of the command's users
	byUser map[directory.Number]*restoredItems
}

// plan finds what the command may restore, and checks the limits.
func (r *lossRestore) plan(c *command.RestoreLoss) *directory.Error {
	o := r.o
	r.byUser = make(map[directory.Number]*restoredItems)
	for _, id := range c.Users {
		if user, ok := o.User(id); ok && user.Active {
			r.planUser(user, c)
		}
	}
	switch grants := len(r.grants) + len(r.overrides); {
	case r.concernsGroups && o.Rules().Settings().Waiting && r.tx.state.Level() >= levels.V0_43: // No override could return.
		return directory.Errorf(directory.KindConflict, "", "the group mappings are on hold. Activate them before you restore group memberships")
	case o.RestoredMembershipCount()+len(r.memberships) > directory.MaxRestored:
		return directory.Errorf(directory.KindTooLarge, "", "an organization can have at most %d restored memberships", directory.MaxRestored)
	case grants > 0 && o.GrantCount()+grants > directory.MaxGrants:
		return directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d manually assigned roles and team memberships", directory.MaxGrants)
	}
	return nil
}

func (r *lossRestore) planUser(user *directory.User, c *command.RestoreLoss) {
	o := r.o
	var teams []directory.TeamID // includes those that the user has regained in another way
	for fact := range o.LossFactsOf(r.loss.Seq, user.Number) {
		step, _ := o.LossStep(r.loss.Seq, fact.Step)
		switch {
		case !c.Selector.Matches(r.loss, fact, step), fact.Settled && !c.IncludeSettled:
		case fact.IsTeamOrRole():
			if r.grants = append(r.grants, fact); step != nil {
				teams = append(teams, step.Team)
			}
		case fact.IsMembership() && o.Rules().SCIMGroupsApplyTo(user):
			if group, ok := o.FindGroupForRestore(fact); ok {
				r.memberships = append(r.memberships, directory.LossFact{User: fact.User, Group: group})
			}
			teams, r.concernsGroups = appendTeamsOfGroup(teams, o, fact.Group), true
		}
	}
	r.planOverrides(user, teams)
	if r.byUser[user.Number] == nil {
		r.byUser[user.Number] = &restoredItems{user: user}
		r.done = append(r.done, r.byUser[user.Number])
	}
}

func (r *lossRestore) restoreMemberships() (changed bool) {
	tx, o := r.tx, r.o
	for _, m := range r.memberships {
		if _, ok := o.FindGroupForRestore(m); !ok && tx.state.Level() >= levels.V0_11 {
			continue // already restored by this loop, possibly through an equivalent group
		}
		changed = true
		// Drop old team role overrides, which the restored membership would otherwise reactivate.
		tx.state.DropStaleOverrides(o, m.User)
		o.RestoreMembership(r.loss.Seq, m.User, m.Group, tx.membershipStartTime())
		if r.expires != 0 {
			o.PutRestoredTerm(directory.RestoredTerm{User: m.User, Group: m.Group, Actor: strings.Clone(tx.actor), Expires: r.expires})
			group, _ := o.ResolveGroup(m.Group)
			r.byUser[m.User].addGroup(group, r.expires)
		}
	}
	return changed
}

// restoreAsGrant restores a user's lost team or role as a grant. It returns false if the user already has that access,
// or if the access cannot be granted.
func (r *lossRestore) restoreAsGrant(fact directory.LossFact) bool {
	tx, o, loss := r.tx, r.o, r.loss
	step, ok := o.LossStep(loss.Seq, fact.Step)
	user, userExists := o.UserByNumber(fact.User)
	if !ok || !userExists {
		return false
	}
	if r.wasOverridden(fact.User, step.Team) { // The step has the override's role, which must end with the override.
		step = new(*step)
		step.Role = directory.RoleMember
	}
	if step.IsCoveredBy(o.DeriveAccess(user, tx.now)) {
		return false
	}
	if step.Team == "" && tx.checkRoleExists("role", step.Role) != nil {
		return false
	}
	grant := &directory.Grant{
		User: fact.User, Team: step.Team, Role: step.Role, Converted: true, Created: tx.now, Actor: tx.actor, Loss: loss.Seq,
	}
	if grant.Expires = r.findExpiry(grant); grant.Expired(tx.now) || r.isOverridden(user, step.Team) {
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
	tx.state.PutGrant(o, grant)
	r.byUser[fact.User].addGrant(o, grant)
	return true
}

// isOverridden reports whether an override decides a user's role in a team, so that a grant would change nothing.
func (r *lossRestore) isOverridden(user *directory.User, team directory.TeamID) bool {
	_, has := r.o.Grant(&directory.Grant{User: user.Number, Team: team, Override: true})
	return has && r.tx.state.Level() >= levels.V0_43 && r.o.IsInTeam(user, team, r.tx.now)
}

func revokeRestoredAccess(tx *txn, o *state.Organization, r *command.EndRestored) (command.Result, *directory.Error) {
	loss, refusal := findLoss(o, r.Loss, r.Users)
	if refusal != nil {
		return command.Result{}, refusal
	}
	changed := false
	for _, id := range r.Users {
		user := o.UserIncludingDeleted(id)
		if user == nil {
			continue
		}
		number := user.Number
		items := findRestoredItems(o, loss, user)
		items.expires = 0
		tx.auditRestored("user.restored_access_ended", loss, items)
		tx.settleMembershipsRestoredFrom(o, loss, number)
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
