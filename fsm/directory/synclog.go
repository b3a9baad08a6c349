package directory

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Bounds of an organization's sync log. Over MaxSyncText the oldest rows lose Document and Operations and stay.
const (
	MaxSyncIdle         = 2000      // rows that changed nothing
	MaxSyncFailures     = 5000      // rows of failures
	BaseSyncChangeLimit = 10_000    // rows of changes, and one more for each person and group that there ever was
	HardSyncChangeLimit = 1_000_000 // rows of changes, however many people there are
	MaxSyncRows         = 1000      // of all, before the sixth level
	MaxSyncText         = 256 << 10 // bytes of Document and Operations of all rows
	MaxSyncDocument     = 8 << 10   // bytes of a Document that a service sends
	MaxSyncBatch        = 200       // rows in one command
	SyncLogRetention    = 30 * day
)

const day = Time(24 * 3600 * 1_000_000)

// Day counts the days before a time, in UTC; DayTime is when such a day begins.
func (t Time) Day() int64 { return int64(t / day) }

// DayTime returns the first moment of a day, as Day counts them.
func DayTime(n int64) Time { return Time(n) * day }

// Bounds of a row's texts in bytes, and of its lists.
const (
	maxSyncID         = 128
	maxSyncName       = 200
	maxSyncWord       = 64
	maxSyncClient     = 80
	maxSyncDetail     = 500
	maxSyncOperations = 2 << 10
	maxSyncChanges    = 30
	maxSyncQuirks     = 20
	maxSyncLeftOut    = 20
)

// SyncMethod says what was done: an HTTP method, or a tool of the owner. Numbers are append-only.
type SyncMethod uint8

// The methods.
const (
	SyncGet     SyncMethod = 1
	SyncPost    SyncMethod = 2
	SyncPut     SyncMethod = 3
	SyncPatch   SyncMethod = 4
	SyncDelete  SyncMethod = 5
	SyncConvert SyncMethod = 6
	SyncRename  SyncMethod = 7
	SyncRestore SyncMethod = 8
	SyncErase   SyncMethod = 9
)

var syncMethodNames = [...]string{
	SyncGet: "GET", SyncPost: "POST", SyncPut: "PUT", SyncPatch: "PATCH", SyncDelete: "DELETE",
	SyncConvert: "convert", SyncRename: "rename", SyncRestore: "restore", SyncErase: "erase",
}

// String names the method as the API does; an unknown one is empty.
func (m SyncMethod) String() string {
	if int(m) < len(syncMethodNames) {
		return syncMethodNames[m]
	}
	return ""
}

// ParseSyncMethod reads what String gives; ok is false for any other text.
func ParseSyncMethod(name string) (m SyncMethod, ok bool) {
	i := slices.Index(syncMethodNames[:], name)
	if i <= 0 {
		return 0, false
	}
	return SyncMethod(i), true
}

// SyncNote describes a request, so that the ledger can write its row in the sync log.
type SyncNote struct {
	Method     SyncMethod
	Request    string   // the request id, at most 64 bytes
	Client     string   // the product of the User-Agent, at most 80 bytes
	Operations string   // a PATCH as it was understood, canonical text of at most 2 KiB
	Changes    []string // names of attributes that changed, at most 30
	Quirks     []string // those of the request, at most 20
	LeftOut    []string // names and members of the request that are not known and were passed over, at most 20
}

// SyncRow is one line of an organization's sync log: a write or a failure of the connection to its IdP, or a use of an
// owner's tool. Rows are immutable and ordered by (Seq, Ordinal).
type SyncRow struct {
	Seq      uint64
	Ordinal  uint32
	At       Time
	Actor    string
	Resource string // "User", "Group" or empty
	ID       ResourceID
	Name     string // userName or displayName
	Status   int    // of the answer; 0 for what the ledger itself accepted
	Changed  bool   // false for a write that changed nothing
	Detail   string // the text of a failure, at most 500 bytes
	ScimType string // of a failure (RFC 7644 §3.12)
	SyncNote
	// Document is the resource as it was stored, or the redacted body of a request that failed.
	Document string
}

// Failed reports whether the row is a failure.
func (r *SyncRow) Failed() bool { return r.Status >= 400 }

// TextSize counts the bytes that MaxSyncText bounds.
func (r *SyncRow) TextSize() int { return len(r.Document) + len(r.Operations) }

// Truncate returns the row with every text and list within its bound: texts are cut, a Document over MaxSyncDocument is left out.
func (r SyncRow) Truncate() SyncRow {
	r.ID = ResourceID(Truncate(string(r.ID), maxSyncID))
	r.Name = Truncate(r.Name, maxSyncName)
	r.Actor = Truncate(r.Actor, maxSyncName)
	r.Resource = Truncate(r.Resource, maxSyncWord)
	r.Detail = Truncate(r.Detail, maxSyncDetail)
	r.ScimType = Truncate(r.ScimType, maxSyncWord)
	r.SyncNote = r.SyncNote.Truncate()
	if len(r.Document) > MaxSyncDocument {
		r.Document = ""
	}
	return r
}

// Truncate returns the note with every text and list within its bound.
func (n SyncNote) Truncate() SyncNote {
	n.Request = Truncate(n.Request, maxSyncWord)
	n.Client = Truncate(n.Client, maxSyncClient)
	n.Operations = Truncate(n.Operations, maxSyncOperations)
	n.Changes = truncateList(n.Changes, maxSyncChanges)
	n.Quirks = truncateList(n.Quirks, maxSyncQuirks)
	n.LeftOut = truncateList(n.LeftOut, maxSyncLeftOut)
	return n
}

// Truncate returns at most n bytes of s, at the end of a character and with a mark where something is missing.
func Truncate(s string, n int) string {
	const ellipsis = "…"
	if len(s) <= n {
		return s
	}
	n -= len(ellipsis)
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n] + ellipsis
}

func truncateList(list []string, n int) []string {
	list = list[:min(len(list), n)]
	if !slices.ContainsFunc(list, func(s string) bool { return len(s) > maxSyncName }) {
		return list
	}
	list = slices.Clone(list)
	for i := range list {
		list[i] = Truncate(list[i], maxSyncName)
	}
	return list
}

// Clone returns the row with texts of its own, so that it keeps nothing else alive.
func (r SyncRow) Clone() SyncRow {
	for _, text := range []*string{
		&r.Actor, &r.Resource, (*string)(&r.ID), &r.Name, &r.Detail, &r.ScimType, &r.Request, &r.Client, &r.Operations, &r.Document,
	} {
		*text = strings.Clone(*text)
	}
	r.Changes, r.Quirks, r.LeftOut = cloneStrings(r.Changes), cloneStrings(r.Quirks), cloneStrings(r.LeftOut)
	return r
}

func cloneStrings(list []string) []string {
	list = slices.Clone(list)
	for i := range list {
		list[i] = strings.Clone(list[i])
	}
	return list
}

// SyncOutcome is the result of a request. Rows of one outcome never push out those of another.
type SyncOutcome uint8

// The outcomes, and how many there are.
const (
	SyncIdle SyncOutcome = iota // all was so already
	SyncFailed
	SyncChanged
	NumSyncOutcomes
)

// SyncCommon is what the rows of one sync have in common.
type SyncCommon struct {
	Actor    string
	Resource string
	Status   int
	Changed  bool
	ScimType string
	Method   SyncMethod
	Client   string
	Changes  []string
	Quirks   []string
	LeftOut  []string
}

// Common returns what the row has in common with others.
func (r *SyncRow) Common() SyncCommon {
	return SyncCommon{r.Actor, r.Resource, r.Status, r.Changed, r.ScimType, r.Method, r.Client, r.Changes, r.Quirks, r.LeftOut}
}

// Outcome returns the result of the request.
func (c *SyncCommon) Outcome() SyncOutcome {
	switch {
	case c.Status >= 400:
		return SyncFailed
	case c.Changed:
		return SyncChanged
	}
	return SyncIdle
}

// Equal reports whether both say the same.
func (c *SyncCommon) Equal(d *SyncCommon) bool {
	return c.Actor == d.Actor && c.Resource == d.Resource && c.Status == d.Status && c.Changed == d.Changed && c.ScimType == d.ScimType &&
		c.Method == d.Method && c.Client == d.Client && slices.Equal(c.Changes, d.Changes) && slices.Equal(c.Quirks, d.Quirks) &&
		slices.Equal(c.LeftOut, d.LeftOut)
}

// Clone returns the same with texts of its own, so that it keeps nothing else alive.
func (c SyncCommon) Clone() *SyncCommon {
	for _, text := range []*string{&c.Actor, &c.Resource, &c.ScimType, &c.Client} {
		*text = strings.Clone(*text)
	}
	c.Changes, c.Quirks, c.LeftOut = cloneStrings(c.Changes), cloneStrings(c.Quirks), cloneStrings(c.LeftOut)
	return &c
}

// SyncCounts tells about an organization's sync log as a whole.
type SyncCounts struct {
	Rows        int
	Failures    uint64 // since the beginning; never goes down
	LastFailure Time
	Notified    uint64 // Failures when the owners were last told of them
	NotifiedAt  Time
	Dropped     Time // of the newest row that was dropped early, because the log was full
}
