package console

import (
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var attributePages = []Page{
	{
		Path: "/attributes", Title: "Attributes", Section: sectionSync, File: "attributes", Requires: api.Do.ListAttributes.Spec,
		Guide: "docs/customers/personal-data.md#withhold-an-attribute",
		Show:  showAttributes, Actions: map[string]Button{
			"withhold": {api.Do.UpdateOrganization.Spec, newWithholdAttributeAction(true, "This attribute is now withheld.",
				"All custom attributes are now withheld.")},
			"release": {api.Do.UpdateOrganization.Spec, newWithholdAttributeAction(false, "This attribute is no longer withheld.",
				"Custom attributes are no longer withheld by default. You can still withhold them individually.")},
		},
	},
}

type attributesPage struct {
	Standard, Custom []attributeRow
	CustomWithheld   bool
}

type attributeRow struct {
	api.Attribute
	Schema, ShortName string // the two parts of a custom attribute's name
	// whether all custom attributes are withheld; if so, this attribute cannot be disclosed individually
	WithheldAsCustom bool
}

func showAttributes(req *Request) (any, error) {
	all, err := runOp(req, api.Do.ListAttributes, api.None{})
	page := attributesPage{CustomWithheld: slices.Contains(all.Withheld, directory.CustomAttributes)}
	for _, a := range all.Attributes {
		if schema, name, ok := strings.CutLast(a.Name, ":"); ok {
			page.Custom = append(page.Custom, attributeRow{
				Attribute: a, Schema: schema, ShortName: name, WithheldAsCustom: page.CustomWithheld,
			})
		} else {
			page.Standard = append(page.Standard, attributeRow{Attribute: a})
		}
	}
	return page, err
}

// newWithholdAttributeAction returns an action that starts or stops withholding one of the organization's attributes.
// Other attributes are not affected.
func newWithholdAttributeAction(add bool, attributeMessage, customMessage string) Action {
	return func(req *Request) (Result, error) {
		all, err := runOp(req, api.Do.ListAttributes, api.None{})
		if err != nil {
			return Result{}, err
		}
		name := req.Form.Get("name")
		withheld := slices.DeleteFunc(append([]string{}, all.Withheld...), func(listed string) bool {
			return strings.EqualFold(listed, name)
		})
		if add {
			withheld = append(withheld, name)
		} else if directory.ContainsAttribute(withheld, name) {
			return Result{Text: "This attribute is still withheld because all custom attributes are withheld."}, nil
		}
		patch, err := api.NewPatch[api.OrganizationChange](map[string][]string{"withheld_attributes": withheld})
		if err == nil {
			_, err = runOp(req, api.Do.UpdateOrganization, patch)
		}
		if name == directory.CustomAttributes {
			return Result{Text: customMessage}, err
		}
		return Result{Text: attributeMessage}, err
	}
}

// attributeView is a user attribute with its value formatted for display.
type attributeView struct {
	Name, Value string
	Withheld    bool
	Manager     actorView // the user's manager, if known; set only for the manager attribute
}

func (req *Request) loadUserAttributes(user string) ([]attributeView, error) {
	list, err := runOp(req, api.Do.ListUserAttributes, api.None{}, user)
	views := make([]attributeView, len(list.Attributes))
	for i, a := range list.Attributes {
		views[i] = attributeView{Name: a.Name, Value: a.Text(), Withheld: a.Withheld}
		if a.Name == "manager" {
			views[i].Manager = req.lookupActor("user:"+views[i].Value, map[string]actorView{})
		}
	}
	return views, err
}
