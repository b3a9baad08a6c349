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
	keyBrandOrganization   = "about"   // in the request's context: what the handler said
	keySessionOrganization = "session" // the organization of whoever is signed in

	// brandCookie takes the organization to the next page where that has nothing else to know it by: the one for a code, and the one after signing out.
	brandCookie = "domicile_brand"
	brandMaxAge = 15 * time.Minute
)

// setBrandOrganization says which organization the answer is about, by a name that brand.Finder takes; empty: none.
func setBrandOrganization(c *gin.Context, name string) { c.Set(keyBrandOrganization, name) }

// brandOrganization returns a name of the organization that a request is about; empty: none is known.
func (a *server) brandOrganization(c *gin.Context) string {
	if name, ok := c.Get(keyBrandOrganization); ok {
		return name.(string)
	}
	named := cmp.Or(c.Param("slug"), c.Param("connection"))
	if token := c.Param("token"); token != "" && a.Local != nil {
		named = string(a.Local.OrganizationOf(token))
	}
	if strings.HasPrefix(c.FullPath(), pathLogin) { // whoever signs in may be signed in elsewhere
		return cmp.Or(named, a.resolveSlug(c, c.Request.Form.Get("organization"), true))
	}
	return cmp.Or(named, c.GetString(keySessionOrganization))
}

// applyBrand returns a page in the brand that it is to show.
func (a *server) applyBrand(c *gin.Context, page ui.Page) ui.Page {
	if login, ok := page.(ui.Login); ok { // without an organization it is for everybody
		setBrandOrganization(c, login.Slug)
	}
	name := a.brandOrganization(c)
	if name == "" {
		return page
	}
	return ui.WithBrand(page, a.brands.Find(c.Request.Context(), name))
}

// saveBrand leaves the organization with the browser, if it has a brand, for a page that calls restoreBrand.
func (a *server) saveBrand(c *gin.Context) {
	if o, ok := a.brands.Owner(c.Request.Context(), a.brandOrganization(c)); ok {
		a.setCookie(c, a.cookieName(brandCookie), o.Slug, brandMaxAge)
	} else {
		a.deleteCookiesIfSet(c, a.cookieName(brandCookie))
	}
}

// restoreBrand makes the answer one about the organization that saveBrand left.
func (a *server) restoreBrand(c *gin.Context) {
	setBrandOrganization(c, cookieValue(c.Request, a.cookieName(brandCookie)))
}

// brandedLink returns a link to a page where sign-in begins so that the brand stays. Other links stay as they are.
func (a *server) brandedLink(c *gin.Context, link string) string {
	o, branded := a.brands.Owner(c.Request.Context(), a.brandOrganization(c))
	to, err := url.Parse(link)
	if !branded || err != nil || to.Host != "" {
		return link
	}
	if to.Path == pathLogin {
		to.Path = pathLocal
		if _, hasSSO, _ := a.SignIn.Organization(c.Request.Context(), o.Slug); hasSSO {
			to.Path = pathLogin + "/" + o.Slug
		}
	}
	if to.Path == invitedSignIn.path || to.Path == breakGlassSignIn.path {
		query := to.Query()
		query.Set("organization", o.Slug)
		to.RawQuery = query.Encode()
	}
	return to.String()
}

// getBrandAsset answers GET /static/brands/:organization/:file.
func (a *server) getBrandAsset(c *gin.Context) error {
	asset, ok := a.brands.Asset(c.Request.Context(), c.Param("organization"), c.Param("file"))
	return sendAsset(c, asset, ok)
}
