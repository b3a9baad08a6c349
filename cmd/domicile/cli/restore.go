package cli

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"domicile/cluster/backup"
	"domicile/cluster/storage"
	"domicile/cmd/domicile/node"
	"domicile/cmd/domicile/node/config"
	"domicile/fsm/state"
)

const restoreHelp = `Rebuilds a region that cannot recover on its own by creating the data directory for one node. Stop every node first.
The restored node starts as the only voter, and the other nodes then join it with empty data directories.
The restored region takes no backups, and sends no emails, webhooks or logout requests, until you run
'domicile quiet end'. That command confirms that this is the production region and not a drill.

Use --from or --backup if the region lost all of its nodes. Both require a data directory that holds no data, and
neither asks for confirmation. --from reads from the configured backup location. 'latest' restores the newest backup
and replays the log to its end. A time or a backup's name restores exactly that state, and needs --discard-later if
the log goes further. The later erasures are then repeated, all sessions end, and the later revocations are listed.
--backup reads a file, and replays no log.

Use --from-data DIR if a majority of the nodes are permanently lost. It restores from one node's disk, and appends
the log that continues it. If the backup location still has later changes, it needs --discard-later too. If DIR is
this node's data directory, it is converted in place. DIR can also be a copy of any node's data directory, which keeps
its data; only its log is repaired, as at a start. The command shows how recent the data is and asks for confirmation.
Without a terminal, it requires --yes.

The restore fails in any of these cases:
  - Another process is using the data directory.
  - The data belongs to another region or cluster.
  - A required key is missing from the keyring.
  - The log has a gap before the requested time.
  - The node is not in its own list of seeds.
  - A seed node that has data is still running.`

func newRestoreCommand() *cobra.Command {
	out := new(Output)
	var file, backup, from, data string
	var yes, discard bool
	var guard volumeClaimGuard
	cmd := &cobra.Command{
		Use:   "restore --config FILE --from NAME|--backup FILE|--from-data DIR",
		Short: "Restore a lost region from a backup or from the disk of one of its nodes", Args: ValidateArgs(cobra.NoArgs),
		Example: "domicile restore --config /etc/domicile/domicile.yaml --from latest",
		Long:    restoreHelp,
		RunE: func(cmd *cobra.Command, _ []string) error {
			sources := slices.DeleteFunc([]string{from, backup, data}, func(s string) bool { return s == "" })
			if file == "" || len(sources) != 1 {
				return UsageErrorf("specify --config FILE and exactly one of --from NAME, --backup FILE or --from-data DIR")
			}
			if discard && backup != "" {
				return UsageErrorf("--discard-later applies only to --from and --from-data")
			}
			if err := node.FollowMemoryLimit(cmd.Context()); err != nil {
				return err
			}
			cfg, err := config.Load(file)
			if err != nil {
				return err
			}
			if err := guard.check(cmd.Context()); err != nil {
				return err
			}
			next := [][]string{
				{"data directory", cfg.DataDir},
				{"next", "start this node, then start the other nodes with empty data directories"},
				{
					"quiet", "the region takes no backups, ships no log, and sends no emails, webhooks or logout requests until you run 'domicile quiet end' to confirm that it is the production region",
				},
			}
			if data != "" {
				report, err := restoreFromDataDir(cmd, cfg, data, yes, discard)
				if err != nil {
					return err
				}
				return printRestore(cmd, out, report, table{rows: report.tableRows()}, report.Discarded, next)
			}
			var report backupReport
			if from != "" {
				report, err = restoreFromLocation(cmd, cfg, from, discard)
			} else {
				report, err = restoreFromFile(cmd, cfg, backup)
			}
			if err != nil {
				return err
			}
			return printRestore(cmd, out, report, report.toTable(), report.Discarded, next)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", "the node's configuration file")
	cmd.Flags().StringVar(&from, "from", "",
		"what to restore from the configured backup location: a backup's `name`, a time or 'latest'")
	cmd.Flags().StringVar(&backup, "backup", "", "backup file to restore")
	cmd.Flags().StringVar(&data, "from-data", "", "data directory of a stopped node")
	cmd.Flags().BoolVar(&discard, "discard-later", false, "lose the changes that the backup location has after the state in --from or --from-data")
	cmd.Flags().BoolVar(&yes, "yes", false, "skip the confirmation prompt for --from-data")
	guard.addFlags(cmd)
	out.AddFlag(cmd)
	return cmd
}

func printRestore(cmd *cobra.Command, out *Output, report any, t table, discarded *discardedReport, next [][]string) error {
	if discarded != nil {
		t.rows = append(t.rows, []string{"erased again", strconv.Itoa(discarded.Erased)})
	}
	t.rows = append(t.rows, next...)
	if err := out.print(cmd.OutOrStdout(), report, t); err != nil || discarded == nil || out.IsJSON() {
		return err
	}
	fmt.Fprintln(cmd.OutOrStdout())
	return out.print(cmd.OutOrStdout(), nil, discarded.toTable())
}

// compareWithLocation returns the step with which a restore from a file or a disk looks at the backup location, or nil if there is none.
func compareWithLocation(cmd *cobra.Command, cfg config.Config, compare func(backupLocation, *state.View) (*state.View, error)) node.RollForward {
	if cfg.Backup.To == "" {
		return nil
	}
	return func(view *state.View) (_ *state.View, err error) {
		var l backupLocation
		if l.store, l.keyring, err = node.OpenBackupStore(cmd.Context(), cfg); err != nil {
			return nil, err
		}
		return compare(l, view)
	}
}

func restoreFromFile(cmd *cobra.Command, cfg config.Config, path string) (backupReport, error) {
	if backup.IsCopy(path) { // This file holds a single organization, so it cannot restore a whole region.
		return backupReport{}, fmt.Errorf("%s is a copy of one deleted organization, not a backup of the region; use 'domicile org restore' instead", path)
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
	warnIfAhead := compareWithLocation(cmd, cfg, func(l backupLocation, view *state.View) (*state.View, error) {
		l.warnOfLaterChanges(cmd, view, l.tryFindAhead(cmd, view))
		return view, nil
	})
	summary, err := node.Restore(cmd.Context(), cfg, path, f, warnIfAhead, newWarningLogger(cmd.ErrOrStderr()))
	if err != nil {
		return backupReport{}, err
	}
	return newBackupReport(path, info.Size(), summary), nil
}

// restoreFromLocation restores a backup and its log from the configured backup location. It never prompts, so that it can run in
// an unattended job.
func restoreFromLocation(cmd *cobra.Command, cfg config.Config, selector string, discard bool) (report backupReport, err error) {
	var l backupLocation
	if l.store, l.keyring, err = node.OpenBackupStore(cmd.Context(), cfg); err != nil {
		return report, err
	}
	found, doubt, err := l.find(cmd, selector)
	if err != nil {
		return report, err
	}
	if doubt != nil && doubt.Serious {
		return report, fmt.Errorf("nothing was restored because backup %s may come from a region that was accidentally started without data. Use --from %s to restore an older backup, or --from %[1]s to proceed anyway", found.Name, doubt.Older.Name)
	}
	err = l.read(cmd, found.Name, func(r *backupReader) error {
		var discarded *discardedReport
		rollForward := func(view *state.View) (_ *state.View, err error) {
			r.stopProgress()
			if view, err = l.reach(cmd, view, found, selector); err == nil && selector != backup.Latest {
				view, discarded, err = l.leaveLater(cmd, view, discard)
			}
			return view, err
		}
		summary, err := node.Restore(cmd.Context(), cfg, found.Name, r, rollForward, newWarningLogger(cmd.ErrOrStderr()))
		report = newBackupReport(found.Name, r.offset.Load(), summary)
		report.Discarded = discarded
		return err
	})
	report.Name = found.Name
	return report, err
}

// dataDirReport describes a restore from a node's data directory.
type dataDirReport struct {
	ledgerReport
	Discarded *discardedReport `json:"discarded,omitempty"`
}

// restoreFromDataDir restores the region from a node's data directory. It first prints what the directory contains and what
// may be lost, and asks for confirmation.
func restoreFromDataDir(cmd *cobra.Command, cfg config.Config, dir string, yes, discard bool) (dataDirReport, error) {
	confirmRestore := func(found storage.BackupSummary) error {
		fmt.Fprintf(cmd.ErrOrStderr(),
			"%s contains data for region %s up to change %d at %s (%d organizations, %d users).\nLater changes will be LOST, even if the region acknowledged them. Changes that were\nin progress may be included even though they were never acknowledged.\nNever start the other nodes with their old data. Empty their data directories first.\n",
			dir, found.Region, found.Seq, found.Time.Format(time.RFC3339), found.Organizations, found.Users)
		if yes {
			return nil
		}
		if !isInteractive(cmd) {
			return UsageErrorf("nothing was changed; add --yes to continue without confirmation")
		}
		return promptYesNo(cmd, "Restore the region from this data?")
	}
	var discarded *discardedReport
	rollForward := compareWithLocation(cmd, cfg, func(l backupLocation, view *state.View) (_ *state.View, err error) {
		view, discarded, err = l.continueDisk(cmd, view, discard)
		return view, err
	})
	summary, err := node.RestoreFromDataDir(cmd.Context(), cfg, dir, rollForward, confirmRestore, newWarningLogger(cmd.ErrOrStderr()))
	return dataDirReport{newLedgerReport(summary), discarded}, err
}

func newWarningLogger(log io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
}
