package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/textfile"
)

// newMoveCommand returns the commands for the individual steps of a move. They are used by owners, and when no single
// machine can reach both clusters.
func newMoveCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.MoveStatus]{target: t, table: moveTable}
	return newCommandGroup("move", "The steps of an organization's move to another cluster; org move takes them all", t,
		newShowCommand(n, "get", do.GetMove, "Show how far a move is, and what has to be done after it"),
		newMoveDestinationCommand(t),
		newMoveStepCommand(n, "request", do.RequestMove, "to", "`file` that move destination wrote at the other cluster"),
		newShowCommand(n, "consent", do.ConsentToMove, "Consent to a move, with a key that an owner created"),
		newActionCommand(t, "cancel", do.CancelMove, "", "No move of %s is under way now."),
		newShowCommand(n, "freeze", do.FreezeMove, ""),
		newShowCommand(n, "unfreeze", do.UnfreezeMove, "Let a frozen organization take writes again, if it has not arrived in the other cluster"),
		newMoveArchiveCommand(t), newMoveImportCommand(t),
		newMoveStepCommand(n, "finish", do.FinishMove, "receipt", "`file` that move import wrote at the other cluster"),
		newActionCommand(t, "discard", do.DeleteArchiveParts, "", "No parts of %s wait here now."),
	)
}

// newMoveStepCommand returns the command for a step that reads its request from a file written on the other cluster.
func newMoveStepCommand[In any](n resource[api.MoveStatus], verb string, o api.Operation[In, api.MoveStatus], flag, usage string) *cobra.Command {
	cmd := &cobra.Command{Use: usageLine(verb, o.Spec), Short: o.Summary, Args: ValidateArgs(cobra.ExactArgs(1))}
	file := cmd.Flags().String(flag, "", usage)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *file == "" {
			return Usagef("say which file: --%s FILE", flag)
		}
		in, err := readMoveFile[In](cmd, *file)
		if err != nil {
			return err
		}
		return n.show(cmd, o.Spec, args, in)
	}
	return cmd
}

// readMoveFile reads a small JSON file that the other cluster produced.
func readMoveFile[T any](cmd *cobra.Command, file string) (*T, error) {
	data, err := textfile.ReadFileOrStdin(file, cmd.InOrStdin())
	if err != nil {
		return nil, err
	}
	if err := textfile.CheckJSON(data); err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	value := new(T)
	if json.Unmarshal(data, value) != nil {
		return nil, fmt.Errorf("%s is not the file that the other cluster wrote for this", file)
	}
	return value, nil
}

func moveTable(move *api.MoveStatus) table {
	rows := [][]string{{"state", move.State}}
	if other := move.Other; other != nil {
		rows = append(rows, []string{"since", formatTimeOrNever(move.Modified)}, []string{"other cluster", other.Region + "/" + other.Cluster + " at " + other.URL})
	}
	return tableWithTasks(rows, move.Tasks)
}

func (t *target) printArrival(cmd *cobra.Command, a *api.Arrival) error {
	rows := [][]string{{"outcome", a.Outcome}, {"id", a.ID}, {"slug", a.Slug}, {"users", fmt.Sprint(a.Users)}}
	return t.print(cmd.OutOrStdout(), a, tableWithTasks(rows, a.Tasks))
}

func tableWithTasks(rows [][]string, tasks []api.MoveTask) table {
	for _, task := range tasks {
		when := map[bool]string{true: "before the move: ", false: "to do: "}[task.Before]
		rows = append(rows, []string{when + task.Who, task.What + " " + task.Value})
	}
	return table{rows: rows}
}

func newMoveDestinationCommand(t *target) *cobra.Command {
	o := api.Do.GetDestination
	cmd := newOperationCommand("destination", o.Spec, "Print what another cluster needs to move an organization here", func(cmd *cobra.Command, args []string, in any) error {
		destination, err := callOperation(t, cmd, o, args, in)
		if err != nil {
			return err
		}
		return printJSON(cmd.OutOrStdout(), destination)
	})
	cmd.Example = "domicile move destination >eu.json"
	return cmd
}

func newMoveArchiveCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "archive ORGANIZATION", Short: "Write the archive of an organization, encrypted for the other cluster", Args: ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile move archive acme --out acme.archive\ndomicile move archive acme --since acme.archive --out final.archive",
	}
	out := cmd.Flags().String("out", "", "`file` to write, - for standard output")
	since := cmd.Flags().String("since", "", "an earlier archive `file` that the other cluster has imported: only what changed is written")
	copyFor := cmd.Flags().String("copy-for", "", "write a copy without personal data, for the test region whose destination is in this `file`")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		var order api.ArchiveOrder
		if *out == "" {
			return Usagef("say where to: --out FILE")
		}
		if *since != "" {
			order.Have, err = listArchiveParts(cmd, *since)
		}
		if *copyFor != "" && err == nil {
			order.CopyFor, err = readMoveFile[api.Destination](cmd, *copyFor)
		}
		if err != nil {
			return err
		}
		c, organization, err := t.organization(cmd, args[0])
		if err != nil {
			return err
		}
		body, err := c.openArchive(cmd.Context(), path.Base(organization), order)
		if err != nil {
			return err
		}
		defer body.Close()
		counter := &countingReader{Reader: body}
		messages, err := writeOutput(cmd, *out, func(w io.Writer) error {
			_, err := readArchive(cmd, io.TeeReader(counter, w), func(*api.Envelope) error { return nil })
			return err
		})
		if err != nil {
			return err
		}
		return t.PrintResult(messages, "Wrote %s to %s.", formatBytes(counter.size), *out)
	}
	return cmd
}

func listArchiveParts(cmd *cobra.Command, file string) (parts []string, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	_, err = readArchive(cmd, f, func(part *api.Envelope) error {
		parts = append(parts, part.Part)
		return nil
	})
	return parts, err
}

const slugUsage = "another slug, if the organization's own is taken in the new cluster"

func newMoveImportCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Upload an archive; if it is final, or a copy, the organization is here then", Args: ValidateArgs(cobra.ExactArgs(1)),
		Long:    "An archive that was made before the organization was frozen is uploaded and checked. Run the command again if it was interrupted.",
		Example: "domicile move import final.archive --receipt acme.receipt",
	}
	slug := cmd.Flags().String("slug", "", slugUsage)
	receipt := cmd.Flags().String("receipt", "", "`file` for the receipt of a final archive (default SLUG.receipt)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, err := t.client()
		if err != nil {
			return err
		}
		c.enableBulkMode()
		f, err := openFileOrStdin(args[0], cmd.InOrStdin())
		if err != nil {
			return err
		}
		defer f.Close()
		index, err := c.uploadArchive(cmd, f)
		if err != nil {
			return err
		}
		arrival, err := callForOrganization(cmd.Context(), c, api.Do.ImportArchive, "", api.Import{Index: index, Slug: *slug})
		if err != nil {
			return err
		}
		if arrival.Receipt != nil {
			file := cmp.Or(*receipt, arrival.Slug+".receipt")
			if err := WriteFile(cmd.Context(), file, func(w io.Writer) error { return printJSON(w, arrival.Receipt) }); err != nil {
				return fmt.Errorf("the organization has arrived, but its receipt was not written; run the command again: %w", err)
			}
			cmd.PrintErrf("Next, at the old cluster: domicile move finish %s --receipt %s\n", arrival.ID, file)
		}
		return t.printArrival(cmd, &arrival)
	}
	return cmd
}
