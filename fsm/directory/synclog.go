package directory

import (
	"slices"
	"unicode/utf8"
)

// Limits on an organization's sync log. When MaxSyncText is exceeded, the Document and Operations fields of the oldest
// rows are cleared. The rows themselves are kept.
const (
	MaxSyncIdle     = 2000 // rows for requests that changed nothing
	MaxSyncFailures = 5000 // rows for failed requests
	// initial limit on rows for successful changes; the limit grows by one for each user or group created
	BaseSyncChangeLimit = 10_000
	HardSyncChangeLimit = 1_000_000 // upper bound on rows for successful changes, regardless of the number of users
	MaxSyncRows         = 1000      // limit on all rows combined; used only before v0.11
	MaxSyncLogBytes     = 768 << 20 // packed size of the rows with one outcome
	MaxSyncText         = 256 << 10 // total bytes of Document and Operations in all rows
	MaxSyncDocument     = 8 << 10   // maximum size in bytes of a Document submitted by a service
	MaxSyncBatch        = 200       // rows per command
	SyncLogRetention    = 30 * day
)

const day = Time(24 * 3600 * 1_000_000)

// DaysSinceEpoch returns the number of whole days from the Unix epoch to t, in UTC.
func (t Time) DaysSinceEpoch() int64 { return int64(t / day) }

// StartOfDay returns the time at which day n starts. Days are numbered as in Time.DaysSinceEpoch.
func StartOfDay(n int64) Time { return Time(n) * day }

// Limits on a row's fields. String limits are in bytes, and list limits are in elements.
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

// SyncMethod is the operation that a row records. It is either an HTTP method or an owner's action. The values are
// stored and must not be renumbered.
type SyncMethod uint8

// Operations in the sync log.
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

// String returns the method's name in the API, or "" if the method is unknown.
func (m SyncMethod) String() string {
	if int(m) < len(syncMethodNames) {
		return syncMethodNames[m]
	}
	return ""
}

// ParseSyncMethod is the inverse of SyncMethod.String. ok is false if the name is unknown.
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
	Request    string   // request ID, at most 64 bytes
	Client     string   // product name from the User-Agent header, at most 80 bytes
	Operations string   // parsed PATCH operations in canonical form, at most 2 KiB
	Changes    []string // names of attributes that changed, at most 30; see SplitChanges
	Quirks     []string // deviations from the RFCs that were tolerated, at most 20
	Ignored    []string // unknown attributes and unknown group members that were ignored, at most 20
}

// SyncRow is a row in an organization's sync log. It records a write by the IdP, a failed request from the IdP, or an
// owner's action. Rows are immutable and ordered by (Seq, Ordinal).
type SyncRow struct {
	Seq      uint64
	Ordinal  uint32
	At       Time
	Actor    string
	Resource string // "User", "Group" or empty
	ID       ResourceID
	Name     string // userName or displayName
	Status   int    // HTTP status of the response; 0 if the row was written by the ledger itself
	Changed  bool   // false for a write that changed nothing
	Detail   string // error message, at most 500 bytes
	ScimType string // SCIM error type (RFC 7644 §3.12)
	SyncNote
	// Document is the stored resource. For a failed request, it is the redacted request body instead.
	Document string

	Added, Removed SyncMembers // the changes to a group's members; only the ledger sets them
}

// Failed reports whether the row records a failed request.
func (r *SyncRow) Failed() bool { return r.Status >= 400 }

// TextSize returns the number of bytes that count toward MaxSyncText.
func (r *SyncRow) TextSize() int { return len(r.Document) + len(r.Operations) }

// Truncate returns a copy of the row with its strings and lists shortened to their maximum lengths. A Document that
// exceeds MaxSyncDocument is omitted.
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

// Truncate returns a copy of the note with its strings and lists shortened to their maximum lengths.
func (n SyncNote) Truncate() SyncNote {
	n.Request = Truncate(n.Request, maxSyncWord)
	n.Client = Truncate(n.Client, maxSyncClient)
	n.Operations = Truncate(n.Operations, maxSyncOperations)
	n.Changes = truncateList(n.Changes, maxSyncChanges)
	n.Quirks = truncateList(n.Quirks, maxSyncQuirks)
	n.Ignored = truncateList(n.Ignored, maxSyncLeftOut)
	return n
}

// Truncate shortens s to at most n bytes. It cuts at a rune boundary, and ends a shortened string with an ellipsis.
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

// SyncOutcome is the result of a request. Each outcome has its own row limit, so rows with different outcomes never
// evict each other.
type SyncOutcome uint8

// Outcomes of requests. NumSyncOutcomes is the number of outcomes.
const (
	SyncIdle SyncOutcome = iota // the request changed nothing
	SyncFailed
	SyncChanged
	NumSyncOutcomes
)

// Outcome returns the result of the request.
func (r *SyncRow) Outcome() SyncOutcome {
	switch {
	case r.Failed():
		return SyncFailed
	case r.Changed:
		return SyncChanged
	}
	return SyncIdle
}

// SyncCounts holds statistics about an organization's sync log.
type SyncCounts struct {
	Rows        int
	Failures    uint64 // total number of failures; never decreases
	LastFailure Time
	Notified    uint64 // value of Failures when the owners were last notified
	NotifiedAt  Time
	Dropped     Time // time of the newest row that was evicted early because the log was full, if any
}
