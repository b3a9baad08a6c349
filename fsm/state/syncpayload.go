package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

// syncPayloads holds the large strings of the newest rows of a sync log. They are not packed, because they are dropped long before
// their rows.
type syncPayloads struct {
	all  tree.Of[*syncPayload] // ordered by (seq, ordinal)
	size int

	// mentions maps values to the payloads that contain them. Only erasures use it, so they bring it up to date. It therefore does
	// not slow down writes, and uses no memory until an organization's first erasure.
	mentions tree.Of[syncMention]
	indexed  *syncPayload // the last payload in mentions, if any; only its position is set
}

type syncPayload struct {
	seq                  uint64
	ordinal              uint32
	isLocal              bool // whether the row has its own frame in snapshots, which includes the payload
	document, operations string
}

type syncMention struct {
	key     string
	payload *syncPayload
}

func lessSyncPayload(a, b *syncPayload) bool {
	return a.seq < b.seq || a.seq == b.seq && a.ordinal < b.ordinal
}

func newSyncPayloads() syncPayloads {
	return syncPayloads{all: tree.New(lessSyncPayload), mentions: tree.New(func(a, b syncMention) bool {
		return a.key < b.key || a.key == b.key && lessSyncPayload(a.payload, b.payload)
	})}
}

func newSyncPayload(row *directory.SyncRow, isLocal bool) syncPayload {
	return syncPayload{row.Seq, row.Ordinal, isLocal, row.Document, row.Operations}
}

func (p *syncPayload) size() int { return len(p.document) + len(p.operations) }

// paddedMention precedes the trimmed form of a padded key in the index. The levels before v0.44 must not find such rows.
const paddedMention = "\x00"

func (p *syncPayload) searchKeys() []string {
	return withTrimmedKeys((&directory.SyncRow{Document: p.document, SyncNote: directory.SyncNote{Operations: p.operations}}).SearchKeys(), paddedMention)
}

// withTrimmedKeys adds the trimmed form of each padded key to a sorted list, after a prefix.
func withTrimmedKeys(keys []string, prefix string) []string {
	count := len(keys)
	for _, key := range keys {
		if trimmed := directory.TrimSpace(key); trimmed != key && trimmed != "" {
			keys = append(keys, prefix+trimmed)
		}
	}
	if len(keys) > count {
		slices.Sort(keys)
	}
	return slices.Compact(keys)
}

func syncPayloadFields(f wire.Fields, p *syncPayload) {
	wire.Uint(f, &p.seq)
	wire.Uint(f, &p.ordinal)
	wire.Text(f, &p.document)
	wire.Text(f, &p.operations)
}

// add stores a payload, which must be newer than all others. Its strings are not copied.
func (s *syncPayloads) add(payload syncPayload) {
	if payload.size() == 0 {
		return
	}
	s.size += payload.size()
	if old, ok := tree.Append(&s.all, new(payload)); ok { // Only a malformed archive repeats a position.
		s.size -= old.size()
	}
}

func (s *syncPayloads) drop(seq uint64, ordinal uint32) {
	if first, ok := s.all.Min(); !ok || seq < first.seq { // Most rows lose their payload long before they are dropped.
		return
	}
	payload, ok := tree.Delete(&s.all, &syncPayload{seq: seq, ordinal: ordinal})
	if !ok {
		return
	}
	if s.size -= payload.size(); s.isIndexed(payload) {
		for _, key := range payload.searchKeys() {
			tree.Delete(&s.mentions, syncMention{key, payload})
		}
	}
}

// trim drops the oldest payloads until the rest is within the limit.
func (s *syncPayloads) trim() {
	for s.size > directory.MaxSyncText {
		oldest, _ := s.all.Min()
		s.drop(oldest.seq, oldest.ordinal)
	}
}

func (s *syncPayloads) isIndexed(p *syncPayload) bool {
	return s.indexed != nil && !lessSyncPayload(s.indexed, p)
}

// fill sets the Document and Operations of a row.
func (s *syncPayloads) fill(row *directory.SyncRow) *directory.SyncRow {
	if first, ok := s.all.Min(); ok && first.seq <= row.Seq {
		if payload, ok := s.all.Get(&syncPayload{seq: row.Seq, ordinal: row.Ordinal}); ok {
			row.Document, row.Operations = payload.document, payload.operations
		}
	}
	return row
}

func (l *syncLog) withPayloads(rows iter.Seq[*directory.SyncRow]) iter.Seq[*directory.SyncRow] {
	return tree.MapWhile(rows, func(row *directory.SyncRow) (*directory.SyncRow, bool) { return l.payloads.fill(row), true })
}

// findMentions brings the index up to date and returns the positions of the payloads that have a search key.
func (s *syncPayloads) findMentions(key string) (rows []packed.Position) {
	var added []syncMention
	for payload := range s.all.Backwards() {
		if s.isIndexed(payload) {
			break
		}
		for _, key := range payload.searchKeys() {
			added = append(added, syncMention{key, payload})
		}
	}
	if last, ok := s.all.Max(); ok && !s.isIndexed(last) {
		s.indexed = &syncPayload{seq: last.seq, ordinal: last.ordinal}
	}
	if len(added) > 0 {
		slices.Reverse(added)
		tree.FillByText(&s.mentions, added, func(m syncMention) string { return m.key })
	}
	for m := range tree.From(s.mentions, syncMention{key, new(syncPayload)}) {
		if m.key != key {
			break
		}
		rows = append(rows, packed.Position{Seq: m.payload.seq, Ordinal: m.payload.ordinal})
	}
	return rows
}

func writeSyncPayloads(f frameWriter, o *Organization) {
	for payload := range o.sync.payloads.all.All() {
		if !payload.isLocal {
			writeRecord(f, frameSyncPayload, syncPayloadFields, payload)
		}
	}
}

func (c *checker) checkSyncPayloads(o *Organization) {
	s, size, mentions := &o.sync.payloads, 0, 0
	for payload := range s.all.All() {
		size += payload.size()
		_, exists := o.SyncRow(payload.seq, payload.ordinal)
		c.assert(exists, "the sync log has a payload for row %d, which does not exist", payload.seq)
		if s.isIndexed(payload) {
			for _, key := range payload.searchKeys() {
				found, _ := s.mentions.Get(syncMention{key, payload})
				c.assert(found.payload == payload, "sync log row %d is missing from the search index", payload.seq)
				mentions++
			}
		}
	}
	c.assertCount("sync log by mention", s.mentions.Len(), mentions)
	c.assertCount("sync log payload bytes", s.size, size)
	c.assert(size <= directory.MaxSyncText, "the sync log of organization %s is too large", o.record.ID)
}
