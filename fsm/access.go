package fsm

import (
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// changeGrants adds and removes manual grants. It validates the whole command before it writes anything. Access that
// users get from groups is not affected.
func changeGrants(tx *txn, o *state.Organization, g *command.ChangeGrants) (command.Result, *directory.Error) {
	if len(g.Drop)+len(g.Put) > directory.MaxGrantsBatch {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "",
			"at most %d changes can be made in one request", directory.MaxGrantsBatch)
	}
	drop, refusal := tx.resolveGrants(o, g.Drop, false)
	if refusal != nil {
		return command.Result{}, refusal
	}
	put, refusal := tx.resolveGrants(o, g.Put, true)
	if refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := checkGrantLimits(o, put); refusal != nil {
		return command.Result{}, refusal
	}
	changed := false
	for _, grant := range drop {
		changed = tx.removeGrant(o, grant) || changed
	}
	tx.dropStaleRoleOverrides(o, drop, put) // do this first, so that a new grant cannot reactivate a stale override
	for _, grant := range put {
		changed = tx.dropContradictedOverride(o, grant) || changed
	}
	for _, grant := range put {
		changed = tx.addGrant(o, grant) || changed
	}
	for _, grant := range g.Put {
		// Whoever gives a role answers for it, or a leaver could pass one on through somebody else's invitation.
		if !g.KeepSenders && grant.Team == "" && grant.Role.Rank() >= directory.RoleAdministrator.Rank() {
			changed = tx.adoptInvitation(o, grant.User) || changed
		}
	}
	tx.dropStaleRoleOverrides(o, drop)
	if !changed {
		return command.Result{}, nil
	}
	tx.auditGrants(g)
	return tx.resultForChange(tx.now), nil
}

// auditGrants records changed grants in the audit log. The entry lists up to two grants of the first affected user, and
// counts the rest.
func (tx *txn) auditGrants(g *command.ChangeGrants) {
	const maxListed = 2
	all := slices.Concat(g.Put, g.Drop)
	var items []string
	var changes []directory.AuditChange
	for i, grant := range all {
		if grant.User != all[0].User || len(items) == maxListed {
			items = append(items, fmt.Sprintf("and %d more", len(all)-i))
			break
		}
		item := "+" + string(grant.Role)
		if i >= len(g.Put) {
			item = "-" + string(grant.Role)
		}
		if grant.Team != "" {
			item += " of team " + string(grant.Team)
		}
		items = append(items, item)
		if i < len(g.Put) && tx.state.Level() >= levels.V0_43 {
			changes = append(changes, diffValues(nil, []auditValue{timeValue("expires_at", grant.Expires)})...)
		}
	}
	tx.audit("access.changed", string(all[0].User), strings.Join(items, ", "), slices.Compact(changes)...)
}

func checkGrantLimits(o *state.Organization, put []*directory.Grant) *directory.Error {
	if o.GrantCount()+len(put) > directory.MaxGrants {
		return directory.Errorf(directory.KindTooLarge, "",
			"an organization can have at most %d manually assigned roles and team memberships", directory.MaxGrants)
	}
	var newTeams []directory.TeamID
	for _, grant := range put {
		if _, stored := o.StoredTeam(grant.Team); !stored && grant.Team != "" && !grant.Override {
			newTeams = append(newTeams, grant.Team)
		}
	}
	slices.Sort(newTeams)
	if o.StoredTeamCount()+len(slices.Compact(newTeams)) > directory.MaxTeams {
		return directory.Errorf(directory.KindTooLarge, "",
			"at most %d teams in an organization can have manually added members", directory.MaxTeams)
	}
	return nil
}

// removeGrant removes the stored grants that have the same key as the given grant, and reports whether there were any.
// This includes grants that were converted from group access. If grant.Role is set, the role must match too.
func (tx *txn) removeGrant(o *state.Organization, grant *directory.Grant) bool {
	removed := false
	for _, old := range findGrantsLike(o, grant) {
		if grant.Role == "" || grant.Role == old.Role {
			tx.state.DropGrant(o, old)
			tx.endLostPromotions(o, old)
			removed = true
		}
	}
	return removed
}

// findGrantsLike returns the stored grants that a manual grant would replace: the regular one, the converted one and the restored one.
func findGrantsLike(o *state.Organization, manual *directory.Grant) (found []*directory.Grant) {
	converted := *manual
	converted.Converted = true
	restored := converted
	restored.Loss, restored.Expires = 1, directory.Never // Any loss and any expiry make the same key.
	for _, key := range []*directory.Grant{manual, &converted, &restored} {
		if old, ok := o.Grant(key); ok {
			found = append(found, old)
		}
	}
	return found
}

// addGrant stores a grant and reports whether anything changed. It replaces any grant with the same key, even one that
// was converted from group access.
func (tx *txn) addGrant(o *state.Organization, grant *directory.Grant) bool {
	replaced := findGrantsLike(o, grant)
	if len(replaced) == 1 && !replaced[0].Converted && replaced[0].Role == grant.Role && replaced[0].Expires == grant.Expires {
		return false
	}
	if grant.Team != "" && !grant.Override {
		tx.ensureTeamStored(o, grant.Team)
	}
	tx.state.PutGrant(o, grant)
	for _, old := range replaced {
		if old.Converted {
			tx.state.DropGrant(o, old)
		}
		if old.Role != grant.Role {
			tx.endLostPromotions(o, old)
		}
	}
	return true
}

// dropContradictedOverride removes an override that would replace the role of a new manual membership, and reports
// whether it did. That applies to a restriction, and to a held override of a user who is not in the team.
func (tx *txn) dropContradictedOverride(o *state.Organization, grant *directory.Grant) bool {
	override, ok := o.Grant(&directory.Grant{User: grant.User, Team: grant.Team, Override: true})
	if !ok || override.Role == grant.Role {
		return false
	}
	isContradicted := !grant.Override && tx.state.OutlastsMembership(override)
	if user, ok := o.UserByNumber(grant.User); ok && override.HeldFor != "" && !o.IsInTeam(user, grant.Team, tx.now) {
		isContradicted = true
	}
	if isContradicted {
		tx.state.DropGrant(o, override)
	}
	return isContradicted
}

func (tx *txn) dropStaleRoleOverrides(o *state.Organization, lists ...[]*directory.Grant) {
	for _, grant := range slices.Concat(lists...) {
		tx.state.DropStaleOverrides(o, grant.User)
	}
}

// resolveGrants converts a command's grants to grant records by looking up their users. If validate is true, it also
// checks that each grant can be added.
func (tx *txn) resolveGrants(
	o *state.Organization, list []command.Grant, validate bool,
) ([]*directory.Grant, *directory.Error) {
	grants := make([]*directory.Grant, 0, len(list))
	for _, g := range list {
		user, ok := o.User(g.User)
		if !ok {
			return nil, directory.Errorf(directory.KindNotFound, "", "user %q not found", g.User)
		}
		grant := tx.newGrant(user.Number, &g)
		grants = append(grants, grant)
		if !validate {
			continue
		}
		checked := *grant
		if tx.state.OutlastsMembership(grant) {
			checked.Override = false // A restore from a backup brings it back even if the user is out of the team.
		}
		if refusal := tx.validateGrant(o, user, &checked); refusal != nil {
			return nil, refusal
		}
	}
	return grants, nil
}

func (tx *txn) newGrant(user directory.Number, g *command.Grant) *directory.Grant {
	return &directory.Grant{
		User: user, Team: g.Team, Override: g.Override, Role: g.Role, Expires: g.Expires, Created: tx.now, Actor: tx.actor,
	}
}

func (tx *txn) validateGrant(o *state.Organization, user *directory.User, grant *directory.Grant) *directory.Error {
	if refusal := asRefusal(grant.Validate()); refusal != nil {
		return refusal
	}
	if grant.Expired(tx.now) {
		return expiryInPastError()
	}
	if grant.Team == "" {
		return tx.checkRoleExists("role", grant.Role)
	}
	if _, fromGroup := teamSourceGroup(o, grant.Team); !fromGroup {
		if _, stored := o.StoredTeam(grant.Team); !stored {
			return directory.Errorf(directory.KindNotFound, "", "team %q not found", grant.Team)
		}
	}
	if grant.Override && !o.IsInTeam(user, grant.Team, tx.now) {
		return directory.NothingToOverrideError(user.ID, grant.Team)
	}
	return nil
}

// putAccess replaces the organization's access settings. It does not change memberships or team role overrides, so
// reverting to the previous settings restores all access.
//
// If the new settings remove a user from a team, the user's role override in that team becomes inactive until the
// settings are reverted. If the user's memberships change in the meantime, an override that raises the role is deleted.
func putAccess(tx *txn, o *state.Organization, p *command.PutAccess) (command.Result, *directory.Error) {
	old := o.Rules().Settings()
	if p.ExpectVersion != old.Version {
		return command.Result{}, directory.Errorf(directory.KindStale, "",
			"the settings have changed; the current version is %d (expected %d)",
			old.Version, p.ExpectVersion)
	}
	next := p.Settings
	if p.KeepTeams {
		next.Manual.Teams = withKeptTeams(o, next.Manual.Teams)
	}
	if refusal := asRefusal(next.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.validateMappedRoles(o, &next); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := tx.validateMappedTeams(o, next.Manual.Teams); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := validateConversion(o, p.Convert, directory.SourceSCIM); refusal != nil {
		return command.Result{}, refusal
	}
	if refusal := validateTeamMoves(o, p.MoveTeams); refusal != nil {
		return command.Result{}, refusal
	}
	before := accessAuditValues(o, tx.state.Level())
	next.Actor = tx.actor
	next.Modified = tx.now
	next.Version = tx.seq
	tx.replaceMappings(o, p, &next)
	moved := tx.moveTeams(o, p.MoveTeams)
	tx.changeUserSource(o, p.Convert, directory.SourceSCIM)
	var changes []directory.AuditChange
	if tx.shouldAuditManual() {
		changes = diffValues(before, append(accessAuditValues(o, tx.state.Level()), listValue("moved_teams", moved)))
	}
	tx.audit("access.rules_changed", "", next.Mode.String(), changes...)
	return tx.resultForChange(tx.now), nil
}

// validateMappedRoles rejects group mappings to roles that do not exist, or that the group cannot grant.
func (tx *txn) validateMappedRoles(o *state.Organization, s *directory.AccessSettings) *directory.Error {
	for _, mapping := range slices.Concat(s.Auto.Roles, s.Manual.Roles) {
		if refusal := tx.checkRoleExists("roles", mapping.Role); refusal != nil {
			return refusal
		}
	}
	for _, mapping := range slices.Concat(s.Auto.Roles, s.Manual.Roles) {
		if group, ok := o.GroupByOrigin(mapping.Group); ok && group.IsFromSignIn() && mapping.Role == directory.RoleOwner {
			return directory.Errorf(directory.KindInvalid, "roles", "group %q comes from sign-ins, so it cannot grant the owner role",
				group.DisplayName)
		}
	}
	return nil
}

// convertGroupAccessToGrants converts the access that a user gets from groups into grants. It is called when the identity
// provider stops managing the user. These grants are stored separately from manual grants, and are not subject to
// limits because the user already had this access.
func (tx *txn) convertGroupAccessToGrants(o *state.Organization, user *directory.User) {
	for _, grant := range tx.grantsFromGroups(o, user) {
		if old, ok := o.Grant(grant); ok && old.Role.Rank() >= grant.Role.Rank() {
			continue
		}
		if grant.Team != "" {
			tx.ensureTeamStored(o, grant.Team)
		}
		tx.state.PutGrant(o, grant)
	}
}

// dropConvertedGrants removes the grants that convertGroupAccessToGrants created for a user. It removes a grant only if
// the user's groups provide that access again.
func (tx *txn) dropConvertedGrants(o *state.Organization, user *directory.User) {
	for _, grant := range tx.grantsFromGroups(o, user) {
		if old, ok := o.Grant(grant); ok {
			tx.state.DropGrant(o, old)
		}
	}
}

// grantsFromGroups returns the access that a user's groups from SCIM provide, in the form of converted grants. It treats the user
// as active and managed by the identity provider. What a restored membership provides keeps that membership's end.
func (tx *txn) grantsFromGroups(o *state.Organization, user *directory.User) (grants []*directory.Grant) {
	provisioned := *user
	provisioned.Source, provisioned.Active = directory.SourceSCIM, true
	access := o.DeriveAccess(&provisioned, tx.now)
	add := func(team directory.TeamID, reason directory.Reason) {
		isFromSCIM := reason.Kind == directory.ReasonGroup && !reason.Membership.Group.IsFromSignIn()
		if isFromSCIM && (team != "" || reason.Role != directory.RoleMember) {
			grant := &directory.Grant{User: user.Number, Team: team, Role: reason.Role, Converted: true, Created: tx.now, Actor: tx.actor}
			if term := reason.Membership.Term; term != nil {
				grant.Loss, grant.Expires, grant.Actor = reason.Membership.Restored, term.Expires, term.Actor
			}
			grants = append(grants, grant)
		}
	}
	for _, reason := range access.Reasons {
		add("", reason)
	}
	for _, team := range access.Teams {
		for _, reason := range team.Reasons {
			add(team.ID, reason)
		}
	}
	return grants
}

// migrateConvertedUsers creates the grants of users who were switched to manual management before v0.5. Since then, the switch
// converts their group access into grants.
func (tx *txn) migrateConvertedUsers() {
	for _, found := range slices.Collect(tx.state.Organizations()) {
		o, _ := tx.state.WritableOrganization(found.Record().ID)
		o.UpgradeAccess()
		for user := range o.AllUsers() {
			if user.Source != directory.SourceSCIM {
				tx.convertGroupAccessToGrants(o, user)
			}
		}
		for deleted := range o.DeletedUsers() {
			if deleted.User.Source != directory.SourceSCIM {
				tx.convertDeletedUserAccessToGrants(o, deleted)
			}
		}
	}
}

// convertDeletedUserAccessToGrants is like convertGroupAccessToGrants, but for a deleted user. It converts the access
// that the user's groups would provide if the user were restored now.
func (tx *txn) convertDeletedUserAccessToGrants(o *state.Organization, deleted *directory.DeletedUser) {
	for _, group := range deleted.Groups {
		o.AddMember(group, deleted.User.Number, 0)
	}
	tx.convertGroupAccessToGrants(o, deleted.User)
	for _, group := range deleted.Groups {
		o.RemoveMember(group, deleted.User.Number)
	}
}
