package pages

import (
	"net/url"

	"domicile/internal/api"
)

var brandPages = []Page{
	{Path: "/brand", Title: "Brand", File: "brand", Group: "Settings", For: api.Do.UpdateBrand, Call: api.Do.GetBrand, Show: brand, Acts: map[string]Act{
		"save": saveBrand, "remove-logo": removeLogo,
		"remove": sure(lostBrand, press(api.Do.DeleteBrand, Done{Text: "The brand was removed."})),
	}},
}

func brand(v *Visit) (any, error) { return ask(v, api.Do.GetBrand, api.None{}) }

// saveBrand keeps the logo where no file was chosen.
func saveBrand(v *Visit) (Done, error) {
	if v.Form.Get("logo") == "" {
		v.Form.Del("logo")
	}
	_, err := askWith(v, api.Do.UpdateBrand, v.Form)
	return Done{Text: "Saved."}, err
}

func removeLogo(v *Visit) (Done, error) {
	_, err := askWith(v, api.Do.UpdateBrand, url.Values{"logo": {""}})
	return Done{Text: "The logo was removed."}, err
}

var lostBrand = question{
	Title: "Remove the brand?", Text: "Pages and mails will show the brand of the region again. The logo is deleted.", Button: "Remove",
}
