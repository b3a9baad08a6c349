package main

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/cli"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func newPKIRotateCACommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate-ca", Short: "Rotate a region's CA without downtime", Args: cli.ValidateArgs(cobra.NoArgs),
		Long: "Adds a new CA for the same cluster to ca.pem and replaces ca.key. To complete the rotation:\n\n  1. Copy ca.pem to every node.\n  2. Issue a new certificate for each node with 'domicile pki node --replace'.\n  3. Run this command with --finish --check-nodes to remove the old CA.\n  4. Copy ca.pem to every node again.",
	}
	dir := cmd.Flags().String("dir", ".", "directory that contains ca.pem")
	finish := cmd.Flags().Bool("finish", false, "remove all CAs except the newest")
	nodes := cli.NewIssuerCheck(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if nodes.IsRequested() && !*finish {
			return cli.UsageErrorf("running nodes can be checked only with --finish")
		}
		return cli.ChangeKeys(cmd, &nodes.Output, *dir, func() (result string, err error) {
			file := filepath.Join(*dir, "ca.pem")
			authorities, err := seal.LoadAuthorities(file)
			if err != nil {
				return "", err
			}
			if *finish {
				result, err = removeOldCAs(cmd, *dir, authorities, nodes)
			} else {
				result, err = addCA(cmd.Context(), *dir, authorities.Encode())
			}
			return fmt.Sprintf("%s; copy %s to every node", result, file), err
		})
	}
	return cmd
}

// removeOldCAs removes all CAs except the newest. It fails if an older CA is still needed, either by a certificate
// in dir or by a running node.
func removeOldCAs(cmd *cobra.Command, dir string, authorities *seal.Authorities, nodes *cli.IssuerCheck) (string, error) {
	before := listValidCertificates(dir, authorities)
	dropped := authorities.RemoveOldCAs()
	after := listValidCertificates(dir, authorities)
	if old := slices.DeleteFunc(before, func(name string) bool { return slices.Contains(after, name) }); len(old) > 0 {
		return "", fmt.Errorf("these certificates still depend on the old CA: %s. Renew the certificates that are in use, and delete the rest", strings.Join(old, ", "))
	}
	if err := nodes.Run(cmd, authorities.NewestID()); err != nil {
		return "", err
	}
	return fmt.Sprint("older CAs removed: ", dropped), cli.WriteBytes(cmd.Context(), filepath.Join(dir, "ca.pem"),
		authorities.Encode())
}

// listValidCertificates returns the names of the files in dir that contain a valid node certificate.
func listValidCertificates(dir string, authorities *seal.Authorities) (names []string) {
	files, _ := fs.Glob(os.DirFS(dir), "*.pem")
	for _, name := range files {
		data, _ := textfile.Read(filepath.Join(dir, name))
		if block, _ := pem.Decode(data); block != nil {
			if certificate, err := x509.ParseCertificate(block.Bytes); err == nil &&
				authorities.CheckTrusted(certificate) == nil {
				names = append(names, name)
			}
		}
	}
	return names
}

// addCA adds a new CA to ca.pem and replaces ca.key. It works even if the old key was lost, and is safe to rerun after
// an interruption.
func addCA(ctx context.Context, dir string, current []byte) (string, error) {
	certificate, key, err := seal.RenewAuthority(current, time.Now())
	if err != nil {
		return "", err
	}
	added, err := seal.ParseAuthorities(certificate)
	if err == nil {
		err = cli.WriteBytes(ctx, filepath.Join(dir, "ca.key"), []byte(key.Reveal()))
	}
	if err != nil {
		return "", err
	}
	return "added a CA with ID " + added.NewestID(), cli.WriteBytes(ctx, filepath.Join(dir, "ca.pem"),
		append(certificate, current...))
}

func newPKIRevokeCommand(out *cli.Output) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "revoke CERTIFICATE-FILE",
		Short:   "Revoke a node's certificate and record the revocation in ca.pem",
		Args:    cli.ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile pki revoke pki/us-3.pem --dir pki",
	}
	dir := cmd.Flags().String("dir", ".", "directory that contains ca.pem and ca.key")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.ChangeKeys(cmd, out, *dir, func() (string, error) { return revokeCertificate(cmd.Context(), *dir, args[0]) })
	}
	return cmd
}

func revokeCertificate(ctx context.Context, dir, certificateFile string) (string, error) {
	file := filepath.Join(dir, "ca.pem")
	authorities, err := seal.LoadAuthorities(file)
	if err != nil {
		return "", err
	}
	key, err := seal.ReadKeyFile(filepath.Join(dir, "ca.key"))
	if err != nil {
		return "", fmt.Errorf("read the CA key: %w", err)
	}
	certificate, err := textfile.Read(certificateFile)
	if err != nil {
		return "", err
	}
	node, err := authorities.Revoke(key, certificate, time.Now())
	if err != nil {
		return "", fmt.Errorf("revoke %s: %w", certificateFile, err)
	}
	return fmt.Sprintf("revoked the certificate of node %s; copy %s to every node", node.Node, file),
		cli.WriteBytes(ctx, file, authorities.Encode())
}
