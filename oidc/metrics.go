package oidc

import (
	"github.com/prometheus/client_golang/prometheus"

	"domicile/oidc/provider"
)

// Metrics holds the service's Prometheus metrics. Label values come from fixed lists and never identify a user,
// organization or connection.
type Metrics struct {
	starts  *prometheus.CounterVec
	signins *prometheus.CounterVec
	logouts *prometheus.CounterVec

	providers                      *provider.Metrics
	previousSecret                 prometheus.Counter
	olderCertificate               prometheus.Counter
	created                        prometheus.Counter
	touchesWritten, touchesDropped prometheus.Counter
	recorded                       *prometheus.CounterVec

	checkOK, checkRefused, checkUnavailable prometheus.Counter
}

// NewMetrics registers the service's metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	checks := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "domicile_session_checks_total",
		Help: "Number of session checks, by outcome: ok, refused (the session is unknown, expired or ended) or unavailable (the node is cut off from the cluster).",
	}, []string{"outcome"})
	touches := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "domicile_session_uses_total",
		Help: "Number of session activity updates, by outcome: written or dropped.",
	}, []string{"outcome"})
	m := &Metrics{
		starts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_signin_starts_total",
			Help: "Number of attempts to start a sign-in, by outcome: ok or the refusal reason.",
		}, []string{"outcome"}),
		signins: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_signins_total",
			Help: "Number of callbacks from identity providers, by outcome: ok or the refusal reason.",
		}, []string{"outcome"}),
		logouts:   newLogoutCounter(),
		providers: provider.NewMetrics(reg),
		previousSecret: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_oidc_previous_secret_total",
			Help: "Number of authorization code exchanges that succeeded only with the previous client secret. An increase means that a secret rotation is incomplete.",
		}),
		olderCertificate: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_oidc_older_certificate_total",
			Help: "Number of authorization code exchanges that succeeded with the older of the two client certificates.",
		}),
		created: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_oidc_just_in_time_users_total",
			Help: "Number of users created by just-in-time provisioning.",
		}),
		recorded: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_signin_refusals_recorded_total",
			Help: "Number of sign-in log entries for refused sign-ins, by outcome: written, folded (merged with a similar entry) or dropped.",
		}, []string{"outcome"}),
		touchesWritten:   touches.WithLabelValues("written"),
		touchesDropped:   touches.WithLabelValues("dropped"),
		checkOK:          checks.WithLabelValues("ok"),
		checkRefused:     checks.WithLabelValues("refused"),
		checkUnavailable: checks.WithLabelValues("unavailable"),
	}
	m.initSeries()
	reg.MustRegister(checks, touches, m.starts, m.signins, m.logouts, m.previousSecret, m.olderCertificate, m.created,
		m.recorded)
	return m
}

// initSeries initializes every series to zero, so that an alert that watches for an increase also fires on the first
// event.
func (m *Metrics) initSeries() {
	m.starts.WithLabelValues("ok")
	for _, reason := range []Reason{
		ReasonNoConnection, ReasonPlan, ReasonProviderDown, ReasonProviderUnreadable, ReasonProviderBusy, ReasonUnavailable,
		ReasonInternal,
	} {
		m.starts.WithLabelValues(string(reason))
	}
	m.signins.WithLabelValues("ok")
	for reason := range reasonClasses {
		if reason.Class() != ClassUnknown { // ClassUnknown occurs only when starting a sign-in or revoking sessions
			m.signins.WithLabelValues(string(reason))
		}
	}
	for _, outcome := range []string{recordWritten, recordFolded, recordDropped} {
		m.recorded.WithLabelValues(outcome)
	}
}

// outcomeLabel returns the metric label for a refusal, or "ok" if refusal is nil.
func outcomeLabel(refusal *Refusal) string {
	if refusal == nil {
		return "ok"
	}
	return string(refusal.Reason)
}
