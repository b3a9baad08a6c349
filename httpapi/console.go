package httpapi

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/admin/ledger"
	"domicile/fsm/directory"
	"domicile/httpapi/pages"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc"
)

const (
	pathConsole = "/console"

	languageCookie = "language"
	languageMaxAge = 365 * 24 * time.Hour
	flashCookie    = "said" // what a form did, for the page after it
	flashMaxAge    = time.Minute
	createdCookie  = "made" // the form that made what a page shows once
	createdMaxAge  = 24 * time.Hour
)

// consoleRoutes are the pages of the console. A page's forms are sent to its own address.
func (a *server) consoleRoutes() []route {
	routes := []route{
		{http.MethodGet, pathConsole, classSignIn, a.openConsole, nil},
		{http.MethodPost, "/language", classSignIn, a.setLanguage, nil},
	}
	return slices.Concat(routes, a.pageRoutes(pathConsole+"/:organization", pages.OrganizationPages), a.pageRoutes(pages.Root(""), pages.OfRegion))
}

func (a *server) pageRoutes(root string, all []pages.Page) []route {
	var routes []route
	for i := range all {
		page, path := &all[i], root+all[i].Path
		routes = append(routes,
			route{http.MethodGet, path, classConsole, a.pageGetHandler(all, page), nil},
			route{http.MethodPost, path, classConsole, a.pagePostHandler(all, page), nil})
		if page.Download != nil {
			routes = append(routes, route{http.MethodGet, path + ".csv", classCSV, a.pageCSVHandler(page), nil})
		}
	}
	return routes
}

// managementLinks lists where somebody may manage something: the organization, or else the teams that they administer.
func (a *server) managementLinks(ctx context.Context, principal oidc.Principal) ([]ui.Destination, error) {
	caller, err := a.Console.CallerBySession(ctx, principal.User, principal.Session)
	if err != nil {
		return nil, err
	}
	if home := pages.Home(pages.OrganizationPages, caller, principal.Organization.Slug); home != "/" {
		return []ui.Destination{{Name: principal.Organization.Name, URL: home}}, nil
	}
	teams, err := a.Console.AdministeredTeams(ctx, principal.User, principal.Session)
	var links []ui.Destination
	for _, team := range teams {
		links = append(links, ui.Destination{Name: team.Name, URL: pages.Root(principal.Organization.Slug) + "/teams/" + string(team.ID)})
	}
	return links, err
}

// callerOrganization finds the organization in which somebody acts; nil: the region. Where a session and a link differ it is that of the session.
func (a *server) callerOrganization(c *gin.Context) (*directory.Organization, api.Caller, error) {
	caller, err := a.authenticateCaller(c, func(api.Caller) bool { return false })
	if err != nil || caller.Organization == "" {
		return nil, caller, err
	}
	o, err := a.Console.CallerOrganization(c.Request.Context(), caller, "")
	return o, caller, err
}

// openConsole answers GET /console: the way to the pages of one's own organization, or of the region.
func (a *server) openConsole(c *gin.Context) error {
	o, caller, err := a.callerOrganization(c)
	switch {
	case err == nil && o == nil:
		return redirect(c, pages.Root(""))
	case err == nil:
		return redirect(c, pages.Home(pages.OrganizationPages, caller, o.Slug))
	case directory.KindOf(err) == directory.KindUnauthenticated:
		return redirect(c, withReturnTo(pathLogin, pathConsole))
	default:
		return a.renderUnavailable(c, true)
	}
}

// authorizePage finds out who looks at a page, and whose it is. Somebody who has to sign in first has been answered.
func (a *server) authorizePage(c *gin.Context, page *pages.Page) (v *pages.Request, handled bool, err error) {
	slug := c.Param("organization")
	if move, moved := a.Console.FindMoved(c.Request.Context(), slug); moved {
		return nil, true, a.renderMovedPage(c, move)
	}
	caller, err := a.authenticateCaller(c, func(linkCaller api.Caller) bool {
		_, err := a.resolvePageOrganization(c, linkCaller, slug)
		return err == nil
	})
	switch kind := directory.KindOf(err); {
	case err == nil:
	case kind == directory.KindUnauthenticated && c.Request.Method == http.MethodPost:
		return nil, true, a.renderResubmitPage(c)
	case kind == directory.KindUnauthenticated && slug == "":
		return nil, true, a.renderOperatorSignIn(c)
	case kind == directory.KindUnauthenticated:
		return nil, true, redirect(c, withReturnTo(pathLogin, c.Request.URL.RequestURI()))
	case kind == directory.KindUnavailable && c.Request.Method == http.MethodGet:
		return nil, true, a.renderUnavailable(c, true)
	default:
		return nil, false, err
	}
	o, err := a.resolvePageOrganization(c, caller, slug)
	if err != nil {
		return nil, false, err
	}
	setBrandOrganization(c, o.ID)
	if !page.Requires.Allows(caller) {
		return nil, false, directory.Errorf(directory.KindForbidden, "", "your role in %s does not have access to this page", o.Name)
	}
	return &pages.Request{
		Context: c.Request.Context(), Console: a.Console, Caller: caller, ID: c.Param("id"), Query: c.Request.URL.Query(),
		Organization: o, Language: a.language(c),
	}, false, nil
}

// resolvePageOrganization finds whose pages are at a slug: an organization's, or without a slug the region's, which are for the operator.
func (a *server) resolvePageOrganization(c *gin.Context, caller api.Caller, slug string) (pages.Organization, error) {
	if slug == "" {
		if caller.Authority != api.Operator {
			return pages.Organization{}, directory.Errorf(directory.KindForbidden, "", "only the operator of the service may do this")
		}
		return pages.Organization{}, nil
	}
	o, err := a.Console.CallerOrganization(c.Request.Context(), caller, slug)
	if directory.KindOf(err) == directory.KindNotFound {
		err = directory.Errorf(directory.KindNotFound, "", "you have no organization at this address")
	}
	if err != nil {
		return pages.Organization{}, err
	}
	return pages.Organization{ID: string(o.ID), Slug: o.Slug, Name: o.Name, Suspended: o.Suspended}, nil
}

// renderOperatorSignIn says how the operator comes in.
func (a *server) renderOperatorSignIn(c *gin.Context) error {
	return a.render(c, http.StatusUnauthorized, ui.Message{
		Frame: a.frame("For the operator"), Tone: ui.ToneNotice, Heading: "For the operator of this region",
		Text:   "You need a one-time link to open these pages.",
		Advice: "Run “domicile console” to get one.", Action: "Go to sign-in", Link: pathLogin,
	})
}

// pageCSVHandler answers with what a page lists as a file for spreadsheets.
func (a *server) pageCSVHandler(page *pages.Page) handler {
	return func(c *gin.Context) error {
		v, handled, err := a.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		download, err := page.Download(v)
		if err != nil {
			return err
		}
		return a.sendDownload(c, "text/csv", &download)
	}
}

// pageGetHandler answers GET of a page.
func (a *server) pageGetHandler(all []pages.Page, page *pages.Page) handler {
	return func(c *gin.Context) error {
		v, handled, err := a.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		flash, undo := a.popFlash(c)
		if created := a.lastCreateForm(c); strings.HasPrefix(created, shortHash(c.Request.URL.Path)) { // from here on, the same form is meant anew
			a.deleteCookie(c, a.cookieName(createdCookie))
		}
		v.Context = ledger.WithSharedView(v.Context)
		data, err := page.Show(v)
		if directory.KindOf(err) == directory.KindInvalid && len(v.Query) > 0 { // nobody can search for that
			v.Query = url.Values{}
			return a.renderPageWithErrors(c, all, page, v, err, "")
		}
		if err != nil {
			return err
		}
		return a.render(c, http.StatusOK, a.withLayout(c, all, page, v, ui.Console{File: page.File, Done: flash, Undo: undo, Data: data}))
	}
}

// pagePostHandler answers POST of a page: it does what the pressed button says, and goes on with a GET, so that nothing is sent twice. What is
// refused is shown again as it was typed.
func (a *server) pagePostHandler(all []pages.Page, page *pages.Page) handler {
	return func(c *gin.Context) error {
		if err := parseMultipartForm(c.Request); err != nil {
			return err
		}
		_, handled, err := a.parseForm(c)
		if handled {
			return err
		}
		v, handled, err := a.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		v.Form = c.Request.PostForm
		if back := v.Form.Get("back"); back != "" { // from a question to the form that asked it
			v.Form.Set("do", back)
			return a.renderPageWithInput(c, all, page, v)
		}
		action := page.Actions[v.Form.Get("do")]
		if action == nil {
			return unknownActionError()
		}
		if page.CallsExternalHost {
			if err := a.checkOutboundLimit(v.Organization.ID); err != nil {
				return err
			}
		}
		form := shortHash(c.Request.URL.Path) + shortHash(v.Form.Encode())
		if a.lastCreateForm(c) == form {
			return a.redirectWithFlash(c, v, page, pages.Result{Text: "This was already created. Its secret cannot be shown again."})
		}
		a.restoreFormSecrets(c, v)
		if err := a.mergeConcurrentEdits(c, all, page, v); err != nil {
			return a.renderPageWithErrors(c, all, page, v, err, "")
		}
		done, err := action(v)
		dirErr, ok := errors.AsType[*directory.Error](err)
		switch {
		case err == nil && done.Data != nil:
			if done.Created {
				a.setCookie(c, a.cookieName(createdCookie), form, createdMaxAge)
			}
			return a.render(c, http.StatusOK, a.withLayout(c, all, page, v, ui.Console{File: done.File, Typed: v.Form, Data: done.Data}))
		case err == nil && done.TestSignIn != nil:
			return a.startTestSignIn(c, v, done.TestSignIn)
		case err == nil:
			return a.redirectWithFlash(c, v, page, done)
		case !ok || !slices.Contains(correctableKinds, dirErr.Kind):
			return err
		}
		return a.renderPageWithErrors(c, all, page, v, err, done.ConflictPath)
	}
}

// lastCreateForm returns the form that made what the browser was shown last, and once: when it is sent again, the page was loaded again.
func (a *server) lastCreateForm(c *gin.Context) string {
	return cookieValue(c.Request, a.cookieName(createdCookie))
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// correctableKinds are the refusals that the page itself tells, for people to try again.
var correctableKinds = []directory.Kind{
	directory.KindInvalid, directory.KindNotFound, directory.KindConflict, directory.KindForbidden, directory.KindStale, directory.KindTooLarge,
}

// withLayout surrounds what a page shows.
func (a *server) withLayout(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Request, content ui.Console) ui.Console {
	content.Frame, content.Home, content.Organization = a.frame(page.Title), pages.Home(all, v.Caller, v.Organization.Slug), v.Organization.Name
	content.Person, content.Menu, content.Self = v.Caller.Name, v.Menu(all, page), c.Request.URL.RequestURI()
	content.Operator, content.Guest, content.Suspended = v.Caller.Authority == api.Operator, v.Caller.Guest, v.Organization.Suspended
	content.Call, content.Closed = v.APIEndpoint(page, a.Region.URL), pages.ForbiddenFunc(all, v.Caller, v.Organization.Slug)
	return content
}

// redirectWithFlash sends the browser to the page after a form, which tells what was done.
func (a *server) redirectWithFlash(c *gin.Context, v *pages.Request, page *pages.Page, done pages.Result) error {
	if done.Text != "" {
		language := a.language(c)
		for i, value := range done.Args {
			if phrase, ok := value.(pages.APIMessage); ok {
				done.Args[i] = language.TranslateText(string(phrase))
			}
		}
		text := language.Text(done.Text, done.Args...)
		if done.UndoPath != "" {
			text += flashSeparator + v.URL(done.UndoPath)
		}
		a.setFlash(c, text)
	}
	if done.Redirect == "" {
		return redirect(c, v.URL(strings.Replace(page.Path, ":id", url.PathEscape(v.ID), 1)))
	}
	return redirect(c, v.URL(done.Redirect))
}

// flashSeparator stands between what a form did and the address that takes it back.
const flashSeparator = "\x00"

func (a *server) setFlash(c *gin.Context, text string) {
	a.setCookie(c, a.cookieName(flashCookie), base64.RawURLEncoding.EncodeToString([]byte(text)), flashMaxAge)
}

func (a *server) popFlash(c *gin.Context) (text, undo string) {
	cookie, err := c.Request.Cookie(a.cookieName(flashCookie))
	if err != nil {
		return "", ""
	}
	a.deleteCookie(c, cookie.Name)
	decoded, _ := base64.RawURLEncoding.DecodeString(cookie.Value)
	text, undo, hasUndo := strings.Cut(string(decoded), flashSeparator)
	if hasUndo {
		undo = oidc.SanitizeReturnTo(undo)
	}
	return text, undo
}

// language is that of the browser, unless the person chose another.
func (a *server) language(c *gin.Context) *ui.Language {
	return a.pages.LanguageFor(cookieValue(c.Request, a.cookieName(languageCookie)), c.Request.Header.Get("Accept-Language"))
}

// setLanguage answers POST /language, from the foot of each page.
func (a *server) setLanguage(c *gin.Context) error {
	formValue, handled, err := a.parseForm(c)
	if handled {
		return err
	}
	a.setCookie(c, a.cookieName(languageCookie), a.pages.LanguageFor(formValue("language"), "").Code, languageMaxAge)
	return redirect(c, oidc.SanitizeReturnTo(formValue("page")))
}

// unknownActionError refuses a form that asks for nothing the page offers.
func unknownActionError() error {
	return directory.Errorf(directory.KindInvalid, "", "this page does not support this action")
}
