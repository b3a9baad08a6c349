package api

// Group is a group from the identity provider, with the teams and roles that it is mapped to.
type Group struct {
	ID          string      `json:"id"`
	DisplayName string      `json:"display_name"`
	ExternalID  string      `json:"external_id,omitempty" label:"external id"`
	SCIMID      string      `json:"scim_id,omitempty" label:"scim id" doc:"The id that the identity provider knows it by, where an import brought one."`
	Members     int         `json:"members" doc:"Direct ones, groups among them."`
	Nested      int         `json:"nested,omitempty" label:"of them groups" doc:"How many of the members are groups. Whoever is in those only is not in this one."`
	Teams       []GroupTeam `json:"teams" doc:"That its members are in because of it."`
	Roles       []string    `json:"roles" doc:"That its members have because of it."`
}

// Groups is a page of groups.
type Groups struct {
	Groups []Group `json:"groups"`
	Total  int     `json:"total" doc:"How many there are on all pages."`
	NextPage
}

// GroupQuery selects a page of an organization's groups, sorted by name.
type GroupQuery struct {
	Prefix string `json:"prefix" is:"text=name" flag:"prefix" usage:"how the name begins" doc:"Only groups whose name begins so, in any letter case."`
	Search string `json:"search" is:"length=200 text=name" flag:"search" usage:"part of the name" doc:"Only groups with this in their name, in any letter case, with or without accents."`
	Paging
}
