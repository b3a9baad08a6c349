package main

import (
	"bufio"
	"fmt"
	"os"
	"sync"
	"time"
)

// op is one finished request.
type op struct {
	client   string
	sticky   bool // the client stays with its node; it does not follow /readyz
	kind     string
	key      string
	version  int64 // of a write; 0 for a read
	target   *testNode
	began    time.Time
	ended    time.Time
	response response
	expected bool // an answer that the client can accept
}

// ack is an acknowledged write.
type ack struct {
	at      time.Time
	faulted bool // by a node that was struck then
}

// stats is what happened during one kind of strike.
type stats struct {
	acks        []ack
	reads       int
	healthy503s int // 503 from nodes that were not struck
	faulted503s int // 503 from struck nodes
	lost        int // connections lost by clients of struck nodes
	slowest     time.Duration
	violations  int
	examples    []string // of faults, the first few
}

// maxExamples is how many faults are told in words.
const maxExamples = 8

// minLeaderWait is how long the product waits for a leader before it refuses, less what a clock may be off.
const minLeaderWait = 4500 * time.Millisecond

// recorder judges every request of a region's clients as it ends, and keeps the history.
type recorder struct {
	mu      sync.Mutex
	current *stats
	lastAck time.Time // when a node that was not struck last acknowledged a write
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

// takeStats returns the tally so far and begins a new one.
func (r *recorder) takeStats() *stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.current
	r.current = new(stats)
	return old
}

// violationf notes a broken promise.
func (r *recorder) violationf(format string, args ...any) {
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

// record takes a request and judges how it ended. What a read showed is judged by its register.
func (r *recorder) record(o op) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fault := o.target.faultSince(o.began)
	r.writeHistory(&o, fault)
	if fault == faultNone {
		r.current.slowest = max(r.current.slowest, o.ended.Sub(o.began))
	}
	switch problem := checkOutcome(&o, fault, r.lastAck); {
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

// checkOutcome says what is wrong with how a request ended, "" when nothing is. A node that was not struck may refuse once the
// request itself, or the whole region since its last acknowledgement, has waited for long enough.
func checkOutcome(o *op, fault faultKind, lastAck time.Time) string {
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
		if (fault == faultNone || fault == faultShutdown && !o.sticky) && waited < minLeaderWait {
			return fmt.Sprintf("503 after %s, long before the bounded wait is over: %.300s", o.ended.Sub(o.began).Round(time.Millisecond), o.response.body)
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

// writeHistory adds a line to the history: end and duration in seconds, client, node, kind, key, version, outcome, status.
func (r *recorder) writeHistory(o *op, fault faultKind) {
	fmt.Fprintf(r.history, "%.6f %.6f %s %s %s %s %d %s %d %d\n", o.ended.Sub(r.began).Seconds(), o.ended.Sub(o.began).Seconds(),
		o.client, o.target.node.Name, o.kind, o.key, o.version, o.response.outcome, o.response.status, fault)
}

// span is from one moment to another.
type span struct{ from, to time.Time }

// longestGap is the longest time between two acknowledgements that touches a span. Acknowledgements of struck nodes count only
// when everyone says so.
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
