package jobs

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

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
