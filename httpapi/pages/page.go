package pages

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
	"domicile/httpapi/openapi"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/internal/ui"
)

// Page is one page of the console.
type Page struct {
	Path     string    // below the address of its organization, or of the region
	Title    string    // in English, as of the catalogue of texts
	File     string    // of its template, see ui.Console
	Group    string    // of the menu that lists it; noMenu: none does
	Requires Operation // a visitor who may run this operation sees the page
	APICall  Operation // the operation of the API that says the same, where it is another one
	Show     func(*Request) (any, error)
	Actions  map[string]Action // what its buttons do, each by its value of the field "do"

	Download func(*Request) (api.Download, error) // what it lists as a file, at its path with .csv; nil: there is none

	CallsExternalHost bool // some of them ask identity providers or DNS, which an organization may only so often
}

// Operation is an operation: it knows who may run it, and where it is.
type Operation interface {
	Allows(api.Caller) bool
	Endpoint(organization, id string) string
}

// Action does what a form asks for. It returns a *directory.Error where something has to be corrected.
type Action func(*Request) (Result, error)

// Result is the result of a form.
type Result struct {
	Text         string           // what to tell, in English, as of the catalogue of texts
	Args         []any            // values in it; a Saying is told in the reader's language, too
	Redirect     string           // path of the next page, as of Page.Path; empty: the same one again
	UndoPath     string           // path of the page that takes it back; empty: none does
	ConflictPath string           // path of the page of what stands in the way of a refused form; empty: there is none
	Data         any              // shown in place of another page, once: what the template gets as its data
	File         string           // and the template
	Created      bool             // the form made what is shown: when the browser sends it again to show the page again, nothing more is to be made
	TestSignIn   *TestSignInSetup // a test of sign-in that begins at the identity provider
}

// APIMessage is what the API says in English.
type APIMessage string

// TestSignInSetup is a sign-in that is only a test: a throw-away ledger, and the connection that is in force there.
type TestSignInSetup struct {
	Ledger     *connection.Sandbox
	TargetID   string // id of the request or connection that is tested
	Connection string
}

// Request is somebody's request for a page.
type Request struct {
	context.Context
	Console      *admin.Service
	Caller       api.Caller
	Organization Organization // whose page it is; zero for one of the region
	ID           string       // of what the page is about, as its path has it
	Language     *ui.Language // that the visitor reads
	Query        url.Values
	Form         url.Values // empty unless a form was sent
	Untouched    []string   // fields of it that the visitor left as they were
}

// Organization is the one that a page belongs to.
type Organization struct {
	ID        string
	Slug      string
	Name      string
	Suspended bool
}

// URL returns the address of a page.
func (v *Request) URL(path string) string { return Root(v.Organization.Slug) + path }

// Root returns the address below which an organization's pages are, or those of the region.
func Root(slug string) string {
	if slug == "" {
		return "/region"
	}
	return "/console/" + url.PathEscape(slug)
}

// APIEndpoint returns the call of the API that says the same as a page, with the address of the region.
func (v *Request) APIEndpoint(page *Page, regionURL string) string {
	op := page.Requires
	if page.APICall != nil {
		op = page.APICall
	}
	method, path, _ := strings.Cut(op.Endpoint(v.Organization.ID, v.ID), " ")
	return method + " " + regionURL + path
}

// NewCall says who asks, and what about: the organization of the page, and what ids name within it.
func (v *Request) NewCall(ids ...string) api.Call {
	call := api.Call{Caller: v.Caller, Organization: v.Organization.ID}
	for i, id := range []*string{&call.ID, &call.ChildID} {
		if i < len(ids) {
			*id = ids[i]
		}
	}
	return call
}

// runOp runs an operation about the organization of the page, and about what ids name within it.
func runOp[In, Out any](v *Request, o api.Operation[In, Out], in In, ids ...string) (Out, error) {
	return api.Run(v, v.Console, o, v.NewCall(ids...), in)
}

// runForm is ask with what a form or a query says, by the names of the API. An operation that changes only what it is told hears of the visitor's
// form only what they touched.
func runForm[In, Out any](v *Request, o api.Operation[In, Out], values url.Values, ids ...string) (out Out, err error) {
	_, isPatch := any(*new(In)).(interface{ ZeroValue() any })
	if isPatch && reflect.ValueOf(values).Pointer() == reflect.ValueOf(v.Form).Pointer() {
		values = v.editedFields(values)
	}
	in, err := openapi.ReadForm[In](values)
	if err != nil {
		return out, err
	}
	return runOp(v, o, in, ids...)
}

// buttonAction is a button that runs an operation without input, and tells done. The ids of the operation are that of the page, if it has one, and
// then the values of these fields of the form.
func buttonAction[Out any](o api.Operation[api.None, Out], result Result, fields ...string) Action {
	return func(v *Request) (Result, error) {
		_, err := runOp(v, o, api.None{}, v.resourceIDs(fields)...)
		return result, err
	}
}

// formAction is press for an operation whose input is the form.
func formAction[In, Out any](o api.Operation[In, Out], result Result, fields ...string) Action {
	return func(v *Request) (Result, error) {
		_, err := runForm(v, o, v.Form, v.resourceIDs(fields)...)
		return result, err
	}
}

func (v *Request) resourceIDs(fields []string) []string {
	ids := collections.Map(fields, v.Form.Get)
	if v.ID != "" {
		return slices.Insert(ids, 0, v.ID)
	}
	return ids
}

// editedFields returns what a form says without the fields that the visitor left as they were.
func (v *Request) editedFields(values url.Values) url.Values {
	edited := maps.Clone(values)
	for _, field := range v.Untouched {
		delete(edited, field)
	}
	return edited
}

// nextPageURL returns the address of the next page of a list: this one, from another row on. Empty: there is none.
func (v *Request) nextPageURL(path string, page api.NextPage) string {
	if page.NextPageToken == "" {
		return ""
	}
	query := url.Values{}
	for name, values := range v.Query {
		query[name] = values
	}
	query.Set("page_token", page.NextPageToken)
	return v.URL(path) + "?" + query.Encode()
}

// actorView is an actor as pages show it: a person with a name and a link, or else a kind of actor.
type actorView struct{ Name, URL, Kind string }

// lookupActor finds out who did something. Names are asked for once.
func (v *Request) lookupActor(actor string, cache map[string]actorView) actorView {
	view, ok := cache[actor]
	if ok {
		return view
	}
	view = newActorView(actor)
	if id, isUser := strings.CutPrefix(actor, "user:"); isUser {
		if user, err := runOp(v, api.Do.GetUser, api.None{}, id); err == nil {
			view = actorView{Name: cmp.Or(user.DisplayName, user.UserName), URL: v.URL("/people/" + id)}
		}
	}
	cache[actor] = view
	return view
}

// newActorView describes an actor without a name. A deleted person has only an id.
func newActorView(actor string) actorView {
	kind, id, _ := strings.Cut(actor, ":")
	switch {
	case directory.IsProviderActor(actor):
		return actorView{Kind: "provider"}
	case kind == "user":
		return actorView{Name: id}
	}
	return actorView{Kind: kind}
}

// noMenu is the group of pages that the menu leaves out.
const noMenu = "-"

// Home returns the address of the first page of the menu that somebody may open; "/" where there is none.
func Home(all []Page, caller api.Caller, slug string) string {
	for i := range all {
		if all[i].Group != noMenu && all[i].Requires.Allows(caller) {
			return Root(slug) + all[i].Path
		}
	}
	return "/"
}

// ForbiddenFunc returns whether somebody may not open the page at a path; nil where they may open all.
func ForbiddenFunc(all []Page, caller api.Caller, slug string) func(path string) bool {
	if !slices.ContainsFunc(all, func(page Page) bool { return !page.Requires.Allows(caller) }) {
		return nil
	}
	return func(path string) bool {
		relative, ok := strings.CutPrefix(path, Root(slug))
		return ok && slices.ContainsFunc(all, func(page Page) bool { return page.matches(relative) && !page.Requires.Allows(caller) })
	}
}

// matches reports whether a page is at a path.
func (p *Page) matches(path string) bool {
	prefix, _, hasID := strings.Cut(p.Path, ":id")
	id, hasPrefix := strings.CutPrefix(path, prefix)
	return path == p.Path || hasID && hasPrefix && id != "" && !strings.Contains(id, "/")
}

// Menu lists the pages that the visitor may see.
func (v *Request) Menu(all []Page, current *Page) []ui.Menu {
	var menu []ui.Menu
	for i := range all {
		page := &all[i]
		if page.Group == noMenu || !page.Requires.Allows(v.Caller) {
			continue
		}
		index := slices.IndexFunc(menu, func(m ui.Menu) bool { return m.Title == page.Group })
		if index < 0 {
			menu, index = append(menu, ui.Menu{Title: page.Group}), len(menu)
		}
		menu[index].Items = append(menu[index].Items, ui.MenuItem{Title: page.Title, URL: v.URL(page.Path), Current: page == current})
	}
	return menu
}
