package node

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/seal"
	"domicile/internal/telemetry"
)

// CheckConfig validates a configuration file without needing any of the files that it refers to. It assembles the node
// as Serve does, using throwaway keys in a temporary directory. It opens no connections and runs no commands.
func CheckConfig(ctx context.Context, file string) error {
	cfg, err := config.Load(file)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "domicile-check-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := useTemporaryKeys(&cfg, dir); err != nil {
		return err
	}
	n, err := assembleNode(ctx, cfg, telemetry.Settings{})
	if err != nil {
		return err
	}
	return n.close()
}

// useTemporaryKeys creates a node's required files in dir, and updates cfg to use them. It clears the paths of optional
// files.
func useTemporaryKeys(cfg *config.Config, dir string) error {
	ca, caKey, err := seal.NewAuthority(cfg.Region, time.Now())
	if err != nil {
		return err
	}
	certificate, key, err := seal.IssueNodeCertificate(ca, caKey, "check", []string{"localhost"}, time.Now(), time.Hour)
	if err != nil {
		return err
	}
	var errs []error
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		errs = append(errs, os.WriteFile(path, content, 0o600))
		return path
	}
	cfg.Peer.CAFile, cfg.Peer.CertificateFile = write("ca.pem", ca), write("node.pem", certificate)
	cfg.Peer.KeyFile = write("node.key", []byte(key.Reveal()))
	cfg.KeyringFile = write("keyring.json", seal.GenerateKeyring().Encode())
	cfg.KeyringCommand = nil
	secret := write("secret", []byte(strings.Repeat("A", 32))) // The phone webhook requires valid base64.
	for _, file := range []*string{
		&cfg.Mail.PasswordFile, &cfg.Mail.OAuth.ClientSecretFile, &cfg.Backup.S3.SecretKeyFile, &cfg.Phone.SecretFile,
	} {
		if *file != "" {
			*file = secret
		}
	}
	cfg.OperatorTokenFile = ""
	cfg.TLSCertificateFile = ""
	cfg.TLSKeyFile = ""
	cfg.Brand.Logo = ""
	cfg.Traces.File = ""
	return errors.Join(errs...)
}
