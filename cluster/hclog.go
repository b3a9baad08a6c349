package cluster

import (
	"context"
	"log/slog"

	"github.com/hashicorp/go-hclog"
)

// raftLogger is the raft library's logger on top of slog. Only its errors are for operators: of every change of state, and of
// peers that do not answer, leadership.go and lives.go tell once and in our words.
type raftLogger struct {
	hclog.Logger // answers the questions that nobody asks
	logger       *slog.Logger
}

func newRaftLogger(logger *slog.Logger) hclog.Logger {
	return raftLogger{Logger: hclog.NewNullLogger(), logger: logger.With("library", "raft")}
}

var hclogLevels = map[hclog.Level]slog.Level{
	hclog.Trace: slog.LevelDebug - 4,
	hclog.Debug: slog.LevelDebug,
	hclog.Info:  slog.LevelDebug,
	hclog.Warn:  slog.LevelDebug,
	hclog.Error: slog.LevelWarn,
}

// peerErrorMessages are the errors that the library repeats for as long as a peer, or this node, is gone or cut off.
var peerErrorMessages = map[string]bool{
	"failed to accept connection":               true,
	"failed to appendEntries to":                true,
	"failed to heartbeat to":                    true,
	"failed to make requestVote RPC":            true,
	"failed to decode incoming command":         true,
	"failed to flush response":                  true,
	"peer has newer term, stopping replication": true,
}

func (l raftLogger) Log(level hclog.Level, msg string, args ...any) {
	slogLevel := hclogLevels[level]
	if peerErrorMessages[msg] {
		slogLevel = slog.LevelDebug
	}
	l.logger.Log(context.Background(), slogLevel, msg, args...)
}

func (l raftLogger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l raftLogger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l raftLogger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l raftLogger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l raftLogger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l raftLogger) With(args ...any) hclog.Logger {
	return raftLogger{Logger: l.Logger, logger: l.logger.With(args...)}
}
func (l raftLogger) Named(string) hclog.Logger      { return l }
func (l raftLogger) ResetNamed(string) hclog.Logger { return l }
