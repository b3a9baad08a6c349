package oidc

import "strings"

// maxUserAgent is how much of a User-Agent header is looked at.
const maxUserAgent = 512

// agentPattern is a text in a User-Agent header and what it stands for.
type agentPattern struct{ substring, name string }

// Many browsers claim to be others too; the first mark that is there counts.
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

// BrowserFamily returns the family of a browser, such as "Firefox on Linux", empty where nothing is known of it. A version or a
// model would tell more of the person than a list of sessions needs.
func BrowserFamily(userAgent string) string {
	userAgent = userAgent[:min(len(userAgent), maxUserAgent)]
	browser, system := matchAgent(browserPatterns, userAgent), matchAgent(osPatterns, userAgent)
	switch {
	case browser == "":
		return system
	case system == "":
		return browser
	default:
		return browser + " on " + system
	}
}

func matchAgent(patterns []agentPattern, userAgent string) string {
	for _, m := range patterns {
		if strings.Contains(userAgent, m.substring) {
			return m.name
		}
	}
	return ""
}
