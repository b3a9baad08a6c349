package jobs

import (
	"errors"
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
	registry.MustRegister(NewGauges(env, env.Now))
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
	if len(values) != 2*len(messageKinds())+2 { // no series for disabled connections or unknown expiry times
		t.Errorf("unexpected series: %v", values)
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
