package console

import (
	"slices"

	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

var domainPages = []Page{
	{
		Path: "/domains", Title: "Domains", Section: sectionSignIn, File: "domains", Requires: api.Do.ListDomains.Spec,
		Guide:             "docs/customers/domains.md",
		CallsExternalHost: true, Show: showDomains, Actions: map[string]Button{
			"claim":          {api.Do.ClaimDomain.Spec, claimDomain},
			"verify":         {api.Do.VerifyDomain.Spec, verifyDomain},
			"remove":         {api.Do.DeleteDomain.Spec, withImpact(countLostWithDomain, confirmDomainRemoval)},
			"add-subdomains": {api.Do.AddSubdomains.Spec, addSubdomains},
		},
		Tasks: []Task{
			{api.Do.VerifyDomain.Spec, "Verify a domain: DNS, TXT record"},
			{api.Do.AddSubdomains.Spec, "Add subdomains: countries, departments"},
		},
	},
	domainChangePage,
}

// domainList is the data for the domains page.
type domainList struct {
	api.Domains
	JustChecked *api.Domain // the domain whose DNS record was just checked, if any
	Offered     string      // the domain to fill in; see paramAddDomain

	CanAddSubdomains, CanMoveUsers bool
	Connections                    []api.Connection // those to choose from for new subdomains; nil if there is no choice
}

func newDomainList(req *Request, all api.Domains) (domainList, error) {
	list := domainList{Domains: all}
	list.CanAddSubdomains = api.Do.AddSubdomains.Allows(req.Caller) && len(list.Parents()) > 0
	list.CanMoveUsers = api.Do.MoveUsersToDomain.Allows(req.Caller) && len(list.Owned()) > 1
	if !list.CanAddSubdomains {
		return list, nil
	}
	found, err := runOpIfAllowed(req, api.Do.ListConnections, api.ConnectionQuery{})
	if len(found.Connections) > 1 && slices.ContainsFunc(found.Connections, func(c api.Connection) bool { return len(c.Domains) > 0 }) {
		list.Connections = found.Connections
	}
	return list, err
}

// Owned returns the names of the domains that belong to the organization.
func (l domainList) Owned() []string {
	return l.names(func(d api.Domain) bool { return d.Belongs })
}

// Parents returns the names of the domains to which subdomains can be added.
func (l domainList) Parents() []string {
	return l.names(func(d api.Domain) bool { return d.Belongs && d.Parent == "" })
}

// Subdomains returns the names of the subdomains that end with a domain.
func (l domainList) Subdomains(parent string) []string {
	return l.names(func(d api.Domain) bool { return d.Parent == parent })
}

func (l domainList) names(matches func(api.Domain) bool) (names []string) {
	for _, domain := range l.Domains.Domains {
		if matches(domain) {
			names = append(names, domain.Name)
		}
	}
	return names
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
	if err != nil {
		return nil, err
	}
	list, err := newDomainList(req, all)
	list.Offered = req.Query.Get(paramAddDomain)
	return list, err
}

func addSubdomains(req *Request) (Result, error) {
	added, err := runOpWithForm(req, api.Do.AddSubdomains, req.Form, req.Form.Get("parent"))
	return Result{Text: "%d subdomains were added.", Args: []any{len(added.Domains)}}, err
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
	if err != nil {
		return Result{}, err
	}
	list, err := newDomainList(req, all)
	list.JustChecked = &domain
	return Result{File: "domains", Data: list}, err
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
	all, err := runOp(req, api.Do.ListDomains, api.None{})
	if err != nil {
		return Result{}, err
	}
	prompt := confirmPrompt{
		Title: "Remove %s?", TitleArg: name, Button: "Remove", Basis: domainList{Domains: all}.Subdomains(name),
		Text: "Users with an email address in this domain will no longer be redirected to your identity provider. To verify the domain again, you will need a new DNS record.",
	}
	for _, subdomain := range prompt.Basis {
		prompt.Effects = append(prompt.Effects, req.Language.Text("The subdomain %s is removed too.", subdomain))
	}
	return withConfirmation(prompt, removeDomain)(req)
}

func countLostWithDomain(req *Request, p *admin.Preview) *impact {
	d := p.CompareSignInAccess(req.Organization.ID)
	return new(impact).addClauses(req,
		amount{"%d users will no longer be able to sign in with their email address", d.LosingAddress},
		amount{"%d users will not be able to sign in at all", d.LockedOut},
		amount{sessionsEnd, d.Sessions},
		amount{agentsMustReconnect, d.AgentsEnded},
	).withAffectedUsers(req, d)
}

func removeDomain(req *Request) (Result, error) {
	name := req.Form.Get("domain")
	_, err := runOp(req, api.Do.DeleteDomain, api.None{}, name)
	return Result{Text: "%s was removed.", Args: []any{name}}, err
}
