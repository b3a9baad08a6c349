package newfile

import (
	"errors"
	"os"
	"path/filepath"
)

// File is a file that is being written under a temporary name.
type File struct {
	*os.File
	path     string
	done     bool
	unsynced int // bytes written since the last sync
}

// Create creates a file that only its owner can read. The file is written in the destination directory under a
// temporary name that ends in .partial. Close renames it.
func Create(path string) (*File, error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.partial") // mode 0600
	if err != nil {
		return nil, err
	}
	return &File{File: f, path: path}, nil
}

// Write creates or replaces a file with the given content.
func Write(path string, content []byte) error {
	f, err := Create(path)
	if err != nil {
		return err
	}
	defer f.Abort()
	if _, err := f.Write(content); err != nil {
		return err
	}
	return f.Close()
}

// syncBytes is the number of bytes between syncs. One large sync at the end would delay the syncs of a Raft log on the same
// disk, and therefore all writes.
const syncBytes = 4 << 20

// Write implements io.Writer.
func (f *File) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	if f.unsynced += n; err == nil && f.unsynced >= syncBytes {
		f.unsynced, err = 0, f.Sync()
	}
	return n, err
}

// Close syncs the file and renames it to its final path.
func (f *File) Close() error {
	if f.done {
		return os.ErrClosed
	}
	if err := f.Sync(); err != nil {
		f.Abort()
		return err
	}
	f.done = true
	if err := errors.Join(f.File.Close(), os.Rename(f.Name(), f.path)); err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	return SyncDirectory(filepath.Dir(f.path))
}

// Abort closes and removes the temporary file. It does nothing after Close.
func (f *File) Abort() {
	if !f.done {
		f.done = true
		_ = f.File.Close()
		_ = os.Remove(f.Name())
	}
}

// SyncDirectory syncs a directory, so that a power loss cannot undo the creation, renaming or removal of files in it.
func SyncDirectory(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
