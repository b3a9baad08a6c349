package clustertest

import (
	"context"
	"fmt"
	"net"
	"os"
	"sync"
	"time"
)

// Network injects faults between nodes. All connections between nodes are dialed through the Network. Nodes are
// identified by their index in the Cluster.
type Network struct {
	mu      sync.Mutex
	hosts   map[string]int           // node index by address; guarded by mu
	blocked map[[2]int]bool          // keyed by {from, to}; guarded by mu
	changed chan struct{}            // closed and replaced when blocked changes; guarded by mu
	conns   map[*faultyConn]struct{} // guarded by mu
}

func newNetwork() *Network {
	return &Network{
		hosts:   make(map[string]int),
		blocked: make(map[[2]int]bool),
		changed: make(chan struct{}),
		conns:   make(map[*faultyConn]struct{}),
	}
}

// Block creates a one-way partition. Data sent in the given direction is held back, and neither node sees an error.
func (n *Network) Block(from, to int) { n.block([2]int{from, to}) }

// Partition blocks both directions between two nodes.
func (n *Network) Partition(a, b int) { n.block([2]int{a, b}, [2]int{b, a}) }

// Isolate cuts a node off from all others.
func (n *Network) Isolate(node int) {
	n.mu.Lock()
	others := make([]int, 0, len(n.hosts))
	for _, other := range n.hosts {
		if other != node {
			others = append(others, other)
		}
	}
	n.mu.Unlock()
	for _, other := range others {
		n.Partition(node, other)
	}
}

// Heal removes all partitions. Data that was held back is delivered.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.blocked)
	n.notifyChange()
}

// Reset closes the connections between two nodes. Data that was held back is lost.
func (n *Network) Reset(a, b int) {
	n.mu.Lock()
	var matched []*faultyConn
	for conn := range n.conns {
		if conn.from == a && conn.to == b || conn.from == b && conn.to == a {
			matched = append(matched, conn)
		}
	}
	n.mu.Unlock()
	for _, conn := range matched {
		_ = conn.Close()
	}
}

func (n *Network) block(links ...[2]int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, link := range links {
		n.blocked[link] = true
	}
	n.notifyChange()
}

func (n *Network) notifyChange() {
	close(n.changed)
	n.changed = make(chan struct{})
}

// isBlocked reports whether traffic from one node to another is blocked. It also returns a channel that is closed when the
// caller should check again.
func (n *Network) isBlocked(from, to int) (bool, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.blocked[[2]int{from, to}], n.changed
}

type dialFunc = func(ctx context.Context, address string) (net.Conn, error)

// dialer adds the faults to the dial function of the node with the given index.
func (n *Network) dialer(from int, dial dialFunc) dialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		n.mu.Lock()
		to, known := n.hosts[address]
		n.mu.Unlock()
		if !known {
			return nil, fmt.Errorf("no node in this network has the address %s", address)
		}
		for _, link := range [][2]int{{from, to}, {to, from}} {
			for {
				blocked, changed := n.isBlocked(link[0], link[1])
				if !blocked {
					break
				}
				select {
				case <-changed:
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}
		}
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		faulty := &faultyConn{Conn: conn, network: n, from: from, to: to, closed: make(chan struct{})}
		n.mu.Lock()
		n.conns[faulty] = struct{}{}
		n.mu.Unlock()
		return faulty, nil
	}
}

// faultyConn wraps the dialing end of a connection and injects faults in both directions.
type faultyConn struct {
	net.Conn
	network  *Network
	from, to int

	once   sync.Once
	closed chan struct{}

	mu            sync.Mutex
	readDeadline  time.Time // guarded by mu
	writeDeadline time.Time // guarded by mu
}

// Read implements net.Conn.
func (c *faultyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		return n, err
	}
	c.mu.Lock()
	deadline := c.readDeadline
	c.mu.Unlock()
	return n, c.waitUntilUnblocked(c.to, c.from, deadline)
}

// Write implements net.Conn.
func (c *faultyConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	deadline := c.writeDeadline
	c.mu.Unlock()
	if err := c.waitUntilUnblocked(c.from, c.to, deadline); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// waitUntilUnblocked waits until the direction is unblocked, the deadline passes, or the connection is closed.
func (c *faultyConn) waitUntilUnblocked(from, to int, deadline time.Time) error {
	var timeout <-chan time.Time
	for {
		blocked, changed := c.network.isBlocked(from, to)
		if !blocked {
			return nil
		}
		if timeout == nil && !deadline.IsZero() {
			timer := time.NewTimer(time.Until(deadline))
			defer timer.Stop()
			timeout = timer.C
		}
		select {
		case <-changed:
		case <-timeout:
			return os.ErrDeadlineExceeded
		case <-c.closed:
			return net.ErrClosed
		}
	}
}

// Close implements net.Conn.
func (c *faultyConn) Close() error {
	c.once.Do(func() {
		close(c.closed)
		c.network.mu.Lock()
		delete(c.network.conns, c)
		c.network.mu.Unlock()
	})
	return c.Conn.Close()
}

// SetDeadline implements net.Conn.
func (c *faultyConn) SetDeadline(t time.Time) error {
	c.mu.Lock()
	c.readDeadline, c.writeDeadline = t, t
	c.mu.Unlock()
	return c.Conn.SetDeadline(t)
}

// SetReadDeadline implements net.Conn.
func (c *faultyConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	c.readDeadline = t
	c.mu.Unlock()
	return c.Conn.SetReadDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (c *faultyConn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	c.writeDeadline = t
	c.mu.Unlock()
	return c.Conn.SetWriteDeadline(t)
}
