package newfile

import (
	"errors"
	"os"
	"path/filepath"
)

// File is a file that is being written.
type File struct {
	*os.File
	path string
	done bool
}

// Create begins a file that only its owner can read. Until it is closed, it has a name that ends in .partial, in the same directory.
func Create(path string) (*File, error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*.partial") // mode 0600
	if err != nil {
		return nil, err
	}
	return &File{File: f, path: path}, nil
}

// Close gives the file its name.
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
	return syncDirectory(filepath.Dir(f.path))
}

// Abort leaves nothing of the file. After Close it does nothing.
func (f *File) Abort() {
	if !f.done {
		f.done = true
		_ = f.File.Close()
		_ = os.Remove(f.Name())
	}
}

// syncDirectory makes a new name survive a power loss.
func syncDirectory(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
