package peer

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"domicile/fsm/levels"
)

// ProtocolRaft carries Raft's RPCs. Its name ends in the highest level that the release supports.
var ProtocolRaft = raftProtocolOf(levels.Max)

// protocolRaftRefused is the name under which the releases up to v0.42 serve Raft. Later releases
// offer it last. Two nodes that must not run side by side thus complete their handshake, and can
// say whom they refuse.
const protocolRaftRefused = "domicile-raft/1"

// raftProtocols lists the names that a node offers for Raft, in order of preference.
var raftProtocols = slices.Compact([]string{ProtocolRaft, raftProtocolOf(levels.Previous), protocolRaftRefused})

func raftProtocolOf(level uint64) string { return fmt.Sprint("domicile-raft/", level) }

// ErrOldRelease is the cause of a refusal to work with a peer.
var ErrOldRelease = errors.New("only v0.43 can run beside this release. Stop all nodes of the older release, upgrade them, and start them")

// checkRelease returns an error if a Raft connection must not be used because of its peer's release.
func (l *Link) checkRelease(conn *tls.Conn, other Address) error {
	if conn.ConnectionState().NegotiatedProtocol != protocolRaftRefused {
		return nil
	}
	err := fmt.Errorf("%s runs another release, but %w", NodeName(other.ID), ErrOldRelease)
	l.oldRelease.Store(&dialFailure{err: err, at: time.Now()})
	if l.warnings.allow(err.Error()) {
		l.config.Logger.Error("refused a peer that runs an old release", "error", err)
	}
	return err
}

// ReleaseError returns why a peer was refused for its release, if that happened within the given time. It never blocks.
func (l *Link) ReleaseError(within time.Duration) error {
	if refusal := l.oldRelease.Load(); refusal != nil && time.Since(refusal.at) < within {
		return refusal.err
	}
	return nil
}
