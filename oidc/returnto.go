package oidc

import (
	"net/url"
	"strings"
)

const maxReturnTo = 4 << 10 // large enough for an application's encrypted authorization request

// SanitizeReturnURL returns the given URL if redirecting to it would keep the browser on this origin, and "/"
// otherwise. It is called both when a sign-in starts and when it finishes.
//
// The URL must be a path with an optional query, and must consist of at most 4 KiB of printable ASCII. The path must
// start with a slash, and must not contain consecutive slashes, backslashes, dot segments or a fragment.
// Percent-encoded slashes, backslashes and dots are rejected too, because the path might be decoded again. So are
// encoded control characters and overlong UTF-8 sequences (such as %C0).
func SanitizeReturnURL(target string) string {
	if !isSafePath(target) {
		return "/"
	}
	return target
}

func isSafePath(target string) bool {
	if target == "" || len(target) > maxReturnTo || target[0] != '/' {
		return false
	}
	for i := range len(target) {
		if c := target[i]; c < 0x21 || c > 0x7e || c == '\\' || c == '#' {
			return false
		}
	}
	if _, err := url.ParseRequestURI(target); err != nil {
		return false
	}
	path, query, _ := strings.Cut(target, "?")
	folded := strings.ToLower(path)
	for _, bad := range []string{"//", "/.", "%2f", "%5c", "%2e", "%25", "%0", "%1", "%7f", "%c0", "%c1", "@", ":", ";"} {
		if strings.Contains(folded, bad) {
			return false
		}
	}
	// Check the query too, because some applications use it in a redirect of their own.
	folded = strings.ToLower(query)
	for _, bad := range []string{"//", "%2f%2f", "%5c"} {
		if strings.Contains(folded, bad) {
			return false
		}
	}
	return true
}
