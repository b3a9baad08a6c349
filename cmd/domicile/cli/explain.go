package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

func newExplainCommand() *cobra.Command {
	t := new(target)
	res := newUserAccessResource(t)
	cmd := &cobra.Command{
		Use:     "explain ORGANIZATION ID|NAME|EMAIL [TEAM|ROLE]",
		Short:   "Explain why a user has or lacks a role or team membership",
		Args:    ValidateArgs(cobra.RangeArgs(2, 3)),
		Example: "domicile explain acme ada@acme.example\ndomicile explain acme ada@acme.example Payments",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 3 {
				return t.explainTeamOrRole(cmd, args)
			}
			return res.runAndPrint(cmd, api.Do.GetUserAccess.Spec, args, nil)
		},
	}
	t.addFlags(cmd)
	return cmd
}

func newUserAccessResource(t *target) resource[api.UserAccess] {
	return resource[api.UserAccess]{target: t, table: newUserAccessTable}
}

// newUserAccessTable returns a table of a user's roles and teams, with the reasons for each.
func newUserAccessTable(access *api.UserAccess) table {
	s := table{headers: []string{"WHERE", "ROLE", "WHY"}, emptyText: "No access: the user is deactivated, blocked or held."}
	addRows := func(scope, role string, causes []api.Reason) {
		for i, reason := range formatReasons(causes) {
			if i > 0 {
				scope, role = "", ""
			}
			s.rows = append(s.rows, []string{scope, role, reason})
		}
	}
	if access.Role != "" {
		addRows("organization", strings.Join(append([]string{access.Role}, access.Roles...), ", "), access.Reasons)
	}
	for _, team := range access.Teams {
		addRows("team "+team.Name, team.Role, team.Reasons)
	}
	for _, override := range access.Dormant {
		// The command "team remove" needs the ID of a team that has disappeared.
		addRows(fmt.Sprintf("not in team %s (%s)", cmp.Or(override.Name, "without a name"), override.Team), "", []api.Reason{override.Reason})
	}
	for _, group := range access.WithoutTeam {
		s.rows = append(s.rows, []string{"no team", "", describeExcludedGroup(&group)})
	}
	return s
}

func describeExcludedGroup(group *api.GroupWithoutTeam) string {
	formerName := ""
	if group.Formerly != "" {
		formerName = fmt.Sprintf(", formerly %q,", group.Formerly)
	}
	return fmt.Sprintf("group %q%s does not create a team because the filter %s excludes it", group.DisplayName,
		formerName, group.Filter)
}

// formatReasons describes each of the reasons why a user has a role.
func formatReasons(reasons []api.Reason) []string {
	lines := make([]string, len(reasons))
	for i, r := range reasons {
		switch r.Kind {
		case "root":
			lines[i] = "is the root user"
		case "default":
			lines[i] = r.Role + ", the default role"
		case "group":
			lines[i] = fmt.Sprintf("%s through group %q", r.Role, r.Group.DisplayName)
		case "override":
			lines[i] = r.Role + " as a manual override"
		default:
			if lines[i] = r.Role; !r.Restored {
				lines[i] += " assigned manually"
			}
		}
		if r.Restored {
			lines[i] += ", restored from loss " + r.Loss
		}
		if r.Since != nil {
			lines[i] += " since " + formatTime(*r.Since)
		}
		if r.Actor != "" {
			lines[i] += " by " + formatActor(&r)
		}
		if r.Request != "" {
			lines[i] += " in request " + r.Request
		}
		if r.Mapped != nil {
			lines[i] += ", mapped since " + formatTime(*r.Mapped)
		}
		if r.Expires != nil {
			lines[i] += " until " + formatTime(*r.Expires)
		}
	}
	return lines
}

// formatActor returns the actor's name. For any actor but a user it adds the kind, as in: token "Okta".
func formatActor(r *api.Reason) string {
	switch kind := directory.ParseActor(r.Actor).Kind; {
	case r.ActorName == "":
		return r.Actor
	case kind == directory.ActorUser:
		return r.ActorName
	default:
		return fmt.Sprintf("%s %q", kind, r.ActorName)
	}
}
