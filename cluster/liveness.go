package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
)

// unreachableAfter is how long a node may fail to respond to the leader before it is logged as unreachable.
const unreachableAfter = 2 * time.Second

// livenessTracker remembers which nodes the leader has logged as unreachable. Each change is therefore logged only
// once, no matter how often Raft retries.
type livenessTracker struct {
	started     time.Time                   // when this node became the leader or resumed after a pause
	lastCheck   time.Time                   // when logChanges last ran
	firstSeen   map[raft.ServerID]time.Time // when this leader first saw each node in the configuration
	unreachable map[raft.ServerID]time.Time // last contact with each unreachable node
}

func newLivenessTracker() livenessTracker {
	return livenessTracker{
		started: time.Now(), firstSeen: make(map[raft.ServerID]time.Time), unreachable: make(map[raft.ServerID]time.Time),
	}
}

// logChanges logs the nodes that have become unreachable or reachable again.
func (l *livenessTracker) logChanges(m *membership) {
	if now := time.Now(); now.Sub(l.lastCheck) > unreachableAfter/2 {
		// A long gap since the last check means that this node was paused, so restart the timer.
		l.started, l.lastCheck = now, now
	} else {
		l.lastCheck = now
	}
	servers := m.servers()
	for _, server := range servers {
		firstSeen, known := l.firstSeen[server.ID]
		if !known {
			firstSeen = time.Now()
			l.firstSeen[server.ID] = firstSeen
		}
		last := latestTime(m.contacts.lastContact(server.ID), l.started, firstSeen)
		since, wasUnreachable := l.unreachable[server.ID]
		switch reachable := server.ID == m.self.ID || time.Since(last) < unreachableAfter; {
		case !reachable && !wasUnreachable:
			l.unreachable[server.ID] = last
			m.logger.Warn("a node is unreachable", "member", peer.NodeName(server.ID), "since", last.UTC())
		case reachable && wasUnreachable && m.contacts.lastContact(server.ID).After(since):
			// A pause of this node restarts the timer, but says nothing about the other node.
			delete(l.unreachable, server.ID)
			m.logger.Info("a node is reachable again", "member", peer.NodeName(server.ID), "silent_for",
				last.Sub(since).Round(time.Millisecond))
		}
	}
	maps.DeleteFunc(l.unreachable, func(id raft.ServerID, _ time.Time) bool { return !containsServer(servers, id) })
	maps.DeleteFunc(l.firstSeen, func(id raft.ServerID, _ time.Time) bool { return !containsServer(servers, id) })
	m.contacts.prune(servers)
}

func latestTime(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

func containsServer(servers []raft.Server, id raft.ServerID) bool {
	for _, server := range servers {
		if server.ID == id {
			return true
		}
	}
	return false
}
