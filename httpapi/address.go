package httpapi

import (
	"net/http"
	"net/netip"
	"strings"
)

// defaultClientHeader is the header in which trusted proxies name the client, where the configuration names no other.
const defaultClientHeader = "X-Forwarded-For"

// normalizeClientHeader writes the addresses of a header as all read them: in one line, which proxies may have added theirs to, and without the ports
// that some of them add.
func normalizeClientHeader(header http.Header, name string) {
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
