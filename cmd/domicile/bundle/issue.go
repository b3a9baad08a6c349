package bundle

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"domicile/internal/seal"
	"domicile/internal/textfile"
)

// NodeValidity is the lifetime of a node certificate. Telemetry warns well before a certificate expires.
const NodeValidity = 2 * 365 * 24 * time.Hour

// WriteBundles writes the bundles of the given nodes with the current keys. It adds the nodes that are new, and records
// changed addresses. It returns the nodes whose certificate it had to replace, because it had expired or was revoked.
func (d *Dir) WriteBundles(nodes []Node) (renewed []string, err error) {
	all := mergeNodes(d.Nodes, nodes)
	if err := checkNodes(all); err != nil {
		return nil, err
	}
	return d.saveWithBundles(Files{nodesFile: encodeJSON(all)}, nodes, true)
}

func (d *Dir) saveWithBundles(changes Files, nodes []Node, mayRenew bool) (renewed []string, err error) {
	next, err := d.assemble(changes)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		certificate, key := certificateFile(n.Name), keyFile(n.Name)
		problem := next.checkCertificate(n.Name)
		if problem == nil {
			changes[certificate], changes[key] = next.files[certificate], next.files[key]
			continue
		}
		if next.files[certificate] != nil || next.files[key] != nil {
			if !mayRenew {
				return nil, fmt.Errorf("%s cannot be used: %w; replace it with 'domicile pki node --replace'", d.file(certificate), problem)
			}
			renewed = append(renewed, n.Name)
		}
		if changes[certificate], changes[key], err = next.issue(n.Name, NodeValidity); err != nil {
			return nil, err
		}
	}
	if err := d.save(changes); err != nil {
		return nil, err
	}
	for _, n := range nodes {
		if err := d.writeBundle(d.Nodes[indexOfNode(d.Nodes, n.Name)]); err != nil {
			return nil, err
		}
	}
	return renewed, nil
}

// Forget removes a node from the list of nodes, so that later bundles do not name it as a seed. Its certificate stays in
// the directory, where it can still be revoked.
func (d *Dir) Forget(node string) error {
	before, i := d.Nodes, indexOfNode(d.Nodes, node)
	if i < 0 {
		return fmt.Errorf("%s lists no node %q", d.file(nodesFile), node)
	}
	if err := d.save(Files{nodesFile: encodeJSON(slices.Delete(slices.Clone(before), i, i+1))}); err != nil {
		return err
	}
	return d.removeStaleBundles(before)
}

// removeStaleBundles removes the bundles of those nodes that are no longer listed.
func (d *Dir) removeStaleBundles(before []Node) error {
	for _, n := range before {
		if indexOfNode(d.Nodes, n.Name) >= 0 {
			continue
		}
		if err := os.Remove(d.BundleFile(n.Name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func (d *Dir) writeBundle(n Node) error {
	b := &Bundle{Node: n, Settings: string(d.text(settingsFile)), Files: make(Files)}
	for _, other := range d.Nodes {
		b.Seeds = append(b.Seeds, other.Address)
	}
	cfg, err := b.parseConfig()
	if err != nil {
		return err
	}
	for _, name := range localFiles(cfg) {
		if content := d.files[name]; content != nil && name != caKeyFile {
			b.Files[name] = content
		}
	}
	return writeFile(d.BundleFile(n.Name), b.encode())
}

// text returns a file's text, or nil if the file is missing or is not text.
func (r *Recovery) text(name string) []byte {
	text, _ := textfile.Decode(r.files[name])
	return text
}

// checkCertificate returns an error unless the node has a key and a certificate that the other nodes accept.
func (r *Recovery) checkCertificate(node string) error {
	pair, err := tls.X509KeyPair(r.text(certificateFile(node)), r.text(keyFile(node)))
	if err != nil {
		return err
	}
	if identity, err := seal.CertificateIdentity(pair.Leaf); err != nil || identity.Node != node {
		return fmt.Errorf("it is not a certificate of node %s", node)
	}
	return r.Authorities.CheckTrusted(pair.Leaf)
}

func (r *Recovery) issue(node string, validity time.Duration) (certificate, key []byte, err error) {
	certificate, secret, err := seal.IssueNodeCertificate(r.text(CAFile), seal.NewSecret(string(r.text(caKeyFile))), node, nil,
		time.Now(), validity)
	return certificate, []byte(secret.Reveal()), err
}

// CheckCAKey returns an error unless the CA's key can issue node certificates.
func (r *Recovery) CheckCAKey() error {
	_, _, err := r.issue("ca", time.Minute)
	return err
}

// OperatorCredentials returns credentials for the nodes' peer ports that expire after the given time. They have the name
// "ca", which no node can have.
func (r *Recovery) OperatorCredentials(validity time.Duration) (*seal.PeerCredentials, error) {
	certificate, key, err := r.issue("ca", validity)
	if err != nil {
		return nil, err
	}
	// Credentials are loaded from files, and stay in use when the files are gone.
	dir, err := os.MkdirTemp("", "domicile-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var paths []string
	for i, content := range [][]byte{certificate, key, r.text(CAFile)} {
		paths = append(paths, filepath.Join(dir, fmt.Sprint(i)))
		if err := os.WriteFile(paths[i], content, 0o600); err != nil {
			return nil, err
		}
	}
	return seal.LoadPeerCredentials(paths[0], paths[1], paths[2])
}
