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

// streamWriteTimeout is how long a client may take to read one chunk of a streamed response. The chunk size is
// determined by the connection's buffers.
const streamWriteTimeout = time.Minute

// sendDownload streams a download to the client while the content is being generated.
func (srv *server) sendDownload(c *gin.Context, media string, download *api.Download) error {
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
		srv.Logger.LogAttrs(ctx, slog.LevelWarn, "download interrupted", slog.String("path", c.FullPath()),
			slog.Any("error", err))
		telemetry.EventFrom(ctx).SetError("cut off")
		panic(http.ErrAbortHandler) // a partial download must not look complete
	}
	if err != nil {
		h.Del("Content-Disposition")
	}
	return err
}

// startStream starts a response that may take a long time. It replaces the server's per-request timeouts with a timeout
// for each write.
func startStream(c *gin.Context, contentType string) (streamWriter, error) {
	if err := clearReadDeadline(c); err != nil {
		return streamWriter{}, err
	}
	c.Writer.Header()["Content-Type"] = []string{contentType}
	c.Writer.Header()["X-Accel-Buffering"] = []string{"no"} // otherwise nginx buffers the whole response
	return streamWriter{c.Writer, http.NewResponseController(c.Writer)}, nil
}

// clearReadDeadline lets a request run longer than the server's read timeout, which would otherwise cancel the
// request's context.
func clearReadDeadline(c *gin.Context) error {
	if err := http.NewResponseController(c.Writer).SetReadDeadline(time.Time{}); err != nil {
		return fmt.Errorf("cannot clear read deadline: %w", err)
	}
	return nil
}

// extendDeadlines gives a request more time than the server's read and write timeouts. If the connection does not support
// that, the usual timeouts apply.
func extendDeadlines(c *gin.Context, timeout time.Duration) {
	control, deadline := http.NewResponseController(c.Writer), time.Now().Add(timeout+streamWriteTimeout)
	_, _ = control.SetReadDeadline(deadline), control.SetWriteDeadline(deadline)
}

// streamWriter extends the write deadline before each write.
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

// Close flushes buffered data. The response does not end until the handler returns.
func (w streamWriter) Close() error {
	if err := w.control.SetWriteDeadline(time.Now().Add(streamWriteTimeout)); err != nil {
		return err
	}
	return w.control.Flush()
}

// flushWriter is a streamWriter that flushes after each write.
type flushWriter struct{ streamWriter }

// Write implements io.Writer.
func (w flushWriter) Write(p []byte) (int, error) {
	n, err := w.streamWriter.Write(p)
	if err == nil {
		err = w.control.Flush()
	}
	return n, err
}
