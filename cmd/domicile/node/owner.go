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
//
// It opens that directory at once, and follows no link out of it, because the owner could replace any part of the path meanwhile.
func keepOwner(dir string) (giveBack func() error) {
	existing, below := filepath.Clean(dir), "."
	root, err := os.OpenRoot(existing)
	for errors.Is(err, fs.ErrNotExist) && existing != filepath.Dir(existing) {
		existing, below = filepath.Dir(existing), filepath.Base(existing)
		root, err = os.OpenRoot(existing)
	}
	if err != nil { // The restore reports this.
		return func() error { return nil }
	}
	return func() error {
		defer root.Close()
		if err := giveToOwner(root, below); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cannot give %s to the owner of %s: %w", dir, existing, err)
		}
		return nil
	}
}

func giveToOwner(root *os.Root, below string) error {
	info, err := root.Stat(".")
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if os.Geteuid() != 0 || owner.Uid == 0 {
		return nil
	}
	return fs.WalkDir(root.FS(), below, func(path string, _ fs.DirEntry, err error) error {
		if path == "lost+found" {
			return fs.SkipDir
		}
		if err != nil {
			return err
		}
		return root.Lchown(path, int(owner.Uid), int(owner.Gid))
	})
}
