package pages

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
)

var settingsPages = []Page{
	{Path: "/settings", Title: "Organization", File: "settings", Group: "Settings", For: api.Do.UpdateOrganization, Show: settings, Acts: map[string]Act{
		"save": saveSettings,
	}},
}

// settingsOf is what settings shows.
type settingsOf struct {
	api.Organization
	Lifetimes, Idles []Span
}

// Span is a time to choose.
type Span struct {
	Seconds int64 // 0: never
	Chosen  bool
}

// spansWith lists usual times, and the present one if it is not among them.
func spansWith(present int64, usual ...int64) []Span {
	if !slices.Contains(usual, present) {
		usual = append(usual, present)
		slices.Sort(usual)
	}
	return collections.Map(usual, func(s int64) Span { return Span{s, s == present} })
}

const hour, day = 3600, 24 * 3600 // seconds

func settings(v *Visit) (any, error) {
	organization, err := ask(v, api.Do.GetOrganization, api.None{})
	if organization.Principal == directory.DefaultPrincipal { // which nobody has chosen
		organization.Principal = ""
	}
	return settingsOf{
		Organization: organization,
		Lifetimes:    spansWith(organization.SignIn.SessionLifetime, hour, 8*hour, 12*hour, day, 7*day, 30*day),
		Idles:        spansWith(organization.SignIn.SessionIdle, 0, hour, 8*hour, day, 7*day),
	}, err
}

// saveSettings asks first when single sign-on is to be required: that may lock people out.
func saveSettings(v *Visit) (Done, error) {
	save := submit(api.Do.UpdateOrganization, Done{Text: "Saved."})
	if !slices.Contains(v.touched(v.Form)["sign_in.require_sso"], "true") {
		return save(v)
	}
	preview, err := previewOf(v, api.SignInTrial{RequireSSO: true})
	if err != nil {
		return Done{}, err
	}
	return sure(question{
		Title: "Require single sign-on?", Text: "Invited people in your domains must then sign in through your identity provider.",
		Preview: preview, Button: "Require",
	}, save)(v)
}
