package oidc

import "strings"

// maxUserAgent limits how many bytes of a User-Agent header are examined.
const maxUserAgent = 512

// agentPattern maps a substring of a User-Agent header to the name of a browser or operating system.
type agentPattern struct{ substring, name string }

// The first match wins. The order matters because many browsers include the names of other browsers in their User-Agent
// header.
var (
	browserPatterns = []agentPattern{
		{"Edg", "Edge"}, {"OPR/", "Opera"}, {"SamsungBrowser/", "Samsung Internet"}, {"Vivaldi/", "Vivaldi"},
		{"FxiOS/", "Firefox"}, {"Firefox/", "Firefox"}, {"CriOS/", "Chrome"}, {"Chrome/", "Chrome"}, {"Safari/", "Safari"},
	}
	osPatterns = []agentPattern{
		{"Windows", "Windows"}, {"iPhone", "iOS"}, {"iPad", "iPadOS"}, {"Android", "Android"}, {"CrOS", "ChromeOS"},
		{"Mac OS X", "macOS"}, {"Linux", "Linux"},
	}
)

// BrowserFamily summarizes a User-Agent header, for example as "Firefox on Linux". It returns "" if it recognizes
// neither the browser nor the operating system. Versions and device models are omitted because they reveal more about
// the user than a session list needs.
func BrowserFamily(userAgent string) string {
	userAgent = userAgent[:min(len(userAgent), maxUserAgent)]
	browser := matchUserAgent(browserPatterns, userAgent)
	system := matchUserAgent(osPatterns, userAgent)
	switch {
	case browser == "":
		return system
	case system == "":
		return browser
	default:
		return browser + " on " + system
	}
}

func matchUserAgent(patterns []agentPattern, userAgent string) string {
	for _, m := range patterns {
		if strings.Contains(userAgent, m.substring) {
			return m.name
		}
	}
	return ""
}
