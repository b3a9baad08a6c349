package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"domicile/admin/backup"
	"domicile/cluster/storage"
	"domicile/cmd/domicile/node"
	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// location is the backup location that a node's configuration names. Its commands need no running region.
type location struct {
	store   *backup.Store
	keyring *seal.Keyring
}

const configUsage = "configuration `file` of a node, which names the backup location"

func openLocation(ctx context.Context, file string) (location, error) {
	if file == "" {
		return location{}, Usagef("say which backup location: --config FILE")
	}
	cfg, err := config.Load(file)
	if err != nil {
		return location{}, err
	}
	store, keyring, err := node.OpenBackups(ctx, cfg)
	return location{store, keyring}, err
}

// find selects a backup, and warns if it may be of the wrong region.
func (l location) find(cmd *cobra.Command, wanted string) (backup.Backup, *backup.Doubt, error) {
	stop := showWaiting(cmd.ErrOrStderr(), l.store.Place)
	found, doubt, err := l.store.Select(cmd.Context(), wanted)
	stop()
	if doubt != nil {
		cmd.PrintErrln("warning:", doubt)
	}
	return found, doubt, err
}

// read passes a backup to f, and shows how far f has read it.
func (l location) read(cmd *cobra.Command, name string, f func(*download) error) error {
	d := &download{open: func() (io.ReadCloser, error) { return l.store.Place.Open(cmd.Context(), name) }}
	defer showProgress(cmd.ErrOrStderr(), func() string { return fmt.Sprintf("reading %s: %s", name, bytesOf(d.offset.Load())) })()
	defer d.close()
	return f(d)
}

// download reads a backup from its location. It can seek only to the start, from where it downloads the backup again.
type download struct {
	open   func() (io.ReadCloser, error)
	body   io.ReadCloser
	offset atomic.Int64
	size   int64 // the highest offset so far
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	if d.body == nil {
		body, err := d.open()
		if err != nil {
			return 0, err
		}
		d.body = body
	}
	n, err := d.body.Read(p)
	d.size = max(d.size, d.offset.Add(int64(n)))
	return n, err
}

// Seek implements io.Seeker.
func (d *download) Seek(offset int64, whence int) (int64, error) {
	if offset != 0 || whence != io.SeekStart {
		return 0, errors.ErrUnsupported
	}
	d.close()
	d.offset.Store(0)
	return 0, nil
}

func (d *download) close() {
	if d.body != nil {
		_ = d.body.Close()
		d.body = nil
	}
}

// verify proves that a backup restores, and copies it to w on the way.
func (l location) verify(cmd *cobra.Command, name string, w io.Writer) (report backupReport, err error) {
	err = l.read(cmd, name, func(d *download) error {
		summary, err := storage.VerifyBackupOf(bufio.NewReader(io.TeeReader(d, w)), l.keyring, l.store.Identity)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		report = newBackupReport(name, d.size, summary)
		return nil
	})
	report.Name = name
	return report, err
}

// listedBackup is a row of backup list --config.
type listedBackup struct {
	api.Backup
	Seq     uint64    `json:"seq"`
	Founded time.Time `json:"founded_at,omitzero"`
	Kept    bool      `json:"kept"`
	Problem string    `json:"problem,omitempty"`
}

// listLocation prints the backups in a location with what their first lines say.
func listLocation(cmd *cobra.Command, t *target, file string) error {
	l, err := openLocation(cmd.Context(), file)
	if err != nil {
		return err
	}
	stop := showWaiting(cmd.ErrOrStderr(), l.store.Place)
	entries, err := l.store.Inventory(cmd.Context())
	stop()
	if err != nil {
		return err
	}
	rows, shown := []listedBackup{}, table{headers: []string{"TAKEN", "NAME", "CHANGES", "REGION FOUNDED", "NOTE"}, none: noBackups}
	for _, e := range entries {
		row := listedBackup{Backup: api.Backup(e.Backup), Seq: e.Label.Seq, Founded: e.Label.Founded, Kept: e.Kept}
		var founded, note string
		if !row.Founded.IsZero() {
			founded = row.Founded.Format(time.RFC3339)
		}
		switch {
		case e.Err != nil:
			row.Problem, note = e.Err.Error(), e.Err.Error()
		case e.Kept:
			note = "kept forever"
		}
		rows = append(rows, row)
		shown.rows = append(shown.rows, []string{e.At.Format(time.RFC3339), e.Name, strconv.FormatUint(row.Seq, 10), orDash(founded), orDash(note)})
	}
	return t.print(cmd.OutOrStdout(), rows, shown)
}

func newBackupGetCommand(t *target) *cobra.Command {
	var file, out string
	cmd := &cobra.Command{
		Use: "get NAME|TIME|latest", Short: "Copy a backup from the backup location to a file", Args: Arguments(cobra.ExactArgs(1)),
		Long: "Copies a backup from the directory or bucket that a node's configuration names, also while the region is down. A time selects\n" +
			"the last backup before it. The backup is verified on the way, which takes the memory of a node, and the file appears\n" +
			"only if it is good. --out - writes to standard output: the backup is good if the exit status is 0.",
		Example: "domicile backup get latest --config /etc/domicile/domicile.yaml --out us.backup",
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				return Usagef("say where to: --out FILE")
			}
			l, err := openLocation(cmd.Context(), file)
			if err != nil {
				return err
			}
			found, _, err := l.find(cmd, args[0])
			if err != nil {
				return err
			}
			var report backupReport
			notes, err := writeOut(cmd, out, func(w io.Writer) (err error) {
				report, err = l.verify(cmd, found.Name, w)
				return err
			})
			if err != nil {
				return err
			}
			report.File = out
			return t.print(notes, report, report.table())
		},
	}
	cmd.Flags().StringVar(&file, "config", "", configUsage)
	cmd.Flags().StringVar(&out, "out", "", "file to write (mode 0600), - for standard output")
	return cmd
}

// verifyInLocation is backup verify with --config.
func verifyInLocation(cmd *cobra.Command, t *target, file, wanted string) error {
	l, err := openLocation(cmd.Context(), file)
	if err != nil {
		return err
	}
	found, _, err := l.find(cmd, wanted)
	if err != nil {
		return err
	}
	report, err := l.verify(cmd, found.Name, io.Discard)
	if err != nil {
		return err
	}
	return t.print(cmd.OutOrStdout(), report, report.table())
}

func newBackupProbeCommand(t *target) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use: "probe", Short: "Write, read and delete a small file in the backup location", Args: Arguments(cobra.NoArgs),
		Long: "Proves that this machine can list, write, read and delete in the backup location. Run it as the service's user on every node.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := openLocation(cmd.Context(), file)
			if err != nil {
				return err
			}
			stop := showWaiting(cmd.ErrOrStderr(), l.store.Place)
			err = l.store.Probe(cmd.Context())
			stop()
			if err != nil {
				return err
			}
			if l.store.OnDataVolume(cmd.Context()) {
				cmd.PrintErrln("warning:", backup.DataVolumeWarning)
			}
			if l.store.KeepsVersions() {
				cmd.PrintErrln("warning:", backup.VersionsWarning)
			}
			return t.Done(cmd.OutOrStdout(), "wrote, read and deleted a file in %s", l.store.Place)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", configUsage)
	return cmd
}

func newBackupStartOverCommand(t *target) *cobra.Command {
	var file string
	var yes bool
	cmd := &cobra.Command{
		Use: "start-over", Short: "Let an empty region start although the location has backups, and keep those forever", Args: Arguments(cobra.NoArgs),
		Long: "Nodes without data do not bootstrap while the backup location has backups of their cluster. To get the data back, use\n" +
			"domicile restore. Use this command only to go on WITHOUT that data. It writes a .keep file beside each backup, which is then\n" +
			"never deleted and stops nothing. Waiting nodes bootstrap within seconds. Their backups have no such file, so the next loss\n" +
			"of all disks stops the nodes again.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := openLocation(cmd.Context(), file)
			if err != nil {
				return err
			}
			var done atomic.Int64
			stop := func() {}
			kept, err := l.store.StartOver(cmd.Context(), func(backups []backup.Backup) error {
				if err := agreeToStartOver(cmd, l, backups, yes); err != nil {
					return err
				}
				stop = showProgress(cmd.ErrOrStderr(), func() string { return fmt.Sprintf("marked %d of %d backups", done.Load(), len(backups)) })
				return nil
			}, func(n int) { done.Store(int64(n)) })
			stop()
			switch {
			case err != nil:
				return err
			case len(kept) == 0:
				return t.Done(cmd.OutOrStdout(), "%s has no backup that stops an empty region; nothing was changed", l.store.Place)
			}
			return t.Done(cmd.OutOrStdout(), "the backups up to %s are kept forever, and an empty region may start", kept[0].Name)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", configUsage)
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

func agreeToStartOver(cmd *cobra.Command, l location, backups []backup.Backup, yes bool) error {
	cmd.PrintErrf("Backups in %s: %d, the newest is %s. The new region will have NONE of their data.\n", l.store.Place, len(backups), backups[0].Name)
	switch {
	case yes:
		return nil
	case !atTerminal(cmd):
		return Usagef("nothing was changed; to go on without being asked, add --yes")
	}
	return ask(cmd, "Start over with an empty region?")
}
