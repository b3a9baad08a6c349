// Package loopback recognizes the names and addresses of the local machine, without resolving them. The ledger validates URLs with it, so
// its results must not change.
package loopback

import (
	"net/netip"
	"strings"
)

// IsHost reports whether host is localhost or a loopback address.
func IsHost(host string) bool {
	address, _ := netip.ParseAddr(host)
	return host == "localhost" || address.IsLoopback()
}

// IsBrowserHost also accepts the subdomains of localhost, which browsers resolve to the local machine (RFC 6761 §6.3).
func IsBrowserHost(host string) bool { return IsHost(host) || strings.HasSuffix(host, ".localhost") }
