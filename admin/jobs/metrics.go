package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/mail"
)

// Metrics holds the counters of the background jobs. Label values are constants from this package, never user data.
type Metrics struct {
	runs     *prometheus.CounterVec
	emails   *prometheus.CounterVec
	messages *prometheus.CounterVec
}

// Label values for the email and outbox message metrics.
const (
	kindSyncFailures = "sync_failures"

	outcomeSent = "sent"
	// outcomeRefused means that the receiver rejected this message, for example because the email address is unknown or
	// a logout request got a 4xx response.
	outcomeRefused = "refused"
	outcomeFailed  = "failed" // the receiver is unreachable or requested a retry

	outcomeDelivered = "delivered"
	outcomeGivenUp   = "given_up" // still rejected after two days
	outcomeNotSent   = "not_sent" // there is no recipient, or no way to reach one
)

// NewMetrics creates and registers the package's metrics.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	m := &Metrics{
		runs: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_duty_runs_total",
			Help: "Number of background job runs on the leader, by job name and outcome (ok, failed).",
		}, []string{"duty", "outcome"}),
		emails: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_mails_total",
			Help: "Number of emails submitted to the mail server, by kind and outcome (sent, refused, failed).",
		}, []string{"kind", "outcome"}),
		messages: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_errands_total",
			Help: "Number of attempts to deliver an outbox message, by kind and outcome (delivered, refused, failed, given_up, not_sent).",
		}, []string{"kind", "outcome"}),
	}
	m.initSeries()
	reg.MustRegister(m.runs, m.emails, m.messages)
	return m
}

// initSeries initializes every email and message series to zero. Otherwise, alerts that watch for an increase would
// miss the first event.
func (m *Metrics) initSeries() {
	for _, kind := range append(messageKinds(), kindSyncFailures) {
		for _, outcome := range []string{outcomeSent, outcomeRefused, outcomeFailed} {
			m.emails.WithLabelValues(kind, outcome)
		}
	}
	for _, kind := range messageKinds() {
		for _, outcome := range []string{outcomeDelivered, outcomeRefused, outcomeFailed, outcomeGivenUp, outcomeNotSent} {
			m.messages.WithLabelValues(kind, outcome)
		}
	}
}

func (m *Metrics) recordRun(job string, err error) {
	outcome := "ok"
	if err != nil {
		outcome = outcomeFailed
	}
	m.runs.WithLabelValues(job, outcome).Inc()
}

func (m *Metrics) recordEmail(kind, outcome string) { m.emails.WithLabelValues(kind, outcome).Inc() }

func (m *Metrics) recordMessage(kind, outcome string) {
	m.messages.WithLabelValues(kind, outcome).Inc()
}

func emailOutcome(err error) string {
	switch {
	case err == nil:
		return outcomeSent
	case errors.Is(err, mail.ErrRejected):
		return outcomeRefused
	}
	return outcomeFailed
}

// Gauges is a Prometheus collector for pending outbox messages, expiring client secrets and failing webhooks. Every
// node reads the values from the ledger on each scrape.
type Gauges struct {
	viewer state.Viewer
	now    func() time.Time

	waiting, oldest, secrets, refused *prometheus.Desc
}

// NewGauges returns a new collector. The caller must register it.
func NewGauges(viewer state.Viewer, now func() time.Time) *Gauges {
	return &Gauges{
		viewer: viewer, now: now,
		waiting: prometheus.NewDesc("domicile_errands_waiting",
			"Number of outbox messages waiting for delivery, by kind.", []string{"kind"}, nil),
		oldest: prometheus.NewDesc("domicile_errand_oldest_seconds",
			"Age of the oldest outbox message waiting for delivery, by kind; 0 if there is none.", []string{"kind"}, nil),
		secrets: prometheus.NewDesc("domicile_oidc_client_secret_expires_in_seconds",
			"Seconds until a connection's client secret or client certificate expires. Reported only for enabled connections with a known expiry time.",
			[]string{"connection"}, nil),
		refused: prometheus.NewDesc("domicile_webhook_refused_seconds",
			"Number of seconds for which a webhook has been failing to deliver its oldest pending event, or 0 if deliveries are succeeding.",
			[]string{"webhook"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (g *Gauges) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- g.waiting
	descriptions <- g.oldest
	descriptions <- g.secrets
	descriptions <- g.refused
}

// Collect implements prometheus.Collector. A node without data exports nothing.
func (g *Gauges) Collect(metrics chan<- prometheus.Metric) {
	view, err := g.viewer.View(context.Background(), state.Local())
	if err != nil {
		return
	}
	gauge := func(desc *prometheus.Desc, value float64, label string) {
		metrics <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, label)
	}
	now := toLedgerTime(g.now())
	waiting, oldest := make(map[string]float64), make(map[string]float64)
	for message := range view.Messages() {
		kind := kindName(message)
		waiting[kind]++
		oldest[kind] = max(oldest[kind], toSeconds(now-message.At))
	}
	for _, kind := range messageKinds() {
		gauge(g.waiting, waiting[kind], kind)
		gauge(g.oldest, oldest[kind], kind)
	}
	for connection := range view.AllConnections() {
		if connection.Enabled && connection.SecretExpires != 0 {
			gauge(g.secrets, toSeconds(connection.SecretExpires-now), string(connection.ID))
		}
	}
	for webhook := range view.Webhooks() {
		refused := 0.0
		if webhook.Failing != 0 && (!webhook.Paused || webhook.Gone != 0) {
			refused = toSeconds(now - webhook.Failing)
		}
		gauge(g.refused, refused, string(webhook.ID))
	}
}

func toSeconds(t directory.Time) float64 { return float64(t) / 1e6 }
