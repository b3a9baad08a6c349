package egress

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"
)

// Collector is a telemetry collector configured by the operator. The OpenTelemetry exporters use their own HTTP client,
// which supports the certificates set in the OTEL_EXPORTER_OTLP_* variables. To restrict and count that client's
// connections, set Collector.Proxy as the exporter's proxy function, and export with a context from WithConnectionCounting.
type Collector struct {
	url   *url.URL
	proxy func(*url.URL) (*url.URL, error)
}

// NewCollector returns the Collector for a URL.
func NewCollector(address string) (Collector, error) {
	u, err := url.Parse(address)
	return Collector{u, httpproxy.FromEnvironment().ProxyFunc()}, err
}

// WithConnectionCounting returns a context in which connections to the collector are counted for the data residency report.
func (c Collector) WithConnectionCounting(ctx context.Context) context.Context {
	return WithConnectionCounting(ctx, ToTelemetry, c.url.Host)
}

// Proxy is meant to be used as http.Transport.Proxy, which runs before each request. It rejects redirects to other
// hosts, because the data residency report lists only the collector as an allowed destination.
func (c Collector) Proxy(req *http.Request) (*url.URL, error) {
	if !strings.EqualFold(req.URL.Hostname(), c.url.Hostname()) {
		return nil, fmt.Errorf("%w: %s redirects to a different host (%s)", ErrRefusedURL, c.url.Host, req.URL.Host)
	}
	return c.proxy(req.URL)
}

// String returns the collector's host. If HTTP_PROXY or HTTPS_PROXY selects a proxy for that host, the result also
// includes the proxy. Credentials are omitted.
func (c Collector) String() string {
	if proxy, err := c.proxy(c.url); err == nil && proxy != nil {
		return c.url.Host + " through " + proxy.Host
	}
	return c.url.Host
}
