package httpapi

import (
	"github.com/gin-gonic/gin"

	"domicile/fsm/directory"
	"domicile/httpapi/openapi"
)

// buildOpenAPI generates the OpenAPI document for the routes that are API operations.
func buildOpenAPI(routes []route, region directory.Region) ([]byte, error) {
	var described []*openapi.Route
	for _, r := range routes {
		if r.doc != nil {
			described = append(described, r.doc)
		}
	}
	return openapi.GenerateDocument(described, region)
}

// getOpenAPI handles GET /api/v1/openapi.json.
func (srv *server) getOpenAPI(c *gin.Context) error {
	document, err := srv.openAPI()
	if err != nil {
		return err
	}
	h := c.Writer.Header()
	h["Cache-Control"] = []string{"public, max-age=300"}
	h["Content-Type"] = []string{"application/json"}
	_, _ = c.Writer.Write(document)
	return nil
}
