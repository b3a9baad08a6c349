package backup

import "github.com/prometheus/client_golang/prometheus"

var (
	verifiedDesc = prometheus.NewDesc("domicile_backup_proven_timestamp_seconds",
		"Creation time of the newest scheduled backup that this node verified while it was the leader, or 0 if there is none.", nil, nil)
	blockedDesc = prometheus.NewDesc("domicile_backup_blocked",
		"Whether this node is the leader and has paused backup creation and deletion. The reason label is \"unchecked\" if the backup location cannot be checked, or \"earlier_backups\" if the location contains backups of an earlier region.", []string{"reason"}, nil)
)

// Describe implements prometheus.Collector.
func (s *Scheduler) Describe(descs chan<- *prometheus.Desc) {
	descs <- verifiedDesc
	descs <- blockedDesc
}

// Collect implements prometheus.Collector.
func (s *Scheduler) Collect(metrics chan<- prometheus.Metric) {
	metrics <- prometheus.MustNewConstMetric(verifiedDesc, prometheus.GaugeValue, float64(s.lastVerifiedSeconds()))
	blocked := s.BlockReason()
	for _, reason := range []BlockReason{ReasonUnchecked, ReasonEarlierBackups} {
		value := 0.0
		if reason == blocked {
			value = 1
		}
		metrics <- prometheus.MustNewConstMetric(blockedDesc, prometheus.GaugeValue, value, string(reason))
	}
}
