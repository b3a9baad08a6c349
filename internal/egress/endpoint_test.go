package egress

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

func TestNewEndpointClient_reachesOnlyItsEndpoint(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("another server was called")
	}))
	defer other.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/large" {
			_, _ = w.Write(make([]byte, endpointMaxBody+1))
			return
		}
		http.Redirect(w, r, other.URL, http.StatusFound)
	}))
	defer server.Close()
	endpoint, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	get := func(client *http.Client, address string) (int, error) {
		resp, err := client.Get(address)
		if err != nil {
			return 0, err
		}
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
		return resp.StatusCode, err
	}
	client := NewEndpointClient(ToCredentials, endpoint)
	if status, err := get(client, server.URL); status != http.StatusFound || err != nil {
		t.Errorf("a redirect: %d, %v", status, err)
	}
	for address, want := range map[string]error{
		other.URL: ErrRefusedURL, "https://" + endpoint.Host: ErrRefusedURL, server.URL + "/large": ErrTooLarge,
	} {
		if _, err := get(client, address); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", address, err, want)
		}
	}
	if _, err := get(New(Config{AllowHTTP: true}).HTTPClient(), server.URL); !errors.Is(err, ErrRefusedAddress) {
		t.Errorf("the guarded client reaches the endpoint: %v", err)
	}
}
