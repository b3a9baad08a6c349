package cluster

import (
	"context"
	"log/slog"

	"github.com/hashicorp/go-hclog"
)

// raftLogger adapts slog to the Raft library's logger interface. All library messages except errors are logged at debug
// level, because leadership.go and liveness.go already log state changes and unreachable peers.
type raftLogger struct {
	hclog.Logger // provides the methods that are not overridden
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

// peerErrorMessages are the errors that the library logs repeatedly while a peer or this node is down or partitioned.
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
