package command

import (
	"fmt"
	"strings"
	"unsafe"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// Limits on a Raft entry. The leader stops adding commands to an entry when the entry reaches MaxEntryCommands or
// MaxEntryBytes. A single command must not exceed MaxCommandBytes, so that large entries do not delay heartbeats.
const (
	MaxEntryCommands = 256
	MaxEntryBytes    = 128 << 10
	MaxCommandBytes  = 1 << 20
)

// entryFormat is the first byte of every entry.
const entryFormat = 1

// Entry is a Raft log entry: a batch of commands with a common header. The Region and Cluster fields are checked before
// any command is applied. The At field records when the leader proposed the entry. If the previous entry has a later
// time, the FSM uses that time instead, so only RepairTime sets the time back.
type Entry struct {
	Region   string
	Cluster  string
	At       directory.Time
	Commands [][]byte // encoded by Command.Encode
}

// Encode returns the entry's bytes.
func (e *Entry) Encode() []byte {
	size := 64
	for _, c := range e.Commands {
		size += len(c) + 4
	}
	w := wire.NewWriter(make([]byte, 0, size))
	w.Fixed([]byte{entryFormat})
	w.Text(e.Region)
	w.Text(e.Cluster)
	w.Int(int64(e.At))
	w.Uint(uint64(len(e.Commands)))
	for _, c := range e.Commands {
		w.Blob(c)
	}
	return w.Bytes()
}

// DecodedEntry is an entry whose commands have been decoded. The commands share no memory, so keeping data from one
// command does not prevent the others from being garbage collected.
type DecodedEntry struct {
	Region   string
	Cluster  string
	At       directory.Time
	Commands []Command
}

// DecodeEntry decodes an entry that was encoded by Entry.Encode.
func DecodeEntry(data []byte) (DecodedEntry, error) {
	if len(data) == 0 || data[0] != entryFormat {
		return DecodedEntry{}, fmt.Errorf("%w: unsupported entry format, expected %d", wire.ErrMalformed, entryFormat)
	}
	r := wire.NewReader(unsafe.String(unsafe.SliceData(data), len(data))[1:]) // safe because the result does not reference data
	e := DecodedEntry{Region: strings.Clone(r.Text()), Cluster: strings.Clone(r.Text()), At: directory.Time(r.Int())}
	n := r.ListLen()
	e.Commands = make([]Command, 0, n)
	for i := range n {
		text := r.Text()
		if r.Err() != nil {
			break
		}
		c, err := Decode(text)
		if err != nil {
			return DecodedEntry{}, fmt.Errorf("command %d of the entry: %w", i, err)
		}
		e.Commands = append(e.Commands, c)
	}
	if err := r.Finish(); err != nil {
		return DecodedEntry{}, fmt.Errorf("entry: %w", err)
	}
	return e, nil
}
