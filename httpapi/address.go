package httpapi

import (
	"net/http"
	"net/netip"
	"strings"
)

// defaultClientHeader is the default header in which trusted proxies send the client's IP address.
const defaultClientHeader = "X-Forwarded-For"

// normalizeClientIPHeader rewrites the named header as a single comma-separated list of IP addresses without ports. This
// is needed because some proxies add a second header line instead of appending to the first, and some include a port.
func normalizeClientIPHeader(header http.Header, name string) {
	lines := header[name]
	if len(lines) == 0 {
		return
	}
	addresses := strings.Split(strings.Join(lines, ","), ",")
	for i, text := range addresses {
		text = strings.Trim(text, " \t\"")
		if addrPort, err := netip.ParseAddrPort(text); err == nil {
			text = addrPort.Addr().String()
		} else if inside, ok := strings.CutPrefix(text, "["); ok {
			text = strings.TrimSuffix(inside, "]")
		}
		addresses[i] = text
	}
	header[name] = []string{strings.Join(addresses, ", ")}
}
