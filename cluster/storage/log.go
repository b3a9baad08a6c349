package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/internal/seal"
)

// maxScratch is the size of the largest buffer that sealedLog keeps between calls. That is enough for a full Raft batch
// of 64 entries of 128 KiB each.
const maxScratch = 10 << 20

// sealedLog wraps a raft.LogStore and encrypts its entries. The index, term, type and time stay in plaintext, because
// raft-boltdb needs them. The Data field is always sealed, even if it is empty. The Extensions field is sealed only if
// it is not empty.
//
// The additional authenticated data (AAD) for Data consists of the index, term, type and sealed extensions. An entry
// therefore cannot be moved, stripped of its extensions, or substituted for another.
type sealedLog struct {
	raft.LogStore
	box     *seal.Box
	tally   *logByteCounter
	metrics *metrics

	mu      sync.Mutex // serializes StoreLogs, as bbolt does anyway
	scratch []byte     // ciphertext buffer, reusable because the inner store copies it; guarded by mu
	entries []raft.Log // guarded by mu
	refs    []*raft.Log
}

func newSealedLog(
	inner raft.LogStore, keyring *seal.Keyring, id seal.Identity, tally *logByteCounter, metrics *metrics,
) *sealedLog {
	return &sealedLog{
		LogStore: inner,
		box:      keyring.Box("raft-log", id.Region, id.Cluster),
		tally:    tally,
		metrics:  metrics,
	}
}

// StoreLog implements raft.LogStore.
func (s *sealedLog) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore. It does not modify the given entries.
func (s *sealedLog) StoreLogs(logs []*raft.Log) error {
	start := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	size := s.sealEntries(logs)
	err := s.LogStore.StoreLogs(s.refs)
	clear(s.entries)
	if cap(s.scratch) > maxScratch {
		s.scratch = nil
	}
	if err != nil {
		return err
	}
	s.tally.add(size)
	s.metrics.appendBytes.Add(float64(size))
	s.metrics.appendSeconds.Observe(time.Since(start).Seconds())
	return nil
}

// sealEntries fills s.refs with encrypted copies of the entries and returns their total encrypted size.
func (s *sealedLog) sealEntries(logs []*raft.Log) int64 {
	size := 0
	for _, log := range logs {
		size += len(log.Data) + seal.Overhead
		if len(log.Extensions) > 0 {
			size += len(log.Extensions) + seal.Overhead
		}
	}
	// Reserve the full size up front, so that the buffers are not reallocated while slices point into them.
	s.scratch = slices.Grow(s.scratch[:0], size)
	s.entries = slices.Grow(s.entries[:0], len(logs))[:len(logs)]
	s.refs = s.refs[:0]
	for i, log := range logs {
		entry := &s.entries[i]
		*entry = *log
		entry.Extensions = nil
		if len(log.Extensions) > 0 {
			entry.Extensions = s.sealField(log.Extensions, entryAAD(log, nil, true))
		}
		entry.Data = s.sealField(log.Data, entryAAD(log, entry.Extensions, false))
		s.refs = append(s.refs, entry)
	}
	return int64(size)
}

func (s *sealedLog) sealField(plain, aad []byte) []byte {
	start := len(s.scratch)
	s.scratch = s.box.Seal(s.scratch, plain, aad)
	return slices.Clip(s.scratch[start:])
}

// GetLog implements raft.LogStore. If the entry cannot be decrypted, the error includes its index and the cause.
func (s *sealedLog) GetLog(index uint64, log *raft.Log) error {
	var entry raft.Log
	if err := s.LogStore.GetLog(index, &entry); err != nil {
		return err // do not wrap the error, because Raft compares it with raft.ErrLogNotFound using ==
	}
	if err := s.decryptEntry(index, &entry, nil); err != nil {
		return fmt.Errorf("cannot decrypt log entry %d: %w", index, err)
	}
	*log = entry
	return nil
}

// decryptEntry replaces the sealed fields of an entry. It appends the data to buffer, which may be nil.
func (s *sealedLog) decryptEntry(index uint64, entry *raft.Log, buffer []byte) error {
	if entry.Index != index {
		return fmt.Errorf("%w: the stored entry has index %d", seal.ErrNotAuthentic, entry.Index)
	}
	data, err := s.box.Open(buffer, entry.Data, entryAAD(entry, entry.Extensions, false))
	if err != nil {
		return err
	}
	var extensions []byte
	if len(entry.Extensions) > 0 {
		if extensions, err = s.box.Open(nil, entry.Extensions, entryAAD(entry, nil, true)); err != nil {
			return err
		}
	}
	entry.Data, entry.Extensions = data, extensions
	return nil
}

// entryAAD returns the additional authenticated data for an entry's Data field. If extensions is true, it returns the
// AAD for the Extensions field instead. AppendedAt is not authenticated, because it is only informational and the inner
// store may not preserve nanoseconds.
func entryAAD(log *raft.Log, sealedExtensions []byte, extensions bool) []byte {
	aad := make([]byte, 0, 18+len(sealedExtensions))
	aad = binary.BigEndian.AppendUint64(aad, log.Index)
	aad = binary.BigEndian.AppendUint64(aad, log.Term)
	aad = append(aad, byte(log.Type))
	if extensions {
		return append(aad, 1)
	}
	aad = append(aad, 0)
	return append(aad, sealedExtensions...)
}
