package node

import (
	"net"
	"net/netip"
	"slices"

	"github.com/pires/go-proxyproto"
)

// newProxyProtocolListener wraps a listener so that it reads the client's IP address from a PROXY protocol header (v1
// or v2). Trusted layer 4 load balancers must send the header on every connection, because their clients could
// otherwise forge it. If an untrusted peer sends the header, it is rejected as invalid HTTP.
func newProxyProtocolListener(listener net.Listener, trusted []netip.Prefix) net.Listener {
	return &proxyproto.Listener{
		Listener: listener,
		ConnPolicy: func(from proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) {
			peer, err := netip.ParseAddrPort(from.Upstream.String())
			if err == nil &&
				slices.ContainsFunc(trusted, func(p netip.Prefix) bool { return p.Contains(peer.Addr().Unmap()) }) {
				return proxyproto.REQUIRE, nil
			}
			return proxyproto.SKIP, nil
		},
	}
}
