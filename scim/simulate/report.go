package simulate

import (
	"slices"
	"strings"
	"sync"
	"time"
)

// Kinds of differences.
const (
	KindLost        = "lost"    // an acknowledged resource or membership is missing
	KindDuplicate   = "doubled" // a resource or membership exists more than once
	KindExtra       = "extra"   // a resource or membership exists although it was deleted or never created
	KindMismatch    = "differs" // a value or membership differs from what was written
	KindRejected    = "refused" // the server rejected a valid request with a permanent error
	KindFailed      = "failed"  // a request still failed after all retries
	KindBadResponse = "answer"  // a response does not conform to RFC 7644
)

// Difference describes a case in which the server's data or response is not what the IdP expects.
type Difference struct {
	Kind   string `json:"kind"`
	Object string `json:"object"` // the affected user, group or request
	Detail string `json:"detail"`
}

// Phase is one part of a run.
type Phase struct {
	Name     string        `json:"name"`
	Objects  int           `json:"objects"` // number of users, groups or other items processed
	Requests int           `json:"requests"`
	Duration time.Duration `json:"duration_ns"`
}

// Report summarizes a run and its results.
type Report struct {
	Dialect           string         `json:"dialect"`
	Base              string         `json:"base"`
	Seed              uint64         `json:"seed"`
	Users             int            `json:"users"`  // number of users at the end of the run
	Groups            int            `json:"groups"` // number of groups at the end of the run
	Memberships       int            `json:"memberships"`
	Cycles            int            `json:"cycles"` // number of incremental cycles after the initial one
	Phases            []Phase        `json:"phases"`
	Requests          int            `json:"requests"`
	RequestsPerSecond float64        `json:"requests_per_second"`
	Counts            []RequestCount `json:"counts"`
	Retries           int            `json:"retries"`
	Latency           Latency        `json:"latency"`
	Duration          time.Duration  `json:"duration_ns"`
	Equal             bool           `json:"equal"` // true if the run completed and found no differences
	Differences       []Difference   `json:"differences"`
	CleanedUp         bool           `json:"cleaned_up"`
}

// CountDifferences returns the number of differences of the given kinds.
func (r *Report) CountDifferences(kinds ...string) int {
	n := 0
	for _, d := range r.Differences {
		if slices.Contains(kinds, d.Kind) {
			n++
		}
	}
	return n
}

// differenceCollector collects differences. It is safe for concurrent use.
type differenceCollector struct {
	mu  sync.Mutex
	all []Difference // guarded by mu
}

func (f *differenceCollector) add(kind, object, detail string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.all = append(f.all, Difference{kind, object, detail})
}

// sorted returns the differences in sorted order, without duplicates.
func (f *differenceCollector) sorted() []Difference {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := slices.Clone(f.all)
	slices.SortFunc(all, func(a, b Difference) int {
		return strings.Compare(a.Kind+"\x00"+a.Object+"\x00"+a.Detail, b.Kind+"\x00"+b.Object+"\x00"+b.Detail)
	})
	return append([]Difference{}, slices.Compact(all)...)
}
