package raftfix

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// maxElectionTimeout is long enough for an election on disks that take 600 ms per fsync.
const maxElectionTimeout = 5 * time.Second

// BackOffElections doubles the election timeout after each term in which no leader is elected, and resets it once there
// is a leader. It runs until ctx is done. There is no upstream issue for this bug.
//
// An election requires eight sequential fsyncs, so with a fixed timeout it would never finish on slow disks. A
// partitioned node does not back off, because pre-vote prevents its term from increasing.
func BackOffElections(ctx context.Context, r *raft.Raft) error {
	changes := make(chan raft.Observation, 1)
	observer := raft.NewObserver(changes, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	r.RegisterObserver(observer)
	defer r.DeregisterObserver(observer)

	base := r.ReloadableConfig().ElectionTimeout
	term := r.CurrentTerm()
	for {
		config := r.ReloadableConfig()
		var recheck <-chan time.Time
		if leader, _ := r.LeaderWithID(); leader != "" {
			config.ElectionTimeout, term = base, r.CurrentTerm()
		} else {
			recheck = time.After(base)
			if current := r.CurrentTerm(); current > term {
				config.ElectionTimeout = max(base, min(2*config.ElectionTimeout, maxElectionTimeout))
				term = current
			}
		}
		if err := r.ReloadConfig(config); err != nil {
			return fmt.Errorf("cannot change the election timeout: %w", err)
		}
		select {
		case <-changes:
		case <-recheck:
		case <-ctx.Done():
			return nil
		}
	}
}
