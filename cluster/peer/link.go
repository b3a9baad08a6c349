package peer

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"domicile/fsm/wire"
	"domicile/internal/seal"
)

// The three kinds of connection that one listener serves, told apart by ALPN.
const (
	ProtocolRaft  = "domicile-raft/1"  // raft's own RPCs
	ProtocolCall  = "domicile-call/1"  // frames, see frame.go
	ProtocolWatch = "domicile-watch/1" // nothing but being open, see watch.go
)

const (
	handshakeTimeout = 5 * time.Second
	// maxHandshakes bounds how many may be shaking hands at once.
	maxHandshakes = 64
	maxHello      = 1024
)

var (
	errFenced = errors.New("this node has cut itself off from its peers")
	// errWrongNode is a node that answers at the address of another one.
	errWrongNode = errors.New("another node than the one called is at this address")
	// errOldIncarnation is this node under the incarnation of a data directory that it no longer has.
	errOldIncarnation = errors.New("this node lost the data directory that is called")
)

// Conn is an accepted connection, and who is at its other end, as certificate and hello say.
type Conn struct {
	*tls.Conn
	From Address
}

// Config is what a link needs.
type Config struct {
	Self        Address
	Credentials *seal.PeerCredentials
	Listener    net.Listener
	// Dial opens a TCP connection to an IP address and port.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Resolve looks the IP addresses of a host name up.
	Resolve  func(ctx context.Context, host string) ([]string, error)
	Logger   *slog.Logger
	OnReject func() // counts those who may not connect to this node
	// CheckBlocked returns nil for a node of this cluster that may connect, else the answer to its first call; nil: all may.
	CheckBlocked func(from Address) []byte
}

// Link is the node's side of every connection to its peers: one listener, mutual TLS 1.3 in which both ends check region
// and cluster before a byte is exchanged, and a fence that cuts everything at once.
type Link struct {
	config Config
	book   *addressBook

	certificates certificateState
	warnings     throttle

	streams chan net.Conn // raft connections for the transport
	onCall  func(Conn)
	onWatch func(Conn)

	stopped chan struct{}
	done    sync.WaitGroup

	mu     sync.Mutex
	conns  map[net.Conn]raft.ServerID // every TCP connection, and who called; guarded by mu
	fenced bool                       // guarded by mu
}

// NewLink makes a link that can dial; Serve makes it accept.
func NewLink(config Config) *Link {
	return &Link{
		config: config, book: newAddressBook(config.Resolve),
		streams: make(chan net.Conn), stopped: make(chan struct{}), conns: make(map[net.Conn]raft.ServerID),
	}
}

// RecordAddress records the address that a node announced itself, as callers do in their hello.
func (l *Link) RecordAddress(node Address) { l.book.set(node) }

// RecordReportedAddress records an address of a node that another node reported. What this node has learned directly takes precedence.
func (l *Link) RecordReportedAddress(node Address) { l.book.setIfUnknown(node) }

// KnownAddresses lists where this node has met others, as id@host:port.
func (l *Link) KnownAddresses() []string { return l.book.list() }

// LastAddress returns the host:port at which a node was last met, or "".
func (l *Link) LastAddress(id raft.ServerID) string { return l.book.lastAddress(id) }

// Serve accepts connections until Fence. onCall and onWatch own the connections given to them and return when those end.
func (l *Link) Serve(onCall, onWatch func(Conn)) {
	l.onCall, l.onWatch = onCall, onWatch
	l.done.Go(l.accept)
	l.done.Go(l.recheckCertificates)
}

func (l *Link) accept() {
	slots := make(chan struct{}, maxHandshakes)
	for {
		conn, err := l.config.Listener.Accept()
		if err != nil {
			select {
			case <-l.stopped:
				return
			case <-time.After(10 * time.Millisecond): // out of file descriptors, most likely
				l.config.Logger.Warn("accept a peer connection", "error", err)
				continue
			}
		}
		select {
		case slots <- struct{}{}:
		default:
			_ = conn.Close()
			continue
		}
		tracked, err := l.track(conn, peerAckTimeout)
		if err != nil {
			<-slots
			continue
		}
		l.done.Go(func() { l.handleConn(tracked, func() { <-slots }) })
	}
}

// handleConn proves who is calling and hands the connection to its protocol.
func (l *Link) handleConn(conn net.Conn, handshakeDone func()) {
	config := l.config.Credentials.ServerConfig()
	config.NextProtos = []string{ProtocolRaft, ProtocolCall, ProtocolWatch}
	secure := tls.Server(conn, config)
	from, err := l.serverHandshake(secure)
	handshakeDone()
	if err != nil {
		_ = conn.Close()
		l.reportRejection(conn.RemoteAddr(), err)
		return
	}
	if l.config.CheckBlocked != nil {
		if response := l.config.CheckBlocked(from); response != nil {
			rejectBlocked(secure, response)
			return
		}
	}
	recordPeerCertificate(secure)
	l.setCaller(conn, from.ID)
	l.RecordAddress(from)
	l.book.recordRemoteIP(from, conn.RemoteAddr())
	switch secure.ConnectionState().NegotiatedProtocol {
	case ProtocolRaft:
		select {
		case l.streams <- secure:
		case <-l.stopped:
			_ = conn.Close()
		}
	case ProtocolCall:
		l.onCall(Conn{secure, from})
		_ = conn.Close()
	case ProtocolWatch:
		l.onWatch(Conn{secure, from})
		_ = conn.Close()
	default:
		_ = conn.Close()
	}
}

// rejectBlocked answers the first call of a node that may not connect, so that its operator reads why, and ends the connection.
func rejectBlocked(conn *tls.Conn, response []byte) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	if conn.ConnectionState().NegotiatedProtocol != ProtocolCall {
		return
	}
	if first, err := ReadFrame(bufio.NewReader(conn)); err == nil {
		_ = NewOutbox().Send(conn, KindResponse, first.Number, response)
	}
}

// reportRejection reports a caller that was turned away. A connection that broke is no refusal, and neither is a call for a former
// life of this node: the others make it until they know that this node came back without its data.
func (l *Link) reportRejection(remote net.Addr, err error) {
	var netErr net.Error
	switch {
	case errors.Is(err, errOldIncarnation):
		l.config.Logger.Debug("refused a peer connection", "remote", remote.String(), "error", err)
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, net.ErrClosed), errors.As(err, &netErr) && netErr.Timeout():
	default:
		l.config.OnReject()
		host, _, _ := net.SplitHostPort(remote.String())
		if isRejection(err) {
			err = newRejectionError("the caller")
		}
		if l.warnings.allow(host + " " + err.Error()) {
			l.config.Logger.Warn("refused a peer connection", "remote", remote.String(), "error", err)
		}
	}
}

// serverHandshake shakes hands and reads the caller's hello: whom it calls, and who it is.
func (l *Link) serverHandshake(conn *tls.Conn) (Address, error) {
	ctx, cancel := context.WithTimeout(context.Background(), handshakeTimeout)
	defer cancel()
	if err := conn.HandshakeContext(ctx); err != nil {
		return Address{}, err
	}
	identity, err := seal.PeerIdentity(conn.ConnectionState())
	if err != nil {
		return Address{}, err
	}
	if err := conn.SetReadDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return Address{}, err
	}
	target, caller, err := readHello(conn)
	if err != nil {
		return Address{}, err
	}
	if self := l.config.Self.ID; target.ID != "" && target.ID != self {
		if NodeName(target.ID) == NodeName(self) {
			return Address{}, fmt.Errorf("%w: %s was called, this is %s", errOldIncarnation, target.ID, self)
		}
		return Address{}, fmt.Errorf("%w: %s was called, this is %s", errWrongNode, target.ID, self)
	}
	if NodeName(caller.ID) != identity.Node {
		return Address{}, fmt.Errorf("node %q calls itself %q", identity.Node, caller.ID)
	}
	return caller, conn.SetReadDeadline(time.Time{})
}

// fallbackDelay is how long an address has for answering before the next one is tried beside it.
const fallbackDelay = 250 * time.Millisecond

var errNoAddress = errors.New("no address was found")

// Dial opens a connection of a protocol to a node, wherever the book finds it.
func (l *Link) Dial(ctx context.Context, protocol string, to Address) (*tls.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	type dialResult struct {
		conn *tls.Conn
		err  error
	}
	results := make(chan dialResult)
	try := func(at endpoint) {
		conn, err := l.dialAddress(ctx, protocol, to, at.address)
		if err == nil {
			l.book.recordSuccess(at)
		}
		select {
		case results <- dialResult{conn, err}:
		case <-ctx.Done(): // another address was quicker
			if conn != nil {
				_ = conn.NetConn().Close()
			}
		}
	}
	found := l.book.endpoints(ctx, to)
	tried := map[string]bool{}
	var failed error
	var waiting []endpoint
	var next <-chan time.Time
	for running := 0; ; {
		if len(waiting) > 0 && (running == 0 || next == nil) {
			go try(waiting[0])
			waiting = waiting[1:]
			running++
			next = time.After(fallbackDelay)
		}
		// Who dials again finds what a slow name server says meanwhile.
		if running == 0 && (found == nil || len(tried) > 0 && next == nil) {
			if failed == nil { // the search was cut off before it said anything
				failed = fmt.Errorf("dial peer %s: %w", to.Host, cmp.Or(ctx.Err(), errNoAddress))
			}
			return nil, failed
		}
		select {
		case at, more := <-found:
			switch {
			case !more:
				found = nil
			case at.err != nil:
				failed = errors.Join(failed, fmt.Errorf("dial peer: %w", at.err))
			case !tried[at.address]:
				tried[at.address] = true
				waiting = append(waiting, at)
			}
		case m := <-results:
			if m.err == nil {
				return m.conn, nil
			}
			failed = errors.Join(failed, m.err)
			running--
		case <-next:
			next = nil
		case <-ctx.Done():
			return nil, errors.Join(failed, fmt.Errorf("dial peer %s: %w", to.Host, ctx.Err()))
		}
	}
}

// dialAddress opens a connection to an IP address and port, and makes sure that the node is there.
func (l *Link) dialAddress(ctx context.Context, protocol string, to Address, address string) (*tls.Conn, error) {
	conn, err := l.config.Dial(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("dial peer: %w", err)
	}
	timeout := peerAckTimeout
	if protocol == ProtocolRaft {
		timeout = raftAckTimeout
	}
	tracked, err := l.track(conn, timeout)
	if err != nil {
		return nil, err
	}
	node := ""
	if to.ID != "" {
		node = NodeName(to.ID)
	}
	config := l.config.Credentials.ClientConfig(node)
	config.NextProtos = []string{protocol}
	secure := tls.Client(tracked, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = tracked.Close()
		l.recordFailure(to, err)
		return nil, fmt.Errorf("meet peer %s: %w", address, err)
	}
	if secure.ConnectionState().NegotiatedProtocol != protocol {
		_ = tracked.Close()
		return nil, fmt.Errorf("meet peer %s: it does not speak %s", address, protocol)
	}
	if _, err := secure.Write(encodeHello(to, l.config.Self)); err != nil {
		_ = tracked.Close()
		return nil, fmt.Errorf("greet peer %s: %w", address, err)
	}
	recordPeerCertificate(secure)
	return secure, nil
}

func encodeHello(target, caller Address) []byte {
	var w wire.Writer
	w.Text(string(target.ID))
	w.Text(string(caller.ID))
	w.Text(caller.Host)
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(w.Bytes()))), w.Bytes()...) //nolint:gosec // names are short
}

func readHello(r io.Reader) (target, caller Address, err error) {
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return target, caller, err
	}
	n := binary.BigEndian.Uint16(size[:])
	if n > maxHello {
		return target, caller, fmt.Errorf("hello of %d bytes", n)
	}
	text := make([]byte, n)
	if _, err := io.ReadFull(r, text); err != nil {
		return target, caller, err
	}
	fields := wire.NewReader(string(text))
	target.ID = raft.ServerID(fields.Text())
	caller = Address{ID: raft.ServerID(fields.Text()), Host: fields.Text()}
	return target, caller, fields.Done()
}

// Fence closes the listener and every connection, and refuses new ones: to the peers this node is gone. Only this makes
// them elect another leader when the disk hangs, for raft's own shutdown would wait for the disk.
func (l *Link) Fence() {
	l.mu.Lock()
	if l.fenced {
		l.mu.Unlock()
		return
	}
	l.fenced = true
	conns := make([]net.Conn, 0, len(l.conns))
	for conn := range l.conns {
		conns = append(conns, conn)
	}
	close(l.stopped)
	l.mu.Unlock()
	_ = l.config.Listener.Close()
	for _, conn := range conns {
		_ = conn.Close()
	}
}

// setCaller notes who called on a connection.
func (l *Link) setCaller(conn net.Conn, id raft.ServerID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.conns[conn]; open {
		l.conns[conn] = id
	}
}

// Disconnect closes every connection on which a server called.
func (l *Link) Disconnect(id raft.ServerID) {
	l.mu.Lock()
	var matched []net.Conn
	for conn, caller := range l.conns {
		if caller == id {
			matched = append(matched, conn)
		}
	}
	l.mu.Unlock()
	for _, conn := range matched {
		_ = conn.Close()
	}
}

// Wait returns once no accepted connection is being served any more; call it after Fence.
func (l *Link) Wait() { l.done.Wait() }

// trackedConn is a TCP connection that the fence knows.
type trackedConn struct {
	net.Conn
	link *Link

	certificate atomic.Pointer[x509.Certificate] // of the other end; nil: not known yet
	checked     *seal.Authorities                // that trust it; only for recheck
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.link.mu.Lock()
	delete(c.link.conns, c)
	c.link.mu.Unlock()
	return c.Conn.Close()
}

// After how long without an acknowledgement, or with a peer that takes nothing, a connection is given up. TCP by itself
// doubles its pauses for minutes, and would go on waiting long after a partition has healed. raft sends snapshots on its
// connections, and a peer with a slow disk may be a while in taking them.
const (
	peerAckTimeout = time.Second
	raftAckTimeout = 5 * time.Second
)

func setTCPUserTimeout(conn net.Conn, timeout time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
	})
}

func (l *Link) track(conn net.Conn, timeout time.Duration) (net.Conn, error) {
	tracked := &trackedConn{Conn: conn, link: l}
	setTCPUserTimeout(conn, timeout)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fenced {
		_ = conn.Close()
		return nil, errFenced
	}
	l.conns[tracked] = ""
	return tracked, nil
}

// streamLayer gives raft's transport its connections.
type streamLayer struct{ *Link }

// StreamLayer returns raft's side of the link.
func (l *Link) StreamLayer() raft.StreamLayer { return streamLayer{l} }

// Accept implements net.Listener.
func (s streamLayer) Accept() (net.Conn, error) {
	select {
	case conn := <-s.streams:
		return conn, nil
	case <-s.stopped:
		return nil, errFenced
	}
}

// Close implements net.Listener. The fence closes the listener, which is not raft's alone.
func (s streamLayer) Close() error { return nil }

// Addr implements net.Listener: the address under which this node is a member.
func (s streamLayer) Addr() net.Addr { return s.config.Self }

// Dial implements raft.StreamLayer. A node that calls itself, as the crash watch does, gets a pipe.
func (s streamLayer) Dial(server raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	to := ParseAddress(server)
	if to.ID == "" {
		return nil, fmt.Errorf("server address %q names no node", server)
	}
	if to.ID != s.config.Self.ID {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		conn, err := s.Link.Dial(ctx, ProtocolRaft, to)
		if err != nil {
			return nil, err
		}
		return conn, nil
	}
	near, far := net.Pipe()
	tracked, err := s.track(near, peerAckTimeout)
	if err != nil {
		return nil, err
	}
	select {
	case s.streams <- far:
		return tracked, nil
	case <-s.stopped:
		return nil, errFenced
	}
}
