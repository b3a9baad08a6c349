// Package alerts tests every paging alert of deploy/prometheus/rules.yaml against real faults. It causes each fault on
// node processes, scrapes their metrics, and lets promtool evaluate the shipped rules on those scrapes.
//
// The tests never invent a sample, but they stretch time: a scrape is repeated for as many minutes as the alert needs.
// Only the start time of a process is adjusted, because promtool's clock begins at 0. The series "up" and the labels of
// the scrape job are added as Prometheus would add them.
//
// The tests need promtool, strace, and user namespaces, in which each node gets a small file system of its own.
package alerts
