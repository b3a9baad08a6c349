package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newBackupNowCommand(t *target) *cobra.Command {
	o := api.Do.CreateBackup
	return &cobra.Command{
		Use: "now", Short: "Write a backup to the backup location now", Args: ValidateArgs(cobra.NoArgs),
		Example: "domicile backup now --context us",
		Long:    "Writes a backup to the directory or bucket set in backup.to, then reads it back to verify it.\nThe backup expires like a scheduled backup.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := t.client()
			if err != nil {
				return err
			}
			if err := c.waitForRegion(cmd.Context()); err != nil {
				return err
			}
			c.enableRetriesDuringBackup()
			stop := showWaitingMessage(t.progress, "the region to start the backup")
			body, err := c.openStreamWithRequest(cmd.Context(), o.Spec.Method, o.Spec.Path, nil)
			stop()
			if err != nil {
				return err
			}
			defer body.Close()
			last, err := followBackupProgress(body, cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			created := struct {
				api.Backup
				Size uint64 `json:"size"`
			}{*last.Backup, last.Size}
			return t.print(cmd.OutOrStdout(), created, table{rows: [][]string{
				{"name", created.Name}, {"taken", created.At.Format(time.RFC3339)}, {"size", formatBytes(int64(created.Size))},
			}})
		},
	}
}

// regionTimeout is long enough for an election, or for a node that has just started to join its region.
const regionTimeout = 30 * time.Second

// waitForRegion fails if the node stays without contact to a region. The request for a backup cannot detect this, because it also
// gets a 503 while another backup is running, which is worth a much longer wait.
func (c *client) waitForRegion(ctx context.Context) error {
	brief := *c
	brief.retryTimeout = regionTimeout
	err := brief.call(ctx, http.MethodGet, api.Do.GetLastBackup.Spec.Path, nil, nil)
	if errorStatus(err) != http.StatusServiceUnavailable {
		return nil // The request for the backup reports any other error that applies to it.
	}
	var region api.Members
	if c.callOnce(ctx, http.MethodGet, api.Do.ListMembers.Spec.Path, nil, &region) == nil && len(region.Members) == 0 {
		return errors.New("the node that responded has not joined a region yet; /readyz at its ops_listen address says why")
	}
	return err
}

// followBackupProgress prints the progress lines of a streamed response, and returns the final line, which identifies the
// backup.
func followBackupProgress(body io.Reader, progress io.Writer) (api.BackupProgress, error) {
	for lines := json.NewDecoder(body); ; {
		var line api.BackupProgress
		switch err := lines.Decode(&line); {
		case err != nil:
			return line, fmt.Errorf("the response was interrupted (%w). Run 'domicile backup list' to check whether the backup was created", err)
		case line.Error != "":
			return line, errors.New(sanitize(line.Error))
		case line.Backup != nil:
			return line, nil
		}
		fmt.Fprintln(progress, "writing and verifying the backup:", formatBytes(int64(line.Size)))
	}
}
