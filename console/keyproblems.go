package console

import (
	"cmp"

	"domicile/internal/api"
	"domicile/internal/ui"
)

const returnAdvice = "If directory sync has reactivated its holder, it works again after their next sign-in."

// checkKeys adds the API keys and setup links whose holder is no longer an active owner.
func (l *attentionList) checkKeys() error {
	const guide = "docs/customers/api-keys.md#adopt-a-key"
	pageURL := l.req.URL("/keys")
	keys, keysErr := runOp(l.req, api.Do.ListOrganizationKeys, api.None{})
	for _, key := range keys.Keys {
		switch key.Status {
		case "stopped":
			l.add(urgent, guide, "The API key “%s” has stopped, because its holder is no longer an active owner.", key.Name).
				link("Adopt or revoke the key", pageURL).Detail = l.req.Language.Text(returnAdvice)
		case "stopping":
			l.add(warning, guide, "The API key “%s” will stop on %s, because its holder is no longer an active owner.",
				key.Name, l.formatDate(*key.Stops)).link("Adopt or revoke the key", pageURL)
		}
	}
	links, linksErr := runOp(l.req, api.Do.ListSetupLinks, api.None{})
	for _, link := range links.Links {
		if link.Status == "stopped" {
			l.add(warning, guide, "The setup link “%s” has stopped, because its creator is no longer an active owner.", l.req.Language.Text(link.Name)).
				link("Replace or revoke the link", pageURL+"#links").Detail = l.req.Language.Text(returnAdvice)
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

// A leftBehind is a kind of thing that keeps working after its creator has left, because the organization or the region depends on it.
type leftBehind struct {
	guide                ui.Guide
	text, detail, action string
}

const checkReceiverAdvice = "It keeps working. Check where it sends data, and rotate its secret."

var (
	leftSCIMCredential = leftBehind{
		"docs/customers/directory-sync.md#rotate-a-token-or-secret",
		"The SCIM credential “%s” comes from a former owner or a revoked key. Replace it.",
		"It keeps working, and whoever has a copy can read and change all users and groups.", "Open directory sync",
	}
	leftMachineClient = leftBehind{
		"docs/customers/when-people-change.md#ann-leaves", "The machine client “%s” comes from a former owner or a revoked key. Replace it.",
		"It keeps working for whoever has its secret.", "View the machine clients",
	}
	leftWebhook = leftBehind{
		"docs/customers/when-people-change.md#ann-leaves", "The webhook “%s” comes from a former owner or a revoked key.",
		checkReceiverAdvice, "View the webhook",
	}
	leftLogStream = leftBehind{
		"docs/customers/when-people-change.md#ann-leaves", "The log stream “%s” comes from a former owner or a revoked key.",
		checkReceiverAdvice, "View the log stream",
	}
	leftApplication = leftBehind{"", "The application “%s” comes from a revoked key.", checkReceiverAdvice, "View the application"}
	leftAPI         = leftBehind{"", "The API “%s” comes from a revoked key. Rotate its secret.", "It keeps working for whoever has its secret.", "View the API"}
)

// addLeftBehind asks to replace something that a leaver has set up. A dismissal lasts while the occurrence stays the same.
func (l *attentionList) addLeftBehind(kind leftBehind, name, path, occurrence string) {
	item := l.add(warning, kind.guide, kind.text, name).link(kind.action, l.req.URL(path))
	item.Detail, item.DismissKey = l.req.Language.Text(kind.detail), l.req.dismissKey("creator "+occurrence)
}

func (l *attentionList) checkMachineClients() error {
	clients, err := runOp(l.req, api.Do.ListMachineClients, api.None{})
	for _, client := range clients.Clients {
		if client.CreatorLeft {
			l.addLeftBehind(leftMachineClient, client.Name, "/keys#machine-clients", client.ID)
		}
	}
	return err
}

// checkRegistrations adds the applications and APIs that a revoked key has set up.
func (l *attentionList) checkRegistrations() error {
	applications, applicationsErr := runOpIfAllowed(l.req, api.Do.ListApplications, api.None{})
	for _, a := range applications.Applications {
		if a.CreatorLeft {
			l.addLeftBehind(leftApplication, a.Name, "/applications/"+a.ID, a.ID+a.Modified.String())
		}
	}
	apis, apisErr := runOpIfAllowed(l.req, api.Do.ListAPIs, api.None{})
	for _, a := range apis.APIs {
		if a.CreatorLeft {
			l.addLeftBehind(leftAPI, a.Name, "/apis/"+a.ID, a.ID+a.Modified.String())
		}
	}
	return cmp.Or(applicationsErr, apisErr)
}
