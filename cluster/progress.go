package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// progress is what a member says of itself. Older releases say less, and the rest is zero.
type progress struct {
	directory.Health

	last       uint64 // newest entry in its log
	level      uint64 // newest level that it supports
	unwritable bool   // its disk is nearly full or stalled
	unready    bool   // it should get no requests
}

// handleProgress tells how far this node has come, what it supports and how it is. Asked with the seq of a command, it answers as soon as
// that is applied here, or says after a while how far it is; releases before v0.7 say that at once.
func (s *session) handleProgress(ctx context.Context, r *wire.Reader, w *wire.Writer) error {
	if r.Len() > 0 {
		ctx, cancel := context.WithTimeout(ctx, appliedWait)
		defer cancel()
		_ = s.node.fsm.WaitSeq(ctx, r.Uint())
		w.Uint(s.node.raft.LastIndex())
		w.Uint(s.node.fsm.View().Seq())
		return r.Done()
	}
	health := s.node.health()
	w.Uint(s.node.raft.LastIndex())
	w.Uint(health.Seq)
	w.Uint(command.MaxLevel)
	w.Text(health.Version)
	w.Uint(uint64(health.Certificate.Unix()))
	w.Uint(health.DiskFree)
	w.Uint(health.DiskSize)
	w.Bool(s.node.storage.Healthy() != nil)
	w.Bool(health.DiskFull)
	w.Bool(s.node.Ready() != nil)
	w.Text(string(health.Divergence))
	return nil
}

// fetchProgress asks a member for it.
func (m *membership) fetchProgress(ctx context.Context, member peer.Address) (progress, error) {
	r, err := m.call(ctx, member, callProgress)
	if err != nil {
		return progress{}, err
	}
	var p progress
	p.last, p.Seq, p.level, p.Version = r.Uint(), r.Uint(), max(r.Uint(), 1), r.Text()
	if expiry := r.Uint(); expiry > 0 {
		p.Certificate = time.Unix(int64(expiry), 0).UTC()
	}
	p.DiskFree, p.DiskSize, p.unwritable = r.Uint(), r.Uint(), r.Bool()
	if r.Len() > 0 {
		p.DiskFull, p.unready, p.Divergence = r.Bool(), r.Bool(), directory.Divergence(r.Text())
	} else { // up to v0.12, members do not tell a full disk from a stalled one
		p.DiskFull = p.unwritable && p.DiskFree < storage.DefaultSettings().MinFreeBytes(p.DiskSize)
	}
	return p, r.Err() // newer releases may send more
}

// checkProgress asks a member for its progress. obstacle says why it does not follow this node's log, and is empty if it does.
func (m *membership) checkProgress(ctx context.Context, server raft.Server) (p progress, problem string) {
	p, err := m.fetchProgress(ctx, peer.ParseAddress(server.Address))
	switch {
	case err != nil:
		return p, "does not answer"
	case p.Divergence == directory.DivergenceExcluded:
		return p, "is excluded"
	case p.last+promoteLag < m.raft.LastIndex(), p.last < m.disputedAt():
		return p, "does not keep up"
	}
	return p, ""
}

// isCaughtUp reports whether a member answers and its log is not far behind.
func (m *membership) isCaughtUp(ctx context.Context, server raft.Server) bool {
	_, problem := m.checkProgress(ctx, server)
	return problem == ""
}

// checkCanLead says why a member cannot lead now; empty: it can.
func (m *membership) checkCanLead(ctx context.Context, server raft.Server) string {
	p, problem := m.checkProgress(ctx, server)
	if problem == "" && p.unwritable {
		return "has a full or stalled disk"
	}
	return problem
}
