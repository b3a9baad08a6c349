package state

import (
	"fmt"
	"math"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/packed"
	"domicile/fsm/wire"
)

// LogQuery selects rows of a log by position and time. Its keys let a search skip most of the log, but the caller must still
// filter the rows.
type (
	LogQuery = packed.Query
	LogKey   = packed.Key
)

// anyFormat has the methods of a packed.Format that do not depend on the type of its rows.
type anyFormat interface {
	ReadSegment(l *packed.Log, r *wire.Reader, use packed.SummaryUse) error
	Compact(l *packed.Log)
}

// logKind declares one of the packed logs that every organization has.
type logKind struct {
	name      string
	of        func(*Organization) *packed.Log
	format    anyFormat
	retention func(s *directory.Settings, users int) directory.Retention // from v0.41 on
	checkRows func(*checker, *Organization) error                        // calls packed.Format.Check
	dropFirst func(*State, *Organization)                                // nil if nothing else depends on the rows

	eventType  string // type or prefix of the rows' events; empty if log streams do not send the rows
	feedOffset uint32 // added to a row's ordinal in the feed
}

// The logs that travel with an organization, and the end of its sessions, which belongs to the feed. Snapshots refer to a log by
// its index, so new ones must be appended.
var (
	historyLogs = []logKind{
		signInLog, refusalLog,
		auditLogKinds[directory.ChainOther], auditLogKinds[directory.ChainBulk], auditLogKinds[directory.ChainFinal],
		newSyncLogKind(directory.SyncIdle), newSyncLogKind(directory.SyncFailed), newSyncLogKind(directory.SyncChanged),
	}
	allLogs = append([]logKind{sessionEventLog}, historyLogs...)
)

// expiry returns when the log's oldest row is to be dropped.
func (k *logKind) expiry(o *Organization, settings *directory.Settings) directory.Time {
	l := k.of(o)
	first, ok := l.First()
	if !ok {
		return directory.Never
	}
	return k.retention(settings, o.everCreated()).Expiry(l.Len(), l.StoredSize(), first.At)
}

// trim drops the oldest rows while they expire at the given time or earlier, and returns their number.
func (k *logKind) trim(s *State, o *Organization, at directory.Time, maxRows int) (rows int) {
	for ; rows < maxRows && k.expiry(o, s.settings) <= at; rows++ {
		k.countPrunedRow(s, o)
		if k.dropFirst != nil {
			k.dropFirst(s, o)
		} else {
			k.of(o).DropFirst()
		}
	}
	return rows
}

// makeRoom enforces a log's size limits after an append. If a limit was lowered, it leaves most of the excess to the sweep.
func (k *logKind) makeRoom(s *State, o *Organization) { k.trim(s, o, directory.Immediately, 2) }

// everCreated returns the number of users and groups that the organization has ever had.
func (o *Organization) everCreated() int { return int(o.next) - 1 }

// isLogLocal reports whether snapshots store new rows separately instead of in segments. See packed.Format.Append.
func (t *tables) isLogLocal() bool { return t.level < levels.V0_41 }

// HistoryBytes returns an upper bound of the bytes that segments take in the organization's archive. It is the same on every node.
func (o *Organization) HistoryBytes() (size int) {
	for _, kind := range historyLogs {
		size += kind.of(o).StoredSize()
	}
	return size
}

// PackedBytes returns the size of all segments in the view, except local ones. It visits every organization.
func (v *View) PackedBytes() (size int) {
	for o := range v.Organizations() {
		size += o.HistoryBytes() + o.feed.sessions.StoredSize()
	}
	for i := range v.indexes {
		size += v.indexes[i].StoredSize()
	}
	return size
}

func (o *Organization) historyRows() (rows int) {
	for _, kind := range historyLogs {
		rows += kind.of(o).Len()
	}
	return rows
}

// compactHistory removes what is left of evicted rows. They cannot be read, but an erasure must not leave their bytes behind.
func (o *Organization) compactHistory() {
	for _, kind := range historyLogs {
		kind.format.Compact(kind.of(o))
	}
}

// newSegmentPart returns the snapshot part for the segments of some logs. It must follow the parts that hold their local rows.
func newSegmentPart(frame byte, logs []logKind, onErase func(*erasure), rules lifeCycle) snapshotPart {
	return customPart[*Organization]{
		frame: frame,
		write: func(f frameWriter, o *Organization) {
			for i, kind := range logs {
				kind.of(o).WriteSegments(f.FrameWriter, frame, i, f.withSummaries)
			}
		},
		read: func(l *loader, r *wire.Reader) error {
			i, err := readLogNumber(r, len(logs))
			if err != nil {
				return err
			}
			return logs[i].format.ReadSegment(logs[i].of(l.current), r, l.summaryUse())
		},
		onErase: onErase, lifeCycle: rules,
	}
}

// newRegionSegmentPart is like newSegmentPart, for logs of the region.
func newRegionSegmentPart(frame byte, format anyFormat, of func(*tables) []packed.Log, onErase func(*erasure)) snapshotPart {
	return customPart[*View]{
		frame: frame,
		write: func(f frameWriter, v *View) {
			for i, l := range of(&v.tables) {
				l.WriteSegments(f.FrameWriter, frame, i, f.withSummaries)
			}
		},
		read: func(l *loader, r *wire.Reader) error {
			logs := of(&l.state.tables)
			i, err := readLogNumber(r, len(logs))
			if err != nil {
				return err
			}
			return format.ReadSegment(&logs[i], r, l.summaryUse())
		},
		onErase: onErase, lifeCycle: regionData,
	}
}

// summaryUse returns what the loader does with the summaries of segments.
func (l *loader) summaryUse() packed.SummaryUse {
	switch {
	case l.state.level < levels.V0_43:
		return packed.LeaveSummary
	case l.isTrusted:
		return packed.TrustSummary
	}
	return packed.VerifySummary
}

// readLogNumber reads which of several logs a segment belongs to.
func readLogNumber(r *wire.Reader, logs int) (int, error) {
	number := r.Uint()
	if number >= uint64(logs) {
		return 0, fmt.Errorf("%w: segment of unknown log %d", wire.ErrMalformed, number)
	}
	return int(number), nil
}

// loadRow appends a row that has its own frame.
func loadRow[T any](format *packed.Format[T], l *packed.Log, row *T) error {
	if !l.CanAppend(format.PositionOf(row), true) {
		return fmt.Errorf("%w: log row is out of order", wire.ErrMalformed)
	}
	format.Append(l, row, true)
	return nil
}

// RowsFrom returns the query for the rows of a seq and of all later ones.
func RowsFrom(seq uint64) LogQuery { return LogQuery{From: packed.Position{Seq: seq}} }

// RowsOfSeq returns the query for the rows that one command wrote.
func RowsOfSeq(seq uint64) LogQuery {
	return LogQuery{From: packed.Position{Seq: seq}, Before: packed.Successor(packed.Position{Seq: seq, Ordinal: math.MaxUint32})}
}

func (c *checker) checkLogs(v *View, o *Organization) {
	for _, kind := range allLogs {
		c.checkLog(v, kind.name, kind.of(o), func() error { return kind.checkRows(c, o) })
	}
}

func (c *checker) checkLog(v *View, name string, l *packed.Log, checkRows func() error) {
	if c.depth == WithLogRows {
		err := checkRows()
		c.assert(err == nil, "%s: %v", name, err)
	}
	last, _ := l.Last()
	c.assert(last.Seq <= v.seq, "%s: row %d is ahead of the ledger's seq", name, last.Seq)
}
