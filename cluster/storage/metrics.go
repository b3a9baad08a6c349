package storage

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics holds the Prometheus metrics for a node's disk.
type metrics struct {
	appendSeconds   prometheus.Histogram
	appendBytes     prometheus.Counter
	fileBytes       prometheus.Gauge
	freePageBytes   prometheus.Gauge
	diskFreeBytes   prometheus.Gauge
	diskLimit       prometheus.Gauge
	snapshotBytes   prometheus.Gauge
	snapshotSeconds prometheus.Histogram
	slowCalls       *prometheus.CounterVec
	stalls          prometheus.Counter
	oldestCall      prometheus.Gauge
	previousExit    *prometheus.GaugeVec
}

func newMetrics() *metrics {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "domicile_storage_" + name, Help: help})
	}
	counter := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Name: "domicile_storage_" + name, Help: help}
	}
	m := &metrics{
		appendSeconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "domicile_storage_append_seconds",
			Help:    "Time taken to encrypt entries and append them to the log, including fsync.",
			Buckets: []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10},
		}),
		snapshotSeconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "domicile_storage_snapshot_seconds",
			Help:    "Time taken to write a snapshot, whether created locally or received from the leader.",
			Buckets: []float64{.01, .05, .1, .5, 1, 5, 10, 30, 60, 300},
		}),
		appendBytes: prometheus.NewCounter(counter("append_bytes_total", "Number of encrypted bytes appended to the log.")),
		fileBytes:   gauge("log_file_bytes", "Size of the log file in bytes."),
		freePageBytes: gauge("log_free_page_bytes",
			"Size in bytes of the free pages in the log file. The file is compacted at startup."),
		diskFreeBytes: gauge("disk_free_bytes",
			"Number of bytes available to this process on the disk that holds the data directory."),
		diskLimit:     gauge("disk_limit_bytes", "Minimum free disk space in bytes. Writes are rejected below this limit."),
		snapshotBytes: gauge("snapshot_bytes", "Size in bytes of the newest snapshot before encryption."),
		slowCalls: prometheus.NewCounterVec(counter("slow_calls_total",
			"Number of disk operations that took longer than two seconds."), []string{"op"}),
		stalls: prometheus.NewCounter(counter("stalls_total",
			"Number of disk operations that exceeded the stall timeout and caused the node to stop.")),
		oldestCall: gauge("oldest_call_seconds",
			"How long the oldest disk operation in progress has been running, or 0 if there is none."),
		previousExit: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "domicile_storage_previous_exit",
			Help: "1 if the node's previous process exited because its disk hung (disk_stalled) or a write failed (disk_failed).",
		}, []string{"cause"}),
	}
	for _, cause := range exitCauses {
		m.previousExit.WithLabelValues(string(cause))
	}
	for _, op := range ops {
		m.slowCalls.WithLabelValues(op)
	}
	return m
}

func (m *metrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{
		m.appendSeconds, m.appendBytes, m.fileBytes, m.freePageBytes, m.diskFreeBytes, m.diskLimit,
		m.snapshotBytes, m.snapshotSeconds, m.slowCalls, m.stalls, m.oldestCall, m.previousExit,
	}
}

// logByteCounter counts the bytes appended to the log, and tracks how many of them the newest snapshot covers.
type logByteCounter struct{ appended, covered atomic.Int64 }

func (t *logByteCounter) add(n int64) { t.appended.Add(n) }

// total returns the number of bytes appended so far. Call it when a snapshot starts, and pass the result to markCovered
// when the snapshot is complete.
func (t *logByteCounter) total() int64 { return t.appended.Load() }

func (t *logByteCounter) markCovered(mark int64) { t.covered.Store(mark) }

func (t *logByteCounter) sinceSnapshot() int64 {
	covered := t.covered.Load() // loaded first, so that the result is never negative
	return t.appended.Load() - covered
}
