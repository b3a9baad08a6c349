package console

import (
	"slices"

	"domicile/internal/api"
	"domicile/internal/idp"
	"domicile/internal/ui"
)

// setupStepDefinition declares one screen of the guided setup.
type setupStepDefinition struct {
	ID          string // last segment of the step's path
	Title, Text string // English heading, and a sentence that says what the step is for
	File        string // template name
	// Protocol limits the step to identity providers with that protocol in internal/idp. It is empty for steps that all
	// protocols share. A new protocol needs its own rows for the URLs and the credentials.
	Protocol string

	Guide ui.Guide // as in Page
	// ProviderGuide returns the section of an identity provider's own guide that replaces Guide, or "" if there is none. It may be nil.
	ProviderGuide func(*idp.Provider) ui.Guide

	Requires, APICall Operation // as in Page
	CallsExternalHost bool

	Applies  func(*setupState) bool   // reports whether the organization needs the step; nil if all do
	Done     func(*setupState) bool   // reports whether the step is finished
	WaitsFor func(*setupState) string // says for whom an unfinished step waits, if for anyone; may be nil
	Load     func(*Request, *setupFlow) (any, error)
	Actions  map[string]setupButton
}

// setupSteps lists the steps of the guided setup, in order.
var setupSteps = []setupStepDefinition{
	{
		ID: "provider", Title: "Choose your identity provider", File: "setup-provider",
		Text:     "The next steps use the labels of your identity provider’s own screens.",
		Guide:    "docs/customers/idp/README.md",
		Requires: api.Do.CreateConnectionRequest.Spec, APICall: api.Do.ListConnections.Spec,
		Done: (*setupState).hasProvider, Load: loadProviderChoices,
	},
	{
		ID: "urls", Title: "Copy our URLs", File: "setup-urls", Protocol: "oidc",
		Text:  "Register an application at your identity provider, and paste these URLs into it.",
		Guide: "docs/customers/idp/README.md#sign-in-with-openid-connect", ProviderGuide: findSignInGuide,
		Requires: api.Do.CreateConnectionRequest.Spec, APICall: api.Do.GetConnectionSetup.Spec,
		Done: (*setupState).hasCopiedURLs, Load: loadSetupConnectionForm,
	},
	{
		ID: "credentials", Title: "Enter the credentials", File: "setup-credentials", Protocol: "oidc",
		Text:  "Copy these values from the application that you registered. We check them when you save.",
		Guide: "docs/customers/idp/README.md#sign-in-with-openid-connect", ProviderGuide: findSignInGuide,
		Requires: api.Do.CreateConnectionRequest.Spec, APICall: api.Do.ListConnectionRequests.Spec, CallsExternalHost: true,
		Done: (*setupState).hasSavedForm, Load: loadSetupConnectionForm,
		Actions: map[string]setupButton{"save": {api.Do.CreateConnectionRequest.Spec, saveSetupCredentials}},
	},
	{
		ID: "saml-urls", Title: "Copy our URLs", File: "setup-urls", Protocol: "saml",
		Text:  "Register an application at your identity provider, and paste these URLs into it.",
		Guide: "docs/customers/saml.md", ProviderGuide: findSignInGuide,
		Requires: api.Do.CreateConnectionRequest.Spec, APICall: api.Do.GetSAMLSetup.Spec,
		Done: (*setupState).hasCopiedURLs, Load: loadSetupConnectionForm,
	},
	{
		ID: "saml-metadata", Title: "Enter the metadata", File: "setup-credentials", Protocol: "saml",
		Text:  "The metadata tells us where your users sign in, and which certificates to trust. We check it when you save.",
		Guide: "docs/customers/saml.md", ProviderGuide: findSignInGuide,
		Requires: api.Do.CreateConnectionRequest.Spec, APICall: api.Do.ListConnectionRequests.Spec, CallsExternalHost: true,
		Done: (*setupState).hasSavedForm, Load: loadSetupConnectionForm,
		Actions: map[string]setupButton{"save": {api.Do.CreateConnectionRequest.Spec, saveSetupCredentials}},
	},
	{
		ID: "domain", Title: "Verify your domain", File: "setup-domain",
		Text:     "A DNS record proves that the domain of your email addresses is yours.",
		Guide:    "docs/customers/domains.md",
		Requires: api.Do.VerifyDomain.Spec, APICall: api.Do.ListDomains.Spec, CallsExternalHost: true,
		Done: (*setupState).areDomainsVerified, WaitsFor: (*setupState).waitForDomains, Load: loadSetupDomains,
		Actions: map[string]setupButton{
			"claim":  {api.Do.ClaimDomain.Spec, inSetup(claimDomain)},
			"verify": {api.Do.VerifyDomain.Spec, verifySetupDomain},
		},
	},
	{
		ID: "test", Title: "Test sign-in", File: "setup-test",
		Text:  "Sign in at your identity provider to check the connection. This does not sign you in here.",
		Guide: "docs/customers/change-connection.md#test-a-connection", ProviderGuide: findSignInGuide,
		Requires: api.Do.EditConnectionRequest.Spec, APICall: api.Do.ListConnectionRequests.Spec, CallsExternalHost: true,
		Done:    (*setupState).isTested,
		Actions: map[string]setupButton{"test": {api.Do.EditConnectionRequest.Spec, inSetup(testConnectionRequest)}},
	},
	{
		ID: "enable", Title: "Review and enable", File: "setup-enable",
		Text:     "Nothing changes for your users until the connection is enabled.",
		Guide:    "docs/customers/connections.md#guided-setup",
		Requires: api.Do.SubmitConnectionRequest.Spec, APICall: api.Do.ListConnectionRequests.Spec, CallsExternalHost: true,
		Done: (*setupState).IsEnabled, WaitsFor: (*setupState).waitForActivation,
		Actions: map[string]setupButton{
			"submit":   {api.Do.SubmitConnectionRequest.Spec, inSetup(submitConnectionRequest)},
			"activate": {api.Do.ActivateConnectionRequest.Spec, inSetup(activateConnectionRequest)},
		},
	},
	{
		ID: "token", Title: "Create the SCIM token", File: "setup-token",
		Text:  "With this token, your identity provider creates, updates and deactivates your users.",
		Guide: "docs/customers/idp/README.md#get-the-scim-url-and-token", ProviderGuide: findProvisioningGuide,
		Requires: api.Do.CreateScimToken.Spec, APICall: api.Do.ListScimTokens.Spec,
		Applies: (*setupState).usesSCIM, Done: (*setupState).HasToken, WaitsFor: (*setupState).waitForSCIM,
		Actions: map[string]setupButton{
			"request":      {api.Do.RequestDirectorySync.Spec, inSetup(requestDirectorySync)},
			"activate":     {api.Do.ActivateDirectorySync.Spec, inSetup(activateDirectorySync)},
			"create-token": {api.Do.CreateScimToken.Spec, createSetupToken},
		},
	},
	{
		ID: "first-user", Title: "Sync the first user", File: "setup-first-user",
		Text:  "Assign a user to the application at your identity provider, and start provisioning.",
		Guide: "docs/customers/idp/README.md#get-the-scim-url-and-token", ProviderGuide: findProvisioningGuide,
		Requires: api.Do.ListScimTokens.Spec,
		Applies:  (*setupState).usesSCIM, Done: (*setupState).hasSynced, WaitsFor: (*setupState).waitForFirstUser,
		Load: loadLastSyncFailure,
	},
	{
		ID: stepGoogle, Title: "Connect Google Workspace", File: "setup-google",
		Text:     "A Google administrator lets us read your users and groups, so that users who leave are deactivated.",
		Guide:    "docs/customers/google-sync.md#connect",
		Requires: api.Do.UpdateGoogleSync.Spec, APICall: api.Do.GetGoogleSync.Spec, CallsExternalHost: true,
		Applies: (*setupState).UsesGoogleSync, Done: (*setupState).isGoogleConnected, WaitsFor: (*setupState).waitForSCIM,
		Load: loadSetupGoogleSync,
		Actions: addGoogleRepairs(stepGoogle, map[string]setupButton{
			"request":  {api.Do.RequestDirectorySync.Spec, inSetup(requestDirectorySync)},
			"activate": {api.Do.ActivateDirectorySync.Spec, inSetup(activateDirectorySync)},
			"connect":  {api.Do.UpdateGoogleSync.Spec, connectGoogleInSetup},
		}),
	},
	{
		ID: stepGooglePlan, Title: "Approve the first plan", File: "setup-google-plan",
		Text:     "Select who is provisioned, and review what the first run will change.",
		Guide:    "docs/customers/google-sync.md#connect",
		Requires: api.Do.GetGoogleSync.Spec, CallsExternalHost: true,
		Applies: (*setupState).UsesGoogleSync, Done: (*setupState).hasGoogleStarted, WaitsFor: (*setupState).waitForGooglePlan,
		Load: loadSetupGooglePlan, Actions: addGoogleRepairs(stepGooglePlan, map[string]setupButton{}),
	},
	{
		ID: "groups", Title: "Map groups", File: "setup-groups",
		Text:     "Your identity provider’s groups determine who is in which team, and who has which role.",
		Guide:    "docs/customers/teams.md#map-groups-to-teams-and-roles",
		Requires: api.Do.PutAccess.Spec, APICall: api.Do.GetAccess.Spec,
		Applies: (*setupState).receivesGroups, Done: (*setupState).areGroupsMapped, WaitsFor: (*setupState).waitForGroups,
		Load: loadSetupGroups,
		Actions: map[string]setupButton{
			"map":    {api.Do.PutAccess.Spec, mapSetupGroup},
			"review": {api.Do.PutAccess.Spec, reviewSetupMappings},
			"apply":  {api.Do.PutAccess.Spec, applySetupMappings},
		},
	},
	{
		ID: "break-glass", Title: "Set up a break-glass account", File: "setup-break-glass",
		Text:     "A break-glass account can sign in and repair single sign-on when your identity provider fails.",
		Guide:    "docs/customers/passkeys.md#set-up",
		Requires: api.Do.UpdateOrganization.Spec, APICall: api.Do.GetOrganization.Spec,
		Done: (*setupState).hasBreakGlass, WaitsFor: (*setupState).waitForBreakGlass,
		Actions: map[string]setupButton{
			"save":       {api.Do.UpdateOrganization.Spec, inSetup(saveBreakGlassAccounts)},
			"mail-setup": {api.Do.MailSetup.Spec, inSetup(sendEnrollmentLink)},
		},
	},
}

// SetupStep is a step of the guided setup, with its progress in one organization.
type SetupStep struct {
	ID          string
	Title, Text string // in English
	URL         string
	Done        bool
	WaitsFor    string // English phrase that says for whom the step waits; empty if it is up to the caller
}

// LoadSetupSteps returns the steps of the guided setup that the caller may take. It contacts no other host, and reads
// only one user.
func LoadSetupSteps(req *Request) ([]SetupStep, error) {
	flow, err := loadSetupFlow(req, setupSteps, "", nil)
	if err != nil {
		return nil, err
	}
	return flow.Steps, nil
}

// selectSetupSteps returns the steps that apply to an organization. The step with the given ID is included in any case,
// because the caller has opened it.
func selectSetupSteps(all []setupStepDefinition, s *setupState, current string) []setupStepDefinition {
	return slices.DeleteFunc(slices.Clone(all), func(d setupStepDefinition) bool {
		applies := (d.Protocol == "" || d.Protocol == s.Provider.Protocol) && (d.Applies == nil || d.Applies(s))
		return !applies && d.ID != current
	})
}
