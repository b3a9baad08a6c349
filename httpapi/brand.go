package httpapi

import (
	"cmp"
	"net/url"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
)

// A page shows the brand of the organization that its request is about. That is one which the visitor named, or is signed in to; never one that
// we found by a person's address, because the page would tell who is where.
const (
	keyAbout   = "about"   // in the request's context: what the handler said
	keySession = "session" // the organization of whoever is signed in

	// brandCookie takes the organization to the next page where that has nothing else to know it by: the one for a code, and the one after signing out.
	brandCookie = "domicile_brand"
	brandMaxAge = 15 * time.Minute
)

// about says which organization the answer is about, by a name that brand.Finder takes; empty: none.
func about(c *gin.Context, name string) { c.Set(keyAbout, name) }

// aboutWhom returns a name of the organization that a request is about; empty: none is known.
func (a *server) aboutWhom(c *gin.Context) string {
	if name, said := c.Get(keyAbout); said {
		return name.(string)
	}
	named := cmp.Or(c.Param("slug"), c.Param("connection"))
	if token := c.Param("token"); token != "" && a.Local != nil {
		named = string(a.Local.OrganizationOf(token))
	}
	if strings.HasPrefix(c.FullPath(), pathLogin) { // whoever signs in may be signed in elsewhere
		return cmp.Or(named, a.typedOrganization(c, c.Request.Form.Get("organization"), true))
	}
	return cmp.Or(named, c.GetString(keySession))
}

// branded returns a page in the brand that it is to show.
func (a *server) branded(c *gin.Context, page ui.Page) ui.Page {
	if login, ok := page.(ui.Login); ok { // without an organization it is for everybody
		about(c, login.Slug)
	}
	name := a.aboutWhom(c)
	if name == "" {
		return page
	}
	return ui.Branded(page, a.brands.Of(c.Request.Context(), name))
}

// keepBrand leaves the organization with the browser, if it has a brand, for a page that calls keptBrand.
func (a *server) keepBrand(c *gin.Context) {
	if o, ok := a.brands.Owner(c.Request.Context(), a.aboutWhom(c)); ok {
		a.setCookie(c, a.cookieName(brandCookie), o.Slug, brandMaxAge)
	} else {
		a.dropCookies(c, a.cookieName(brandCookie))
	}
}

// keptBrand makes the answer one about the organization that keepBrand left.
func (a *server) keptBrand(c *gin.Context) {
	about(c, cookieValue(c.Request, a.cookieName(brandCookie)))
}

// inBrand returns a link to a page where sign-in begins so that the brand stays. Other links stay as they are.
func (a *server) inBrand(c *gin.Context, link string) string {
	o, branded := a.brands.Owner(c.Request.Context(), a.aboutWhom(c))
	to, err := url.Parse(link)
	if !branded || err != nil || to.Host != "" {
		return link
	}
	if to.Path == pathLogin {
		to.Path = pathLocal
		if _, byProvider, _ := a.SignIn.Organization(c.Request.Context(), o.Slug); byProvider {
			to.Path = pathLogin + "/" + o.Slug
		}
	}
	if to.Path == entranceInvited.path || to.Path == entranceEmergency.path {
		query := to.Query()
		query.Set("organization", o.Slug)
		to.RawQuery = query.Encode()
	}
	return to.String()
}

// brandAsset answers GET /static/brands/:organization/:file.
func (a *server) brandAsset(c *gin.Context) error {
	asset, ok := a.brands.Asset(c.Request.Context(), c.Param("organization"), c.Param("file"))
	return sendAsset(c, asset, ok)
}
