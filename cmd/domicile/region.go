package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/cluster"
	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/cli"
	"domicile/cmd/domicile/founding"
)

func newRegionCommand() *cobra.Command {
	out := new(cli.Output)
	cmd := cli.NewParentCommand("region", "Found a region, make bundles for its nodes, and unpack its recovery file",
		newRegionCreateCommand(out), newRegionBundleCommand(out), newRegionForgetCommand(out), newRegionUnpackCommand(out))
	out.AddFlag(cmd)
	return cmd
}

// runInDir makes cmd call run with the region's directory, and print the lines that it returns.
func runInDir(cmd *cobra.Command, out *cli.Output, run func(dir *bundle.Dir, args []string) ([]string, error)) {
	path := cmd.Flags().String("dir", ".", "the region's directory, from 'domicile init'")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		dir, err := bundle.Open(*path)
		if err != nil {
			return err
		}
		defer dir.Close()
		lines, err := run(dir, args)
		switch reminder := dir.Reminder(); {
		case reminder == "":
		case err != nil:
			cmd.PrintErrln(reminder + ".")
		default:
			lines = append(lines, reminder+".")
		}
		if err != nil {
			return err
		}
		return out.PrintLines(cmd.OutOrStdout(), lines...)
	}
}

func newRegionCreateCommand(out *cli.Output) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "create",
		Short:   "Found a region, once, on the nodes that 'domicile setup' has started",
		Long:    "Founds the region, waits until all nodes are ready, and records the founding in --dir. The command needs the peer port\nof every node, and authenticates with the region's CA.\n\nIf it is interrupted, run it again. Once the region is founded, the command only reports that. It refuses to found the\nregion a second time on nodes that have lost their data; use 'domicile restore' for those.",
		Example: "domicile region create --dir us",
		Args:    cli.ValidateArgs(cobra.NoArgs),
	}
	timeout := cmd.Flags().Duration("timeout", 2*time.Minute, "how long to wait for the nodes")
	var choices founding.Choices
	cmd.Flags().BoolVar(&choices.StartOver, "start-over", false, "found the region again, WITHOUT its data, if all nodes are empty")
	cmd.Flags().BoolVar(&choices.Adopt, "adopt", false, "found nothing, and record the founding of the region that the nodes are running")
	cmd.MarkFlagsMutuallyExclusive("start-over", "adopt")
	runInDir(cmd, out, func(dir *bundle.Dir, _ []string) ([]string, error) {
		if *timeout <= 0 {
			return nil, cli.UsageErrorf("--timeout must be positive, such as 2m")
		}
		credentials, err := dir.OperatorCredentials(*timeout + 10*time.Minute)
		if err != nil {
			return nil, err
		}
		founder := cluster.NewFounder(credentials)
		defer founder.Close()
		before := dir.Founding
		choices.MayLackRecord = dir.MayLackFounding()
		run := founding.Run{
			Peers: founder, Nodes: dir.Nodes, Record: before, Store: dir.RecordFounding, Choices: choices, Timeout: *timeout,
			Progress: progressPrinter(cmd),
		}
		if err := run.Do(cmd.Context()); err != nil {
			return nil, err
		}
		if dir.Founding.Founded == before.Founded {
			return []string{fmt.Sprintf("The founding of region %s is already complete; nothing was changed.", dir.Region)}, nil
		}
		if choices.Adopt {
			return []string{fmt.Sprintf("Recorded the founding of region %s.", dir.Region)}, nil
		}
		return []string{fmt.Sprintf("Region %s is founded, and all its nodes are ready. Its URL is %s.", dir.Region, dir.URL)}, nil
	})
	return cmd
}

func newRegionBundleCommand(out *cli.Output) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "bundle [NAME[=ADDRESS]]...",
		Short:   "Write the bundle of a further node, or new bundles for known nodes",
		Long:    "Writes bundles for 'domicile setup', with the current keys and with all known nodes as seeds. NAME=ADDRESS adds a node or\nchanges its address. NAME selects a known node. Without arguments, the command writes the bundles of all nodes.",
		Example: "domicile region bundle us-4=10.0.0.14 --dir us",
		Args:    cli.ValidateArgs(cobra.ArbitraryArgs),
	}
	runInDir(cmd, out, func(dir *bundle.Dir, args []string) (lines []string, err error) {
		nodes, err := parseNodes(args)
		if err != nil {
			return nil, cli.UsageErrorf("%w", err)
		}
		if len(nodes) == 0 {
			nodes = dir.Nodes
		}
		renewed, err := dir.WriteBundles(nodes)
		if err != nil {
			return nil, err
		}
		for _, name := range renewed {
			lines = append(lines, fmt.Sprintf("Node %s has a new certificate, because the old one was no longer valid.", name))
		}
		for _, n := range nodes {
			lines = append(lines, fmt.Sprintf("Wrote %s. Install it on its node with 'sudo domicile setup', and then delete it.",
				dir.BundleFile(n.Name)))
		}
		return lines, nil
	})
	return cmd
}

func newRegionForgetCommand(out *cli.Output) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "forget NAME",
		Short:   "Drop a removed node from the region's directory, so that new bundles do not list it as a seed",
		Long:    "Changes only the region's directory. To remove a node from the running region, use 'domicile member remove'.\nRevoke its certificate first, because the recovery file no longer holds it afterward.",
		Example: "domicile region forget us-3 --dir us",
		Args:    cli.ValidateArgs(cobra.ExactArgs(1)),
	}
	runInDir(cmd, out, func(dir *bundle.Dir, args []string) ([]string, error) {
		name := strings.ToLower(strings.TrimSpace(args[0]))
		return []string{fmt.Sprintf("New bundles no longer list %s.", name)}, dir.Forget(name)
	})
	return cmd
}

func newRegionUnpackCommand(out *cli.Output) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "unpack RECOVERY-FILE",
		Short:   "Recreate a region's directory from its recovery file",
		Long:    "Recreates the directory that 'domicile init' wrote: the keys, the settings, the list of nodes and the record of the\nfounding. The command never replaces a file.",
		Example: "domicile region unpack us.recovery",
		Args:    cli.ValidateArgs(cobra.ExactArgs(1)),
	}
	path := cmd.Flags().String("dir", "", "output directory (default: the region's ID)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		recovery, err := bundle.ReadRecovery(args[0])
		if err != nil {
			return err
		}
		dir, err := bundle.Unpack(cmp.Or(*path, recovery.Region), recovery)
		if err != nil {
			return err
		}
		defer dir.Close()
		if dir.Founding == (bundle.Founding{}) {
			cmd.PrintErrln("warning: this recovery file is from before the region was founded. If the region is running, record that with 'domicile region create --adopt'. If it is lost, restore it")
		}
		return out.PrintLines(cmd.OutOrStdout(), fmt.Sprintf("The keys and settings of region %s are in %s.", dir.Region, dir.Path),
			"To install its nodes again, write their bundles: domicile region bundle --dir "+dir.Path)
	}
	return cmd
}
