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

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/httpapi/limit"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc"
	"domicile/service/ledger"
)

const (
	pathConsole = "/console"

	languageCookie = "language"
	languageMaxAge = 365 * 24 * time.Hour
	flashCookie    = "said" // carries a form's result message to the next page
	flashMaxAge    = time.Minute
	createdCookie  = "made" // holds the digest of the last form that created a secret
	createdMaxAge  = 24 * time.Hour
)

// consoleRoutes returns the console's routes. Forms are posted to the URL of the page that contains them.
func (srv *server) consoleRoutes() []route {
	ofOrganization := append([]route{
		{http.MethodGet, pathConsole, classSignIn, srv.redirectToConsole, nil},
		{http.MethodGet, pathConsole + "/:organization" + console.ExportPage.Path + ".zip", classCSV, srv.exportHandler(), nil},
		{
			http.MethodGet, pathConsole + "/:organization" + console.AccessReportPage.Path + ".zip", classCSV,
			srv.pageDownloadHandler(&console.AccessReportPage, "application/zip", console.DownloadSignedAccessReport), nil,
		},
	}, srv.pageRoutes(pathConsole+"/:organization", console.OrganizationPages)...)
	for i := range ofOrganization {
		ofOrganization[i].handler = srv.embeddable(ofOrganization[i].handler)
	}
	return slices.Concat(ofOrganization, srv.pageRoutes(console.RootURL(""), console.RegionPages),
		[]route{{http.MethodPost, "/language", classSignIn, srv.setLanguage, nil}})
}

func (srv *server) pageRoutes(root string, all []console.Page) []route {
	var routes []route
	for i := range all {
		page, path := &all[i], root+all[i].Path
		routes = append(routes,
			route{http.MethodGet, path, classConsole, srv.pageGetHandler(all, page), nil},
			route{http.MethodPost, path, classConsoleForm, srv.pagePostHandler(all, page), nil})
		if page.Download != nil {
			routes = append(routes, route{http.MethodGet, path + ".csv", classCSV, srv.pageDownloadHandler(page, "text/csv", page.Download), nil})
		}
	}
	return routes
}

// buildManagementLinks returns console links for the user: one to the organization if the user can manage it, or else
// one to each team that the user administers.
func (srv *server) buildManagementLinks(ctx context.Context, principal oidc.Principal) ([]ui.Destination, error) {
	caller, err := srv.Console.ResolveSessionCaller(ctx, principal.User, principal.Session)
	if err != nil {
		return nil, err
	}
	if home := console.HomeURL(console.OrganizationPages, caller, principal.Organization.Slug); home != "/" {
		return []ui.Destination{{Name: principal.Organization.Name, URL: home}}, nil
	}
	teams, err := srv.Console.ListAdministeredTeams(ctx, principal.User, principal.Session)
	var links []ui.Destination
	for _, team := range teams {
		links = append(links, ui.Destination{
			Name: team.Name, URL: console.RootURL(principal.Organization.Slug) + "/teams/" + string(team.ID),
		})
	}
	return links, err
}

// resolveCallerOrganization returns the caller and the caller's organization. The organization is nil for a region-wide
// caller. If the browser has both a session and a link cookie, the session takes precedence.
func (srv *server) resolveCallerOrganization(c *gin.Context) (*directory.Organization, api.Caller, error) {
	caller, err := srv.authenticateCaller(c, func(api.Caller) (applies, suffices bool) { return false, false })
	if err != nil || caller.Organization == "" {
		return nil, caller, err
	}
	o, err := srv.Console.FindCallerOrganization(c.Request.Context(), caller, "")
	return o, caller, err
}

// redirectToConsole handles GET /console. It redirects to the caller's organization console or to the region console.
func (srv *server) redirectToConsole(c *gin.Context) error {
	o, caller, err := srv.resolveCallerOrganization(c)
	switch {
	case err == nil && o == nil:
		return redirect(c, console.RootURL(""))
	case err == nil:
		return srv.redirectToHome(c, console.HomeURL(console.OrganizationPages, caller, o.Slug))
	case directory.KindOf(err) == directory.KindUnauthenticated:
		return srv.redirectToSignIn(c, pathConsole)
	default:
		return srv.renderUnavailable(c, true)
	}
}

// authorizePage authenticates the caller, finds the page's organization, and checks that the caller may open the page.
// It also reports whether it has already written a response, such as a redirect to the sign-in page.
func (srv *server) authorizePage(c *gin.Context, page *console.Page) (req *console.Request, handled bool, err error) {
	slug := c.Param("organization")
	if move, moved := srv.Console.FindCompletedMove(c.Request.Context(), slug); moved {
		return nil, true, srv.renderMovedPage(c, move)
	}
	caller, err := srv.authenticateCaller(c, func(link api.Caller) (applies, suffices bool) {
		_, err := srv.resolvePageOrganization(c, link, slug)
		return err == nil, page.Requires.Allows(link)
	})
	switch kind := directory.KindOf(err); {
	case err == nil:
	case kind == directory.KindUnauthenticated && c.Request.Method == http.MethodPost:
		return nil, true, srv.renderResubmitPage(c)
	case kind == directory.KindUnauthenticated && slug == "":
		return nil, true, srv.renderOperatorSignIn(c)
	case kind == directory.KindUnauthenticated:
		return nil, true, srv.redirectToSignIn(c, c.Request.URL.RequestURI())
	case kind == directory.KindUnavailable && c.Request.Method == http.MethodGet:
		return nil, true, srv.renderUnavailable(c, true)
	default:
		return nil, false, err
	}
	o, err := srv.resolvePageOrganization(c, caller, slug)
	if err != nil {
		return nil, false, err
	}
	setBrandOrganization(c, o.ID)
	req = &console.Request{
		Context: c.Request.Context(), Console: srv.Console, Caller: caller, ID: c.Param("id"), Query: c.Request.URL.Query(),
		Organization: o, Language: srv.preferredLanguage(c), Dismissed: srv.dismissedKeys(c),
		AllowProbe: func() bool { return srv.Limiter.ChargeOrganization(o.ID, limit.Probe) == 0 },
	}
	if page.Requires.Allows(caller) {
		return req, false, nil
	}
	handled, err = refusePage(c, page, req)
	return nil, handled, err
}

// refusePage responds to a caller who may not open a page. Console links start at the region's overview, so that page leads to the
// first one that the link may open.
func refusePage(c *gin.Context, page *console.Page, req *console.Request) (handled bool, err error) {
	if req.Caller.Authority != api.Operator {
		return false, directory.Errorf(directory.KindForbidden, "", "your role in %s does not give you access to this page", req.Organization.Name)
	}
	isRegionOverview := c.Request.Method == http.MethodGet && c.Request.URL.Path == console.RootURL("")
	if home := console.HomeURL(console.RegionPages, req.Caller, ""); isRegionOverview && home != "/" {
		return true, redirect(c, home)
	}
	return false, req.Authorize(page.Requires)
}

// resolvePageOrganization returns the organization with the given slug, if the caller has access to it. An empty slug
// selects the region's pages, which only the operator may open.
func (srv *server) resolvePageOrganization(c *gin.Context, caller api.Caller, slug string) (console.Organization, error) {
	if slug == "" {
		if caller.Authority != api.Operator {
			return console.Organization{}, directory.Errorf(directory.KindForbidden, "",
				"only the service operator can do this")
		}
		return console.Organization{}, nil
	}
	o, err := srv.Console.FindCallerOrganization(c.Request.Context(), caller, slug)
	if directory.KindOf(err) == directory.KindNotFound {
		err = directory.Errorf(directory.KindNotFound, "", "this organization does not exist, or you do not have access to it")
	}
	if err != nil {
		return console.Organization{}, err
	}
	return console.Organization{
		ID: string(o.ID), Slug: o.Slug, Name: o.Name, Suspended: o.Suspended, SCIMOff: o.SCIM == directory.SCIMOff,
	}, nil
}

// renderOperatorSignIn renders a page that explains how the operator signs in.
func (srv *server) renderOperatorSignIn(c *gin.Context) error {
	return srv.render(c, http.StatusUnauthorized, ui.Message{
		Frame: srv.frame("Operator sign-in"), Tone: ui.ToneNotice, Heading: "Operator sign-in required",
		Text:   "You need a one-time link to open these pages.",
		Advice: "Run “domicile console” to get one.", Action: "Go to sign-in", Link: pathLogin,
	})
}

// pageDownloadHandler returns a handler that sends a file which a page offers.
func (srv *server) pageDownloadHandler(page *console.Page, media string, open func(*console.Request) (api.Download, error)) handler {
	return func(c *gin.Context) error {
		req, handled, err := srv.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		download, err := open(req)
		if err != nil {
			return err
		}
		return srv.sendDownload(c, media, &download)
	}
}

// pageGetHandler returns the GET handler of a console page.
func (srv *server) pageGetHandler(all []console.Page, page *console.Page) handler {
	return func(c *gin.Context) error {
		req, handled, err := srv.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		page, flash := page.AdaptedTo(req), srv.popFlash(c)
		if created := srv.lastSecretFormDigest(c); strings.HasPrefix(created, shortHash(c.Request.URL.Path)) {
			// The user has reopened the page, so treat the next submission as a new request even if the form is
			// identical.
			srv.deleteCookie(c, srv.cookieName(createdCookie))
		}
		req.Context = ledger.WithSharedView(req.Context)
		data, err := page.Show(req)
		if directory.KindOf(err) == directory.KindInvalid && len(req.Query) > 0 { // the search parameters are invalid
			req.Query = url.Values{}
			return srv.renderPageWithErrors(c, all, page, req, err, "")
		}
		if err != nil {
			return err
		}
		return srv.render(c, http.StatusOK, srv.wrapInLayout(c, all, page, req, ui.Console{
			File: page.File, SuccessMessage: flash.text, UndoURL: flash.undoURL, Warning: flash.warning, Data: data,
		}))
	}
}

// pagePostHandler returns the POST handler of a console page. The handler runs the action for the clicked button. It
// then redirects, so that reloading the page does not resubmit the form. A rejected form is shown again with the user's
// input.
func (srv *server) pagePostHandler(all []console.Page, page *console.Page) handler {
	return func(c *gin.Context) error {
		began := time.Now()
		if err := parseMultipartForm(c.Request); err != nil {
			return err
		}
		_, handled, err := srv.parseForm(c)
		if handled {
			return err
		}
		req, handled, err := srv.authorizePage(c, page)
		if handled || err != nil {
			return err
		}
		req.Form = c.Request.PostForm
		page := page.AdaptedTo(req)
		button, ok := page.Actions[req.Form.Get("do")]
		back := req.Form.Get("back")
		runsSlowOperation := ok && back == "" && button.Requires.IsSlow() && button.Requires.Allows(req.Caller)
		cancel := setFormDeadline(c, req, began, runsSlowOperation)
		defer cancel()
		if back != "" { // return from a confirmation page to the original form
			req.Form.Set("do", back)
			return srv.renderPageWithInput(c, all, page, req)
		}
		if !ok {
			return unknownActionError()
		}
		if err := req.Authorize(button.Requires); err != nil {
			return srv.renderPageWithErrors(c, all, page, req, err, "")
		}
		if page.CallsExternalHost {
			if err := srv.checkOutboundLimit(req.Organization.ID); err != nil {
				return err
			}
		}
		form := shortHash(c.Request.URL.Path) + shortHash(req.Form.Encode())
		if srv.lastSecretFormDigest(c) == form {
			return srv.redirectWithFlash(c, req, page, console.Result{
				Text: "This item was already created. Its secret cannot be shown again.",
			})
		}
		srv.restoreFormSecrets(c, req)
		if err := srv.mergeConcurrentEdits(c, all, page, req); err != nil {
			return srv.renderPageWithErrors(c, all, page, req, err, "")
		}
		var warnings []api.Warning
		req.Warn = func(latest []api.Warning) { warnings = latest }
		done, err := button.Submit(req)
		done.Warnings = warnings
		if err == nil && done.GoogleConsent != "" {
			if err = srv.startGoogleConsent(c, req, done.GoogleConsent); err == nil {
				return nil
			}
		}
		dirErr, ok := errors.AsType[*directory.Error](err)
		switch {
		case err == nil && done.Data != nil:
			if done.Created {
				srv.setCookie(c, srv.cookieName(createdCookie), form, createdMaxAge)
			}
			return srv.render(c, http.StatusOK,
				srv.wrapInLayout(c, all, page, req, ui.Console{File: done.File, Submitted: req.Form, Data: done.Data, Confirmation: done.Confirmation}))
		case err == nil && done.JSONFile != nil:
			return srv.sendDownload(c, "application/json", done.JSONFile)
		case err == nil && done.TestSignIn != nil:
			return srv.startTestSignIn(c, req, done.TestSignIn)
		case err == nil && done.LeaveConsole:
			return srv.redirectToHome(c, "/")
		case err == nil:
			return srv.redirectWithFlash(c, req, page, done)
		case !ok || !slices.Contains(correctableKinds, dirErr.Kind):
			return err
		}
		return srv.renderPageWithErrors(c, all, page, req, err, done.ConflictPath)
	}
}

// setFormDeadline gives a form the timeout of other pages, unless it runs a slow operation. Then it extends the connection's deadlines.
func setFormDeadline(c *gin.Context, req *console.Request, began time.Time, isSlow bool) context.CancelFunc {
	if isSlow {
		extendDeadlines(c, api.SlowTimeout)
		return func() {}
	}
	ctx, cancel := context.WithDeadline(req.Context, began.Add(classConsole.timeout))
	req.Context, c.Request = ctx, c.Request.WithContext(ctx)
	return cancel
}

// lastSecretFormDigest returns the digest of the last form that created a secret. Secrets are shown only once, so the
// console uses the digest to detect that a page reload has resubmitted the form.
func (srv *server) lastSecretFormDigest(c *gin.Context) string {
	return cookieValue(c.Request, srv.cookieName(createdCookie))
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// correctableKinds lists the kinds of errors that are shown with the form, so that the user can correct the input and
// try again.
var correctableKinds = []directory.Kind{
	directory.KindInvalid, directory.KindNotFound, directory.KindConflict, directory.KindForbidden, directory.KindStale,
	directory.KindTooLarge,
}

// wrapInLayout wraps a page's content in the console layout, which includes the title, the menu and the current caller.
func (srv *server) wrapInLayout(
	c *gin.Context, all []console.Page, page *console.Page, req *console.Request, content ui.Console,
) ui.Console {
	content.Frame, content.HomeURL, content.Organization = srv.frame(page.Title), console.HomeURL(all, req.Caller,
		req.Organization.Slug), req.Organization.Name
	content.UserName = req.Language.FormatUserName(req.Caller.Name)
	content.Navigation, content.Self = req.Navigation(all, page), c.Request.URL.RequestURI()
	content.Guide = page.GuideFor(content.Data)
	content.Operator = req.Caller.Authority == api.Operator
	content.ViaSetupLink = req.Caller.ViaSetupLink
	content.MayResumeFrame = len(srv.FrameOrigins) > 0 && !isEmbedded(c)
	content.CustomRoleNames = req.CustomRoleNames
	content.Suspended = req.Organization.Suspended
	content.APICall = req.APIEndpoint(page, srv.Region.URL)
	content.Access, content.ReadOnly = console.Access{Caller: &req.Caller}, console.IsReadOnly(req.Caller)
	return content
}

// redirectWithFlash redirects the browser after a successful form submission. The next page shows the result as a flash
// message.
func (srv *server) redirectWithFlash(c *gin.Context, req *console.Request, page *console.Page, done console.Result) error {
	if done.Text != "" {
		language := srv.preferredLanguage(c)
		parts := []string{language.Text(done.Text, done.Args...), "", ""}
		if done.UndoPath != "" {
			parts[1] = req.URL(done.UndoPath)
		}
		for _, warning := range done.Warnings {
			parts[2] += language.Translate(warning.Message) + " "
		}
		srv.setFlash(c, strings.TrimRight(strings.Join(parts, flashSeparator), flashSeparator+" "))
	}
	if done.Dismiss != "" {
		srv.addDismissedKey(c, done.Dismiss)
	}
	if done.Redirect == "" {
		return redirect(c, req.URL(strings.Replace(page.Path, ":id", url.PathEscape(req.ID), 1)))
	}
	return redirect(c, req.URL(done.Redirect))
}

// flash is the result of a form, which the next page shows.
type flash struct{ text, undoURL, warning string }

// flashSeparator separates the fields of a flash in its cookie.
const flashSeparator = "\x00"

func (srv *server) setFlash(c *gin.Context, text string) {
	srv.setCookie(c, srv.cookieName(flashCookie), base64.RawURLEncoding.EncodeToString([]byte(text)), flashMaxAge)
}

func (srv *server) popFlash(c *gin.Context) (f flash) {
	cookie, err := c.Request.Cookie(srv.cookieName(flashCookie))
	if err != nil {
		return f
	}
	srv.deleteCookie(c, cookie.Name)
	decoded, _ := base64.RawURLEncoding.DecodeString(cookie.Value)
	f.text, f.undoURL, _ = strings.Cut(string(decoded), flashSeparator)
	if f.undoURL, f.warning, _ = strings.Cut(f.undoURL, flashSeparator); f.undoURL != "" {
		f.undoURL = oidc.SanitizeReturnURL(f.undoURL)
	}
	return f
}

// preferredLanguage returns the language that the user selected, or else the browser's preferred language.
func (srv *server) preferredLanguage(c *gin.Context) *ui.Language {
	return srv.pages.LanguageFor(cookieValue(c.Request, srv.cookieName(languageCookie)),
		c.Request.Header.Get("Accept-Language"))
}

// setLanguage handles POST /language, the target of the language form in the page footer.
func (srv *server) setLanguage(c *gin.Context) error {
	formValue, handled, err := srv.parseForm(c)
	if handled {
		return err
	}
	srv.setCookie(c, srv.cookieName(languageCookie), srv.pages.LanguageFor(formValue("language"), "").Code, languageMaxAge)
	return redirect(c, oidc.SanitizeReturnURL(formValue("page")))
}

// unknownActionError returns the error for an unsupported form action.
func unknownActionError() error {
	return directory.Errorf(directory.KindInvalid, "", "this page does not support the requested action")
}
