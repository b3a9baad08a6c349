package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// The code in this file makes a restore exact. A loss remembers the overrides and expiry dates that applied to the lost access,
// and a restore applies them again.

// droppedGrants returns the overrides and expiring grants that the command has removed so far.
func (tx *txn) droppedGrants() []*directory.Grant {
	for _, o := range tx.state.ChangedOrganizations() {
		if o.Record().ID == tx.organizationID {
			return o.Changes().DroppedGrants
		}
	}
	return nil
}

// recordLostGrants adds the dropped grants to the command's loss. It also adds the overrides that are still in place, because they
// may have ended by the time of the restore.
func (tx *txn) recordLostGrants(dropped []*directory.Grant, losses []accessLoss) {
	if len(dropped)+len(tx.lost)+len(losses) == 0 || tx.state.Level() < levels.V0_43 {
		return
	}
	o, refusal := tx.writableOrganization()
	if refusal != nil {
		return
	}
	loss, ok := o.OngoingLoss(tx.now, tx.actor)
	if !ok || loss.Last != tx.now {
		return
	}
	for _, grant := range slices.Concat(dropped, tx.findRemainingOverrides(o, losses)) {
		if user, ok := o.UserByNumber(grant.User); ok && !grant.Expired(tx.now) {
			_, isStored := o.Grant(grant)
			ended := grant.Override && !o.IsInTeam(user, grant.Team, tx.now)
			stayed := ended && isStored && tx.state.OutlastsMembership(grant)
			o.PutLostGrant(directory.LostGrant{Loss: loss.Seq, Grant: *grant, Ended: ended, Stayed: stayed})
		}
	}
}

// findRemainingOverrides returns the restricting overrides of the users whom the identity provider removed, and the overrides in
// the teams that users lost in another way. A change of the mappings, for example, drops no override.
func (tx *txn) findRemainingOverrides(o *state.Organization, losses []accessLoss) (overrides []*directory.Grant) {
	if !o.HasOverrides() {
		return nil
	}
	for _, user := range tx.lost {
		for grant := range o.GrantsOf(user) {
			if grant.IsRestriction() {
				overrides = append(overrides, grant)
			}
		}
	}
	for _, lost := range losses {
		for grant := range o.TeamGrantsAfter(lost.step.Team, lost.users[0]-1) {
			if grant.User > lost.users[len(lost.users)-1] {
				break
			}
			// An override with another role did not decide the lost one: the command has set it.
			if _, isLost := slices.BinarySearch(lost.users, grant.User); isLost && grant.Override && grant.Role == lost.step.Role {
				overrides = append(overrides, grant)
			}
		}
	}
	return overrides
}

// endLostPromotions keeps earlier losses from bringing back a promoting override that somebody has now removed or replaced.
func (tx *txn) endLostPromotions(o *state.Organization, removed *directory.Grant) {
	if !removed.Override || removed.Role == directory.RoleMember {
		return
	}
	for loss := range o.Losses() {
		for _, lost := range slices.Collect(o.LostGrantsOf(loss.Seq, removed.User)) {
			if lost.Override && lost.Team == removed.Team && lost.Role == removed.Role {
				ended := *lost
				ended.Expires = tx.now
				o.PutLostGrant(ended)
			}
		}
	}
}

// lostOverride is an override that a restore may bring back.
type lostOverride struct {
	*directory.LostGrant
	user       *directory.User
	roleBefore directory.RoleID // the user's role in the team before the restore; empty if there was none
}

// planOverrides selects a user's lost overrides in the teams that the restore concerns.
func (r *lossRestore) planOverrides(user *directory.User, teams []directory.TeamID) {
	for lost := range r.o.LostGrantsOf(r.loss.Seq, user.Number) {
		applies := lost.Ended || lost.Role == directory.RoleMember
		if lost.Override && applies && !lost.Expired(r.tx.now) && slices.Contains(teams, lost.Team) {
			r.overrides = append(r.overrides, lostOverride{lost, user, r.roleInTeam(user, lost.Team)})
		}
	}
}

// restoreOverride brings an override back, unless somebody has decided on the user's role in the team since the loss.
func (r *lossRestore) restoreOverride(lost lostOverride) bool {
	role := r.roleInTeam(lost.user, lost.Team)
	_, hasOverride := r.o.Grant(&lost.Grant)
	manual, isManual := r.o.Grant(&directory.Grant{User: lost.User, Team: lost.Team})
	switch {
	case role == "" || hasOverride:
		return false
	case lost.Ended && isManual && manual.Role != lost.Role:
		return false
	case (!lost.Ended || lost.Stayed) && role == lost.roleBefore: // It was removed later, and the restore has not raised the role.
		return false
	}
	override := lost.Grant
	r.tx.state.PutGrant(r.o, &override)
	r.byUser[lost.User].addGrant(r.o, &override)
	return true
}

// wasOverridden reports whether an override decided the user's role when the user lost the team.
func (r *lossRestore) wasOverridden(user directory.Number, team directory.TeamID) bool {
	for lost := range r.o.LostGrantsOf(r.loss.Seq, user) {
		if lost.Ended && lost.Team == team {
			return true
		}
	}
	return false
}

// findExpiry returns the end of a restored grant. It is no later than the end of the grant that was lost, which under an override
// may have had any role. An override that returns has its own end.
func (r *lossRestore) findExpiry(grant *directory.Grant) directory.Time {
	expires, anyRole := r.expires, r.wasOverridden(grant.User, grant.Team)
	for lost := range r.o.LostGrantsOf(r.loss.Seq, grant.User) {
		isSameGrant := lost.Team == grant.Team && (anyRole || lost.Role == grant.Role)
		wasTemporary := !lost.Ended && lost.Expires != 0
		if isSameGrant && wasTemporary {
			expires = min(expires, lost.Expires)
		}
	}
	return expires
}

func (r *lossRestore) roleInTeam(user *directory.User, id directory.TeamID) directory.RoleID {
	for _, team := range r.o.DeriveAccess(user, r.tx.now).Teams {
		if team.ID == id {
			return team.Role
		}
	}
	return ""
}

func appendTeamsOfGroup(teams []directory.TeamID, o *state.Organization, number directory.Number) []directory.TeamID {
	if group, ok := o.ResolveGroup(number); ok {
		for _, mapping := range o.Rules().TargetsOf(group).Teams {
			teams = append(teams, mapping.Team)
		}
	}
	return teams
}
