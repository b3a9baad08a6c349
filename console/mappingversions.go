package console

import "domicile/internal/api"

var mappingVersionsPage = Page{
	Path: "/rules/versions", Title: "Previous versions", Parent: "/rules", File: "rules-versions", Requires: api.Do.ListAccessVersions.Spec,
	Guide: "docs/customers/teams.md#map-groups-to-teams-and-roles", Show: showMappingVersions,
}

// previousMappings is an earlier version of the group mappings. The user can revert to it.
type previousMappings struct {
	api.Access
	By actorView
}

// mappingVersions is the data for the list of previous versions.
type mappingVersions struct {
	Versions   []previousMappings
	CanRestore bool
}

func showMappingVersions(req *Request) (any, error) {
	found, err := runOp(req, api.Do.ListAccessVersions, api.None{})
	data, actors := mappingVersions{CanRestore: api.Do.PutAccess.Allows(req.Caller)}, make(map[string]actorView)
	for _, version := range found.Versions {
		data.Versions = append(data.Versions, previousMappings{version, req.lookupActor(version.Actor, actors)})
	}
	return data, err
}
