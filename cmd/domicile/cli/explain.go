package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newExplainCommand() *cobra.Command {
	t := new(target)
	n := accessNoun(t)
	cmd := &cobra.Command{
		Use: "explain ORGANIZATION ID|NAME|EMAIL [TEAM|ROLE]", Short: "Tell somebody's roles and teams, and why they have each, or do not have one",
		Args:    Arguments(cobra.RangeArgs(2, 3)),
		Example: "domicile explain acme ada@acme.example\ndomicile explain acme ada@acme.example Payments",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 3 {
				return t.explainOne(cmd, args)
			}
			return n.show(cmd, api.Do.GetUserAccess.Row, args, nil)
		},
	}
	t.flags(cmd)
	return cmd
}

func accessNoun(t *target) noun[api.UserAccess] {
	return noun[api.UserAccess]{target: t, table: explained}
}

// explained shows access with its reasons.
func explained(access *api.UserAccess) table {
	s := table{headers: []string{"WHERE", "ROLE", "WHY"}, none: "No access: the person is deactivated."}
	row := func(where, role string, why []api.Reason) {
		for i, reason := range reasons(why) {
			if i > 0 {
				where, role = "", ""
			}
			s.rows = append(s.rows, []string{where, role, reason})
		}
	}
	if access.Role != "" {
		row("organization", strings.Join(append([]string{access.Role}, access.Roles...), ", "), access.Why)
	}
	for _, team := range access.Teams {
		row("team "+team.Name, team.Role, team.Why)
	}
	for _, group := range access.WithoutTeam {
		s.rows = append(s.rows, []string{"no team", "", filteredOut(&group)})
	}
	return s
}

func filteredOut(group *api.GroupWithoutTeam) string {
	was := ""
	if group.Formerly != "" {
		was = fmt.Sprintf(", which was %q,", group.Formerly)
	}
	return fmt.Sprintf("group %q%s makes none: the filter %s leaves it out", group.DisplayName, was, group.Filter)
}

// reasons says in words why somebody has a role.
func reasons(why []api.Reason) []string {
	words := make([]string, len(why))
	for i, r := range why {
		switch r.Kind {
		case "root":
			words[i] = "is the root user"
		case "default":
			words[i] = r.Role + ", as everybody"
		case "group":
			words[i] = fmt.Sprintf("%s by group %q", r.Role, r.Group.DisplayName)
		case "override":
			words[i] = r.Role + " instead, by hand"
		default:
			words[i] = r.Role + " by hand"
		}
		if r.Restored {
			words[i] += ", restored from loss " + r.Loss
		}
		if r.Since != nil {
			words[i] += " since " + day(*r.Since)
		}
		if r.Actor != "" {
			words[i] += " by " + r.Actor
		}
		if r.Request != "" {
			words[i] += " in request " + r.Request
		}
		if r.Expires != nil {
			words[i] += " until " + day(*r.Expires)
		}
	}
	return words
}
