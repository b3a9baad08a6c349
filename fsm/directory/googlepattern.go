package directory

import (
	"slices"
	"strings"
)

// MatchesGoogleGroup reports whether one of the patterns matches a group's name, its address, or the address before the at sign.
func MatchesGoogleGroup(patterns []string, name, address string) bool {
	local, _, _ := strings.Cut(address, "@")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return slices.ContainsFunc([]string{name, address, local}, func(text string) bool {
			return matchesPattern(Fold(pattern), Fold(text))
		})
	})
}

// matchesPattern reports whether a pattern, in which only "*" is special, matches all of a text.
func matchesPattern(pattern, text string) bool {
	parts := strings.Split(pattern, "*")
	rest, ok := strings.CutPrefix(text, parts[0])
	if !ok || len(parts) == 1 {
		return ok && rest == ""
	}
	for _, part := range parts[1 : len(parts)-1] {
		if _, rest, ok = strings.Cut(rest, part); !ok {
			return false
		}
	}
	return strings.HasSuffix(rest, parts[len(parts)-1])
}
