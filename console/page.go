package console

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"domicile/admin"
	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/ui"
	"domicile/service/apischema"
)

// Page is one page of the console.
type Page struct {
	Path     string    // relative to the root URL of the organization or region
	Title    string    // English title, which is also the translation key
	File     string    // template name; see ui.Console
	Guide    ui.Guide  // the guide that the page links to; every page needs one. See also guidedData
	Section  *section  // the menu entry that lists this page; nil for a detail page
	Parent   string    // for a detail page, the path of the page that leads to it
	Requires Operation // only callers who may run this operation can see the page
	APICall  Operation // the API operation that returns the same data, if it differs from Requires
	Show     func(*Request) (any, error)
	Actions  map[string]Button // keyed by the value of the form field "do"

	Download func(*Request) (api.Download, error) // serves the page's list as CSV at Path + ".csv"; nil if there is no download

	// Tasks lets the search find the page by what can be done there.
	Tasks []Task
	// Name lets the search find the page by ID. It returns the name of the resource with the request's ID; see nameFrom.
	Name func(*Request) (string, error)

	// IsRelevant reports whether the menu and the search list the page for this organization. If it is nil, they always do.
	// The first page of a section must not have it.
	IsRelevant func(*Request) bool

	// Adapt changes a copy of the page for one request, such as its Title, Parent or File. It may be nil.
	Adapt func(*Request, *Page)

	// CallsExternalHost is true if any action contacts an identity provider or DNS. Such actions are rate limited per
	// organization.
	CallsExternalHost bool
}

// Task is something that can be done on a page. The search offers it to the callers who may open the page and run the operation.
type Task struct {
	Requires Operation
	// Text is an English title, a colon, and further words that people search for: "Renew a certificate: SAML, expired". The whole
	// text is the translation key.
	Text string
}

// guidedData is the data of a page whose guide depends on what it shows.
type guidedData interface {
	pageGuide() ui.Guide // returns "" for the guide that the Page declares
}

// GuideFor returns the guide for the page when it shows the given data.
func (p *Page) GuideFor(data any) ui.Guide {
	if guided, ok := data.(guidedData); ok {
		return cmp.Or(guided.pageGuide(), p.Guide)
	}
	return p.Guide
}

// ManualPage stands for the pages of the manual, which everybody may read who has access to the region's pages.
var ManualPage = Page{Requires: anyCaller{}}

// Button is an action, and the operation that it leads to. A caller who may not run the operation neither sees the button nor can
// submit it.
type Button struct {
	Requires Operation
	Run      Action
}

// Action handles a form submission. It returns a *directory.Error if the user has to correct the input.
type Action func(*Request) (Result, error)

// Result is the outcome of an Action.
type Result struct {
	Text         string        // English success message, which is also the translation key
	Args         []any         // format arguments for Text
	Redirect     string        // path of the next page, in the same format as Page.Path; empty to stay on the same page
	LeaveConsole bool          // redirect to the caller's own home page instead, without Text
	Warnings     []api.Warning // shown with Text; see Request.Warn
	UndoPath     string        // path of the page that undoes the action, if any
	ConflictPath string        // if the form conflicts with an existing resource, the path of that resource's page
	Data         any           // if set, the data to render with the File template instead of redirecting
	File         string        // name of the template that renders Data
	Dismiss      string        // key to add to Request.Dismissed
	// Created is true if the action created the resource in Data. In that case, resubmitting the form must not create a
	// duplicate.
	Created    bool
	JSONFile   *api.Download    // if set, a file to send instead of a page
	TestSignIn *TestSignInSetup // if set, a test sign-in to start at the identity provider
	// GoogleConsent, if set, starts a consent at Google. It is the path of the page that follows the consent.
	GoogleConsent string
	Confirmation  ui.Confirmation // set by Button.Submit
}

// TestSignInSetup holds what a test sign-in needs: a temporary ledger in which the connection under test is active.
type TestSignInSetup struct {
	Ledger     *connection.Sandbox
	TargetID   string // ID of the connection request or connection under test
	Connection string
}

// Request is a request for a console page.
type Request struct {
	context.Context
	Console      *admin.Service
	Caller       api.Caller
	Organization Organization // the page's organization; zero for the region's pages
	ID           string       // resource ID from the page's path
	Language     *ui.Language // the user's language
	Query        url.Values
	Form         url.Values // empty unless a form was submitted
	Untouched    []string   // form fields that the user did not edit
	Dismissed    []string   // keys of the items that the user has dismissed on the overview

	// AllowProbe reports whether the page may check one more client at its identity provider, and counts that check. If it
	// is nil, the page makes no such checks.
	AllowProbe func() bool
	// Warn sets the warnings that are shown with the result of a form. It is nil unless a form was submitted.
	Warn func([]api.Warning)

	roleNames customRoleNames
}

// Organization is the organization that a page belongs to.
type Organization struct {
	ID        string
	Slug      string
	Name      string
	Suspended bool
	SCIMOff   bool // provisioned users can be changed manually
}

// URL returns the URL of the page at path, in the same organization or region as the request.
func (req *Request) URL(path string) string { return RootURL(req.Organization.Slug) + path }

const organizationsRoot = "/console/"

// RootURL returns the root URL of an organization's pages, or of the region's pages if slug is empty.
func RootURL(slug string) string {
	if slug == "" {
		return "/region"
	}
	return organizationsRoot + url.PathEscape(slug)
}

// APIEndpoint returns the method and URL of the API request that returns the same data as the page, or "" if no
// single request does.
func (req *Request) APIEndpoint(page *Page, regionURL string) string {
	op := page.Requires
	if page.APICall != nil {
		op = page.APICall
	}
	method, path, ok := strings.Cut(op.Endpoint(req.Organization.ID, req.ID), " ")
	if !ok {
		return ""
	}
	return method + " " + regionURL + path
}

// NewCall returns an api.Call with the request's caller and organization. It takes up to two IDs: a resource ID,
// optionally followed by the ID of a nested resource.
func (req *Request) NewCall(ids ...string) api.Call {
	call := api.Call{Caller: req.Caller, Organization: req.Organization.ID, FromConsole: true}
	for i, id := range []*string{&call.ID, &call.ChildID} {
		if i < len(ids) {
			*id = ids[i]
		}
	}
	return call
}

// runOp runs an operation in the page's organization. The optional IDs identify the resource to operate on.
func runOp[In, Out any](req *Request, o api.Operation[In, Out], in In, ids ...string) (Out, error) {
	out, err := api.Run(req, req.Console, o, req.NewCall(ids...), in)
	if req.Warn != nil {
		req.warnAboutSAMLMetadata(out)
	}
	return out, err
}

// runOpIfAllowed is like runOp, for a part of a page that is left out if the caller may not read it. It then returns the zero value.
func runOpIfAllowed[In, Out any](req *Request, o api.Operation[In, Out], in In, ids ...string) (out Out, err error) {
	if !o.Allows(req.Caller) {
		return out, nil
	}
	return runOp(req, o, in, ids...)
}

// runOpWithForm is like runOp, but decodes the input from form or query values, which must use the API's field names. If the
// values are req.Form and the operation takes a patch, only the fields that the user edited are sent.
func runOpWithForm[In, Out any](req *Request, o api.Operation[In, Out], values url.Values, ids ...string) (out Out, err error) {
	_, isPatch := any(*new(In)).(interface{ ZeroValue() any })
	if isPatch && reflect.ValueOf(values).Pointer() == reflect.ValueOf(req.Form).Pointer() {
		values = req.filterEditedFields(values)
	}
	in, err := apischema.ReadForm[In](values)
	if err != nil {
		return out, err
	}
	return runOp(req, o, in, ids...)
}

// newButtonAction returns an action that runs an operation with no input. On success, the action returns the given result.
// The operation receives the page's resource ID, if any, followed by the IDs in the named form fields.
func newButtonAction[Out any](o api.Operation[api.None, Out], result Result, fields ...string) Action {
	return func(req *Request) (Result, error) {
		_, err := runOp(req, o, api.None{}, req.collectResourceIDs(fields)...)
		return result, err
	}
}

// newFormAction is like newButtonAction, but passes the form as the operation's input.
func newFormAction[In, Out any](o api.Operation[In, Out], result Result, fields ...string) Action {
	return func(req *Request) (Result, error) {
		_, err := runOpWithForm(req, o, req.Form, req.collectResourceIDs(fields)...)
		return result, err
	}
}

// newButton returns a Button with the action of newButtonAction.
func newButton[Out any](o api.Operation[api.None, Out], result Result, fields ...string) Button {
	return Button{o.Spec, newButtonAction(o, result, fields...)}
}

// newFormButton returns a Button with the action of newFormAction.
func newFormButton[In, Out any](o api.Operation[In, Out], result Result, fields ...string) Button {
	return Button{o.Spec, newFormAction(o, result, fields...)}
}

func (req *Request) collectResourceIDs(fields []string) []string {
	ids := collections.Map(fields, req.Form.Get)
	if req.ID != "" {
		return slices.Insert(ids, 0, req.ID)
	}
	return ids
}

// filterEditedFields returns a copy of the form values without the fields in req.Untouched.
func (req *Request) filterEditedFields(values url.Values) url.Values {
	edited := maps.Clone(values)
	for _, field := range req.Untouched {
		delete(edited, field)
	}
	return edited
}

// nextPageURL returns the URL of a list's next page, or "" if this is the last page. The URL keeps the current query.
func (req *Request) nextPageURL(path string, page api.NextPage) string {
	if page.NextPageToken == "" {
		return ""
	}
	query := url.Values{}
	maps.Copy(query, req.Query)
	query.Set("page_token", page.NextPageToken)
	return req.URL(path) + "?" + query.Encode()
}

// actorView is an actor as shown on a page. A user has a name and a link, and a SCIM credential a name. Other actors have only a kind.
type actorView struct{ Name, URL, Kind string }

// lookupActor returns the actorView for an actor. It caches the result, so that each name is looked up only once.
func (req *Request) lookupActor(actor string, cache map[string]actorView) actorView {
	view, ok := cache[actor]
	if ok {
		return view
	}
	view = newActorView(actor)
	if a := directory.ParseActor(actor); a.Kind == directory.ActorUser {
		if user, err := runOp(req, api.Do.GetUser, api.None{}, a.ID); err == nil {
			view = req.newNamedActorView(actor, cmp.Or(user.DisplayName, user.UserName))
		}
	}
	if view.Kind == "provider" && view.Name == "" {
		view.Name = req.lookupCredentialName(actor)
	}
	cache[actor] = view
	return view
}

// newActorView returns an actorView without looking up the actor's name. A user is shown by ID, which works even for
// deleted users.
func newActorView(actor string) actorView {
	a := directory.ParseActor(actor)
	switch {
	case actor == directory.GoogleActor:
		return actorView{Kind: "provider", Name: directory.GoogleActorName}
	case directory.IsProviderActor(actor):
		return actorView{Kind: "provider"}
	case a.Kind == directory.ActorUser:
		return actorView{Kind: a.Kind, Name: a.ID}
	}
	return actorView{Kind: a.Kind}
}

// AdaptedTo returns the page as it appears for a request.
func (p *Page) AdaptedTo(req *Request) *Page {
	if p.Adapt == nil {
		return p
	}
	adapted := *p
	p.Adapt(req, &adapted)
	return &adapted
}

func (p *Page) isRelevant(req *Request) bool { return p.IsRelevant == nil || p.IsRelevant(req) }
