package admin

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/idp"
	"domicile/service/paging"
)

// listOrganizations returns a page of the organizations that the caller can access. An organization that is created or deleted
// between two page requests may be skipped, and one whose sort key changes may also be listed twice.
func (s *Service) listOrganizations(ctx context.Context, call api.Call, in api.OrganizationQuery) (api.Organizations, error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return api.Organizations{}, err
	}
	if in.Order == "" && after != "" && !organizationIDPattern.MatchString(after) {
		return api.Organizations{}, paging.InvalidTokenError()
	}
	if err := checkOrganizationQueryPermissions(call, &in); err != nil {
		return api.Organizations{}, err
	}
	failures, err := s.newFailureFinder(ctx)
	if err != nil {
		return api.Organizations{}, err
	}
	search := directory.Fold(strings.TrimSpace(in.Search))
	q := organizationQuery{in, call.Caller, failures, search, slices.Collect(directory.SearchWords(search))}
	var page []*state.Organization
	var next api.NextPage
	switch {
	case in.Slug != "" || in.ReferenceID != nil:
		page = q.lookUp()
	case in.Order == "":
		page, next = q.takePageByID(size, after)
	default:
		page, next, err = q.takeSortedPage(size, after)
	}
	return api.Organizations{NextPage: next, Organizations: collections.Map(page, func(o *state.Organization) api.Organization {
		out := s.toAPIOrganization(o.Record())
		if in.Status {
			out.Status = &api.OrganizationStatus{
				Users: countUsers(o, 0), Providers: listProviderNames(o), LastSync: o.LastSyncRequestTime().UTCOrNil(),
				Failures: failures.find(o), UnusedConnection: connection.HasUnused(o),
				LegacyKey: connection.CountLegacyKeys(o.Connections()) > 0, CertificateExpires: findExpiringCertificate(o, failures.now),
			}
		}
		return out
	})}, err
}

// organizationIDPattern matches the IDs that seal.NewID generates.
var organizationIDPattern = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// checkOrganizationQueryPermissions checks the parameters that reveal something about the status of organizations.
func checkOrganizationQueryPermissions(call api.Call, in *api.OrganizationQuery) error {
	if field, _ := paging.ParseOrder(in.Order); !in.Status && !in.NeedsAttention && in.Connection == "" &&
		(field == "" || field == "name") {
		return nil
	}
	// The list has only the organizations that an API key is limited to, so that limit is no reason to refuse it.
	call.Organizations = nil
	return cmp.Or(CheckPermission(call, api.Do.GetCounts.Spec.Permission), CheckPermission(call, api.Do.ListConnections.Spec.Permission),
		CheckPermission(call, api.Do.GetHealth.Spec.Permission))
}

// organizationQuery is an api.OrganizationQuery, prepared for one caller and one view.
type organizationQuery struct {
	api.OrganizationQuery
	caller   api.Caller
	failures *failureFinder
	search   string // case-folded
	words    []string
}

// mayMatch is the quick part of the filter, which needs only the summary.
func (q *organizationQuery) mayMatch(s state.Summary) bool {
	if q.Connection == "certificate_expiring" && !isCertificateExpiring(s.CertificateExpires, q.failures.now) {
		return false
	}
	isMissing := func(word string) bool { return !strings.Contains(s.SearchText, word) }
	return !slices.ContainsFunc(q.words, isMissing) && q.caller.CanAccess(string(s.ID)) && (!q.NeedsAttention || q.failures.mayFail(s))
}

// matches is the rest of the filter.
func (q *organizationQuery) matches(o *state.Organization) bool {
	return organizationMatches(o.Record(), q.search) && q.matchesStatus(o)
}

func (q *organizationQuery) matchesStatus(o *state.Organization) bool {
	return q.matchesConnection(o) && (!q.NeedsAttention || q.failures.find(o).NeedsAttention())
}

func (q *organizationQuery) matchesConnection(o *state.Organization) bool {
	switch q.Connection {
	case "unused":
		return connection.HasUnused(o)
	case "legacy_key":
		return connection.CountLegacyKeys(o.Connections()) > 0
	case "certificate_expiring":
		return findExpiringCertificate(o, q.failures.now) != nil
	}
	return true
}

// organizationMatches reports whether an organization matches the query, which must be case-folded. Either each word of
// the query occurs in the name, the slug or a domain, or the query equals the reference ID.
func organizationMatches(o *directory.Organization, query string) bool {
	return query == "" || directory.Fold(o.ReferenceID) == query ||
		directory.ContainsWords(query, append([]string{directory.Fold(o.Name), o.Slug}, o.Domains...)...)
}

// lookUp returns the organization with the query's slug and reference ID, if there is one.
func (q *organizationQuery) lookUp() []*state.Organization {
	o, ok := q.failures.view.OrganizationBySlug(q.Slug)
	if q.ReferenceID != nil {
		o, ok = q.failures.view.OrganizationByReferenceID(*q.ReferenceID)
	}
	isVisible := ok && q.caller.CanAccess(string(o.Record().ID))
	if isVisible && (q.Slug == "" || q.Slug == o.Record().Slug) && q.matchesStatus(o) {
		return []*state.Organization{o}
	}
	return nil
}

func (q *organizationQuery) takePageByID(size int, after string) ([]*state.Organization, api.NextPage) {
	candidates := q.failures.view.SelectOrganizations(directory.OrganizationID(after), func(s state.Summary) bool {
		return q.mayMatch(s) && string(s.ID) != after
	})
	return paging.TakePage(collections.Filter(candidates, q.matches), size,
		func(o *state.Organization) string { return string(o.Record().ID) })
}

func (q *organizationQuery) takeSortedPage(size int, after string) ([]*state.Organization, api.NextPage, error) {
	view := q.failures.view
	visit := func(s state.Summary) *state.Organization {
		o, _ := view.Organization(s.ID)
		return o
	}
	field, _ := paging.ParseOrder(q.Order)
	page, err := paging.Sort[state.Summary]{
		Order: q.Order,
		Key:   func(s state.Summary) paging.SortKey { return organizationSortKey(field, &s) },
		Keep:  func(s state.Summary) bool { return q.matches(visit(s)) },
	}.TakePage(collections.Filter(view.Summaries(), q.mayMatch), size, after)
	return collections.Map(page.Rows, visit), page.Next, err
}

func organizationSortKey(field string, s *state.Summary) paging.SortKey {
	key := paging.SortKey{Name: s.SortName, ID: string(s.ID)}
	switch field {
	case "users":
		key.Number = int64(s.Users)
	case "last_sync":
		key.Number = int64(s.LastSync)
	}
	return key
}

// listProviderNames returns the sorted names of the identity providers through which the organization's users sign in. An
// unknown provider has the name of its connection, or else of its host.
func listProviderNames(o *state.Organization) (names []string) {
	for c := range o.Connections() {
		provider := idp.ByIssuer(c.Issuer)
		if c.IsSAML() {
			provider = idp.BySAMLEndpoints(c.Issuer, c.SAML.SSOURL)
		}
		switch {
		case !c.Enabled:
		case provider.Other():
			names = append(names, cmp.Or(c.Name, idp.DisplayName(c.Issuer)))
		default:
			names = append(names, provider.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
