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
	n := resource[api.Access]{target: t, table: mappingsTable}
	return newCommandGroup("mapping", "What the identity provider's groups lead to: teams and roles", t,
		newShowCommand(n, "get", api.Do.GetAccess, "Show the rules in force"),
		newMappingExportCommand(t), newMappingPreviewCommand(t), newMappingApplyCommand(t), newMappingHistoryCommand(t),
		newMappingUndoCommand(t), newMappingTakeOverCommand(n),
		newMappingWaitCommand(t, "wait", "Receive groups, which give nothing until activate", true),
		newMappingWaitCommand(t, "activate", "Let groups lead to teams and roles, after a look at what that changes", false))
}

// mappingsTable returns a table of the group mappings of the active mode. To see the mappings of the other mode, use
// "mapping export".
func mappingsTable(a *api.Access) table {
	mode := a.Mode
	if a.Waiting {
		mode += ", waiting: groups give nothing yet"
	}
	rows := [][]string{{"mode", mode}}
	roles, defaultRole := a.Auto.Roles, a.Auto.DefaultRole
	if a.Mode == "manual" {
		roles, defaultRole = a.Manual.Roles, a.Manual.DefaultRole
		for _, m := range a.Manual.Teams {
			rows = append(rows, []string{"team", fmt.Sprintf("%s → %s, as %s", formatMappedGroup(m.Name, m.GroupState), cmp.Or(m.TeamName, m.Team), m.Role)})
		}
	} else {
		filter := "every group"
		if len(a.Auto.Filter) > 0 {
			filter = strings.Join(a.Auto.Filter, ", ")
		}
		rows = append(rows, []string{"teams of", filter}, []string{"in teams as", a.Auto.TeamRole})
	}
	for _, m := range roles {
		rows = append(rows, []string{"role", formatMappedGroup(m.Name, m.GroupState) + " → " + m.Role})
	}
	return table{rows: append(rows, []string{"everybody is", defaultRole}, []string{"owner by group", formatBool(a.OwnerByGroup)})}
}

// formatMappedGroup returns the name of the group in a mapping, with a note if the group has been deleted.
func formatMappedGroup(name string, state api.GroupState) string {
	switch name = cmp.Or(name, "a group that was deleted long ago"); {
	case state.Now != "":
		return name + " (was deleted; another group has the name now: domicile mapping take-over)"
	case state.Gone:
		return name + " (was deleted)"
	}
	return name
}

func newMappingTakeOverCommand(n resource[api.Access]) *cobra.Command {
	return &cobra.Command{
		Use: "take-over ORGANIZATION [GROUP...]", Short: "Let groups take the place that deleted ones of the same name have in the rules",
		Long: "For an identity provider that deletes a group and makes it again without its externalId. Without GROUP, all such groups.",
		Args: ValidateArgs(cobra.MinimumNArgs(1)), Example: "domicile mapping take-over acme IT",
		RunE: func(cmd *cobra.Command, args []string) error {
			return n.show(cmd, api.Do.TakeOverGroups.Spec, args[:1], api.TakeOver{Groups: args[1:]})
		},
	}
}

func newMappingExportCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "export ORGANIZATION", Short: "Write the rules of both modes as a file that apply reads", Args: ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile mapping export acme > acme.json",
		RunE: func(cmd *cobra.Command, args []string) error {
			access, err := callOperation(t, cmd, api.Do.GetAccess, args[:1], nil)
			if err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), access.AccessFields)
		},
	}
}

func newMappingPreviewCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "preview ORGANIZATION FILE", Short: "Tell whom the rules of a file would give or take something", Args: ValidateArgs(cobra.ExactArgs(2)),
	}
	convert := addConvertFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		mappings, err := readDocument(args[1], cmd.InOrStdin())
		if err != nil {
			return err
		}
		preview, err := t.previewMappings(cmd, args[0], mappings, *convert)
		if err != nil {
			return err
		}
		return t.print(cmd.OutOrStdout(), preview, mappingPreviewTable(&preview))
	}
	return cmd
}

func addConvertFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("convert", false, "hand people who are here by hand already over to the identity provider")
}

func newMappingApplyCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply ORGANIZATION FILE", Short: "Put the rules of a file in force, after a look at what they change", Args: ValidateArgs(cobra.ExactArgs(2)),
		Long: "Reads rules as export writes them. Groups and teams may be called by their names. Where a name stands beside an id,\n" +
			"both must mean the same. What the file does not name is as if nobody had chosen it.",
		Example: "domicile mapping apply acme acme.json",
	}
	flags := addApplyFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		mappings, err := readDocument(args[1], cmd.InOrStdin())
		if err != nil {
			return err
		}
		return t.applyMappings(cmd, args[0], mappings, flags)
	}
	return cmd
}

// applyFlags holds the flags that confirm a change of group mappings in advance.
type applyFlags struct {
	yes     bool
	confirm string
	convert *bool
}

func addApplyFlags(cmd *cobra.Command) *applyFlags {
	flags := &applyFlags{convert: addConvertFlag(cmd)}
	cmd.Flags().BoolVar(&flags.yes, "yes", false, "do not ask for confirmation")
	cmd.Flags().StringVar(&flags.confirm, "confirm", "", "the new default role, where everybody would be more than a member")
	return flags
}

// newMappingWaitCommand returns the "mapping wait" or "mapping activate" command. These commands hold back and then
// apply the group mappings when an identity provider is first connected.
func newMappingWaitCommand(t *target, verb, short string, waiting bool) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " ORGANIZATION", Short: short, Args: ValidateArgs(cobra.ExactArgs(1))}
	flags := addApplyFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		access, err := callOperation(t, cmd, api.Do.GetAccess, args[:1], nil)
		if err != nil {
			return err
		}
		access.Waiting = waiting
		return t.applyMappings(cmd, args[0], &access.AccessFields, flags)
	}
	return cmd
}

func newMappingHistoryCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "history ORGANIZATION", Short: "List earlier group mappings that can be restored, newest first", Args: ValidateArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			versions, err := t.listMappingVersions(cmd, args[0])
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), versions, listTable(versions, "VERSION version, CHANGED updated_at, BY actor, MODE mode", nil, "No rules were changed yet."))
		},
	}
}

func (t *target) listMappingVersions(cmd *cobra.Command, organization string) ([]api.Access, error) {
	resp, err := callOperation(t, cmd, api.Do.ListAccessVersions, []string{organization}, nil)
	return resp.Versions, err
}

func newMappingUndoCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "undo ORGANIZATION", Short: "Put rules back that were in force before, after a look at what that changes", Args: ValidateArgs(cobra.ExactArgs(1)),
	}
	flags := addApplyFlags(cmd)
	version := cmd.Flags().Uint64("version", 0, "which, as history lists them; the last ones when not given")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		versions, err := t.listMappingVersions(cmd, args[0])
		if err != nil {
			return err
		}
		for i := range versions {
			if versions[i].Version == *version || !cmd.Flags().Changed("version") {
				return t.applyMappings(cmd, args[0], &versions[i].AccessFields, flags)
			}
		}
		return fmt.Errorf("there are no such rules to put back; see domicile mapping history %s", args[0])
	}
	return cmd
}

// previewMappings returns the effect that the given mappings would have: all counts, and the first page of affected
// users. If convert is set, it uses a first preview to find the users to convert, adds them to mappings, and previews
// again.
func (t *target) previewMappings(cmd *cobra.Command, organization string, mappings map[string]any, convert bool) (api.AccessPreview, error) {
	preview, err := callOperation(t, cmd, api.Do.PreviewAccess, []string{organization}, mappings)
	if err != nil || !convert || len(preview.Collisions) == 0 {
		return preview, err
	}
	var ids []string
	for _, person := range preview.Collisions {
		ids = append(ids, person.ID)
	}
	mappings["convert"] = ids
	return t.previewMappings(cmd, organization, mappings, false)
}

// applyMappings previews group mappings, asks for confirmation, and applies them. If their effect has changed since the
// preview, it shows the new preview and asks again.
func (t *target) applyMappings(cmd *cobra.Command, organization string, mappings any, flags *applyFlags) error {
	data, err := json.Marshal(mappings)
	if err != nil {
		return err
	}
	body := make(map[string]any)
	if err := json.Unmarshal(data, &body); err != nil {
		return err
	}
	preview, err := t.previewMappings(cmd, organization, body, *flags.convert)
	if err != nil {
		return err
	}
	if flags.confirm != "" {
		body["confirm"] = flags.confirm
	}
	for {
		if !flags.yes {
			if err := confirmMappings(cmd, &preview); err != nil {
				return err
			}
		}
		body["preview"] = preview.Digest
		access, err := callOperation(t, cmd, api.Do.PutAccess, []string{organization}, body)
		apiErr, ok := errors.AsType[*apiError](err)
		switch {
		case err == nil:
			return t.print(cmd.OutOrStdout(), access, mappingsTable(&access))
		case !ok || apiErr.Preview == nil:
			return err
		case flags.yes:
			return cmp.Or(new(Output).print(cmd.ErrOrStderr(), apiErr.Preview, mappingPreviewTable(apiErr.Preview)), err)
		}
		cmd.PrintErrln("Nothing was changed:", apiErr)
		preview = *apiErr.Preview
	}
}

// confirmMappings prints a preview and asks for confirmation.
func confirmMappings(cmd *cobra.Command, preview *api.AccessPreview) error {
	if err := new(Output).print(cmd.ErrOrStderr(), preview, mappingPreviewTable(preview)); err != nil {
		return err
	}
	if !isInteractive(cmd) {
		return Usagef("nothing was changed; add --yes to put these rules in force")
	}
	return promptYesNo(cmd, "Put these rules in force?")
}

// mappingPreviewTable formats a preview as a table: totals and warnings first, then teams, roles and the first page of
// users.
func mappingPreviewTable(p *api.AccessPreview) table {
	t := table{rows: [][]string{{"people", fmt.Sprintf("%d of %d gain something, %d lose something", p.Gain, p.People, p.Lose)}}}
	for _, warning := range p.Warnings {
		t.rows = append(t.rows, []string{"note", warning})
	}
	for _, person := range p.Collisions {
		note := " is here already, and the identity provider could not create them: --convert hands them over"
		if person.Converted {
			note = " is handed over to the identity provider"
		}
		t.rows = append(t.rows, []string{"by hand", person.UserName + note})
	}
	const maxTeamRows = 50 // keeps the top of the table from scrolling off the screen
	teams := slices.Clone(p.Teams)
	slices.SortStableFunc(teams, func(a, b api.TeamChange) int { return cmp.Compare(b.Gain+b.Lose, a.Gain+a.Lose) })
	for _, team := range teams[:min(len(teams), maxTeamRows)] {
		change := fmt.Sprintf("+%d −%d", team.Gain, team.Lose)
		if team.What != "" {
			change += ", " + team.What
		}
		t.rows = append(t.rows, []string{"team " + team.Name, change})
	}
	if more := len(p.Teams) - maxTeamRows; more > 0 {
		t.rows = append(t.rows, []string{"…", fmt.Sprintf("and %d more teams, all of which --output json lists", more)})
	}
	for _, role := range p.Roles {
		t.rows = append(t.rows, []string{"role " + role.Role, fmt.Sprintf("+%d −%d", role.Gain, role.Lose)})
	}
	for _, person := range p.Page {
		t.rows = append(t.rows, []string{person.UserName, formatAccess(&person.Before) + " → " + formatAccess(&person.After)})
	}
	if p.NextPageToken != "" {
		t.rows = append(t.rows, []string{"…", "and more people"})
	}
	return t
}

// formatAccess formats a user's roles and teams on one line.
func formatAccess(a *api.UserAccess) string {
	items := append([]string{a.Role}, a.Roles...)
	for _, team := range a.Teams {
		item := team.Name
		if team.Role != "member" {
			item += " (" + team.Role + ")"
		}
		items = append(items, item)
	}
	return strings.Join(items, ", ")
}
