package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"syscall"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"domicile/internal/seal"
)

// DamageError means that a file has lost data. The node must not start, because it would vote as if it had never stored that data.
type DamageError struct {
	Path  string
	Cause error
}

func (e *DamageError) Error() string {
	return fmt.Sprintf("%s is damaged: %v. If a majority of the voters is intact, move the whole data directory aside, and let this node "+
		"rejoin the cluster with an empty one. Otherwise, restore the region (docs/operate/troubleshooting.md#a-damaged-data-directory)",
		e.Path, e.Cause)
}

func (e *DamageError) Unwrap() error { return e.Cause }

// catchDamage turns a panic of bbolt into an error. bbolt panics on an invalid page, and faults on a page beyond the end of the file.
func catchDamage(path string, read func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = &DamageError{path, fmt.Errorf("a page is invalid (%v)", p)}
		}
	}()
	return read()
}

// explainOpenError tells a file that bbolt rejects from one that the system cannot open.
func explainOpenError(path string, err error) error {
	if _, isSystemError := errors.AsType[syscall.Errno](err); isSystemError {
		return fmt.Errorf("open %s: %w", path, err)
	}
	return &DamageError{path, err}
}

// checkMetaPages reports a meta page that has been overwritten. bbolt would silently use the other one, and so lose the last write. A
// write that a power loss has torn is no damage, and leaves the magic number as it was.
func checkMetaPages(path string, pageSize int) error {
	const magic, magicOffset = 0xED0CDAED, 16
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	for page := range 2 {
		var found [4]byte
		if _, err := file.ReadAt(found[:], int64(page*pageSize+magicOffset)); err != nil {
			return err
		}
		if binary.NativeEndian.Uint32(found[:]) != magic {
			return &DamageError{path, fmt.Errorf("page %d is invalid", page)}
		}
	}
	return nil
}

// checkIntact compares the log and the term with the entry that the node knew to be committed. It then reads every entry that is not
// among the sorted indexes of those known to be intact.
func checkIntact(config Config, log raft.LogStore, stable raft.StableStore, newest *raft.SnapshotMeta, intact []uint64) error {
	path := filepath.Join(config.Dir, boltFile)
	first, firstErr := log.FirstIndex()
	last, lastErr := log.LastIndex()
	term, termErr := stable.GetUint64([]byte(CurrentTerm))
	if errors.Is(termErr, raftboltdb.ErrKeyNotFound) {
		termErr = nil
	}
	if err := errors.Join(firstErr, lastErr, termErr); err != nil {
		return fmt.Errorf("cannot read %s: %w", path, err)
	}
	var covered uint64
	if newest != nil {
		covered = newest.Index
	}
	switch committed := config.Committed; {
	case last == 0 && covered < committed.Index:
		return &DamageError{path, fmt.Errorf("it is missing or empty, but this node has stored entry %d", committed.Index)}
	case max(last, covered) < committed.Index:
		return &DamageError{path, fmt.Errorf("it ends at entry %d, but this node has stored entry %d", max(last, covered), committed.Index)}
	case term < committed.Term:
		return &DamageError{path, fmt.Errorf("it has term %d, but this node has reached term %d", term, committed.Term)}
	}
	for index := max(first, 1); index <= last; index++ {
		if _, isKnown := slices.BinarySearch(intact, index); isKnown {
			continue
		}
		switch err := log.GetLog(index, new(raft.Log)); {
		case err == nil, index <= covered && (errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, seal.ErrUnknownKey)):
		case errors.Is(err, seal.ErrUnknownKey):
			return fmt.Errorf("%s: %w. Add that key to the keyring", path, err)
		default:
			return &DamageError{path, err}
		}
	}
	return nil
}
