package raftfix

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// maxElectionTimeout allows for disks that take 600 ms per flush.
const maxElectionTimeout = 5 * time.Second

// BackOffElections doubles the election timeout while terms pass without a leader, and resets it when there is one. It
// returns when ctx ends. There is no upstream issue.
//
// An election takes eight flushes in sequence, so with a fixed timeout none would ever finish on slow disks. A node that is
// only cut off keeps its timeout, because pre-vote keeps its term from rising.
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
				config.ElectionTimeout, term = max(base, min(2*config.ElectionTimeout, maxElectionTimeout)), current
			}
		}
		if err := r.ReloadConfig(config); err != nil {
			return fmt.Errorf("change the election timeout: %w", err)
		}
		select {
		case <-changes:
		case <-recheck:
		case <-ctx.Done():
			return nil
		}
	}
}
