package console

import (
	"strings"

	"domicile/admin"
	"domicile/internal/api"
)

var regionSettingPages = []Page{
	{
		Path: "/settings", Title: "Settings", Section: sectionSettings, File: "region-settings", Requires: api.Do.GetSettings.Spec,
		Guide: "docs/reference/settings.md",
		Show:  showRegionSettings, Actions: map[string]Button{"save": {api.Do.PutSettings.Spec, saveRegionSettings}},
	},
}

func showRegionSettings(req *Request) (any, error) { return runOp(req, api.Do.GetSettings, api.None{}) }

var (
	shortenRetentionPrompt = confirmPrompt{
		Title: "Shorten the retention?", Button: "Shorten the retention",
		Text: "The new limits apply to every organization at once. Raising them again brings nothing back.",
	}
	productLoginPrompt = confirmPrompt{
		Title: "Turn on your product’s login?", Button: "Turn on",
		Text: "Invited users can then sign in only if your product vouches for them. Root users and break-glass accounts use the break-glass sign-in page.",
	}
)

// saveRegionSettings asks first if a retention gets shorter, if the product's login replaces codes and passkeys, or if another default
// plan turns off features. The form is confirmed only once, so the prompt has the consequences of all three.
func saveRegionSettings(req *Request) (Result, error) {
	if req.Form.Has("sure") {
		return putRegionSettings(req)
	}
	settings, err := runOp(req, api.Do.GetSettings, api.None{})
	if err != nil {
		return Result{}, err
	}
	var prompts []confirmPrompt
	counted, err := previewImpact(req, putRegionSettings, func(req *Request, p *admin.Preview) *impact {
		counted := countLostFeatures(req, p)
		if preview := p.CompareSettings(); preview.ShortensRetention {
			prompts = append(prompts, shortenRetentionPrompt)
			counted.addDeletedHistory(req, preview)
		}
		return counted
	})
	if err != nil {
		return Result{}, err
	}
	edited := req.filterEditedFields(req.Form)
	if settings.ProductLoginURL == "" && strings.TrimSpace(edited.Get("product_login_url")) != "" {
		prompts = append(prompts, productLoginPrompt)
		if err := counted.addInvitedUsers(req); err != nil {
			return Result{}, err
		}
	}
	before := findEffectivePlan(&settings, "")
	if edited.Has("default_plan") {
		settings.DefaultPlan = edited.Get("default_plan")
	}
	if losesFeature(before, findEffectivePlan(&settings, "")) {
		prompts = append(prompts, confirmLostFeatures)
	}
	if len(prompts) == 0 {
		return putRegionSettings(req)
	}
	prompt := prompts[0]
	for _, other := range prompts[1:] {
		prompt.Effects = append(prompt.Effects, req.Language.Text(other.Text))
	}
	prompt.Impact = counted
	return req.askToConfirm(prompt), nil
}

func (i *impact) addDeletedHistory(req *Request, preview api.SettingsPreview) {
	deleted := req.listAmounts(
		amount{"%d events", preview.EventsDeleted}, amount{"%d audit entries", preview.AuditDeleted}, amount{"%d sign-ins", preview.SignInsDeleted})
	i.add(req, "%d organizations will permanently lose %s.", preview.LosingHistory, deleted)
	i.IfNone = "Nothing exceeds the new limits yet."
}

func (i *impact) addInvitedUsers(req *Request) error {
	preview, err := runOp(req, api.Do.PreviewProductLogin, api.None{})
	i.add(req, "Invited users who can no longer sign in with a code or a passkey: %d", preview.InvitedUsers)
	i.add(req, "Of these, users who have a passkey: %d", preview.WithPasskeys)
	return err
}

// putRegionSettings resets a number whose field was cleared. The API's value for the default is 0.
func putRegionSettings(req *Request) (Result, error) {
	values := req.filterEditedFields(req.Form)
	for _, name := range []string{"request_rate", "event_days", "event_megabytes", "audit_days", "sign_in_days", "scim_secret_days"} {
		if values.Has(name) && values.Get(name) == "" {
			values.Set(name, "0")
		}
	}
	_, err := runOpWithForm(req, api.Do.PutSettings, values)
	return Result{Text: "The settings were saved."}, err
}
