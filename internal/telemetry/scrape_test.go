package telemetry

import (
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

func TestScrape_isCompressedOnlyIfAccepted(t *testing.T) {
	broken := prometheus.NewRegistry()
	broken.MustRegister(prometheus.CollectorFunc(func(metrics chan<- prometheus.Metric) {
		metrics <- prometheus.NewInvalidMetric(prometheus.NewDesc("broken", "Broken.", nil, nil), errors.New("no value"))
	}))
	for _, c := range []struct {
		registry *prometheus.Registry
		status   int
		text     string
	}{{NewRegistry(), http.StatusOK, "domicile_build_info"}, {broken, http.StatusInternalServerError, "no value"}} {
		handler := newScrapeHandler(c.registry)
		for accepted, want := range map[string]string{
			"": "", "identity": "", "gzip;q=0": "", "gzip; q=0.0": "", "gzip": "gzip", "zstd, gzip;q=0.5": "gzip",
		} {
			request, recorder := httptest.NewRequest(http.MethodGet, "/metrics", nil), httptest.NewRecorder()
			request.Header.Set("Accept-Encoding", accepted)
			handler.ServeHTTP(recorder, request)
			response := recorder.Result()
			encoding, body := response.Header.Get("Content-Encoding"), response.Body
			if encoding == "gzip" {
				var err error
				if body, err = gzip.NewReader(body); err != nil {
					t.Fatal(err)
				}
			}
			text, err := io.ReadAll(body)
			if err != nil || encoding != want || response.StatusCode != c.status || !strings.Contains(string(text), c.text) {
				t.Errorf("accepting %q: status %d, encoding %q, body %.100q, %v", accepted, response.StatusCode, encoding, text, err)
			}
		}
	}
}
