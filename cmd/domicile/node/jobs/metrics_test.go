package jobs

import (
	"errors"
	"maps"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestGauges(t *testing.T) {
	env := newTestEnv(t)
	env.createApplications("shop")
	env.queueLogouts("shop", 2)
	env.createConnection("acme", "soon", toLedgerTime(env.Now().Add(time.Hour)))
	env.createConnection("acme", "past", toLedgerTime(env.Now().Add(-time.Hour)))
	env.MustApply("acme", &command.PutConnection{ID: "off", Issuer: "https://idp.example", ClientID: "off",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		SecretExpires:      toLedgerTime(env.Now())})
	env.Advance(90 * time.Second)
	env.createConnection("acme", "unknown", 0)
	env.setBreakGlassEmails("acme", "", "ana@acme.example")
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(NewGauges(env, env.Now, false))
	values := gatherGauges(t, registry)
	for series, want := range map[string]float64{
		"domicile_errands_waiting break_glass_list":           1,
		"domicile_errands_waiting domain_lost":                0,
		"domicile_errands_waiting logout":                     2,
		"domicile_errand_oldest_seconds break_glass_list":     0,
		"domicile_errand_oldest_seconds logout":               90,
		"domicile_oidc_client_secret_expires_in_seconds past": -3690,
		"domicile_oidc_client_secret_expires_in_seconds soon": 3510,
	} {
		if got, ok := values[series]; !ok || got != want {
			t.Errorf("%s is %v (%t), want %v", series, got, ok, want)
		}
	}
	if len(values) != 2*len(messageKinds())+2+int(directory.NumGoogleProblems) { // no series for disabled connections or unknown expiry times
		t.Errorf("unexpected series: %v", values)
	}
}

func TestGauges_canOmitHealthySeries(t *testing.T) {
	const (
		day              = 24 * time.Hour
		secrets, refused = "domicile_oidc_client_secret_expires_in_seconds ", "domicile_webhook_refused_seconds "
	)
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	for id, left := range map[directory.ConnectionID]time.Duration{"past": -day, "soon": 59 * day, "later": 61 * day} {
		env.createConnection("acme", id, toLedgerTime(env.Now().Add(left)))
	}
	for _, id := range []directory.WebhookID{"healthy", "failing", "gone"} {
		env.MustApply("acme", &command.PutWebhook{
			ID: id, Secret: []byte("x"), WebhookFields: directory.WebhookFields{Name: "x", URL: "http://127.0.0.1/"},
		})
	}
	for id, status := range map[directory.WebhookID]int{"failing": http.StatusBadGateway, "gone": http.StatusGone} {
		w, _ := env.FSM.View().Webhook("acme", id)
		env.MustApply("acme", &command.AckWebhook{
			ID: id, Before: w.Cursor, Cursor: w.Cursor, Failing: toLedgerTime(env.Now().Add(-time.Minute)),
			Attempts: []directory.Delivery{{Status: status}},
		})
	}
	gather := func(omitHealthy bool) map[string]float64 {
		registry := prometheus.NewPedanticRegistry()
		registry.MustRegister(NewGauges(env, env.Now, omitHealthy))
		return gatherGauges(t, registry)
	}
	want := gather(false)
	for series, value := range map[string]float64{
		secrets + "past": -day.Seconds(), secrets + "soon": 59 * day.Seconds(), secrets + "later": 61 * day.Seconds(),
		refused + "healthy": 0, refused + "failing": 60, refused + "gone": 60,
	} {
		if got, ok := want[series]; !ok || got != value {
			t.Errorf("by default, %s is %v (%t), want %v", series, got, ok, value)
		}
	}
	delete(want, secrets+"later")
	delete(want, refused+"healthy")
	if got := gather(true); !maps.Equal(got, want) {
		t.Errorf("the series are %v, want %v", got, want)
	}
}

func TestGauges_keepSeriesThatAlertsAndDashboardSelect(t *testing.T) {
	threshold := regexp.MustCompile(`(?s)domicile_oidc_client_secret_expires_in_seconds.*?< (\d+) \* 86400`)
	for _, file := range []string{"prometheus/rules.yaml", "grafana/domicile.json"} {
		content, err := os.ReadFile("../../../../deploy/" + file)
		match := threshold.FindSubmatch(content)
		if err != nil || match == nil {
			t.Fatalf("%s has no threshold for client secrets: %v", file, err)
		}
		if days, _ := strconv.Atoi(string(match[1])); time.Duration(days)*24*time.Hour > secretWarningPeriod {
			t.Errorf("%s selects secrets that expire within %d days, which may be omitted", file, days)
		}
	}
}

// gatherGauges returns the gauge values in a registry, keyed by metric name and label value. Each gauge has a single
// label.
func gatherGauges(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := make(map[string]float64)
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			values[family.GetName()+" "+metric.GetLabel()[0].GetValue()] = metric.GetGauge().GetValue()
		}
	}
	return values
}

func TestEmailOutcome_countsUnknownErrorAsFailed(t *testing.T) {
	if emailOutcome(errors.New("x")) != outcomeFailed {
		t.Error("an unknown error is not counted as failed")
	}
}
