package console

import (
	"slices"
	"time"

	"domicile/internal/api"
	"domicile/internal/idp"
)

var directorySyncPages = []Page{
	{
		Path: "/directory-sync", Title: "Directory sync", Section: sectionSync, File: "directory-sync",
		Guide:    "docs/customers/directory-sync.md",
		Requires: api.Do.ListScimTokens.Spec, Show: showDirectorySync, Actions: map[string]Button{
			"request":      {api.Do.RequestDirectorySync.Spec, requestDirectorySync},
			"activate":     {api.Do.ActivateDirectorySync.Spec, activateDirectorySync},
			"withdraw":     newButton(api.Do.WithdrawDirectorySync, Result{Text: "The request was withdrawn."}),
			"create-token": {api.Do.CreateScimToken.Spec, createSCIMToken},
			"revoke-token": {api.Do.RevokeScimToken.Spec, revokeSCIMToken},
			"retire":       {api.Do.RetireScimCredential.Spec, retireSCIMCredential},
			"approve": newFormButton(api.Do.ApproveDirectorySync, Result{
				Text: "Directory sync was approved. An owner can now enable it.",
			}),
			"return": newFormButton(api.Do.ReturnDirectorySync, Result{Text: "The request was returned to the owner."}),
			"pause":  {api.Do.UpdateOrganization.Spec, pauseSync},
			"resume": {api.Do.UpdateOrganization.Spec, resumeSync},
		},
		Tasks: []Task{
			{api.Do.CreateScimToken.Spec, "Create or revoke a SCIM token: tokens, provisioning, credentials, rotate, expired, OAuth client, base URL"},
		},
	},
	scimClientsPage,
	GoogleSyncPage,
	googleGroupsPage,
}

var requestDirectorySync = newButtonAction(api.Do.RequestDirectorySync, Result{Text: "Directory sync was requested."})

func activateDirectorySync(req *Request) (Result, error) {
	text := "Directory sync is enabled. Now create a token."
	if hasToDoWithGoogle(req) {
		text = "Directory sync is enabled."
	}
	return newButtonAction(api.Do.ActivateDirectorySync, Result{Text: text})(req)
}

// directorySyncData is the data for the pages of directory sync and of its OAuth clients.
type directorySyncData struct {
	api.Organization
	Status        status
	NeedsMappings bool // the setup's step for groups is still open

	Tokens           []api.ScimToken
	Clients          []api.ScimClient
	MaxSecretDays    int             // 0 if a client's secret need not expire
	Credentials      []credentialRow // the tokens and clients, including former ones
	LastUsed         *time.Time      // time at which any SCIM token was last used; nil if the identity provider has not connected yet
	Provider         *idp.Provider   // the identity provider used for sign-in; nil if there is none yet
	Guides           []idp.Provider
	Failures         int                 // number of failures that are unresolved and not dismissed; 0 if the caller may not read the logs
	Stops            []*attentionItem    // why requests no longer arrive; empty if the caller may not read the logs
	Throttling       *api.SyncThrottling // nil if no request was throttled recently, or the caller may not read the logs
	RejectedRequests int                 // number of requests without a valid token, while the first valid one is awaited

	Google       *api.GoogleSync // nil if Google Workspace is not connected
	GoogleSignIn googleSignIn

	NotInPlan planGaps
}

// PrefersGoogle reports whether connecting Google Workspace, and not creating a token, is the next step.
func (d directorySyncData) PrefersGoogle() bool {
	return d.Google == nil && d.GoogleSignIn.Exists && len(d.Tokens)+len(d.Clients) == 0
}

// ReplacesTokens reports whether a new token replaces all others.
func (d directorySyncData) ReplacesTokens() bool { return d.TokenMode == "single" }

// HasCredentials reports whether a new OAuth client would share the directory with another credential.
func (d directorySyncData) HasCredentials() bool { return len(d.Tokens)+len(d.Clients) > 0 }

// KeepsCredentials is like HasCredentials for a new token.
func (d directorySyncData) KeepsCredentials() bool {
	return len(d.Clients) > 0 || (len(d.Tokens) > 0 && !d.ReplacesTokens())
}

// Advice returns what to do about a client's secrets, or nil.
func (directorySyncData) Advice(client api.ScimClient) *secretAdvice { return adviseOnSecrets(client) }

func showDirectorySync(req *Request) (any, error) {
	data, err := loadDirectorySync(req)
	if err == nil {
		data.NotInPlan, err = loadPlanGaps(req)
	}
	if err == nil {
		data.LastUsed, err = req.Console.FindLastSyncRequest(req, req.NewCall())
	}
	if err == nil {
		data.Credentials, err = loadCredentialRows(req, data.Tokens, data.Clients)
	}
	var health api.Health
	if err == nil && api.Do.GetHealth.Allows(req.Caller) {
		health, err = runOp(req, api.Do.GetHealth, api.None{})
	}
	if data.PrefersGoogle() { // A token would be for another identity provider, so Google's labels and steps would mislead.
		data.Provider = nil
	}
	if data.Google != nil { // A setup link may not read the health.
		health.GoogleProblems = data.Google.Problems
	}
	data.Failures, data.Stops = len(listUndismissedSyncFailures(req, &health)), findSyncStops(req, &health)
	data.Throttling = health.SyncThrottling
	data.Status = refineGoogleStatus(findSyncStatus(&data.Organization, data.NotInPlan, &health, data.LastUsed != nil), data.Google)
	if err != nil || !api.Do.GetAccess.Allows(req.Caller) {
		return data, err
	}
	var setup setupState
	err = setup.loadAccess(req)
	data.NeedsMappings = !setup.areGroupsMapped()
	return data, err
}

func loadDirectorySync(req *Request) (data directorySyncData, err error) {
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	if err != nil {
		return data, err
	}
	tokens, err := runOp(req, api.Do.ListScimTokens, api.None{})
	if err != nil {
		return data, err
	}
	clients, err := runOp(req, api.Do.ListScimClients, api.None{})
	if err != nil {
		return data, err
	}
	data = directorySyncData{
		Organization: organization, Tokens: tokens.Tokens, Clients: clients.Clients, Guides: idp.All, RejectedRequests: tokens.RejectedRequests,
		MaxSecretDays: clients.MaxSecretDays,
	}
	data.LastUsed = findLastSCIMRequest(tokens.Tokens, clients.Clients)
	if data.Google, err = findGoogleSync(req); err != nil {
		return data, err
	}
	if data.GoogleSignIn, err = findGoogleSignIn(req); err != nil {
		return data, err
	}
	data.Provider, err = findSignInProvider(req)
	return data, err
}

// findLastSCIMRequest returns when one of the credentials was last used, or nil if none has been.
func findLastSCIMRequest(tokens []api.ScimToken, clients []api.ScimClient) (last *time.Time) {
	all := slices.Clone(tokens)
	for _, client := range clients {
		all = append(all, client.Tokens...)
	}
	for _, token := range all {
		if token.LastUsed != nil && (last == nil || token.LastUsed.After(*last)) {
			last = token.LastUsed
		}
	}
	return last
}

// findSignInProvider returns the identity provider of the organization's first connection, or nil if there is no
// connection. It also returns nil for a setup link without the sign-in step, which cannot read connections.
func findSignInProvider(req *Request) (*idp.Provider, error) {
	if !api.Do.ListConnections.Allows(req.Caller) {
		return nil, nil
	}
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil || len(connections.Connections) == 0 {
		return nil, err
	}
	return providerForRegistration(&connections.Connections[0].Registration), nil
}

// createdCredentials is the data for the page that shows a new token or client secret. The secret is shown only once. The
// page also lists the other values that the user must enter at the identity provider.
type createdCredentials struct {
	Title        string
	Values       []Value
	RevokedCount int // number of older tokens that were revoked
}

// Value is labeled text, such as a URL for the user to copy. Name is the label, which is either a translatable string
// or the identity provider's own term.
type Value struct{ Name, Text string }

// replacementPrompt asks before a new token replaces another.
var replacementPrompt = confirmPrompt{
	Title: "Replace the current token?", Button: "Replace token",
	Text: "A new token replaces all others immediately. Directory sync stops until you paste the new token into your identity provider.",
}

func createSCIMToken(req *Request) (Result, error) {
	data, err := loadDirectorySync(req)
	switch {
	case err != nil:
		return Result{}, err
	case data.ReplacesTokens() && len(data.Tokens) > 0:
		return withConfirmation(replacementPrompt, createAndShowSCIMToken)(req)
	}
	return createAndShowSCIMToken(req)
}

func createAndShowSCIMToken(req *Request) (Result, error) {
	token, err := runOpWithForm(req, api.Do.CreateScimToken, req.Form)
	if err != nil {
		return Result{}, err
	}
	base, name := "SCIM base URL", "Token"
	if provider, err := findSignInProvider(req); err == nil && provider != nil {
		base, name = provider.Sync.BaseURLLabel, provider.Sync.TokenLabel
	}
	return Result{Created: true, File: "new-credentials", Data: createdCredentials{
		Title:        "Your new token",
		Values:       []Value{{base, token.SCIMBase}, {name, string(token.Token)}},
		RevokedCount: len(token.Revoked),
	}}, nil
}

// revokeSCIMToken may end agents, because they last no longer than sessions once the last SCIM credential is gone.
var revokeSCIMToken = withEndedAgents(func(req *Request) (Result, error) {
	prompt := confirmPrompt{
		Title: "Revoke the token “%s”?", Text: "Identity providers that use it will lose access immediately.", Button: "Revoke",
	}
	if req.isOnlyUsedCredential(req.Form.Get("id")) {
		prompt.Effects = []string{req.Language.Text("No other token has been used yet. Directory sync stops until your identity provider sends another one.")}
	}
	return withConfirmation(prompt, newButtonAction(api.Do.RevokeScimToken, Result{Text: "The token was revoked."}, "id"))(req)
})

// isOnlyUsedCredential reports whether all SCIM requests so far have used one token. It ignores errors, which must not keep a token from
// being revoked.
func (req *Request) isOnlyUsedCredential(id string) bool {
	tokens, _ := runOpIfAllowed(req, api.Do.ListScimTokens, api.None{})
	clients, _ := runOpIfAllowed(req, api.Do.ListScimClients, api.None{})
	others := slices.DeleteFunc(slices.Clone(tokens.Tokens), func(t api.ScimToken) bool { return t.ID == id })
	return findLastSCIMRequest(tokens.Tokens, nil) != nil && findLastSCIMRequest(others, clients.Clients) == nil
}

func pauseSync(req *Request) (Result, error) {
	_, err := runOpWithForm(req, api.Do.UpdateOrganization, map[string][]string{"scim_paused": {"true"}})
	return Result{Text: "Directory sync is paused. Your identity provider will try again later."}, err
}

func resumeSync(req *Request) (Result, error) {
	_, err := runOpWithForm(req, api.Do.UpdateOrganization, map[string][]string{"scim_paused": {"false"}})
	return Result{Text: "Directory sync has been resumed."}, err
}
