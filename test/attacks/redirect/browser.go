package redirect

import (
	"net/url"
	"strings"

	"golang.org/x/net/idna"
)

// Opaque is the origin of URLs that have no host-based origin, such as javascript: and data: URLs.
const Opaque = "null"

// defaultPorts maps the URL standard's "special" schemes to their default ports. URLs with these schemes have slashes
// and a host. The file scheme is also special, but is omitted because its origin is opaque.
var defaultPorts = map[string]string{"http": "80", "https": "443", "ws": "80", "wss": "443", "ftp": "21"}

// Origin returns the origin that a browser navigates to when it follows a redirect from the base URL to the given
// location. The base URL must use http or https.
//
// The result has the form "https://host" or "https://host:port". It is Opaque if the destination has an opaque origin.
// It is "" if the browser cannot parse the URL and stays on the page. Numeric forms of IPv4 addresses are not
// normalized.
//
// See https://url.spec.whatwg.org/#url-parsing.
func Origin(base *url.URL, location string) string {
	text := strings.TrimFunc(location, func(r rune) bool { return r <= ' ' })
	text = strings.NewReplacer("\t", "", "\n", "", "\r", "").Replace(text)
	scheme, rest, hasScheme := cutScheme(text)
	switch {
	case !hasScheme:
		scheme, rest = base.Scheme, text
	case defaultPorts[scheme] == "":
		return Opaque
	case scheme != base.Scheme:
		return originOf(scheme, strings.TrimLeft(rest, `/\`)) // zero or more slashes may follow the scheme
	}
	if len(rest) < 2 || !isSlash(rest[0]) || !isSlash(rest[1]) {
		return originOf(base.Scheme, base.Host) // relative: a path, a query or a fragment
	}
	return originOf(scheme, strings.TrimLeft(rest, `/\`))
}

func isSlash(c byte) bool { return c == '/' || c == '\\' }

// cutScheme removes a leading "scheme:" from the text and returns the scheme in lower case.
func cutScheme(text string) (scheme, rest string, ok bool) {
	scheme, rest, ok = strings.Cut(text, ":")
	if !ok || scheme == "" {
		return "", text, false
	}
	for i := range len(scheme) {
		c := scheme[i] | 0x20
		isAlpha := 'a' <= c && c <= 'z'
		if !isAlpha && (i == 0 || !strings.ContainsRune("0123456789+-.", rune(scheme[i]))) {
			return "", text, false
		}
	}
	return strings.ToLower(scheme), rest, true
}

// originOf returns the origin of a URL, given its scheme and the text that follows "scheme://". The scheme must be
// listed in defaultPorts.
func originOf(scheme, text string) string {
	if end := strings.IndexAny(text, `/\?#`); end >= 0 {
		text = text[:end]
	}
	host := text[strings.LastIndexByte(text, '@')+1:]
	port := ""
	if colon := strings.LastIndexByte(host, ':'); colon > strings.LastIndexByte(host, ']') {
		host, port = host[:colon], strings.TrimLeft(host[colon+1:], "0")
	}
	if host = normalizeHost(host); host == "" {
		return ""
	}
	if port == "" || port == defaultPorts[scheme] {
		return scheme + "://" + host
	}
	return scheme + "://" + host + ":" + port
}

// normalizeHost converts a host to the form that a browser looks up in DNS.
func normalizeHost(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		text = decoded
	}
	host, err := idna.New(idna.MapForLookup(), idna.Transitional(false), idna.StrictDomainName(false)).ToASCII(text)
	if err != nil {
		return strings.ToLower(text)
	}
	return host
}
