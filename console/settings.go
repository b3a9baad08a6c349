package console

import (
	"slices"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

var mayOpenSettings = anyOf{api.Do.UpdateOrganization.Spec, forStaff(api.Do.GetOrganization.Spec)}

var settingsPages = []Page{
	{
		Path: "/settings", Title: "Organization", Section: sectionSettings, File: "settings",
		Requires: mayOpenSettings,
		Guide:    "docs/customers/console.md",
		Show:     showSettings, Actions: map[string]Button{
			"save":             {api.Do.UpdateOrganization.Spec, saveSettings},
			"root-address":     {forStaff(api.Do.UpdateOrganization.Spec), changeRootAddress},
			"root-credentials": {forStaff(api.Do.DeleteCredentials.Spec), deleteRootCredentials},
			"root-link":        {forStaff(api.Do.MailSetup.Spec), sendEnrollmentLink},
		},
		Tasks: []Task{{api.Do.UpdateOrganization.Spec, "Add a break-glass account: emergency, outage, lockout"}},
	},
}

// settingsData is the template data for the organization's settings page.
type settingsData struct {
	api.Organization
	Lifetimes, IdleTimeouts []DurationOption
}

// DurationOption is a duration that can be selected in a form.
type DurationOption struct {
	Seconds  int64 // 0 means never
	Selected bool
}

// buildDurationOptions returns an option for each preset, and selects the current value. If the current value is not a
// preset, an extra option is added for it.
func buildDurationOptions(current int64, presets ...int64) []DurationOption {
	if !slices.Contains(presets, current) {
		presets = append(presets, current)
		slices.Sort(presets)
	}
	return collections.Map(presets, func(s int64) DurationOption { return DurationOption{s, s == current} })
}

const hour, day = 3600, 24 * 3600 // seconds

func showSettings(req *Request) (any, error) {
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	if organization.Principal == directory.DefaultPrincipal { // show the default as an empty field
		organization.Principal = ""
	}
	return settingsData{
		Organization: organization,
		Lifetimes:    buildDurationOptions(organization.SignIn.SessionLifetime, hour, 8*hour, 12*hour, day, 7*day, 30*day),
		IdleTimeouts: buildDurationOptions(organization.SignIn.SessionIdle, 0, hour, 8*hour, day, 7*day),
	}, err
}

// saveSettings saves the settings. It asks first if they make single sign-on mandatory, because users could be locked out, or if they
// end or shorten sessions or agent grants.
func saveSettings(req *Request) (Result, error) {
	save := func(req *Request) (Result, error) {
		result, err := newFormAction(api.Do.UpdateOrganization, Result{Text: "Saved."})(req)
		return result, req.withAllBreakGlassErrors(err)
	}
	edited := req.filterEditedFields(req.Form)
	requiresSSO := slices.Contains(edited["sign_in.require_sso"], "true")
	if req.Form.Has("sure") || !requiresSSO && !edited.Has("sign_in.session_lifetime") && !edited.Has("sign_in.session_idle") {
		return withConfirmationIfAgentsEnd(save)(req)
	}
	counted, err := previewImpact(req, save, countStricterSignIn)
	if err != nil {
		return Result{}, err
	}
	if !requiresSSO && len(counted.Sentences) == 0 {
		return save(req)
	}
	prompt := shortenSessionsPrompt
	if requiresSSO {
		prompt = requireSSOPrompt
	}
	prompt.Impact = counted
	return req.askToConfirm(prompt), nil
}

func countStricterSignIn(req *Request, p *admin.Preview) *impact {
	d := p.CompareSignInAccess(req.Organization.ID)
	return describeSignInDifference(req, d).
		add(req, "%d sessions will end sooner.", d.SessionsShortened).
		add(req, "%d agents will lose access.", d.AgentsEnded).
		add(req, "%d agents will lose access sooner.", d.AgentsShortened)
}

var (
	requireSSOPrompt = confirmPrompt{
		Title: "Require single sign-on?", Button: "Require",
		Text: "Invited users whose email address belongs to one of your domains will have to sign in through your identity provider.",
	}
	shortenSessionsPrompt = confirmPrompt{
		Title: "Shorten open sessions?", Button: "Save",
		Text: "The new limits also apply to everyone who is signed in now, counted from their sign-in. Raising them again extends no session.",
	}
)
