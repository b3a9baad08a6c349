package dev

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/egress/dnstest"
	"domicile/internal/google/googletest"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
	"domicile/test/region"
)

// Options configures Run.
type Options struct {
	Dir   string // directory for all data and configuration
	Fresh bool   // whether to delete Dir first
	// SampleData fills a new installation with made-up users and a month of history. It has no effect on an existing one.
	SampleData bool
	// BasePort is the first port to use. Offsets 0-99 are for the region us, and 100-199 for eu. The rest are for the
	// IdP, the stand-ins for Google and for client documents, and the mail and DNS servers.
	BasePort     int
	FrameOrigins []string  // the value of console.frame_origins in both regions
	Executable   string    // path of the domicile binary
	Out          io.Writer // receives the summary table and later messages
	Manifest     io.Writer // if not nil, receives the manifest as JSON, and no table is printed
	Logger       *slog.Logger
}

// portCount is the size of the port range that starts at BasePort, including unused ports.
const portCount = 300

// Validate rejects options that would make Run fail partway through: an invalid port range or origin, or a directory whose
// path is too long for a socket.
func (o *Options) Validate() error {
	if o.BasePort < 1 || o.BasePort > 1<<16-portCount {
		return fmt.Errorf("the dev installation needs %d ports, so the base port must be between 1 and %d (got %d)",
			portCount, 1<<16-portCount,
			o.BasePort)
	}
	var errs []error
	(&config.Console{FrameOrigins: o.FrameOrigins}).Validate(true, func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("--frame-origin: "+format, args...))
	})
	dir, err := filepath.Abs(o.Dir)
	if err = errors.Join(append(errs, err)...); err != nil {
		return err
	}
	if socket := controlSocketPath(dir); len(socket) > maxSocketPath {
		return fmt.Errorf("the control socket path %s is %d bytes long, but the limit is %d; choose a shorter directory",
			socket, len(socket), maxSocketPath)
	}
	return nil
}

// installation holds the state of a running dev command.
type installation struct {
	Options
	layouts    []regionLayout
	regions    []*region.Region
	stopFuncs  []func() // called in reverse order on shutdown
	failed     chan error
	dns        *dnstest.Server
	provider   *oidctest.Provider
	google     *googletest.Server
	addsSample bool // whether this start creates the regions from sample data

	registering sync.Mutex // held while a request for tokens sets up the built-in application

	mu       sync.Mutex
	manifest Manifest
	complete bool // set once startup has filled in the manifest
}

// Run starts the installation, prints a summary and blocks until ctx is canceled. It then shuts everything down in
// order.
func Run(ctx context.Context, o Options) (err error) {
	if err := o.Validate(); err != nil {
		return err
	}
	if o.Dir, err = filepath.Abs(o.Dir); err != nil {
		return err
	}
	if o.Fresh {
		if err := removeInstallation(o.Dir); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return fmt.Errorf("create directory %s: %w", o.Dir, err)
	}
	in := &installation{Options: o, layouts: regionLayouts(o.BasePort), failed: make(chan error, 1)}
	defer func() { err = errors.Join(err, in.stop()) }()
	control, err := listenOnControlSocket(o.Dir)
	if err != nil {
		return err
	}
	in.stopFuncs = append(in.stopFuncs, func() { _ = control.Close() })
	if in.addsSample, err = o.prepareDirectory(); err != nil {
		return err
	}
	if err := in.start(ctx); ctx.Err() != nil {
		fmt.Fprintln(o.Out, "\nstopping…")
		_ = in.stop() // A node that is still starting exits with the signal, which is no fault.
		return errors.New("the start was interrupted")
	} else if err != nil {
		return err
	}
	in.serve(control, in.controlHandler())
	if o.Manifest == nil {
		in.manifest.printSummary(o.Out, o.Dir)
	} else if err := json.NewEncoder(o.Manifest).Encode(&in.manifest); err != nil {
		return err
	}
	if o.SampleData && !in.addsSample {
		fmt.Fprintf(o.Out, "  %s already has data, so no sample data was added.\n"+
			"  To delete that data and start with new sample data, add --fresh, as in: make run ARGS=--fresh\n\n", o.Dir)
	}
	select {
	case <-ctx.Done():
		fmt.Fprintln(o.Out, "\nstopping…")
		return nil
	case err := <-in.failed:
		return err
	}
}

func (in *installation) start(ctx context.Context) error {
	old, err := readManifestIfExists(in.Dir)
	if err != nil {
		return err
	}
	secret, err := region.LoadOrCreateSecret(in.clientSecretPath())
	if err != nil {
		return err
	}
	if err := in.startProvider(secret); err != nil {
		return err
	}
	if err := errors.Join(
		in.startSAMLProvider(), in.startGoogle(secret), in.startDocuments(), in.startMail(), in.startDNS(), in.startManual(),
		in.startReceiver(),
	); err != nil {
		return err
	}
	for _, rl := range in.layouts {
		r, err := in.prepareRegion(ctx, rl, in.layouts)
		if err != nil {
			return fmt.Errorf("prepare region %s: %w", rl.id, err)
		}
		if in.addsSample {
			if err := runStep(in.Out, "adding sample data to region "+rl.id, func() error {
				org, err := in.restoreSample(ctx, rl, r)
				// From here on, the organization is like one from an earlier run.
				old.Regions = append(old.Regions, RegionManifest{ID: rl.id, Organizations: []OrganizationManifest{org}})
				return err
			}); err != nil {
				return err
			}
		}
		if err := in.startRegion(ctx, rl, r); err != nil {
			return err
		}
	}
	for i, rl := range in.layouts {
		if err := runStep(in.Out, "setting up region "+rl.id, func() error { return in.setUpRegion(ctx, i, secret, old) }); err != nil {
			return err
		}
	}
	if err := runStep(in.Out, "connecting the demo identity providers", func() (err error) {
		// A developer's own data can conflict with this organization, and must stay usable without it.
		if in.manifest.SAML.Organization, err = in.seedSAML(ctx); ctx.Err() != nil {
			return ctx.Err()
		} else if err != nil {
			in.Logger.WarnContext(ctx, "starting without the demo SAML organization", slog.Any("error", err))
		}
		return in.finishGoogleSample(ctx, old.Google.Organization)
	}); err != nil {
		return err
	}
	in.mu.Lock()
	in.complete = true
	in.mu.Unlock()
	if err := in.saveManifest(); err != nil {
		return err
	}
	return clearUnfinishedStart(in.Dir)
}

// setUpRegion waits for the nodes of the i-th region, and adds what its demo organization lacks.
func (in *installation) setUpRegion(ctx context.Context, i int, secret seal.Secret, old Manifest) error {
	rl, r, admin := in.layouts[i], in.regions[i], client{in.adminClient(i)}
	if err := r.AwaitReady(ctx); err != nil {
		return err
	}
	if err := r.AwaitSigningKeys(ctx); err != nil {
		return err
	}
	if in.addsSample {
		if err := in.finishRestore(ctx, r, admin); err != nil {
			return err
		}
	}
	org, err := seedRegion(ctx, rl, admin, in.provider.Issuer(), secret.Reveal(), old)
	if err != nil {
		return err
	}
	if in.addsSample {
		if err := in.addSampleWebhooks(ctx, admin, org.ID); err != nil {
			return fmt.Errorf("add sample webhooks: %w", err)
		}
	}
	org.Console = ownerConsoleURL(rl, org.Connection)
	in.manifest.Regions[i].Organizations = []OrganizationManifest{org}
	in.manifest.Regions[i].Console, err = createConsoleLink(ctx, admin)
	return err
}

// clientSecretPath returns the path of the client secret file. All clients of the demo identity provider share that secret.
func (in *installation) clientSecretPath() string { return filepath.Join(in.Dir, "idp-client-secret") }

// startProvider starts the demo identity provider with one client per region. It also adds an extra client and a few
// accounts that belong to no organization yet.
func (in *installation) startProvider(secret seal.Secret) error {
	cfg := oidctest.Config{Addr: region.LoopbackAddress(in.BasePort + 200), Demo: true}
	for _, rl := range in.layouts {
		d := demos[rl.id]
		cfg.Clients = append(cfg.Clients, oidctest.Client{ID: d.clientID(rl.id), Secret: secret.Reveal()})
		for i, person := range d.people {
			cfg.Users = append(cfg.Users, oidctest.User{
				Subject:       demoSubject(rl.id, person),
				Email:         d.email(person),
				EmailVerified: true,
				Name:          person.name,
				Password:      demoPassword,
			})
			in.manifest.IdP.Users = append(in.manifest.IdP.Users, LoginManifest{d.email(person), demoPassword, i == 0})
		}
	}
	cfg.Clients = append(cfg.Clients, oidctest.Client{ID: spareClient, Secret: secret.Reveal()},
		oidctest.Client{ID: sampleNextClient, Secret: secret.Reveal()})
	in.manifest.IdP.Spare = SpareClientManifest{
		ClientID: spareClient, ClientSecret: secret.Reveal(), SecretFile: in.clientSecretPath(), Domain: spare.domain,
	}
	for _, person := range spare.people {
		cfg.Users = append(cfg.Users, oidctest.User{
			Subject:       demoSubject(spareClient, person),
			Email:         spare.email(person),
			EmailVerified: true,
			Name:          person.name,
			Password:      demoPassword,
		})
		in.manifest.IdP.Users = append(in.manifest.IdP.Users, LoginManifest{Email: spare.email(person), Password: demoPassword})
	}
	provider, err := oidctest.New(cfg)
	if err != nil {
		return fmt.Errorf("cannot start the demo identity provider: %w", err)
	}
	in.provider, in.manifest.IdP.Issuer = provider, provider.Issuer()
	in.stopFuncs = append(in.stopFuncs, provider.Close)
	return nil
}

func (in *installation) startRegion(ctx context.Context, rl regionLayout, r *region.Region) error {
	in.regions = append(in.regions, r)
	manifest := RegionManifest{ID: rl.id, Name: rl.name, URL: rl.url(), LoginURL: rl.loginURL(), OperatorToken: r.Operator}
	for _, node := range r.Nodes {
		node.OnUnexpectedExit = in.onNodeExit
		if err := node.Start(); err != nil {
			return err
		}
		manifest.Nodes = append(manifest.Nodes, NodeManifest{ID: node.Name, URL: node.URL, Ops: node.Ops, Data: node.DataDir()})
	}
	in.manifest.Regions = append(in.manifest.Regions, manifest)
	listener, err := net.Listen("tcp", rl.balancerAddr())
	if err != nil {
		return fmt.Errorf("cannot start the load balancer for region %s: %w", rl.id, err)
	}
	b := newBalancer(r.Nodes)
	watchCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	go b.pollReadiness(watchCtx)
	in.stopFuncs = append(in.stopFuncs, cancel)
	in.serve(listener, b.handler(in.Logger))
	return nil
}

// adminClient returns an operator API client for the i-th region. The client connects through the region's load balancer.
func (in *installation) adminClient(i int) region.API {
	return region.API{Client: in.regions[i].Client, Base: in.layouts[i].url() + "/api/v1", Token: in.regions[i].Operator}
}

// findNode returns the node with the given name, or nil if it does not exist.
func (in *installation) findNode(name string) *region.Node {
	for _, r := range in.regions {
		for _, node := range r.Nodes {
			if node.Name == name {
				return node
			}
		}
	}
	return nil
}

// onNodeExit reports on the terminal that a node has exited. The node is not restarted automatically.
func (in *installation) onNodeExit(node *region.Node, err error) {
	fmt.Fprintf(in.Out, "node %s exited (%v); run 'domicile dev restart %s --data %s' to restart it\n", node.Name, err,
		node.Name, in.Dir)
	in.reportFatalError(in.saveManifest())
}

// saveManifest writes dev.json with the current process IDs. It does nothing until startup is complete, so that a
// failed start does not overwrite the previous file, whose tokens and other data cannot be recovered.
func (in *installation) saveManifest() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.complete {
		return nil
	}
	for i := range in.manifest.Regions {
		for j := range in.manifest.Regions[i].Nodes {
			node := &in.manifest.Regions[i].Nodes[j]
			node.PID = in.findNode(node.ID).PID()
		}
	}
	return in.manifest.write(in.Dir)
}

// serve serves HTTP on listener in the background until stop is called.
func (in *installation) serve(listener net.Listener, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go func() { in.reportFatalError(server.Serve(listener)) }()
	in.stopFuncs = append(in.stopFuncs, func() { _ = server.Close() })
}

func (in *installation) reportFatalError(err error) {
	if err = ignoreClosedError(err); err == nil {
		return
	}
	select {
	case in.failed <- err:
	default:
	}
}

// stop shuts down the load balancers and the other servers, and then stops all regions concurrently.
func (in *installation) stop() error {
	for _, stop := range slices.Backward(in.stopFuncs) {
		stop()
	}
	var wg sync.WaitGroup
	errs := make([]error, len(in.regions))
	for i, r := range in.regions {
		wg.Go(func() { errs[i] = r.Stop() })
	}
	wg.Wait()
	in.stopFuncs = nil
	return errors.Join(errs...)
}
