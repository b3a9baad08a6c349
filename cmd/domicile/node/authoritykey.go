package node

import (
	"fmt"
	"os"
	"path/filepath"

	"domicile/cmd/domicile/node/config"
)

// checkCAKeyAbsent returns an error if ca.key is in the same directory as the node's credentials. The CA key must not
// be stored there, so even an unreadable file is an error.
func checkCAKeyAbsent(cfg config.Config) error {
	for _, credential := range []string{cfg.Peer.CAFile, cfg.Peer.CertificateFile, cfg.Peer.KeyFile, cfg.KeyringFile} {
		path := filepath.Join(filepath.Dir(credential), "ca.key")
		if _, err := os.Stat(path); err == nil && credential != "" {
			return fmt.Errorf("the CA's private key is on this node, at %s. Anyone who can read the key can add nodes to the region. Delete the key from this node and from any Kubernetes Secret. If the key may have been exposed, replace the CA", path)
		}
	}
	return nil
}
