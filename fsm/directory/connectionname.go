package directory

import (
	"strconv"

	"domicile/internal/idp"
)

// ConnectionDisplayNames returns the display names of an organization's connections. The connections must be sorted by
// creation time. An unnamed connection gets the name of its identity provider, followed by a number if that name is
// taken.
func ConnectionDisplayNames(all []*Connection) map[ConnectionID]string {
	names := make(map[ConnectionID]string, len(all))
	taken := make(map[string]bool, len(all))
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
