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
	flashCookie    = "said" // result message of a form, shown on the next page
	flashMaxAge    = time.Minute
	createdCookie  = "made" // digest of the last form that created a secret that is shown only once
	createdMaxAge  = 24 * time.Hour
)

// consoleRoutes returns the routes of the console. Each page's forms are posted to the page's own URL.
func (a *server) consoleRoutes() []route {
	routes := []route{
		{http.MethodGet, pathConsole, classSignIn, a.openConsole, nil},
		{http.MethodPost, "/language", classSignIn, a.setLanguage, nil},
	}
	return slices.Concat(routes, a.pageRoutes(pathConsole+"/:organization", pages.OrganizationPages),
		a.pageRoutes(pages.Root(""), pages.OfRegion))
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

// managementLinks returns links to what the user can manage: the organization, or else the teams that the user
// administers.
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
		links = append(links, ui.Destination{
			Name: team.Name, URL: pages.Root(principal.Organization.Slug) + "/teams/" + string(team.ID),
		})
	}
	return links, err
}

// callerOrganization returns the caller and the caller's organization, which is nil if the caller acts on the whole
// region. If the browser has both a session and a link cookie, the session takes precedence.
func (a *server) callerOrganization(c *gin.Context) (*directory.Organization, api.Caller, error) {
	caller, err := a.authenticateCaller(c, func(api.Caller) bool { return false })
	if err != nil || caller.Organization == "" {
		return nil, caller, err
	}
	o, err := a.Console.CallerOrganization(c.Request.Context(), caller, "")
	return o, caller, err
}

// openConsole handles GET /console. It redirects to the console of the caller's organization, or to that of the region.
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

// authorizePage authenticates the caller, finds the organization that the page belongs to, and checks that the caller
// may open the page. If handled is true, a response was already written, such as a redirect to the sign-in page.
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
		return nil, false, directory.Errorf(directory.KindForbidden, "",
			"your role in %s does not have access to this page", o.Name)
	}
	return &pages.Request{
		Context: c.Request.Context(), Console: a.Console, Caller: caller, ID: c.Param("id"), Query: c.Request.URL.Query(),
		Organization: o, Language: a.language(c),
	}, false, nil
}

// resolvePageOrganization returns the organization with the given slug, if the caller has access to it. An empty slug
// selects the region's pages, which only the operator may open.
func (a *server) resolvePageOrganization(c *gin.Context, caller api.Caller, slug string) (pages.Organization, error) {
	if slug == "" {
		if caller.Authority != api.Operator {
			return pages.Organization{}, directory.Errorf(directory.KindForbidden, "",
				"only the operator of the service can do this")
		}
		return pages.Organization{}, nil
	}
	o, err := a.Console.CallerOrganization(c.Request.Context(), caller, slug)
	if directory.KindOf(err) == directory.KindNotFound {
		err = directory.Errorf(directory.KindNotFound, "", "this organization does not exist, or you do not have access to it")
	}
	if err != nil {
		return pages.Organization{}, err
	}
	return pages.Organization{ID: string(o.ID), Slug: o.Slug, Name: o.Name, Suspended: o.Suspended}, nil
}

// renderOperatorSignIn renders a page that explains how the operator signs in.
func (a *server) renderOperatorSignIn(c *gin.Context) error {
	return a.render(c, http.StatusUnauthorized, ui.Message{
		Frame: a.frame("For the operator"), Tone: ui.ToneNotice, Heading: "Operator sign-in required",
		Text:   "You need a one-time link to open these pages.",
		Advice: "Run “domicile console” to get one.", Action: "Go to sign-in", Link: pathLogin,
	})
}

// pageCSVHandler returns a handler that exports the list on a page as CSV.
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

// pageGetHandler returns the GET handler of a console page.
func (a *server) pageGetHandler(all []pages.Page, page *pages.Page) handler {
	return func(c *gin.Context) error {
		v, handled, err := a.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		flash, undo := a.popFlash(c)
		if created := a.lastCreateForm(c); strings.HasPrefix(created, shortHash(c.Request.URL.Path)) {
			// from now on, submitting the same form is a new request, not a reload
			a.deleteCookie(c, a.cookieName(createdCookie))
		}
		v.Context = ledger.WithSharedView(v.Context)
		data, err := page.Show(v)
		if directory.KindOf(err) == directory.KindInvalid && len(v.Query) > 0 { // the search parameters are invalid
			v.Query = url.Values{}
			return a.renderPageWithErrors(c, all, page, v, err, "")
		}
		if err != nil {
			return err
		}
		return a.render(c, http.StatusOK, a.withLayout(c, all, page, v, ui.Console{
			File: page.File, Done: flash, Undo: undo, Data: data,
		}))
	}
}

// pagePostHandler returns the POST handler of a console page. The handler runs the action of the button that was
// clicked and then redirects, so that reloading the page does not submit the form twice. A rejected form is shown again
// with the user's input.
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
		if back := v.Form.Get("back"); back != "" { // return from a confirmation page to the original form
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
			return a.redirectWithFlash(c, v, page, pages.Result{
				Text: "This was already created. Its secret cannot be shown again.",
			})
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
			return a.render(c, http.StatusOK,
				a.withLayout(c, all, page, v, ui.Console{File: done.File, Typed: v.Form, Data: done.Data}))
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

// lastCreateForm returns the digest of the last form that created a secret that is shown only once. If the same form
// arrives again, the user has reloaded the page.
func (a *server) lastCreateForm(c *gin.Context) string {
	return cookieValue(c.Request, a.cookieName(createdCookie))
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// correctableKinds are the kinds of errors that are shown on the form's own page, so that the user can correct the
// input and try again.
var correctableKinds = []directory.Kind{
	directory.KindInvalid, directory.KindNotFound, directory.KindConflict, directory.KindForbidden, directory.KindStale,
	directory.KindTooLarge,
}

// withLayout adds the console's layout, such as the title, menu and caller, to the content of a page.
func (a *server) withLayout(
	c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Request, content ui.Console,
) ui.Console {
	content.Frame, content.Home, content.Organization = a.frame(page.Title), pages.Home(all, v.Caller,
		v.Organization.Slug), v.Organization.Name
	content.Person, content.Menu, content.Self = v.Caller.Name, v.Menu(all, page), c.Request.URL.RequestURI()
	content.Operator = v.Caller.Authority == api.Operator
	content.Guest = v.Caller.Guest
	content.Suspended = v.Organization.Suspended
	content.Call, content.Closed = v.APIEndpoint(page, a.Region.URL), pages.ForbiddenFunc(all, v.Caller, v.Organization.Slug)
	return content
}

// redirectWithFlash redirects the browser after a successful form submission. The next page shows the result as a flash
// message.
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

// flashSeparator separates a flash message from the URL of the page that undoes the action.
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

// language returns the language that the user selected, or else the browser's preferred language.
func (a *server) language(c *gin.Context) *ui.Language {
	return a.pages.LanguageFor(cookieValue(c.Request, a.cookieName(languageCookie)), c.Request.Header.Get("Accept-Language"))
}

// setLanguage handles POST /language, which the form in the footer of each page submits.
func (a *server) setLanguage(c *gin.Context) error {
	formValue, handled, err := a.parseForm(c)
	if handled {
		return err
	}
	a.setCookie(c, a.cookieName(languageCookie), a.pages.LanguageFor(formValue("language"), "").Code, languageMaxAge)
	return redirect(c, oidc.SanitizeReturnTo(formValue("page")))
}

// unknownActionError returns the error for a form whose action the page does not support.
func unknownActionError() error {
	return directory.Errorf(directory.KindInvalid, "", "this page does not support this action")
}
