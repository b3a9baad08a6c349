package pages

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var attributePages = []Page{
	{Path: "/attributes", Title: "Attributes", File: "attributes", Group: "Settings", For: api.Do.ListAttributes, Show: attributes, Acts: map[string]Act{
		"withhold": withhold(true, "Nobody gets this attribute any more.", "Nobody gets custom attributes any more."),
		"release":  withhold(false, "The attribute is not withheld any more.", "Custom attributes are now withheld only if they are chosen individually."),
	}},
}

type attributesPage struct {
	Standard, Custom []attributeRow
	CustomWithheld   bool
}

type attributeRow struct {
	api.Attribute
	Schema, Member string // The two parts of a custom attribute's name.
	AsCustom       bool   // It is withheld with all custom attributes, and cannot be released alone.
}

func attributes(v *Visit) (any, error) {
	all, err := ask(v, api.Do.ListAttributes, api.None{})
	page := attributesPage{CustomWithheld: slices.Contains(all.Withheld, directory.CustomAttributes)}
	for _, a := range all.Attributes {
		if i := strings.LastIndexByte(a.Name, ':'); i >= 0 {
			page.Custom = append(page.Custom, attributeRow{Attribute: a, Schema: a.Name[:i], Member: a.Name[i+1:], AsCustom: page.CustomWithheld})
		} else {
			page.Standard = append(page.Standard, attributeRow{Attribute: a})
		}
	}
	return page, err
}

// withhold adds one name to the organization's list, or removes it. All other entries stay as they are.
func withhold(wanted bool, ofOne, ofCustom string) Act {
	return func(v *Visit) (Done, error) {
		all, err := ask(v, api.Do.ListAttributes, api.None{})
		if err != nil {
			return Done{}, err
		}
		name := v.Form.Get("name")
		withheld := slices.DeleteFunc(append([]string{}, all.Withheld...), func(listed string) bool { return strings.EqualFold(listed, name) })
		if wanted {
			withheld = append(withheld, name)
		} else if directory.Lists(withheld, name) {
			return Done{Text: "The attribute stays withheld, because all custom attributes are."}, nil
		}
		patch, err := api.Named[api.OrganizationChange](map[string][]string{"withheld_attributes": withheld})
		if err == nil {
			_, err = ask(v, api.Do.UpdateOrganization, patch)
		}
		if name == directory.CustomAttributes {
			return Done{Text: ofCustom}, err
		}
		return Done{Text: ofOne}, err
	}
}

// attributeShown is an attribute of a person, with its value as people read it.
type attributeShown struct {
	Name, Value string
	Withheld    bool
	Person      doer // who a manager is, where that is known
}

func (v *Visit) attributesOf(user string) ([]attributeShown, error) {
	has, err := ask(v, api.Do.ListUserAttributes, api.None{}, user)
	shown := make([]attributeShown, len(has.Attributes))
	for i, a := range has.Attributes {
		shown[i] = attributeShown{Name: a.Name, Value: a.Text(), Withheld: a.Withheld}
		if a.Name == "manager" {
			shown[i].Person = v.actor("user:"+shown[i].Value, map[string]doer{})
		}
	}
	return shown, err
}
