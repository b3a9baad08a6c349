package cli

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding"

	"domicile/admin/accessreport"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func newAccessReportCommand() *cobra.Command {
	t := new(target)
	create := newDownloadCommand(t, "create", api.Do.SaveAccessReport.Spec, "Write a CSV file of who has which role and team, and why")
	create.Example = "domicile access-report create acme --out access.csv"
	sign := newDownloadCommand(t, "sign", api.Do.SaveSignedAccessReport.Spec, "Write a ZIP file with a new access report and its signature")
	sign.Example = "domicile access-report sign acme --out 2030-q1.zip"
	_ = sign.MarkFlagRequired("out") // A ZIP file is of no use on a terminal.
	return newCommandGroup("access-report", "Create, verify and compare reports of who has access to an organization", t,
		create, sign, newAccessReportVerifyCommand(t), newAccessReportCompareCommand(t))
}

func newAccessReportVerifyCommand(t *target) *cobra.Command {
	var signaturePath string
	cmd := newVerifyCommand("Verify the signature of an access report (no running region required)",
		func(cmd *cobra.Command, ca, name string) error {
			file, err := readAccessReportFile(cmd, name)
			if err != nil {
				return err
			}
			signatureName := cmp.Or(signaturePath, name+accessreport.SignatureSuffix)
			if file.Signature != nil && signaturePath == "" {
				signatureName = name
			} else if file.Signature, err = textfile.Read(signatureName); err != nil {
				return fmt.Errorf("read the signature: %w. Pass the signed report's ZIP file, or name the signature with --signature", err)
			}
			s, text, err := verifyStatementInMemory(ca, signatureName, file.Signature)
			if err != nil {
				return err
			}
			if err := accessreport.CheckStatement(text, file.CSV); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return t.PrintResult(cmd.OutOrStdout(), "%s", describeSignature(&s))
		})
	cmd.Example = "domicile access-report verify 2030-q1.zip --ca ca.pem"
	cmd.Flags().StringVar(&signaturePath, "signature", "", "signature `file` of an unpacked report (default: FILE.sig)")
	return cmd
}

// verifyStatementInMemory checks the signature of a short text, and returns the text.
func verifyStatementInMemory(ca, name string, signed []byte) (s seal.Statement, text string, err error) {
	authorities, err := seal.LoadAuthorities(ca)
	if err != nil {
		return s, "", fmt.Errorf("read the CA certificate: %w", err)
	}
	f := newSignedFile(io.NopCloser(bytes.NewReader(signed)), name, "--ca", ca, authorities, new(byteCounter))
	content, _ := io.ReadAll(f.text) // verifySignature reports errors
	s, err = f.verifySignature()
	return s, string(content), err
}

func newAccessReportCompareCommand(t *target) *cobra.Command {
	var unmarked encoding.Encoding
	cmd := &cobra.Command{
		Use:     "compare EARLIER LATER",
		Short:   "List the access that was added, removed or changed between two reports (no running region required)",
		Example: "domicile access-report compare 2030-q1.zip 2030-q2.zip",
		Args:    ValidateArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "-" && args[1] == "-" {
				return UsageErrorf("only one of the two reports can be read from standard input")
			}
			var reports [2]*accessreport.Report
			for i, name := range args {
				file, err := readAccessReportFile(cmd, name)
				if err != nil {
					return err
				}
				if reports[i], err = accessreport.Parse(file.CSV, unmarked); err != nil {
					return fmt.Errorf("%s: %w", name, suggestEncodingFlag(err))
				}
			}
			differences, err := accessreport.Compare(reports[0], reports[1])
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), map[string]any{"differences": differences}, newAccessDifferenceTable(differences))
		},
	}
	addEncodingFlag(cmd, &unmarked)
	return cmd
}

func readAccessReportFile(cmd *cobra.Command, name string) (accessreport.File, error) {
	in, err := openFileOrStdin(name, cmd.InOrStdin())
	if err != nil {
		return accessreport.File{}, err
	}
	defer in.Close()
	file, err := accessreport.ReadFile(in)
	if err != nil {
		return file, fmt.Errorf("%s: %w", name, err)
	}
	return file, nil
}

func newAccessDifferenceTable(differences []accessreport.Difference) table {
	out := table{headers: []string{"CHANGE", "KIND", "ACCOUNT", "TEAM", "ACCESS", "REASON", "DETAILS"}, emptyText: "Access has not changed."}
	for _, d := range differences {
		var details []string
		for _, f := range d.Fields {
			details = append(details, fmt.Sprintf("%s: %s → %s", f.Column, cmp.Or(f.Old, "none"), cmp.Or(f.New, "none")))
		}
		out.rows = append(out.rows, []string{
			d.Change, d.Row.Kind, d.Row.Account(), d.Row.Team, cmp.Or(d.Row.Role, d.Row.Permissions, "none ("+d.Row.Status+")"),
			strings.TrimSpace(d.Row.Reason + " " + d.Row.Group), strings.Join(details, "; "),
		})
	}
	return out
}
