package oidc

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	refusalFlushInterval = 5 * time.Second // between two writings
	maxUnmergedRefusals  = 20              // refusals of one log that get their own row, between two writes
	maxBufferedRefusals  = 5000            // rows that wait to be written on this node
)

// refusalBuffer collects refused sign-ins for the organizations' sign-in logs, so that an anonymous request neither causes a write
// nor waits for one. Over the limits, similar refusals are counted in one row, so that every reason still appears. What it
// holds is lost when the process ends; the log lines are not.
type refusalBuffer struct {
	mu   sync.Mutex
	logs map[logKey]*refusalLog // guarded by mu
	rows int                    // of all logs, and of what is unsent; guarded by mu

	writing sync.Mutex        // held while commands are written, so that one does it at a time
	unsent  []command.Command // guarded by writing
}

// logKey names a log: of an organization, or of whichever organization has the connection.
type logKey struct {
	organization directory.OrganizationID
	connection   directory.ConnectionID
}

// refusalLog holds the pending rows of one log.
type refusalLog struct {
	rows  []directory.SignIn
	first map[mergeKey]int // where the first row of each likeness is
}

// mergeKey is what refusals must have in common to be counted in one row.
type mergeKey struct {
	method directory.SignInMethod
	reason string
	user   directory.ResourceID
	email  string
}

func newRefusalBuffer() *refusalBuffer { return &refusalBuffer{logs: make(map[logKey]*refusalLog)} }

// The outcomes of a refusal, as the metric names them.
const (
	recordWritten = "written"
	recordFolded  = "folded"
	recordDropped = "dropped"
)

// add buffers a refusal, and returns its outcome: "" while it waits.
func (r *refusalBuffer) add(key logKey, row directory.SignIn) (outcome string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	log, known := r.logs[key]
	if !known {
		log = &refusalLog{first: make(map[mergeKey]int)}
	}
	mk := mergeKey{row.Method, row.Reason, row.User, row.Email}
	if row.Method == directory.SignInProvider {
		mk.email = "" // anybody may name any
	}
	first, seen := log.first[mk]
	switch {
	case seen && len(log.rows) >= maxUnmergedRefusals:
		log.rows[first].More++
		return recordFolded
	case r.rows >= maxBufferedRefusals || len(log.rows) >= directory.MaxRefusalBatch:
		return recordDropped
	case !seen:
		log.first[mk] = len(log.rows)
	}
	log.rows = append(log.rows, row)
	r.logs[key] = log
	r.rows++
	return ""
}

// drain returns what was gathered. Its rows count until they are settled.
func (r *refusalBuffer) drain() map[logKey]*refusalLog {
	r.mu.Lock()
	defer r.mu.Unlock()
	logs := r.logs
	r.logs = make(map[logKey]*refusalLog)
	return logs
}

// release frees the space of rows that were written or dropped.
func (r *refusalBuffer) release(rows int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rows -= rows
}

// Record adds a refused sign-in to an organization's log within a few seconds. The row has the fields of directory.SignIn for a
// refusal; its time is set to now.
func (s *Service) Record(organization directory.OrganizationID, row directory.SignIn) {
	s.bufferRefusal(logKey{organization: organization}, row)
}

func (s *Service) bufferRefusal(key logKey, row directory.SignIn) {
	row.At = s.now()
	if outcome := s.refusals.add(key, row); outcome != "" {
		s.deps.Metrics.recorded.WithLabelValues(outcome).Inc()
	}
}

// recordRefusal adds a refusal to the sign-in log of its organization. If no transaction says which connection was used, the
// connection named in the request counts, provided that it exists; otherwise the refusal appears in logs and metrics only.
func (s *Service) recordRefusal(ctx context.Context, refusal *Refusal, requested directory.ConnectionID, row directory.SignIn) {
	row.Reason, row.Reference, row.User = string(refusal.Reason), refusal.Reference, refusal.logUser
	row.Connection, row.Measures = cmp.Or(refusal.logConnection, requested), refusal.diagnostics()
	if row.Email = cmp.Or(directory.Fold(refusal.logEmail), row.Email); !strings.Contains(row.Email, "@") {
		row.Email = "" // not an address: it may be a password that was typed into the wrong field
	}
	key := logKey{connection: row.Connection}
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err == nil {
		if connection, known := view.Connection(row.Connection); known { // it may be gone when the row is written
			key = logKey{organization: connection.Organization}
		}
	}
	if refusal.logConnection == "" && key.organization == "" {
		return
	}
	s.bufferRefusal(key, row)
}

// flushRefusals writes the buffered rows every five seconds, in one command for each organization. It waits while this node is cut off.
// A command that fails is retried with the same request id before any newer one, because it may have been applied.
func (s *Service) flushRefusals(ctx context.Context) {
	s.refusals.writing.Lock()
	defer s.refusals.writing.Unlock()
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil || !s.sendRefusalCommands(ctx) {
		return
	}
	batches := make(map[directory.OrganizationID][]directory.SignIn)
	for key, log := range s.refusals.drain() {
		if connection, ok := view.Connection(key.connection); ok {
			key.organization = connection.Organization
		}
		batches[key.organization] = append(batches[key.organization], log.rows...)
	}
	for organization, rows := range batches {
		s.queueRefusalCommands(view, organization, rows)
	}
	s.sendRefusalCommands(ctx)
}

// queueRefusalCommands builds the commands for the refusals of one organization. There are none for a deleted connection, or if the ledger's
// level does not support them yet.
func (s *Service) queueRefusalCommands(view *state.View, organization directory.OrganizationID, rows []directory.SignIn) {
	if _, known := view.Organization(organization); !known || view.Level() < command.SecondLevel {
		s.releaseRefusals(rows, recordDropped)
		return
	}
	for i := range rows {
		if view.Level() < command.ThirdLevel {
			rows[i].Measures = ""
		}
		if rows[i].Method == directory.SignInProvider && view.Level() < command.SixthLevel {
			rows[i].Email = ""
		}
	}
	slices.SortStableFunc(rows, func(a, b directory.SignIn) int { return cmp.Compare(a.At, b.At) })
	for batch := range slices.Chunk(rows, directory.MaxRefusalBatch) {
		s.refusals.unsent = append(s.refusals.unsent, command.Command{
			RequestID: seal.NewRequestID(), Organization: organization, Actor: serviceActor, Payload: &command.RecordRefusals{Rows: batch},
		})
	}
}

// sendRefusalCommands writes the commands in order and reports whether all are gone.
func (s *Service) sendRefusalCommands(ctx context.Context) bool {
	for len(s.refusals.unsent) > 0 {
		c := s.refusals.unsent[0]
		outcome := recordWritten
		if _, err := propose(ctx, s.deps.Proposer, c); err != nil {
			attributes := []any{slog.String("organization", string(c.Organization)), slog.Any("error", err)}
			if kind := directory.KindOf(err); kind == directory.KindUnavailable || kind == directory.KindExpired {
				s.deps.Logger.WarnContext(ctx, "refused sign-ins wait to be written down", attributes...)
				return false
			}
			s.deps.Logger.WarnContext(ctx, "refused sign-ins were not written down", attributes...)
			outcome = recordDropped
		}
		s.refusals.unsent = s.refusals.unsent[1:]
		s.releaseRefusals(c.Payload.(*command.RecordRefusals).Rows, outcome)
	}
	return true
}

func (s *Service) releaseRefusals(rows []directory.SignIn, outcome string) {
	s.refusals.release(len(rows))
	s.deps.Metrics.recorded.WithLabelValues(outcome).Add(float64(len(rows)))
}
