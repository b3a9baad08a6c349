package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// logKeys describes the keys in raft.db.
type logKeys struct {
	// stable has all keys in the stable store, so that a copy of the log can include those from before this process started.
	stable map[string]bool
	// runEnds has the last index of each run of consecutive log entries, in ascending order.
	runEnds []uint64
}

// readLogKeys reads raft.db directly, because raft-boltdb cannot list keys. The file must not be open.
func readLogKeys(path string, lockTimeout time.Duration) (logKeys, error) {
	keys := logKeys{stable: make(map[string]bool)}
	if file, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && file.Size() == 0 {
		return keys, nil
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: lockTimeout})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return keys, newInUseError(path, lockTimeout)
	}
	if err != nil {
		return keys, fmt.Errorf("open %s: %w", path, err)
	}
	err = db.View(func(tx *bbolt.Tx) error { // The names of the buckets are those of raft-boltdb.
		forEachKey(tx.Bucket([]byte("conf")), func(key []byte) { keys.stable[string(key)] = true })
		forEachKey(tx.Bucket([]byte("logs")), keys.addEntry)
		return nil
	})
	return keys, errors.Join(err, db.Close())
}

func forEachKey(bucket *bbolt.Bucket, visit func(key []byte)) {
	if bucket == nil {
		return
	}
	cursor := bucket.Cursor()
	for key, _ := cursor.First(); key != nil; key, _ = cursor.Next() {
		visit(key)
	}
}

func (k *logKeys) addEntry(key []byte) {
	if len(key) != 8 {
		return
	}
	index := binary.BigEndian.Uint64(key)
	if n := len(k.runEnds); n > 0 && k.runEnds[n-1] == index-1 {
		k.runEnds[n-1] = index
	} else {
		k.runEnds = append(k.runEnds, index)
	}
}
