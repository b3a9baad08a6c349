package directory

import (
	"strconv"

	"domicile/internal/idp"
)

// ConnectionNames returns what people call the connections of an organization, which are given in the order in which they came. Those that
// nobody named have the name of their provider, with a number where that is taken.
func ConnectionNames(all []*Connection) map[ConnectionID]string {
	names, taken := make(map[ConnectionID]string, len(all)), make(map[string]bool, len(all))
	for _, c := range all {
		if c.Name != "" {
			names[c.ID], taken[Fold(c.Name)] = c.Name, true
		}
	}
	for _, c := range all {
		if c.Name != "" {
			continue
		}
		base := idp.DisplayName(c.Issuer)
		name := base
		for n := 2; taken[Fold(name)]; n++ {
			name = base + " (" + strconv.Itoa(n) + ")"
		}
		names[c.ID], taken[Fold(name)] = name, true
	}
	return names
}
