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
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"domicile/fsm/wire"
	"domicile/internal/seal"
)

// The protocols that the listener serves besides ProtocolRaft. All are negotiated with ALPN.
const (
	ProtocolCall  = "domicile-call/1"  // calls between nodes; see frame.go
	ProtocolWatch = "domicile-watch/1" // idle connection for crash detection; see cluster/crashwatch.go
)

const (
	handshakeTimeout = 5 * time.Second
	// maxHandshakes is the maximum number of concurrent incoming handshakes.
	maxHandshakes = 64
	maxHello      = 1024
)

var (
	errFenced = errors.New("this node has disconnected from its peers")
	// errWrongNode is returned when a peer dials this node but intended to reach another one.
	errWrongNode = errors.New("the caller expected a different node at this network address")
	// errOldIncarnation is returned when a peer tries to reach a previous incarnation of this node. A node gets a new
	// incarnation whenever its data directory is replaced.
	errOldIncarnation = errors.New("the caller used an outdated ID for this node")
)

// Conn is an accepted connection. From identifies the caller, based on its certificate and its hello message.
type Conn struct {
	*tls.Conn
	From Address
}

// Config configures a Link.
type Config struct {
	Self        Address
	Credentials *seal.PeerCredentials
	Listener    net.Listener // nil for a link that only dials
	// Dial opens a TCP connection to an IP address and port.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Resolve returns the IP addresses of a host name.
	Resolve  func(ctx context.Context, host string) ([]string, error)
	Logger   *slog.Logger
	OnReject func() // called for each incoming connection that is rejected during the handshake
	// OnMisdirected, if set, is called when an authenticated node expected another server ID at this address.
	OnMisdirected func(from Address)
	// CheckBlocked, if set, is called for each incoming connection. It returns nil to accept the caller. Otherwise the
	// caller is blocked, and receives the returned bytes as the response to its first call.
	CheckBlocked func(from Address) []byte
}

// Link manages all of a node's connections to its peers. It has one listener and uses mutual TLS 1.3. Both ends verify
// the region and cluster before they exchange any data. Fence closes all connections at once.
type Link struct {
	config Config
	book   *addressBook

	certificates certificateState
	oldRelease   atomic.Pointer[dialFailure] // the latest refusal of a peer for its release
	warnings     logThrottle

	streams chan net.Conn // Raft connections for the transport
	onCall  func(Conn)
	onWatch func(Conn)

	stopped chan struct{}
	done    sync.WaitGroup

	mu sync.Mutex
	// conns holds all open TCP connections, with the caller's ID for each incoming one. It is guarded by mu.
	conns  map[net.Conn]raft.ServerID
	fenced bool // guarded by mu
}

// NewLink returns a Link that is ready to dial. Call Serve to accept connections.
func NewLink(config Config) *Link {
	return &Link{
		config: config, book: newAddressBook(config.Resolve),
		streams: make(chan net.Conn), stopped: make(chan struct{}), conns: make(map[net.Conn]raft.ServerID),
	}
}

// RecordAddress records the address that a node announced for itself, for example in its hello message.
func (l *Link) RecordAddress(node Address) { l.book.set(node) }

// RecordAddressIfUnknown records a node's address as reported by another node. It does not overwrite a known address.
func (l *Link) RecordAddressIfUnknown(node Address) { l.book.setIfUnknown(node) }

// KnownAddresses returns the last known addresses of other nodes, in the form id@host:port.
func (l *Link) KnownAddresses() []string { return l.book.list() }

// LastAddress returns the last known host:port of a node, or "" if there is none.
func (l *Link) LastAddress(id raft.ServerID) string { return l.book.lastAddress(id) }

// Serve accepts connections in the background until Fence is called. The onCall and onWatch handlers take ownership of
// the connection, and must not return while it is still in use.
func (l *Link) Serve(onCall, onWatch func(Conn)) {
	l.onCall, l.onWatch = onCall, onWatch
	l.done.Go(l.acceptLoop)
	l.done.Go(l.recheckCertificates)
}

func (l *Link) acceptLoop() {
	slots := make(chan struct{}, maxHandshakes)
	for {
		conn, err := l.config.Listener.Accept()
		if err != nil {
			select {
			case <-l.stopped:
				return
			case <-time.After(10 * time.Millisecond): // the process has probably run out of file descriptors
				l.config.Logger.Warn("cannot accept a peer connection", "error", err)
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

// handleConn authenticates the caller and passes the connection to the handler for its protocol.
func (l *Link) handleConn(conn net.Conn, handshakeDone func()) {
	config := l.config.Credentials.ServerConfig()
	config.NextProtos = slices.Concat(raftProtocols, []string{ProtocolCall, ProtocolWatch})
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
			rejectBlockedPeer(secure, response)
			return
		}
	}
	recordPeerCertificate(secure)
	l.setCaller(conn, from.ID)
	l.RecordAddress(from)
	l.book.recordRemoteIP(from, conn.RemoteAddr())
	switch protocol := secure.ConnectionState().NegotiatedProtocol; {
	case slices.Contains(raftProtocols, protocol):
		if l.checkRelease(secure, from) != nil {
			_ = conn.Close()
			return
		}
		select {
		case l.streams <- secure:
		case <-l.stopped:
			_ = conn.Close()
		}
	case protocol == ProtocolCall:
		l.onCall(Conn{secure, from})
		_ = conn.Close()
	case protocol == ProtocolWatch:
		l.onWatch(Conn{secure, from})
		_ = conn.Close()
	default:
		_ = conn.Close()
	}
}

// rejectBlockedPeer responds to the first call from a blocked node and then closes the connection. The response explains to
// the node's operator why the node is blocked.
func rejectBlockedPeer(conn *tls.Conn, response []byte) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	if conn.ConnectionState().NegotiatedProtocol != ProtocolCall {
		return
	}
	if first, err := ReadFrame(bufio.NewReader(conn)); err == nil {
		_ = NewOutbox().Send(conn, KindResponse, first.Number, response)
	}
}

// reportRejection counts and logs a rejected connection. It does not count network errors. It also does not count calls
// to this node's previous ID, which are expected until peers learn that the node has lost its data.
func (l *Link) reportRejection(remote net.Addr, err error) {
	var netErr net.Error
	switch {
	case errors.Is(err, errOldIncarnation):
		l.config.Logger.Debug("refused a peer connection", "remote", remote.String(), "error", err)
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, net.ErrClosed),
		errors.As(err, &netErr) && netErr.Timeout():
	default:
		l.config.OnReject()
		host, _, _ := net.SplitHostPort(remote.String())
		if isCertificateRejection(err) {
			err = newRejectionError("the caller")
		}
		if l.warnings.allow(host + " " + err.Error()) {
			l.config.Logger.Warn("refused a peer connection", "remote", remote.String(), "error", err)
		}
	}
}

// serverHandshake performs the TLS handshake, verifies the hello message, and returns the caller's address. The hello
// message identifies both the caller and the node that the caller expects to reach.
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
	if NodeName(caller.ID) != identity.Node {
		return Address{}, fmt.Errorf("caller has a certificate for node %q, but claims the ID %q", identity.Node, caller.ID)
	}
	if self := l.config.Self.ID; target.ID != "" && target.ID != self {
		if l.config.OnMisdirected != nil {
			l.config.OnMisdirected(caller)
		}
		if NodeName(target.ID) == NodeName(self) {
			return Address{}, fmt.Errorf("%w: expected %s, but this node is %s", errOldIncarnation, target.ID, self)
		}
		return Address{}, fmt.Errorf("%w: expected %s, but this node is %s", errWrongNode, target.ID, self)
	}
	return caller, conn.SetReadDeadline(time.Time{})
}

// fallbackDelay is how long Dial waits for a connection attempt before it starts the next one in parallel.
const fallbackDelay = 250 * time.Millisecond

var errNoAddress = errors.New("no IP address found")

// Dial opens a connection to a node for the given protocol. It tries each of the node's known network addresses.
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
		case <-ctx.Done(): // another attempt succeeded first, or the dial was canceled
			if conn != nil {
				_ = conn.NetConn().Close()
			}
		}
	}
	found := l.book.resolveEndpoints(ctx, to)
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
		// Once all known addresses have failed, do not wait for a slow DNS lookup. The next dial will use the lookup's
		// result.
		if running == 0 && (found == nil || len(tried) > 0 && next == nil) {
			if failed == nil { // the lookup ended without any result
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

// dialAddress connects to an IP address and port, verifies the peer's certificate, and sends the hello message.
func (l *Link) dialAddress(ctx context.Context, protocol string, to Address, address string) (*tls.Conn, error) {
	conn, err := l.config.Dial(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("dial peer: %w", err)
	}
	timeout, offered := peerAckTimeout, []string{protocol}
	if protocol == ProtocolRaft {
		timeout, offered = raftAckTimeout, raftProtocols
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
	config.NextProtos = offered
	secure := tls.Client(tracked, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = tracked.Close()
		l.recordFailure(to, err)
		return nil, fmt.Errorf("TLS handshake with peer %s failed: %w", address, err)
	}
	if !slices.Contains(offered, secure.ConnectionState().NegotiatedProtocol) {
		_ = tracked.Close()
		return nil, fmt.Errorf("peer %s does not support protocol %s", address, protocol)
	}
	if _, err := secure.Write(encodeHello(to, l.config.Self)); err != nil {
		_ = tracked.Close()
		return nil, fmt.Errorf("cannot send the hello message to peer %s: %w", address, err)
	}
	recordPeerCertificate(secure)
	return secure, nil
}

func encodeHello(target, caller Address) []byte {
	var w wire.Writer
	w.Text(string(target.ID))
	w.Text(string(caller.ID))
	w.Text(caller.Host)
	// The length fits in 16 bits, because the hello message contains only short names.
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(w.Bytes()))), w.Bytes()...)
}

func readHello(r io.Reader) (target, caller Address, err error) {
	var size [2]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return target, caller, err
	}
	n := binary.BigEndian.Uint16(size[:])
	if n > maxHello {
		return target, caller, fmt.Errorf("hello message of %d bytes is too large", n)
	}
	text := make([]byte, n)
	if _, err := io.ReadFull(r, text); err != nil {
		return target, caller, err
	}
	fields := wire.NewReader(string(text))
	target.ID = raft.ServerID(fields.Text())
	caller = Address{ID: raft.ServerID(fields.Text()), Host: fields.Text()}
	return target, caller, fields.Finish()
}

// Fence closes the listener and all connections, and prevents new ones, so that the node appears to be down. If the
// disk hangs, this is the only way to make the peers elect another leader, because shutting down Raft would block on
// the disk.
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
	if l.config.Listener != nil {
		_ = l.config.Listener.Close()
	}
	for _, conn := range conns {
		_ = conn.Close()
	}
}

// setCaller records the server ID of the caller on an incoming connection.
func (l *Link) setCaller(conn net.Conn, id raft.ServerID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, open := l.conns[conn]; open {
		l.conns[conn] = id
	}
}

// Disconnect closes all incoming connections from the given server.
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

// Wait blocks until the handlers of all accepted connections have returned. Call it after Fence.
func (l *Link) Wait() { l.done.Wait() }

// trackedConn is a TCP connection that is registered with its Link, so that Fence can close it.
type trackedConn struct {
	net.Conn
	link *Link

	certificate atomic.Pointer[x509.Certificate] // the peer's certificate; nil until the handshake is complete
	// checked holds the CAs that were last used to verify the certificate. It is accessed only by recheckCertificates.
	checked *seal.Authorities
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.link.mu.Lock()
	delete(c.link.conns, c)
	c.link.mu.Unlock()
	return c.Conn.Close()
}

// These timeouts limit how long sent data may remain unacknowledged or unread before the connection is closed. Without
// them, TCP would back off for minutes, long after a partition has healed. Raft connections have a longer timeout,
// because a peer with a slow disk may take a long time to read a snapshot.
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

// streamLayer implements raft.StreamLayer on top of a Link.
type streamLayer struct{ *Link }

// StreamLayer returns the raft.StreamLayer that Raft's transport uses to dial and accept connections.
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

// Close implements net.Listener. It does nothing, because the listener is shared with other protocols and is closed by
// Fence.
func (s streamLayer) Close() error { return nil }

// Addr implements net.Listener. It returns this node's address in the Raft configuration.
func (s streamLayer) Addr() net.Addr { return s.config.Self }

// Dial implements raft.StreamLayer. If the node dials itself, as it does during crash detection, Dial returns an
// in-memory pipe.
func (s streamLayer) Dial(server raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	to := ParseAddress(server)
	if to.ID == "" {
		return nil, fmt.Errorf("server address %q has no node ID", server)
	}
	if to.ID != s.config.Self.ID {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		conn, err := s.Link.Dial(ctx, ProtocolRaft, to)
		if err != nil {
			return nil, err
		}
		if err := s.checkRelease(conn, to); err != nil {
			_ = conn.NetConn().Close()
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
