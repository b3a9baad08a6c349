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
	saidCookie     = "said" // what a form did, for the page after it
	saidMaxAge     = time.Minute
	madeCookie     = "made" // the form that made what a page shows once
	madeMaxAge     = 24 * time.Hour
)

// consoleRoutes are the pages of the console. A page's forms are sent to its own address.
func (a *server) consoleRoutes() []route {
	routes := []route{
		{http.MethodGet, pathConsole, classSignIn, a.openConsole, nil},
		{http.MethodPost, "/language", classSignIn, a.chooseLanguage, nil},
	}
	return slices.Concat(routes, a.pagesBelow(pathConsole+"/:organization", pages.OfOrganization), a.pagesBelow(pages.Root(""), pages.OfRegion))
}

func (a *server) pagesBelow(root string, all []pages.Page) []route {
	var routes []route
	for i := range all {
		page, path := &all[i], root+all[i].Path
		routes = append(routes,
			route{http.MethodGet, path, classConsole, a.showPage(all, page), nil},
			route{http.MethodPost, path, classConsole, a.actOnPage(all, page), nil})
		if page.Save != nil {
			routes = append(routes, route{http.MethodGet, path + ".csv", classSheet, a.savePage(page), nil})
		}
	}
	return routes
}

// manageable lists where somebody may manage something: the organization, or else the teams that they administer.
func (a *server) manageable(ctx context.Context, who oidc.Who) ([]ui.Place, error) {
	caller, err := a.Console.CallerOf(ctx, who.User, who.Session)
	if err != nil {
		return nil, err
	}
	if home := pages.Home(pages.OfOrganization, caller, who.Organization.Slug); home != "/" {
		return []ui.Place{{Name: who.Organization.Name, URL: home}}, nil
	}
	teams, err := a.Console.TeamsOf(ctx, who.User, who.Session)
	var places []ui.Place
	for _, team := range teams {
		places = append(places, ui.Place{Name: team.Name, URL: pages.Root(who.Organization.Slug) + "/teams/" + string(team.ID)})
	}
	return places, err
}

// ownPlace finds the organization in which somebody acts; nil: the region. Where a session and a link differ it is that of the session.
func (a *server) ownPlace(c *gin.Context) (*directory.Organization, api.Caller, error) {
	caller, err := a.callerOf(c, func(api.Caller) bool { return false })
	if err != nil || caller.Organization == "" {
		return nil, caller, err
	}
	o, err := a.Console.Where(c.Request.Context(), caller, "")
	return o, caller, err
}

// openConsole answers GET /console: the way to the pages of one's own organization, or of the region.
func (a *server) openConsole(c *gin.Context) error {
	o, caller, err := a.ownPlace(c)
	switch {
	case err == nil && o == nil:
		return redirect(c, pages.Root(""))
	case err == nil:
		return redirect(c, pages.Home(pages.OfOrganization, caller, o.Slug))
	case directory.KindOf(err) == directory.KindUnauthenticated:
		return redirect(c, toward(pathLogin, pathConsole))
	default:
		return a.unavailable(c, true)
	}
}

// visit finds out who looks at a page, and whose it is. Somebody who has to sign in first has been answered.
func (a *server) visit(c *gin.Context, page *pages.Page) (v *pages.Visit, answered bool, err error) {
	slug := c.Param("organization")
	if move, left := a.Console.Left(c.Request.Context(), slug); left {
		return nil, true, a.showMoved(c, move)
	}
	caller, err := a.callerOf(c, func(visitor api.Caller) bool {
		_, err := a.ownerOf(c, visitor, slug)
		return err == nil
	})
	switch kind := directory.KindOf(err); {
	case err == nil:
	case kind == directory.KindUnauthenticated && c.Request.Method == http.MethodPost:
		return nil, true, a.keepForm(c)
	case kind == directory.KindUnauthenticated && slug == "":
		return nil, true, a.askOperator(c)
	case kind == directory.KindUnauthenticated:
		return nil, true, redirect(c, toward(pathLogin, c.Request.URL.RequestURI()))
	case kind == directory.KindUnavailable && c.Request.Method == http.MethodGet:
		return nil, true, a.unavailable(c, true)
	default:
		return nil, false, err
	}
	o, err := a.ownerOf(c, caller, slug)
	if err != nil {
		return nil, false, err
	}
	about(c, o.ID)
	if !page.For.May(caller) {
		return nil, false, directory.Errorf(directory.KindForbidden, "", "your role in %s does not have access to this page", o.Name)
	}
	return &pages.Visit{
		Context: c.Request.Context(), Console: a.Console, Caller: caller, ID: c.Param("id"), Query: c.Request.URL.Query(),
		Organization: o, Language: a.language(c),
	}, false, nil
}

// ownerOf finds whose pages are at a slug: an organization's, or without a slug the region's, which are for the operator.
func (a *server) ownerOf(c *gin.Context, caller api.Caller, slug string) (pages.Organization, error) {
	if slug == "" {
		if caller.Authority != api.Operator {
			return pages.Organization{}, directory.Errorf(directory.KindForbidden, "", "only the operator of the service may do this")
		}
		return pages.Organization{}, nil
	}
	o, err := a.Console.Where(c.Request.Context(), caller, slug)
	if directory.KindOf(err) == directory.KindNotFound {
		err = directory.Errorf(directory.KindNotFound, "", "you have no organization at this address")
	}
	if err != nil {
		return pages.Organization{}, err
	}
	return pages.Organization{ID: string(o.ID), Slug: o.Slug, Name: o.Name, Suspended: o.Suspended}, nil
}

// askOperator says how the operator comes in.
func (a *server) askOperator(c *gin.Context) error {
	return a.show(c, http.StatusUnauthorized, ui.Message{
		Frame: a.frame("For the operator"), Tone: ui.ToneNotice, Heading: "For the operator of this region",
		Text:   "You need a one-time link to open these pages.",
		Advice: "Run “domicile console” to get one.", Action: "Go to sign-in", Link: pathLogin,
	})
}

// savePage answers with what a page lists as a file for spreadsheets.
func (a *server) savePage(page *pages.Page) handler {
	return func(c *gin.Context) error {
		v, answered, err := a.visit(c, page)
		if answered || err != nil {
			return err
		}
		download, err := page.Save(v)
		if err != nil {
			return err
		}
		return a.send(c, "text/csv", &download)
	}
}

// showPage answers GET of a page.
func (a *server) showPage(all []pages.Page, page *pages.Page) handler {
	return func(c *gin.Context) error {
		v, answered, err := a.visit(c, page)
		if answered || err != nil {
			return err
		}
		said, undo := a.takeSaid(c)
		if made := a.made(c); strings.HasPrefix(made, digest(c.Request.URL.Path)) { // from here on, the same form is meant anew
			a.dropCookie(c, a.cookieName(madeCookie))
		}
		v.Context = ledger.WithSharedView(v.Context)
		data, err := page.Show(v)
		if directory.KindOf(err) == directory.KindInvalid && len(v.Query) > 0 { // nobody can search for that
			v.Query = url.Values{}
			return a.showRefused(c, all, page, v, err, "")
		}
		if err != nil {
			return err
		}
		return a.show(c, http.StatusOK, a.pageOf(c, all, page, v, ui.Console{File: page.File, Done: said, Undo: undo, Data: data}))
	}
}

// actOnPage answers POST of a page: it does what the pressed button says, and goes on with a GET, so that nothing is sent twice. What is
// refused is shown again as it was typed.
func (a *server) actOnPage(all []pages.Page, page *pages.Page) handler {
	return func(c *gin.Context) error {
		if err := readUpload(c.Request); err != nil {
			return err
		}
		_, answered, err := a.form(c)
		if answered {
			return err
		}
		v, answered, err := a.visit(c, page)
		if answered || err != nil {
			return err
		}
		v.Form = c.Request.PostForm
		if back := v.Form.Get("back"); back != "" { // from a question to the form that asked it
			v.Form.Set("do", back)
			return a.showTyped(c, all, page, v)
		}
		act := page.Acts[v.Form.Get("do")]
		if act == nil {
			return unknownForm()
		}
		if page.CallsOut {
			if err := a.spare(v.Organization.ID); err != nil {
				return err
			}
		}
		form := digest(c.Request.URL.Path) + digest(v.Form.Encode())
		if a.made(c) == form {
			return a.tellNext(c, v, page, pages.Done{Text: "This was already created. Its secret cannot be shown again."})
		}
		a.openKept(c, v)
		if err := a.meanwhile(c, all, page, v); err != nil {
			return a.showRefused(c, all, page, v, err, "")
		}
		done, err := act(v)
		refused, isRefused := errors.AsType[*directory.Error](err)
		switch {
		case err == nil && done.Once != nil:
			if done.Made {
				a.setCookie(c, a.cookieName(madeCookie), form, madeMaxAge)
			}
			return a.show(c, http.StatusOK, a.pageOf(c, all, page, v, ui.Console{File: done.File, Typed: v.Form, Data: done.Once}))
		case err == nil && done.Trial != nil:
			return a.beginTrial(c, v, done.Trial)
		case err == nil:
			return a.tellNext(c, v, page, done)
		case !isRefused || !slices.Contains(mendable, refused.Kind):
			return err
		}
		return a.showRefused(c, all, page, v, err, done.There)
	}
}

// made returns the form that made what the browser was shown last, and once: when it is sent again, the page was loaded again.
func (a *server) made(c *gin.Context) string { return cookieValue(c.Request, a.cookieName(madeCookie)) }

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// mendable are the refusals that the page itself tells, for people to try again.
var mendable = []directory.Kind{
	directory.KindInvalid, directory.KindNotFound, directory.KindConflict, directory.KindForbidden, directory.KindStale, directory.KindTooLarge,
}

// pageOf surrounds what a page shows.
func (a *server) pageOf(c *gin.Context, all []pages.Page, page *pages.Page, v *pages.Visit, shown ui.Console) ui.Console {
	shown.Frame, shown.Home, shown.Organization = a.frame(page.Title), pages.Home(all, v.Caller, v.Organization.Slug), v.Organization.Name
	shown.Person, shown.Menu, shown.Self = v.Caller.Name, v.Menu(all, page), c.Request.URL.RequestURI()
	shown.Operator, shown.Guest, shown.Suspended = v.Caller.Authority == api.Operator, v.Caller.Guest, v.Organization.Suspended
	shown.Call, shown.Closed = v.CallOf(page, a.Region.URL), pages.Closed(all, v.Caller, v.Organization.Slug)
	return shown
}

// tellNext sends the browser to the page after a form, which tells what was done.
func (a *server) tellNext(c *gin.Context, v *pages.Visit, page *pages.Page, done pages.Done) error {
	if done.Text != "" {
		language := a.language(c)
		for i, value := range done.About {
			if said, ok := value.(pages.Saying); ok {
				done.About[i] = language.TranslateText(string(said))
			}
		}
		text := language.Text(done.Text, done.About...)
		if done.Undo != "" {
			text += saidUndo + v.URL(done.Undo)
		}
		a.leaveSaid(c, text)
	}
	if done.To == "" {
		return redirect(c, v.URL(strings.Replace(page.Path, ":id", url.PathEscape(v.ID), 1)))
	}
	return redirect(c, v.URL(done.To))
}

// saidUndo stands between what a form did and the address that takes it back.
const saidUndo = "\x00"

func (a *server) leaveSaid(c *gin.Context, text string) {
	a.setCookie(c, a.cookieName(saidCookie), base64.RawURLEncoding.EncodeToString([]byte(text)), saidMaxAge)
}

func (a *server) takeSaid(c *gin.Context) (text, undo string) {
	cookie, err := c.Request.Cookie(a.cookieName(saidCookie))
	if err != nil {
		return "", ""
	}
	a.dropCookie(c, cookie.Name)
	said, _ := base64.RawURLEncoding.DecodeString(cookie.Value)
	text, undo, given := strings.Cut(string(said), saidUndo)
	if given {
		undo = oidc.ReturnTo(undo)
	}
	return text, undo
}

// language is that of the browser, unless the person chose another.
func (a *server) language(c *gin.Context) *ui.Language {
	return a.pages.LanguageFor(cookieValue(c.Request, a.cookieName(languageCookie)), c.Request.Header.Get("Accept-Language"))
}

// chooseLanguage answers POST /language, from the foot of each page.
func (a *server) chooseLanguage(c *gin.Context) error {
	said, answered, err := a.form(c)
	if answered {
		return err
	}
	a.setCookie(c, a.cookieName(languageCookie), a.pages.LanguageFor(said("language"), "").Code, languageMaxAge)
	return redirect(c, oidc.ReturnTo(said("page")))
}

// unknownForm refuses a form that asks for nothing the page offers.
func unknownForm() error {
	return directory.Errorf(directory.KindInvalid, "", "this page does not support this action")
}
