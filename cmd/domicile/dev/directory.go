package dev

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
)

// unfinishedStartPath returns the path of a file that exists while a first start is in progress. Without
// dev.json, it shows that the regions hold nothing but demo data, and that their addresses were never printed.
func unfinishedStartPath(dir string) string { return filepath.Join(dir, "sample-data.unfinished") }

// mayExist reports false only if the file is known not to exist.
func mayExist(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, os.ErrNotExist)
}

// prepareDirectory reports whether this start adds sample data, which it does only if the directory has no regions yet. It first
// discards the regions of an interrupted attempt. The caller must be listening on the control socket.
func (o *Options) prepareDirectory() (addsSample bool, err error) {
	if mayExist(manifestPath(o.Dir)) {
		return false, clearUnfinishedStart(o.Dir)
	}
	isInterrupted := mayExist(unfinishedStartPath(o.Dir))
	for _, rl := range regionLayouts(o.BasePort) {
		if dir := filepath.Join(o.Dir, rl.id); isInterrupted {
			if err := os.RemoveAll(dir); err != nil {
				return false, fmt.Errorf("discard the data of an interrupted start: %w", err)
			}
		} else if mayExist(dir) {
			return false, nil
		}
	}
	return o.SampleData, os.WriteFile(unfinishedStartPath(o.Dir), nil, 0o600)
}

func clearUnfinishedStart(dir string) error {
	if err := os.Remove(unfinishedStartPath(dir)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// removeInstallation removes an earlier dev installation. It returns an error if the directory does not look like a dev
// installation.
func removeInstallation(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) || err == nil && len(entries) == 0 {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", dir, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "us", "pki")); err != nil {
		if mayExist(unfinishedStartPath(dir)) {
			return nil // The directory may hold other files, and prepareDirectory discards what the start has left.
		}
		return fmt.Errorf("refusing to remove %s because it does not look like a dev installation; remove the directory manually", dir)
	}
	if conn, err := net.Dial("unix", controlSocketPath(dir)); err == nil {
		_ = conn.Close()
		return fmt.Errorf("another dev command is already running in %s", dir)
	}
	return os.RemoveAll(dir)
}
