package cluster_test

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/cluster"
)

// metricValue returns the value of one of a node's counters or gauges.
func metricValue(t *testing.T, node *cluster.Node, name string) float64 {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	for _, collector := range node.Metrics() {
		if err := registry.Register(collector); err != nil {
			t.Fatalf("register: %v", err)
		}
	}
	families, err := registry.Gather()
	if err != nil {
		t.Fatalf("gather: %v", err)
	}
	for _, family := range families {
		if family.GetName() == name {
			metric := family.GetMetric()[0]
			return metric.GetCounter().GetValue() + metric.GetGauge().GetValue()
		}
	}
	t.Fatalf("metric %s not found", name)
	return 0
}
