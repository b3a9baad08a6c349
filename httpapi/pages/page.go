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
	Path  string // below the address of its organization, or of the region
	Title string // in English, as of the catalogue of texts
	File  string // of its template, see ui.Console
	Group string // of the menu that lists it; noMenu: none does
	For   Right  // a visitor who may run this operation sees the page
	Call  Right  // the operation of the API that says the same, where it is another one
	Show  func(*Visit) (any, error)
	Acts  map[string]Act // what its buttons do, each by its value of the field "do"

	Save func(*Visit) (api.Download, error) // what it lists as a file, at its path with .csv; nil: there is none

	CallsOut bool // some of them ask identity providers or DNS, which an organization may only so often
}

// Right is an operation: it knows who may run it, and where it is.
type Right interface {
	May(api.Caller) bool
	Address(organization, id string) string
}

// Act does what a form asks for. It returns a *directory.Error where something has to be corrected.
type Act func(*Visit) (Done, error)

// Done is the result of a form.
type Done struct {
	Text  string // what to tell, in English, as of the catalogue of texts
	About []any  // values in it; a Saying is told in the reader's language, too
	To    string // path of the next page, as of Page.Path; empty: the same one again
	Undo  string // path of the page that takes it back; empty: none does
	There string // path of the page of what stands in the way of a refused form; empty: there is none
	Once  any    // shown in place of another page, once: what the template gets as its data
	File  string // and the template
	Made  bool   // the form made what is shown: when the browser sends it again to show the page again, nothing more is to be made
	Trial *Trial // a test of sign-in that begins at the identity provider
}

// Saying is what the API says in English.
type Saying string

// Trial is a sign-in that is only a test: a throw-away ledger, and the connection that is in force there.
type Trial struct {
	Ledger     *connection.Trial
	Of         string // id of the request or connection that is tested
	Connection string
}

// Visit is somebody's request for a page.
type Visit struct {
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
func (v *Visit) URL(path string) string { return Root(v.Organization.Slug) + path }

// Root returns the address below which an organization's pages are, or those of the region.
func Root(slug string) string {
	if slug == "" {
		return "/region"
	}
	return "/console/" + url.PathEscape(slug)
}

// CallOf returns the call of the API that says the same as a page, with the address of the region.
func (v *Visit) CallOf(page *Page, region string) string {
	call := page.For
	if page.Call != nil {
		call = page.Call
	}
	method, path, _ := strings.Cut(call.Address(v.Organization.ID, v.ID), " ")
	return method + " " + region + path
}

// At says who asks, and what about: the organization of the page, and what ids name within it.
func (v *Visit) At(ids ...string) api.At {
	at := api.At{Caller: v.Caller, Organization: v.Organization.ID}
	for i, id := range []*string{&at.ID, &at.Below} {
		if i < len(ids) {
			*id = ids[i]
		}
	}
	return at
}

// ask runs an operation about the organization of the page, and about what ids name within it.
func ask[In, Out any](v *Visit, o api.Operation[In, Out], in In, ids ...string) (Out, error) {
	return api.Run(v, v.Console, o, v.At(ids...), in)
}

// askWith is ask with what a form or a query says, by the names of the API. An operation that changes only what it is told hears of the visitor's
// form only what they touched.
func askWith[In, Out any](v *Visit, o api.Operation[In, Out], said url.Values, ids ...string) (out Out, err error) {
	_, isPatch := any(*new(In)).(interface{ Whole() any })
	if isPatch && reflect.ValueOf(said).Pointer() == reflect.ValueOf(v.Form).Pointer() {
		said = v.touched(said)
	}
	in, err := openapi.ReadForm[In](said)
	if err != nil {
		return out, err
	}
	return ask(v, o, in, ids...)
}

// press is a button that runs an operation without input, and tells done. The ids of the operation are that of the page, if it has one, and
// then the values of these fields of the form.
func press[Out any](o api.Operation[api.None, Out], done Done, fields ...string) Act {
	return func(v *Visit) (Done, error) {
		_, err := ask(v, o, api.None{}, v.ids(fields)...)
		return done, err
	}
}

// submit is press for an operation whose input is the form.
func submit[In, Out any](o api.Operation[In, Out], done Done, fields ...string) Act {
	return func(v *Visit) (Done, error) {
		_, err := askWith(v, o, v.Form, v.ids(fields)...)
		return done, err
	}
}

func (v *Visit) ids(fields []string) []string {
	ids := collections.Map(fields, v.Form.Get)
	if v.ID != "" {
		return slices.Insert(ids, 0, v.ID)
	}
	return ids
}

// touched returns what a form says without the fields that the visitor left as they were.
func (v *Visit) touched(said url.Values) url.Values {
	touched := maps.Clone(said)
	for _, field := range v.Untouched {
		delete(touched, field)
	}
	return touched
}

// next returns the address of the next page of a list: this one, from another row on. Empty: there is none.
func (v *Visit) next(path string, page api.NextPage) string {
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

// doer is an actor as pages show it: a person with a name and a link, or else a kind of actor.
type doer struct{ Name, URL, Kind string }

// actor finds out who did something. Names are asked for once.
func (v *Visit) actor(actor string, known map[string]doer) doer {
	who, asked := known[actor]
	if asked {
		return who
	}
	who = doerOf(actor)
	if id, isPerson := strings.CutPrefix(actor, "user:"); isPerson {
		if user, err := ask(v, api.Do.GetUser, api.None{}, id); err == nil {
			who = doer{Name: cmp.Or(user.DisplayName, user.UserName), URL: v.URL("/people/" + id)}
		}
	}
	known[actor] = who
	return who
}

// doerOf describes an actor without a name. A deleted person has only an id.
func doerOf(actor string) doer {
	kind, id, _ := strings.Cut(actor, ":")
	switch {
	case directory.ByProvider(actor):
		return doer{Kind: "provider"}
	case kind == "user":
		return doer{Name: id}
	}
	return doer{Kind: kind}
}

// noMenu is the group of pages that the menu leaves out.
const noMenu = "-"

// Home returns the address of the first page of the menu that somebody may open; "/" where there is none.
func Home(all []Page, caller api.Caller, slug string) string {
	for i := range all {
		if all[i].Group != noMenu && all[i].For.May(caller) {
			return Root(slug) + all[i].Path
		}
	}
	return "/"
}

// Closed returns whether somebody may not open the page at a path; nil where they may open all.
func Closed(all []Page, caller api.Caller, slug string) func(path string) bool {
	if !slices.ContainsFunc(all, func(page Page) bool { return !page.For.May(caller) }) {
		return nil
	}
	return func(path string) bool {
		below, ours := strings.CutPrefix(path, Root(slug))
		return ours && slices.ContainsFunc(all, func(page Page) bool { return page.at(below) && !page.For.May(caller) })
	}
}

// at reports whether a page is at a path.
func (p *Page) at(path string) bool {
	before, _, about := strings.Cut(p.Path, ":id")
	id, below := strings.CutPrefix(path, before)
	return path == p.Path || about && below && id != "" && !strings.Contains(id, "/")
}

// Menu lists the pages that the visitor may see.
func (v *Visit) Menu(all []Page, current *Page) []ui.Menu {
	var menu []ui.Menu
	for i := range all {
		page := &all[i]
		if page.Group == noMenu || !page.For.May(v.Caller) {
			continue
		}
		at := slices.IndexFunc(menu, func(m ui.Menu) bool { return m.Title == page.Group })
		if at < 0 {
			menu, at = append(menu, ui.Menu{Title: page.Group}), len(menu)
		}
		menu[at].Items = append(menu[at].Items, ui.MenuItem{Title: page.Title, URL: v.URL(page.Path), Current: page == current})
	}
	return menu
}
