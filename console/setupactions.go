package console

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/idp"
	"domicile/internal/ui"
)

// loadSetupConnectionForm returns the URLs to register and the initial values of the credentials form.
func loadSetupConnectionForm(req *Request, f *setupFlow) (any, error) {
	switch {
	case f.Connection != nil:
		form := connectPageData{
			ConnectionSetup: withLegacyValues(f.Connection.ConnectionSetup, f.Connection.Legacy),
			HasLegacy:       f.Connection.Legacy != nil,
			InitialValues:   url.Values{"protocol": {protocolOf(&f.Connection.Registration)}},
		}
		err := form.useProvider(req, f.Provider, f.Connection.ID)
		return form, err
	case f.Request == nil:
		req.ID = f.Provider.ID
		return loadConnectPage(req)
	}
	return loadSetupRequestForm(req, f)
}

// loadSetupRequestForm returns the form of the pending request, for the identity provider that the flow has selected.
func loadSetupRequestForm(req *Request, f *setupFlow) (connectPageData, error) {
	request, err := loadConnectionRequest(req)
	if err != nil {
		return connectPageData{}, err
	}
	// A caller who may not request directory sync can save a request that asks for it only by turning that off.
	if !request.DirectorySync && (f.Organization.SCIM != "off" || !api.Do.RequestDirectorySync.Allows(req.Caller)) {
		request.Form.InitialValues.Del("directory_sync")
	}
	err = request.Form.useProvider(req, f.Provider, request.Connection)
	return request.Form, err
}

// saveSetupCredentials creates or edits the connection request, and continues with the next step.
func saveSetupCredentials(req *Request, f *setupFlow) (Result, error) {
	var err error
	switch {
	case f.Connection != nil:
		err = directory.Errorf(directory.KindConflict, "", "the connection is already set up; edit it under “Single sign-on”")
	case f.Request != nil:
		var form connectPageData
		if form, err = loadSetupRequestForm(req, f); err == nil {
			err = saveEditedRequest(req, form)
		}
	default:
		var id string
		id, err = saveFirstCredentials(req, f.Provider)
		f.query = url.Values{"request": {id}}
	}
	text := "The credentials were saved."
	if f.Provider.UsesSAML() {
		text = "The metadata was saved."
	}
	return Result{Text: text, Redirect: f.stepPath(f.stepID(f.Number + 1))}, err
}

// saveFirstCredentials creates a request for a new connection, and returns its ID. If the form has been submitted before, it
// edits the draft instead, because a second request would not have the redirect URI that the user has registered.
func saveFirstCredentials(req *Request, provider *idp.Provider) (string, error) {
	draft, err := findDraftForForm(req)
	if err != nil {
		return "", err
	}
	if draft == nil {
		req.ID = provider.ID
		return createFirstDraft(req)
	}
	return draft.ID, overwriteDraft(req, draft.ID)
}

// overwriteDraft saves a form that began empty. All of its values replace those of the draft, except that no name means the
// generated one.
func overwriteDraft(req *Request, id string) error {
	if req.ID, req.Untouched = id, nil; req.Form.Get("name") == "" {
		req.Untouched = []string{"name"}
	}
	_, err := editConnectionRequest(req)
	return err
}

// createFirstDraft creates a request, and returns its ID. After a double click, the other submission may have saved a draft while
// this one waited for the identity provider. Only that draft has the registered URLs, so the setup continues with it.
func createFirstDraft(req *Request) (string, error) {
	created, err := saveNewConnectionRequest(req)
	if err != nil {
		return "", err
	}
	first, err := findDraftForForm(req)
	if err != nil || first == nil || first.ID == created.ID {
		return created.ID, err
	}
	if api.Do.DeleteConnectionRequest.Allows(req.Caller) {
		if _, err := runOp(req, api.Do.DeleteConnectionRequest, api.None{}, created.ID); err != nil {
			return "", err
		}
	}
	return first.ID, overwriteDraft(req, first.ID)
}

// findDraftForForm returns the oldest draft for a new connection to the application in the submitted form, or nil.
func findDraftForForm(req *Request) (*api.ConnectionRequest, error) {
	connections, err := runOp(req, api.Do.ListConnections, api.ConnectionQuery{})
	if err != nil {
		return nil, err
	}
	requests, err := loadPendingRequests(req)
	return findFirstMatch(requests, func(r api.ConnectionRequest) bool {
		return r.State == "draft" && describesSameApplication(req.Form, &r.Registration) &&
			!slices.ContainsFunc(connections.Connections, func(c api.Connection) bool { return c.ID == r.Connection })
	}), err
}

// describesSameApplication reports whether a form and saved settings are about the same application at an identity provider.
func describesSameApplication(form url.Values, saved *api.Registration) bool {
	if saved.SAML != nil {
		return describesSAMLProvider(form, saved.SAML)
	}
	issuer := strings.TrimSpace(form.Get("issuer"))
	return saved.ClientID == strings.TrimSpace(form.Get("client_id")) &&
		slices.Contains([]string{issuer, directory.DiscoveryURL(issuer)}, directory.DiscoveryURL(saved.Issuer))
}

func loadSetupDomains(_ *Request, f *setupFlow) (any, error) {
	return domainList{Domains: api.Domains{Domains: f.Domains}}, nil
}

// verifySetupDomain checks a domain's DNS record, and shows the step again with the result.
func verifySetupDomain(req *Request, f *setupFlow) (Result, error) {
	domain, err := runOp(req, api.Do.VerifyDomain, api.None{}, req.Form.Get("domain"))
	if err != nil {
		return Result{}, err
	}
	if f, err = f.reload(req); err != nil {
		return Result{}, err
	}
	f.Details = domainList{Domains: api.Domains{Domains: f.Domains}, JustChecked: &domain}
	return Result{File: "setup-domain", Data: f}, nil
}

// NextDomainToCheck returns the pending domain that the open page looks for next, or nil if there is none. The domains take
// turns, so that a missing record does not hide the others.
func (f *setupFlow) NextDomainToCheck() *api.Domain {
	last := -1
	if list, ok := f.Details.(domainList); ok && list.JustChecked != nil {
		last = slices.IndexFunc(f.Domains, func(d api.Domain) bool { return d.Name == list.JustChecked.Name })
	}
	return findFirstMatch(slices.Concat(f.Domains[last+1:], f.Domains[:last+1]), isDomainPending)
}

// CanCorrect reports whether the caller has claimed a domain that is still pending, and so may replace it with another.
func (f *setupFlow) CanCorrect(d api.Domain) bool {
	return isDomainPending(d) && d.ClaimedBy != "" && d.ClaimedBy == f.caller.Actor
}

// createSetupToken creates a SCIM token, and shows it once.
func createSetupToken(req *Request, f *setupFlow) (Result, error) {
	result, err := createSCIMToken(req)
	if err != nil || !result.Created {
		return result, err
	}
	// The flow is not loaded again, because a failure would lose the token.
	f.Details, f.Current.Done, f.Steps[f.Number-1].Done = result.Data, true, true
	return Result{Created: true, File: "setup-token", Data: f}, nil
}

// loadLastSyncFailure returns the reason why the newest SCIM request failed, or "" if it did not or the caller may not know.
func loadLastSyncFailure(req *Request, _ *setupFlow) (any, error) {
	if !api.Do.ListSyncLog.Allows(req.Caller) {
		return "", nil
	}
	// Each node counts throttled requests in a later entry, which says nothing about the result of the others.
	log, err := runOp(req, api.Do.ListSyncLog, api.SyncQuery{Paging: api.Paging{PageSize: 20}})
	i := slices.IndexFunc(log.Rows, func(row api.SyncRow) bool { return row.Status != http.StatusTooManyRequests })
	if err != nil || i < 0 || log.Rows[i].Outcome != "failed" {
		return "", err
	}
	return ui.ToSentence(req.Language.TranslateText(log.Rows[i].Detail)), nil
}

// setupGroups is the data for the step that maps groups. It has only the first groups; the group mappings page has all.
type setupGroups struct {
	api.Groups
	Roles []string // the roles that a group can be given
}

const maxSetupGroups = 20

// Omitted returns the number of groups that are not shown.
func (g setupGroups) Omitted() int { return g.Total - len(g.Groups.Groups) }

func loadSetupGroups(req *Request, _ *setupFlow) (any, error) {
	groups, err := runOp(req, api.Do.ListGroups, api.GroupQuery{Paging: api.Paging{PageSize: maxSetupGroups}})
	if err != nil {
		return nil, err
	}
	roles, err := req.listAssignableRoles()
	return setupGroups{groups, slices.DeleteFunc(roles, func(role string) bool { return role == "owner" })}, err
}

// mapSetupGroup shows the review of the active mappings with one more mapping from a group to a role.
func mapSetupGroup(req *Request, f *setupFlow) (Result, error) {
	draft := mappingDraft{AccessFields: f.Access.AccessFields, Version: f.Access.Version}
	roles := &draft.Auto.Roles
	if draft.Mode == "manual" {
		roles = &draft.Manual.Roles
	}
	added := api.GroupRole{Group: req.Form.Get("group"), Role: req.Form.Get("role")}
	if !slices.ContainsFunc(*roles, func(m api.GroupRole) bool { return m.Group == added.Group && m.Role == added.Role }) {
		*roles = append(*roles, added)
	}
	text, err := json.Marshal(draft)
	if err != nil {
		return Result{}, err
	}
	req.Form = url.Values{"draft": {string(text)}}
	return reviewSetupMappings(req, f)
}

// reviewSetupMappings shows the usual review of group mappings, whose form then returns to the setup.
func reviewSetupMappings(req *Request, f *setupFlow) (Result, error) {
	result, err := reviewMappings(req)
	if review, ok := result.Data.(mappingReviewData); ok {
		review.URL = f.PageURL(setupPath + "/" + f.Current.ID) // the template appends a query of its own
		result.Data = review
	}
	return result, err
}

func applySetupMappings(req *Request, _ *setupFlow) (Result, error) {
	result, err := applyMappings(req)
	result.Redirect = ""
	return result, err
}

// saveBreakGlassAccounts saves the break-glass addresses, and no other setting of the organization.
func saveBreakGlassAccounts(req *Request) (Result, error) {
	_, err := runOpWithForm(req, api.Do.UpdateOrganization, url.Values{"break_glass": req.Form["break_glass"]})
	return Result{Text: "Saved. Each new account gets an email with a link to set up its sign-in."}, req.withAllBreakGlassErrors(err)
}
