package pages

import (
	"maps"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var domainPages = []Page{
	{Path: "/domains", Title: "Domains", File: "domains", Group: groupProvider, For: api.Do.ListDomains, CallsOut: true, Show: domains, Acts: map[string]Act{
		"claim": claimDomain, "verify": verifyDomain, "remove": askDomain, "remove-now": removeDomain,
	}},
}

// domainList is what domains shows.
type domainList struct {
	api.Domains
	Look *api.Domain // that was looked for just now
}

// LookFor returns what was found just now for one of them.
func (l domainList) LookFor(name string) *api.DomainLook {
	if l.Look == nil || l.Look.Name != name {
		return nil
	}
	return l.Look.Look
}

func domains(v *Visit) (any, error) {
	all, err := ask(v, api.Do.ListDomains, api.None{})
	return domainList{Domains: all}, err
}

func claimDomain(v *Visit) (Done, error) {
	domain, err := askWith(v, api.Do.ClaimDomain, v.Form)
	return Done{Text: "%s was added. Now create the record in its DNS.", About: []any{domain.Name}}, err
}

func verifyDomain(v *Visit) (Done, error) {
	domain, err := ask(v, api.Do.VerifyDomain, api.None{}, v.Form.Get("domain"))
	if err != nil {
		return Done{}, err
	}
	all, err := ask(v, api.Do.ListDomains, api.None{})
	return Done{File: "domains", Once: domainList{all, &domain}}, err
}

// question asks whether something is to be done that may sign people out or lock them out.
type question struct {
	Title, Text string
	About       string             // what it is done to, in the title
	Preview     *api.SignInPreview // nil: not for the visitor
	Do          string             // the button that does it
	Hidden      []Value            // fields that go with it
	Button      string
}

// sure does what a form asks for once somebody has confirmed it: on a page, or in a question of console.js.
func sure(asked question, act Act) Act {
	return func(v *Visit) (Done, error) {
		if v.Form.Has("sure") {
			return act(v)
		}
		asked := asked
		asked.Do = v.Form.Get("do")
		if asked.About == "" && strings.Contains(asked.Title, "%s") {
			asked.About = v.Form.Get("name")
		}
		for _, name := range slices.Sorted(maps.Keys(v.Form)) {
			for _, value := range v.Form[name] {
				if name != "do" {
					asked.Hidden = append(asked.Hidden, Value{name, value})
				}
			}
		}
		return Done{File: "question", Once: asked}, nil
	}
}

// ticked does what a form asks for if somebody is ticked in it.
func ticked(field string, act Act) Act {
	return func(v *Visit) (Done, error) {
		if !v.Form.Has(field) {
			return Done{}, directory.Errorf(directory.KindInvalid, field, "select people first")
		}
		return act(v)
	}
}

// previewOf returns whom a change would lock out; nil if the visitor may not see that.
func previewOf(v *Visit, change api.SignInTrial) (*api.SignInPreview, error) {
	if !api.Do.PreviewSignIn.May(v.Caller) {
		return nil, nil
	}
	preview, err := ask(v, api.Do.PreviewSignIn, change)
	return &preview, err
}

func askDomain(v *Visit) (Done, error) {
	name := v.Form.Get("domain")
	preview, err := previewOf(v, api.SignInTrial{Domain: name})
	return Done{File: "question", Once: question{
		Title: "Remove %s?", About: name, Text: "People with an address in this domain will no longer be sent to your identity provider. You can verify the domain again later.",
		Preview: preview, Do: "remove-now", Hidden: []Value{{"domain", name}}, Button: "Remove",
	}}, err
}

func removeDomain(v *Visit) (Done, error) {
	name := v.Form.Get("domain")
	_, err := ask(v, api.Do.DeleteDomain, api.None{}, name)
	return Done{Text: "%s was removed.", About: []any{name}}, err
}
