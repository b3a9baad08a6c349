package egress

import (
	"net/netip"
	"slices"
)

// addressClass is the category of an IP address.
type addressClass int

const (
	public addressClass = iota
	private
	loopback
	forbidden
)

// forbiddenRanges returns the IP ranges that are always blocked, regardless of the configuration. Most are special-use
// ranges (see RFC 6890 and the IANA special-purpose registries). The rest are IPv6 ranges that embed an IPv4 address,
// which could be used to bypass the check.
func forbiddenRanges() []netip.Prefix {
	return mustParsePrefixes(
		"0.0.0.0/8",          // "this network" (RFC 6890)
		"169.254.0.0/16",     // link-local, cloud metadata
		"100.100.100.200/32", // cloud metadata service, inside the carrier-grade NAT range
		"192.0.0.0/24",       // IETF protocol assignments, cloud metadata
		"192.0.2.0/24",       // documentation
		"192.88.99.0/24",     // 6to4 relays
		"198.18.0.0/15",      // benchmarks
		"198.51.100.0/24",    // documentation
		"203.0.113.0/24",     // documentation
		"224.0.0.0/4",        // multicast
		"240.0.0.0/4",        // reserved, broadcast
		"fd00:ec2::/32",      // cloud metadata service, inside the range of unique local addresses
		"2001::/23",          // IETF protocol assignments, Teredo, ORCHID
		"2001:db8::/32",      // documentation
		"2002::/16",          // 6to4
		"3fff::/20",          // documentation
	)
}

// privateRanges returns the ranges that are blocked unless the operator allows them.
func privateRanges() []netip.Prefix {
	return mustParsePrefixes(
		"10.0.0.0/8",
		"172.16.0.0/12",
		"192.168.0.0/16",
		"100.64.0.0/10", // carrier-grade NAT
		"fc00::/7",      // unique local addresses
	)
}

func mustParsePrefixes(cidrs ...string) []netip.Prefix {
	list := make([]netip.Prefix, len(cidrs))
	for i, cidr := range cidrs {
		list[i] = netip.MustParsePrefix(cidr)
	}
	return list
}

// addressClassifier classifies IP addresses. It holds the ranges so that they are parsed only once.
type addressClassifier struct {
	forbidden []netip.Prefix
	private   []netip.Prefix
	global6   netip.Prefix
}

func newAddressClassifier() addressClassifier {
	return addressClassifier{
		forbidden: forbiddenRanges(),
		private:   privateRanges(),
		// This is the only IPv6 range in public use. Everything else is forbidden, including ::, IPv4-compatible
		// addresses, NAT64, link-local, site-local and multicast.
		global6: netip.MustParsePrefix("2000::/3"),
	}
}

// classify returns the class of an address. An IPv4-mapped IPv6 address is classified as IPv4.
func (c addressClassifier) classify(addr netip.Addr) addressClass {
	addr = addr.Unmap().WithZone("")
	switch {
	case !addr.IsValid():
		return forbidden
	case addr.IsLoopback():
		return loopback
	case containsAddr(c.forbidden, addr):
		return forbidden
	case containsAddr(c.private, addr):
		return private
	case addr.Is6() && !c.global6.Contains(addr):
		return forbidden
	default:
		return public
	}
}

// CanAllowNetwork reports whether adding a network to Config.AllowPrivate can have any effect. Loopback, link-local and other
// special-use networks always stay blocked.
func CanAllowNetwork(network netip.Prefix) bool {
	classifier := newAddressClassifier()
	network = network.Masked()
	within := func(blocked netip.Prefix) bool {
		return blocked.Bits() <= network.Bits() && blocked.Contains(network.Addr())
	}
	if slices.ContainsFunc(classifier.forbidden, within) {
		return false
	}
	return slices.ContainsFunc(classifier.private, network.Overlaps) || classifier.classify(network.Addr()) == public
}

func containsAddr(list []netip.Prefix, addr netip.Addr) bool {
	return slices.ContainsFunc(list, func(p netip.Prefix) bool { return p.Contains(addr) })
}
