package move

import (
	"crypto/sha256"
	"encoding/binary"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Archives are split into parts by content-defined chunking, with a rolling hash of the last 64 bytes. A changed record
// therefore affects only the part that contains it, and all other parts keep their IDs. This lets a repeated transfer
// send only the changed parts, and a resumed transfer only the missing ones.
const (
	minPartSize = 32 << 10
	maxPartSize = 256 << 10
	cutBits     = 15 // a part ends where the hash has this many leading zero bits, every 32 KiB on average
)

// gear maps each byte value to a pseudorandom number for the rolling hash.
var gear = func() (table [256]uint64) {
	for b := range table {
		sum := sha256.Sum256([]byte{byte(b)})
		table[b] = binary.BigEndian.Uint64(sum[:])
	}
	return table
}()

// SplitArchive splits an organization's archive into parts and returns the part IDs in order. It passes each part to the emit
// function, which must not retain the bytes.
func SplitArchive(
	view *state.View, o *state.Organization, purpose state.ArchivePurpose, emit func(directory.PartID, []byte) error,
) ([]directory.PartID, error) {
	c := chunker{emit: emit}
	if err := view.WriteArchive(&c, o, purpose); err != nil {
		return nil, err
	}
	err := c.flush()
	return c.ids, err
}

type chunker struct {
	emit func(directory.PartID, []byte) error
	ids  []directory.PartID
	part []byte
	hash uint64
	size int // total bytes written
}

// Write implements io.Writer.
func (c *chunker) Write(p []byte) (int, error) {
	if c.size += len(p); c.size > directory.MaxArchiveBytes {
		return 0, directory.Errorf(directory.KindTooLarge, "", "an archive must be at most %d MiB",
			directory.MaxArchiveBytes>>20)
	}
	hash, from := c.hash, 0
	for i, b := range p {
		hash = hash<<1 + gear[b]
		if size := len(c.part) + i + 1 - from; hash>>(64-cutBits) == 0 && size >= minPartSize || size == maxPartSize {
			c.part, from = append(c.part, p[from:i+1]...), i+1
			if err := c.flush(); err != nil {
				return from, err
			}
		}
	}
	c.hash, c.part = hash, append(c.part, p[from:]...)
	return len(p), nil
}

func (c *chunker) flush() error {
	part, id := c.part, directory.PartIDOf(c.part)
	c.ids, c.part = append(c.ids, id), c.part[:0]
	return c.emit(id, part)
}
