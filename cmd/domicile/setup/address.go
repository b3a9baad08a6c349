package setup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"domicile/cmd/domicile/bundle"
)

// findLocalAddress returns the IP address of this machine that the node's address stands for.
func findLocalAddress(ctx context.Context, n bundle.Node) (netip.Addr, error) {
	interfaces, err := net.InterfaceAddrs()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("list this machine's addresses: %w", err)
	}
	var own []netip.Addr
	for _, address := range interfaces {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
			own = append(own, prefix.Addr())
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	resolved, err := net.DefaultResolver.LookupNetIP(ctx, "ip", n.Host())
	if err != nil {
		return netip.Addr{}, fmt.Errorf("cannot resolve the address of node %s: %w. %s", n.Name, err, addressAdvice(n))
	}
	return matchAddress(n, resolved, own)
}

// matchAddress returns the lowest resolved address that is this machine's, so that the order of DNS records does not
// matter. Loopback is the last choice; Debian resolves a machine's own name to it.
func matchAddress(n bundle.Node, resolved, own []netip.Addr) (netip.Addr, error) {
	var names []string
	for _, address := range slices.SortedFunc(slices.Values(own), netip.Addr.Compare) {
		if slices.ContainsFunc(resolved, func(a netip.Addr) bool { return a.Unmap() == address }) {
			return address, nil
		}
		names = append(names, address.String())
	}
	if i := slices.IndexFunc(resolved, netip.Addr.IsLoopback); i >= 0 {
		return resolved[i].Unmap(), nil
	}
	return netip.Addr{}, fmt.Errorf("the bundle is for node %s at %s, but this machine's addresses are [%s]. If it is another node's bundle, use the right one. %s", n.Name, n.Host(), strings.Join(names, ", "), addressAdvice(n))
}

func addressAdvice(n bundle.Node) string {
	return fmt.Sprintf("If the address is wrong, make a new bundle with 'domicile region bundle %s=ADDRESS'. If the address reaches this machine through NAT, add --skip-address-check", n.Name)
}
