package cli

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"domicile/admin/backup"
	"domicile/cluster/storage"
	"domicile/cmd/domicile/node"
	"domicile/cmd/domicile/node/config"
)

func newRestoreCommand() *cobra.Command {
	out := new(Output)
	var file, backup, from, data string
	var yes bool
	var guard claimGuard
	cmd := &cobra.Command{
		Use:   "restore --config FILE --from NAME|--backup FILE|--from-data DIR",
		Short: "Restore a lost region from a backup or from the disk of one of its nodes", Args: ValidateArgs(cobra.NoArgs),
		Long: "Makes the data directory of one node, from which a region is founded again that cannot go on. The restored node starts\n" +
			"as the only voter; the others then join it with empty directories. Stop every node first. The restored region sends no mails,\n" +
			"webhooks and logouts until domicile quiet end says that it is the real one, and no drill.\n\n" +
			"--from and --backup are for a region that lost all nodes, and want a data directory without data. --from reads the backup\n" +
			"location of the configuration: a name, a time for the last backup before it, or latest. --backup reads a file. Neither asks.\n\n" +
			"--from-data DIR, after the majority was lost for good, takes what one node still has on its disk, mostly newer than any\n" +
			"backup. DIR is the data directory of this node, which is made over, or a copy of any node's, which stays as it is. It says\n" +
			"up to when the data reaches and asks; without a terminal it wants --yes.\n\n" +
			"Refused: a data directory that another process uses, data of another region or cluster, a key that the key ring lacks, a\n" +
			"node that is not among its seeds, and a region of which a seed still runs with data.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			sources := slices.DeleteFunc([]string{from, backup, data}, func(s string) bool { return s == "" })
			if file == "" || len(sources) != 1 {
				return Usagef("say for which node and from what: --config FILE, and one of --from NAME, --backup FILE and --from-data DIR")
			}
			cfg, err := config.Load(file)
			if err != nil {
				return err
			}
			if err := guard.check(cmd.Context()); err != nil {
				return err
			}
			next := [][]string{{"data directory", cfg.DataDir}, {"next", "start this node, then the others with empty data directories"},
				{"quiet", "the region sends no mails, webhooks and logouts until you say that it is the real one: domicile quiet end"}}
			if data != "" {
				report, err := restoreData(cmd, cfg, data, yes)
				if err != nil {
					return err
				}
				return out.print(cmd.OutOrStdout(), report, table{rows: append(report.rows(), next...)})
			}
			restore := restoreFile
			if from != "" {
				restore = restoreFromLocation
			}
			report, err := restore(cmd, cfg, sources[0])
			if err != nil {
				return err
			}
			s := report.table()
			s.rows = append(s.rows, next...)
			return out.print(cmd.OutOrStdout(), report, s)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "configuration file of the node")
	cmd.Flags().StringVar(&from, "from", "", "backup in the backup location: its `name`, a time, or latest")
	cmd.Flags().StringVar(&backup, "backup", "", "backup file")
	cmd.Flags().StringVar(&data, "from-data", "", "data directory of a node that is stopped")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask before --from-data founds the region again")
	guard.addFlags(cmd)
	out.AddFlag(cmd)
	return cmd
}

func restoreFile(cmd *cobra.Command, cfg config.Config, path string) (backupReport, error) {
	if backup.IsCopy(path) { // The restored region would lack its other organizations, keys and settings.
		return backupReport{}, fmt.Errorf("%s is the copy of one deleted organization, not a backup of the region; use domicile org restore", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return backupReport{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return backupReport{}, err
	}
	summary, err := node.Restore(cmd.Context(), cfg, path, f, newWarningLogger(cmd.ErrOrStderr()))
	if err != nil {
		return backupReport{}, err
	}
	return newBackupReport(path, info.Size(), summary), nil
}

// restoreFromLocation restores a backup from the configured backup location. It never prompts, so that it can run in an
// unattended job.
func restoreFromLocation(cmd *cobra.Command, cfg config.Config, selector string) (report backupReport, err error) {
	var l backupLocation
	if l.store, l.keyring, err = node.OpenBackups(cmd.Context(), cfg); err != nil {
		return report, err
	}
	found, doubt, err := l.find(cmd, selector)
	if err != nil {
		return report, err
	}
	if doubt != nil && doubt.Serious {
		return report, fmt.Errorf("nothing was restored, because %s may be the backup of a region that was started empty by accident: "+
			"choose with --from %s, or --from %[1]s", found.Name, doubt.Older.Name)
	}
	err = l.read(cmd, found.Name, func(d *backupReader) error {
		summary, err := node.Restore(cmd.Context(), cfg, found.Name, d, newWarningLogger(cmd.ErrOrStderr()))
		report = newBackupReport(found.Name, d.size, summary)
		return err
	})
	report.Name = found.Name
	return report, err
}

// restoreData restores the region from a node's data directory. It first prints what the directory contains and what
// may be lost, and asks for confirmation.
func restoreData(cmd *cobra.Command, cfg config.Config, dir string, yes bool) (ledgerReport, error) {
	confirmRestore := func(found storage.BackupSummary) error {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s holds region %s up to change %d of %s: %d organizations, %d users.\n"+
			"Whatever the region acknowledged later, and this node had not received, is LOST. What was under way may be there although\n"+
			"nobody was told that it was done.\n"+
			"The other nodes must never start with their old data again: empty their data directories before you start them.\n",
			dir, found.Region, found.Seq, found.Time.Format(time.RFC3339), found.Organizations, found.Users)
		if yes {
			return nil
		}
		if !isInteractive(cmd) {
			return Usagef("nothing was changed; to go on without being asked, add --yes")
		}
		return promptYesNo(cmd, "Found the region again from this data?")
	}
	summary, err := node.RestoreData(cmd.Context(), cfg, dir, confirmRestore, newWarningLogger(cmd.ErrOrStderr()))
	return newLedgerReport(summary), err
}

func newWarningLogger(log io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
}
