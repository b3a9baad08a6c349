package httpapi

import (
	"cmp"
	"net/url"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
)

// A page shows an organization's brand if the request names that organization or the user is signed in to it. The brand
// is never selected by looking up a user's email address, because that would reveal which organization the user belongs
// to.
const (
	keyBrandOrganization   = "about"   // context key for the organization set by setBrandOrganization
	keySessionOrganization = "session" // context key for the organization of the signed-in user

	// brandCookie identifies the organization whose brand is shown on the code entry page and the signed-out page.
	// These pages cannot otherwise determine the organization.
	brandCookie = "domicile_brand"
	brandMaxAge = 15 * time.Minute
)

// setBrandOrganization selects which organization's brand to show in the response. It takes any name that brand.Finder
// accepts, or "" for no organization.
func setBrandOrganization(c *gin.Context, name string) { c.Set(keyBrandOrganization, name) }

// resolveBrandOrganization returns the name of the organization to use for branding, or "" if the organization is unknown.
func (srv *server) resolveBrandOrganization(c *gin.Context) string {
	if name, ok := c.Get(keyBrandOrganization); ok {
		return name.(string)
	}
	named := cmp.Or(c.Param("slug"), c.Param("connection"))
	if token := c.Param("token"); token != "" && srv.Local != nil {
		named = string(srv.Local.OrganizationForToken(token))
	}
	if strings.HasPrefix(c.FullPath(), pathLogin) { // ignore the current session, which may belong to another organization
		return cmp.Or(named, srv.resolveSlug(c, c.Request.Form.Get("organization"), true))
	}
	return cmp.Or(named, c.GetString(keySessionOrganization))
}

// applyBrand returns the page with the branding of the request's organization.
func (srv *server) applyBrand(c *gin.Context, page ui.Page) ui.Page {
	if login, ok := page.(ui.SignIn); ok { // the slug is empty on the general sign-in page, so that page is unbranded
		setBrandOrganization(c, login.Slug)
	}
	name := srv.resolveBrandOrganization(c)
	if name == "" {
		return page
	}
	return ui.WithBrand(page, srv.brands.Find(c.Request.Context(), name))
}

// setBrandCookie stores the request's organization in a cookie if the organization has a brand. A later page reads the
// cookie with restoreBrandFromCookie.
func (srv *server) setBrandCookie(c *gin.Context) {
	if o, ok := srv.brands.FindOrganizationWithBrand(c.Request.Context(), srv.resolveBrandOrganization(c)); ok {
		srv.setCookie(c, srv.cookieName(brandCookie), o.Slug, brandMaxAge)
	} else {
		srv.deleteCookiesIfSet(c, srv.cookieName(brandCookie))
	}
}

// restoreBrandFromCookie reads the cookie set by setBrandCookie and selects that organization's brand.
func (srv *server) restoreBrandFromCookie(c *gin.Context) {
	setBrandOrganization(c, cookieValue(c.Request, srv.cookieName(brandCookie)))
}

// addBrandToLink rewrites a link to a sign-in page so that the page shows the current brand. It returns other links
// unchanged.
func (srv *server) addBrandToLink(c *gin.Context, link string) string {
	o, branded := srv.brands.FindOrganizationWithBrand(c.Request.Context(), srv.resolveBrandOrganization(c))
	to, err := url.Parse(link)
	if !branded || err != nil || to.Host != "" {
		return link
	}
	if to.Path == pathLogin {
		to.Path = pathLocal
		if _, hasSSO, _ := srv.SignIn.LookupOrganization(c.Request.Context(), o.Slug); hasSSO {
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

// getBrandAsset handles GET /static/brands/:organization/:file.
func (srv *server) getBrandAsset(c *gin.Context) error {
	asset, ok := srv.brands.FindAsset(c.Request.Context(), c.Param("organization"), c.Param("file"))
	return sendAsset(c, asset, ok)
}
