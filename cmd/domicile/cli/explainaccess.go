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
		return UsageErrorf("ROLE must not be empty")
	}
	found, err := callOperation(t, cmd, api.Do.ExplainUserAccess, args[:2], url.Values{"of": {args[2]}})
	if err != nil {
		return err
	}
	switch found.Outcome {
	case "has":
		return t.print(cmd.OutOrStdout(), found.Access, newUserAccessTable(&found.Access))
	case "unknown":
		if hints := describeUnusedSources(&found); hints != "" {
			return fmt.Errorf("team or role %q not found.%s", args[2], strings.TrimSuffix(hints, "."))
		}
		return fmt.Errorf("team or role %q not found", args[2])
	case "filtered":
		return t.PrintResult(cmd.OutOrStdout(), "Team %s does not exist: %s.", args[2],
			describeExcludedGroup(&found.Access.WithoutTeam[0]))
	}
	access := "membership in team " + found.TeamName
	if found.Role != "" {
		access = "the role " + found.Role
	}
	return t.PrintResult(cmd.OutOrStdout(), "%s does not have %s: %s.%s", found.UserName, access, describeMissingAccess(&found),
		describeUnusedSources(&found))
}

// describeMissingAccess explains why a user does not have a team or role.
func describeMissingAccess(explanation *api.AccessExplanation) string {
	var groups []string
	for _, name := range explanation.Groups {
		groups = append(groups, strconv.Quote(name))
	}
	mapped := "group " + strings.Join(groups, "") + " is mapped to it"
	pronoun := "it"
	if len(groups) > 1 {
		mapped = "groups " + strings.Join(groups, ", ") + " are mapped to it"
		pronoun = "any of those groups"
	}
	switch explanation.Outcome {
	case "deactivated":
		return "the user is deactivated, blocked or held"
	case "unmapped":
		return "no group is mapped to it, and it was not assigned manually"
	case "waiting":
		return mapped + ", but group mappings have no effect until you run 'domicile mapping activate'"
	case "not_provisioned":
		return mapped + ", but group mappings apply only to users provisioned by the identity provider"
	}
	if explanation.InChangedGroup {
		return mapped + ", but the user's membership counts only once an owner confirms the group's new external ID; see 'domicile group changed'"
	}
	if explanation.InNestedGroup {
		return mapped + ", but the user is not directly in " + pronoun
	}
	return mapped + ", but the user is not in " + pronoun
}
