package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
)

// unreachableAfter is how long a member may leave its leader without an answer before this is logged.
const unreachableAfter = 2 * time.Second

// livenessTracker is what a leader has said of the members: each event gets one line, however often raft tries again.
type livenessTracker struct {
	started     time.Time                   // when this node began to lead, or to run again after a pause
	lastCheck   time.Time                   // when report ran last
	firstSeen   map[raft.ServerID]time.Time // since when each has been a member, as far as this node has seen while it led
	unreachable map[raft.ServerID]time.Time // members that do not answer, since when
}

func newLivenessTracker() livenessTracker {
	return livenessTracker{started: time.Now(), firstSeen: make(map[raft.ServerID]time.Time), unreachable: make(map[raft.ServerID]time.Time)}
}

// logChanges says which members have stopped or begun again to answer.
func (l *livenessTracker) logChanges(m *membership) {
	if now := time.Now(); now.Sub(l.lastCheck) > unreachableAfter/2 { // it is this node that was silent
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
		last := latestTime(m.contacts.last(server.ID), l.started, firstSeen)
		since, wasUnreachable := l.unreachable[server.ID]
		switch reachable := server.ID == m.self.ID || time.Since(last) < unreachableAfter; {
		case !reachable && !wasUnreachable:
			l.unreachable[server.ID] = last
			m.logger.Warn("a member does not answer", "member", peer.NodeName(server.ID), "since", last.UTC())
		case reachable && wasUnreachable:
			delete(l.unreachable, server.ID)
			m.logger.Info("a member answers again", "member", peer.NodeName(server.ID), "silent_for", last.Sub(since).Round(time.Millisecond))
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
