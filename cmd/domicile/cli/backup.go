package cli

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"domicile/cluster/backup"
	"domicile/cluster/storage"
	"domicile/internal/api"
	"domicile/internal/seal"
)

const noBackups = "No backups yet."

func newBackupCommand() *cobra.Command {
	t := new(target)
	return newCommandGroup("backup", "Manage encrypted backups of a region", t,
		newBackupCreateCommand(t), newBackupNowCommand(t), newBackupListCommand(t), newBackupGetCommand(t),
		newBackupVerifyCommand(t),
		newShowCommand(resource[api.LastBackup]{target: t, extraRows: backupWarningRows}, "last", api.Do.GetLastBackup,
			"Show the creation time, creator and size of the region's last backup"),
		newBackupProbeCommand(t), newBackupStartOverCommand(t), newBackupAcceptRollbackCommand(t))
}

// backupWarnings maps the codes of api.BackupWarning to messages.
var backupWarnings = map[string]string{
	api.BackupOnDataVolume:              backup.DataVolumeWarning,
	api.BackupOtherHistory:              "the backup location has changes that this region lacks. Its disks were rolled back, or another region uses the location",
	string(backup.ReasonUnchecked):      "backups have stopped because the leader cannot check the backup location. Run 'domicile backup probe' on the leader",
	string(backup.ReasonEarlierBackups): "backups have stopped because the backup location contains data from a previous deployment of this region. Run 'domicile restore' to restore that deployment, or 'domicile backup start-over' to continue without its data",
}

func backupWarningRows(last *api.LastBackup) (rows [][]string) {
	for _, w := range last.Warnings {
		rows = append(rows, []string{"warning", w.Node + ": " + cmp.Or(backupWarnings[w.Code], w.Code)})
	}
	return rows
}

func newBackupListCommand(t *target) *cobra.Command {
	res := resource[api.Backup]{target: t, columns: "TAKEN taken_at, NAME name", emptyText: noBackups}
	cmd := newListCommand(res, "list", api.Do.ListBackups, "List the region's scheduled backups, newest first",
		"domicile backup list", "domicile backup list --config /etc/domicile/domicile.yaml")
	cmd.Long = cmd.Short +
		". With --config, the command reads the backup location directly\nand also shows what each backup contains. This works even if the region is down."
	file := cmd.Flags().String("config", "", configUsage)
	listFromRegion := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *file != "" {
			return listBackupsInLocation(cmd, t, *file)
		}
		defer showWaitingMessage(cmd.ErrOrStderr(), "the region to list its backups")()
		return listFromRegion(cmd, args)
	}
	return cmd
}

func newBackupCreateCommand(t *target) *cobra.Command {
	var file, keyring string
	cmd := &cobra.Command{
		Use: "create", Short: "Write an encrypted backup of a running region to a file", Args: ValidateArgs(cobra.NoArgs),
		Long: "Writes an encrypted backup that includes every change acknowledged so far. The output file is created or replaced\nonly after the backup is complete and on disk. With --keyring, the backup is verified first.\n\nWith --out -, the backup is written to standard output. A pipe or device receives data before the download is\ncomplete, so use the result only if the exit status is 0.\n\nStore the backup separately from the keyring. Keep the keyring safe: the backup cannot be decrypted without it.",
		Example: "domicile backup create --out us.backup --keyring keyring.json\n" +
			"domicile backup create --out - | ssh store 'cat >us.backup'",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if file == "" {
				return UsageErrorf("--out FILE is required")
			}
			var ring *seal.Keyring
			if keyring != "" {
				var err error
				if ring, err = seal.LoadKeyring(keyring); err != nil {
					return err
				}
			}
			c, err := t.client()
			if err != nil {
				return err
			}
			var size int64
			var summary *storage.BackupSummary
			messages, err := writeOutput(cmd, file, func(w io.Writer) error {
				size, summary, err = c.downloadBackup(cmd.Context(), w, ring)
				return err
			})
			if err != nil {
				return err
			}
			if summary != nil {
				report := newBackupReport(file, size, *summary)
				return t.print(messages, report, report.toTable())
			}
			return t.print(messages, map[string]any{"file": file, "size": size, "verified": false}, table{rows: [][]string{
				{"file", file}, {"size", formatBytes(size)}, {"verified", "no; pass --keyring or run 'domicile backup verify'"},
			}})
		},
	}
	cmd.Flags().StringVar(&file, "out", "", "output file (mode 0600), or - for standard output")
	cmd.Flags().StringVar(&keyring, "keyring", "", "the region's keyring file, used to verify the backup")
	return cmd
}

// downloadBackup writes a backup of the region to w. If a keyring is given, the backup is verified during the download.
func (c *client) downloadBackup(
	ctx context.Context, w io.Writer, ring *seal.Keyring,
) (size int64, summary *storage.BackupSummary, err error) {
	body, err := c.openStream(ctx, api.Do.GetBackup.Spec.Path)
	if err != nil {
		return 0, nil, err
	}
	defer body.Close()
	counter := &countingReader{Reader: body}
	copied := io.TeeReader(counter, w)
	if ring != nil {
		verified, err := storage.VerifyBackup(bufio.NewReader(copied), ring)
		if err != nil {
			// Read the rest of the body, because the node cannot start another backup until this download ends.
			_, _ = io.Copy(io.Discard, body)
			return 0, nil, err
		}
		summary = &verified
	}
	if _, err := io.Copy(io.Discard, copied); err != nil {
		return 0, nil, fmt.Errorf("the backup download was interrupted after %d bytes: %w", counter.size, err)
	}
	return counter.size, summary, nil
}

// countingReader counts the bytes read from a Reader.
type countingReader struct {
	io.Reader
	size int64
}

// Read implements io.Reader.
func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.size += int64(n)
	return n, err
}

func newBackupVerifyCommand(t *target) *cobra.Command {
	var keyring, file string
	cmd := &cobra.Command{
		Use:   "verify FILE|NAME|TIME|latest",
		Short: "Verify that a backup can be restored, and summarize its contents",
		Args:  ValidateArgs(cobra.ExactArgs(1)),
		Long:  "Reads an entire backup and restores it into memory. This does not require a running region, but uses as much\nmemory as a node. With --keyring, the argument is a file, or - for standard input. With --config, the argument\nselects a backup in the backup location. The log that follows it is then replayed too, as in a restore: to the\ntime that you specify, or else to its end if the backup is the newest.",
		Example: "domicile backup verify us.backup --keyring keyring.json\n" +
			"domicile backup verify latest --config /etc/domicile/domicile.yaml",
		RunE: func(cmd *cobra.Command, args []string) error {
			if (keyring == "") == (file == "") {
				return UsageErrorf("specify either --keyring FILE to verify a file, or --config FILE to verify a backup in the backup location")
			}
			if file != "" {
				return verifyBackupInLocation(cmd, t, file, args[0])
			}
			ring, err := seal.LoadKeyring(keyring)
			if err != nil {
				return err
			}
			f, err := openFileOrStdin(args[0], cmd.InOrStdin())
			if err != nil {
				return err
			}
			defer f.Close()
			counter := &countingReader{Reader: f}
			summary, err := storage.VerifyBackup(bufio.NewReader(counter), ring)
			if err != nil {
				return err
			}
			report := newBackupReport(args[0], counter.size, summary)
			return t.print(cmd.OutOrStdout(), report, report.toTable())
		},
	}
	cmd.Flags().StringVar(&keyring, "keyring", "", "the region's keyring file")
	cmd.Flags().StringVar(&file, "config", "", configUsage)
	return cmd
}

// backupReport describes a backup. It is printed as a table or as JSON.
type backupReport struct {
	File     string `json:"file"`
	Name     string `json:"name,omitempty"` // name in the backup location
	Size     int64  `json:"size"`           // file size in bytes
	Verified bool   `json:"verified"`
	ledgerReport
	Discarded *discardedReport `json:"discarded,omitempty"`
}

// ledgerReport summarizes a copy of a region's data.
type ledgerReport struct {
	Region        string    `json:"region"`
	Cluster       string    `json:"cluster"`
	Seq           uint64    `json:"seq"`
	Time          time.Time `json:"time"` // time of the last change
	Key           string    `json:"key"`
	Digest        string    `json:"digest"`
	Organizations int       `json:"organizations"`
	Users         int       `json:"users"`
	Groups        int       `json:"groups"`
	Tokens        int       `json:"scim_tokens"`
	Connections   int       `json:"connections"`
	Sessions      int       `json:"sessions"`
}

func newLedgerReport(s storage.BackupSummary) ledgerReport {
	return ledgerReport{
		Region: s.Region, Cluster: s.Cluster, Seq: s.Seq, Time: s.Time, Key: s.Key,
		Digest: hex.EncodeToString(s.Digest[:]), Organizations: s.Organizations, Users: s.Users, Groups: s.Groups,
		Tokens: s.Tokens, Connections: s.Connections, Sessions: s.Sessions,
	}
}

func newBackupReport(file string, size int64, s storage.BackupSummary) backupReport {
	return backupReport{File: file, Size: size, Verified: true, ledgerReport: newLedgerReport(s)}
}

func (r backupReport) toTable() table {
	rows := [][]string{{"file", r.File}}
	if r.Name != "" && r.Name != r.File {
		rows = append(rows, []string{"backup", r.Name})
	}
	rows = append(rows, []string{"size", formatBytes(r.Size)}, []string{"verified", "yes"})
	return table{rows: append(rows, r.tableRows()...)}
}

func (r ledgerReport) tableRows() [][]string {
	return [][]string{
		{"region", r.Region}, {"cluster", r.Cluster},
		{"seq", strconv.FormatUint(r.Seq, 10)}, {"last change", r.Time.Format(time.RFC3339)}, {"key", r.Key},
		{"digest", r.Digest},
		{"organizations", strconv.Itoa(r.Organizations)}, {"users", strconv.Itoa(r.Users)}, {"groups", strconv.Itoa(r.Groups)},
		{"scim tokens", strconv.Itoa(r.Tokens)}, {"connections", strconv.Itoa(r.Connections)},
		{"sessions", strconv.Itoa(r.Sessions)},
	}
}

func formatBytes(n int64) string { return strconv.FormatInt(n, 10) + " bytes" }
