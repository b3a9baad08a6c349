package console

import (
	"net/url"

	"domicile/internal/api"
)

var groupPages = []Page{
	{
		Path: "/groups", Title: "Groups", Section: sectionTeams, File: "groups", Requires: api.Do.ListGroups.Spec, Show: showGroups,
		Guide: "docs/customers/teams.md#map-groups-to-teams-and-roles",
	},
	{
		Path: "/groups/:id", Title: "Group", Parent: "/groups", File: "group", Requires: api.Do.GetGroup.Spec, Show: showGroup,
		Guide: "docs/customers/teams.md#map-groups-to-teams-and-roles",
		Name:  nameFrom(api.Do.GetGroup, func(_ *Request, g api.Group) string { return g.DisplayName }),
	},
}

// groupList is the data for the groups page.
type groupList struct {
	api.Groups
	Search, Mapped string
	Sort           listSort
	Next           string
	MappingsOnHold bool // group mappings are on hold, so groups grant no access yet
}

func showGroups(req *Request) (any, error) {
	req = req.withDefaultOrder(orderByName)
	found, err := runOpWithForm(req, api.Do.ListGroups, req.Query)
	if err != nil {
		return nil, err
	}
	mappings, err := runOp(req, api.Do.GetAccess, api.None{})
	return groupList{
		Groups:         found,
		Search:         req.Query.Get("search"),
		Mapped:         req.Query.Get("mapped"),
		Sort:           req.listSort(),
		Next:           req.nextPageURL("/groups", found.NextPage),
		MappingsOnHold: mappings.OnHold,
	}, err
}

// groupData is the data for a group's page.
type groupData struct {
	api.Group
	MappingsOnHold bool
	Users          *api.Users // a page of the members; nil if the caller may not list users
	Search, Next   string
	May            userPermissions
	Source         *api.Connection // the connection of a group from sign-ins; nil if the caller may not list connections
}

func showGroup(req *Request) (any, error) {
	group, err := runOp(req, api.Do.GetGroup, api.None{}, req.ID)
	if err != nil {
		return nil, err
	}
	data := groupData{Group: group, Search: req.Query.Get("search"), May: newUserPermissions(req.Caller)}
	if len(group.Teams)+len(group.Roles) == 0 {
		mappings, err := runOp(req, api.Do.GetAccess, api.None{})
		if err != nil {
			return nil, err
		}
		data.MappingsOnHold = mappings.OnHold
	}
	if group.Connection != "" && api.Do.ListConnections.Allows(req.Caller) {
		all, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
		if err != nil {
			return nil, err
		}
		data.Source = findFirstMatch(all.Connections, func(c api.Connection) bool { return c.ID == group.Connection })
	}
	if api.Do.ListUsers.Allows(req.Caller) {
		members, err := req.listUsers(req.ID)
		if err != nil {
			return nil, err
		}
		data.Users, data.Next = &members, req.nextPageURL("/groups/"+url.PathEscape(req.ID), members.NextPage)
	}
	return data, nil
}
