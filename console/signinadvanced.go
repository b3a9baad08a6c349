package console

import "domicile/internal/api"

// advancedSignInPage has what an owner needs rarely once single sign-on works.
var advancedSignInPage = Page{
	Path: "/advanced-sign-in", Title: "Advanced sign-in settings", Parent: "/sign-in", File: "sign-in-advanced",
	Guide:    "docs/customers/connection-settings.md",
	Requires: api.Do.ListConnections.Spec, CallsExternalHost: true, Show: showAdvancedSignIn, Actions: map[string]Button{
		"replace-key":        {api.Do.RotateSAMLKey.Spec, replaceSAMLKey},
		"finish-key":         {api.Do.DropPreviousSecret.Spec, finishSAMLKeyReplacement},
		"enable-assertions":  {api.Do.EnableIdentityAssertions.Spec, enableIdentityAssertions},
		"disable-assertions": {api.Do.DisableIdentityAssertions.Spec, disableIdentityAssertions},
	},
	Tasks: []Task{
		{api.Do.EnableIdentityAssertions.Spec, "Let the identity provider connect agents: identity assertions, ID-JAG, Cross App Access"},
		{api.Do.RotateSAMLKey.Spec, "Replace our key: SAML, signed requests, encrypted assertions"},
	},
}

// advancedSignInData is the template data for advancedSignInPage.
type advancedSignInData struct {
	Connections         []connectionDetails
	Phone               api.PhonePolicy
	CanReplaceKey       bool // the caller may replace our key for a SAML connection
	CanToggleAssertions bool // the caller may turn identity assertions on and off
	CanEditPhone        bool
}

func showAdvancedSignIn(req *Request) (any, error) {
	connections, err := loadConnections(req)
	if err != nil {
		return nil, err
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	return advancedSignInData{
		Connections: connections, Phone: organization.Phone,
		CanReplaceKey:       api.Do.RotateSAMLKey.Allows(req.Caller),
		CanToggleAssertions: api.Do.EnableIdentityAssertions.Allows(req.Caller),
		CanEditPhone:        api.Do.UpdateOrganization.Allows(req.Caller),
	}, err
}
