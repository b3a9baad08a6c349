package cli

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"domicile/admin/auditfile"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func newResidencyCommand() *cobra.Command {
	t := new(target)
	report := newDownloadCommand(t, "report", api.Do.SaveResidency.Spec,
		"Write a signed report of the region's nodes, volumes, backups, keys, outbound destinations and administrators")
	verify := newVerifyCommand("Verify the signature of a residency report (no running region required)",
		func(cmd *cobra.Command, ca, file string) error {
			s, err := readSignedFile(cmd, "--ca", ca, file)
			if err != nil {
				return err
			}
			if !bytes.HasPrefix(s.Text, []byte(api.ResidencyTitle+"\n")) {
				return fmt.Errorf("%s is not a residency report", file)
			}
			return t.PrintResult(cmd.OutOrStdout(), "%s", describeSignature(&s))
		})
	return newCommandGroup("residency", "Create and verify signed reports of where a region's data is stored", t,
		report, verify)
}

func newAuditExportCommand(t *target) *cobra.Command {
	cmd := newDownloadCommand(t, "export", api.Do.ExportAudit.Spec,
		"Export a complete, signed audit log, including its hash chains")
	cmd.Use, cmd.Args = "export [ORGANIZATION]", ValidateArgs(cobra.MaximumNArgs(1))
	return cmd
}

func newAuditVerifyCommand(t *target) *cobra.Command {
	var after, afterCA string
	cmd := newVerifyCommand("Verify that an audit log export is complete and unmodified (no running region required)",
		func(cmd *cobra.Command, ca, file string) error {
			s, log, err := readAuditLog(cmd, "--ca", ca, file)
			if err != nil {
				return err
			}
			if after != "" {
				earlierStatement, earlier, err := readAuditLog(cmd, "--after-ca", cmp.Or(afterCA, ca), after)
				if err != nil {
					return err
				}
				if earlierStatement.At.After(s.At) {
					return UsageErrorf("the file passed to --after must be the older of the two exports")
				}
				if err := log.VerifyContinuity(earlier, s.At); err != nil {
					return fmt.Errorf("%s: %w", file, err)
				}
			}
			cmd.PrintErrln(describeSignature(&s))
			return t.print(cmd.OutOrStdout(), log, table{rows: [][]string{
				{"log of", cmp.Or(log.Organization, "the region")},
				{"rows", fmt.Sprint(log.Rows)},
				{"of these older than the chain", fmt.Sprint(log.Unchained)},
				{"rows pruned before them", fmt.Sprint(log.Pruned)},
				{"values erased", fmt.Sprint(log.Erased)},
			}})
		})
	cmd.Flags().StringVar(&after, "after", "",
		"also verify that the log has not been rewritten since the earlier export in `file`")
	cmd.Flags().StringVar(&afterCA, "after-ca", "",
		"CA `file` for the earlier export; needed if the CA has since been replaced or the organization has moved")
	return cmd
}

// newDownloadCommand returns a command that writes the response of an operation to a file.
func newDownloadCommand(t *target, verb string, o api.Spec, short string) *cobra.Command {
	var out string
	cmd := newOperationCommand(verb, o, short, func(cmd *cobra.Command, args []string, _ any) error {
		c, path, err := t.resolvePath(cmd, o, args)
		if err != nil {
			return err
		}
		body, err := c.openStream(cmd.Context(), path)
		if err != nil {
			return err
		}
		defer body.Close()
		_, err = writeOutput(cmd, out, func(w io.Writer) error {
			_, err := io.Copy(w, body)
			return err
		})
		return err
	})
	cmd.Flags().StringVar(&out, "out", "-", "output `file`, or - for standard output")
	return cmd
}

// maxStatementSize is the maximum size of a signed file in bytes. It is larger than any audit log export.
const maxStatementSize = 1 << 30

// newVerifyCommand returns a command that verifies a signed file against a region's CA.
func newVerifyCommand(short string, run func(cmd *cobra.Command, ca, file string) error) *cobra.Command {
	cmd := &cobra.Command{Use: "verify FILE", Short: short, Args: ValidateArgs(cobra.ExactArgs(1))}
	ca := cmd.Flags().String("ca", "ca.pem", "the region's CA `file`, available from the operator")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, *ca, args[0]) }
	return cmd
}

// readSignedFile reads a file that a node has signed, and verifies it against the given CA file. Error messages refer
// to the CA file by the flag name caFlag.
func readSignedFile(cmd *cobra.Command, caFlag, ca, file string) (s seal.Statement, err error) {
	authorities, err := seal.LoadAuthorities(ca)
	if err != nil {
		return s, fmt.Errorf("read the CA certificate: %w", err)
	}
	f, err := openFileOrStdin(file, cmd.InOrStdin())
	if err != nil {
		return s, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxStatementSize))
	if err == nil {
		data, err = textfile.Decode(data)
	}
	if err == nil {
		s, err = authorities.VerifyStatement(data)
	}
	switch {
	case err == nil:
		return s, nil
	case errors.Is(err, seal.ErrChanged):
		return s, fmt.Errorf("%s: %w%s. Use the original file, or create a new one", file, err,
			describeFirstChange(seal.UnverifiedText(data)))
	case errors.Is(err, seal.ErrUnknownAuthority):
		return s, fmt.Errorf("%s was signed with a certificate from a CA that is not in %s. If the CA has since been replaced, pass the old ca.pem with %s", file, ca, caFlag)
	case errors.Is(err, seal.ErrRevoked):
		return s, fmt.Errorf("%s: %w. If you received the file before the certificate was revoked, use %s to specify the ca.pem that was current at the time", file, err, caFlag)
	}
	return s, fmt.Errorf("%s: %w", file, err)
}

// describeFirstChange uses the hash chains of an audit log export to find the first modified row, and returns a
// description to append to an error message. It returns "" if the data is not an audit log export.
func describeFirstChange(data []byte) string {
	switch _, err := auditfile.Verify(data); {
	case errors.Is(err, auditfile.ErrNotAnExport):
		return ""
	case err != nil:
		return ": " + sanitize(err.Error())
	}
	return ". The changed row cannot be identified. Someone may have removed rows from the start or end, edited rows that have no hash, or recomputed the hashes"
}

func readAuditLog(cmd *cobra.Command, caFlag, ca, file string) (seal.Statement, *auditfile.Log, error) {
	s, err := readSignedFile(cmd, caFlag, ca, file)
	if err != nil {
		return s, nil, err
	}
	log, err := auditfile.Verify(s.Text)
	if err != nil {
		return s, nil, fmt.Errorf("%s: %w", file, err)
	}
	return s, log, nil
}

func describeSignature(s *seal.Statement) string {
	return fmt.Sprintf("The file is unchanged since node %s (region %s, cluster %s) signed it at %s.", s.By.Node,
		s.By.Region, s.By.Cluster, formatTimeWithSeconds(s.At))
}
