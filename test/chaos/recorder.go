package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"
)

// completedRequest holds the details of a request that the recorder validates and writes to the history file.
type completedRequest struct {
	client   string
	sticky   bool // the client stays on its node and ignores /readyz
	kind     string
	key      string
	version  int64 // version written, or 0 for a read
	target   *testNode
	began    time.Time
	ended    time.Time
	response response
	expected bool // the client expected this status
}

// ack is an acknowledged write.
type ack struct {
	at      time.Time
	faulted bool // the acknowledging node was faulted at the time
}

// stats summarizes the requests and violations that were recorded for one kind of fault.
type stats struct {
	acks        []ack
	reads       int
	healthy503s int // 503 responses from healthy nodes
	faulted503s int // 503 responses from faulted nodes
	lost        int // requests to faulted nodes that got no response
	slowest     time.Duration
	violations  int
	examples    []string // messages for the first few violations
}

// maxExamples is the maximum number of violation messages in a stats value.
const maxExamples = 8

// minLeaderWait is how long a node waits for a leader before it returns 503, minus a margin for clock error.
const minLeaderWait = 4500 * time.Millisecond

// recorder validates each request that a region's clients complete, and writes the request to the history file.
type recorder struct {
	mu      sync.Mutex
	current *stats
	lastAck time.Time // when a healthy node last acknowledged a write
	began   time.Time
	file    *os.File
	history *bufio.Writer
}

func newRecorder(path string) (*recorder, error) {
	file, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	return &recorder{current: new(stats), began: time.Now(), file: file, history: bufio.NewWriterSize(file, 1<<20)}, nil
}

func (r *recorder) close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.history.Flush(); err != nil {
		return err
	}
	return r.file.Close()
}

// takeStats returns the current statistics and resets them.
func (r *recorder) takeStats() *stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.current
	r.current = new(stats)
	return old
}

// countAcks returns the number of acknowledged writes in the current statistics.
func (r *recorder) countAcks() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.current.acks)
}

// recordViolationf records that a guarantee was violated.
func (r *recorder) recordViolationf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addViolationLocked(format, args...)
}

func (r *recorder) addViolationLocked(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	elapsed := time.Since(r.began).Seconds()
	fmt.Fprintf(r.history, "%.6f FAULT %s\n", elapsed, text)
	r.current.violations++
	if r.current.violations <= maxExamples {
		r.current.examples = append(r.current.examples, fmt.Sprintf("at %.3f s: %s", elapsed, text))
	}
}

// record adds a request to the history and validates its outcome. The value that a read returns is checked separately
// by register.validateRead.
func (r *recorder) record(o completedRequest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fault := o.target.faultSince(o.began)
	r.writeHistory(&o, fault)
	if fault == faultNone {
		r.current.slowest = max(r.current.slowest, o.ended.Sub(o.began))
	}
	switch problem := describeOutcomeProblem(&o, fault, r.lastAck); {
	case problem != "":
		r.addViolationLocked("%s %s of %s at %s: %s", o.client, o.kind, o.key, o.target.node.Name, problem)
	case o.response.outcome == outcomeUnavailable && fault == faultNone:
		r.current.healthy503s++
	case o.response.outcome == outcomeUnavailable:
		r.current.faulted503s++
	case o.response.outcome != outcomeResponded:
		r.current.lost++
	case o.version == 0:
		r.current.reads++
	default:
		if fault == faultNone {
			r.lastAck = o.ended
		}
		r.current.acks = append(r.current.acks, ack{o.ended, fault != faultNone})
	}
}

// isRefusedAfterFreeze reports whether a node that the test has just frozen refused a write that could undo a newer one.
// Creates and changes can do that, including those that remove a group's member. Deletions and reads must never get this refusal.
func (o *completedRequest) isRefusedAfterFreeze() bool {
	canUndo := o.kind == "count" || o.kind == "toggle" || o.kind == "create"
	return canUndo && strings.Contains(string(o.response.body), "while a server was paused") && o.began.UnixNano() < o.target.waryUntil.Load()
}

// describeOutcomeProblem returns a description of the problem with a request's outcome, or "" if the outcome is acceptable. A
// healthy node may return 503 in only three cases: the request took at least minLeaderWait, the region has not
// acknowledged a write for that long, or the node was frozen shortly before.
func describeOutcomeProblem(o *completedRequest, fault faultKind, lastAck time.Time) string {
	waited := o.ended.Sub(o.began)
	if !lastAck.IsZero() {
		waited = max(waited, o.ended.Sub(lastAck))
	}
	switch o.response.outcome {
	case outcomeResponded:
		if !o.expected {
			return fmt.Sprintf("unexpected status %d: %.300s", o.response.status, o.response.body)
		}
	case outcomeUnavailable:
		if o.response.retryAfter < 0 {
			return fmt.Sprintf("503 without Retry-After: %.300s", o.response.body)
		}
		mustServe := fault == faultNone || fault == faultShutdown && !o.sticky
		hasExcuse := waited >= minLeaderWait || o.isRefusedAfterFreeze()
		if mustServe && !hasExcuse {
			return fmt.Sprintf("503 after %s, long before the timeout: %.300s",
				o.ended.Sub(o.began).Round(time.Millisecond), o.response.body)
		}
	case outcomeLost:
		if fault == faultCrash || fault == faultShutdown && o.sticky {
			return ""
		}
		return fmt.Sprintf("no answer after %s: %v", o.ended.Sub(o.began).Round(time.Millisecond), o.response.err)
	case outcomeUnreachable:
		if fault < faultShutdown {
			return fmt.Sprintf("not reached: %v", o.response.err)
		}
	}
	return ""
}

// writeHistory adds a line to the history file. The columns are the end time and duration in seconds, client, node,
// kind, key, version, outcome, status and fault.
func (r *recorder) writeHistory(o *completedRequest, fault faultKind) {
	fmt.Fprintf(r.history, "%.6f %.6f %s %s %s %s %d %s %d %d\n", o.ended.Sub(r.began).Seconds(),
		o.ended.Sub(o.began).Seconds(),
		o.client, o.target.node.Name, o.kind, o.key, o.version, o.response.outcome, o.response.status, fault)
}

// span is a time interval.
type span struct{ from, to time.Time }

// longestGap returns the longest interval without an acknowledgment. It considers only intervals that overlap the given
// span. Acknowledgments from faulted nodes count only if includeFaulted is true.
func longestGap(acks []ack, during span, includeFaulted bool) time.Duration {
	last, longest := time.Time{}, time.Duration(0)
	for _, a := range acks {
		if a.faulted && !includeFaulted {
			continue
		}
		if a.at.After(during.to) {
			break
		}
		if a.at.After(during.from) && !last.IsZero() {
			longest = max(longest, a.at.Sub(last))
		}
		last = a.at
	}
	if last.Before(during.from) {
		last = during.from
	}
	return max(longest, during.to.Sub(last))
}
