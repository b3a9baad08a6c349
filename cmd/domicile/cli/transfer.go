package cli

import (
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

// orgTransfer moves or copies an organization from one cluster to another. All data passes through the client, because
// clusters never talk to each other.
type orgTransfer struct {
	*target
	cmd         *cobra.Command
	from, to    *client
	destination api.Destination
	id, slug    string
}

func newOrgMoveCommand(t *target) *cobra.Command {
	return newTransferCommand(t, (*orgTransfer).move, &cobra.Command{
		Use: "move ORGANIZATION", Short: "Move an organization to another cluster or region",
		Long: "The first run requests consent from the organization's owners and exits with status 1. Once consent is given, run\nthe command again. The second run copies the organization without interrupting service. It then blocks writes,\ncopies the remaining changes, and deletes the organization from this cluster.\nIf the command is interrupted, run it again to resume.",
		Example: "domicile org move acme --to-url https://eu.example.com --to-token-file eu-token\n" +
			"domicile org move acme --context us --to-context eu",
	})
}

func newOrgCopyCommand(t *target) *cobra.Command {
	return newTransferCommand(t, (*orgTransfer).copy, &cobra.Command{
		Use:     "copy ORGANIZATION",
		Short:   "Copy an organization to a test region, omitting secrets, webhooks, logs, and users' names and email addresses",
		Example: "domicile org copy acme --to-url https://test.example.com --to-token-file test-token",
	})
}

// newTransferCommand turns cmd into a command that works with two clusters. It adds the flags for the destination
// cluster, and sets cmd.RunE to connect to both clusters and then call the given function.
func newTransferCommand(t *target, run func(*orgTransfer, context.Context) error, cmd *cobra.Command) *cobra.Command {
	o, dst := &orgTransfer{target: t, cmd: cmd}, new(target)
	cmd.Flags().StringVar(&dst.url, "to-url", "", "URL of the destination cluster")
	cmd.Flags().StringVar(&dst.tokenFile, "to-token-file", "",
		"file that contains the destination cluster's operator token")
	cmd.Flags().StringVar(&dst.region, "to-region", "", "destination region (for use with --dev)")
	dst.addContextFlag(cmd, "to-context", "context of the destination cluster")
	cmd.Flags().StringVar(&o.slug, "slug", "", slugUsage)
	cmd.Args = ValidateArgs(cobra.ExactArgs(1))
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if dst.region != "" {
			source, err := t.resolve()
			if err != nil {
				return err
			}
			dst.dev = source.devDir
		}
		// Only flags select the destination, because the variables and the selected context describe the source.
		if dst.dev == "" && dst.context == "" && (dst.url == "" || dst.tokenFile == "") {
			return UsageErrorf("specify the destination with --to-url and --to-token-file, with --to-context, or with --to-region if you use --dev")
		}
		dst.progress = t.progress
		if o.to, err = dst.client(); err != nil {
			return fmt.Errorf("destination cluster: %w", err)
		}
		if o.from, o.id, err = t.clientForOrganization(cmd, args[0]); err != nil {
			return err
		}
		o.id = path.Base(o.id)
		o.from.enableBulkMode()
		o.to.enableBulkMode()
		if o.destination, err = callForOrganization(cmd.Context(), o.to, api.Do.GetDestination, "", nil); err != nil {
			return fmt.Errorf("destination cluster: %w", err)
		}
		return run(o, cmd.Context())
	}
	return cmd
}

func (o *orgTransfer) copy(ctx context.Context) error {
	arrival, err := o.copyAndImport(ctx, api.ArchiveOrder{CopyFor: &o.destination})
	if err != nil {
		return err
	}
	return o.printImportResult(o.cmd, &arrival)
}

// move starts a move, or resumes it from its current state.
func (o *orgTransfer) move(ctx context.Context) error {
	move, err := callForOrganization(ctx, o.from, api.Do.GetMove, o.id, nil)
	if err == nil && (move.Other == nil || move.State == "arrived" || move.Other.Cluster != o.destination.Cluster) {
		move, err = callForOrganization(ctx, o.from, api.Do.RequestMove, o.id, o.destination)
	}
	if err != nil {
		return err
	}
	switch move.State {
	case "left":
		return o.print(o.cmd.OutOrStdout(), &move, newMoveStatusTable(&move))
	case "requested":
		return errors.Join(o.print(o.cmd.OutOrStdout(), &move, newMoveStatusTable(&move)),
			errors.New("the move is waiting for consent. Ask an owner to give consent under \"Hosting region\" in the console, then run this command again"))
	case "consented":
		o.cmd.PrintErrln("Copying the organization (it remains available)")
		if _, err := o.copyAndImport(ctx, api.ArchiveOrder{}); err != nil {
			return err
		}
		o.cmd.PrintErrln("Copying recent changes")
		if _, err := o.copyParts(ctx, api.ArchiveOrder{}); err != nil {
			return err
		}
	}
	o.cmd.PrintErrln("Blocking writes and copying the remaining changes")
	start := time.Now()
	arrival, err := o.freezeAndCutOver(ctx)
	if err != nil {
		return advisedError{fmt.Errorf("%w\nThe organization may still be frozen. Run this command again to resume the move. Alternatively, if the organization has not reached the destination cluster, run 'domicile move discard %[2]s' there, and then 'domicile move unfreeze %[2]s'", err, o.id)}
	}
	o.cmd.PrintErrf("Move complete; the last step took %.1f s\n", time.Since(start).Seconds())
	return o.printImportResult(o.cmd, &arrival)
}

func (o *orgTransfer) freezeAndCutOver(ctx context.Context) (api.Arrival, error) {
	if _, err := callForOrganization(ctx, o.from, api.Do.FreezeMove, o.id, nil); err != nil {
		return api.Arrival{}, err
	}
	arrival, err := o.copyAndImport(ctx, api.ArchiveOrder{})
	switch {
	case err != nil:
	case arrival.Receipt == nil:
		err = errors.New("the organization was unfrozen during the move")
	default:
		_, err = callForOrganization(ctx, o.from, api.Do.FinishMove, o.id, arrival.Receipt)
	}
	return arrival, err
}

// copyAndImport copies an archive to the destination cluster and imports it.
func (o *orgTransfer) copyAndImport(ctx context.Context, order api.ArchiveOrder) (api.Arrival, error) {
	index, err := o.copyParts(ctx, order)
	if err != nil {
		return api.Arrival{}, err
	}
	arrival, err := o.to.importArchive(ctx, index, o.slug)
	if err != nil {
		return arrival, fmt.Errorf("destination cluster: %w", err)
	}
	return arrival, nil
}

// copyParts uploads the archive parts that the destination cluster does not have yet, and returns the archive's index.
func (o *orgTransfer) copyParts(ctx context.Context, order api.ArchiveOrder) (api.Envelope, error) {
	existing, err := callForOrganization(ctx, o.to, api.Do.ListArchiveParts, o.id, nil)
	if err != nil {
		return api.Envelope{}, err
	}
	order.Have = existing.Parts
	archive, err := o.from.openArchive(ctx, o.id, order)
	if err != nil {
		return api.Envelope{}, err
	}
	defer archive.Close()
	return o.to.uploadArchive(o.cmd, archive)
}
