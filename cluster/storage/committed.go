package storage

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
)

// committedFile holds the newest entry that the node knew to be committed. It is not in raft.db, where writing it
// would delay the log's writes, and where a full disk is fatal.
const committedFile = "committed"

// Position identifies a log entry.
type Position struct{ Index, Term uint64 }

// encode returns the position, followed by a checksum that also covers the incarnation.
func (p Position) encode(incarnation string) []byte {
	content := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, p.Index), p.Term)
	sum := sha256.Sum256(append([]byte(incarnation), content...))
	return append(content, sum[:]...)
}

// WriteCommitted stores the position of a committed entry. It overwrites the file in place, which needs no free space.
func WriteCommitted(dir, incarnation string, p Position) error {
	f, err := os.OpenFile(filepath.Join(dir, committedFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(p.encode(incarnation))
	return errors.Join(err, f.Sync(), f.Close())
}

// ReadCommitted returns the stored position. It returns the zero value, which is always true, if the file is missing or
// damaged, or if a restore has given the directory a new incarnation.
func ReadCommitted(dir, incarnation string) Position {
	content, _ := os.ReadFile(filepath.Join(dir, committedFile))
	if len(content) < 16 {
		return Position{}
	}
	p := Position{Index: binary.BigEndian.Uint64(content), Term: binary.BigEndian.Uint64(content[8:])}
	if !bytes.Equal(content, p.encode(incarnation)) {
		return Position{}
	}
	return p
}
