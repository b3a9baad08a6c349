package peer

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// withHostName returns the node's address with the loopback IP address replaced by the host name b.test.
func withHostName(node Address) Address {
	return Address{ID: node.ID, Host: strings.Replace(node.Host, "127.0.0.1", "b.test", 1)}
}

// mustDial opens and closes a connection, and fails the test if the dial fails.
func mustDial(t *testing.T, from *Link, to Address) {
	t.Helper()
	conn, err := from.Dial(t.Context(), ProtocolCall, to)
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}

// A follower must reach its peers immediately, even though Go's resolver waits five seconds for an unresponsive name
// server.
func TestDial_usesCachedAddressWhileDNSIsDown(t *testing.T) {
	var dnsDown atomic.Bool
	eu := newTestCA(t, "eu")
	eu.resolve = func(context.Context, string) ([]string, error) {
		if dnsDown.Load() {
			<-t.Context().Done() // A dial that waited for this lookup would time out.
			return nil, t.Context().Err()
		}
		return []string{"127.0.0.1"}, nil
	}
	calls := make(chan Conn, 8)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	mustDial(t, a, withHostName(b.config.Self))
	dnsDown.Store(true)
	mustDial(t, a, withHostName(b.config.Self))
	// Dialing a stopped node must fail quickly, because crash detection depends on it.
	b.Fence()
	_, err := a.Dial(t.Context(), ProtocolWatch, withHostName(b.config.Self))
	if !errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("dial to a stopped node: %v, want connection refused before the timeout", err)
	}
}

// If a DNS result arrives after a dial has timed out, the next dial must use it. This happens when the system resolver
// falls back to the second name server, which takes five seconds.
func TestDial_cachesLateDNSResponse(t *testing.T) {
	release := make(chan struct{})
	var lookups atomic.Int64
	eu := newTestCA(t, "eu")
	eu.resolve = func(context.Context, string) ([]string, error) {
		if lookups.Add(1) > 1 {
			<-t.Context().Done() // Only the first lookup ever gets a response.
			return nil, t.Context().Err()
		}
		<-release
		return []string{"127.0.0.1"}, nil
	}
	calls := make(chan Conn, 8)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, err := a.Dial(ctx, ProtocolCall, withHostName(b.config.Self))
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("dial without an address: %v, want a timeout", err)
		}
	}
	if n := lookups.Load(); n > 1 {
		t.Errorf("got %d lookups, want 1 shared by both dials", n)
	}
	time.AfterFunc(50*time.Millisecond, func() { close(release) })
	mustDial(t, a, withHostName(b.config.Self))
}

// If the cached address fails, Dial uses the result of the new DNS lookup.
func TestDial_followsDNSChange(t *testing.T) {
	var ip atomic.Value
	ip.Store("127.0.0.9")
	eu := newTestCA(t, "eu")
	eu.resolve = func(context.Context, string) ([]string, error) { return []string{ip.Load().(string)}, nil }
	calls := make(chan Conn, 8)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	if _, err := a.Dial(t.Context(), ProtocolCall, withHostName(b.config.Self)); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatalf("dial to an unused address: %v, want connection refused", err)
	}
	ip.Store("127.0.0.1")
	mustDial(t, a, withHostName(b.config.Self))
}

func TestDial_reportsUnknownHost(t *testing.T) {
	eu := newTestCA(t, "eu")
	eu.resolve = func(_ context.Context, host string) ([]string, error) {
		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	a := eu.listen("a", "1", make(chan Conn, 1))
	_, err := a.Dial(t.Context(), ProtocolCall, Address{Host: "nobody.test:7000"})
	if err == nil || !strings.Contains(err.Error(), "lookup nobody.test: no such host") {
		t.Errorf("dial to an unknown name: %v", err)
	}
}

// A node that has moved is dialed at the address that it last announced, even if the Raft configuration still has its
// old address.
func TestDial_findsMovedNodeAtAnnouncedAddress(t *testing.T) {
	eu := newTestCA(t, "eu")
	calls := make(chan Conn, 8)
	a, b := eu.listen("a", "1", calls), eu.listen("b", "1", calls)
	oldAddress := Address{ID: b.config.Self.ID, Host: "127.0.0.9:1"}
	if _, err := a.Dial(t.Context(), ProtocolCall, oldAddress); err == nil {
		t.Fatal("dial to the old address succeeded, want an error")
	}
	mustDial(t, b, a.config.Self)
	<-calls // Wait until node a has received the hello message from node b.
	mustDial(t, a, oldAddress)
	if got := a.LastAddress(b.config.Self.ID); got != b.config.Self.Host {
		t.Errorf("last address of b = %q, want %q", got, b.config.Self.Host)
	}
}

// After a node's disk is replaced, peers keep dialing the node's old identity until it is removed from the cluster.
// These attempts must not be counted as rejected connections.
func TestLink_rejectionCountExcludesReplacedNodes(t *testing.T) {
	eu, us := newTestCA(t, "eu"), newTestCA(t, "us")
	calls := make(chan Conn, 8)
	a := eu.listen("a", "1", calls)
	b := eu.listen("b", "2", calls)
	outsider := us.listen("a", "1", calls)
	oldAddress := Address{ID: NewServerID("b", "1"), Host: b.config.Self.Host}
	if conn, err := a.Dial(t.Context(), ProtocolCall, oldAddress); err == nil && !isClosedByPeer(t, conn) {
		t.Error("the new incarnation accepted a call for the old one")
	}
	if n := eu.rejected.Load(); n != 0 {
		t.Errorf("counted %d rejections for calls to the old incarnation, want 0", n)
	}
	_, _ = outsider.Dial(t.Context(), ProtocolCall, b.config.Self)
	for deadline := time.Now().Add(10 * time.Second); eu.rejected.Load()+us.rejected.Load() == 0; {
		if time.Now().After(deadline) {
			t.Fatal("the connection from another region was not counted as rejected")
		}
		time.Sleep(time.Millisecond)
	}
}
