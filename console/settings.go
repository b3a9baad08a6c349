package console

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

var settingsPages = []Page{
	{
		Path: "/settings", Title: "Organization", Section: sectionSettings, File: "settings", Requires: api.Do.UpdateOrganization,
		Guide: "docs/customers/console.md",
		Show:  showSettings, Actions: map[string]Action{
			"save": saveSettings,
		},
		Tasks: []string{"Add a break-glass account: emergency, outage, lockout"},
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

// saveSettings saves the settings. If the change makes single sign-on mandatory, it asks for confirmation first,
// because users could be locked out. It also asks if shorter sessions end the agents of users without directory sync.
func saveSettings(req *Request) (Result, error) {
	save := func(req *Request) (Result, error) {
		result, err := newFormAction(api.Do.UpdateOrganization, Result{Text: "Saved."})(req)
		return result, req.withAllBreakGlassErrors(err)
	}
	if !slices.Contains(req.filterEditedFields(req.Form)["sign_in.require_sso"], "true") {
		return withConfirmationIfAgentsEnd(save)(req)
	}
	preview, err := previewSignInChange(req, api.SignInTrial{RequireSSO: true})
	if err != nil {
		return Result{}, err
	}
	return withEndedAgents(withConfirmation(confirmPrompt{
		Title:   "Require single sign-on?",
		Text:    "Invited users whose email address belongs to one of your domains will have to sign in through your identity provider.",
		Preview: preview,
		Button:  "Require",
	}, save))(req)
}
