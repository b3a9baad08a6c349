package httpapi

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"domicile/internal/api"
	"domicile/internal/telemetry"

	"github.com/gin-gonic/gin"
)

// patience is how long the reader of a stream may take for a piece of it: as much as the connection's buffers hold.
const patience = time.Minute

// send answers with what is made while it is sent.
func (a *server) send(c *gin.Context, media string, download *api.Download) error {
	if strings.HasPrefix(media, "text/") {
		media += "; charset=utf-8"
	}
	out, err := stream(c, media)
	if err != nil {
		return err
	}
	h, ctx := c.Writer.Header(), c.Request.Context()
	if download.Name != "" {
		h["Content-Disposition"] = []string{`attachment; filename="` + download.Name + `"`}
	}
	if c.Request.Method == http.MethodHead {
		return nil
	}
	var to io.WriteCloser = out
	if download.Flush {
		to = flushing{out}
	}
	err = download.Write(ctx, to)
	if err != nil && c.Writer.Written() {
		a.Logger.LogAttrs(ctx, slog.LevelWarn, "a download was cut off", slog.String("path", c.FullPath()), slog.Any("error", err))
		telemetry.EventFrom(ctx).SetError("cut off")
		panic(http.ErrAbortHandler) // half of it must not look like all
	}
	if err != nil {
		h.Del("Content-Disposition")
	}
	return err
}

// stream begins an answer that may take long: the server's bounds on a whole request are lifted; what is bounded instead is how long the
// client may take for a piece.
func stream(c *gin.Context, contentType string) (patientWriter, error) {
	if err := linger(c); err != nil {
		return patientWriter{}, err
	}
	c.Writer.Header()["Content-Type"] = []string{contentType}
	c.Writer.Header()["X-Accel-Buffering"] = []string{"no"} // nginx would keep it until the end
	return patientWriter{c.Writer, http.NewResponseController(c.Writer)}, nil
}

// linger lets a request go on for longer than it may take to be read: the end of that time would end its context.
func linger(c *gin.Context) error {
	if err := http.NewResponseController(c.Writer).SetReadDeadline(time.Time{}); err != nil {
		return fmt.Errorf("lift the bound on the request: %w", err)
	}
	return nil
}

// patientWriter gives the client time for each piece.
type patientWriter struct {
	io.Writer
	control *http.ResponseController
}

// Write implements io.Writer.
func (w patientWriter) Write(p []byte) (int, error) {
	if err := w.control.SetWriteDeadline(time.Now().Add(patience)); err != nil {
		return 0, err
	}
	return w.Writer.Write(p)
}

// Close sends what is left. The answer goes on until its handler returns.
func (w patientWriter) Close() error {
	if err := w.control.SetWriteDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	return w.control.Flush()
}

// flushing sends each piece at once.
type flushing struct{ patientWriter }

// Write implements io.Writer.
func (w flushing) Write(p []byte) (int, error) {
	n, err := w.patientWriter.Write(p)
	if err == nil {
		err = w.control.Flush()
	}
	return n, err
}
