package node

import (
	"net"
	"net/netip"
	"slices"

	"github.com/pires/go-proxyproto"
)

// newProxyProtocolListener wraps listener to read the client address from the PROXY protocol header (v1 or v2) of a
// trusted layer 4 load balancer. The load balancer must send the header on every connection, because otherwise its
// clients could forge it. A header from any other peer is rejected as invalid HTTP.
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
