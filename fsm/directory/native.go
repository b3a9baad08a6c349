package directory

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Mobile and desktop applications get their answers at addresses of the person's own device (RFC 8252 §7).

// browserSchemes mean something to a browser or a system, so that no application can own them.
var browserSchemes = []string{
	"about", "blob", "chrome", "content", "data", "file", "filesystem", "ftp", "ftps", "intent", "jar", "javascript", "localhost", "mailto", "sftp",
	"smb", "sms", "ssh", "tel", "urn", "vbscript", "view-source", "ws", "wss",
}

// validateAppRedirect checks an address to which browsers return: one of the web, or one with a private-use scheme (RFC 8252 §7.1). That
// wants a reversed domain name, but many applications are released with a single word.
func (a *Application) validateAppRedirect(field, uri string) error {
	parsed, err := url.Parse(uri)
	switch {
	case err != nil || slices.Contains([]string{"", "http", "https"}, parsed.Scheme):
		return validateRedirect(field, uri)
	case slices.Contains(browserSchemes, parsed.Scheme) || parsed.Opaque != "" || parsed.User != nil || strings.Contains(uri, "#"):
		return Errorf(KindInvalid, field, "redirect URI %q must be https, http on loopback, or like com.example.app:/callback", uri)
	case !a.IsPublic():
		return Errorf(KindInvalid, field, "redirect URI %q must be https, or http on loopback; only a public application has a scheme of its own", uri)
	}
	return nil
}

// loopbackURIPattern takes an address of RFC 8252 §7.3 apart: what stands before its port, the port, and the rest.
var loopbackURIPattern = regexp.MustCompile(`^(http://(?:127\.0\.0\.1|\[::1\]))(?::([1-9][0-9]*))?([/?].*)?$`)

// IsRegisteredURI reports whether uri is among some addresses of the application, byte by byte (RFC 9700 §2.1). Only the port on a
// loopback IP literal is free, and only for a public application: it listens wherever the system lets it.
func (a *Application) IsRegisteredURI(registered []string, uri string) bool {
	return slices.ContainsFunc(registered, func(known string) bool {
		return known == uri || a.IsPublic() && stripLoopbackPort(known) == stripLoopbackPort(uri)
	})
}

// stripLoopbackPort takes the port out of an address on a loopback IP literal, and leaves all others as they are.
func stripLoopbackPort(uri string) string {
	parts := loopbackURIPattern.FindStringSubmatch(uri)
	if parts == nil {
		return uri
	}
	if _, err := strconv.ParseUint(parts[2], 10, 16); err != nil {
		return uri
	}
	return parts[1] + parts[3]
}
