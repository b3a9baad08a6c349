package dev

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"domicile/test/region"
)

func TestConnectSAMLProvider_keepsConnectionThatWasSwitchedToAnotherProvider(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			t.Errorf("unexpected request: %s %s", r.Method, r.URL)
		}
		fmt.Fprint(w, `{"connections":[{"id":"switched","issuer":"https://idp.example"}]}`)
	}))
	defer server.Close()
	admin := client{api: region.API{Client: server.Client(), Base: server.URL}}
	id, err := new(installation).connectSAMLProvider(t.Context(), admin, "/connections")
	if id != "switched" || err != nil {
		t.Errorf("got the connection %q, %v", id, err)
	}
}
