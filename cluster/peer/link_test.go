package peer

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"domicile/internal/seal"
)

// testCA issues node certificates for one region.
type testCA struct {
	t    *testing.T
	cert []byte
	key  seal.Secret

	resolve  func(ctx context.Context, host string) ([]string, error)
	rejected atomic.Int64
}

func newTestCA(t *testing.T, region string) *testCA {
	t.Helper()
	cert, key, err := seal.NewAuthority(region, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return &testCA{t: t, cert: cert, key: key}
}

// listen starts a Link for a node. Incoming ProtocolCall connections are sent to the given channel.
func (c *testCA) listen(node, incarnation string, calls chan<- Conn) *Link {
	c.t.Helper()
	cert, key, err := seal.IssueNodeCertificate(c.cert, c.key, node, nil, time.Now(), time.Hour)
	if err != nil {
		c.t.Fatal(err)
	}
	dir := c.t.TempDir()
	for name, content := range map[string][]byte{"crt": cert, "key": []byte(key.Reveal()), "ca": c.cert} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			c.t.Fatal(err)
		}
	}
	creds, err := seal.LoadPeerCredentials(filepath.Join(dir, "crt"), filepath.Join(dir, "key"), filepath.Join(dir, "ca"))
	if err != nil {
		c.t.Fatal(err)
	}
	listener, err := new(net.ListenConfig).Listen(c.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	l := NewLink(Config{
		Self:        Address{ID: NewServerID(node, incarnation), Host: listener.Addr().String()},
		Credentials: creds,
		Listener:    listener,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
		Resolve:  c.resolve,
		Logger:   slog.New(slog.DiscardHandler),
		OnReject: func() { c.rejected.Add(1) },
	})
	l.Serve(func(from Conn) {
		calls <- from
		_, _ = io.Copy(io.Discard, from)
	}, func(Conn) {})
	c.t.Cleanup(func() {
		l.Fence()
		l.Wait()
	})
	return l
}

// isClosedByPeer reports whether the peer closes the connection within ten seconds.
func isClosedByPeer(t *testing.T, conn net.Conn) bool {
	t.Helper()
	if err := conn.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		return true
	}
	_, err := conn.Read(make([]byte, 1))
	return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
}

func TestLink_identifiesCaller(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 1)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	conn, err := a.Dial(t.Context(), ProtocolCall, b.config.Self)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if from := <-calls; from.From != a.config.Self {
		t.Errorf("caller = %v, want %v", from.From, a.config.Self)
	}
}

// A dial that is canceled during address lookup must return an error, not a nil connection with a nil error.
func TestLink_canceledDialReturnsError(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 1)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var wg sync.WaitGroup
	for range 64 { // use many goroutines, so that the lookup sometimes finishes first
		wg.Go(func() {
			for range 500 {
				if conn, err := a.Dial(ctx, ProtocolCall, b.config.Self); conn != nil || !errors.Is(err, context.Canceled) {
					t.Errorf("connection %v, error %v", conn, err)
					return
				}
			}
		})
	}
	wg.Wait()
}

// A node that lost its disk has a new identity. It must not store entries or vote under its old ID.
func TestLink_rejectsCallToOldIncarnation(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 1)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "2", calls)
	oldAddress := Address{ID: NewServerID("b", "1"), Host: b.config.Self.Host}
	conn, err := a.Dial(t.Context(), ProtocolCall, oldAddress)
	if err != nil {
		return
	}
	if !isClosedByPeer(t, conn) {
		t.Error("the new incarnation accepted a call for the old one")
	}
}

func TestLink_rejectsWrongNodeAtAddress(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 1)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	wrong := Address{ID: NewServerID("c", "1"), Host: b.config.Self.Host}
	if _, err := a.Dial(t.Context(), ProtocolRaft, wrong); err == nil || !strings.Contains(err.Error(), `"b"`) {
		t.Errorf("dial to c at the address of b: %v, want an error that names b", err)
	}
}

// The node name that a caller announces must match the name in its certificate.
func TestLink_rejectsCertificateNameMismatch(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 1)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	a.config.Self.ID = NewServerID("c", "1")
	conn, err := a.Dial(t.Context(), ProtocolCall, b.config.Self)
	if err != nil {
		t.Fatal(err)
	}
	if !isClosedByPeer(t, conn) {
		t.Error("accepted a caller whose name differs from its certificate")
	}
}

func TestLink_rejectsOtherRegion(t *testing.T) {
	calls := make(chan Conn, 1)
	us := newTestCA(t, "us").listen("a", "1", calls)
	eu := newTestCA(t, "eu").listen("b", "1", calls)
	_, err := us.Dial(t.Context(), ProtocolCall, Address{Host: eu.config.Self.Host})
	if err == nil || !strings.Contains(err.Error(), `region "eu"`) {
		t.Errorf("dial to another region: %v, want an error that names the region", err)
	}
}

func TestFence_blocksAllConnections(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 1)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	conn, err := a.Dial(t.Context(), ProtocolCall, b.config.Self)
	if err != nil {
		t.Fatal(err)
	}
	<-calls
	b.Fence()
	if !isClosedByPeer(t, conn) {
		t.Error("connection is still open after Fence")
	}
	if _, err := a.Dial(t.Context(), ProtocolCall, b.config.Self); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("dial to a fenced node: %v, want connection refused", err)
	}
	if _, err := b.Dial(t.Context(), ProtocolCall, a.config.Self); !errors.Is(err, errFenced) {
		t.Errorf("dial by a fenced node: %v, want %v", err, errFenced)
	}
}
