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

// Limits and timing of a Recorder.
const (
	maxFailures       = 2000     // maximum number of buffered rows
	flushThreshold    = 200      // number of buffered rows that triggers an early flush
	maxBatchBytes     = 96 << 10 // approximate maximum size of a command; a command must fit in a log entry
	failuresPerSecond = 20       // limit per organization on each node; excess rows are counted but not stored
	maxUsedTokens     = 20_000   // maximum number of tokens tracked at a time

	recorderTick  = time.Second
	ticksPerCycle = 60
	// flushTimeout is the timeout for each flush in Run. It is safe for a flush to time out during a leader election,
	// because unsent commands are retried a second later.
	flushTimeout = 500 * time.Millisecond
)

// recorderActor is the actor name on the commands that the Recorder proposes.
const recorderActor = "scim"

// Recorder writes token usage and rejected SCIM requests to the ledger. The data is buffered, so requests cause no
// extra writes, and an identity provider that keeps failing cannot flood the log. Buffered data is lost when the
// process exits.
//
// All methods are safe for concurrent use. Every method except Run can be called on a nil Recorder.
type Recorder struct {
	proposer command.Proposer
	now      func() time.Time
	metrics  recorderMetrics
	flushNow chan struct{} // asks Run to flush early; capacity 1

	mu            sync.Mutex // guards the fields below; never held during a flush
	uses          map[directory.TokenID]*tokenUse
	newUses       int // number of newly active tokens that have not been reported yet
	rejections    map[rejectionKey]*bufferedRejection
	throttlings   map[directory.OrganizationID]*bufferedThrottling
	failures      map[directory.OrganizationID]*rowBuffer
	buffered      int             // buffered rows across all organizations
	loggedIgnored map[string]bool // deduplicates rows about ignored attributes within a one-minute cycle

	flushMu sync.Mutex // serializes flushes and guards unsent
	unsent  []command.Command
}

// tokenUse is the most recent use of a token. Token usage is normally written to the ledger at the end of each
// one-minute cycle. The use of a previously idle token may be written early, for example if many tokens become active
// at once. In that case, further uses are not written until the end of the next cycle.
type tokenUse struct {
	command.TokenUse
	isNew         bool // the token became active and has not been reported yet
	dirty         bool // used since it was last reported
	reportedEarly bool // reported early in this cycle
}

// rowBuffer holds an organization's buffered rows and the state of its per-second limit.
type rowBuffer struct {
	rows           []directory.SyncRow
	second         int64 // current one-second window, as Unix time
	count          int   // rows accepted in that window
	lastSuppressed directory.SyncRow
	suppressed     int // number of rows over the limit
}

// NewRecorder returns a Recorder. reg may be nil. Nothing is written until Run or Flush is called.
func NewRecorder(proposer command.Proposer, now func() time.Time, reg prometheus.Registerer) *Recorder {
	return &Recorder{
		proposer: proposer, now: now, metrics: newRecorderMetrics(reg), flushNow: make(chan struct{}, 1),
		uses:          make(map[directory.TokenID]*tokenUse),
		rejections:    make(map[rejectionKey]*bufferedRejection),
		throttlings:   make(map[directory.OrganizationID]*bufferedThrottling),
		failures:      make(map[directory.OrganizationID]*rowBuffer),
		loggedIgnored: make(map[string]bool),
	}
}

// RecordTokenUse records when an organization's token was used, and from which IP address. It never blocks.
func (r *Recorder) RecordTokenUse(org directory.OrganizationID, token directory.TokenID, at directory.Time, ip string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	use, ok := r.uses[token]
	if !ok {
		if len(r.uses) >= maxUsedTokens {
			r.metrics.recordDropped(labelUse, 1)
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

// ExpediteTokenUse asks Run to report a token's use before the end of the cycle: at once the first time in a cycle, and
// otherwise within a second. It never blocks.
func (r *Recorder) ExpediteTokenUse(token directory.TokenID) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if use, ok := r.uses[token]; ok {
		if r.expedite(use); !use.reportedEarly {
			r.requestFlush()
		}
	}
}

// expedite makes a use due with the next flush.
func (r *Recorder) expedite(use *tokenUse) { use.isNew, r.newUses = true, command.MaxTokenUses }

// Add buffers a row for the organization's sync log. It never blocks. If the row has no timestamp, the current time is
// used. Rows that exceed the limits are counted but not stored.
//
// A row describes either a failed request or the parts of a request that the server ignored. Rows of the second kind
// are deduplicated within each one-minute cycle, because an identity provider may send the same unknown attributes for
// every user.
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
	if !row.Failed() && r.markIgnoredNamesAsLogged(org, row.Ignored) {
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
	if row.IsFailedDeactivation() { // use a higher limit, so that other failures cannot crowd out failed deactivations
		limit *= 2
	}
	switch {
	case f.count >= limit:
		f.lastSuppressed, f.suppressed = row, f.suppressed+1
	case r.buffered >= maxFailures:
		r.metrics.recordDropped(labelFailure, 1)
	default:
		f.rows, f.count = append(f.rows, row), f.count+1
		if r.buffered++; r.buffered >= flushThreshold {
			r.requestFlush()
		}
	}
}

// markIgnoredNamesAsLogged records that a set of ignored attribute names has been logged for the organization. It reports
// whether the set was already logged in this cycle.
func (r *Recorder) markIgnoredNamesAsLogged(org directory.OrganizationID, names []string) bool {
	key := string(org) + "\n" + strings.Join(names, "\n")
	logged := r.loggedIgnored[key]
	if len(r.loggedIgnored) < maxFailures {
		r.loggedIgnored[key] = true
	}
	return logged
}

// requestFlush asks Run to flush before the next tick.
func (r *Recorder) requestFlush() {
	select {
	case r.flushNow <- struct{}{}:
	default:
	}
}

// Run flushes the buffers until ctx is done. Rows are flushed every second, and token usage every minute. A flush
// happens sooner if a lot of data is buffered. Call Flush afterward to write the remaining data.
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

// Flush writes the buffered rows and any token usage that is due. Like any write, it waits up to a few seconds for a
// leader, or until ctx is done.
func (r *Recorder) Flush(ctx context.Context) {
	if r != nil {
		r.flush(ctx, true)
	}
}

// flush sends the data that is due. If endOfCycle is true, it also sends token usage.
//
// Commands that failed earlier are retried first, with their original request IDs. This prevents duplicate rows for as
// long as the ledger remembers those IDs.
func (r *Recorder) flush(ctx context.Context, endOfCycle bool) {
	r.flushMu.Lock()
	defer r.flushMu.Unlock()
	if !r.sendPending(ctx) {
		return
	}
	r.enqueueDueCommands(endOfCycle)
	r.sendPending(ctx)
}

// sendPending proposes the unsent commands in order, and reports whether all of them were sent.
func (r *Recorder) sendPending(ctx context.Context) bool {
	for len(r.unsent) > 0 {
		c := r.unsent[0]
		_, err := r.proposer.Propose(ctx, c)
		kind := directory.KindOf(err)
		if kind == directory.KindUnavailable || kind == directory.KindExpired || ctx.Err() != nil && err != nil {
			r.metrics.recordFlush(c, "failed")
			return false
		}
		outcome := "ok"
		if err != nil { // for example, the organization was deleted
			outcome = "refused"
		}
		r.metrics.recordFlush(c, outcome)
		r.unsent = r.unsent[1:]
		r.releaseRows(c)
	}
	r.unsent = nil
	return true
}

// releaseRows decreases the count of buffered rows after a command has been sent.
func (r *Recorder) releaseRows(c command.Command) {
	rows, ok := c.Payload.(*command.AppendSyncLog)
	if !ok {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.buffered -= len(rows.Rows)
}

// enqueueDueCommands creates commands for the data that is due, and appends them to r.unsent.
func (r *Recorder) enqueueDueCommands(endOfCycle bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.enqueueRows()
	r.enqueueRejections(endOfCycle)
	r.enqueueThrottlings(endOfCycle)
	if endOfCycle {
		clear(r.loggedIgnored)
	}
	if endOfCycle || r.newUses >= command.MaxTokenUses {
		r.enqueueTokenUses(endOfCycle)
	}
}

func (r *Recorder) enqueueRows() {
	second := r.now().Unix()
	for org, f := range r.failures {
		r.addSuppressedCountToLastRow(f, second)
		for rows := f.rows; len(rows) > 0; {
			n := countRowsThatFit(rows)
			r.enqueue(org, &command.AppendSyncLog{Rows: rows[:n:n]})
			rows = rows[n:]
		}
		f.rows = nil
		if f.second != second && f.suppressed == 0 {
			delete(r.failures, org)
		}
	}
}

// addSuppressedCountToLastRow appends the number of suppressed (over-limit) rows to the detail text of the last
// buffered row. If the buffer is empty, it does nothing until the next one-second window. It then buffers the last
// suppressed row and appends the count to that row.
func (r *Recorder) addSuppressedCountToLastRow(f *rowBuffer, second int64) {
	if f.suppressed == 0 {
		return
	}
	if len(f.rows) == 0 {
		if f.second == second {
			return
		}
		f.rows = append(f.rows, f.lastSuppressed)
		f.second = second
		f.count = 1
		f.suppressed = f.suppressed - 1
		r.buffered++
	}
	if f.suppressed > 0 {
		last := &f.rows[len(f.rows)-1]
		last.Detail = appendSuppressedCount(last.Detail, f.suppressed)
	}
	f.lastSuppressed, f.suppressed = directory.SyncRow{}, 0
}

// appendSuppressedCount appends a count to a row's detail text. It truncates the text if the result would exceed
// maxDetail.
func appendSuppressedCount(detail string, n int) string {
	suffix := fmt.Sprintf(" (and %d more like it)", n)
	if limit := maxDetail - len(suffix); len(detail) > limit {
		detail = strings.ToValidUTF8(detail[:limit], "")
	}
	return detail + suffix
}

// maxDetail is the maximum length of a row's detail in the ledger, in bytes.
const maxDetail = 500

// countRowsThatFit returns how many rows from the start of the slice fit in one command.
func countRowsThatFit(rows []directory.SyncRow) int {
	size := 0
	for i := range rows {
		size += rows[i].TextSize() + len(rows[i].Detail)
		if i > 0 && size > maxBatchBytes || i == directory.MaxSyncBatch {
			return i
		}
	}
	return len(rows)
}

func (r *Recorder) enqueueTokenUses(endOfCycle bool) {
	var uses []command.TokenUse
	for id, use := range r.uses {
		due := use.dirty && (endOfCycle && !use.reportedEarly || use.isNew)
		switch {
		case due:
			uses = append(uses, use.TokenUse)
			use.dirty = false
			use.isNew = false
			use.reportedEarly = !endOfCycle
		case endOfCycle && !use.dirty && !use.reportedEarly:
			delete(r.uses, id) // the token was idle for a whole cycle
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

// Values of the "what" metric label.
const (
	labelUse     = "use"
	labelFailure = "failure"
)

type recorderMetrics struct {
	dropped  *prometheus.CounterVec
	flushes  *prometheus.CounterVec
	rejected *prometheus.CounterVec
}

func newRecorderMetrics(reg prometheus.Registerer) recorderMetrics {
	m := recorderMetrics{
		dropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_recorder_dropped_total",
			Help: "Number of sync log records dropped because the buffer was full, by record type (\"use\" for token usage, or \"failure\").",
		}, []string{"what"}),
		flushes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_recorder_flushes_total",
			Help: "Number of ledger writes that record token usage or failures, by record type (use or failure) and outcome (ok, refused or failed). Failed writes are retried.",
		}, []string{"what", "outcome"}),
		rejected: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_rejected_credentials_total",
			Help: "Number of SCIM and OAuth token requests whose credential was rejected, by credential (retired or unknown).",
		}, []string{"credential"}),
	}
	for _, credential := range []string{labelRetired, labelUnknown} {
		m.rejected.WithLabelValues(credential)
	}
	for _, what := range []string{labelUse, labelFailure} { // start at 0, so that alerts see the first increase
		m.recordDropped(what, 0)
	}
	if reg != nil {
		reg.MustRegister(m.dropped, m.flushes, m.rejected)
	}
	return m
}

func (m recorderMetrics) recordDropped(what string, n int) {
	m.dropped.WithLabelValues(what).Add(float64(n))
}

func (m recorderMetrics) recordFlush(c command.Command, outcome string) {
	what := labelFailure
	if c.Payload.Kind() == command.KindTouchTokens {
		what = labelUse
	}
	m.flushes.WithLabelValues(what, outcome).Inc()
}
