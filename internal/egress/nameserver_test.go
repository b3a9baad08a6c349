package egress

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/internal/egress/dnstest"
)

const testHostname = "idp.acme.example"

// newTestNameservers returns a set of name servers with a short delay between queries.
func newTestNameservers(servers ...*dnstest.Server) *nameservers {
	n := newNameservers(func() []netip.AddrPort {
		var list []netip.AddrPort
		for _, server := range servers {
			list = append(list, netip.MustParseAddrPort(server.Address))
		}
		return list
	})
	n.delay = 50 * time.Millisecond
	return n
}

func startDNSServer(t *testing.T) *dnstest.Server {
	t.Helper()
	server := dnstest.New(t)
	server.SetAddresses(testHostname, []netip.Addr{netip.MustParseAddr("127.0.0.1")})
	server.SetTXT(testHostname, strings.Repeat("x", 300), strings.Repeat("y", 300))
	return server
}

// If the first server fails, sends an invalid response or does not respond, the second server answers the same
// query, without waiting for the Go resolver to time out and dial again. An unresponsive server is then moved to the end of the
// list. Lookups must also succeed if the response is too large for UDP.
func TestNameservers_failOverToNextServer(t *testing.T) {
	for name, mode := range map[string]dnstest.Mode{
		"silent": dnstest.Silent, "failing": dnstest.Failing, "refusing": dnstest.Refusing, "garbled": dnstest.Garbled,
	} {
		t.Run(name, func(t *testing.T) {
			first, second := startDNSServer(t), startDNSServer(t)
			first.SetMode(mode)
			servers := newTestNameservers(first, second)
			r := servers.newResolver()
			var dials atomic.Int32
			r.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				dials.Add(1)
				return servers.dial(ctx, network, address)
			}
			found, err := r.LookupNetIP(t.Context(), "ip4", testHostname+".")
			if err != nil || len(found) != 1 || found[0].Unmap() != netip.MustParseAddr("127.0.0.1") {
				t.Fatalf("%v, %v", found, err)
			}
			if dials.Load() != 1 {
				t.Errorf("the Go resolver made %d attempts", dials.Load())
			}
			if mode == dnstest.Silent {
				servers.delay = time.Hour // A slow response from the second server must not cause a query to the first.
			}
			queriesBefore := first.QueryCount("udp")
			records, err := r.LookupTXT(t.Context(), testHostname+".")
			if err != nil || len(records) != 2 || len(records[1]) != 300 {
				t.Errorf("%v, %v", records, err)
			}
			if extra := first.QueryCount("udp") - queriesBefore; extra != 0 && mode == dnstest.Silent {
				t.Errorf("the silent server got %d more queries, want 0", extra)
			}
		})
	}
}

// A query is retried even if there is only one server.
func TestNameservers_retryAfterLostPacket(t *testing.T) {
	server := startDNSServer(t)
	server.SetMode(dnstest.Silent)
	r := newTestNameservers(server).newResolver()
	found := make(chan error)
	go func() {
		_, err := r.LookupNetIP(t.Context(), "ip4", testHostname+".")
		found <- err
	}()
	for deadline := time.Now().Add(time.Minute); server.QueryCount("udp") == 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the server received no query")
		}
	}
	server.SetMode(dnstest.Normal)
	if err := <-found; err != nil {
		t.Error(err)
	}
}

func TestParseServers(t *testing.T) {
	for conf, want := range map[string]string{
		"": "", "search acme.example\nnameserver 192.0.2.1\n": "192.0.2.1:53",
		"nameserver\t192.0.2.1 # first\r\n nameserver 2001:db8::1\n;nameserver 192.0.2.2\nnameserver": "192.0.2.1:53 [2001:db8::1]:53",
		"nameserver fe80::1%eth0\nnameserver x\nnameserver ::ffff:192.0.2.3":                          "[fe80::1%eth0]:53 192.0.2.3:53",
		strings.Repeat("nameserver 192.0.2.1\n",
			5): "192.0.2.1:53 192.0.2.1:53 192.0.2.1:53",
	} {
		var got []string
		for _, server := range parseServers(conf) {
			got = append(got, server.String())
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%q: %v", conf, got)
		}
	}
}

func FuzzParseServers(f *testing.F) {
	f.Add("nameserver 192.0.2.1\nnameserver ::1\n")
	f.Fuzz(func(t *testing.T, conf string) {
		if servers := parseServers(conf); len(servers) > maxServers {
			t.Errorf("%v", servers)
		}
	})
}
