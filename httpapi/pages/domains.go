package pages

import (
	"maps"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var domainPages = []Page{
	{Path: "/domains", Title: "Domains", File: "domains", Group: groupProvider, Requires: api.Do.ListDomains, CallsExternalHost: true, Show: showDomains, Actions: map[string]Action{
		"claim": claimDomain, "verify": verifyDomain, "remove": confirmRemoveDomain, "remove-now": removeDomain,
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

func showDomains(v *Request) (any, error) {
	all, err := runOp(v, api.Do.ListDomains, api.None{})
	return domainList{Domains: all}, err
}

func claimDomain(v *Request) (Result, error) {
	domain, err := runForm(v, api.Do.ClaimDomain, v.Form)
	return Result{Text: "%s was added. Now create the record in its DNS.", Args: []any{domain.Name}}, err
}

func verifyDomain(v *Request) (Result, error) {
	domain, err := runOp(v, api.Do.VerifyDomain, api.None{}, v.Form.Get("domain"))
	if err != nil {
		return Result{}, err
	}
	all, err := runOp(v, api.Do.ListDomains, api.None{})
	return Result{File: "domains", Data: domainList{all, &domain}}, err
}

// confirmPrompt asks whether something is to be done that may sign people out or lock them out.
type confirmPrompt struct {
	Title, Text string
	About       string             // what it is done to, in the title
	Preview     *api.SignInPreview // nil: not for the visitor
	Do          string             // the button that does it
	Hidden      []Value            // fields that go with it
	Button      string
}

// withConfirmation does what a form asks for once somebody has confirmed it: on a page, or in a question of console.js.
func withConfirmation(prompt confirmPrompt, action Action) Action {
	return func(v *Request) (Result, error) {
		if v.Form.Has("sure") {
			return action(v)
		}
		prompt := prompt
		prompt.Do = v.Form.Get("do")
		if prompt.About == "" && strings.Contains(prompt.Title, "%s") {
			prompt.About = v.Form.Get("name")
		}
		for _, name := range slices.Sorted(maps.Keys(v.Form)) {
			for _, value := range v.Form[name] {
				if name != "do" {
					prompt.Hidden = append(prompt.Hidden, Value{name, value})
				}
			}
		}
		return Result{File: "question", Data: prompt}, nil
	}
}

// requireSelection does what a form asks for if somebody is ticked in it.
func requireSelection(field string, action Action) Action {
	return func(v *Request) (Result, error) {
		if !v.Form.Has(field) {
			return Result{}, directory.Errorf(directory.KindInvalid, field, "select people first")
		}
		return action(v)
	}
}

// previewSignInChange returns whom a change would lock out; nil if the visitor may not see that.
func previewSignInChange(v *Request, change api.SignInTrial) (*api.SignInPreview, error) {
	if !api.Do.PreviewSignIn.Allows(v.Caller) {
		return nil, nil
	}
	preview, err := runOp(v, api.Do.PreviewSignIn, change)
	return &preview, err
}

func confirmRemoveDomain(v *Request) (Result, error) {
	name := v.Form.Get("domain")
	preview, err := previewSignInChange(v, api.SignInTrial{Domain: name})
	return Result{File: "question", Data: confirmPrompt{
		Title: "Remove %s?", About: name, Text: "People with an address in this domain will no longer be sent to your identity provider. You can verify the domain again later.",
		Preview: preview, Do: "remove-now", Hidden: []Value{{"domain", name}}, Button: "Remove",
	}}, err
}

func removeDomain(v *Request) (Result, error) {
	name := v.Form.Get("domain")
	_, err := runOp(v, api.Do.DeleteDomain, api.None{}, name)
	return Result{Text: "%s was removed.", Args: []any{name}}, err
}
