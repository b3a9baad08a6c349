package jobs

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// secretWarningPeriod is how long before its expiry a client secret needs attention. It covers the thresholds of the
// alerts and the dashboard.
const secretWarningPeriod = 60 * 24 * time.Hour

// Gauges is a Prometheus collector for pending outbox messages, expiring client secrets, and failing webhooks and
// Google Workspace syncs. Every node reads the values from the ledger on each scrape.
type Gauges struct {
	viewer      state.Viewer
	now         func() time.Time
	omitHealthy bool

	waiting, oldest, secrets, refused, google *gaugeFamily
}

// NewGauges returns a new collector. The caller must register it. If omitHealthy is true, only the secrets and webhooks
// that need attention have a series.
func NewGauges(viewer state.Viewer, now func() time.Time, omitHealthy bool) *Gauges {
	return &Gauges{
		viewer: viewer, now: now, omitHealthy: omitHealthy,
		waiting: newGaugeFamily("domicile_errands_waiting", "kind",
			"Number of outbox messages waiting for delivery, by kind."),
		oldest: newGaugeFamily("domicile_errand_oldest_seconds", "kind",
			"Age of the oldest outbox message waiting for delivery, by kind; 0 if there is none."),
		secrets: newGaugeFamily("domicile_oidc_client_secret_expires_in_seconds", "connection",
			"Seconds until a connection's client secret or client certificate expires. Reported only for enabled connections with a known expiry time."),
		refused: newGaugeFamily("domicile_webhook_refused_seconds", "webhook",
			"Number of seconds for which a webhook has been failing to deliver its oldest pending event, or 0 if deliveries are succeeding."),
		google: newGaugeFamily("domicile_google_sync_problems", "problem",
			"Number of organizations whose sync with Google Workspace has a problem, by problem."),
	}
}

// Describe implements prometheus.Collector.
func (g *Gauges) Describe(descriptions chan<- *prometheus.Desc) {
	for _, family := range []*gaugeFamily{g.waiting, g.oldest, g.secrets, g.refused, g.google} {
		descriptions <- family.desc
	}
}

// Collect implements prometheus.Collector. A node without data exports nothing.
func (g *Gauges) Collect(metrics chan<- prometheus.Metric) {
	view, err := g.viewer.View(context.Background(), state.Local())
	if err != nil {
		return
	}
	gauge := func(family *gaugeFamily, value float64, label string) {
		metrics <- &series{family: family, label: label, value: value}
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
		left := toSeconds(connection.SecretExpires - now)
		if connection.Enabled && connection.SecretExpires != 0 && (!g.omitHealthy || left < secretWarningPeriod.Seconds()) {
			gauge(g.secrets, left, string(connection.ID))
		}
	}
	for webhook := range view.Webhooks() {
		if webhook.Failing != 0 && (!webhook.Paused || webhook.Gone != 0) {
			gauge(g.refused, toSeconds(now-webhook.Failing), string(webhook.ID))
		} else if !g.omitHealthy {
			gauge(g.refused, 0, string(webhook.ID))
		}
	}
	var problems [directory.NumGoogleProblems]float64
	for o := range view.SelectOrganizations("", func(s state.Summary) bool { return s.GoogleSync != nil }) {
		for _, problem := range view.GoogleProblems(o, now).List() {
			problems[problem]++
		}
	}
	for problem := range directory.NumGoogleProblems {
		gauge(g.google, problems[problem], problem.String())
	}
}

func toSeconds(t directory.Time) float64 { return float64(t) / 1e6 }

// gaugeFamily describes a gauge with one label.
type gaugeFamily struct {
	desc      *prometheus.Desc
	labelName string
}

func newGaugeFamily(name, labelName, help string) *gaugeFamily {
	return &gaugeFamily{prometheus.NewDesc(name, help, []string{labelName}, nil), labelName}
}

// series is one value of a gaugeFamily. A scrape can have tens of thousands, so a series takes one allocation, where
// prometheus.NewConstMetric takes about ten.
type series struct {
	family *gaugeFamily
	label  string
	value  float64

	// These fields hold what Write's result points to.
	pair  dto.LabelPair
	pairs [1]*dto.LabelPair
	gauge dto.Gauge
}

// Desc implements prometheus.Metric.
func (s *series) Desc() *prometheus.Desc { return s.family.desc }

// Write implements prometheus.Metric.
func (s *series) Write(out *dto.Metric) error {
	s.pair.Name, s.pair.Value, s.pairs[0], s.gauge.Value = &s.family.labelName, &s.label, &s.pair, &s.value
	out.Label, out.Gauge = s.pairs[:], &s.gauge
	return nil
}
