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

// streamWriteTimeout is how long the reader of a stream may take for a piece of it: as much as the connection's buffers hold.
const streamWriteTimeout = time.Minute

// sendDownload answers with what is made while it is sent.
func (a *server) sendDownload(c *gin.Context, media string, download *api.Download) error {
	if strings.HasPrefix(media, "text/") {
		media += "; charset=utf-8"
	}
	out, err := startStream(c, media)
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
	var dst io.WriteCloser = out
	if download.Flush {
		dst = flushWriter{out}
	}
	err = download.Write(ctx, dst)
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

// startStream begins an answer that may take long: the server's bounds on a whole request are lifted; what is bounded instead is how long the
// client may take for a piece.
func startStream(c *gin.Context, contentType string) (streamWriter, error) {
	if err := clearReadDeadline(c); err != nil {
		return streamWriter{}, err
	}
	c.Writer.Header()["Content-Type"] = []string{contentType}
	c.Writer.Header()["X-Accel-Buffering"] = []string{"no"} // nginx would keep it until the end
	return streamWriter{c.Writer, http.NewResponseController(c.Writer)}, nil
}

// clearReadDeadline lets a request go on for longer than it may take to be read: the end of that time would end its context.
func clearReadDeadline(c *gin.Context) error {
	if err := http.NewResponseController(c.Writer).SetReadDeadline(time.Time{}); err != nil {
		return fmt.Errorf("lift the bound on the request: %w", err)
	}
	return nil
}

// streamWriter gives the client time for each piece.
type streamWriter struct {
	io.Writer
	control *http.ResponseController
}

// Write implements io.Writer.
func (w streamWriter) Write(p []byte) (int, error) {
	if err := w.control.SetWriteDeadline(time.Now().Add(streamWriteTimeout)); err != nil {
		return 0, err
	}
	return w.Writer.Write(p)
}

// Close sends what is left. The answer goes on until its handler returns.
func (w streamWriter) Close() error {
	if err := w.control.SetWriteDeadline(time.Now().Add(streamWriteTimeout)); err != nil {
		return err
	}
	return w.control.Flush()
}

// flushWriter sends each piece at once.
type flushWriter struct{ streamWriter }

// Write implements io.Writer.
func (w flushWriter) Write(p []byte) (int, error) {
	n, err := w.streamWriter.Write(p)
	if err == nil {
		err = w.control.Flush()
	}
	return n, err
}
