package cli

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/text"
)

// explainOne says why somebody has one team or role, or why not.
func (t *target) explainOne(cmd *cobra.Command, args []string) error {
	if name, _ := text.Name(args[2]); name == "" {
		return Usagef("ROLE is empty")
	}
	found, err := call(t, cmd, api.Do.ExplainUserAccess, args[:2], url.Values{"of": {args[2]}})
	if err != nil {
		return err
	}
	switch found.Outcome {
	case "has":
		return t.print(cmd.OutOrStdout(), found.Access, explained(&found.Access))
	case "unknown":
		return fmt.Errorf("there is no team %q, and no such role", args[2])
	case "filtered":
		return t.Done(cmd.OutOrStdout(), "There is no team %s: %s.", args[2], filteredOut(&found.Access.WithoutTeam[0]))
	}
	what := "a place in team " + found.TeamName
	if found.Role != "" {
		what = "the role " + found.Role
	}
	return t.Done(cmd.OutOrStdout(), "%s does not have %s: %s.", found.UserName, what, lacking(&found))
}

// lacking says why somebody does not have a team or role.
func lacking(found *api.AccessExplanation) string {
	var groups []string
	for _, name := range found.Groups {
		groups = append(groups, strconv.Quote(name))
	}
	leads, them := "group "+strings.Join(groups, "")+" leads there", "it"
	if len(groups) > 1 {
		leads, them = "groups "+strings.Join(groups, ", ")+" lead there", "any of them"
	}
	switch found.Outcome {
	case "deactivated":
		return "the person is deactivated"
	case "unmapped":
		return "no group leads there, and nobody gave it by hand"
	case "waiting":
		return leads + ", but groups give nothing until domicile mapping activate"
	case "not_provisioned":
		return leads + ", but groups count only for people whom the identity provider created"
	}
	return leads + ", and the person is not in " + them
}
