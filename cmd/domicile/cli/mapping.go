package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newMappingCommand() *cobra.Command {
	t := new(target)
	n := noun[api.Access]{target: t, table: rulesInForce}
	return group("mapping", "What the identity provider's groups lead to: teams and roles", t,
		show(n, "get", api.Do.GetAccess, "Show the rules in force"),
		newMappingExportCommand(t), newMappingPreviewCommand(t), newMappingApplyCommand(t), newMappingHistoryCommand(t),
		newMappingUndoCommand(t), newMappingTakeOverCommand(n),
		newWaitingCommand(t, "wait", "Receive groups, which give nothing until activate", true),
		newWaitingCommand(t, "activate", "Let groups lead to teams and roles, after a look at what that changes", false))
}

// rulesInForce shows the rules of the active mode. Those of the other mode are in the file that export writes.
func rulesInForce(a *api.Access) table {
	mode := a.Mode
	if a.Waiting {
		mode += ", waiting: groups give nothing yet"
	}
	rows := [][]string{{"mode", mode}}
	roles, byDefault := a.Auto.Roles, a.Auto.DefaultRole
	if a.Mode == "manual" {
		roles, byDefault = a.Manual.Roles, a.Manual.DefaultRole
		for _, m := range a.Manual.Teams {
			rows = append(rows, []string{"team", fmt.Sprintf("%s → %s, as %s", groupOfRule(m.Name, m.GroupState), cmp.Or(m.TeamName, m.Team), m.Role)})
		}
	} else {
		filter := "every group"
		if len(a.Auto.Filter) > 0 {
			filter = strings.Join(a.Auto.Filter, ", ")
		}
		rows = append(rows, []string{"teams of", filter}, []string{"in teams as", a.Auto.TeamRole})
	}
	for _, m := range roles {
		rows = append(rows, []string{"role", groupOfRule(m.Name, m.GroupState) + " → " + m.Role})
	}
	return table{rows: append(rows, []string{"everybody is", byDefault}, []string{"owner by group", yesOrNo(a.OwnerByGroup)})}
}

// groupOfRule names the group of a rule, and marks it if it was deleted.
func groupOfRule(name string, is api.GroupState) string {
	switch name = cmp.Or(name, "a group that was deleted long ago"); {
	case is.Now != "":
		return name + " (was deleted; another group has the name now: domicile mapping take-over)"
	case is.Gone:
		return name + " (was deleted)"
	}
	return name
}

func newMappingTakeOverCommand(n noun[api.Access]) *cobra.Command {
	return &cobra.Command{
		Use: "take-over ORGANIZATION [GROUP...]", Short: "Let groups take the place that deleted ones of the same name have in the rules",
		Long: "For an identity provider that deletes a group and makes it again without its externalId. Without GROUP, all such groups.",
		Args: Arguments(cobra.MinimumNArgs(1)), Example: "domicile mapping take-over acme IT",
		RunE: func(cmd *cobra.Command, args []string) error {
			return n.show(cmd, api.Do.TakeOverGroups.Row, args[:1], api.TakeOver{Groups: args[1:]})
		},
	}
}

func newMappingExportCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "export ORGANIZATION", Short: "Write the rules of both modes as a file that apply reads", Args: Arguments(cobra.ExactArgs(1)),
		Example: "domicile mapping export acme > acme.json",
		RunE: func(cmd *cobra.Command, args []string) error {
			access, err := call(t, cmd, api.Do.GetAccess, args[:1], nil)
			if err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), access.AccessFields)
		},
	}
}

func newMappingPreviewCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "preview ORGANIZATION FILE", Short: "Tell whom the rules of a file would give or take something", Args: Arguments(cobra.ExactArgs(2)),
	}
	convert := convertFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		rules, err := readDocument(args[1], cmd.InOrStdin())
		if err != nil {
			return err
		}
		preview, err := t.preview(cmd, args[0], rules, *convert)
		if err != nil {
			return err
		}
		return t.print(cmd.OutOrStdout(), preview, previewed(&preview))
	}
	return cmd
}

func convertFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("convert", false, "hand people who are here by hand already over to the identity provider")
}

func newMappingApplyCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply ORGANIZATION FILE", Short: "Put the rules of a file in force, after a look at what they change", Args: Arguments(cobra.ExactArgs(2)),
		Long: "Reads rules as export writes them. Groups and teams may be called by their names. Where a name stands beside an id,\n" +
			"both must mean the same. What the file does not name is as if nobody had chosen it.",
		Example: "domicile mapping apply acme acme.json",
	}
	how := meant(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		rules, err := readDocument(args[1], cmd.InOrStdin())
		if err != nil {
			return err
		}
		return t.apply(cmd, args[0], rules, how)
	}
	return cmd
}

// consent holds the confirmations that a person gives in advance for a change of rules.
type consent struct {
	yes     bool
	confirm string
	convert *bool
}

func meant(cmd *cobra.Command) *consent {
	how := &consent{convert: convertFlag(cmd)}
	cmd.Flags().BoolVar(&how.yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().StringVar(&how.confirm, "confirm", "", "the new default role, where everybody would be more than a member")
	return how
}

// newWaitingCommand makes the commands for a first connection.
func newWaitingCommand(t *target, verb, short string, waiting bool) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " ORGANIZATION", Short: short, Args: Arguments(cobra.ExactArgs(1))}
	how := meant(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		access, err := call(t, cmd, api.Do.GetAccess, args[:1], nil)
		if err != nil {
			return err
		}
		access.Waiting = waiting
		return t.apply(cmd, args[0], &access.AccessFields, how)
	}
	return cmd
}

func newMappingHistoryCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "history ORGANIZATION", Short: "List earlier group mappings that can be restored, newest first", Args: Arguments(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			before, err := t.versions(cmd, args[0])
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), before, listed(before, "VERSION version, CHANGED updated_at, BY actor, MODE mode", nil, "No rules were changed yet."))
		},
	}
}

func (t *target) versions(cmd *cobra.Command, organization string) ([]api.Access, error) {
	before, err := call(t, cmd, api.Do.ListAccessVersions, []string{organization}, nil)
	return before.Versions, err
}

func newMappingUndoCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "undo ORGANIZATION", Short: "Put rules back that were in force before, after a look at what that changes", Args: Arguments(cobra.ExactArgs(1)),
	}
	how := meant(cmd)
	version := cmd.Flags().Uint64("version", 0, "which, as history lists them; the last ones when not given")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		before, err := t.versions(cmd, args[0])
		if err != nil {
			return err
		}
		for i := range before {
			if before[i].Version == *version || !cmd.Flags().Changed("version") {
				return t.apply(cmd, args[0], &before[i].AccessFields, how)
			}
		}
		return fmt.Errorf("there are no such rules to put back; see domicile mapping history %s", args[0])
	}
	return cmd
}

// preview asks what rules would change: the first people, and all counts. To convert people, it first has to ask who they are.
func (t *target) preview(cmd *cobra.Command, organization string, rules map[string]any, convert bool) (api.AccessPreview, error) {
	preview, err := call(t, cmd, api.Do.PreviewAccess, []string{organization}, rules)
	if err != nil || !convert || len(preview.Collisions) == 0 {
		return preview, err
	}
	var ids []string
	for _, person := range preview.Collisions {
		ids = append(ids, person.ID)
	}
	rules["convert"] = ids
	return t.preview(cmd, organization, rules, false)
}

// apply shows what rules would change, asks for confirmation, and applies them. If the effect has changed by then, it shows the new preview
// and asks again.
func (t *target) apply(cmd *cobra.Command, organization string, rules any, how *consent) error {
	text, err := json.Marshal(rules)
	if err != nil {
		return err
	}
	body := make(map[string]any)
	if err := json.Unmarshal(text, &body); err != nil {
		return err
	}
	preview, err := t.preview(cmd, organization, body, *how.convert)
	if err != nil {
		return err
	}
	if how.confirm != "" {
		body["confirm"] = how.confirm
	}
	for {
		if !how.yes {
			if err := agree(cmd, &preview); err != nil {
				return err
			}
		}
		body["preview"] = preview.Digest
		access, err := call(t, cmd, api.Do.PutAccess, []string{organization}, body)
		refused, ok := errors.AsType[*apiError](err)
		switch {
		case err == nil:
			return t.print(cmd.OutOrStdout(), access, rulesInForce(&access))
		case !ok || refused.Preview == nil:
			return err
		case how.yes:
			return cmp.Or(new(Output).print(cmd.ErrOrStderr(), refused.Preview, previewed(refused.Preview)), err)
		}
		cmd.PrintErrln("Nothing was changed:", refused)
		preview = *refused.Preview
	}
}

// agree shows a preview and asks for confirmation.
func agree(cmd *cobra.Command, preview *api.AccessPreview) error {
	if err := new(Output).print(cmd.ErrOrStderr(), preview, previewed(preview)); err != nil {
		return err
	}
	if !atTerminal(cmd) {
		return Usagef("nothing was changed; add --yes to put these rules in force")
	}
	return ask(cmd, "Put these rules in force?")
}

// previewed shows a preview: important notes, then teams, roles and the first people.
func previewed(p *api.AccessPreview) table {
	t := table{rows: [][]string{{"people", fmt.Sprintf("%d of %d gain something, %d lose something", p.Gain, p.People, p.Lose)}}}
	for _, warning := range p.Warnings {
		t.rows = append(t.rows, []string{"note", warning})
	}
	for _, person := range p.Collisions {
		what := " is here already, and the identity provider could not create them: --convert hands them over"
		if person.Converted {
			what = " is handed over to the identity provider"
		}
		t.rows = append(t.rows, []string{"by hand", person.UserName + what})
	}
	const most = 50 // rows about teams, so that the top does not scroll away
	teams := slices.Clone(p.Teams)
	slices.SortStableFunc(teams, func(a, b api.TeamChange) int { return cmp.Compare(b.Gain+b.Lose, a.Gain+a.Lose) })
	for _, team := range teams[:min(len(teams), most)] {
		what := fmt.Sprintf("+%d −%d", team.Gain, team.Lose)
		if team.What != "" {
			what += ", " + team.What
		}
		t.rows = append(t.rows, []string{"team " + team.Name, what})
	}
	if more := len(p.Teams) - most; more > 0 {
		t.rows = append(t.rows, []string{"…", fmt.Sprintf("and %d more teams, all of which --output json lists", more)})
	}
	for _, role := range p.Roles {
		t.rows = append(t.rows, []string{"role " + role.Role, fmt.Sprintf("+%d −%d", role.Gain, role.Lose)})
	}
	for _, person := range p.Page {
		t.rows = append(t.rows, []string{person.UserName, held(&person.Before) + " → " + held(&person.After)})
	}
	if p.NextPageToken != "" {
		t.rows = append(t.rows, []string{"…", "and more people"})
	}
	return t
}

// held shows somebody's roles and teams in one line.
func held(a *api.UserAccess) string {
	words := append([]string{a.Role}, a.Roles...)
	for _, team := range a.Teams {
		word := team.Name
		if team.Role != "member" {
			word += " (" + team.Role + ")"
		}
		words = append(words, word)
	}
	return strings.Join(words, ", ")
}
