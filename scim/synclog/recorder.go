package synclog

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Bounds of a Recorder.
const (
	maxFailures       = 2000     // rows that wait
	flushThreshold    = 200      // rows that are not kept waiting for the next tick
	maxBatchBytes     = 96 << 10 // of one command's rows, about; an entry of the log has room for one such command
	failuresPerSecond = 20       // rows of one organization on one node; the rest is counted
	maxUsedTokens     = 20_000   // tokens whose use is remembered at a time

	recorderTick  = time.Second
	ticksPerCycle = 60
	// flushTimeout bounds a flush of Run. What it does not get through is sent again in a second, so it need not outlast an election.
	flushTimeout = 500 * time.Millisecond
)

// recorderActor is who wrote what no actor did.
const recorderActor = "scim"

// Recorder writes to the ledger what an identity provider's own writes do not include: when its tokens were used, and which
// requests were refused. It collects these first, so that a request does not cause an extra write, and a provider that fails in
// a loop does not fill the log. What it holds is lost when the process ends. All methods are safe for concurrent use, and on a
// nil Recorder.
type Recorder struct {
	proposer command.Proposer
	now      func() time.Time
	metrics  recorderMetrics
	flushNow chan struct{} // has room for one: there is enough to flush early

	mu            sync.Mutex // guards what follows; never held across a flush
	uses          map[directory.TokenID]*tokenUse
	newUses       int // uses of tokens that were not reported lately
	failures      map[directory.OrganizationID]*rowBuffer
	buffered      int             // rows of all organizations
	loggedLeftOut map[string]bool // what was passed over in this cycle and has its row

	flushMu sync.Mutex // guards what follows; held across a flush, so there is one at a time
	unsent  []command.Command
}

// tokenUse is the last use of a token. A token is reported at the end of each cycle in which it was used. A token that was
// idle before may be reported early, where many come at once; then it is held until the cycle after that.
type tokenUse struct {
	command.TokenUse
	isNew         bool // not reported in the last cycle
	dirty         bool // used since it was reported
	reportedEarly bool // reported early in this cycle
}

// rowBuffer are the rows of one organization that wait, and its share of this second.
type rowBuffer struct {
	rows           []directory.SyncRow
	second         int64 // unix
	count          int   // rows of that second
	lastSuppressed directory.SyncRow
	suppressed     int // rows over the share, the last of which is over
}

// NewRecorder makes a Recorder; reg may be nil. Nothing is written before Run or Flush.
func NewRecorder(proposer command.Proposer, now func() time.Time, reg prometheus.Registerer) *Recorder {
	return &Recorder{
		proposer: proposer, now: now, metrics: newRecorderMetrics(reg), flushNow: make(chan struct{}, 1),
		uses:          make(map[directory.TokenID]*tokenUse),
		failures:      make(map[directory.OrganizationID]*rowBuffer),
		loggedLeftOut: make(map[string]bool),
	}
}

// RecordUse notes that a token of the organization was used at a time from an address. It never blocks.
func (r *Recorder) RecordUse(org directory.OrganizationID, token directory.TokenID, at directory.Time, ip string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	use, ok := r.uses[token]
	if !ok {
		if len(r.uses) >= maxUsedTokens {
			r.metrics.countDropped(labelUse, 1)
			return
		}
		use = &tokenUse{TokenUse: command.TokenUse{Organization: org, ID: token}, isNew: true}
		r.uses[token] = use
		if r.newUses++; r.newUses >= command.MaxTokenUses {
			r.requestFlush()
		}
	}
	if at > use.At {
		use.At, use.IP, use.dirty = at, ip, true
	}
}

// FlushNewUses has the uses of tokens that were idle written now, and not within a minute. It never blocks.
func (r *Recorder) FlushNewUses() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.newUses > 0 {
		r.newUses = command.MaxTokenUses
		r.requestFlush()
	}
}

// Add puts a row into the organization's sync log, of a failure or of what was passed over. The latter has one row a cycle,
// since a provider may send the same for everybody. A row without a time gets the present one. Add never blocks: over the
// bounds, rows are only counted.
func (r *Recorder) Add(org directory.OrganizationID, row directory.SyncRow) {
	if r == nil {
		return
	}
	now := r.now()
	if row.At == 0 {
		row.At = directory.Time(now.UnixMicro())
	}
	row = row.Truncate()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !row.Failed() && r.markLeftOut(org, row.LeftOut) {
		return
	}
	f, ok := r.failures[org]
	if !ok {
		f = new(rowBuffer)
		r.failures[org] = f
	}
	if second := now.Unix(); f.second != second {
		f.second, f.count = second, 0
	}
	limit := failuresPerSecond
	if row.FailedDeactivation() { // Other failures must not crowd these out.
		limit *= 2
	}
	switch {
	case f.count >= limit:
		f.lastSuppressed, f.suppressed = row, f.suppressed+1
	case r.buffered >= maxFailures:
		r.metrics.countDropped(labelFailure, 1)
	default:
		f.rows, f.count = append(f.rows, row), f.count+1
		if r.buffered++; r.buffered >= flushThreshold {
			r.requestFlush()
		}
	}
}

// markLeftOut reports whether a row of this cycle says already that these names were left out.
func (r *Recorder) markLeftOut(org directory.OrganizationID, names []string) bool {
	key := string(org) + "\n" + strings.Join(names, "\n")
	logged := r.loggedLeftOut[key]
	if len(r.loggedLeftOut) < maxFailures {
		r.loggedLeftOut[key] = true
	}
	return logged
}

// requestFlush asks Run for a flush before its time.
func (r *Recorder) requestFlush() {
	select {
	case r.flushNow <- struct{}{}:
	default:
	}
}

// Run flushes failures every second and uses every minute, or sooner when many wait, until ctx ends. What came since then is for
// the last Flush.
func (r *Recorder) Run(ctx context.Context) {
	flush := func(endOfCycle bool) {
		ctx, cancel := context.WithTimeout(ctx, flushTimeout)
		defer cancel()
		r.flush(ctx, endOfCycle)
	}
	ticker := time.NewTicker(recorderTick)
	defer ticker.Stop()
	for ticks := 1; ; {
		select {
		case <-ctx.Done():
			return
		case <-r.flushNow:
			flush(false)
		case <-ticker.C:
			flush(ticks%ticksPerCycle == 0)
			ticks++
		}
	}
}

// Flush writes what waits as at the end of a cycle. Like every write it waits for a leader, for some seconds and no longer than ctx.
func (r *Recorder) Flush(ctx context.Context) {
	if r != nil {
		r.flush(ctx, true)
	}
}

// flush sends what is due; at the end of a cycle that is every use. What the ledger cannot take now is sent again under the
// same request id before anything newer, so that no row is written twice while the ledger remembers it.
func (r *Recorder) flush(ctx context.Context, endOfCycle bool) {
	r.flushMu.Lock()
	defer r.flushMu.Unlock()
	if !r.send(ctx) {
		return
	}
	r.enqueueDue(endOfCycle)
	r.send(ctx)
}

// send proposes the commands in order and reports whether all are gone.
func (r *Recorder) send(ctx context.Context) bool {
	for len(r.unsent) > 0 {
		c := r.unsent[0]
		_, err := r.proposer.Propose(ctx, c)
		kind := directory.KindOf(err)
		if kind == directory.KindUnavailable || kind == directory.KindExpired || ctx.Err() != nil && err != nil {
			r.metrics.countFlush(c, "failed")
			return false
		}
		outcome := "ok"
		if err != nil { // the organization is gone, say
			outcome = "refused"
		}
		r.metrics.countFlush(c, outcome)
		r.unsent = r.unsent[1:]
		r.releaseRows(c)
	}
	r.unsent = nil
	return true
}

// releaseRows frees the space of the rows in a command that was sent.
func (r *Recorder) releaseRows(c command.Command) {
	rows, ok := c.Payload.(*command.AppendSyncLog)
	if !ok {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.buffered -= len(rows.Rows)
}

// enqueueDue makes commands of what is due.
func (r *Recorder) enqueueDue(endOfCycle bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.enqueueRows()
	if endOfCycle {
		clear(r.loggedLeftOut)
	}
	if endOfCycle || r.newUses >= command.MaxTokenUses {
		r.enqueueUses(endOfCycle)
	}
}

func (r *Recorder) enqueueRows() {
	second := r.now().Unix()
	for org, f := range r.failures {
		r.summarizeSuppressed(f, second)
		for rows := f.rows; len(rows) > 0; {
			n := batchLen(rows)
			r.enqueue(org, &command.AppendSyncLog{Rows: rows[:n:n]})
			rows = rows[n:]
		}
		f.rows = nil
		if f.second != second && f.suppressed == 0 {
			delete(r.failures, org)
		}
	}
}

// summarizeSuppressed says in the last row how many more there were. Where that row is gone already, the last of those that were over
// gets its place in the next second.
func (r *Recorder) summarizeSuppressed(f *rowBuffer, second int64) {
	if f.suppressed == 0 {
		return
	}
	if len(f.rows) == 0 {
		if f.second == second {
			return
		}
		f.rows, f.second, f.count, f.suppressed = append(f.rows, f.lastSuppressed), second, 1, f.suppressed-1
		r.buffered++
	}
	if f.suppressed > 0 {
		last := &f.rows[len(f.rows)-1]
		last.Detail = appendSuppressedCount(last.Detail, f.suppressed)
	}
	f.lastSuppressed, f.suppressed = directory.SyncRow{}, 0
}

// appendSuppressedCount appends a count to a detail; the detail gives way.
func appendSuppressedCount(detail string, n int) string {
	suffix := fmt.Sprintf(" (and %d more like it)", n)
	if limit := maxDetail - len(suffix); len(detail) > limit {
		detail = strings.ToValidUTF8(detail[:limit], "")
	}
	return detail + suffix
}

// maxDetail is what the ledger keeps of a row's detail, in bytes.
const maxDetail = 500

// batchLen counts the first rows that fit into a command.
func batchLen(rows []directory.SyncRow) int {
	size := 0
	for i := range rows {
		size += rows[i].TextSize() + len(rows[i].Detail)
		if i > 0 && size > maxBatchBytes || i == directory.MaxSyncBatch {
			return i
		}
	}
	return len(rows)
}

func (r *Recorder) enqueueUses(endOfCycle bool) {
	var uses []command.TokenUse
	for id, use := range r.uses {
		due := use.dirty && (endOfCycle && !use.reportedEarly || use.isNew)
		switch {
		case due:
			uses = append(uses, use.TokenUse)
			use.dirty, use.isNew, use.reportedEarly = false, false, !endOfCycle
		case endOfCycle && !use.dirty && !use.reportedEarly:
			delete(r.uses, id) // idle for a cycle
		case endOfCycle:
			use.reportedEarly = false
		}
	}
	r.newUses = 0
	for len(uses) > 0 {
		n := min(len(uses), command.MaxTokenUses)
		r.enqueue("", &command.TouchTokens{Uses: uses[:n:n]})
		uses = uses[n:]
	}
}

func (r *Recorder) enqueue(org directory.OrganizationID, p command.Payload) {
	r.unsent = append(r.unsent, command.Command{
		RequestID: command.RequestID(seal.NewRequestID()), Organization: org, Actor: recorderActor, Payload: p,
	})
}

// What is recorded, as labels.
const (
	labelUse     = "use"
	labelFailure = "failure"
)

type recorderMetrics struct {
	dropped *prometheus.CounterVec
	flushes *prometheus.CounterVec
}

func newRecorderMetrics(reg prometheus.Registerer) recorderMetrics {
	m := recorderMetrics{
		dropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_recorder_dropped_total",
			Help: "Token uses and failures that were not recorded because too many waited, by what (use, failure).",
		}, []string{"what"}),
		flushes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_recorder_flushes_total",
			Help: "Commands that record token uses and failures, by what (use, failure) and outcome (ok, refused, failed: sent again).",
		}, []string{"what", "outcome"}),
	}
	for _, what := range []string{labelUse, labelFailure} { // so that an alert sees the first one too
		m.countDropped(what, 0)
	}
	if reg != nil {
		reg.MustRegister(m.dropped, m.flushes)
	}
	return m
}

func (m recorderMetrics) countDropped(what string, n int) {
	m.dropped.WithLabelValues(what).Add(float64(n))
}

func (m recorderMetrics) countFlush(c command.Command, outcome string) {
	what := labelUse
	if c.Payload.Kind() == command.KindAppendSyncLog {
		what = labelFailure
	}
	m.flushes.WithLabelValues(what, outcome).Inc()
}
