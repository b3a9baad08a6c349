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

// newMoveCommand returns the commands that move an organization step by step. Owners use these commands, and they are
// also needed when no single machine can reach both clusters.
func newMoveCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.MoveStatus]{target: t, table: newMoveStatusTable}
	return newCommandGroup("move",
		"Move an organization to another cluster step by step ('domicile org move' runs all the steps for you)", t,
		newShowCommand(res, "get", do.GetMove, "Show the status of a move and the remaining tasks"),
		newMoveDestinationCommand(t),
		newMoveStepCommand(res, "request", do.RequestMove, "to",
			"`file` created by running 'domicile move destination' on the destination cluster"),
		newShowCommand(res, "consent", do.ConsentToMove, "Consent to a move (requires an API key created by an owner)"),
		newActionCommand(t, "cancel", do.CancelMove, "", "Organization %s no longer has a move in progress."),
		newShowCommand(res, "freeze", do.FreezeMove, ""),
		newShowCommand(res, "unfreeze", do.UnfreezeMove,
			"Unfreeze an organization that has not yet been imported into the destination cluster"),
		newMoveArchiveCommand(t), newMoveImportCommand(t),
		newMoveStepCommand(res, "finish", do.FinishMove, "receipt",
			"receipt `file` created by running 'domicile move import' on the destination cluster"),
		newActionCommand(t, "discard", do.DeleteArchiveParts, "", "Discarded the uploaded archive parts of %s."),
	)
}

// newMoveStepCommand returns the command for one step of a move. The command reads its request from a file that the
// other cluster produced.
func newMoveStepCommand[In any](
	res resource[api.MoveStatus], verb string, o api.Operation[In, api.MoveStatus], flag, usage string,
) *cobra.Command {
	cmd := &cobra.Command{Use: usageLine(verb, o.Spec), Short: o.Spec.Summary, Args: ValidateArgs(cobra.ExactArgs(1))}
	file := cmd.Flags().String(flag, "", usage)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *file == "" {
			return UsageErrorf("--%s FILE is required", flag)
		}
		in, err := readMoveFile[In](cmd, *file)
		if err != nil {
			return err
		}
		return res.runAndPrint(cmd, o.Spec, args, in)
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
		return nil, fmt.Errorf("%s has an unexpected format; specify the file that the other cluster produced for this step", file)
	}
	return value, nil
}

func newMoveStatusTable(move *api.MoveStatus) table {
	rows := [][]string{{"state", move.State}}
	if other := move.Other; other != nil {
		rows = append(rows, []string{"since", formatTimeOrNever(move.Modified)}, []string{
			"other cluster", other.Region + "/" + other.Cluster + " at " + other.URL,
		})
	}
	return newTableWithMoveTasks(rows, move.Tasks)
}

func (t *target) printImportResult(cmd *cobra.Command, a *api.Arrival) error {
	rows := [][]string{{"outcome", a.Outcome}, {"id", a.ID}, {"slug", a.Slug}, {"users", fmt.Sprint(a.Users)}}
	return t.print(cmd.OutOrStdout(), a, newTableWithMoveTasks(rows, a.Tasks))
}

func newTableWithMoveTasks(rows [][]string, tasks []api.MoveTask) table {
	for _, task := range tasks {
		when := map[bool]string{true: "before the move: ", false: "to do: "}[task.BeforeMove]
		rows = append(rows, []string{when + task.Assignee, task.Description + " " + task.Value})
	}
	return table{rows: rows}
}

func newMoveDestinationCommand(t *target) *cobra.Command {
	o := api.Do.GetDestination
	cmd := newOperationCommand("destination", o.Spec,
		"Print the information needed to move an organization to this cluster",
		func(cmd *cobra.Command, args []string, in any) error {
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
		Use:     "archive ORGANIZATION",
		Short:   "Write an organization's archive, encrypted for the destination cluster",
		Args:    ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile move archive acme --out acme.archive\ndomicile move archive acme --since acme.archive --out final.archive",
	}
	out := cmd.Flags().String("out", "", "output `file`, or - for standard output")
	since := cmd.Flags().String("since", "",
		"write only the changes since this earlier archive `file`; import that archive into the destination cluster first")
	copyFor := cmd.Flags().String("copy-for", "",
		"write a test copy without personal data for the cluster described in `file` (see 'domicile move destination')")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		var order api.ArchiveOrder
		if *out == "" {
			return UsageErrorf("--out FILE is required")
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
		c, organization, err := t.clientForOrganization(cmd, args[0])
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

const slugUsage = "new slug to use if the organization's slug is already taken in the destination cluster"

func newMoveImportCommand(t *target) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "import FILE",
		Short:   "Upload an archive, and create the organization from a final archive or test copy",
		Args:    ValidateArgs(cobra.ExactArgs(1)),
		Long:    "Uploads and checks an archive. If the archive is a test copy or a final archive (written after the organization\nwas frozen), the command also creates the organization. If the command is interrupted, run it again.",
		Example: "domicile move import final.archive --receipt acme.receipt",
	}
	slug := cmd.Flags().String("slug", "", slugUsage)
	receipt := cmd.Flags().String("receipt", "", "output `file` for the receipt of a final archive (default SLUG.receipt)")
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
		arrival, err := c.importArchive(cmd.Context(), index, *slug)
		if err != nil {
			return err
		}
		if arrival.Receipt != nil {
			file := cmp.Or(*receipt, arrival.Slug+".receipt")
			if err := WriteFile(cmd.Context(), file,
				func(w io.Writer) error { return printJSON(w, arrival.Receipt) }); err != nil {
				return fmt.Errorf("the organization was imported, but the receipt could not be written: %w. Run the command again to write the receipt", err)
			}
			cmd.PrintErrf("Next, run this command against the source cluster: domicile move finish %s --receipt %s\n",
				arrival.ID, file)
		}
		return t.printImportResult(cmd, &arrival)
	}
	return cmd
}
