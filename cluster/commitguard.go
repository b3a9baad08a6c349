package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/storage"
)

// Raft assumes that a disk never returns to an earlier state. If one does, the region can elect a leader that lacks
// committed entries. A node that still has those entries may hold the only copy, so it keeps them and is excluded.

// commitSaveInterval is how often a node stores its commit index.
const commitSaveInterval = time.Second

// commitGuard knows which entries are committed, and detects a leader that contradicts them.
type commitGuard struct {
	logs      raft.LogStore
	committed atomic.Pointer[storage.Position]
	// snapshot is the last snapshot that was loaded. While one is being installed, the entries below it may be stale.
	snapshot  atomic.Pointer[storage.Position]
	conflicts chan error // capacity 1; makes guardCommits exclude this node
}

func newCommitGuard(logs raft.LogStore, stored storage.Position) *commitGuard {
	g := &commitGuard{logs: logs, conflicts: make(chan error, 1)}
	g.committed.Store(&stored)
	g.snapshot.Store(new(storage.Position))
	return g
}

// advance records that an entry is committed. It is called only on the state machine's goroutine, or before that starts.
func (g *commitGuard) advance(p storage.Position) {
	if p.Index > g.committed.Load().Index {
		g.committed.Store(&p)
	}
}

func (g *commitGuard) loadSnapshot(p storage.Position) {
	g.snapshot.Store(&p)
	g.advance(p)
}

// check returns an error if a request from the leader contradicts a committed entry. It ignores a deposed leader, whose
// log may legitimately differ.
func (g *commitGuard) check(request any, currentTerm func() uint64) error {
	committed := *g.committed.Load() // The term is read later, so it is at least the one in which the entry was committed.
	var term uint64
	var claims []storage.Position
	switch args := request.(type) {
	case *raft.AppendEntriesRequest:
		term, claims = args.Term, append(claims, storage.Position{Index: args.PrevLogEntry, Term: args.PrevLogTerm})
		for _, entry := range args.Entries {
			if entry.Index <= committed.Index {
				claims = append(claims, storage.Position{Index: entry.Index, Term: entry.Term})
			}
		}
	case *raft.InstallSnapshotRequest:
		term, claims = args.Term, append(claims, storage.Position{Index: args.LastLogIndex, Term: args.LastLogTerm})
	}
	for _, claim := range claims {
		if g.contradicts(claim, committed) && term >= currentTerm() {
			return g.report(claim.Index)
		}
	}
	return nil
}

// contradicts reports whether an entry in the leader's log differs from the committed entry at its index.
func (g *commitGuard) contradicts(claim, committed storage.Position) bool {
	switch {
	case claim.Index == 0 || claim.Index > committed.Index:
		return false
	case claim.Index == committed.Index:
		return claim.Term != committed.Term
	case claim.Term > committed.Term: // Terms never decrease within a log.
		return true
	}
	var own raft.Log
	return claim.Index > g.snapshot.Load().Index && g.logs.GetLog(claim.Index, &own) == nil && own.Term != claim.Term
}

// report requests this node's exclusion because the leader lacks the given entry, and returns the reason.
func (g *commitGuard) report(index uint64) error {
	err := fmt.Errorf("the leader lacks log entry %d, which was committed. Another node was probably started from a disk image, and this node may hold the only copy of some writes; see docs/operate/divergence.md#disk-images", index)
	select {
	case g.conflicts <- err:
	default:
	}
	return err
}

// guardCommits stores the commit index whenever it has changed, and excludes this node after a conflict.
func (n *Node) guardCommits(ctx context.Context) {
	ticker := time.NewTicker(commitSaveInterval)
	defer ticker.Stop()
	var saved storage.Position
	var failing bool
	for stopping := false; !stopping; {
		select {
		case <-ctx.Done():
			stopping = true
		case conflict := <-n.commits.conflicts:
			n.excludeSelf(ctx, conflict.Error())
		case <-ticker.C:
		}
		committed := *n.commits.committed.Load()
		if committed == saved {
			continue
		}
		err := storage.WriteCommitted(n.config.DataDir, n.incarnation, committed)
		if err == nil {
			saved = committed
		} else if !failing {
			n.logger.Warn("failed to store the commit index; will retry", "error", err)
		}
		failing = err != nil
	}
}
