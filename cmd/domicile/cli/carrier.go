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

// carrier takes an organization from one cluster to another, which never talk to each other.
type carrier struct {
	*target
	cmd         *cobra.Command
	from, to    *client
	destination api.Destination
	id, slug    string
}

func newOrgMoveCommand(t *target) *cobra.Command {
	return carrying(t, (*carrier).move, &cobra.Command{
		Use: "move ORGANIZATION", Short: "Move an organization to another cluster or region",
		Long: "The first run asks the organization's owners for their consent, and exits with 1. Once they have given it, the next run copies the\n" +
			"organization while it keeps working, stops its writes, copies what changed meanwhile, and deletes it here.\n" +
			"Run the command again if it was interrupted: it continues.",
		Example: "domicile org move acme --to-url https://eu.example.com --to-token-file eu-token",
	})
}

func newOrgCopyCommand(t *target) *cobra.Command {
	return carrying(t, (*carrier).copy, &cobra.Command{
		Use: "copy ORGANIZATION", Short: "Copy an organization to a test region, without secrets, webhooks, logs, and people's names and addresses",
		Example: "domicile org copy acme --to-url https://test.example.com --to-token-file test-token",
	})
}

// carrying completes a command that talks to two clusters.
func carrying(t *target, run func(*carrier, context.Context) error, cmd *cobra.Command) *cobra.Command {
	c, other := &carrier{target: t, cmd: cmd}, new(target)
	cmd.Flags().StringVar(&other.url, "to-url", "", "address of the other cluster")
	cmd.Flags().StringVar(&other.tokenFile, "to-token-file", "", "file with the operator's token of the other cluster")
	cmd.Flags().StringVar(&other.region, "to-region", "", "with --dev: which of its regions is the other cluster")
	cmd.Flags().StringVar(&c.slug, "slug", "", slugUsage)
	cmd.Args = Arguments(cobra.ExactArgs(1))
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if other.region != "" {
			other.dev = t.dev
		}
		if other.dev == "" && (other.url == "" || other.tokenFile == "") {
			return Usagef("say where to: --to-url and --to-token-file, or with --dev: --to-region")
		}
		if c.to, err = other.client(); err != nil {
			return fmt.Errorf("the other cluster: %w", err)
		}
		if c.from, c.id, err = t.organization(cmd, args[0]); err != nil {
			return err
		}
		c.id = path.Base(c.id)
		c.from.forMany()
		c.to.forMany()
		if c.destination, err = askAbout(cmd.Context(), c.to, api.Do.GetDestination, "", nil); err != nil {
			return fmt.Errorf("the other cluster: %w", err)
		}
		return run(c, cmd.Context())
	}
	return cmd
}

func (c *carrier) copy(ctx context.Context) error {
	arrival, err := c.deliver(ctx, api.ArchiveOrder{CopyFor: &c.destination})
	if err != nil {
		return err
	}
	return c.printArrival(c.cmd, &arrival)
}

// move continues a move from its current state.
func (c *carrier) move(ctx context.Context) error {
	move, err := askAbout(ctx, c.from, api.Do.GetMove, c.id, nil)
	if err == nil && (move.Other == nil || move.State == "arrived" || move.Other.Cluster != c.destination.Cluster) {
		move, err = askAbout(ctx, c.from, api.Do.RequestMove, c.id, c.destination)
	}
	if err != nil {
		return err
	}
	switch move.State {
	case "left":
		return c.print(c.cmd.OutOrStdout(), &move, moveTable(&move))
	case "requested":
		return errors.Join(c.print(c.cmd.OutOrStdout(), &move, moveTable(&move)),
			errors.New("nothing has moved yet: an owner has to consent, under Hosting region in the console; then run this command again"))
	case "consented":
		c.cmd.PrintErrln("Copying while the organization keeps working")
		if _, err := c.deliver(ctx, api.ArchiveOrder{}); err != nil {
			return err
		}
		c.cmd.PrintErrln("Copying what changed meanwhile")
		if _, err := c.carry(ctx, api.ArchiveOrder{}); err != nil {
			return err
		}
	}
	c.cmd.PrintErrln("Stopping writes, and copying the rest")
	began := time.Now()
	arrival, err := c.switchOver(ctx)
	if err != nil {
		return fmt.Errorf("%w\nThe organization may be frozen. Run this command again; or, if it is not in the other cluster: domicile move unfreeze %s", err, c.id)
	}
	c.cmd.PrintErrf("Moved; the last step took %.1f s\n", time.Since(began).Seconds())
	return c.printArrival(c.cmd, &arrival)
}

func (c *carrier) switchOver(ctx context.Context) (api.Arrival, error) {
	if _, err := askAbout(ctx, c.from, api.Do.FreezeMove, c.id, nil); err != nil {
		return api.Arrival{}, err
	}
	arrival, err := c.deliver(ctx, api.ArchiveOrder{})
	switch {
	case err != nil:
	case arrival.Receipt == nil:
		err = errors.New("somebody unfroze the organization meanwhile")
	default:
		_, err = askAbout(ctx, c.from, api.Do.FinishMove, c.id, arrival.Receipt)
	}
	return arrival, err
}

// deliver transfers an archive and imports it.
func (c *carrier) deliver(ctx context.Context, order api.ArchiveOrder) (api.Arrival, error) {
	index, err := c.carry(ctx, order)
	if err != nil {
		return api.Arrival{}, err
	}
	arrival, err := askAbout(ctx, c.to, api.Do.ImportArchive, "", api.Import{Index: index, Slug: c.slug})
	if err != nil {
		return arrival, fmt.Errorf("the other cluster: %w", err)
	}
	return arrival, nil
}

// carry uploads the parts that the other cluster lacks, and returns their index.
func (c *carrier) carry(ctx context.Context, order api.ArchiveOrder) (api.Envelope, error) {
	has, err := askAbout(ctx, c.to, api.Do.ListArchiveParts, c.id, nil)
	if err != nil {
		return api.Envelope{}, err
	}
	order.Have = has.Parts
	archive, err := c.from.archive(ctx, c.id, order)
	if err != nil {
		return api.Envelope{}, err
	}
	defer archive.Close()
	return c.to.upload(c.cmd, archive)
}
