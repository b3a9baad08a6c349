package telemetry

import (
	"fmt"
	"time"

	armon "github.com/armon/go-metrics"
	hashicorp "github.com/hashicorp/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
)

// RaftSink exports a fixed set of metrics from the Raft libraries, without labels. There are two metrics libraries:
// hashicorp/raft uses hashicorp/go-metrics, and raft-boltdb uses armon/go-metrics. Both support only a global sink, so
// all nodes in one process share the same RaftSink.
type RaftSink struct {
	gauges   map[string]gauge
	counters map[string]prometheus.Counter
	samples  map[string]sample
}

type gauge struct {
	prometheus.Gauge
	unit float64
}

type sample struct {
	prometheus.Histogram
	unit float64
}

// raftMetric maps a Raft library's metric to a Prometheus metric. The library's values are multiplied by the unit field
// to convert them to the Prometheus base unit.
type raftMetric struct {
	library string
	name    string
	help    string
	unit    float64
	buckets []float64
}

// milli converts milliseconds to seconds. The libraries report durations in milliseconds.
const milli = 1e-3

func raftGauges() []raftMetric {
	return []raftMetric{
		{"raft.peers", "domicile_raft_peers", "Number of servers in the Raft configuration.", 1, nil},
		{
			"raft.leader.oldestLogAge", "domicile_raft_oldest_log_age_seconds",
			"Age of the oldest entry in the leader's log.", milli, nil,
		},
		{
			"raft.fsm.lastRestoreDuration", "domicile_raft_fsm_last_restore_seconds",
			"Duration of the last FSM restore.", milli, nil,
		},
		{
			"raft.boltdb.freelistBytes", "domicile_raft_boltdb_freelist_bytes",
			"Size of the log store's free list, in bytes.", 1, nil,
		},
		{
			"raft.boltdb.freePageBytes", "domicile_raft_boltdb_free_page_bytes",
			"Total size of the log store's free pages, in bytes.", 1, nil,
		},
	}
}

func raftCounters() []raftMetric {
	return []raftMetric{
		{"raft.apply", "domicile_raft_applies_total", "Number of entries that this node proposed as leader.", 1, nil},
		{"raft.state.candidate", "domicile_raft_candidacies_total", "Number of elections that this node started.", 1, nil},
		{"raft.state.leader", "domicile_raft_leaderships_total", "Number of times that this node became the leader.", 1, nil},
	}
}

func raftSamples() []raftMetric {
	fast := []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5}
	slow := []float64{.01, .05, .1, .5, 1, 5, 10, 30, 60, 300}
	ratio := []float64{.1, .2, .3, .4, .5, .6, .7, .8, .9, 1}
	size := []float64{1, 2, 4, 8, 16, 32, 64, 128, 256}
	rate := []float64{10, 100, 1000, 10_000, 100_000, 1_000_000}
	return []raftMetric{
		{"raft.commitTime", "domicile_raft_commit_seconds", "Time taken by the leader to commit an entry.", milli, fast},
		{
			"raft.leader.lastContact", "domicile_raft_leader_last_contact_seconds",
			"Time since the leader last heard from a follower.", milli, fast,
		},
		{
			"raft.leader.dispatchLog", "domicile_raft_leader_dispatch_seconds",
			"Time taken by the leader to store entries.", milli, fast,
		},
		{
			"raft.fsm.applyBatch", "domicile_raft_fsm_apply_seconds", "Time taken by the FSM to apply a batch of entries.",
			milli, fast,
		},
		{
			"raft.fsm.applyBatchNum", "domicile_raft_fsm_apply_entries",
			"Number of entries in each batch that the FSM applies.", 1, size,
		},
		{
			"raft.rpc.installSnapshot", "domicile_raft_install_snapshot_seconds",
			"Time taken to install a snapshot from the leader.", milli, slow,
		},
		{
			"raft.rpc.appendEntries.storeLogs", "domicile_raft_follower_store_seconds",
			"Time taken by a follower to store entries.", milli, fast,
		},
		{
			"raft.replication.appendEntries.rpc", "domicile_raft_replication_seconds",
			"Round-trip time for replicating entries to a follower.", milli, fast,
		},
		{
			"raft.thread.main.saturation", "domicile_raft_main_saturation_ratio",
			"Fraction of time that Raft's main goroutine is busy.", 1, ratio,
		},
		{
			"raft.thread.fsm.saturation", "domicile_raft_fsm_saturation_ratio",
			"Fraction of time that Raft's FSM goroutine is busy.", 1, ratio,
		},
		{
			"raft.boltdb.storeLogs", "domicile_raft_boltdb_store_seconds",
			"Time taken to write entries to the log store, including fsync.", milli, fast,
		},
		{
			"raft.boltdb.logsPerBatch", "domicile_raft_boltdb_batch_entries",
			"Number of entries in each write to the log store.", 1, size,
		},
		{
			"raft.boltdb.writeCapacity", "domicile_raft_boltdb_write_capacity",
			"Estimated write capacity of the log store, in entries per second.", 1, rate,
		},
	}
}

// NewRaftSink registers the Raft metrics. They are not updated until Install is called.
func NewRaftSink(reg prometheus.Registerer) *RaftSink {
	s := &RaftSink{
		gauges:   map[string]gauge{},
		counters: map[string]prometheus.Counter{},
		samples:  map[string]sample{},
	}
	for _, m := range raftGauges() {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: m.name, Help: m.help})
		s.gauges[m.library] = gauge{g, m.unit}
		reg.MustRegister(g)
	}
	for _, m := range raftCounters() {
		c := prometheus.NewCounter(prometheus.CounterOpts{Name: m.name, Help: m.help})
		s.counters[m.library] = c
		reg.MustRegister(c)
	}
	for _, m := range raftSamples() {
		h := prometheus.NewHistogram(prometheus.HistogramOpts{Name: m.name, Help: m.help, Buckets: m.buckets})
		s.samples[m.library] = sample{h, m.unit}
		reg.MustRegister(h)
	}
	return s
}

// Install makes s the global sink for both metrics libraries. Only the cmd package may call it, and it must do so once,
// before any node starts.
func (s *RaftSink) Install() error {
	// Avoid DefaultConfig, which adds the host name to keys and starts a goroutine for runtime metrics. Timers are in
	// milliseconds.
	if _, err := hashicorp.NewGlobal(&hashicorp.Config{TimerGranularity: time.Millisecond, FilterDefault: true},
		hashicorpSink{s}); err != nil {
		return fmt.Errorf("cannot install Raft metrics: %w", err)
	}
	if _, err := armon.NewGlobal(&armon.Config{TimerGranularity: time.Millisecond, FilterDefault: true},
		armonSink{s}); err != nil {
		return fmt.Errorf("cannot install log store metrics: %w", err)
	}
	return nil
}

func (s *RaftSink) setGauge(key []string, value float32) {
	var buf [96]byte
	if g, ok := s.gauges[string(appendKey(buf[:0], key))]; ok {
		g.Set(float64(value) * g.unit)
	}
}

func (s *RaftSink) addCounter(key []string, value float32) {
	var buf [96]byte
	if c, ok := s.counters[string(appendKey(buf[:0], key))]; ok && value > 0 {
		c.Add(float64(value))
	}
}

func (s *RaftSink) addSample(key []string, value float32) {
	var buf [96]byte
	if h, ok := s.samples[string(appendKey(buf[:0], key))]; ok {
		h.Observe(float64(value) * h.unit)
	}
}

// appendKey appends the parts of key to buf, separated by dots. Using the result in a map lookup does not allocate.
func appendKey(buf []byte, key []string) []byte {
	for i, part := range key {
		if i > 0 {
			buf = append(buf, '.')
		}
		buf = append(buf, part...)
	}
	return buf
}

// hashicorpSink adapts RaftSink to hashicorp/go-metrics.
type hashicorpSink struct{ s *RaftSink }

func (s hashicorpSink) SetGauge(key []string, v float32)    { s.s.setGauge(key, v) }
func (s hashicorpSink) IncrCounter(key []string, v float32) { s.s.addCounter(key, v) }
func (s hashicorpSink) AddSample(key []string, v float32)   { s.s.addSample(key, v) }
func (hashicorpSink) EmitKey([]string, float32)             {}

func (s hashicorpSink) SetGaugeWithLabels(key []string, v float32, _ []hashicorp.Label) {
	s.s.setGauge(key, v)
}

func (s hashicorpSink) IncrCounterWithLabels(key []string, v float32, _ []hashicorp.Label) {
	s.s.addCounter(key, v)
}

func (s hashicorpSink) AddSampleWithLabels(key []string, v float32, _ []hashicorp.Label) {
	s.s.addSample(key, v)
}

// armonSink adapts RaftSink to armon/go-metrics.
type armonSink struct{ s *RaftSink }

func (s armonSink) SetGauge(key []string, v float32)    { s.s.setGauge(key, v) }
func (s armonSink) IncrCounter(key []string, v float32) { s.s.addCounter(key, v) }
func (s armonSink) AddSample(key []string, v float32)   { s.s.addSample(key, v) }
func (armonSink) EmitKey([]string, float32)             {}

func (s armonSink) SetGaugeWithLabels(key []string, v float32, _ []armon.Label) {
	s.s.setGauge(key, v)
}

func (s armonSink) IncrCounterWithLabels(key []string, v float32, _ []armon.Label) {
	s.s.addCounter(key, v)
}

func (s armonSink) AddSampleWithLabels(key []string, v float32, _ []armon.Label) {
	s.s.addSample(key, v)
}
