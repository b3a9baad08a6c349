package console

import (
	"cmp"

	"domicile/internal/api"
)

// checkKeys adds the API keys and setup links whose holder is no longer an active owner.
func (l *attentionList) checkKeys() error {
	const guide = "docs/customers/api-keys.md#adopt-a-key"
	pageURL := l.req.URL("/keys")
	keys, keysErr := runOp(l.req, api.Do.ListOrganizationKeys, api.None{})
	for _, key := range keys.Keys {
		switch key.Status {
		case "stopped":
			l.add(urgent, guide, "The API key “%s” has stopped, because its holder is no longer an active owner.", key.Name).
				link("Adopt or revoke the key", pageURL)
		case "stopping":
			l.add(warning, guide, "The API key “%s” will stop on %s, because its holder is no longer an active owner.",
				key.Name, l.formatDate(*key.Stops)).link("Adopt or revoke the key", pageURL)
		}
	}
	links, linksErr := runOp(l.req, api.Do.ListSetupLinks, api.None{})
	for _, link := range links.Links {
		if link.Status == "stopped" {
			l.add(warning, guide, "The setup link “%s” has stopped, because its creator is no longer an active owner.", l.req.Language.Text(link.Name)).
				link("Replace or revoke the link", pageURL+"#links")
		}
	}
	return cmp.Or(keysErr, linksErr)
}

// checkInvitations adds the invitations that cannot be accepted until somebody resends them.
func (l *attentionList) checkInvitations() error {
	for _, role := range []string{"owner", "administrator"} {
		invited, err := runOp(l.req, api.Do.ListUsers, api.UserQuery{Source: "invited", Role: role, Pending: new(true), Paging: api.Paging{PageSize: 200}})
		if err != nil {
			return err
		}
		for _, user := range invited.Users {
			if user.Invitation.Stopped {
				l.add(warning, "docs/customers/when-people-change.md#ann-leaves",
					"The invitation of %s has stopped, because its sender may no longer give this role.", user.UserName).
					link("Review the invitation", l.req.URL("/people/"+user.ID))
			}
		}
	}
	return nil
}

// addLeaversCredential asks to replace a SCIM credential that a leaver has seen. It keeps working, because directory sync is what
// removes leavers.
func (l *attentionList) addLeaversCredential(id, name, creator string) {
	item := l.add(warning, "docs/customers/directory-sync.md#rotate-a-token-or-secret",
		"The SCIM credential “%s” was created by someone who is no longer an active owner. Replace it.", name)
	item.link("Open directory sync", l.req.URL("/directory-sync")).DismissKey = l.req.dismissKey("creator " + id + " " + creator)
	item.Detail = l.req.Language.Text("It keeps working, and whoever has a copy can read and change all users and groups.")
}
