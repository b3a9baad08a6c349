package main

import (
	"errors"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/cli"
	"domicile/cmd/domicile/setup"
)

func newSetupCommand() *cobra.Command {
	var out cli.Output
	var options setup.Options
	cmd := &cobra.Command{
		Use:     "setup BUNDLE",
		Short:   "Install a node on this machine from its bundle, and start it",
		Long:    "Checks a bundle from 'domicile init' or 'domicile region bundle' against this machine and the backup location. It then\ninstalls the files in /etc/domicile, starts the service, and prints the ports to open. Without systemd, it prints the\ncommand to run.\n\nRepeating the command is harmless. It never replaces data, keys or a configuration that differ from the bundle, except\nthe package's unchanged example.",
		Example: "sudo domicile setup us-1.bundle",
		Args:    cli.ValidateArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := bundle.Read(args[0])
			if err != nil {
				return err
			}
			options.Progress = progressPrinter(cmd)
			report, err := setup.Install(cmd.Context(), b, options)
			if err != nil {
				return err
			}
			return out.PrintLines(cmd.OutOrStdout(), append(report, "", "Delete "+args[0]+", which is secret.")...)
		},
	}
	cmd.Flags().BoolVar(&options.NoStart, "no-start", false, "install the node without starting it, as before a restore")
	cmd.Flags().BoolVar(&options.SkipAddressCheck, "skip-address-check", false,
		"accept a node address that this machine does not have, as behind NAT")
	cmd.Flags().BoolVar(&options.SkipBackupCheck, "skip-backup-check", false, "accept a backup location that does not work")
	out.AddFlag(cmd)
	return cmd
}

// progressPrinter returns a function that prints messages to standard error, with control characters escaped.
func progressPrinter(cmd *cobra.Command) func(string) {
	return func(line string) { cmd.PrintErrln(cli.ErrorMessage(errors.New(line))) }
}
