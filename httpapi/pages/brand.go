package pages

import (
	"net/url"

	"domicile/internal/api"
)

var brandPages = []Page{
	{
		Path: "/brand", Title: "Brand", File: "brand", Group: "Settings", Requires: api.Do.UpdateBrand,
		APICall: api.Do.GetBrand, Show: showBrand, Actions: map[string]Action{
			"save": saveBrand, "remove-logo": removeLogo,
			"remove": withConfirmation(removeBrandPrompt,
				buttonAction(api.Do.DeleteBrand, Result{Text: "The brand was removed."})),
		},
	},
}

func showBrand(v *Request) (any, error) { return runOp(v, api.Do.GetBrand, api.None{}) }

// saveBrand updates the brand. It keeps the current logo if no file was chosen.
func saveBrand(v *Request) (Result, error) {
	if v.Form.Get("logo") == "" {
		v.Form.Del("logo")
	}
	_, err := runForm(v, api.Do.UpdateBrand, v.Form)
	return Result{Text: "Saved."}, err
}

func removeLogo(v *Request) (Result, error) {
	_, err := runForm(v, api.Do.UpdateBrand, url.Values{"logo": {""}})
	return Result{Text: "The logo was removed."}, err
}

var removeBrandPrompt = confirmPrompt{
	Title:  "Remove the brand?",
	Text:   "Pages and emails will show the region’s brand again. The logo will be deleted.",
	Button: "Remove",
}
