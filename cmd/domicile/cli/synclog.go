package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"

	"github.com/spf13/cobra"
)

func newSyncLogCommand() *cobra.Command {
	t := new(target)
	res := resource[api.SyncRow]{
		target: t, emptyText: "No entries.",
		columns:   "AT at, METHOD method, RESOURCE resource, NAME name, OUTCOME outcome, WHAT, ID id, CREDENTIAL credential",
		firstRows: "id, at, principal, credential, actor, client, method, resource, resource id, name, outcome, changes, courtesies",
		computed: map[string]func(*api.SyncRow) string{
			"WHAT": func(r *api.SyncRow) string { return cmp.Or(r.Detail, orDash(summarizeSyncChanges(r))) },
		},
		extraRows: func(r *api.SyncRow) [][]string { return syncMemberRows(r, directory.MaxSyncMembers) },
	}
	replay := resource[api.ScimRehearsal]{target: t, extraRows: dryRunRows}
	list := newLogListCommand(res, api.Do.ListSyncLog, "List the sync log, newest first")
	list.Example = "domicile sync-log list acme --user ada@acme.example"
	return newCommandGroup("sync-log", "Inspect the SCIM requests from an organization's identity provider", t, list,
		newShowCommand(res, "get", api.Do.GetSyncRow, "Show a log entry, including its SCIM document"),
		newShowCommand(replay, "replay", api.Do.ReplaySyncRow,
			"Show what a logged request would do now, without changing anything"), newSCIMDryRunCommand(replay))
}

// summarizeSyncChanges returns the changed attributes of an entry, followed by a few of the members that it added and removed.
func summarizeSyncChanges(r *api.SyncRow) string {
	const maxNames = 3
	var parts []string
	if len(r.Changes) > 0 {
		parts = append(parts, strings.Join(r.Changes, ", "))
	}
	for _, row := range syncMemberRows(r, maxNames) {
		parts = append(parts, strings.Join(row, " "))
	}
	return strings.Join(parts, "; ")
}

// syncMemberRows returns a table row for the added members and one for the removed ones, each with up to limit names.
func syncMemberRows(r *api.SyncRow, limit int) (rows [][]string) {
	add := func(label string, m *api.SyncMembers) {
		if m == nil {
			return
		}
		names := collections.Map(m.Members[:min(len(m.Members), limit)], func(member api.Mention) string { return member.Name })
		if rest := m.Count - len(names); rest > 0 {
			names = append(names, fmt.Sprintf("%d not listed", rest))
		}
		rows = append(rows, []string{label, strings.Join(names, ", ")})
	}
	add("added", r.Added)
	add("removed", r.Removed)
	return rows
}

func newSCIMDryRunCommand(res resource[api.ScimRehearsal]) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "try ORGANIZATION METHOD PATH", Short: "Show what a SCIM request would do, without changing anything",
		Args:    ValidateArgs(cobra.ExactArgs(3)),
		Example: `domicile sync-log try acme PATCH /Users/8f6e… --body patch.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			req := api.ScimTrial{Method: strings.ToUpper(args[1]), Path: args[2]}
			if file != "" {
				document, err := readJSONObject(file, cmd.InOrStdin())
				if err != nil {
					return err
				}
				if req.Body, err = json.Marshal(document); err != nil {
					return err
				}
			}
			return res.runAndPrint(cmd, api.Do.DryRunScim.Spec, args[:1], req)
		},
	}
	cmd.Flags().StringVar(&file, "body", "", "file that contains the request body, or - for standard input")
	return cmd
}

// dryRunRows returns the table rows for a dry run of a SCIM request. The rows show the response and the effect on each
// user and group.
func dryRunRows(r *api.ScimRehearsal) [][]string {
	var rows [][]string
	for _, e := range r.Effects {
		effect := "no changes"
		if e.Changed {
			effect = fmt.Sprintf("attributes: %s; members added: %d, removed: %d",
				orDash(strings.Join(e.Attributes, ", ")), len(e.Added), len(e.Removed))
		}
		rows = append(rows, []string{"would " + e.Method, e.Resource + " " + cmp.Or(e.Name, e.ID) + ": " + effect})
	}
	return append(rows, []string{"answer", orDash(string(r.Body))})
}
