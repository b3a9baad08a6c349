package egress

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"
)

const (
	endpointTimeout = 5 * time.Second
	endpointMaxBody = 64 << 10
)

// NewEndpointClient returns a client that can reach only the scheme, host and port of the given URL. The client reads
// only small responses. Use it for the hosting platform's internal services, which a Client would refuse to connect to.
// The URL must come from the operator, never from a customer.
func NewEndpointClient(kind Kind, endpoint *url.URL) *http.Client {
	return &http.Client{
		Timeout:       endpointTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: singleOriginTransport{endpoint.Scheme, endpoint.Host, &http.Transport{
			DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
				return Dial(ctx, kind, network, address)
			},
			TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
			MaxResponseHeaderBytes: maxHeaderBytes,
			DisableKeepAlives:      true,
			DisableCompression:     true,
		}},
	}
}

// singleOriginTransport is a transport that allows requests to only one origin.
type singleOriginTransport struct {
	scheme, host string
	next         http.RoundTripper
}

func (p singleOriginTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme != p.scheme || req.URL.Host != p.host {
		if req.Body != nil {
			_ = req.Body.Close()
		}
		return nil, &Error{
			Reason: ErrRefusedURL, Cause: fmt.Errorf("%s://%s is not %s://%s", req.URL.Scheme, req.URL.Host, p.scheme, p.host),
		}
	}
	resp, err := p.next.RoundTrip(req)
	if err != nil {
		return nil, wrapError(err)
	}
	resp.Body = &sizeLimitedBody{body: resp.Body, left: endpointMaxBody, release: func() {}}
	return resp, nil
}
