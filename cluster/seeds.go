package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
)

// A node's seeds may all have left the region, so an empty node cannot rely on them to learn that the region exists.
// Members therefore call their seeds, and an empty node listens for such calls before it allows a founding.

const (
	greetInterval = time.Second     // time between a member's calls to its seeds
	callMemory    = 5 * time.Second // how long a member's call forbids a founding
)

var errListening = errors.New("the node is still checking whether members of an existing region are calling it")

// memberCalls remembers which members of a region have recently called this node.
type memberCalls struct {
	mu   sync.Mutex
	last map[string]time.Time // by the caller's host:port; guarded by mu
}

func (c *memberCalls) record(from peer.Address) {
	if from.Host == "" { // The caller is a Founder.
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = make(map[string]time.Time)
	}
	c.last[from.Host] = time.Now()
}

// hosts returns the addresses of the recent callers, sorted.
func (c *memberCalls) hosts() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.last, func(_ string, at time.Time) bool { return time.Since(at) > callMemory })
	return slices.Sorted(maps.Keys(c.last))
}

// checkNoMemberCalls returns an error unless this node has listened for Timing.Listen, and no member is calling it.
func (m *membership) checkNoMemberCalls() error {
	if hosts := m.calls.hosts(); len(hosts) > 0 {
		return fmt.Errorf("the region already exists, because its member at %s is calling this node", hosts[0])
	}
	if time.Since(m.started) < m.config.Timing.Listen {
		return errListening
	}
	return nil
}

// greetSeeds calls the seeds of a member until ctx is done. Without a leader, it also calls the other members, to find
// out whether they have moved on without this node.
func (m *membership) greetSeeds(ctx context.Context) {
	ticker := time.NewTicker(greetInterval)
	defer ticker.Stop()
	var warned []string
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if m.isRemoved() {
			continue
		}
		members, hosts := hostsOf(m.servers()), slices.Clone(m.config.Seeds)
		if m.leadership.current.Load().isKnown() { // The leader calls every member anyway.
			hosts = slices.DeleteFunc(hosts, func(host string) bool { return slices.Contains(members, host) })
		} else {
			hosts = append(hosts, members...)
		}
		callCtx, cancel := context.WithTimeout(ctx, greetInterval)
		responses, _, _ := m.broadcastHello(callCtx, hosts) // Seeds may be down for good.
		cancel()
		m.waiting.set(m.findUnknownLeader(responses), "this node cannot rejoin its cluster")

		missing := m.missingSeeds()
		if len(missing) > 0 && !slices.Equal(missing, warned) {
			m.logger.Warn("some members are missing from peer.seeds; add them, so that this node finds its region after it loses its data",
				"missing", missing)
		}
		warned = missing
	}
}

// findUnknownLeader returns an error if this node has no leader, while other nodes follow one that it does not know.
func (m *membership) findUnknownLeader(responses map[string]helloResponse) error {
	for _, hello := range responses {
		if hello.leader.ID != "" && !containsServer(m.servers(), hello.leader.ID) && !m.leadership.current.Load().isKnown() {
			return newUnknownLeaderError(hello.leader)
		}
	}
	return nil
}

func newUnknownLeaderError(leader peer.Address) error {
	return fmt.Errorf("waiting for the leader %s, which this node does not know. If the region was restored while this node was down, stop the node and move its data directory aside",
		peer.NodeName(leader.ID))
}

// missingSeeds returns the addresses of the other members that are not among this node's seeds.
func (m *membership) missingSeeds() []string {
	return slices.DeleteFunc(hostsOf(m.activeServers()), func(host string) bool {
		return host == m.self.Host || slices.Contains(m.config.Seeds, host)
	})
}

func hostsOf(servers []raft.Server) (hosts []string) {
	for _, server := range servers {
		hosts = append(hosts, peer.ParseAddress(server.Address).Host)
	}
	return hosts
}
