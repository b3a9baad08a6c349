package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newRoleCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := noun[api.Role]{
		target: t, columns: "ID id, NAME name, DESCRIPTION description", first: "id, name",
		none: "No roles but owner, administrator and member, which every organization has.",
	}
	return group("role", "Roles that count in your applications, beside owner, administrator and member", t,
		show(n, "create", do.CreateRole, "Add a role", "domicile role create --id billing --name Billing"),
		list(n, "list", do.ListRoles, ""),
		show(n, "get", do.GetRole, "Show a role"),
		show(n, "update", do.UpdateRole, "Change a role; what no flag names stays", "domicile role update billing --name Accounting"),
		say(t, "delete", do.DeleteRole, "", "Role %s is deleted."))
}

func newGiveRoleCommand(t *target) *cobra.Command {
	cmd := show(accessNoun(t), "give-role", api.Do.GiveRole, "Give somebody a role in the organization by hand")
	cmd.Long = "Gives somebody a role in the organization: owner, administrator, or one of the region's (domicile role list)."
	cmd.Example = "domicile user give-role acme ada@acme.example administrator --expires 30d"
	return cmd
}

func newTakeRoleCommand(t *target) *cobra.Command {
	return commandFor("take-role", api.Do.TakeRole.Row, "Take back a role that somebody was given by hand", func(cmd *cobra.Command, args []string, _ any) error {
		return t.do(cmd, api.Do.TakeRole.Row, args, nil, "%s has the role %s by hand no more.", args[1], args[2])
	})
}
