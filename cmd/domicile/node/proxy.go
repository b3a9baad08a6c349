package node

import (
	"net"
	"net/netip"
	"slices"

	"github.com/pires/go-proxyproto"
)

// newProxyProtocolListener reads the client's address from the PROXY protocol (v1 and v2) of a trusted layer 4 load balancer. The balancer must send the
// header on every connection, or its clients could forge it. From any other peer, the header is refused as invalid HTTP.
func newProxyProtocolListener(listener net.Listener, trusted []netip.Prefix) net.Listener {
	return &proxyproto.Listener{Listener: listener, ConnPolicy: func(from proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) {
		peer, err := netip.ParseAddrPort(from.Upstream.String())
		if err == nil && slices.ContainsFunc(trusted, func(p netip.Prefix) bool { return p.Contains(peer.Addr().Unmap()) }) {
			return proxyproto.REQUIRE, nil
		}
		return proxyproto.SKIP, nil
	}}
}
