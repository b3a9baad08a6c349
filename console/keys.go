package console

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var keyPages = []Page{
	{
		Path: "/keys", Title: "API keys", Section: sectionSettings, File: "keys", Requires: api.Do.ListOrganizationKeys.Spec,
		Guide: "docs/customers/api-keys.md",
		Show:  showOrganizationKeys, Actions: map[string]Button{
			"create":         {api.Do.CreateOrganizationKey.Spec, newKeyAction(api.Do.CreateOrganizationKey)},
			"revoke":         {api.Do.RevokeOrganizationKey.Spec, newRevokeKeyConfirmation(api.Do.ListOrganizationKeyDescendants, api.Do.RevokeOrganizationKey)},
			"adopt":          {api.Do.AdoptOrganizationKey.Spec, adoptKey},
			"link":           {api.Do.CreateSetupLink.Spec, createSetupLink},
			"revoke-link":    {api.Do.RevokeSetupLink.Spec, revokeSetupLink},
			"create-token":   {api.Do.CreateScimToken.Spec, createSCIMToken},
			"revoke-token":   {api.Do.RevokeScimToken.Spec, revokeSCIMToken},
			"create-machine": {api.Do.CreateMachineClient.Spec, createMachineClient},
			"revoke-machine": {api.Do.RevokeMachineClient.Spec, revokeMachineClient},
		},
		Tasks: []Task{{api.Do.CreateOrganizationKey.Spec, "Create, adopt or revoke an API key: keys, tokens, credentials, stopped"}},
	},
}

var regionKeyPages = []Page{
	{
		Path: "/keys", Title: "API keys", Section: sectionSettings, File: "keys", Requires: api.Do.ListKeys.Spec, Show: showRegionKeys,
		Guide: "docs/reference/api.md#api-keys",
		Actions: map[string]Button{
			"create": {api.Do.CreateKey.Spec, newKeyAction(api.Do.CreateKey)},
			"revoke": {api.Do.RevokeKey.Spec, newRevokeKeyConfirmation(api.Do.ListKeyDescendants, api.Do.RevokeKey)},
		},
		Tasks: []Task{{api.Do.CreateKey.Spec, "Create or revoke an API key: keys, tokens, credentials"}},
	},
}

// revokeKeyData is the data for the revoke-key template.
type revokeKeyData struct {
	api.KeyDescendants
	ID, Name   string
	RegionWide bool // true for a region-wide API key, which may have been used to create keys in any organization
}

// newRevokeKeyConfirmation returns an action that revokes an API key after confirmation. What the key has created ends too,
// unless the user declines.
func newRevokeKeyConfirmation(
	list api.Operation[api.None, api.KeyDescendants], revoke api.Operation[api.KeyRevocation, api.None],
) Action {
	return func(req *Request) (Result, error) {
		id, cascade := req.Form.Get("id"), req.Form.Has("cascade")
		if req.Form.Has("sure") {
			_, err := runOp(req, revoke, api.KeyRevocation{Cascade: &cascade}, id)
			return Result{Text: "The key was revoked."}, err
		}
		created, err := runOp(req, list, api.None{}, id)
		return Result{File: "revoke-key", Data: revokeKeyData{created, id, req.Form.Get("name"), req.Organization.ID == ""}}, err
	}
}

func adoptKey(req *Request) (Result, error) {
	if !req.Form.Has("sure") {
		return Result{File: "adopt-key", Data: api.Key{ID: req.Form.Get("id"), Name: req.Form.Get("name")}}, nil
	}
	keep := req.Form.Get("secret") == "keep"
	adopted, err := runOp(req, api.Do.AdoptOrganizationKey, api.KeyAdoption{KeepSecret: keep}, req.Form.Get("id"))
	if keep {
		return Result{Text: "You now hold the key. It works with its old secret."}, err
	}
	return showKeySecret(api.CreatedKey{Key: adopted.Key, Secret: adopted.Secret}, err)
}

// permissionSubject is a kind of resource for which an API key can have read or write permission.
type permissionSubject struct{ ID, Title string }

// Has reports whether the subject has a permission for an action, which is "read" or "write".
func (s permissionSubject) Has(action string) bool {
	return slices.Contains(api.Permissions, s.ID+":"+action)
}

// permissionSubjects lists the kinds of resources that API key permissions apply to. Those available only to
// region-wide API keys come last.
var permissionSubjects = []permissionSubject{
	{"organizations", "The organization"}, {"sign-in", "Single sign-on"}, {"domains", "Domains"},
	{"directory-sync", "Directory sync settings"},
	{"people", "Users"}, {"owners", "Owners"}, {"sessions", "Sessions"}, {"teams", "Teams and groups"},
	{"logs", "Logs"}, {"keys", "API keys"},
	{"events", "Events and webhooks"}, {"machine-clients", "Machine clients"}, {"access-report", "Access report"}, {"agents", "Agents"},
	{"received-values", "Values that identity providers send"},
	{"subdomains", "Adding subdomains"}, {"domain-moves", "Moving users to another domain"},
	{"applications", "Applications"}, {"apis", "APIs"}, {"backups", "Backups"}, {"nodes", "Nodes"},
	{"vouching", "Vouching for users"},
	{"console-links", "Console links for staff"},
	{"region", "Region, including backups, nodes, imports and restores"},
}

const organizationSubjectCount = 17

// keyList is the data for the API keys page.
type keyList struct {
	api.Keys
	Subjects []permissionSubject
	Holders  map[string]string  // the name of each key's holder, by actor; nil on the region's page
	Links    *api.SetupLinks    // nil on the region's page, which has no setup links
	Machines *machineClientList // nil if the page has no section for machine clients

	// Owners often look for SCIM tokens on this page, so an organization's page manages them too.
	Tokens           []api.ScimToken
	SCIMEnabled      bool
	KeepsCredentials bool // a new token would share the directory with another credential
}

func showOrganizationKeys(req *Request) (any, error) {
	keys, err := runOp(req, api.Do.ListOrganizationKeys, api.None{})
	if err != nil {
		return nil, err
	}
	links, err := runOp(req, api.Do.ListSetupLinks, api.None{})
	if err != nil {
		return nil, err
	}
	machines, err := listMachineClients(req)
	if err != nil {
		return nil, err
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	if err != nil {
		return nil, err
	}
	tokens, err := runOp(req, api.Do.ListScimTokens, api.None{})
	if err != nil {
		return nil, err
	}
	clients, err := runOp(req, api.Do.ListScimClients, api.None{})
	sync := directorySyncData{Organization: organization, Tokens: tokens.Tokens, Clients: clients.Clients}
	holders, actors := make(map[string]string), make(map[string]actorView)
	for _, key := range keys.Keys {
		holders[key.Holder] = req.describeActor(req.lookupActor(key.Holder, actors)).Name
	}
	return keyList{
		Holders: holders, Keys: keys, Subjects: permissionSubjects[:organizationSubjectCount], Links: &links, Machines: machines,
		Tokens: tokens.Tokens, SCIMEnabled: organization.SCIM == directory.SCIMActive.String(), KeepsCredentials: sync.KeepsCredentials(),
	}, err
}

func showRegionKeys(req *Request) (any, error) {
	keys, err := runOp(req, api.Do.ListKeys, api.None{})
	return keyList{Keys: keys, Subjects: permissionSubjects}, err
}

// keySecretData is the data for the page that shows a new API key or setup link. The secret is shown only once.
type keySecretData struct {
	Name, Secret string
	IsSetupLink  bool // true if Secret is a setup link rather than an API key
	IsWebhook    bool // true if Secret is a webhook's signing secret
}

func showKeySecret(created api.CreatedKey, err error) (Result, error) {
	return Result{Data: keySecretData{Name: created.Name, Secret: string(created.Secret)}, File: "key", Created: true}, err
}

// newKeyAction returns the action that creates an API key, and shows its secret.
func newKeyAction[In any](create api.Operation[In, api.CreatedKey]) Action {
	return func(req *Request) (Result, error) {
		if !req.hasChoice("rights") {
			return Result{}, directory.Errorf(directory.KindInvalid, "rights", "choose at least one permission")
		}
		return showKeySecret(runOpWithForm(req, create, req.Form))
	}
}

// hasChoice reports whether a form has a value in any of the fields with a name.
func (req *Request) hasChoice(name string) bool {
	return slices.ContainsFunc(req.Form[name], func(value string) bool { return value != "" })
}

func createSetupLink(req *Request) (Result, error) {
	if !req.hasChoice("steps") {
		return Result{}, directory.Errorf(directory.KindInvalid, "steps", "choose at least one step")
	}
	link, err := runOpWithForm(req, api.Do.CreateSetupLink, req.Form)
	data := keySecretData{Name: link.Name, Secret: string(link.URL), IsSetupLink: true}
	return Result{Data: data, File: "key", Created: true}, err
}

var revokeSetupLink = withConfirmation(confirmPrompt{
	Title: "Revoke the setup link?", Text: "Whoever has the link loses access immediately.", Button: "Revoke",
}, newButtonAction(api.Do.RevokeSetupLink, Result{Text: "The link was revoked."}, "id"))
