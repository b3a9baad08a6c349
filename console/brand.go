package console

import (
	"net/url"

	"domicile/internal/api"
)

var brandPages = []Page{
	{
		Path: "/brand", Title: "Brand", Section: sectionSettings, File: "brand", Requires: forStaff(api.Do.GetBrand.Spec),
		Guide: "docs/customers/brand.md",
		Show:  showBrand, Actions: map[string]Button{
			"save":        {api.Do.UpdateBrand.Spec, saveBrand},
			"remove-logo": {api.Do.UpdateBrand.Spec, removeLogo},
			"remove": {api.Do.DeleteBrand.Spec, withConfirmation(removeBrandPrompt,
				newButtonAction(api.Do.DeleteBrand, Result{Text: "The brand was removed."}))},
		},
		Tasks: []Task{{api.Do.UpdateBrand.Spec, "Change the logo and colors: branding, sign-in page"}},
	},
}

func showBrand(req *Request) (any, error) { return runOp(req, api.Do.GetBrand, api.None{}) }

// saveBrand updates the brand. It keeps the current logo if no file was chosen.
func saveBrand(req *Request) (Result, error) {
	if req.Form.Get("logo") == "" {
		req.Form.Del("logo")
	}
	_, err := runOpWithForm(req, api.Do.UpdateBrand, req.Form)
	return Result{Text: "Saved."}, err
}

func removeLogo(req *Request) (Result, error) {
	_, err := runOpWithForm(req, api.Do.UpdateBrand, url.Values{"logo": {""}})
	return Result{Text: "The logo was removed."}, err
}

var removeBrandPrompt = confirmPrompt{
	Title:  "Remove the brand?",
	Text:   "Pages and emails will use the region’s brand again, and your logo will be deleted.",
	Button: "Remove",
}
