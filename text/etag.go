package text

import "strings"

// NamesTag reports whether a header's list of entity tags has one. It compares weakly (RFC 9110 §8.8.3.2); * matches everything.
func NamesTag(list, tag string) bool {
	for one := range strings.SplitSeq(list, ",") {
		one = strings.TrimSpace(one)
		if one == "*" || strings.Trim(strings.TrimPrefix(one, "W/"), `"`) == tag {
			return true
		}
	}
	return false
}
