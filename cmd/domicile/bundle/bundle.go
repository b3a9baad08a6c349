package bundle

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"path"
	"slices"
	"strings"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/textfile"
)

// ConfigDir is the directory on a node to which the configuration in a bundle refers.
const ConfigDir = "/etc/domicile"

const opsPort = 9080

// A Bundle has everything that one node needs.
type Bundle struct {
	Node     Node     `json:"node"`
	Seeds    []string `json:"seeds"`
	Settings string   `json:"settings"` // the part of the configuration that all nodes share
	Files    Files    `json:"files"`    // the files that belong in ConfigDir, apart from the configuration
}

// Read reads a bundle, and checks that it is intact.
func Read(file string) (*Bundle, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the bundle: %w", err)
	}
	b, err := parseBundle(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	return b, nil
}

func parseBundle(text []byte) (*Bundle, error) {
	b := new(Bundle)
	if err := kindBundle.decode(text, b); err != nil {
		return nil, err
	}
	if err := b.check(); err != nil {
		return nil, fmt.Errorf("is not a valid bundle: %w", err)
	}
	return b, nil
}

// check ensures that the bundle has only files that its configuration refers to.
func (b *Bundle) check() error {
	if err := checkNodes([]Node{b.Node}); err != nil {
		return err
	}
	cfg, err := b.parseConfig()
	if err != nil {
		return err
	}
	needed := localFiles(cfg)
	for _, name := range slices.Sorted(maps.Keys(b.Files)) {
		if name == caKeyFile || !slices.Contains(needed, name) {
			return fmt.Errorf("the file %.100q does not belong on a node", name)
		}
	}
	return nil
}

func (b *Bundle) encode() []byte {
	return kindBundle.encode(fmt.Sprintf("Secret. Installs the Domicile node %s with 'domicile setup'.", b.Node.Name), b)
}

// Config returns the text of the node's configuration. The operations port has no authentication, so it listens on
// local, the node's address on its own machine, only if that address is private. Otherwise it listens on loopback.
func (b *Bundle) Config(local netip.Addr) []byte {
	ops, everywhere := netip.AddrFrom4([4]byte{127, 0, 0, 1}), "0.0.0.0"
	if local.IsPrivate() || netip.MustParsePrefix("100.64.0.0/10").Contains(local) {
		ops = local
	}
	if local.Is6() {
		everywhere = "::"
	}
	_, port, _ := net.SplitHostPort(b.Node.Address)
	return fmt.Appendf(nil, `%s

# The settings of node %s.
ops_listen: %q
peer:
  listen: %q
  advertise: %q
  seeds: %s
  bootstrap_expect: 0 # This node never founds a region by itself.
  certificate_file: %s
  key_file: %s
  ca_file: %s
`, strings.TrimRight(b.Settings, "\r\n"), b.Node.Name, netip.AddrPortFrom(ops, opsPort), net.JoinHostPort(everywhere, port),
		b.Node.Address, formatValue(b.Seeds), onNode(certificateFile(b.Node.Name)), onNode(keyFile(b.Node.Name)), onNode(CAFile))
}

func (b *Bundle) parseConfig() (config.Config, error) {
	return config.Parse(b.Config(netip.Addr{}), settingsFile)
}

func onNode(name string) string { return path.Join(ConfigDir, name) }

// localFiles returns the names of the files in ConfigDir that a configuration refers to.
func localFiles(cfg config.Config) (names []string) {
	for _, file := range cfg.Files() {
		if name := path.Base(*file); onNode(name) == *file && isFileName(name) {
			names = append(names, name)
		}
	}
	return names
}
