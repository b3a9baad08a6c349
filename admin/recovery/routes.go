package recovery

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// compareRoutes returns where the sign-in page sends each domain before and after a restore. The first organization is nil
// if it was deleted.
func compareRoutes(before, after *state.Organization) (routes []api.RecoveryRoute) {
	domains, connections := after.Record().Domains, slices.Collect(after.Connections())
	if before != nil {
		domains = slices.Concat(domains, before.Record().Domains)
		connections = slices.AppendSeq(connections, before.Connections())
	}
	hasSeveral := slices.ContainsFunc(connections, func(c *directory.Connection) bool { return c.ID != connections[0].ID })
	if len(domains) == 0 || hasSeveral { // This route is that of the organization's sign-in link.
		domains = append([]string{directory.AnyDomain}, domains...)
	}
	for _, domain := range slices.Compact(slices.Sorted(slices.Values(domains))) {
		route := api.RecoveryRoute{Domain: domain, Current: findRoute(before, domain), New: findRoute(after, domain)}
		if route.Current != nil || route.New != nil {
			routes = append(routes, route)
		}
	}
	return routes
}

func findRoute(o *state.Organization, domain string) *api.RoutedConnection {
	if o == nil || domain != directory.AnyDomain && !slices.Contains(o.Record().Domains, domain) {
		return nil
	}
	c, ok := o.ConnectionForDomain(domain)
	if !ok {
		return nil
	}
	all := slices.SortedStableFunc(o.Connections(), func(a, b *directory.Connection) int { return cmp.Compare(a.Created, b.Created) })
	return &api.RoutedConnection{ID: string(c.ID), Name: directory.ConnectionDisplayNames(all)[c.ID], Issuer: c.Issuer}
}
