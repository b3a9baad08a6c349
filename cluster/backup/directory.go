package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"domicile/internal/newfile"
)

// Directory is a Location on a shared file system that is mounted on every node of a region.
type Directory struct {
	Path string
	// AllowLocalDisk allows a directory on the node's root file system, for development. By default, such a directory
	// is rejected because it is not shared, so the backups would be lost with the node.
	AllowLocalDisk bool
	// DataDir is the node's data directory.
	DataDir string
}

// String implements Location.
func (d Directory) String() string { return d.Path }

// checkMounted returns an error if the directory is missing or is on the node's root file system.
func (d Directory) checkMounted() error {
	info, err := os.Stat(d.Path)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return fmt.Errorf("%s is not a directory", d.Path)
	}
	root, err := os.Stat("/")
	if err != nil {
		return err
	}
	if !d.AllowLocalDisk && deviceIDOfFile(info) == deviceIDOfFile(root) {
		return fmt.Errorf("%s is on the node's local disk, so backups would be lost if the node fails. Mount a shared file system at this path on all nodes", d.Path)
	}
	return nil
}

// isOnDataVolume reports whether the directory is on the same volume as the node's data directory.
func (d Directory) isOnDataVolume() bool {
	device, ok := deviceIDOfPath(d.Path)
	data := d.DataDir
	if _, err := os.Stat(data); err != nil {
		data = filepath.Dir(data) // The node creates the data directory when it first starts.
	}
	if other, known := deviceIDOfPath(data); !ok || !known || other != device {
		return false
	}
	// On the root file system, report true only for a path inside the data directory. Other paths on that file system
	// are either rejected by checkMounted or used only for development.
	root, _ := deviceIDOfPath("/")
	return device != root || strings.HasPrefix(filepath.Clean(d.Path)+"/", filepath.Clean(d.DataDir)+"/")
}

// checkWritable returns an error if this process cannot create files in the directory. It does not create a file.
func (d Directory) checkWritable() error {
	err := unix.Access(d.Path, unix.W_OK|unix.X_OK)
	if errors.Is(err, unix.EROFS) {
		return fmt.Errorf("%s is read-only; under systemd, add it to ReadWritePaths in the unit file", d.Path)
	}
	if err != nil {
		return fmt.Errorf("user ID %d cannot write to %s: %w", os.Geteuid(), d.Path, err)
	}
	return nil
}

func deviceIDOfPath(path string) (uint64, bool) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, false
	}
	return deviceIDOfFile(info), true
}

func deviceIDOfFile(info os.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Dev)
	}
	return 0
}

// List implements Location.
func (d Directory) List(_ context.Context, folder string) ([]string, error) {
	if err := d.checkMounted(); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(filepath.Join(d.Path, folder))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	return names, nil
}

// Put implements Location.
func (d Directory) Put(_ context.Context, name string, content []byte) error {
	if err := d.checkMounted(); err != nil {
		return err
	}
	if err := d.makeFolder(filepath.Dir(name)); err != nil {
		return err
	}
	err := newfile.Write(filepath.Join(d.Path, name), content)
	if folder := filepath.Dir(name); err != nil && folder != "." {
		_ = os.Remove(filepath.Join(d.Path, folder)) // This succeeds only if it is empty. Every retry would otherwise leave one.
	}
	return err
}

// makeFolder creates a folder and its parents, so that a power loss cannot remove them.
func (d Directory) makeFolder(name string) error {
	if name == "." {
		return nil
	}
	if err := d.makeFolder(filepath.Dir(name)); err != nil {
		return err
	}
	path := filepath.Join(d.Path, name)
	err := os.Mkdir(path, 0o700)
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(d.giveToService(path), newfile.SyncDirectory(filepath.Dir(path)))
}

// giveToService gives a folder that root has created to the user who wrote the owner file. The nodes could not use it otherwise.
func (d Directory) giveToService(path string) error {
	var folder, service unix.Stat_t
	if os.Geteuid() != 0 || unix.Lstat(filepath.Join(d.Path, ownerFileName), &service) != nil {
		return nil
	}
	if err := unix.Lstat(path, &folder); err != nil || folder.Uid == service.Uid {
		return err
	}
	return os.Lchown(path, int(service.Uid), int(service.Gid))
}

// Create implements Location.
func (d Directory) Create(_ context.Context, name string) (File, error) {
	if err := d.checkMounted(); err != nil {
		return nil, err
	}
	return newfile.Create(filepath.Join(d.Path, name))
}

// Open implements Location.
func (d Directory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	if err := d.checkMounted(); err != nil {
		return nil, err
	}
	return os.Open(filepath.Join(d.Path, name))
}

// Delete implements Location.
func (d Directory) Delete(_ context.Context, name string) error {
	return os.Remove(filepath.Join(d.Path, name))
}
