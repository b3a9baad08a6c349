package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

var roleRule = putRule{
	limit: directory.MaxRoles, missing: "role %q not found", exists: "role %q already exists",
	tooMany: "a region can have at most %d roles; delete one first",
}

func putRole(tx *txn, p *command.PutRole) (command.Result, *directory.Error) {
	next := &directory.Role{ID: p.ID, RoleFields: p.RoleFields, Created: tx.now, Modified: tx.now, Version: tx.seq}
	if refusal := asRefusal(next.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	old, exists := tx.state.Role(p.ID)
	base := cmp.Or(old, next)
	if refusal := roleRule.check(string(p.ID), p.ExpectVersion, exists, base.Version,
		state.Roles.Count(tx.state)); refusal != nil {
		return command.Result{}, refusal
	}
	next.Created = base.Created
	state.Roles.Put(tx.state, next)
	tx.auditManual("role.changed", string(p.ID), p.Name, auditDiff(tx, old, next, roleAuditValues)...)
	return tx.resultForChange(next.Created), nil
}

func deleteRole(tx *txn, r *command.DeleteRole) (command.Result, *directory.Error) {
	role, ok := tx.state.Role(r.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "role %q not found", r.ID)
	}
	for o := range tx.state.Organizations() {
		if slices.Contains(findRolesInUse(o), r.ID) {
			return command.Result{}, directory.Errorf(directory.KindConflict, "",
				"role %q is still used by organization %s", r.ID, o.Record().Slug)
		}
	}
	state.Roles.Delete(tx.state, role)
	tx.auditManual("role.deleted", string(r.ID), "", auditDiff(tx, role, nil, roleAuditValues)...)
	return tx.resultForChange(role.Created), nil
}

// findRolesInUse returns the roles that are used in role assignments or in group mappings, whether automatic or manual.
func findRolesInUse(o *state.Organization) (roles []directory.RoleID) {
	settings := o.Rules().Settings()
	for _, mapping := range slices.Concat(settings.Auto.Roles, settings.Manual.Roles) {
		roles = append(roles, mapping.Role)
	}
	for grant := range o.AllGrants() {
		if grant.Team == "" && !slices.Contains(roles, grant.Role) {
			roles = append(roles, grant.Role)
		}
	}
	return roles
}

// checkRoleExists rejects a role that does not exist.
func (tx *txn) checkRoleExists(field string, id directory.RoleID) *directory.Error {
	if !tx.state.HasRole(id) {
		return directory.Errorf(directory.KindInvalid, field, "role %q not found", id)
	}
	return nil
}
