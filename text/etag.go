package text

import "strings"

// MatchesETag reports whether a header's list of entity tags contains the given tag. It uses weak comparison (RFC 9110
// §8.8.3.2), and * matches any tag.
func MatchesETag(list, tag string) bool {
	for candidate := range strings.SplitSeq(list, ",") {
		candidate = strings.TrimSpace(candidate)
		if candidate == "*" || strings.Trim(strings.TrimPrefix(candidate, "W/"), `"`) == tag {
			return true
		}
	}
	return false
}
