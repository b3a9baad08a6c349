package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newRoleCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.Role]{
		target: t, columns: "ID id, NAME name, DESCRIPTION description", firstRows: "id, name",
		emptyText: "No roles but owner, administrator and member, which every organization has.",
	}
	return newCommandGroup("role", "Roles that count in your applications, beside owner, administrator and member", t,
		newShowCommand(n, "create", do.CreateRole, "Add a role", "domicile role create --id billing --name Billing"),
		newListCommand(n, "list", do.ListRoles, ""),
		newShowCommand(n, "get", do.GetRole, "Show a role"),
		newShowCommand(n, "update", do.UpdateRole, "Change a role; what no flag names stays", "domicile role update billing --name Accounting"),
		newActionCommand(t, "delete", do.DeleteRole, "", "Role %s is deleted."))
}

func newGiveRoleCommand(t *target) *cobra.Command {
	cmd := newShowCommand(accessResource(t), "give-role", api.Do.GiveRole, "Give somebody a role in the organization by hand")
	cmd.Long = "Gives somebody a role in the organization: owner, administrator, or one of the region's (domicile role list)."
	cmd.Example = "domicile user give-role acme ada@acme.example administrator --expires 30d"
	return cmd
}

func newTakeRoleCommand(t *target) *cobra.Command {
	return newOperationCommand("take-role", api.Do.TakeRole.Spec, "Take back a role that somebody was given by hand", func(cmd *cobra.Command, args []string, _ any) error {
		return t.sendAndReport(cmd, api.Do.TakeRole.Spec, args, nil, "%s has the role %s by hand no more.", args[1], args[2])
	})
}
