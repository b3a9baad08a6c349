package bundle

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// baseFiles are the files from which the names of a region's other files follow.
var baseFiles = []string{CAFile, caKeyFile, KeyringFile, OperatorTokenFile, settingsFile, nodesFile, foundingFile}

// A Dir is a region's directory, locked against other commands. Its content is that of its files, and the recovery file
// stands in for those that were deleted. Every change also updates the recovery file and the bundles in the directory.
type Dir struct {
	*Recovery
	Path string
	// ReplacedSettings is set if Init has replaced other settings.
	ReplacedSettings bool

	lock    *os.File
	stored  Files // the content of the recovery file; nil if there is none
	updated bool
}

// Open opens the directory that 'domicile init' or Unpack has created. The caller must close it.
func Open(path string) (*Dir, error) {
	if !isRegionDir(path) {
		return nil, fmt.Errorf("%s is not a region's directory; pass --dir with the directory that 'domicile init' created, or recreate it with 'domicile region unpack'", path)
	}
	d, err := lockDir(path)
	if err != nil {
		return nil, err
	}
	if err := d.load(); err != nil {
		d.Close()
		return nil, err
	}
	return d, nil
}

func lockDir(path string) (*Dir, error) {
	lock, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	// Other errors mean that the file system has no locks. That must not prevent a recovery.
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		_ = lock.Close()
		return nil, fmt.Errorf("another domicile command is using %s; try again when it has finished", path)
	}
	return &Dir{Path: path, lock: lock}, nil
}

// Close releases the directory's lock.
func (d *Dir) Close() { _ = d.lock.Close() }

// RecoveryFile returns the path of the recovery file.
func (d *Dir) RecoveryFile() string { return d.file(d.Region + recoverySuffix) }

// BundleFile returns the path of a node's bundle.
func (d *Dir) BundleFile(node string) string { return d.file(node + bundleSuffix) }

// Reminder tells the operator to store the recovery file again. It is empty if the file has not changed.
func (d *Dir) Reminder() string {
	if !d.updated {
		return ""
	}
	return d.RecoveryFile() + " has changed: store it in your vault again"
}

func (d *Dir) file(name string) string { return filepath.Join(d.Path, name) }

// load reads the directory, and checks that it is not older than its recovery file.
func (d *Dir) load() error {
	file := findRecoveryFile(d.Path)
	if file == "" {
		return d.reload()
	}
	stored, err := ReadRecovery(file)
	if err != nil {
		return err
	}
	d.stored = stored.files
	if err := d.reload(); err != nil {
		return err
	}
	newestCA, _ := pem.Decode(stored.Authorities.Encode())
	lacksKey := func(id string) bool { return !slices.Contains(d.Keyring.IDs(), id) }
	lacksRevocation := func(serial string) bool { return !slices.Contains(d.Authorities.Revocations(), serial) }
	hasOldToken := stored.OperatorToken.Reveal() != d.OperatorToken.Reveal() && isNewer(file, d.file(OperatorTokenFile))
	if slices.ContainsFunc(stored.Keyring.IDs(), lacksKey) || !bytes.Contains(d.Authorities.Encode(), pem.EncodeToMemory(newestCA)) ||
		slices.ContainsFunc(stored.Authorities.Revocations(), lacksRevocation) || hasOldToken {
		return fmt.Errorf("%s has keys or revocations that the other files in %s lack. If it is newer than they are, unpack it into a new directory with 'domicile region unpack'; otherwise move it away", file, d.Path)
	}
	return nil
}

func (d *Dir) reload() (err error) {
	d.Recovery, err = d.assemble(nil)
	return err
}

// assemble returns the region that the directory would hold after the given changes.
func (d *Dir) assemble(changes Files) (*Recovery, error) {
	files := make(Files)
	collect := func(names []string) error {
		for _, name := range names {
			content, err := d.content(name, changes)
			if err != nil {
				return err
			}
			if content != nil {
				files[name] = content
			}
		}
		return nil
	}
	if err := collect(baseFiles); err != nil {
		return nil, err
	}
	r, err := newRecovery(files)
	if err != nil {
		return nil, fmt.Errorf("directory %s: %w", d.Path, err)
	}
	// An interrupted rotation leaves a key without its CA, which must not replace the key that works.
	if stored := d.stored[caKeyFile]; stored != nil && r.CheckCAKey() != nil {
		files[caKeyFile] = stored
	}
	names := localFiles(r.config)
	for _, n := range r.Nodes {
		names = append(names, certificateFile(n.Name), keyFile(n.Name))
	}
	return r, collect(names)
}

// content returns what a file would contain after the given changes, or nil if it would not exist.
func (d *Dir) content(name string, changes Files) ([]byte, error) {
	if content, changed := changes[name]; changed {
		return content, nil
	}
	content, err := readFile(d.file(name))
	if errors.Is(err, fs.ErrNotExist) {
		return d.stored[name], nil
	}
	return content, err
}

// save applies changes to the directory. It writes the recovery file first, so that an interrupted first save leaves
// complete keys.
func (d *Dir) save(changes Files) error {
	r, err := d.assemble(changes)
	if err != nil {
		return err
	}
	d.Recovery = r
	if d.stored == nil && exists(d.RecoveryFile()) {
		return fmt.Errorf("%s exists, and is never replaced with other keys. Open it with 'domicile region unpack', or choose another directory with --dir", d.RecoveryFile())
	}
	if !maps.EqualFunc(d.stored, r.files, bytes.Equal) {
		if err := writeFile(d.RecoveryFile(), r.Encode()); err != nil {
			return err
		}
		d.stored, d.updated = r.files, true
	}
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if err := writeFile(d.file(name), changes[name]); err != nil {
			return err
		}
	}
	return d.refreshBundles()
}

// refreshBundles ensures that no bundle in the directory has outdated keys or seeds.
func (d *Dir) refreshBundles() error {
	for _, n := range d.Nodes {
		if !exists(d.BundleFile(n.Name)) {
			continue
		}
		var err error
		if d.checkCertificate(n.Name) == nil {
			err = d.writeBundle(n)
		} else {
			err = os.Remove(d.BundleFile(n.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Update calls change, which may change the keys in a directory. If that is a region's directory, Update then brings the
// recovery file and the bundles up to date, and returns the Reminder.
func Update(path string, change func() error) (reminder string, err error) {
	if path == "" || !isRegionDir(path) {
		return "", change()
	}
	d, err := Open(path)
	if err != nil {
		return "", err
	}
	defer d.Close()
	if err := change(); err != nil {
		return "", err
	}
	if err := d.save(nil); err != nil {
		return "", fmt.Errorf("the keys have changed, but the recovery file has not; fix this problem, and run 'domicile region bundle --dir %s': %w", path, err)
	}
	return d.Reminder(), nil
}

// MayLackFounding reports whether the region may have been founded although the directory records no founding. Only the
// directory in which Init created the keys is known to have seen every attempt.
func (d *Dir) MayLackFounding() bool {
	cluster, _ := readFile(d.file(newKeysFile))
	return d.Founding == (Founding{}) && string(cluster) != d.Cluster
}

// RecordFounding durably records the progress of the region's founding.
func (d *Dir) RecordFounding(f Founding) error {
	if err := d.save(Files{foundingFile: encodeJSON(f)}); err != nil {
		return err
	}
	return os.RemoveAll(d.file(newKeysFile)) // The file would outlive 'rm DIR/*', and vouch for an older recovery file.
}
