package telemetry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Check is a named health check. Its error message is visible to anyone who can reach the private listener.
type Check struct {
	Name  string
	Probe func() error // must not block; returns nil if healthy
}

// OpsConfig configures the private listener. The listener has no authentication, so bind it to loopback or to a network
// that only operators and their tools can reach.
type OpsConfig struct {
	Addr     string // listen address, such as "127.0.0.1:9464"; tests use port 0
	Registry *prometheus.Registry
	Live     []Check        // checks for /healthz; if one fails, the node should be restarted
	Ready    []Check        // checks for /readyz; if one fails, the node should not receive requests
	Warnings []Check        // checks that /readyz reports, but that do not affect readiness
	Status   func() any     // returns the JSON body for /status; if nil, the endpoint responds with 404
	Digest   func() any     // like Status, but for /digest; may be slow
	Level    *slog.LevelVar // log level that /debug/loglevel controls; if nil, the endpoint responds with 404
}

// OpsServer serves /metrics, /healthz, /readyz, /status, /digest, /debug/pprof and
// /debug/loglevel.
type OpsServer struct {
	cfg      OpsConfig
	listener net.Listener
	server   *http.Server
}

// NewOpsServer opens the listener right away, so that a port conflict is reported before the node starts serving. Call Serve
// to handle requests.
func NewOpsServer(cfg OpsConfig) (*OpsServer, error) {
	listener, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("cannot open private listener: %w", err)
	}
	o := &OpsServer{cfg: cfg, listener: listener}
	o.server = &http.Server{
		Handler:           o.newHandler(),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      2 * time.Minute, // CPU profiles and traces are slow
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
	}
	return o, nil
}

// Serve handles requests until ctx is done, and then waits up to 2 seconds for active requests to finish. It returns
// nil after a clean shutdown.
func (o *OpsServer) Serve(ctx context.Context) error {
	stopped := make(chan struct{})
	release := context.AfterFunc(ctx, func() {
		defer close(stopped)
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
		defer cancel()
		if o.server.Shutdown(grace) != nil {
			_ = o.server.Close() // abort any profile that is still running
		}
	})
	err := o.server.Serve(o.listener)
	if !release() {
		<-stopped
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("cannot serve on the private listener: %w", err)
}

func (o *OpsServer) newHandler() http.Handler {
	mux := http.NewServeMux()
	if o.cfg.Registry != nil {
		mux.Handle("GET /metrics", newScrapeHandler(o.cfg.Registry))
	}
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { writeChecks(w, o.cfg.Live, nil) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) { writeChecks(w, o.cfg.Ready, o.cfg.Warnings) })
	for path, report := range map[string]func() any{"/status": o.cfg.Status, "/digest": o.cfg.Digest} {
		if report != nil {
			mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) { writeReport(w, report()) })
		}
	}
	if o.cfg.Level != nil {
		mux.HandleFunc("GET /debug/loglevel", o.handleGetLogLevel)
		mux.HandleFunc("PUT /debug/loglevel", o.handleSetLogLevel)
	}
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/cmdline", pprof.Cmdline)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return mux
}

// writeChecks writes one line per check and responds with 503 if any check failed. Warning checks appear in the output
// only when they fail.
func writeChecks(w http.ResponseWriter, checks, warnings []Check) {
	status := http.StatusOK
	var lines strings.Builder
	for _, c := range checks {
		err := c.Probe()
		if err == nil {
			fmt.Fprintf(&lines, "[+]%s ok\n", c.Name)
			continue
		}
		status = http.StatusServiceUnavailable
		fmt.Fprintf(&lines, "[-]%s %s\n", c.Name, strings.ReplaceAll(err.Error(), "\n", " "))
	}
	if len(checks) == 0 {
		lines.WriteString("[+]process ok\n")
	}
	for _, c := range warnings {
		if err := c.Probe(); err != nil {
			fmt.Fprintf(&lines, "[!]%s %s\n", c.Name, strings.ReplaceAll(err.Error(), "\n", " "))
		}
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, lines.String())
}

func writeReport(w http.ResponseWriter, report any) {
	body, err := json.MarshalIndent(report, "", "  ")
	if err != nil {
		http.Error(w, "cannot encode the report as JSON", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(append(body, '\n'))
}

func (o *OpsServer) handleGetLogLevel(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = fmt.Fprintln(w, strings.ToLower(o.cfg.Level.Level().String()))
}

// handleSetLogLevel sets the log level from the request body, which must be debug, info, warn or error.
func (o *OpsServer) handleSetLogLevel(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 64))
	if err != nil {
		http.Error(w, "log level must be debug, info, warn or error", http.StatusBadRequest)
		return
	}
	var level slog.Level
	if err := level.UnmarshalText([]byte(strings.TrimSpace(string(body)))); err != nil {
		http.Error(w, "log level must be debug, info, warn or error", http.StatusBadRequest)
		return
	}
	o.cfg.Level.Set(level)
	o.handleGetLogLevel(w, r)
}
