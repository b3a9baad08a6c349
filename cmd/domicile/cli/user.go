package cli

import (
	"fmt"
	"reflect"
	"strings"

	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newUserCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.UserWithGroups]{
		target: t, columns: "USER NAME user_name, DISPLAY NAME display_name, SOURCE source, ACTIVE active, INVITED invitation.sent_at, UNTIL invitation.expires_at, CREATED created_at, ID id",
		emptyText: "No users.", firstRows: "id, user name, display name, emails, external id, active, source, groups", extraRows: userGroupsRow,
	}
	deleted := resource[api.UserWithGroups]{
		target: t, columns: "USER NAME user_name, SOURCE source, DELETED deleted.at, BY deleted.actor, ERASED deleted.expires_at, ID id", emptyText: "No deleted users.",
	}
	return newCommandGroup("user", "Users of an organization", t,
		newListCommand(n, "list", do.ListUsers, ""),
		newShowCommand(n, "get", do.GetUser, "Show a user, also a deleted one"),
		newUserInviteCommand(n),
		newShowCommand(n, "update", do.UpdateUser, "", "domicile user update acme ann@acme.example --name 'Ann Lee' --email ann.lee@acme.example"),
		newShowCommand(n, "reinvite", do.SendInvitation, ""),
		newActionCommand(t, "delete", do.DeleteUser, "", "User %s is deleted."),
		newUserConvertCommand(t), newUserRenameCommand(t),
		newListCommand(deleted, "deleted", do.ListDeletedUsers, "List the deleted users that may be restored"),
		newShowCommand(n, "restore", do.RestoreUser, ""), newActionCommand(t, "erase", do.EraseUser, "", "User %s is erased."),
		newGiveRoleCommand(t), newTakeRoleCommand(t), newUserExportCommand(t), newUserAttributesCommand(t), newSetReferenceCommand(t, "user", "ada@acme.example"))
}

// userGroupsRow returns a table row with the names of a user's groups.
func userGroupsRow(u *api.UserWithGroups) [][]string {
	var names []string
	for _, g := range u.Groups {
		names = append(names, g.DisplayName)
	}
	return [][]string{{"groups", orDash(strings.Join(names, ", "))}}
}

// userPlaceholder is the placeholder for a user argument in usage lines.
const userPlaceholder = "ID|NAME|EMAIL"

func newUserInviteCommand(n resource[api.UserWithGroups]) *cobra.Command {
	cmd := &cobra.Command{
		Use: "invite ORGANIZATION EMAIL", Short: "Make a user by hand, whom the IdP does not see", Args: ValidateArgs(cobra.ExactArgs(2)),
		Example: "domicile user invite acme ada@acme.example --team Payments --team-role administrator --expires 14d",
	}
	fields := addFieldFlags(cmd, reflect.TypeFor[api.NewUser]())
	teams := cmd.Flags().StringArray("team", nil, "id or name of a team to be in; may be repeated")
	teamRole := cmd.Flags().String("team-role", "member", "role in these teams: member or administrator")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		body, err := fields.body(cmd)
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("team-role") && len(*teams) == 0 {
			return Usagef("--team-role needs a --team")
		}
		body["email"] = args[1]
		invited := make([]api.InvitedTeam, len(*teams))
		for i, team := range *teams {
			invited[i] = api.InvitedTeam{Team: team, Role: *teamRole}
		}
		if len(invited) > 0 {
			body["teams"] = invited
		}
		return n.show(cmd, api.Do.InviteUser.Spec, args[:1], body)
	}
	return cmd
}

func newUserConvertCommand(t *target) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use: "convert ORGANIZATION ID|NAME|EMAIL… --to scim|invited", Short: "Hand users over to the IdP, or take them from it",
		Args: ValidateArgs(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if to != "scim" && to != "invited" {
				return Usagef("--to must be scim or invited")
			}
			ids, err := t.resolveUsers(cmd, args[0], args[1:]...)
			if err != nil {
				return err
			}
			n := resource[api.UserConversionResult]{target: t}
			return n.show(cmd, api.Do.ConvertUsers.Spec, args[:1], api.UserConversion{IDs: ids, To: to})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "scim or invited (required)")
	return cmd
}

func newUserRenameCommand(t *target) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "rename ORGANIZATION", Short: "Change every user name to the primary e-mail address, all or none",
		Args: ValidateArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			n := resource[api.UserRenamingResult]{target: t, table: renameTable}
			return n.show(cmd, api.Do.RenameUsers.Spec, args, api.UserRenaming{DryRun: dryRun})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "tell what it would do, and what collides")
	return cmd
}

// renameTable returns a table of the planned or completed renames, and of any conflicts.
func renameTable(r *api.UserRenamingResult) table {
	t := table{headers: []string{"USER", "FROM", "TO", "COLLIDES WITH"}, emptyText: "Every user has the address as name already."}
	for _, step := range r.Renames {
		t.rows = append(t.rows, []string{step.ID, step.From, step.To, "-"})
	}
	for _, c := range r.Collisions {
		t.rows = append(t.rows, []string{c.ID, "-", c.Address, c.With})
	}
	if more := r.Count - len(r.Renames) + r.CollisionCount - len(r.Collisions); more > 0 {
		t.rows = append(t.rows, []string{fmt.Sprintf("and %d more", more), "", "", ""})
	}
	return t
}
