package cluster

import (
	"log/slog"
	"sync"
	"time"
)

// waitReason holds the reason why a node is not a working member yet. It is for the log and the readiness check.
type waitReason struct {
	logger *slog.Logger

	mu       sync.Mutex
	current  error
	logged   string // the reason in the last log line
	loggedAt time.Time
}

// minReasonInterval limits the log's growth if the text of a reason keeps changing, for example by a port number.
const minReasonInterval = time.Second

// set replaces the reason, which may be nil, and logs it with the given message if it is new.
func (w *waitReason) set(reason error, message string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.current = reason
	switch {
	case reason == nil:
		w.logged = ""
	case reason.Error() != w.logged && time.Since(w.loggedAt) >= minReasonInterval:
		w.logged, w.loggedAt = reason.Error(), time.Now()
		w.logger.Info(message, "reason", reason)
	}
}

func (w *waitReason) get() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.current
}
