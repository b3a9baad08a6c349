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

// progress tells how far this node has come, what it supports and how it is. Asked with the seq of a command, it answers as soon as
// that is applied here, or says after a while how far it is; releases before v0.7 say that at once.
func (s *session) progress(ctx context.Context, r *wire.Reader, w *wire.Writer) error {
	if r.Len() > 0 {
		ctx, cancel := context.WithTimeout(ctx, silentAfter)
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
	return nil
}

// progress asks a member for it.
func (m *membership) progress(ctx context.Context, member peer.Address) (progress, error) {
	r, err := m.ask(ctx, member, callProgress)
	if err != nil {
		return progress{}, err
	}
	var p progress
	p.last, p.Seq, p.level, p.Version = r.Uint(), r.Uint(), max(r.Uint(), 1), r.Text()
	if end := r.Uint(); end > 0 {
		p.Certificate = time.Unix(int64(end), 0).UTC()
	}
	p.DiskFree, p.DiskSize, p.unwritable = r.Uint(), r.Uint(), r.Bool()
	if r.Len() > 0 {
		p.DiskFull, p.unready = r.Bool(), r.Bool()
	} else { // up to v0.11, members do not tell a full disk from a stalled one
		p.DiskFull = p.unwritable && p.DiskFree < storage.DefaultSettings().Reserve(p.DiskSize)
	}
	return p, r.Err() // newer releases may send more
}

// follows reports whether the member's log is not far behind one that ends at last.
func (p progress) follows(last uint64) bool { return p.last+promoteLag >= last }

// isCurrent reports whether a member answers and its log is not far behind.
func (m *membership) isCurrent(ctx context.Context, server raft.Server) bool {
	p, err := m.progress(ctx, peer.ParseAddress(server.Address))
	return err == nil && p.follows(m.raft.LastIndex())
}

// obstacle says why a member cannot lead now; empty: it can.
func (m *membership) obstacle(ctx context.Context, server raft.Server) string {
	switch p, err := m.progress(ctx, peer.ParseAddress(server.Address)); {
	case err != nil:
		return "does not answer"
	case !p.follows(m.raft.LastIndex()):
		return "does not keep up"
	case p.unwritable:
		return "has a full or stalled disk"
	}
	return ""
}
