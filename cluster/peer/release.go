package peer

import (
	"context"
	"crypto/tls"
	"errors"
	"time"
)

// protocolRaftUpToV0_42 is the name under which all releases up to v0.42 serve Raft. Only a call can tell them apart.
const protocolRaftUpToV0_42 = "domicile-raft/1"

// ErrOldRelease is the cause of a refusal to work with a peer.
var ErrOldRelease = errors.New("only v0.42 can run beside this release. Stop all nodes of the older release, upgrade them, and start them")

// checkRelease returns an error if a Raft connection must not be used, because its peer may be older than the previous release.
func (l *Link) checkRelease(ctx context.Context, conn *tls.Conn, other Address) error {
	if conn.ConnectionState().NegotiatedProtocol != protocolRaftUpToV0_42 {
		return nil
	}
	if l.config.CheckRelease == nil {
		return errors.ErrUnsupported
	}
	err := l.config.CheckRelease(ctx, other)
	if errors.Is(err, ErrOldRelease) {
		l.oldRelease.Store(&dialFailure{err: err, at: time.Now()})
		if l.warnings.allow(err.Error()) {
			l.config.Logger.Error("refused a peer that runs an old release", "error", err)
		}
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
