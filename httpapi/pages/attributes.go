package pages

import (
	"domicile/internal/api"
)

var attributePages = []Page{
	{Path: "/attributes", Title: "Attributes", File: "attributes", Group: "Settings", For: api.Do.ListAttributes, Show: attributes, Acts: map[string]Act{
		"withhold": withhold(true, "Nobody gets this attribute any more."), "release": withhold(false, "The attribute is not withheld any more."),
	}},
}

func attributes(v *Visit) (any, error) { return ask(v, api.Do.ListAttributes, api.None{}) }

// withhold changes one attribute. It spells out the word for all custom ones, so that the others stay as they are.
func withhold(wanted bool, said string) Act {
	return func(v *Visit) (Done, error) {
		all, err := ask(v, api.Do.ListAttributes, api.None{})
		if err != nil {
			return Done{}, err
		}
		withheld := []string{}
		for _, a := range all.Attributes {
			if chosen := a.Name == v.Form.Get("name"); chosen && wanted || !chosen && a.Withheld {
				withheld = append(withheld, a.Name)
			}
		}
		patch, err := api.Named[api.OrganizationChange](map[string][]string{"withheld_attributes": withheld})
		if err == nil {
			_, err = ask(v, api.Do.UpdateOrganization, patch)
		}
		return Done{Text: said}, err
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
