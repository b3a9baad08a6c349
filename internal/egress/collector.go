package egress

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"
)

// Collector is a telemetry collector that the operator chose. OpenTelemetry's exporters keep their own HTTP client, because it
// applies the certificates in OTEL_EXPORTER_OTLP_*. They must pass Proxy to that client, and export under Counting.
type Collector struct {
	url   *url.URL
	proxy func(*url.URL) (*url.URL, error)
}

// NewCollector returns the collector at a URL.
func NewCollector(address string) (Collector, error) {
	u, err := url.Parse(address)
	return Collector{u, httpproxy.FromEnvironment().ProxyFunc()}, err
}

// WithCounting returns a context under which connections are counted for the residency report.
func (c Collector) WithCounting(ctx context.Context) context.Context {
	return WithCounting(ctx, ToTelemetry, c.url.Host)
}

// Proxy is for http.Transport, which calls it before each request. It refuses redirects to other hosts, which the residency
// report would not list as allowed.
func (c Collector) Proxy(req *http.Request) (*url.URL, error) {
	if !strings.EqualFold(req.URL.Hostname(), c.url.Hostname()) {
		return nil, fmt.Errorf("%w: %s redirects to another host, %s", ErrRefusedURL, c.url.Host, req.URL.Host)
	}
	return c.proxy(req.URL)
}

// String names the collector's host, and the proxy that HTTP_PROXY or HTTPS_PROXY selects for it. It leaves out credentials.
func (c Collector) String() string {
	if proxy, err := c.proxy(c.url); err == nil && proxy != nil {
		return c.url.Host + " through " + proxy.Host
	}
	return c.url.Host
}
