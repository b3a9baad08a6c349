package pages

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var keyPages = []Page{
	{Path: "/keys", Title: "API keys", File: "keys", Group: "Settings", For: api.Do.ListOrganizationKeys, Show: organizationKeys, Acts: map[string]Act{
		"create":      createOrganizationKey,
		"revoke":      askToRevoke(api.Do.ListOrganizationKeyDescendants, api.Do.RevokeOrganizationKey),
		"revoke-only": revokeKey(api.Do.RevokeOrganizationKey, false),
		"revoke-all":  revokeKey(api.Do.RevokeOrganizationKey, true),
		"link":        createSetupLink,
		"revoke-link": press(api.Do.RevokeSetupLink, Done{Text: "The link was revoked."}, "id"),
	}},
}

var regionKeyPages = []Page{
	{Path: "/keys", Title: "API keys", File: "keys", For: api.Do.ListKeys, Show: regionKeys, Acts: map[string]Act{
		"create":      createRegionKey,
		"revoke":      askToRevoke(api.Do.ListKeyDescendants, api.Do.RevokeKey),
		"revoke-only": revokeKey(api.Do.RevokeKey, false),
		"revoke-all":  revokeKey(api.Do.RevokeKey, true),
	}},
}

var lostKey = question{Title: "Revoke the key “%s”?", Text: "Programs that use it lose access at once.", Button: "Revoke"}

// keyToRevoke is what revoke-key shows.
type keyToRevoke struct {
	api.KeyDescendants
	ID, Name string
	OfRegion bool // Its descendants may belong to any organization.
}

// askToRevoke revokes a key after a confirmation. If the key has created others, it lists them and asks whether to revoke them too.
func askToRevoke(list api.Operation[api.None, api.KeyDescendants], revoke api.Operation[api.KeyRevocation, api.None]) Act {
	return func(v *Visit) (Done, error) {
		id := v.Form.Get("id")
		created, err := ask(v, list, api.None{}, id)
		switch {
		case err != nil:
			return Done{}, err
		case len(created.Descendants) > 0:
			return Done{File: "revoke-key", Once: keyToRevoke{created, id, v.Form.Get("name"), v.Organization.ID == ""}}, nil
		}
		return sure(lostKey, revokeKey(revoke, false))(v)
	}
}

func revokeKey(revoke api.Operation[api.KeyRevocation, api.None], cascade bool) Act {
	done := Done{Text: "The key was revoked."}
	if cascade {
		done = Done{Text: "The key was revoked, with the keys and links that it created."}
	}
	return func(v *Visit) (Done, error) {
		_, err := ask(v, revoke, api.KeyRevocation{Cascade: cascade}, v.Form.Get("id"))
		return done, err
	}
}

// subject is something that a key may read or change.
type subject struct{ ID, Title string }

// subjects are those of an organization's keys, and after them those of the region's only.
var subjects = []subject{
	{"organizations", "The organization"}, {"sign-in", "Single sign-on"}, {"domains", "Domains"}, {"directory-sync", "Directory sync"},
	{"people", "People"}, {"owners", "Owners"}, {"sessions", "Sessions"}, {"teams", "Teams and groups"}, {"logs", "Logs"}, {"keys", "API keys"},
	{"events", "Events and webhooks"}, {"applications", "Applications"}, {"backups", "Backups"}, {"nodes", "Nodes"},
	{"region", "Region, including backups, nodes, imports and restores"},
}

const subjectsOfOrganization = 11

// keyList is what keys shows.
type keyList struct {
	api.Keys
	Subjects []subject
	Links    *api.SetupLinks // nil: those of a region have none
}

func organizationKeys(v *Visit) (any, error) {
	keys, err := ask(v, api.Do.ListOrganizationKeys, api.None{})
	if err != nil {
		return nil, err
	}
	links, err := ask(v, api.Do.ListSetupLinks, api.None{})
	return keyList{keys, subjects[:subjectsOfOrganization], &links}, err
}

func regionKeys(v *Visit) (any, error) {
	keys, err := ask(v, api.Do.ListKeys, api.None{})
	return keyList{keys, subjects, nil}, err
}

// secretShown is what key shows, once.
type secretShown struct {
	Name, Secret string
	Link         bool // it is to be opened, not sent along
}

func showKey(made api.CreatedKey, err error) (Done, error) {
	return Done{Once: secretShown{made.Name, string(made.Secret), false}, File: "key", Made: true}, err
}

func createOrganizationKey(v *Visit) (Done, error) {
	return showKey(askWith(v, api.Do.CreateOrganizationKey, v.Form))
}

func createRegionKey(v *Visit) (Done, error) { return showKey(askWith(v, api.Do.CreateKey, v.Form)) }

func createSetupLink(v *Visit) (Done, error) {
	if !slices.ContainsFunc(v.Form["steps"], func(step string) bool { return step != "" }) {
		return Done{}, directory.Errorf(directory.KindInvalid, "steps", "choose at least one step")
	}
	made, err := askWith(v, api.Do.CreateSetupLink, v.Form)
	return Done{Once: secretShown{made.Name, string(made.URL), true}, File: "key", Made: true}, err
}
