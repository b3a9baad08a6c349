package scim

import (
	"github.com/prometheus/client_golang/prometheus"
)

// Metrics counts SCIM operations and their outcomes. Label values are constants, never request data.
type Metrics struct {
	operations *prometheus.CounterVec
	quirks     *prometheus.CounterVec
	conflicts  prometheus.Counter
	scanned    prometheus.Counter
}

// NewMetrics creates the SCIM metrics and registers them with reg.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	m := &Metrics{
		operations: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_operations_total",
			Help: "Number of SCIM operations, by resource, operation and outcome (ok, noop, refused, failed).",
		}, []string{"resource", "operation", "outcome"}),
		quirks: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "domicile_scim_courtesies_total",
			Help: "Number of tolerated deviations from the SCIM RFCs, by quirk name.",
		}, []string{"name"}),
		conflicts: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_scim_write_conflicts_total",
			Help: "Number of writes that were retried because of a concurrent write.",
		}),
		scanned: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "domicile_scim_scanned_resources_total",
			Help: "Number of resources scanned because a filter or sort could not use an index.",
		}),
	}
	reg.MustRegister(m.operations, m.quirks, m.conflicts, m.scanned)
	return m
}

// recordOperation counts a finished operation and the quirks that it relied on.
func (m *Metrics) recordOperation(kind Kind, operation string, r *Response, err error) {
	if m == nil {
		return
	}
	resource := kind.String()
	if kind == kinds {
		resource = "Any"
	}
	m.operations.WithLabelValues(resource, operation, outcomeLabel(r, err)).Inc()
	for _, u := range r.Quirks {
		m.quirks.WithLabelValues(u.Name()).Inc()
	}
}

func outcomeLabel(r *Response, err error) string {
	switch {
	case err == nil && r.NoOp:
		return "noop"
	case err == nil:
		return "ok"
	case ToError(err).Status < statusInternal:
		return "refused"
	}
	return "failed"
}

func (m *Metrics) recordConflict() {
	if m != nil {
		m.conflicts.Inc()
	}
}

func (m *Metrics) recordScannedRows(rows int) {
	if m != nil && rows > 0 {
		m.scanned.Add(float64(rows))
	}
}

// Values of the operation label in metrics.
const (
	opGet     = "get"
	opList    = "list"
	opCreate  = "create"
	opReplace = "replace"
	opPatch   = "patch"
	opDelete  = "delete"
	opBulk    = "bulk"
)
