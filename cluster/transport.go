package cluster

import (
	"io"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/raftfix"
)

// transportTimeout is the timeout for all Raft RPCs except snapshot transfers.
const transportTimeout = 10 * time.Second

// transport is the Raft transport. It wraps the raftfix transport and adds this package's optimizations.
type transport struct {
	*raftfix.Transport
	idle           *idleSuppressor
	sender         *earlySender
	contacts       contactTracker
	node           *Node
	heartbeatDelay time.Duration // minimum time between a follower's last response and the next heartbeat
}

func newTransport(n *Node) *transport {
	var network raftfix.Network = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          n.link.StreamLayer(),
		MaxPool:         raftfix.MaxPool,
		MaxRPCsInFlight: 1, // Pipelining can deadlock (hashicorp/raft issues 611 and 612).
		Timeout:         transportTimeout,
		Logger:          newRaftLogger(n.logger),
	})
	if n.intercept != nil {
		network = n.intercept(network)
	}
	fixed := raftfix.NewTransport(network, n.storage.Logs, func() {
		n.disconnectAndExit(ExitStalled,
			"the log conflicts with the installed snapshot; the node will repair the log at the next startup")
	}, n.checkRequest)
	idle := newIdleSuppressor(n.stopped)
	return &transport{
		Transport:      fixed,
		idle:           idle,
		node:           n,
		heartbeatDelay: min(n.config.Timing.Heartbeat/4, maxResponseAge/2),
		sender:         newEarlySender(fixed.AppendEntries, idle.recordResponse),
	}
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if isHeartbeat(args) {
		// Slow down heartbeats. Raft sends up to ten per timeout period, and they account for most of an idle region's
		// load.
		time.Sleep(time.Until(t.contacts.lastContact(id).Add(t.heartbeatDelay)))
	}
	if err := t.node.withholdEntries(id, to, args); err != nil {
		return err
	}
	raftfix.LimitCommitIndex(args)
	if t.idle.blockIfRedundant(id, args) {
		*resp = raft.AppendEntriesResponse{
			RPCHeader: args.RPCHeader, Term: args.Term, LastLog: args.PrevLogEntry, Success: true,
		}
		return nil
	}
	err := t.sender.sendOrWait(id, to, args, resp)
	t.idle.recordResponse(id, args, err == nil && resp.Success)
	if err == nil {
		t.contacts.record(id)
	}
	return err
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(
	id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse,
	data io.Reader,
) error {
	if err := t.node.blockWhileWithholding(0); err != nil {
		return err
	}
	return t.Transport.InstallSnapshot(id, to, args, resp, data)
}

// contactTracker records when each node last responded to a Raft request from this node.
type contactTracker struct {
	mu sync.Mutex
	at map[raft.ServerID]time.Time // guarded by mu
}

func (c *contactTracker) record(id raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.at == nil {
		c.at = make(map[raft.ServerID]time.Time)
	}
	c.at[id] = time.Now()
}

// lastContact returns when a node last responded, or the zero time if it never has.
func (c *contactTracker) lastContact(id raft.ServerID) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.at[id]
}

// prune deletes the records of all nodes that are not in servers.
func (c *contactTracker) prune(servers []raft.Server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.at, func(id raft.ServerID, _ time.Time) bool { return !containsServer(servers, id) })
}
