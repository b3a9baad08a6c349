package cli

import (
	"bufio"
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
			var progress byteCounter
			f, err := openSignedFile(cmd, "--ca", ca, file, &progress)
			if err != nil {
				return err
			}
			defer f.Close()
			title, _ := f.text.Peek(len(api.ResidencyTitle) + 1) // verifySignature reports errors
			isReport := string(title) == api.ResidencyTitle+"\n"
			s, err := f.verifySignature()
			if err != nil {
				return err
			}
			if !isReport {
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
			s, result, err := verifyAuditExport(cmd, ca, file, cmp.Or(afterCA, ca), after)
			if err != nil {
				return err
			}
			cmd.PrintErrln(describeSignature(&s))
			rows := [][]string{
				{"log of", cmp.Or(result.Organization, "the region")},
				{"rows", fmt.Sprint(result.Rows)},
				{"of these older than the chain", fmt.Sprint(result.Unchained)},
				{"rows pruned before them", fmt.Sprint(result.Pruned)},
				{"values erased", fmt.Sprint(result.Erased)},
			}
			if pruned := result.PrunedSince; pruned != nil {
				rows = append(rows, []string{"pruned since the earlier export", fmt.Sprint(pruned.Rows)},
					[]string{"of these younger than a year", fmt.Sprint(pruned.Recent)})
				if pruned.Recent > 0 && result.Organization != "" {
					cmd.PrintErrln("Rows younger than a year were pruned. This is expected only if the log reached its size limit,\n" +
						"the operator lowered audit_days, or the region ran v0.19 or earlier.")
				}
			}
			return t.print(cmd.OutOrStdout(), result, table{rows: rows})
		})
	cmd.Flags().StringVar(&after, "after", "",
		"also verify that the log has not been rewritten since the earlier export in `file`")
	cmd.Flags().StringVar(&afterCA, "after-ca", "",
		"CA `file` for the earlier export; needed if the CA has since been replaced or the organization has moved")
	return cmd
}

// auditVerification is the output of "audit verify".
type auditVerification struct {
	auditfile.Log
	PrunedSince *auditfile.Pruning `json:"pruned_since_earlier,omitempty"` // nil without --after
}

// verifyAuditExport verifies an export. Unless after is empty, it also compares the export with that earlier one.
func verifyAuditExport(cmd *cobra.Command, ca, file, afterCA, after string) (s seal.Statement, result auditVerification, err error) {
	if file == "-" && after == "-" {
		return s, result, UsageErrorf("only one of the two exports can be read from standard input")
	}
	var progress byteCounter
	defer progress.show(cmd, "verifying")()
	later, err := openSignedFile(cmd, "--ca", ca, file, &progress)
	if err != nil {
		return s, result, err
	}
	defer later.Close()
	if after == "" {
		s, result.Log, err = later.verifyAuditLog()
		return s, result, err
	}
	earlier, err := openSignedFile(cmd, "--after-ca", afterCA, after, &progress)
	if err != nil {
		return s, result, err
	}
	defer earlier.Close()
	comparison := auditfile.Compare(later.log, earlier.log)
	if s, result.Log, err = later.verifyAuditLog(); err != nil {
		return s, result, err
	}
	earlierStatement, _, err := earlier.verifyAuditLog()
	if err != nil {
		return s, result, err
	}
	if earlierStatement.At.After(s.At) {
		return s, result, UsageErrorf("the file passed to --after must be the older of the two exports")
	}
	pruned, err := comparison.VerifyContinuity(s.At)
	if err != nil {
		return s, result, fmt.Errorf("%s: %w", file, err)
	}
	result.PrunedSince = &pruned
	return s, result, nil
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
		var progress byteCounter
		if out != "-" { // Progress must not be mixed into the output.
			defer progress.show(cmd, "downloading")()
		}
		_, err = writeOutput(cmd, out, func(w io.Writer) error {
			_, err := io.Copy(w, io.TeeReader(body, &progress))
			return err
		})
		return err
	})
	cmd.Flags().StringVar(&out, "out", "-", "output `file`, or - for standard output")
	return cmd
}

// newVerifyCommand returns a command that verifies a signed file against a region's CA.
func newVerifyCommand(short string, run func(cmd *cobra.Command, ca, file string) error) *cobra.Command {
	cmd := &cobra.Command{Use: "verify FILE", Short: short, Args: ValidateArgs(cobra.ExactArgs(1))}
	ca := cmd.Flags().String("ca", "ca.pem", "the region's CA `file`, available from the operator")
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, *ca, args[0]) }
	return cmd
}

// signedFile is a file that a node has signed. It is read only once, so it may be a pipe.
type signedFile struct {
	io.Closer
	name, ca, caFlag string
	authorities      *seal.Authorities
	statement        *seal.StatementReader
	text             *bufio.Reader     // reads from statement
	log              *auditfile.Reader // reads from text
}

// openSignedFile opens a file for verification against the given CA file. Error messages refer to the CA file by the flag name caFlag.
func openSignedFile(cmd *cobra.Command, caFlag, ca, name string, progress *byteCounter) (*signedFile, error) {
	authorities, err := seal.LoadAuthorities(ca)
	if err != nil {
		return nil, fmt.Errorf("read the CA certificate: %w", err)
	}
	in, err := openFileOrStdin(name, cmd.InOrStdin())
	if err != nil {
		return nil, err
	}
	return newSignedFile(in, name, caFlag, ca, authorities, progress), nil
}

func newSignedFile(in io.ReadCloser, name, caFlag, ca string, authorities *seal.Authorities, progress *byteCounter) *signedFile {
	statement := seal.NewStatementReader(textfile.NewDecoder(io.TeeReader(in, progress)))
	text := bufio.NewReader(statement)
	return &signedFile{in, name, ca, caFlag, authorities, statement, text, auditfile.NewReader(text)}
}

// verifySignature reads the rest of the file, and checks its signature.
func (f *signedFile) verifySignature() (seal.Statement, error) {
	_, chainErr := f.log.Verify()
	s, err := f.authorities.VerifyStatement(f.statement)
	switch {
	case err == nil:
		return s, nil
	case errors.Is(err, seal.ErrChanged):
		return s, fmt.Errorf("%s: %w%s. Use the original file, or create a new one", f.name, err, describeFirstChange(chainErr))
	case errors.Is(err, seal.ErrUnknownAuthority):
		return s, fmt.Errorf("%s was signed with a certificate from a CA that is not in %s. If the CA has since been replaced, pass the old ca.pem with %s", f.name, f.ca, f.caFlag)
	case errors.Is(err, seal.ErrRevoked):
		return s, fmt.Errorf("%s: %w. If you received the file before the certificate was revoked, use %s to specify the ca.pem that was current at the time", f.name, err, f.caFlag)
	}
	return s, fmt.Errorf("%s: %w", f.name, err)
}

// describeFirstChange turns the result of checking the hash chains of a modified file into a description to append to an error
// message. It returns "" if the file is not an audit log export.
func describeFirstChange(err error) string {
	switch {
	case errors.Is(err, auditfile.ErrNotAnExport):
		return ""
	case err != nil:
		return ": " + sanitize(err.Error())
	}
	return ". The changed row cannot be identified. Someone may have removed rows from the start or end, edited rows that have no hash, or recomputed the hashes"
}

// verifyAuditLog is like verifySignature, and also checks the hash chains.
func (f *signedFile) verifyAuditLog() (s seal.Statement, log auditfile.Log, err error) {
	if s, err = f.verifySignature(); err != nil {
		return s, log, err
	}
	if log, err = f.log.Verify(); err != nil {
		return s, log, fmt.Errorf("%s: %w", f.name, err)
	}
	return s, log, nil
}

func describeSignature(s *seal.Statement) string {
	return fmt.Sprintf("The file is unchanged since node %s (region %s, cluster %s) signed it at %s.", s.By.Node,
		s.By.Region, s.By.Cluster, formatTimeWithSeconds(s.At))
}
