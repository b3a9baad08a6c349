package console

import (
	"net/url"
	"slices"
	"strings"

	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// paramAddDomain is a query parameter that fills in a domain on the domains page and in a connection's form. Nothing is added until
// the user submits that form, so the domain is verified and reviewed as usual.
const paramAddDomain = "add_domain"

// domainRefusals lists the reason codes that an address outside the connection's domains can cause.
var domainRefusals = []string{"not_provisioned", "newcomer_domain"}

// missingDomain is the domain of a refused account's address, which the connection lacks.
type missingDomain struct {
	Name    string
	Pending bool   // the domain has been added, and only needs to be verified
	URL     string // the page on which to add or verify it
}

// domainSetup holds what is needed to tell which domains an organization's connections lack.
type domainSetup struct {
	req         *Request
	connections []api.Connection
	requests    []api.ConnectionRequest // pending requests
	domains     []api.Domain
}

// loadDomainSetup returns nil if the caller may not read all of it.
func loadDomainSetup(req *Request) (*domainSetup, error) {
	for _, op := range []Operation{api.Do.ListConnections.Spec, api.Do.ListConnectionRequests.Spec} {
		if !op.Allows(req.Caller) {
			return nil, nil
		}
	}
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil {
		return nil, err
	}
	s := &domainSetup{req: req, connections: connections.Connections}
	if s.requests, err = loadPendingRequests(req); err != nil {
		return nil, err
	}
	s.domains, err = loadVisibleDomains(req)
	return s, err
}

// findMissing returns nil if the connection with the given list of domains has the named one, or should not get it: a public email
// service cannot be added, and another connection would lose its users. The form at editURL changes the list.
func (s *domainSetup) findMissing(name, connectionID string, listed []string, editURL string) *missingDomain {
	claim := findFirstMatch(s.domains, func(d api.Domain) bool { return d.Name == name })
	isVerified := claim != nil && claim.Belongs
	isServedByOther := slices.ContainsFunc(s.connections, func(c api.Connection) bool {
		return c.ID != connectionID && c.Enabled && (slices.Contains(c.Domains, name) || isVerified && len(c.Domains) == 0)
	})
	switch {
	case isServedByOther || !connection.IsClaimable(name):
		return nil
	case len(listed) > 0 && !slices.Contains(listed, name):
		return &missingDomain{Name: name, URL: withDomainToAdd(editURL, name) + "#domains"}
	case isVerified || !api.Do.ListDomains.Allows(s.req.Caller):
		return nil
	case claim != nil && claim.State == "pending":
		return &missingDomain{Name: name, Pending: true, URL: s.req.URL("/domains") + "#" + name}
	}
	return &missingDomain{Name: name, URL: withDomainToAdd(s.req.URL("/domains"), name)}
}

// findMissingInConnection is like findMissing, for a saved connection. It has at most one pending request, which must be edited.
func (s *domainSetup) findMissingInConnection(name, id string) *missingDomain {
	c := findFirstMatch(s.connections, func(c api.Connection) bool { return c.ID == id })
	if c == nil {
		return nil
	}
	editURL := s.req.URL("/connect/"+providerForRegistration(&c.Registration).ID) + "?connection=" + url.QueryEscape(id)
	if pending := findFirstMatch(s.requests, func(r api.ConnectionRequest) bool { return r.Connection == id }); pending != nil {
		editURL = s.req.URL("/requests/" + pending.ID)
	}
	return s.findMissing(name, id, c.Domains, editURL)
}

func withDomainToAdd(pageURL, name string) string {
	separator := "?"
	if strings.Contains(pageURL, "?") {
		separator = "&"
	}
	return pageURL + separator + paramAddDomain + "=" + url.QueryEscape(name)
}

// addOfferedDomain adds the domain in the query to the initial values of a connection's form, and reports whether it did. An empty
// list stays empty, because it stands for all domains.
func addOfferedDomain(req *Request, initial url.Values) bool {
	name, listed := req.Query.Get(paramAddDomain), strings.Fields(initial.Get("domains"))
	if len(listed) == 0 || slices.Contains(listed, name) || !connection.IsClaimable(name) {
		return false
	}
	initial.Set("domains", strings.Join(append(listed, name), "\n"))
	return true
}

// addMissingDomains names the missing domain in each refusal that it explains. It reads the connections only if there is such a refusal.
func addMissingDomains(req *Request, rows []signInRow) error {
	var suspects []*signInRow
	for i, row := range rows {
		mayLackDomain := slices.Contains(domainRefusals, row.Reason)
		if row.Hold != "" {
			hold, err := runOp(req, api.Do.GetHold, api.None{}, row.Hold) // fails once the hold is closed
			mayLackDomain = err == nil && hold.Cause == directory.HoldOutsideDomains.String()
		}
		if mayLackDomain {
			suspects = append(suspects, &rows[i])
		}
	}
	if len(suspects) == 0 {
		return nil
	}
	setup, err := loadDomainSetup(req)
	if err != nil || setup == nil {
		return err
	}
	for _, row := range suspects {
		row.MissingDomain = setup.findMissingInConnection(directory.EmailDomain(row.Email), row.Connection)
	}
	return nil
}
