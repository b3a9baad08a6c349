package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// certificateWarningPeriod is how far in advance the node warns that the public certificate will expire.
const certificateWarningPeriod = 14 * 24 * time.Hour

// describeCertificateProblem describes a problem with the public certificate, or returns "" if there is none.
// Descriptions of expiry include a number of days, so they change daily.
//
// An expired certificate does not stop the node, because all nodes would then stop at once. A node can also keep
// working behind a proxy that does not verify the certificate.
func (l *liveSettings) describeCertificateProblem(now time.Time) string {
	pair := l.certificate.Load()
	if pair == nil {
		return ""
	}
	left := pair.Leaf.NotAfter.Sub(now)
	switch {
	case now.Before(pair.Leaf.NotBefore):
		return "the public certificate is not valid before " + pair.Leaf.NotBefore.UTC().Format(time.RFC3339)
	case left <= 0:
		return fmt.Sprintf("the public certificate expired %d days ago, at %s", int(-left.Hours()/24),
			pair.Leaf.NotAfter.UTC().Format(time.RFC3339))
	case left < min(certificateWarningPeriod, pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore)/4):
		return fmt.Sprintf("the public certificate expires in %d days, at %s", int(left.Hours()/24),
			pair.Leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	return ""
}

// watchCertificate reloads the public certificate every minute until ctx is canceled. It logs each new problem with the
// certificate.
func (l *liveSettings) watchCertificate(ctx context.Context, logger *slog.Logger) {
	ticker := time.NewTicker(time.Minute)
	defer ticker.Stop()
	for lastProblem := ""; ; {
		l.reloadCertificate()
		if problem := l.describeCertificateProblem(time.Now()); problem != lastProblem {
			if lastProblem = problem; problem != "" {
				logger.Warn(problem + "; replace the certificate and key files")
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// certificateGauge exports the expiry time of the public certificate. It exports nothing if the public listener serves
// plain HTTP.
type certificateGauge struct{ *liveSettings }

var certificateExpiry = prometheus.NewDesc("domicile_public_certificate_expiry_timestamp_seconds",
	"Expiry time of the public listener's certificate, in seconds since the Unix epoch.", nil, nil)

// Describe implements prometheus.Collector.
func (certificateGauge) Describe(descriptions chan<- *prometheus.Desc) {
	descriptions <- certificateExpiry
}

// Collect implements prometheus.Collector.
func (g certificateGauge) Collect(metrics chan<- prometheus.Metric) {
	g.reloadCertificate()
	if pair := g.certificate.Load(); pair != nil {
		metrics <- prometheus.MustNewConstMetric(certificateExpiry, prometheus.GaugeValue, float64(pair.Leaf.NotAfter.Unix()))
	}
}

// checkCertificate is a health probe that returns the result of describeCertificateProblem as an error.
func (l *liveSettings) checkCertificate() error {
	if problem := l.describeCertificateProblem(time.Now()); problem != "" {
		return errors.New(problem)
	}
	return nil
}
