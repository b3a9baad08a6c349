package bundle

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"domicile/internal/seal"
)

// Init creates a region's directory with a bundle for each of the given nodes. If the directory has keys, Init keeps
// them, and replaces only the settings and the nodes. Once a founding has begun, it refuses other settings and forgets no
// node. The settings must have passed Check, and the caller must close the directory.
func Init(path string, s Settings, nodes []Node) (*Dir, error) {
	return create(path, func(d *Dir) error { return d.initialize(s, nodes) })
}

// HideFromGit writes a .gitignore into an empty directory. One that is in use may be a repository, whose other files must stay visible.
func HideFromGit(dir string) error {
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		return err
	}
	return writeFile(filepath.Join(dir, ".gitignore"), []byte("# This directory holds a region's keys.\n*\n"))
}

func create(path string, fill func(*Dir) error) (*Dir, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	d, err := lockDir(path)
	if err != nil {
		return nil, err
	}
	if err = HideFromGit(path); err == nil {
		err = fill(d)
	}
	if err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

func (d *Dir) initialize(s Settings, nodes []Node) error {
	changes, before := s.files(), []Node(nil)
	var known []Node
	if isRegionDir(d.Path) {
		if err := d.load(); err != nil {
			return err
		}
		before = d.Nodes
		// A directory from before v0.43 lacks this key, and repeating the command line that created it must change nothing.
		if old := d.files[settingsFile]; bytes.Equal(old, bytes.Replace(changes[settingsFile], []byte(noBackupSetting+"\n"), nil, 1)) {
			changes[settingsFile] = old
		}
		d.ReplacedSettings = !bytes.Equal(changes[settingsFile], d.files[settingsFile])
		if d.Founding != (Founding{}) {
			if d.ReplacedSettings {
				return fmt.Errorf("region %s has been founded with other settings, which its nodes would keep. To change a setting, edit %s and each node's domicile.yaml. To add a node or change an address, run 'domicile region bundle'", d.Region, d.file(settingsFile))
			}
			known = d.Nodes
		}
		// This completes the directory if an earlier run was interrupted.
		for _, name := range []string{CAFile, caKeyFile, KeyringFile, OperatorTokenFile} {
			changes[name] = d.files[name]
		}
	} else if err := d.addMissingKeys(s.Region, changes); err != nil {
		return err
	}
	changes[nodesFile] = encodeJSON(mergeNodes(known, nodes))
	if _, err := d.saveWithBundles(changes, nodes, false); err != nil {
		return err
	}
	return d.removeStaleBundles(before)
}

// addMissingKeys generates keys, unless the directory has any, as it does after 'domicile pki init'.
func (d *Dir) addMissingKeys(region string, changes Files) error {
	if !exists(d.file(OperatorTokenFile)) {
		changes[OperatorTokenFile] = NewOperatorToken()
	}
	if slices.ContainsFunc([]string{CAFile, caKeyFile, KeyringFile}, func(name string) bool { return exists(d.file(name)) }) {
		return nil
	}
	certificate, key, err := seal.NewAuthority(region, time.Now())
	if err != nil {
		return err
	}
	changes[CAFile], changes[caKeyFile], changes[KeyringFile] = certificate, []byte(key.Reveal()), seal.GenerateKeyring().Encode()
	authorities, err := seal.ParseAuthorities(certificate)
	if err != nil {
		return err
	}
	return writeFile(d.file(newKeysFile), []byte(authorities.Identity.Cluster))
}

// NewOperatorToken returns the content of a file with a new operator token.
func NewOperatorToken() []byte { return []byte(seal.RandomText(32) + "\n") }

// Unpack recreates a region's directory from its recovery file. It fails if the directory has a file with other content.
// The caller must close the directory.
func Unpack(path string, r *Recovery) (*Dir, error) {
	return create(path, func(d *Dir) error {
		d.Recovery = r
		if exists(d.RecoveryFile()) {
			other, err := ReadRecovery(d.RecoveryFile())
			if err != nil || !maps.EqualFunc(other.files, r.files, bytes.Equal) {
				return newDifferenceError(d.RecoveryFile())
			}
			d.stored = other.files
		}
		for _, name := range slices.Sorted(maps.Keys(r.files)) {
			if old, err := readFile(d.file(name)); exists(d.file(name)) && (err != nil || !bytes.Equal(old, r.files[name])) {
				return newDifferenceError(d.file(name))
			}
		}
		return d.save(r.files)
	})
}

func newDifferenceError(file string) error {
	return fmt.Errorf("%s exists and differs from the recovery file, so nothing was changed; choose another directory with --dir", file)
}
