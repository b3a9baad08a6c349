package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// keepOwner returns a function that gives the contents of a data directory to whoever owns it now, or its nearest existing parent.
// The service cannot read what root has written there.
func keepOwner(dir string) func() error {
	info, err := os.Stat(dir)
	for parent := dir; errors.Is(err, fs.ErrNotExist) && parent != filepath.Dir(parent); info, err = os.Stat(parent) {
		parent = filepath.Dir(parent)
	}
	if err != nil || os.Geteuid() != 0 {
		return func() error { return nil }
	}
	owner := info.Sys().(*syscall.Stat_t)
	return func() error {
		if err := changeOwner(dir, int(owner.Uid), int(owner.Gid)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot give %s to user %d: %w", dir, owner.Uid, err)
		}
		return nil
	}
}

// changeOwner follows no link out of the directory, because its owner could replace any part of it.
func changeOwner(dir string, uid, gid int) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if path == "lost+found" {
			return fs.SkipDir
		}
		if err != nil {
			return err
		}
		return root.Lchown(path, uid, gid)
	})
}
