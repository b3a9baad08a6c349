package peer

import (
	"bufio"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Errors returned when a call gets no response. In both cases, the peer may or may not have executed the request.
var (
	ErrLink      = errors.New("peer connection failed")
	ErrAbandoned = errors.New("the leader changed") // the stop channel passed to Call was closed
)

// unresponsiveTimeout is how long a connection may stay silent before it is considered dead. If a call gives up after
// receiving nothing for this long, the connection is closed.
const unresponsiveTimeout = time.Second

// Client makes calls to other nodes. It keeps one connection per peer, which it opens on first use.
type Client struct {
	link *Link
	done sync.WaitGroup

	mu    sync.Mutex
	conns map[string]*callConn // by address; guarded by mu
}

// NewClient returns a Client that dials through link.
func NewClient(link *Link) *Client { return &Client{link: link, conns: make(map[string]*callConn)} }

// Call sends a request to a peer and waits for the response. It gives up when ctx is done or the optional stop channel
// is closed. The request body is the concatenation of the given parts, which are copied.
func (c *Client) Call(ctx context.Context, to Address, stop <-chan struct{}, kind Kind, parts ...[]byte) ([]byte, error) {
	conn := c.getOrDial(to)
	select {
	case <-conn.ready:
	case <-stop:
		return nil, ErrAbandoned
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if conn.err != nil {
		return nil, conn.err
	}
	return conn.call(ctx, stop, kind, parts...)
}

// getOrDial returns the connection to a peer, and starts dialing if there is none. The returned connection may not be
// ready yet.
func (c *Client) getOrDial(to Address) *callConn {
	key := to.String()
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn, ok := c.conns[key]; ok {
		return conn
	}
	conn := &callConn{ready: make(chan struct{}), outbox: NewOutbox(), pending: make(map[uint32]chan callResult)}
	c.conns[key] = conn
	c.done.Go(func() {
		conn.run(c.link, to)
		c.mu.Lock()
		if c.conns[key] == conn {
			delete(c.conns, key)
		}
		c.mu.Unlock()
		conn.failPending()
	})
	return conn
}

// Wait blocks until all connections have closed. Call it after Link.Fence.
func (c *Client) Wait() { c.done.Wait() }

type callResult struct {
	body []byte
	err  error
}

// callConn is a connection that multiplexes calls to one peer.
type callConn struct {
	ready  chan struct{} // closed when the dial has succeeded or failed
	err    error         // dial error; set before ready is closed
	conn   net.Conn      // set before ready is closed
	outbox *Outbox

	received atomic.Uint64 // number of frames received

	mu      sync.Mutex
	next    uint32
	closed  error
	pending map[uint32]chan callResult
}

// run opens the connection and reads responses until the connection fails. It does not use a caller's context, because
// the connection is shared between callers.
func (c *callConn) run(link *Link, to Address) {
	conn, err := link.Dial(context.Background(), ProtocolCall, to)
	if err != nil {
		c.err = errors.Join(ErrLink, err)
		close(c.ready)
		return
	}
	c.conn = conn.NetConn()
	close(c.ready)

	var writer sync.WaitGroup
	writer.Go(func() {
		c.outbox.Run(conn)
		_ = c.conn.Close()
	})
	reader := bufio.NewReaderSize(conn, 64<<10)
	f, err := ReadFrame(reader)
	for ; err == nil; f, err = ReadFrame(reader) {
		c.received.Add(1)
		c.deliver(f)
	}
	link.recordFailure(to, err) // in TLS 1.3, a client learns of a rejected certificate only when it reads
	_ = c.conn.Close()
	c.outbox.Close(errors.Join(ErrLink, err))
	writer.Wait()
}

func (c *callConn) deliver(f Frame) {
	c.mu.Lock()
	waiting, ok := c.pending[f.Number]
	delete(c.pending, f.Number)
	c.mu.Unlock()
	if ok {
		waiting <- callResult{body: f.Body}
	}
}

// failPending fails all pending and future calls with ErrLink.
func (c *callConn) failPending() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = ErrLink
	for number, waiting := range c.pending {
		waiting <- callResult{err: c.closed}
		delete(c.pending, number)
	}
}

func (c *callConn) call(ctx context.Context, stop <-chan struct{}, kind Kind, parts ...[]byte) ([]byte, error) {
	waiting := make(chan callResult, 1)
	c.mu.Lock()
	if c.closed != nil {
		c.mu.Unlock()
		return nil, c.closed
	}
	c.next++
	number := c.next
	c.pending[number] = waiting
	c.mu.Unlock()

	received, start := c.received.Load(), time.Now()
	err := c.outbox.Put(kind, number, parts...)
	if err == nil {
		select {
		case got := <-waiting:
			return got.body, got.err
		case <-stop:
			err = ErrAbandoned
		case <-ctx.Done():
			err = context.Cause(ctx)
			if c.received.Load() == received && time.Since(start) > unresponsiveTimeout {
				// Nothing was received, so assume that the connection is dead. Close it, so that the next call dials
				// again.
				_ = c.conn.Close()
			}
		}
	}
	c.mu.Lock()
	delete(c.pending, number)
	c.mu.Unlock()
	return nil, err
}
