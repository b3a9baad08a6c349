package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// logKeys describes the keys in raft.db.
type logKeys struct {
	// stable has all keys in the stable store, so that a copy of the log can include those from before this process started.
	stable map[string]bool
	// runEnds has the last index of each run of consecutive log entries, in ascending order.
	runEnds []uint64
	// intact has the indexes of the entries that were decrypted, in ascending order. It is empty unless Config.ForNode is set. Whether
	// another entry counts as damage depends on the snapshot, and on the repairs that follow from it.
	intact []uint64
}

// readLogKeys reads raft.db directly, because raft-boltdb cannot list keys. The file must not be open.
//
// It also finds invalid pages. bbolt finds them when it opens the file for writing, but then panics where nobody can recover.
func readLogKeys(config Config) (logKeys, error) {
	keys, path := logKeys{stable: make(map[string]bool)}, filepath.Join(config.Dir, boltFile)
	file, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && file.Size() == 0 {
		return keys, nil
	} else if err != nil {
		return keys, err
	}
	return keys, catchDamage(path, func() error {
		db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: config.Settings.lockTimeout})
		if errors.Is(err, bolterrors.ErrTimeout) {
			return newInUseError(path, config.Settings.lockTimeout)
		} else if err != nil {
			return explainOpenError(path, err)
		}
		defer db.Close()
		if err := db.View(func(tx *bbolt.Tx) error { return keys.read(config, tx, file.Size()) }); err != nil {
			return &DamageError{path, err}
		}
		if config.ForNode {
			return checkMetaPages(path, db.Info().PageSize)
		}
		return nil
	})
}

func (k *logKeys) read(config Config, tx *bbolt.Tx, fileSize int64) error {
	if fileSize < tx.Size() {
		return fmt.Errorf("it has %d of its %d bytes", fileSize, tx.Size())
	}
	// The names of the buckets are those of raft-boltdb.
	if err := forEachKey(tx.Bucket([]byte("conf")), func(key []byte) { k.stable[string(key)] = true }); err != nil {
		return err
	}
	logs, verifier := tx.Bucket([]byte("logs")), newEntryVerifier(config)
	return forEachKey(logs, func(key []byte) {
		if len(key) != 8 {
			return
		}
		index := binary.BigEndian.Uint64(key)
		k.addEntry(index)
		// The cursor has the value too, but only a lookup follows the keys of the branch pages, as Raft's reads will.
		if config.ForNode && verifier.isIntact(index, logs.Get(key)) {
			k.intact = append(k.intact, index)
		}
	})
}

func forEachKey(bucket *bbolt.Bucket, visit func(key []byte)) error {
	if bucket == nil {
		return nil
	}
	var previous []byte
	cursor := bucket.Cursor()
	for key, _ := cursor.First(); key != nil; key, _ = cursor.Next() {
		if bytes.Compare(previous, key) >= 0 {
			return errors.New("its keys are out of order")
		}
		visit(key)
		previous = key
	}
	return nil
}

func (k *logKeys) addEntry(index uint64) {
	if n := len(k.runEnds); n > 0 && k.runEnds[n-1] == index-1 {
		k.runEnds[n-1] = index
	} else {
		k.runEnds = append(k.runEnds, index)
	}
}
