package pages

import (
	"slices"
	"time"

	"domicile/internal/api"
	"domicile/internal/idp"
)

const groupProvider = "Identity provider"

var directorySyncPages = []Page{
	{Path: "/directory-sync", Title: "Directory sync", File: "directory-sync", Group: groupProvider, For: api.Do.ListScimTokens, Show: directorySync, Acts: map[string]Act{
		"request":        press(api.Do.RequestDirectorySync, Done{Text: "Directory sync was requested. You will get a mail when it has been reviewed."}),
		"withdraw":       press(api.Do.WithdrawDirectorySync, Done{Text: "The request was withdrawn."}),
		"activate":       press(api.Do.ActivateDirectorySync, Done{Text: "Directory sync is enabled. Now create a token."}),
		"create-token":   createToken,
		"revoke-token":   sure(lostToken, press(api.Do.RevokeScimToken, Done{Text: "The token was revoked."}, "id")),
		"create-client":  createClient,
		"delete-client":  press(api.Do.DeleteScimClient, Done{Text: "The client and its tokens were deleted."}, "id"),
		"approve-client": approveClient,
		"approve":        submit(api.Do.ApproveDirectorySync, Done{Text: "Directory sync was approved. An owner can now enable it."}),
		"return":         submit(api.Do.ReturnDirectorySync, Done{Text: "The request was returned to the owner."}),
		"pause":          pauseSync, "resume": resumeSync,
	}},
}

// syncOf is what directorySync shows.
type syncOf struct {
	api.Organization
	Tokens   []api.ScimToken
	Clients  []api.ScimClient
	LastUsed *time.Time    // by any of them; nil: the identity provider has not come yet
	Provider *idp.Provider // that people sign in through; nil: there is none yet
	Guides   []idp.Provider
}

func directorySync(v *Visit) (any, error) {
	organization, err := ask(v, api.Do.GetOrganization, api.None{})
	if err != nil {
		return nil, err
	}
	tokens, err := ask(v, api.Do.ListScimTokens, api.None{})
	if err != nil {
		return nil, err
	}
	clients, err := ask(v, api.Do.ListScimClients, api.None{})
	if err != nil {
		return nil, err
	}
	shown := syncOf{Organization: organization, Tokens: tokens.Tokens, Clients: clients.Clients, Guides: idp.All}
	used := slices.Clone(tokens.Tokens)
	for _, client := range clients.Clients {
		used = append(used, client.Tokens...)
	}
	for _, token := range used {
		if token.LastUsed != nil && (shown.LastUsed == nil || token.LastUsed.After(*shown.LastUsed)) {
			shown.LastUsed = token.LastUsed
		}
	}
	shown.Provider, err = providerOf(v)
	return shown, err
}

// providerOf finds the provider that people of the organization sign in through; nil: there is none yet.
func providerOf(v *Visit) (*idp.Provider, error) {
	connections, err := ask(v, api.Do.ListConnections, api.None{})
	if err != nil || len(connections.Connections) == 0 {
		return nil, err
	}
	return providerAt(connections.Connections[0].Issuer), nil
}

// newCredentials are shown once, with all that goes into the provider's fields beside them.
type newCredentials struct {
	Title  string
	Values []Value
	Voided int // tokens
}

// Value is something to copy. Its name is a text, or the provider's own word.
type Value struct{ Name, Text string }

func createToken(v *Visit) (Done, error) {
	token, err := askWith(v, api.Do.CreateScimToken, v.Form)
	if err != nil {
		return Done{}, err
	}
	base, name := "SCIM base URL", "Token"
	if provider, err := providerOf(v); err == nil && provider != nil {
		base, name = provider.Sync.Base, provider.Sync.Token
	}
	return Done{Made: true, File: "new-credentials", Once: newCredentials{
		Title: "Your new token", Values: []Value{{base, token.SCIMBase}, {name, string(token.Token)}}, Voided: len(token.Voided),
	}}, nil
}

var lostToken = question{Title: "Revoke the token?", Text: "Identity providers that use it lose access at once.", Button: "Revoke"}

func createClient(v *Visit) (Done, error) {
	client, err := askWith(v, api.Do.CreateScimClient, v.Form)
	if err != nil {
		return Done{}, err
	}
	organization, err := ask(v, api.Do.GetOrganization, api.None{})
	if err != nil {
		return Done{}, err
	}
	values := []Value{
		{"SCIM base URL", organization.SCIMBase}, {"Client ID", client.ID}, {"Client secret", string(client.Secret)}, {"Token URL", client.TokenURL},
	}
	if len(client.RedirectURIs) > 0 {
		values = append(values, Value{"Authorization URL", client.AuthorizeURL})
	}
	return Done{Made: true, File: "new-credentials", Once: newCredentials{Title: "Your new client", Values: values}}, nil
}

// approvalCode lets a person approve a client on the page that the provider opens.
type approvalCode struct {
	Code    string
	Expires time.Time
}

func approveClient(v *Visit) (Done, error) {
	approval, err := ask(v, api.Do.ApproveScimClient, api.None{}, v.Form.Get("id"))
	return Done{File: "approval", Once: approvalCode{string(approval.Code), approval.Expires}}, err
}

func pauseSync(v *Visit) (Done, error) {
	_, err := askWith(v, api.Do.UpdateOrganization, map[string][]string{"scim_paused": {"true"}})
	return Done{Text: "Directory sync is paused. Your identity provider will try again later."}, err
}

func resumeSync(v *Visit) (Done, error) {
	_, err := askWith(v, api.Do.UpdateOrganization, map[string][]string{"scim_paused": {"false"}})
	return Done{Text: "Directory sync has been resumed."}, err
}
