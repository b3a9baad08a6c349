package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newSyncLogCommand() *cobra.Command {
	t := new(target)
	n := noun[api.SyncRow]{
		target: t, none: "Nothing.",
		columns: "AT at, METHOD method, RESOURCE resource, NAME name, OUTCOME outcome, WHAT, ID id",
		first:   "id, at, principal, actor, client, method, resource, resource id, name, outcome, changes, courtesies",
		computed: map[string]func(*api.SyncRow) string{
			"WHAT": func(r *api.SyncRow) string { return cmp.Or(r.Detail, orDash(strings.Join(r.Changes, ", "))) },
		},
	}
	replay := noun[api.ScimRehearsal]{target: t, more: effectsOf}
	return group("sync-log", "What an organization's identity provider did", t,
		logOf(n, api.Do.ListSyncLog, "List the sync log, newest first"), show(n, "get", api.Do.GetSyncRow, "Show one row with its document"),
		show(replay, "replay", api.Do.ReplaySyncRow, "Tell what a request of the log would do now; nothing is written"), newSyncLogTryCommand(replay))
}

func newSyncLogTryCommand(n noun[api.ScimRehearsal]) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "try ORGANIZATION METHOD PATH", Short: "Tell what a SCIM request would do now; nothing is written",
		Args:    Arguments(cobra.ExactArgs(3)),
		Example: `domicile sync-log try acme PATCH /Users/8f6e… --body patch.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			trial := api.ScimTrial{Method: strings.ToUpper(args[1]), Path: args[2]}
			if file != "" {
				document, err := readDocument(file, cmd.InOrStdin())
				if err != nil {
					return err
				}
				if trial.Body, err = json.Marshal(document); err != nil {
					return err
				}
			}
			return n.show(cmd, api.Do.DryRunScim.Row, args[:1], trial)
		},
	}
	cmd.Flags().StringVar(&file, "body", "", "file with the body, - for standard input")
	return cmd
}

// effectsOf shows what a request would do to each user and group, and its response.
func effectsOf(r *api.ScimRehearsal) [][]string {
	var rows [][]string
	for _, e := range r.Effects {
		what := "changes nothing"
		if e.Changed {
			what = fmt.Sprintf("attributes: %s; members added: %d, removed: %d", orDash(strings.Join(e.Attributes, ", ")), len(e.Added), len(e.Removed))
		}
		rows = append(rows, []string{"would " + e.Method, e.Resource + " " + cmp.Or(e.Name, e.ID) + ": " + what})
	}
	return append(rows, []string{"answer", orDash(string(r.Body))})
}
