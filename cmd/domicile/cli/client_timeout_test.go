package cli

import (
	"net/http/httptest"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/cmd/domicile/node/services"
	"domicile/httpapi"
	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestSlowOperation_outlivesTimeoutsOfClientAndServer(t *testing.T) {
	t.Parallel()
	var parts services.Parts
	var acme api.Organization
	newShell(t, func(p *services.Parts) { parts = *p }).runJSON(&acme, "org", "create", "acme")
	parts.Registry = prometheus.NewRegistry()
	all, err := services.New(parts)
	if err != nil {
		t.Fatal(err)
	}
	handler, err := httpapi.New(all.HTTP)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(handler)
	server.Config.WriteTimeout = time.Nanosecond
	server.Start()
	defer server.Close()
	c := newClient(server.URL, seal.NewSecret(testToken))
	if _, err := callForOrganization(t.Context(), c, api.Do.GetOrganization, acme.ID, nil); err == nil {
		t.Error("an ordinary operation outlived the server's timeout")
	}
	c.http.Timeout = time.Nanosecond
	if _, err := callForOrganization(t.Context(), c, api.Do.DeleteOrganization, acme.ID, nil); err != nil {
		t.Error(err)
	}
}
