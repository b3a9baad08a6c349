package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newRoleCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.Role]{
		target: t, columns: "ID id, NAME name, DESCRIPTION description", firstRows: "id, name",
		emptyText: "No custom roles. Every organization has the built-in roles owner, administrator and member.",
	}
	return newCommandGroup("role",
		"Manage custom roles, which your applications can use alongside owner, administrator and member", t,
		newShowCommand(res, "create", do.CreateRole, "Create a role", "domicile role create --id billing --name Billing"),
		newListCommand(res, "list", do.ListRoles, ""),
		newShowCommand(res, "get", do.GetRole, "Show a role"),
		newShowCommand(res, "update", do.UpdateRole, "Update a role; only the specified fields change",
			"domicile role update billing --name Accounting"),
		newActionCommand(t, "delete", do.DeleteRole, "", "Deleted role %s."))
}

func newAssignRoleCommand(t *target) *cobra.Command {
	cmd := newShowCommand(newUserAccessResource(t), "give-role", api.Do.GiveRole,
		"Manually assign an organization role to a user")
	cmd.Long = "Assigns an organization role to a user: owner, administrator, or a custom role (see 'domicile role list')."
	cmd.Example = "domicile user give-role acme ada@acme.example administrator --expires 30d"
	return cmd
}

func newRevokeRoleCommand(t *target) *cobra.Command {
	return newOperationCommand("take-role", api.Do.TakeRole.Spec, "Remove a manually assigned role from a user",
		func(cmd *cobra.Command, args []string, _ any) error {
			return t.runOperationAndReport(cmd, api.Do.TakeRole.Spec, args, nil,
				"%s no longer has the manually assigned role %s.", args[1], args[2])
		})
}
