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
	n := noun[api.UserWithGroups]{
		target: t, columns: "USER NAME user_name, DISPLAY NAME display_name, SOURCE source, ACTIVE active, INVITED invitation.sent_at, UNTIL invitation.expires_at, CREATED created_at, ID id",
		none: "No users.", first: "id, user name, display name, emails, external id, active, source, groups", more: groupsOf,
	}
	deletedUsers := noun[api.UserWithGroups]{
		target: t, columns: "USER NAME user_name, SOURCE source, DELETED deleted.at, BY deleted.actor, ERASED deleted.expires_at, ID id", none: "No deleted users.",
	}
	return group("user", "Users of an organization", t,
		list(n, "list", do.ListUsers, ""),
		show(n, "get", do.GetUser, "Show a user, also a deleted one"),
		newUserInviteCommand(n),
		show(n, "update", do.UpdateUser, "", "domicile user update acme ann@acme.example --name 'Ann Lee' --email ann.lee@acme.example"),
		show(n, "reinvite", do.SendInvitation, ""),
		say(t, "delete", do.DeleteUser, "", "User %s is deleted."),
		newUserConvertCommand(t), newUserRenameCommand(t),
		list(deletedUsers, "deleted", do.ListDeletedUsers, "List the deleted users that may be restored"),
		show(n, "restore", do.RestoreUser, ""), say(t, "erase", do.EraseUser, "", "User %s is erased."),
		newGiveRoleCommand(t), newTakeRoleCommand(t), newUserExportCommand(t), newUserAttributesCommand(t), newSetReferenceCommand(t, "user", "ada@acme.example"))
}

// groupsOf names the groups that a user is in.
func groupsOf(u *api.UserWithGroups) [][]string {
	var names []string
	for _, g := range u.Groups {
		names = append(names, g.DisplayName)
	}
	return [][]string{{"groups", orDash(strings.Join(names, ", "))}}
}

// calledSo is the name of a user argument in usage texts.
const calledSo = "ID|NAME|EMAIL"

func newUserInviteCommand(n noun[api.UserWithGroups]) *cobra.Command {
	cmd := &cobra.Command{
		Use: "invite ORGANIZATION EMAIL", Short: "Make a user by hand, whom the IdP does not see", Args: Arguments(cobra.ExactArgs(2)),
		Example: "domicile user invite acme ada@acme.example --team Payments --team-role administrator --expires 14d",
	}
	fields := fieldsOf(cmd, reflect.TypeFor[api.NewUser]())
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
		return n.show(cmd, api.Do.InviteUser.Row, args[:1], body)
	}
	return cmd
}

func newUserConvertCommand(t *target) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use: "convert ORGANIZATION ID|NAME|EMAIL… --to scim|invited", Short: "Hand users over to the IdP, or take them from it",
		Args: Arguments(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if to != "scim" && to != "invited" {
				return Usagef("--to must be scim or invited")
			}
			ids, err := t.users(cmd, args[0], args[1:]...)
			if err != nil {
				return err
			}
			n := noun[api.UserConversionResult]{target: t}
			return n.show(cmd, api.Do.ConvertUsers.Row, args[:1], api.UserConversion{IDs: ids, To: to})
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "scim or invited (required)")
	return cmd
}

func newUserRenameCommand(t *target) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use: "rename ORGANIZATION", Short: "Change every user name to the primary e-mail address, all or none",
		Args: Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			n := noun[api.UserRenamingResult]{target: t, table: renamed}
			return n.show(cmd, api.Do.RenameUsers.Row, args, api.UserRenaming{DryRun: dryRun})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "tell what it would do, and what collides")
	return cmd
}

// renamed shows a plan of new user names, or what was done.
func renamed(r *api.UserRenamingResult) table {
	t := table{headers: []string{"USER", "FROM", "TO", "COLLIDES WITH"}, none: "Every user has the address as name already."}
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
