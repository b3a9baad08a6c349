package egress

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// startNamedServer returns the origin of a server that responds with its name and the request's URI.
func startNamedServer(t *testing.T, name string) *url.URL {
	origin, err := url.Parse(startServer(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "%q", name+r.RequestURI) }))
	if err != nil {
		t.Fatal(err)
	}
	return origin
}

func TestStandIns_replaceOnlyTheOriginOfListedHosts(t *testing.T) {
	replaced, standIn, other := startNamedServer(t, "replaced"), startNamedServer(t, "stand-in"), startNamedServer(t, "other")
	cfg := loopbackConfig()
	cfg.StandIns = map[string]*url.URL{replaced.Host: standIn}
	c := newTestClient(t, cfg)
	for target, want := range map[string]string{
		"https://" + replaced.Host + "/a%2Fb?c=d": "stand-in/a%2Fb?c=d",
		other.String() + "/a":                     "other/a",
	} {
		var got string
		if err := errors.Join(c.ValidateURL(t.Context(), target), c.GetJSON(t.Context(), target, 0, &got)); err != nil || got != want {
			t.Errorf("%s returned %q, want %q: %v", target, got, want, err)
		}
	}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, replaced.String(), nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := c.HTTPClient().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if req.URL.Host != replaced.Host {
		t.Errorf("the caller's request was changed to %s", req.URL)
	}
}

func TestStandIns_areGuardedLikeAnyDestination(t *testing.T) {
	replaced, standIn := startNamedServer(t, "replaced"), startNamedServer(t, "stand-in")
	target := strings.Replace(replaced.String(), "http:", "https:", 1)
	for name, tc := range map[string]struct {
		cfg  Config
		want error
	}{
		"without HTTP":     {Config{AllowLoopback: true}, ErrRefusedURL},
		"without loopback": {Config{AllowHTTP: true}, ErrRefusedAddress},
	} {
		tc.cfg.StandIns = map[string]*url.URL{replaced.Host: standIn}
		c := newTestClient(t, tc.cfg)
		for _, err := range []error{c.ValidateURL(t.Context(), target), c.GetJSON(t.Context(), target, 0, new(string))} {
			if !errors.Is(err, tc.want) {
				t.Errorf("%s: the error is %v, want %v", name, err, tc.want)
			}
		}
	}
}
