package cluster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/wire"
)

// progressReport is the status that a node reports about itself.
type progressReport struct {
	directory.Health

	last       uint64 // index of the last log entry
	level      uint64 // highest supported level
	unwritable bool   // the disk is nearly full or stalled
	unready    bool   // the node should not receive requests

	clock       time.Time
	doubtsClock bool // the clock is far from the median of the voters'
	memoryFull  bool
}

// handleProgress serves callProgress. It reports this node's log position, supported level and health. If the request
// contains a seq, the handler waits briefly for that seq to be applied and then reports only the position.
func (s *peerSession) handleProgress(ctx context.Context, r *wire.Reader, w *wire.Writer) error {
	if r.Len() > 0 {
		ctx, cancel := context.WithTimeout(ctx, appliedWait)
		defer cancel()
		_ = s.node.fsm.WaitForSeq(ctx, r.Uint())
		w.Uint(s.node.raft.LastIndex())
		w.Uint(s.node.fsm.View().Seq())
		return r.Finish()
	}
	health := s.node.health()
	w.Uint(s.node.raft.LastIndex())
	w.Uint(health.Seq)
	w.Uint(levels.Max)
	w.Text(health.Version)
	w.Uint(uint64(health.Certificate.Unix()))
	w.Uint(health.DiskFree)
	w.Uint(health.DiskSize)
	w.Bool(s.node.storage.CheckHealth() != nil)
	w.Bool(health.DiskFull)
	w.Bool(s.node.CheckReady() != nil)
	w.Text(string(health.Divergence))
	w.Int(s.node.config.Now().UnixMicro())
	w.Bool(s.node.Clock().isDoubtful())
	w.Bool(s.node.room.isOwnFull.Load())
	return nil
}

// position is the response to a callProgress that contains a seq.
type position struct {
	last uint64 // index of the last log entry
	seq  uint64 // seq of the last applied command
}

// fetchPosition requests the position of another node, which first waits briefly for the given seq. The call ends early if stop
// is closed. Unlike fetchProgress, it does not make the node check its disk.
func fetchPosition(ctx context.Context, callers *peer.Client, member peer.Address, stop <-chan struct{}, seq uint64) (position, error) {
	var req wire.Writer
	req.Uint(seq)
	body, err := callers.Call(ctx, member, stop, callProgress, req.Bytes())
	if err != nil {
		return position{}, err
	}
	r, err := decodeResponse(body)
	if err != nil {
		return position{}, err
	}
	p := position{last: r.Uint(), seq: r.Uint()}
	return p, r.Err()
}

// fetchProgress requests the progress of another node. If that node is older than the previous release, the error wraps
// peer.ErrOldRelease, so that the node counts as down.
func fetchProgress(ctx context.Context, callers *peer.Client, member peer.Address) (progressReport, error) {
	r, err := callPeer(ctx, callers, member, callProgress)
	if err != nil {
		return progressReport{}, err
	}
	var p progressReport
	p.last, p.Seq, p.level, p.Version = r.Uint(), r.Uint(), r.Uint(), r.Text()
	if r.Err() == nil && p.level < levels.Previous {
		return progressReport{}, fmt.Errorf("%s runs %s, but %w", peer.NodeName(member.ID), cmp.Or(p.Version, "v0.2 or earlier"), peer.ErrOldRelease)
	}
	p.Certificate = time.Unix(int64(r.Uint()), 0).UTC()
	p.DiskFree, p.DiskSize, p.unwritable = r.Uint(), r.Uint(), r.Bool()
	p.DiskFull, p.unready, p.Divergence = r.Bool(), r.Bool(), directory.Divergence(r.Text())
	p.clock, p.doubtsClock, p.memoryFull = time.UnixMicro(r.Int()), r.Bool(), r.Bool()
	return p, r.Err() // Newer releases may send more fields.
}

// checkProgress fetches another node's progress. If that node has not caught up with this node's log, the returned
// string gives the reason. Otherwise the string is empty.
func (m *membership) checkProgress(ctx context.Context, server raft.Server) (p progressReport, problem string) {
	p, err := fetchProgress(ctx, m.callers, peer.ParseAddress(server.Address))
	switch {
	case err != nil:
		return p, "is unreachable"
	case p.Divergence == directory.DivergenceExcluded:
		return p, "is excluded"
	case p.last+promoteLag < m.raft.LastIndex(), p.last < m.disputedAt():
		return p, "is lagging behind"
	}
	return p, ""
}

// isCaughtUp reports whether a node responds and its log is not far behind.
func (m *membership) isCaughtUp(ctx context.Context, server raft.Server) bool {
	_, problem := m.checkProgress(ctx, server)
	return problem == ""
}

// findLeadershipBlocker returns the reason why a node cannot become the leader now, or "" if it can.
func (m *membership) findLeadershipBlocker(ctx context.Context, server raft.Server) string {
	p, problem := m.checkProgress(ctx, server)
	switch {
	case problem == "" && p.unwritable:
		return "has a full or stalled disk"
	case problem == "" && p.doubtsClock && (p.unready || m.clock().isDoubtful()): // Of two clocks, the one in doubt may be right.
		return "has a clock that differs from the other voters'"
	}
	return problem
}
