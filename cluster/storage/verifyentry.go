package storage

import (
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// entryVerifier decrypts entries as raft-boltdb has stored them. Unlike GetLog, it reuses its memory: a starting node collects no
// garbage, and the page faults of two new copies of the log take longer than decrypting it.
type entryVerifier struct {
	log           *sealedLog
	decoder       *codec.Decoder
	sealed, plain []byte
}

func newEntryVerifier(config Config) *entryVerifier {
	return &entryVerifier{
		log:     newSealedLog(nil, config.Keyring, config.Identity, nil, nil),
		decoder: codec.NewDecoderBytes([]byte{}, new(codec.MsgpackHandle)),
	}
}

// isIntact reports whether a value of raft.db is the authentic entry with the given index.
func (v *entryVerifier) isIntact(index uint64, value []byte) bool {
	if len(value) == 0 { // The decoder would keep its previous input.
		return false
	}
	entry := raft.Log{Data: v.sealed[:0]}
	if v.decoder.ResetBytes(value); v.decoder.Decode(&entry) != nil {
		return false
	}
	v.sealed = entry.Data
	if v.log.decryptEntry(index, &entry, v.plain[:0]) != nil {
		return false
	}
	v.plain = entry.Data
	return true
}
