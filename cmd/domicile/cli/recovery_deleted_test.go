package cli

import (
	"io"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/cmd/domicile/node/services"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/state"
	"domicile/httpapi"
	"domicile/internal/api"
	"domicile/internal/seal"
)

func TestOrgRestore_skipsPreviewThatNobodySees(t *testing.T) {
	t.Parallel()
	var previews atomic.Int32
	s := newShell(t, withBackups(t.TempDir(), func(r io.Reader) (io.Reader, error) { return r, nil }), func(p *services.Parts) {
		p.Try = func(view *state.View, c command.Command) (command.Result, *state.View) {
			if c.Payload.Kind() == command.KindArrive {
				previews.Add(1)
			}
			return fsm.DryRun(view, c)
		}
	})
	s.run("org", "create", "acme")
	s.run("org", "delete", "acme", "--yes")
	s.run("org", "restore", "acme", "--dry-run")
	s.assertError(1, "not found", "org", "get", "acme")
	s.run("org", "restore", "acme", "--yes")
	if s.run("org", "get", "acme"); previews.Load() != 1 {
		t.Errorf("the region previewed the restore %d times, want only for the dry run", previews.Load())
	}
}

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
