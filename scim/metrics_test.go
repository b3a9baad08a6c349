package scim_test

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/scim"
)

// TestMetrics checks the counter values. It also checks that labels contain only constants, never user data.
func TestMetrics(t *testing.T) {
	env := newTestEnv(t)
	registry := prometheus.NewRegistry()
	env.Engine.Metrics = scim.NewMetrics(registry)
	id := env.create(t, scim.Users, userJSON("somebody"))
	env.patch(t, scim.Users, id, `{"op":"Replace","path":"title","value":"x"}`)
	env.patch(t, scim.Users, id, `{"op":"replace","path":"title","value":"x"}`)
	_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("Somebody")), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
	env.list(t, scim.Users, filterQuery(`title eq "x"`))

	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]float64{}
	for _, family := range families {
		for _, m := range family.Metric {
			var labels []string
			for _, l := range m.Label {
				labels = append(labels, l.GetValue())
			}
			got[strings.TrimPrefix(family.GetName(), "domicile_scim_")+" "+strings.Join(labels, " ")] = m.Counter.GetValue()
		}
	}
	for name, want := range map[string]float64{
		"operations_total create ok User":      1,
		"operations_total create refused User": 1,
		"operations_total patch ok User":       1,
		"operations_total patch noop User":     1,
		"operations_total list ok User":        1,
		"courtesies_total operationCase":       1,
		"scanned_resources_total ":             1,
		"write_conflicts_total ":               0,
	} {
		if got[name] != want {
			t.Errorf("%q is %v, want %v", name, got[name], want)
		}
	}
	if len(got) != 8 {
		t.Errorf("got %v, want 8 series", got)
	}
}
