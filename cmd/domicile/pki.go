package main

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"domicile/cmd/domicile/bundle"
	"domicile/cmd/domicile/cli"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func newPKICommand() *cobra.Command {
	out := new(cli.Output)
	cmd := cli.NewParentCommand("pki", "Manage a region's CA, node certificates, keyring and operator token",
		newPKIInitCommand(out), newPKINodeCommand(out), newPKIRotateCACommand(), newPKIRevokeCommand(out),
		cli.NewKeyringCommand(), newPKIRotateTokenCommand(out))
	out.AddFlag(cmd)
	return cmd
}

func newPKIInitCommand(out *cli.Output) *cobra.Command {
	var dir, region string
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create the CA (ca.pem, ca.key) and keyring (keyring.json) for a new region",
		Long:  "Creates the CA and keyring for a new region. The CA contains the region ID and a new cluster ID. Both IDs are\nrecorded in all of the region's certificates, log entries, snapshots and backups. Every node needs ca.pem and\nkeyring.json. Do not copy ca.key to the nodes.",
		Args:  cli.ValidateArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := initRegion(dir, region); err != nil {
				return err
			}
			return out.PrintResult(cmd.OutOrStdout(), "region %s: wrote ca.pem, ca.key and keyring.json to %s", region, dir)
		},
	}
	cmd.Flags().StringVar(&dir, "dir", ".", "output directory")
	cmd.Flags().StringVar(&region, "region", "", "region ID, for example us")
	must(cmd.MarkFlagRequired("region"))
	return cmd
}

func newPKINodeCommand(out *cli.Output) *cobra.Command {
	var dir, node string
	var hosts []string
	var replace bool
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Issue a node certificate (NODE.pem, NODE.key) signed by the CA in --dir",
		Args:  cli.ValidateArgs(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			write := writeNewFile
			if replace {
				write = func(path string, content []byte) error { return cli.WriteBytes(cmd.Context(), path, content) }
			}
			return cli.ChangeKeys(cmd, out, dir, func() (string, error) {
				return fmt.Sprintf("node %s: wrote %[1]s.pem and %[1]s.key to %s", node, dir), issueNodeCertificate(dir, node, hosts, write)
			})
		},
	}
	cmd.Flags().StringVar(&dir, "dir", ".", "directory that contains ca.pem and ca.key; the new files are written there")
	cmd.Flags().StringVar(&node, "node", "", "node name, unique in the region, for example us-1")
	cli.StringsVar(cmd.Flags(), &hosts, "host", "word",
		"optional host name or IP address to include for other TLS clients; nodes check only the node name (repeatable)")
	cmd.Flags().BoolVar(&replace, "replace", false,
		"overwrite the node's existing files (if the old certificate may be compromised, revoke it first)")
	must(cmd.MarkFlagRequired("node"))
	return cmd
}

func newPKIRotateTokenCommand(out *cli.Output) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate-operator-token",
		Short: "Replace the operator token in --dir with a new one",
		Long:  "Writes a new token to the file operator-token. Copy the file to every node, and reload the nodes. Each node rejects the\nold token from then on.",
		Args:  cli.ValidateArgs(cobra.NoArgs),
	}
	dir := cmd.Flags().String("dir", ".", "directory that contains operator-token")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.ChangeKeys(cmd, out, *dir, func() (string, error) {
			file := filepath.Join(*dir, bundle.OperatorTokenFile)
			if _, err := os.Stat(file); err != nil {
				return "", fmt.Errorf("there is no token to replace: %w", err)
			}
			return fmt.Sprintf("wrote a new token; copy %s to every node, and reload the nodes", file),
				cli.WriteBytes(cmd.Context(), file, bundle.NewOperatorToken())
		})
	}
	return cmd
}

// initRegion writes ca.pem, ca.key and keyring.json for a new region to dir. It never overwrites existing files.
func initRegion(dir, region string) error {
	cert, key, err := seal.NewAuthority(region, time.Now())
	if err != nil {
		return fmt.Errorf("cannot create the CA for region %s: %w", region, err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("create directory %s: %w", dir, err)
	}
	if err := bundle.HideFromGit(dir); err != nil {
		return err
	}
	for _, file := range []struct {
		name    string
		content []byte
	}{{"ca.pem", cert}, {"ca.key", []byte(key.Reveal())}, {"keyring.json", seal.GenerateKeyring().Encode()}} {
		if err := writeNewFile(filepath.Join(dir, file.name), file.content); err != nil {
			return err
		}
	}
	return nil
}

// issueNodeCertificate issues a node certificate signed by the CA in dir, and writes NODE.pem and NODE.key to dir.
func issueNodeCertificate(dir, node string, hosts []string, write func(string, []byte) error) error {
	if node == "ca" {
		return cli.UsageErrorf("the node name 'ca' is reserved for the CA's files (ca.pem and ca.key); choose another name")
	}
	caCert, err := textfile.Read(filepath.Join(dir, "ca.pem"))
	if err != nil {
		return fmt.Errorf("read the CA certificate: %w", err)
	}
	caKey, err := seal.ReadKeyFile(filepath.Join(dir, "ca.key"))
	if err != nil {
		return fmt.Errorf("read the CA key: %w", err)
	}
	cert, key, err := seal.IssueNodeCertificate(caCert, caKey, node, hosts, time.Now(), bundle.NodeValidity)
	if err != nil {
		return fmt.Errorf("cannot issue a certificate for %s: %w", node, err)
	}
	if err := write(filepath.Join(dir, node+".pem"), cert); err != nil {
		return err
	}
	return write(filepath.Join(dir, node+".key"), []byte(key.Reveal()))
}

// writeNewFile creates a file that only its owner can read. It fails if the file already exists.
func writeNewFile(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if _, err := f.Write(content); err != nil {
		_ = f.Close()
		return fmt.Errorf("write %s: %w", path, err)
	}
	return f.Close()
}

// must panics if err is not nil. It is used while setting up commands, where an error indicates a bug.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
