package httpapi

import (
	"errors"
	"io/fs"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"domicile/internal/ui"
)

// guideRoutes returns the routes of the customers' guides, which need no sign-in.
func (srv *server) guideRoutes() []route {
	if srv.Guides == nil {
		return nil
	}
	return []route{
		{http.MethodGet, strings.TrimSuffix(ui.GuidesRoot, "/"), classGuides, srv.redirectToGuides, nil},
		{http.MethodGet, ui.GuidesRoot + "*path", classGuides, srv.getGuide, nil},
	}
}

// redirectToGuides adds the slash that /guides and /guides/for/ID lack. Relative links would break without it.
func (srv *server) redirectToGuides(c *gin.Context) error {
	if !srv.Brand().HasGuides() {
		return routingError(http.StatusNotFound)
	}
	return redirect(c, c.Request.URL.EscapedPath()+"/")
}

// getGuide handles GET /guides/*path. The path selects the brand, so that the guides' relative links keep it.
func (srv *server) getGuide(c *gin.Context) error {
	name, organization := strings.TrimPrefix(c.Param("path"), "/"), ""
	if rest, isBranded := strings.CutPrefix(name, ui.BrandedGuides); isBranded && rest != "" {
		if !strings.Contains(rest, "/") {
			return srv.redirectToGuides(c)
		}
		organization, name, _ = strings.Cut(rest, "/")
	}
	setBrandOrganization(c, organization)
	brand, err := srv.brands.Find(c.Request.Context(), organization), fs.ErrNotExist
	if brand.HasGuides() {
		err = srv.Guides.Serve(c.Writer, c.Request, name, brand)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return routingError(http.StatusNotFound)
	}
	return err
}
