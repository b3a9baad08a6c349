package console

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var domainPages = []Page{
	{
		Path: "/domains", Title: "Domains", Section: sectionSignIn, File: "domains", Requires: api.Do.ListDomains,
		Guide:             "docs/customers/domains.md",
		CallsExternalHost: true, Show: showDomains, Actions: map[string]Action{
			"claim": claimDomain, "verify": verifyDomain, "remove": confirmDomainRemoval, "remove-now": removeDomain,
		},
		Tasks: []string{"Verify a domain: DNS, TXT record"},
	},
}

// domainList is the data for the domains page.
type domainList struct {
	api.Domains
	JustChecked *api.Domain // the domain whose DNS record was just checked, if any
	Offered     string      // the domain to fill in; see paramAddDomain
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
	return domainList{Domains: all, Offered: req.Query.Get(paramAddDomain)}, err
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
	return Result{File: "domains", Data: domainList{Domains: all, JustChecked: &domain}}, err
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

func confirmDomainRemoval(req *Request) (Result, error) {
	name := req.Form.Get("domain")
	return askAboutSignInChange(req, api.SignInTrial{Domain: name}, removeDomain, confirmPrompt{
		Title:    "Remove %s?",
		TitleArg: name,
		Text:     "Users with an email address in this domain will no longer be redirected to your identity provider. You can verify the domain again later.",
		Action:   "remove-now",
		Hidden:   []Value{{"domain", name}},
		Button:   "Remove",
	})
}

func removeDomain(req *Request) (Result, error) {
	name := req.Form.Get("domain")
	_, err := runOp(req, api.Do.DeleteDomain, api.None{}, name)
	return Result{Text: "%s was removed.", Args: []any{name}}, err
}
