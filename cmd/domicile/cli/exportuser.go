package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"domicile/internal/export"
)

func newUserExportCommand(t *target) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:     "export ORGANIZATION " + userPlaceholder,
		Short:   "Export all data about a person to a file",
		Args:    ValidateArgs(cobra.ExactArgs(2)),
		Long:    "Exports all data that the region stores about a person as JSON, even if the user has been deleted. Use this command\nto respond to data access and data portability requests. The log entries in the export may mention other people.",
		Example: "domicile user export acme ann@acme.example --out ann.json",
	}
	cmd.Flags().StringVar(&file, "out", "", "file to create (mode 0600, must not already exist), or - for standard output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if file == "" {
			return UsageErrorf("--out FILE is required")
		}
		if info, err := os.Stat(file); err == nil && (info.Mode().IsRegular() || info.IsDir()) &&
			!isSameFile(file, cmd.OutOrStdout()) {
			return fmt.Errorf("%s already exists; choose another name", file)
		}
		c, path, err := t.clientForOrganization(cmd, args[0])
		if err != nil {
			return err
		}
		id, err := c.resolveUser(cmd.Context(), path, args[1], currentOrDeletedUsers)
		if err != nil {
			return err
		}
		c.enableBulkMode()
		origin, err := c.fetchExportOrigin(cmd.Context())
		if err != nil {
			return err
		}
		data, err := export.CollectUser(cmd.Context(), exportSource{c, path}, origin, id)
		if err != nil {
			return err
		}
		for _, field := range data.Omitted {
			if field == "scim" {
				field = "SCIM attributes"
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "Warning: %s are not exported: this API key lacks the permission to read them\n", field)
		}
		messages, err := writeOutput(cmd, file, func(w io.Writer) error { return printJSON(w, data) })
		if err != nil {
			return err
		}
		return t.PrintResult(messages,
			"Exported all data about %s to %s (groups: %d, sessions: %d, sign-ins: %d, losses: %d, audit log entries: %d, sync log entries: %d)",
			args[1], file,
			len(data.User.Groups), len(data.Sessions), len(data.SignIns), len(data.Losses), len(data.Audit), len(data.SyncLog))
	}
	return cmd
}
