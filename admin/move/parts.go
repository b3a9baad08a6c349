package move

import (
	"crypto/sha256"
	"encoding/binary"
	"io"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Archives are split into parts by content-defined chunking, with a rolling hash of the last 64 bytes. A changed record
// therefore affects only the part that contains it, and all other parts keep their IDs. This lets a repeated transfer
// send only the changed parts, and a resumed transfer only the missing ones.
type partSizes struct {
	min, max int
	cutBits  int // a part ends where the hash has this many leading zero bits
}

// The first directory.MaxArchiveBytes of an archive are split into small parts, and the rest into large ones. That keeps the
// list of parts small enough for one request and one command. The choice depends on the position and not on the archive's
// size, so that an archive that grows during a move keeps its parts.
var (
	smallParts = partSizes{min: 32 << 10, max: 256 << 10, cutBits: 15}  // 64 KiB on average
	largeParts = partSizes{min: 256 << 10, max: 704 << 10, cutBits: 17} // 380 KiB on average; the maximum fills an envelope
)

// hashWindow is the number of bytes that the rolling hash depends on.
const hashWindow = 64

// gear maps each byte value to a pseudorandom number for the rolling hash.
var gear = func() (table [256]uint64) {
	for b := range table {
		sum := sha256.Sum256([]byte{byte(b)})
		table[b] = binary.BigEndian.Uint64(sum[:])
	}
	return table
}()

// CheckArchiveSize returns the error that SplitArchive would return for an archive that is too large. It is much faster,
// because it hashes nothing.
func CheckArchiveSize(view *state.View, o *state.Organization, purpose state.ArchivePurpose) error {
	return writeArchive(io.Discard, view, o, purpose)
}

// SplitArchive splits an organization's archive into parts and returns the part IDs in order. It passes each part to the emit
// function, which must not retain the bytes.
func SplitArchive(
	view *state.View, o *state.Organization, purpose state.ArchivePurpose, emit func(directory.PartID, []byte) error,
) ([]directory.PartID, error) {
	c := chunker{emit: emit}
	if err := writeArchive(&c, view, o, purpose); err != nil {
		return nil, err
	}
	err := c.flush()
	return c.ids, err
}

func writeArchive(w io.Writer, view *state.View, o *state.Organization, purpose state.ArchivePurpose) error {
	limited := &sizeLimiter{to: w}
	if purpose != state.ForTestCopy { // A test copy has no logs.
		limited.history = o.HistoryBytes()
	}
	return view.WriteArchive(limited, o, purpose)
}

// sizeLimiter fails once an archive exceeds the limit.
type sizeLimiter struct {
	to            io.Writer
	size, history int
}

// Write implements io.Writer.
func (l *sizeLimiter) Write(p []byte) (int, error) {
	l.size += len(p)
	if refusal := directory.CheckArchiveSize(l.size, l.history); refusal != nil {
		return 0, refusal
	}
	return l.to.Write(p)
}

type chunker struct {
	emit   func(directory.PartID, []byte) error
	ids    []directory.PartID
	part   []byte
	offset int // position of the current part in the archive
	hash   uint64
}

// Write implements io.Writer.
func (c *chunker) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		n, complete := c.findCut(p[written:])
		if c.part, written = append(c.part, p[written:written+n]...), written+n; complete {
			err = c.flush()
		}
	}
	return written, err
}

// findCut returns how many bytes of p belong to the current part, and whether they complete it.
func (c *chunker) findCut(p []byte) (n int, complete bool) {
	sizes := smallParts
	if c.offset >= directory.MaxArchiveBytes {
		sizes = largeParts
	}
	p = p[:min(len(p), sizes.max-len(c.part))]
	hash, limit, missing := c.hash, uint64(1)<<(64-sizes.cutBits), sizes.min-len(c.part)
	for i := max(0, missing-hashWindow); i < len(p); i++ { // Earlier bytes cannot affect a cut.
		if hash = hash<<1 + gear[p[i]]; hash < limit && i+1 >= missing {
			return i + 1, true
		}
	}
	c.hash = hash
	return len(p), len(c.part)+len(p) == sizes.max
}

func (c *chunker) flush() error {
	part, id := c.part, directory.PartIDOf(c.part)
	c.ids, c.part, c.offset = append(c.ids, id), c.part[:0], c.offset+len(part)
	return c.emit(id, part)
}
