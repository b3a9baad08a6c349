package guarantees

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"time"

	"domicile/cluster/backup"
	"domicile/cluster/backup/locationtest"
	"domicile/cmd/domicile/node/config"
	"domicile/cmd/domicile/node/services"
	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/httpapi"
	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/internal/seal"
	"domicile/oidc"
)

// region is a single-node region with its ledger and backup location.
type region struct {
	directory.Region
	ledger   *fsmtest.Ledger
	proposer *preparingLedger // the services' access to the ledger
	services *services.Services
	handler  http.Handler
	location *locationtest.Memory // With a real disk, syncing would take most of the time.
	log      bytes.Buffer
	mirror   mirror
	checked  uint64 // the ledger's seq at the last check
	// hadShortRetention is set once the operator has let events or log entries expire after one day.
	hadShortRetention bool
	// application is the client ID of a public application that receives listedAttributes.
	application string
	api         object // an API that the application and machine clients may call
	// agentApplication is the ID of an application with agent grants.
	agentApplication string
}

func (w *world) newRegion(description directory.Region) *region {
	identity := state.Identity{Region: description.ID, Cluster: "cluster-" + description.ID}
	r := &region{
		Region: description, ledger: fsmtest.New(w.t, identity, levels.Max), location: new(locationtest.Memory),
	}
	r.ledger.Stop(w.clock.Now())
	parts := servicestest.Parts(w.t, r.ledger, w.dns)
	r.proposer = &preparingLedger{Ledger: r.ledger}
	parts.Ledger = r.proposer
	parts.Region, parts.Dev = description, true
	parts.Identity = seal.Identity{Region: identity.Region, Cluster: identity.Cluster, Node: "node"}
	parts.Logger = slog.New(slog.NewJSONHandler(&r.log, nil))
	if w.google != nil {
		parts.Providers = egress.New(egress.Config{
			AllowLoopback: true, AllowHTTP: true, BeforeConnect: egresstest.AllowLoopbackOnly(w.t), StandIns: w.google.standIns(),
		})
		parts.Google = w.newGoogleClient(parts.Providers.HTTPClient().Transport)
	}
	parts.Documents = egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: true, BeforeConnect: egresstest.AllowLoopbackOnly(w.t),
		StandIns: map[string]*url.URL{config.DocumentStandInHost: must(url.Parse(w.documents.URL))},
	})
	parts.Applications = parts.Providers.HTTPClient()
	parts.SignIn = &http.Client{Transport: roundTripper(func(request *http.Request) (*http.Response, error) {
		if _, secret, ok := request.BasicAuth(); ok {
			w.recordClientSecret(secret)
		}
		return parts.Providers.HTTPClient().Transport.RoundTrip(request)
	})}
	parts.Backups = &backup.Store{
		Location: r.location, Identity: parts.Identity, Open: func(file io.Reader) (io.Reader, error) { return file, nil },
	}
	r.services = must(services.New(parts))
	r.services.HTTP.Limiter = nil
	r.services.GoogleSync.Pause = func(context.Context, time.Duration) error { return nil }
	r.handler = must(httpapi.New(r.services.HTTP))
	key := must(oidc.NewSigningKey(parts.Keyring, identity, w.clock.Now(), directory.KeyIDToken, ""))
	r.ledger.MustApply("", &key)
	return r
}

// serve handles a request and then flushes the sync and sign-in logs, which a real node would do in the background.
func (r *region) serve(request *http.Request) *http.Response {
	// This is what httptest.NewRequest returns, without the cost of formatting and parsing the request.
	incoming, address := request.WithContext(request.Context()), *request.URL
	incoming.URL, incoming.Host, incoming.RequestURI = &address, address.Host, address.RequestURI()
	incoming.Proto, incoming.ProtoMajor, incoming.ProtoMinor = "HTTP/1.1", 1, 1
	incoming.Body, incoming.RemoteAddr = cmp.Or[io.ReadCloser](request.Body, http.NoBody), "192.0.2.1:1234"
	if address.Scheme == "https" {
		incoming.TLS = &tls.ConnectionState{Version: tls.VersionTLS12, HandshakeComplete: true, ServerName: address.Host}
	}
	recorder := httptest.NewRecorder()
	r.handler.ServeHTTP(noDeadlineRecorder{recorder}, incoming)
	r.services.Recorder.Flush(request.Context())
	r.services.SignIn.Flush(request.Context())
	return recorder.Result()
}

// noDeadlineRecorder ignores the deadlines that download handlers set. A plain ResponseRecorder does not support
// deadlines.
type noDeadlineRecorder struct{ *httptest.ResponseRecorder }

func (noDeadlineRecorder) SetReadDeadline(time.Time) error { return nil }

func (noDeadlineRecorder) SetWriteDeadline(time.Time) error { return nil }

type roundTripper func(*http.Request) (*http.Response, error)

func (r roundTripper) RoundTrip(request *http.Request) (*http.Response, error) { return r(request) }
