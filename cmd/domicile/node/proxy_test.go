package node

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/pires/go-proxyproto"
)

// A trusted layer 4 load balancer can pass the client's IP address with either version of the PROXY protocol. If it
// omits the header, the connection is rejected. A header from any other peer is treated as an invalid HTTP request.
func TestProxyProtocol_acceptsHeaderOnlyFromTrustedPeers(t *testing.T) {
	t.Parallel()
	send := func(trusted, header string) (result string) {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := http.Server{
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.RemoteAddr) }),
		}
		go func() {
			_ = server.Serve(newProxyProtocolListener(listener, []netip.Prefix{netip.MustParsePrefix(trusted)}))
		}()
		defer server.Close()
		conn, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_, _ = fmt.Fprintf(conn, "%sGET / HTTP/1.1\r\nHost: us\r\n\r\n", header)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			return "nothing"
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return fmt.Sprint(response.StatusCode, " ", string(body))
	}
	client := &net.TCPAddr{IP: net.ParseIP("203.0.113.7"), Port: 51234}
	headerV2, err := proxyproto.HeaderProxyFromAddrs(2, client, &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 443}).Format()
	if err != nil {
		t.Fatal(err)
	}
	const headerV1, trusted, others = "PROXY TCP4 203.0.113.7 192.0.2.1 51234 443\r\n", "127.0.0.0/8", "10.0.0.0/8"
	for name, c := range map[string]struct{ trusted, header, want string }{
		"version 1":                    {trusted, headerV1, "200 203.0.113.7:51234"},
		"version 2":                    {trusted, string(headerV2), "200 203.0.113.7:51234"},
		"load balancer without header": {trusted, "", "nothing"}, "client with header": {others, headerV1, "400 "},
		"a client": {others, "", "200 127.0.0.1:"},
	} {
		if got := send(c.trusted, c.header); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
