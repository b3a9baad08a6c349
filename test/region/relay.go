package region

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// relaySet forwards the peer connections of every node through local listeners, so that a test can isolate a node.
// Traffic to and from an isolated node is silently blocked, on both existing and new connections. Data in flight is
// delivered when the node is reconnected, as it would be after temporary packet loss.
//
// All nodes have the same IP address, so a relay identifies the dialing node by looking up which process owns the
// socket. It does that only once a node is isolated.
type relaySet struct {
	nodes     []*Node
	listeners []net.Listener
	done      chan struct{}
	work      sync.WaitGroup

	mu       sync.Mutex
	isolated map[*Node]bool // guarded by mu, as are the fields below
	changed  chan struct{}  // closed and replaced whenever the isolated map changes
	// open holds the open connections, each with a function that returns the node that caused it. The map is nil after the
	// relays are closed.
	open map[net.Conn]func() *Node
}

// openRelays starts a relay in front of each node. It sets the node's Peer field to the relay's address. The node
// itself still listens on PeerListen.
func openRelays(nodes []*Node) (*relaySet, error) {
	r := &relaySet{
		nodes:    nodes,
		done:     make(chan struct{}),
		isolated: make(map[*Node]bool),
		changed:  make(chan struct{}),
		open:     make(map[net.Conn]func() *Node),
	}
	for _, node := range nodes {
		listener, err := listenOnUnassignedPort(nodes)
		if err != nil {
			return nil, errors.Join(err, r.close())
		}
		r.listeners = append(r.listeners, listener)
		node.Peer = listener.Addr().String()
		r.work.Go(func() { r.serve(listener, node) })
	}
	return r, nil
}

// listenOnUnassignedPort listens on a port that is not assigned to any node. The nodes have not bound their ports yet,
// so the system could otherwise pick one of those ports.
func listenOnUnassignedPort(nodes []*Node) (net.Listener, error) {
	for {
		listener, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		taken := slices.ContainsFunc(nodes, func(n *Node) bool {
			addr := listener.Addr().String()
			return n.PeerListen == addr || n.Peer == addr || strings.HasSuffix(n.URL, addr) || strings.HasSuffix(n.Ops, addr)
		})
		if !taken {
			return listener, nil
		}
		defer listener.Close() // keep the port open, so that it is not picked again
	}
}

func (r *relaySet) close() error {
	close(r.done)
	var err error
	for _, listener := range r.listeners {
		err = errors.Join(err, listener.Close())
	}
	r.mu.Lock()
	for conn := range r.open {
		_ = conn.Close()
	}
	r.open = nil
	r.mu.Unlock()
	r.work.Wait()
	return err
}

// setIsolated isolates or reconnects a node.
func (r *relaySet) setIsolated(node *Node, isolated bool) {
	// Identify the open connections first, so that the lookups do not delay the heartbeats between the other nodes.
	r.mu.Lock()
	dialers := slices.Collect(maps.Values(r.open))
	r.mu.Unlock()
	for _, dialer := range dialers {
		dialer()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if delete(r.isolated, node); isolated {
		r.isolated[node] = true
	}
	close(r.changed)
	r.changed = make(chan struct{})
}

// waitUntilConnected blocks until neither end of a connection is isolated. If the dialing node is unknown, it blocks until
// no node is isolated. It returns false if the relays are closed first.
func (r *relaySet) waitUntilConnected(dialer func() *Node, to *Node) bool {
	for {
		r.mu.Lock()
		isolated, changed := slices.Collect(maps.Keys(r.isolated)), r.changed
		r.mu.Unlock()
		if len(isolated) == 0 || !slices.Contains(isolated, to) && dialer() != nil && !slices.Contains(isolated, dialer()) {
			return true
		}
		select {
		case <-changed:
		case <-r.done:
			return false
		}
	}
}

// trackConn registers a connection so that it is closed together with the relays. It returns false if the relays are
// already closed.
func (r *relaySet) trackConn(conn net.Conn, dialer func() *Node) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open == nil {
		return false
	}
	r.open[conn] = dialer
	return true
}

func (r *relaySet) closeConn(conn net.Conn) {
	_ = conn.Close()
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.open, conn)
}

func (r *relaySet) serve(listener net.Listener, to *Node) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		r.work.Go(func() {
			defer r.closeConn(conn)
			dialer := sync.OnceValue(func() *Node { return r.findDialingNode(conn) })
			if r.trackConn(conn, dialer) {
				r.forwardConn(conn, dialer, to)
			}
		})
	}
}

// forwardConn waits until neither end of a connection is isolated, and then forwards the connection to a node.
func (r *relaySet) forwardConn(conn net.Conn, dialer func() *Node, to *Node) {
	awaitConnected := func() bool { return r.waitUntilConnected(dialer, to) }
	if !awaitConnected() {
		return
	}
	onward, err := net.Dial("tcp4", to.PeerListen)
	if err != nil {
		return
	}
	defer r.closeConn(onward)
	if !r.trackConn(onward, dialer) {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { copyStream(onward, conn, awaitConnected) })
	both.Go(func() { copyStream(conn, onward, awaitConnected) })
	both.Wait()
}

// copyStream copies data in one direction until the stream ends, and then closes both connections.
func copyStream(to, from net.Conn, awaitConnected func() bool) {
	defer to.Close()
	defer from.Close()
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		if !awaitConnected() { // EOF is also held back during a partition
			return
		}
		if n > 0 {
			if _, err := to.Write(buffer[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// findDialingNode returns the node that opened a connection. It returns nil if the other end no longer belongs to a node
// process.
func (r *relaySet) findDialingNode(conn net.Conn) *Node {
	socket, err := findSocketName(conn.RemoteAddr(), conn.LocalAddr())
	if err != nil {
		return nil
	}
	for _, node := range r.nodes {
		files := fmt.Sprintf("/proc/%d/fd", node.PID())
		entries, err := os.ReadDir(files)
		if err != nil {
			continue
		}
		for _, entry := range entries {
			if target, err := os.Readlink(filepath.Join(files, entry.Name())); err == nil && target == socket {
				return node
			}
		}
	}
	return nil
}
