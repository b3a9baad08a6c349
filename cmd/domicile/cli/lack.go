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

// explainTeamOrRole prints why a user does or does not have a specific team or role.
func (t *target) explainTeamOrRole(cmd *cobra.Command, args []string) error {
	if name, _ := text.ParseName(args[2]); name == "" {
		return Usagef("ROLE is empty")
	}
	found, err := callOperation(t, cmd, api.Do.ExplainUserAccess, args[:2], url.Values{"of": {args[2]}})
	if err != nil {
		return err
	}
	switch found.Outcome {
	case "has":
		return t.print(cmd.OutOrStdout(), found.Access, accessTable(&found.Access))
	case "unknown":
		return fmt.Errorf("there is no team %q, and no such role", args[2])
	case "filtered":
		return t.PrintResult(cmd.OutOrStdout(), "There is no team %s: %s.", args[2], describeFilteredGroup(&found.Access.WithoutTeam[0]))
	}
	access := "a place in team " + found.TeamName
	if found.Role != "" {
		access = "the role " + found.Role
	}
	return t.PrintResult(cmd.OutOrStdout(), "%s does not have %s: %s.", found.UserName, access, describeMissingAccess(&found))
}

// describeMissingAccess explains why a user does not have a team or role.
func describeMissingAccess(explanation *api.AccessExplanation) string {
	var groups []string
	for _, name := range explanation.Groups {
		groups = append(groups, strconv.Quote(name))
	}
	mapped, pronoun := "group "+strings.Join(groups, "")+" leads there", "it"
	if len(groups) > 1 {
		mapped, pronoun = "groups "+strings.Join(groups, ", ")+" lead there", "any of them"
	}
	switch explanation.Outcome {
	case "deactivated":
		return "the person is deactivated"
	case "unmapped":
		return "no group leads there, and nobody gave it by hand"
	case "waiting":
		return mapped + ", but groups give nothing until domicile mapping activate"
	case "not_provisioned":
		return mapped + ", but groups count only for people whom the identity provider created"
	}
	return mapped + ", and the person is not in " + pronoun
}
