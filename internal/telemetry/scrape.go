package telemetry

import (
	"compress/gzip"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// newScrapeHandler returns the handler for /metrics. It compresses at the fastest level, which promhttp does not offer.
// With thousands of series, promhttp's level takes half of a scrape's time and saves less than a tenth of its size.
func newScrapeHandler(registry *prometheus.Registry) http.Handler {
	plain := promhttp.HandlerFor(registry, promhttp.HandlerOpts{Registry: registry, DisableCompression: true})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !acceptsGzip(r) {
			plain.ServeHTTP(w, r)
			return
		}
		compressor, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // fails only for an invalid level
		plain.ServeHTTP(gzipResponse{w, compressor}, r)
		w.Header().Set("Content-Encoding", "gzip") // in case the body is empty
		_ = compressor.Close()
	})
}

// acceptsGzip reports whether a request accepts gzip with a weight other than zero.
func acceptsGzip(r *http.Request) bool {
	for item := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if name, weight, weighted := strings.Cut(strings.ReplaceAll(item, " ", ""), ";q="); name == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}

// gzipResponse compresses a response. It sets Content-Encoding at the last moment, because promhttp deletes that header
// when it reports an error.
type gzipResponse struct {
	http.ResponseWriter
	compressor *gzip.Writer
}

func (g gzipResponse) WriteHeader(status int) {
	g.Header().Set("Content-Encoding", "gzip")
	g.ResponseWriter.WriteHeader(status)
}

func (g gzipResponse) Write(p []byte) (int, error) {
	g.Header().Set("Content-Encoding", "gzip")
	return g.compressor.Write(p)
}
