package pages

import (
	"maps"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var domainPages = []Page{
	{
		Path: "/domains", Title: "Domains", Section: sectionSignIn, File: "domains", Requires: api.Do.ListDomains,
		CallsExternalHost: true, Show: showDomains, Actions: map[string]Action{
			"claim": claimDomain, "verify": verifyDomain, "remove": confirmDomainRemoval, "remove-now": removeDomain,
		},
	},
}

// domainList is the data for the domains page.
type domainList struct {
	api.Domains
	JustChecked *api.Domain // the domain whose DNS record was just checked, if any
}

// domainCheck is the result of a DNS check, as shown on a page.
type domainCheck struct{ *api.DomainLook }

// HasOtherValue reports whether the record exists, but does not have the expected value.
func (c domainCheck) HasOtherValue() bool {
	return c.Outcome == "missing" &&
		slices.ContainsFunc(c.Resolvers, func(s api.DomainSighting) bool { return len(s.Records) > 0 })
}

// CheckResult returns the result of the DNS check for the named domain. It returns nil if the domain was not checked during
// this request.
func (l domainList) CheckResult(name string) *domainCheck {
	if l.JustChecked == nil || l.JustChecked.Name != name {
		return nil
	}
	return &domainCheck{l.JustChecked.CheckResult}
}

func showDomains(req *Request) (any, error) {
	all, err := runOp(req, api.Do.ListDomains, api.None{})
	return domainList{Domains: all}, err
}

func claimDomain(req *Request) (Result, error) {
	domain, err := runOpWithForm(req, api.Do.ClaimDomain, req.Form)
	return Result{Text: "%s was added. Now create the DNS record to verify it.", Args: []any{domain.Name}}, err
}

func verifyDomain(req *Request) (Result, error) {
	domain, err := runOp(req, api.Do.VerifyDomain, api.None{}, req.Form.Get("domain"))
	if err != nil {
		return Result{}, err
	}
	all, err := runOp(req, api.Do.ListDomains, api.None{})
	return Result{File: "domains", Data: domainList{all, &domain}}, err
}

// confirmPrompt is the data for a confirmation page. It is used for risky actions, such as those that may sign out or
// lock out users.
type confirmPrompt struct {
	Title, Text string
	TitleArg    string             // name of the affected resource, inserted into Title
	Preview     *api.SignInPreview // nil if there is no preview or the caller may not see it
	CountsUsers bool               // the prompt shows Users
	Users       int                // number of affected users
	Action      string             // action to run when the user confirms
	Hidden      []Value            // hidden fields that are submitted with the confirmation
	Button      string
}

// withConfirmation wraps an action so that it runs only after the user confirms. The prompt appears either on a
// separate page or in a dialog from console.js.
func withConfirmation(prompt confirmPrompt, action Action) Action {
	return func(req *Request) (Result, error) {
		if req.Form.Has("sure") {
			return action(req)
		}
		prompt := prompt
		prompt.Action = req.Form.Get("do")
		if prompt.TitleArg == "" && strings.Contains(prompt.Title, "%s") {
			prompt.TitleArg = req.Form.Get("name")
		}
		for _, name := range slices.Sorted(maps.Keys(req.Form)) {
			for _, value := range req.Form[name] {
				if name != "do" {
					prompt.Hidden = append(prompt.Hidden, Value{name, value})
				}
			}
		}
		return Result{File: "question", Data: prompt}, nil
	}
}

// requireSelection wraps an action so that it fails unless at least one user is selected in the given form field.
func requireSelection(field string, action Action) Action {
	return func(req *Request) (Result, error) {
		if !req.Form.Has(field) {
			return Result{}, directory.Errorf(directory.KindInvalid, field, "select at least one user")
		}
		return action(req)
	}
}

// previewSignInChange returns the users who would be locked out by a change. It returns nil if the caller may not see
// the preview.
func previewSignInChange(req *Request, change api.SignInTrial) (*api.SignInPreview, error) {
	if !api.Do.PreviewSignIn.Allows(req.Caller) {
		return nil, nil
	}
	preview, err := runOp(req, api.Do.PreviewSignIn, change)
	return &preview, err
}

func confirmDomainRemoval(req *Request) (Result, error) {
	name := req.Form.Get("domain")
	preview, err := previewSignInChange(req, api.SignInTrial{Domain: name})
	return Result{File: "question", Data: confirmPrompt{
		Title:    "Remove %s?",
		TitleArg: name,
		Text:     "Users with an email address in this domain will no longer be redirected to your identity provider. You can verify the domain again later.",
		Preview:  preview,
		Action:   "remove-now",
		Hidden:   []Value{{"domain", name}},
		Button:   "Remove",
	}}, err
}

func removeDomain(req *Request) (Result, error) {
	name := req.Form.Get("domain")
	_, err := runOp(req, api.Do.DeleteDomain, api.None{}, name)
	return Result{Text: "%s was removed.", Args: []any{name}}, err
}
