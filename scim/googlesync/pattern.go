package googlesync

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/google"
)

// isMatched reports whether one of the patterns matches a group's name, its address, or the address before the at sign.
func isMatched(patterns []string, g google.Group) bool {
	local, _, _ := strings.Cut(g.Email, "@")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return slices.ContainsFunc([]string{groupName(g), g.Email, local}, func(name string) bool {
			return matchesPattern(directory.Fold(pattern), directory.Fold(name))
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
