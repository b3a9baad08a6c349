package httpapi

import (
	"archive/zip"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/gin-gonic/gin"

	"domicile/console"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/export"
	"domicile/service/ledger"
)

// exportHandler returns a handler that sends an organization's export as a ZIP file. An export holds all memberships in
// memory, so a node runs only one at a time for each organization.
func (srv *server) exportHandler() handler {
	var running sync.Map // keyed by organization ID
	return func(c *gin.Context) error {
		req, handled, err := srv.authorizePage(c, &console.ExportPage)
		if handled || err != nil {
			return err
		}
		if _, busy := running.LoadOrStore(req.Organization.ID, true); busy {
			return directory.Errorf(directory.KindConflict, "",
				"an export of this organization is already running; try again later")
		}
		defer running.Delete(req.Organization.ID)
		index := &export.Index{Origin: req.Console.NewExportOrigin(), Organization: req.Organization.Slug}
		write := func(ctx context.Context, w io.WriteCloser) error {
			archive := zip.NewWriter(w)
			create := func(name string) (io.Writer, error) {
				header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: index.Time}
				header.SetMode(0o600)
				return archive.CreateHeader(header)
			}
			if err := export.Write(ledger.WithSharedView(ctx), req.ExportSource(), index, create, io.Discard); err != nil {
				return err
			}
			return archive.Close()
		}
		name := fmt.Sprintf("%s-%s.zip", req.Organization.Slug, index.Time.Format(time.DateOnly))
		return srv.sendDownload(c, "application/zip", &api.Download{Name: name, Write: write})
	}
}
