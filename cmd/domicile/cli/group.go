package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newGroupCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.Group]{
		target: t, emptyText: "The identity provider has not provisioned any groups.",
		columns: "NAME display_name, MEMBERS members, LEADS TO, EXTERNAL ID external_id, ID id",
		computed: map[string]func(*api.Group) string{"LEADS TO": func(g *api.Group) string {
			var grants []string
			for _, team := range g.Teams {
				grants = append(grants, "team "+team.TeamName)
			}
			for _, role := range g.Roles {
				grants = append(grants, "role "+role)
			}
			return orDash(strings.Join(grants, ", "))
		}},
	}
	return newCommandGroup("group", "Manage the groups provisioned by an organization's identity provider", t,
		newListCommand(res, "list", do.ListGroups, "List groups and the teams and roles they are mapped to",
			"domicile group list acme --search engineering"),
		newChangedGroupsCommand(t), newConfirmGroupCommand(t),
		newActionCommand(t, "delete", do.DeleteGroup,
			"Delete a group from sign-ins, or one left over from SCIM provisioning (SCIM must be disabled)", "Deleted group %s."))
}

func newChangedGroupsCommand(t *target) *cobra.Command {
	res := resource[api.ChangedGroups]{target: t, table: func(list *api.ChangedGroups) table {
		return newListTable(list.Groups,
			"NAME display_name, FORMER EXTERNAL ID former_external_id, EXTERNAL ID external_id, CHANGED changed_at, ID id", nil,
			"No mapped group has a changed external ID.")
	}}
	return newShowCommand(res, "changed", api.Do.ListChangedGroups, "List the mapped groups whose external ID has changed")
}

func newConfirmGroupCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "confirm ORGANIZATION GROUP-ID...",
		Short: "Confirm that groups whose external ID has changed are mapped correctly",
		Args:  ValidateArgs(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := callOperation(t, cmd, api.Do.ListChangedGroups, args[:1], nil)
			if err != nil {
				return err
			}
			for _, id := range args[1:] {
				if !slices.ContainsFunc(list.Groups, func(group api.ChangedGroup) bool { return group.ID == id }) {
					return fmt.Errorf("%q is not the ID of a group that needs confirmation; run 'domicile group changed %s' to list those", id, args[0])
				}
			}
			return t.runOperationAndReport(cmd, api.Do.ConfirmChangedGroups.Spec, args[:1],
				api.GroupConfirmation{Groups: args[1:], Version: list.Version}, "Confirmed %s.", strings.Join(args[1:], ", "))
		},
	}
}
