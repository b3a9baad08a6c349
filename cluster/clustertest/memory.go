package clustertest

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// MemoryNetwork connects nodes without sockets, so that they can run on the fake clock of testing/synctest. As with
// TCP, bytes arrive in order within a connection, but there is no ordering between connections.
type MemoryNetwork struct {
	delay func(from, to string) time.Duration

	mu        sync.Mutex
	listeners map[string]*memoryListener // by address; guarded by mu
	refused   map[string]time.Time       // when each address stops refusing connections; guarded by mu
	dialed    map[*memoryConn]struct{}   // the dialing end of each open connection; guarded by mu
	addresses int                        // how many addresses newAddress has returned; guarded by mu
}

// NewMemoryNetwork returns a new network. The delay function returns the latency of each write from one address to
// another.
func NewMemoryNetwork(delay func(from, to string) time.Duration) *MemoryNetwork {
	return &MemoryNetwork{
		delay:     delay,
		listeners: map[string]*memoryListener{},
		refused:   map[string]time.Time{},
		dialed:    map[*memoryConn]struct{}{},
	}
}

func (n *MemoryNetwork) newAddress() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.addresses++
	return fmt.Sprint("127.0.0.1:", 7000+n.addresses)
}

// Bind listens on an address. It fails if another listener has the address.
func (n *MemoryNetwork) Bind(_ context.Context, address string) (net.Listener, error) {
	l := &memoryListener{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		delete(n.listeners, address)
		close(l.closed)
	})
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.listeners[address] != nil {
		return nil, syscall.EADDRINUSE
	}
	n.listeners[address] = l
	return l, nil
}

// Dial opens a connection between two addresses in the network.
func (n *MemoryNetwork) Dial(ctx context.Context, from, to string) (net.Conn, error) {
	select {
	case <-time.After(n.delay(from, to) + n.delay(to, from)):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	n.mu.Lock()
	l, refused := n.listeners[to], time.Now().Before(n.refused[to])
	n.mu.Unlock()
	if l == nil || refused {
		return nil, syscall.ECONNREFUSED
	}
	near := &memoryConn{network: n, local: from, remote: to, wake: make(chan struct{}, 1)}
	far := &memoryConn{network: n, local: to, remote: from, wake: make(chan struct{}, 1), peer: near}
	near.peer = far
	select {
	case l.conns <- far:
	case <-l.closed:
		return nil, syscall.ECONNREFUSED
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.dialed[near] = struct{}{}
	return near, nil
}

// RefuseConnections makes an address refuse new connections for the given duration.
func (n *MemoryNetwork) RefuseConnections(address string, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refused[address] = time.Now().Add(d)
}

// Reset resets the connections for which match returns true. Any data in flight is lost.
func (n *MemoryNetwork) Reset(match func(from, to string) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for conn := range n.dialed {
		if match(conn.local, conn.remote) {
			conn.fail(syscall.ECONNRESET)
			conn.peer.fail(syscall.ECONNRESET)
		}
	}
}

type memoryListener struct {
	address string
	conns   chan net.Conn
	closed  chan struct{}
	close   func()
}

func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *memoryListener) Close() error {
	l.close()
	return nil
}
func (l *memoryListener) Addr() net.Addr { return memoryAddr(l.address) }

type memoryAddr string

func (memoryAddr) Network() string  { return "tcp" }
func (a memoryAddr) String() string { return string(a) }

// memoryConn is one end of a connection. Writes never block.
type memoryConn struct {
	network       *MemoryNetwork
	local, remote string
	peer          *memoryConn
	wake          chan struct{} // wakes a blocked Read

	mu       sync.Mutex
	incoming []packet  // guarded by mu
	deadline time.Time // for reads; guarded by mu
	err      error     // set when this end is closed or reset; guarded by mu
}

// packet holds the data of one write. A packet with nil data marks the end of the stream.
type packet struct {
	arrival time.Time
	data    []byte
}

// update changes the connection under its lock and wakes its reader.
func (c *memoryConn) update(change func()) {
	c.mu.Lock()
	change()
	c.mu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *memoryConn) fail(err error) { c.update(func() { c.err = err }) }

func (c *memoryConn) send(data []byte) error {
	c.mu.Lock()
	err := c.err
	c.mu.Unlock()
	if err == nil {
		p := packet{arrival: time.Now().Add(c.network.delay(c.local, c.remote)), data: data}
		c.peer.update(func() { c.peer.incoming = append(c.peer.incoming, p) })
	}
	return err
}

func (c *memoryConn) Write(p []byte) (int, error) {
	if err := c.send(append([]byte{}, p...)); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (c *memoryConn) Read(p []byte) (int, error) {
	for {
		n, retry, err := c.tryRead(p)
		if n > 0 || err != nil {
			return n, err
		}
		var timeout <-chan time.Time
		if !retry.IsZero() {
			timeout = time.After(time.Until(retry))
		}
		select {
		case <-c.wake:
		case <-timeout:
		}
	}
}

// tryRead reads data that has already arrived. If there is none, it returns when to retry: at the next packet's arrival
// or at the read deadline, whichever is earlier. The time is zero if neither exists.
func (c *memoryConn) tryRead(p []byte) (n int, retry time.Time, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.err != nil:
		return 0, retry, c.err
	case !c.deadline.IsZero() && !time.Now().Before(c.deadline):
		return 0, retry, os.ErrDeadlineExceeded
	case len(c.incoming) == 0:
		return 0, c.deadline, nil
	}
	next := &c.incoming[0]
	switch {
	case !time.Now().Before(next.arrival):
	case c.deadline.IsZero() || next.arrival.Before(c.deadline):
		return 0, next.arrival, nil
	default:
		return 0, c.deadline, nil
	}
	if next.data == nil {
		return 0, retry, io.EOF
	}
	n = copy(p, next.data)
	if next.data = next.data[n:]; len(next.data) == 0 {
		c.incoming = c.incoming[1:]
	}
	return n, retry, nil
}

func (c *memoryConn) Close() error {
	_ = c.send(nil) // If the connection has already failed, there is no need to send EOF.
	c.fail(net.ErrClosed)
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	delete(c.network.dialed, c)
	return nil
}

func (c *memoryConn) SetReadDeadline(t time.Time) error {
	c.update(func() { c.deadline = t })
	return nil
}

func (c *memoryConn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *memoryConn) SetWriteDeadline(time.Time) error { return nil }
func (c *memoryConn) LocalAddr() net.Addr              { return memoryAddr(c.local) }
func (c *memoryConn) RemoteAddr() net.Addr             { return memoryAddr(c.remote) }
