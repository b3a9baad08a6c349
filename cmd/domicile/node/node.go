package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/admin/jobs"
	"domicile/cluster"
	"domicile/cmd/domicile/node/config"
	"domicile/cmd/domicile/node/services"
	"domicile/httpapi"
	"domicile/internal/release"
	"domicile/internal/telemetry"
)

// node holds everything that is built from a configuration. It is assembled, then opened, then run.
type node struct {
	*observability
	services  *services.Services
	handler   http.Handler
	cfg       config.Config
	latest    config.Config // the last valid configuration that was read
	active    settings      // what is in force
	keys      keys
	cluster   *cluster.Node
	scheduler *jobs.Scheduler
	backups   *backups

	countsSince time.Time // whom it calls

	public net.Listener
	ops    *telemetry.Ops
}

// assemble builds the node without opening network or disk, so it finds every error in a configuration. The caller closes the node.
func assemble(ctx context.Context, cfg config.Config, export telemetry.Settings) (_ *node, err error) {
	n := &node{cfg: cfg, latest: cfg, active: newSettings(cfg)}
	if n.keys, err = loadKeys(ctx, cfg); err != nil {
		return nil, err
	}
	if n.observability, err = newObservability(ctx, cfg, export, n.keys.credentials.Identity()); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.close())
		}
	}()
	if n.backups, err = newBackups(cfg, n.keys, n.logger); err != nil {
		return nil, err
	}
	clusterCfg := clusterConfig(cfg, n.keys)
	clusterCfg.BootstrapCheck = n.backups.bootstrap
	clusterCfg.Logger, clusterCfg.Tracer, clusterCfg.Describe = n.logger, n.tracing.Tracer("cluster"), n.residencyReport
	clusterCfg.Exit = func(code int) { _ = n.output.Close(); os.Exit(code) }
	if n.cluster, err = cluster.New(clusterCfg); err != nil {
		return nil, err
	}
	if n.services, n.handler, err = newServices(cfg, n.keys, n.observability, n.cluster, n.backups.store); err != nil {
		return nil, err
	}
	if n.scheduler, err = newScheduler(cfg, n.keys, n.observability, n.cluster, n.services, n.backups); err != nil {
		return nil, err
	}
	n.registry.MustRegister(certificateGauge{n.keys.live}, newMemoryGauge())
	return n, nil
}

// Serve runs the node of a configuration file until ctx ends, then stops it in order. At SIGHUP it reads the file again.
func Serve(ctx context.Context, file string) (err error) {
	hangUps := make(chan os.Signal, 1)
	signal.Notify(hangUps, syscall.SIGHUP)
	defer signal.Stop(hangUps)
	cfg, err := config.Load(file)
	if err != nil {
		return err
	}
	n, err := assemble(ctx, cfg, exportSettings(cfg))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.close()) }()
	setGCPercent(startupGCPercent)
	if err := telemetry.NewRaftSink(n.registry).Install(); err != nil {
		return err
	}
	if err := n.open(ctx); err != nil {
		return err
	}
	reloadCtx, stop := context.WithCancel(ctx)
	defer stop()
	go n.reloadOnSignal(reloadCtx, hangUps, file)
	return n.run(ctx)
}

// open opens the disk and the listeners.
func (n *node) open(ctx context.Context) error {
	n.logger.Info("starting", "version", release.Version(), "commit", release.Commit())
	if err := checkCanJoin(n.cfg); err != nil {
		return err
	}
	for _, warning := range slices.Concat(checkAllowLists(n.cfg), checkServiceAllowLists(n.cfg), n.export.Warnings) {
		n.logger.Warn(warning)
	}
	var err error
	if n.public, err = listen(n.cfg, n.keys.live.tlsConfig()); err != nil {
		return err
	}
	n.loadCalls()
	if err := n.cluster.Start(ctx); err != nil {
		return err
	}
	setGCPercent(servingGCPercent)
	n.registry.MustRegister(n.cluster.Metrics()...)
	n.ops, err = telemetry.NewOps(telemetry.OpsConfig{
		Addr: n.cfg.OpsListen, Registry: n.registry, Level: n.level,
		Live:     []telemetry.Check{{Name: "node", Probe: n.cluster.Live}},
		Ready:    []telemetry.Check{{Name: "node", Probe: n.ready}},
		Warnings: []telemetry.Check{{Name: "certificate", Probe: n.keys.live.checkCertificate}, {Name: "disk", Probe: n.cluster.DiskWarning}},
		Status:   func() any { return n.status() },
		Digest:   func() any { return currentDigest(n.cluster) },
	})
	if err == nil {
		err = n.exportMetrics(ctx)
	}
	if err != nil {
		return errors.Join(err, n.cluster.Shutdown(context.WithoutCancel(ctx)))
	}
	return nil
}

// ready is the cluster's readiness, with the more useful reason if backups keep the region from bootstrapping.
func (n *node) ready() error {
	if err := n.cluster.Ready(); err != nil {
		return cmp.Or(n.backups.bootstrap.Err(), err)
	}
	return nil
}

// status is the answer of /status.
type status struct {
	Version string `json:"version"`
	Build   string `json:"build"` // the binary's commit; "commit" is the log's
	cluster.Status
	PublicCertificate *time.Time `json:"public_certificate_expires,omitempty"` // absent for plain HTTP
}

func (n *node) status() status {
	s := status{Version: release.Version(), Build: release.Commit(), Status: n.cluster.Status()}
	if err := n.ready(); err != nil {
		s.Ready = err.Error()
	}
	if pair := n.keys.live.certificate.Load(); pair != nil {
		s.PublicCertificate = &pair.Leaf.NotAfter
	}
	return s
}

// clusterConfig is what the configuration file says about the node's place in its cluster.
func clusterConfig(cfg config.Config, k keys) cluster.Config {
	return cluster.Config{
		DataDir: cfg.DataDir, Listen: cfg.Peer.Listen, Advertise: cfg.Peer.Advertise, Seeds: cfg.Peer.Seeds,
		BootstrapExpect: cfg.Peer.BootstrapExpect, Credentials: k.credentials, Keyring: k.keyring,
	}
}

// ledgerDigest is the answer of /digest: nodes at the same seq and ledger time have the same digest, or one
// of them is broken.
type ledgerDigest struct {
	Seq    uint64 `json:"seq"`
	Digest string `json:"digest"`
}

func currentDigest(node *cluster.Node) ledgerDigest {
	seq, digest := node.Digest()
	return ledgerDigest{seq, digest}
}

// GOGC values. Records are many and long-lived, and requests allocate little, so the collector can run half as often as by default. Loading the
// ledger creates hardly any garbage.
const (
	servingGCPercent = 200
	startupGCPercent = 500
)

// setGCPercent tunes the garbage collector, unless GOGC is set in the environment.
func setGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(percent)
	}
}

// listen opens the public listener; nil: it speaks plain HTTP.
func listen(cfg config.Config, tlsConfig *tls.Config) (net.Listener, error) {
	listener, err := net.Listen("tcp", cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen: %w", err)
	}
	if cfg.ProxyProtocol {
		listener = newProxyProtocolListener(listener, cfg.TrustedProxies)
	}
	if tlsConfig != nil {
		return tls.NewListener(listener, tlsConfig), nil
	}
	return listener, nil
}

// run serves until ctx ends. It stops in an order that clients do not notice: report not ready and keep serving for the drain delay;
// transfer leadership; let requests finish; stop the node; and stop the operations listener last, so that an SRE can watch. Buffered
// log entries are flushed first, while the other nodes are still up if the whole region stops, and again at the end.
func (n *node) run(ctx context.Context) error {
	opsContext, stopOps := context.WithCancel(context.WithoutCancel(ctx))
	defer stopOps()
	recordCtx, stopRecording := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRecording()
	server := httpapi.NewServer(n.handler, n.logger)
	server.RegisterOnShutdown(n.services.Console.Events.Stop)
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return n.ops.Serve(opsContext) })
	group.Go(func() error {
		n.services.Recorder.Run(recordCtx)
		return nil
	})
	group.Go(func() error {
		n.services.SignIn.Run(recordCtx)
		return nil
	})
	group.Go(func() error {
		n.saveCallsPeriodically(opsContext)
		return nil
	})
	group.Go(func() error {
		n.scheduler.Run(groupCtx)
		return nil
	})
	group.Go(func() error {
		n.backups.watchVolume(groupCtx, n.logger)
		return nil
	})
	group.Go(func() error {
		n.keys.live.watchCertificate(groupCtx, n.logger)
		return nil
	})
	group.Go(func() error {
		if err := server.Serve(n.public); !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve: %w", err)
		}
		return nil
	})
	group.Go(func() error {
		<-groupCtx.Done()
		defer stopOps()
		stopCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.cfg.DrainDelay+30*time.Second)
		defer cancel()
		n.logger.Info("stopping", "step", "drain", "delay", n.cfg.DrainDelay)
		n.cluster.Drain()
		drained := time.After(n.cfg.DrainDelay)
		n.flush(stopCtx)
		<-drained
		if err := n.cluster.TransferLeadership(stopCtx); err != nil {
			n.logger.Warn("stopping", "step", "leadership not handed over", "error", err)
		}
		err := server.Shutdown(stopCtx)
		n.services.Local.Wait(stopCtx)
		stopRecording()
		n.flush(stopCtx)
		return errors.Join(err, n.cluster.Shutdown(stopCtx))
	})
	n.logger.Info("serving", "listen", n.cfg.Listen, "ops", n.cfg.OpsListen, "data", filepath.Base(n.cfg.DataDir))
	return group.Wait()
}

// flushTimeout is how long a stopping node waits to flush its buffered log entries. It equals a write's wait for a leader, but is for
// all of them together, because the region may be down.
const flushTimeout = 5 * time.Second

// flush writes the buffered entries of the organizations' logs.
func (n *node) flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	n.services.Recorder.Flush(ctx)
	n.services.SignIn.Flush(ctx)
}
