package node

import (
	"net"
	"net/netip"
	"slices"

	"github.com/pires/go-proxyproto"
)

// newProxyProtocolListener wraps a listener so that it reads the client's IP address from a PROXY protocol header (v1
// or v2). A trusted layer 4 load balancer must send the header on every connection. If the header were optional, the
// load balancer's clients could forge it. A header from any other peer is rejected as invalid HTTP.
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
