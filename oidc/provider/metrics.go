package provider

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics holds the Prometheus metrics for requests to identity providers. Label values come from fixed lists.
type Metrics struct {
	latency   *prometheus.HistogramVec
	refreshes *prometheus.CounterVec
	moved     prometheus.Counter
}

// NewMetrics registers the metrics and initializes all of their series.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	m := &Metrics{
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "domicile_idp_request_seconds",
			Help:    "Duration of requests to identity providers, by endpoint.",
			Buckets: []float64{.01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
		}, []string{"endpoint"}),
		refreshes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_oidc_provider_refreshes_total",
			Help: "Number of background refreshes of an identity provider's discovery document and keys, by outcome: ok or failed.",
		}, []string{"outcome"}),
		moved: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_oidc_endpoints_moved_total",
			Help: "Number of times an identity provider's discovery document changed the host of an endpoint.",
		}),
	}
	for _, result := range []string{"ok", "failed"} {
		m.refreshes.WithLabelValues(result)
	}
	for _, e := range []endpoint{endpointDiscovery, endpointKeys, endpointToken, endpointUserinfo} {
		m.latency.WithLabelValues(string(e))
	}
	reg.MustRegister(m.latency, m.refreshes, m.moved)
	return m
}

func (m *Metrics) observeLatency(e endpoint, elapsed time.Duration) {
	m.latency.WithLabelValues(string(e)).Observe(elapsed.Seconds())
}

func (m *Metrics) recordRefresh(ok bool) {
	if ok {
		m.refreshes.WithLabelValues("ok").Inc()
	} else {
		m.refreshes.WithLabelValues("failed").Inc()
	}
}
