package bundle

import (
	"encoding/json"
	"fmt"
	"regexp"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

// The names of the files in a region's directory.
const (
	CAFile                = "ca.pem"
	KeyringFile           = "keyring.json"
	OperatorTokenFile     = "operator-token"
	caKeyFile             = "ca.key"
	settingsFile          = "settings.yaml"
	nodesFile             = "nodes.json"
	foundingFile          = "founding.json"
	newKeysFile           = ".new-keys" // holds the cluster ID; not in the recovery file
	publicCertificateFile = "public.pem"
	publicKeyFile         = "public.key"
	mailPasswordFile      = "mail-password"
	backupSecretFile      = "backup-secret"
	recoverySuffix        = ".recovery"
	bundleSuffix          = ".bundle"
)

func certificateFile(node string) string { return node + ".pem" }

func keyFile(node string) string { return node + ".key" }

// isFileName reports whether a name is safe to create in a directory.
var isFileName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`).MatchString

// Files maps the names of files to their content.
type Files map[string][]byte

// A Founding records how far 'domicile region create' has come. It is zero before the first attempt.
type Founding struct {
	// Founder is the server ID of the node that is told to found the region. It is recorded before the node is told.
	Founder string `json:"founder"`
	// Founded is the time with which the region's data identifies its founding. It is recorded once all nodes are ready.
	Founded int64 `json:"founded,omitempty"`
}

// Recovery is the content of a recovery file, which is also that of a region's directory. Together with a backup, it is
// enough to restore the region.
type Recovery struct {
	Region        string
	Cluster       string
	URL           string // the region's public URL
	Authorities   *seal.Authorities
	Keyring       *seal.Keyring
	OperatorToken seal.Secret
	Nodes         []Node // sorted by name
	Founding      Founding

	config config.Config // the configuration of the first node
	files  Files
}

// ReadRecovery reads a recovery file, and checks that it is intact.
func ReadRecovery(file string) (*Recovery, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read the recovery file: %w", err)
	}
	r, err := parseRecovery(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w", file, err)
	}
	return r, nil
}

func parseRecovery(text []byte) (*Recovery, error) {
	var files Files
	if err := kindRecovery.decode(text, &files); err != nil {
		return nil, err
	}
	r, err := newRecovery(files)
	if err != nil {
		return nil, fmt.Errorf("is not a valid recovery file: %w", err)
	}
	return r, nil
}

// Encode returns the text of the recovery file.
func (r *Recovery) Encode() []byte {
	return kindRecovery.encode(
		fmt.Sprintf("Secret. Holds all keys of the Domicile region %s. Open it with 'domicile region unpack'.", r.Region), r.files)
}

// newRecovery parses and checks a region's files.
func newRecovery(files Files) (*Recovery, error) {
	r := &Recovery{files: files}
	for name := range files {
		if !isFileName(name) {
			return nil, fmt.Errorf("%.100q is not a valid file name", name)
		}
	}
	if files[caKeyFile] == nil {
		return nil, fmt.Errorf("%s is missing", caKeyFile)
	}
	for _, file := range []struct {
		name     string
		optional bool
		parse    func(text []byte) error
	}{
		{CAFile, false, func(text []byte) (err error) { r.Authorities, err = seal.ParseAuthorities(text); return err }},
		{KeyringFile, false, func(text []byte) (err error) { r.Keyring, err = seal.ParseKeyring(text); return err }},
		{OperatorTokenFile, false, r.parseOperatorToken},
		{nodesFile, false, r.parseNodes},
		{settingsFile, false, r.parseSettings},
		{foundingFile, true, func(text []byte) error { return json.Unmarshal(text, &r.Founding) }},
	} {
		raw, found := files[file.name]
		if !found && file.optional {
			continue
		}
		if !found {
			return nil, fmt.Errorf("%s is missing", file.name)
		}
		text, err := textfile.Decode(raw)
		if err == nil {
			err = file.parse(text)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.name, err)
		}
	}
	return r, nil
}

func (r *Recovery) parseOperatorToken(text []byte) error {
	token, err := textfile.ParseSingleLine(text)
	r.OperatorToken = seal.NewSecret(token)
	return err
}

func (r *Recovery) parseNodes(text []byte) error {
	var nodes []Node
	if err := json.Unmarshal(text, &nodes); err != nil {
		return err
	}
	r.Nodes = mergeNodes(nil, nodes)
	return checkNodes(r.Nodes)
}

// parseSettings needs the CAs and the nodes.
func (r *Recovery) parseSettings(text []byte) (err error) {
	if r.config, err = (&Bundle{Node: r.Nodes[0], Settings: string(text)}).parseConfig(); err != nil {
		return err
	}
	region, _ := r.config.ToDirectoryRegions()
	r.Region, r.Cluster, r.URL = r.Authorities.Identity.Region, r.Authorities.Identity.Cluster, region.URL
	if region.ID != r.Region {
		return fmt.Errorf("the settings are for region %q, but %s is for region %q", region.ID, CAFile, r.Region)
	}
	return nil
}
