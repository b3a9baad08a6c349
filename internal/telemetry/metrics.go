package telemetry

import (
	"net/http"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"domicile/internal/release"
)

// NewRegistry returns a private registry with the Go runtime metrics, the process metrics and domicile_build_info. The
// cmd package adds the metrics from other packages to this registry.
func NewRegistry() *prometheus.Registry {
	reg := prometheus.NewRegistry()
	reg.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		newBuildInfoMetric(),
	)
	return reg
}

func newBuildInfoMetric() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "domicile_build_info",
		Help:        "Build information, exposed as labels. The value is always 1.",
		ConstLabels: prometheus.Labels{"version": release.Version(), "revision": release.Commit(), "go": runtime.Version()},
	}, func() float64 { return 1 })
}

// NewClusterInfoMetric returns an info metric that identifies the node's cluster within its region. Queries can join on this
// metric to get the cluster ID. This avoids adding a cluster label to every metric, which would change the existing
// series.
func NewClusterInfoMetric(id string) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "domicile_cluster_info",
		Help:        "The node's cluster, exposed as a label. The value is always 1.",
		ConstLabels: prometheus.Labels{"cluster_id": id},
	}, func() float64 { return 1 })
}

// NewDroppedLinesCounter returns a counter of the log lines that w has dropped.
func NewDroppedLinesCounter(w *BufferedWriter) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "domicile_log_lines_dropped_total",
		Help: "Number of log lines dropped because the log sink was too slow.",
	}, func() float64 { return float64(w.DroppedCount()) })
}

// HTTPMetrics records request metrics by route class, which is a group of routes. Class names come from a short list in
// package httpapi and are never URL paths.
type HTTPMetrics struct {
	requests *prometheus.CounterVec
	duration *prometheus.HistogramVec
	inFlight *prometheus.GaugeVec
}

// NewHTTPMetrics registers the request metrics.
func NewHTTPMetrics(reg prometheus.Registerer) *HTTPMetrics {
	h := &HTTPMetrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_http_requests_total",
			Help: "Number of completed requests, by route class, method and status class.",
		}, []string{"class", "method", "status"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "domicile_http_request_seconds",
			Help:    "Request duration, by route class.",
			Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
		}, []string{"class"}),
		inFlight: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "domicile_http_requests_in_flight",
			Help: "Number of requests in progress, by route class.",
		}, []string{"class"}),
	}
	reg.MustRegister(h.requests, h.duration, h.inFlight)
	return h
}

// ForRouteClass returns the metrics for one route class. Call it once per route at startup. The result is safe for concurrent
// use.
func (h *HTTPMetrics) ForRouteClass(name string) *RouteClassMetrics {
	return &RouteClassMetrics{
		name:     name,
		requests: h.requests,
		duration: h.duration.WithLabelValues(name),
		inFlight: h.inFlight.WithLabelValues(name),
	}
}

// RouteClassMetrics holds the metrics of one route class.
type RouteClassMetrics struct {
	name     string
	requests *prometheus.CounterVec
	duration prometheus.Observer
	inFlight prometheus.Gauge

	// Each counter is created on first use, so that unused combinations of method and status are not exported.
	counters [methodCount][statusCount]atomic.Pointer[prometheus.Counter]
}

// StartRequest counts a request as in progress.
func (h *RouteClassMetrics) StartRequest() { h.inFlight.Inc() }

// EndRequest records the end of a request, with its status and duration.
func (h *RouteClassMetrics) EndRequest(method string, status int, elapsed time.Duration) {
	h.inFlight.Dec()
	h.duration.Observe(elapsed.Seconds())
	h.requestCounter(methodIndex(method), statusIndex(status)).Inc()
}

func (h *RouteClassMetrics) requestCounter(method, status int) prometheus.Counter {
	cell := &h.counters[method][status]
	if resolved := cell.Load(); resolved != nil {
		return *resolved
	}
	counter := h.requests.WithLabelValues(h.name, methodNames()[method], statusNames()[status])
	cell.Store(&counter)
	return counter
}

const (
	methodCount = 8
	statusCount = 6
)

func methodNames() [methodCount]string {
	return [methodCount]string{"other", "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}
}

func statusNames() [statusCount]string {
	return [statusCount]string{"other", "1xx", "2xx", "3xx", "4xx", "5xx"}
}

// methodIndex maps a method to its index in methodNames. Unknown methods map to "other", so that clients cannot create
// arbitrary label values.
func methodIndex(method string) int {
	switch method {
	case http.MethodGet:
		return 1
	case http.MethodHead:
		return 2
	case http.MethodPost:
		return 3
	case http.MethodPut:
		return 4
	case http.MethodPatch:
		return 5
	case http.MethodDelete:
		return 6
	case http.MethodOptions:
		return 7
	default:
		return 0
	}
}

func statusIndex(status int) int {
	if class := status / 100; class >= 1 && class <= 5 {
		return class
	}
	return 0
}
