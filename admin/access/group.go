package access

import (
	"context"
	"iter"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/ledger"
	"domicile/service/paging"
)

// ListGroups returns a page of the groups that the identity provider has provisioned, sorted by name.
func (s *Service) ListGroups(ctx context.Context, call api.Call, in api.GroupQuery) (api.Groups, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Groups{}, err
	}
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.Groups{}, err
	}
	prefix := directory.Fold(in.Prefix)
	search := directory.Fold(strings.TrimSpace(in.Search))
	all := func(yield func(*directory.Group) bool) {
		for group := range o.GroupsStartingAt(prefix) {
			if !strings.HasPrefix(group.DisplayNameKey, prefix) {
				return
			}
			if group.IsFromProvider() && directory.ContainsWords(search, group.DisplayNameKey) &&
				(in.Mapped == nil || *in.Mapped == isMapped(o, group)) && !yield(group) {
				return
			}
		}
	}
	page, err := takeGroupPage(all, in.Order, size, after)
	return api.Groups{NextPage: page.Next, Total: page.Total, Groups: collections.Map(page.Rows, func(g *directory.Group) api.Group {
		if in.Names {
			return toAPIGroupSummary(o, g)
		}
		return toAPIGroup(o, g)
	})}, err
}

// takeGroupPage returns a page in the given order. The default order is that of the index, which all must have.
func takeGroupPage(
	all iter.Seq[*directory.Group], order string, size int, after string,
) (page paging.SortedPage[*directory.Group], err error) {
	if order != "" {
		return paging.Sort[*directory.Group]{Order: order, Key: func(g *directory.Group) paging.SortKey {
			return paging.SortKey{Name: directory.StripDiacritics(g.DisplayNameKey), ID: string(g.ID)}
		}}.TakePage(all, size, after)
	}
	if paging.IsSortedByName(after) {
		return page, paging.InvalidTokenError()
	}
	key, number, _ := strings.Cut(after, "\x00")
	_, last, _ := directory.ParsePair(number)
	rows := collections.Filter(all, func(group *directory.Group) bool {
		return group.DisplayNameKey > key || group.DisplayNameKey == key && group.Number > directory.Number(last)
	})
	page.Rows, page.Next = paging.TakePage(rows, size, func(g *directory.Group) string {
		return g.DisplayNameKey + "\x00" + directory.FormatPair(0, uint32(g.Number))
	})
	page.Total = collections.Count(all)
	return page, nil
}

// isMapped reports whether the active group mappings give the group's members a team or role.
func isMapped(o *state.Organization, g *directory.Group) bool {
	targets := o.Rules().TargetsOf(g)
	return len(targets.Teams)+len(targets.Roles) > 0
}

// GetGroup returns a group that the identity provider has provisioned.
func (s *Service) GetGroup(_ context.Context, call api.Call, o *state.Organization, _ api.None) (api.Group, error) {
	group, ok := o.Group(directory.ResourceID(call.ID))
	if !ok || !group.IsFromProvider() {
		return api.Group{}, ledger.NotFoundError("group", call.ID)
	}
	return toAPIGroup(o, group), nil
}

// toAPIGroup converts a group to its API form, including the teams and roles that the active group mappings assign to
// it.
func toAPIGroup(o *state.Organization, g *directory.Group) api.Group {
	out := toAPIGroupSummary(o, g)
	out.Members, out.Nested = o.CountMembers(g.Number)
	return out
}

// toAPIGroupSummary is like toAPIGroup, but does not count the members.
func toAPIGroupSummary(o *state.Organization, g *directory.Group) api.Group {
	out := api.Group{ID: string(g.ID), DisplayName: g.DisplayName, ExternalID: g.ExternalID, Connection: string(g.Connection)}
	if imported, ok := o.ImportRecord(g.ID); ok {
		out.SCIMID = imported.SCIMID
	}
	targets := o.Rules().TargetsOf(g)
	for _, mapping := range targets.Teams {
		team, ok := FindTeam(o, mapping.Team)
		if ok {
			out.Teams = append(out.Teams, api.GroupTeam{
				Group:    string(g.ID),
				Name:     g.DisplayName,
				Team:     string(team.ID),
				TeamName: team.Name,
				Role:     string(mapping.Role),
			})
		}
	}
	for _, role := range targets.Roles {
		out.Roles = append(out.Roles, string(role))
	}
	return out
}
