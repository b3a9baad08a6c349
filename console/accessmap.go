package console

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"domicile/internal/api"
	"domicile/internal/ui"
)

var accessMapPage = Page{
	Path: "/access-map", Title: "Access map", Section: sectionTeams, File: "access-map", Requires: api.Do.ListGroups.Spec,
	Guide: "docs/customers/teams.md#check-who-has-access",
	Show:  showAccessMap,
}

// These limits keep the picture readable and small, however many mappings there are. A page shows maxMapGroups groups.
const (
	maxMapGroups  = 15
	maxMapTargets = 5 // for each group; the rest are counted
)

// The geometry of the picture. Heights are in pixels. A line runs from x=0 to x=100 and is stretched to the page's width.
const (
	mapRowHeight  = 44
	mapNodeHeight = 34
)

// accessMap is the data for the picture of which groups grant which teams and roles.
type accessMap struct {
	Groups         []mappedGroup // the text alternative
	Left, Right    []mapNode
	Lines          []mapLine
	Height         int
	Total          int // number of groups on all pages
	Search, Next   string
	MappingsOnHold bool
}

// mappedGroup is a group with at most maxMapTargets of its roles and teams.
type mappedGroup struct {
	api.Group
	Omitted int
}

// mapNode is a box in the picture.
type mapNode struct {
	Kind string // "group", "team", "role" or "more"
	Name string
	Y    int
	key  string
}

// mapLine connects a group with a team or role.
type mapLine struct {
	Path          string
	Administrator bool // the group makes its members administrators of the team
}

func showAccessMap(req *Request) (any, error) {
	query := url.Values{
		"search": req.Query["search"], "page_token": req.Query["page_token"], "mapped": {"true"},
		"page_size": {strconv.Itoa(maxMapGroups)},
	}
	found, err := runOpWithForm(req, api.Do.ListGroups, query)
	if err != nil {
		return nil, err
	}
	m := &accessMap{Total: found.Total, Search: req.Query.Get("search"), Next: req.nextPageURL("/access-map", found.NextPage)}
	if found.Total == 0 {
		mappings, err := runOp(req, api.Do.GetAccess, api.None{})
		m.MappingsOnHold = mappings.OnHold
		return m, err
	}
	for _, group := range found.Groups {
		all := len(group.Roles) + len(group.Teams)
		group.Roles = group.Roles[:min(len(group.Roles), maxMapTargets)]
		group.Teams = group.Teams[:min(len(group.Teams), maxMapTargets-len(group.Roles))]
		m.Groups = append(m.Groups, mappedGroup{group, all - len(group.Roles) - len(group.Teams)})
	}
	m.layOut(req.Language)
	return m, nil
}

// layOut places the groups on the left and their targets on the right, and connects them.
func (m *accessMap) layOut(language *ui.Language) {
	type edge struct {
		group         int
		key           string
		administrator bool
	}
	var edges []edge
	connect := func(group int, target mapNode, administrator bool) {
		if !slices.ContainsFunc(m.Right, func(n mapNode) bool { return n.key == target.key }) {
			m.Right = append(m.Right, target)
		}
		edges = append(edges, edge{group, target.key, administrator})
	}
	for i, group := range m.Groups {
		// A group is level with its first new target, which keeps most lines short and straight.
		row := len(m.Right)
		for _, role := range group.Roles {
			connect(i, mapNode{Kind: "role", Name: role, key: "role " + role}, false)
		}
		for _, team := range group.Teams {
			connect(i, mapNode{Kind: "team", Name: team.TeamName, key: "team " + team.Team}, team.Role == "administrator")
		}
		if group.Omitted > 0 {
			connect(i, mapNode{Kind: "more", Name: language.Text("and %d more", group.Omitted), key: "more " + group.ID}, false)
		}
		y := 0
		if i > 0 {
			y = m.Left[i-1].Y + mapRowHeight
		}
		if row > 0 {
			y = max(y, m.Right[row-1].Y+mapRowHeight)
		}
		m.Left = append(m.Left, mapNode{Kind: "group", Name: group.DisplayName, Y: y})
		for j := row; j < len(m.Right); j++ {
			m.Right[j].Y = y + (j-row)*mapRowHeight
		}
		m.Height = y + max(len(m.Right)-row-1, 0)*mapRowHeight + mapNodeHeight
	}
	for _, e := range edges {
		target := m.Right[slices.IndexFunc(m.Right, func(n mapNode) bool { return n.key == e.key })]
		from, to := m.Left[e.group].Y+mapNodeHeight/2, target.Y+mapNodeHeight/2
		m.Lines = append(m.Lines, mapLine{fmt.Sprintf("M0 %dC50 %d 50 %d 100 %d", from, from, to, to), e.administrator})
	}
}
