package region

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.yaml.in/yaml/v4"

	"domicile/cmd/domicile/node/config"
	"domicile/internal/pause"
	"domicile/internal/seal"
	"domicile/test/port"
)

// Options configures a region. Binary and Dir are required.
type Options struct {
	Binary string // the domicile binary
	Dir    string // directory for keys, configuration, data and logs
	ID     string // region ID; defaults to "us"
	Size   int    // number of nodes; defaults to 3

	// Configure, if not nil, modifies the configuration of node n before it is written. Nodes are numbered from 0.
	Configure func(n int, c *config.Config)
	// Hosts gives each node its own IP address, and turns off the loopback-only development mode. If Hosts is nil, all
	// nodes listen on loopback.
	Hosts []string
	// Port is the base port for nodes on loopback. The first node uses Port+1 for its public listener, Port+11 for
	// operations, and Port+21 for peers. If Port is 0, free ports are chosen.
	Port int
	// If Relays is true, peer connections go through relays, so that Isolate can partition a node. This requires Linux,
	// and all nodes must run on this machine.
	Relays bool
	// StartTimeout is how long the region may take to become ready. It defaults to a minute.
	StartTimeout time.Duration
	// Launcher, if not nil, returns a command prefix that runs the binary in the environment of node n.
	Launcher func(n int) []string
	// Expose takes the loopback address of an identity provider and returns an HTTPS URL for it. The nodes can reach
	// that URL even if Hosts is set.
	Expose func(address string) (string, error)
}

// Region is a group of node processes that form one region.
type Region struct {
	Options
	Nodes    []*Node
	Operator string // the operator token
	Client   *http.Client

	relays *relaySet // nil if nodes connect to each other directly
}

const defaultStartTimeout = time.Minute

// Start creates the keys and configuration files, starts all nodes, and waits until they are ready. It then calls
// ApplyDevSettings, which enables SCIM for new organizations and turns off rate limiting.
func Start(ctx context.Context, o Options) (*Region, error) {
	r, err := Prepare(ctx, o)
	if err != nil {
		return nil, err
	}
	if err := r.StartNodes(ctx, r.Nodes...); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	// On a busy machine, an election can follow the first.
	for deadline := time.Now().Add(r.StartTimeout); ; time.Sleep(100 * time.Millisecond) {
		err := r.AdminAPI(r.Nodes[0]).ApplyDevSettings(ctx)
		if err == nil {
			return r, nil
		}
		if ctx.Err() != nil || time.Now().After(deadline) {
			return nil, errors.Join(err, r.Close())
		}
	}
}

// Prepare rewrites the configuration files and creates any missing keys. It does not start the nodes.
func Prepare(ctx context.Context, o Options) (*Region, error) {
	if o.ID == "" {
		o.ID = "us"
	}
	if o.Size == 0 {
		o.Size = 3
	}
	if o.StartTimeout == 0 {
		o.StartTimeout = defaultStartTimeout
	}
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, err
	}
	r := &Region{Options: o, Client: NewClient()}
	operator, err := LoadOrCreateSecret(r.OperatorTokenFile())
	if err != nil {
		return nil, err
	}
	r.Operator = operator.Reveal()
	addresses, err := o.addresses()
	if err != nil {
		return nil, err
	}
	for n, a := range addresses {
		name := fmt.Sprintf("%s-%d", o.ID, n+1)
		node := &Node{
			Name: name, command: []string{o.Binary}, dir: filepath.Join(o.Dir, name),
			URL: "http://" + a.public, Ops: "http://" + a.ops, Peer: a.peer, PeerListen: a.peer, client: r.Client,
		}
		if o.Launcher != nil {
			node.command = append(o.Launcher(n), o.Binary)
		}
		r.Nodes = append(r.Nodes, node)
	}
	if o.Relays {
		if r.relays, err = openRelays(r.Nodes); err != nil {
			return nil, err
		}
	}
	if err := r.writeFiles(ctx); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

func (r *Region) writeFiles(ctx context.Context) error {
	if err := r.writeKeys(ctx); err != nil {
		return err
	}
	for n := range r.Nodes {
		if err := r.writeConfig(n); err != nil {
			return err
		}
	}
	return nil
}

// PKIFile returns the path of one of the region's key files.
func (r *Region) PKIFile(file string) string { return filepath.Join(r.Dir, "pki", file) }

// OperatorTokenFile returns the path of the file that contains the operator token.
func (r *Region) OperatorTokenFile() string { return filepath.Join(r.Dir, "operator-token") }

// LoadOrCreateSecret reads a secret from a file. If the file does not exist, it generates a secret and writes it there.
func LoadOrCreateSecret(path string) (seal.Secret, error) {
	secret, err := seal.ReadSecretFile(path)
	if !errors.Is(err, os.ErrNotExist) {
		return secret, err
	}
	secret = seal.NewSecret(seal.RandomText(32))
	if err := os.WriteFile(path, []byte(secret.Reveal()+"\n"), 0o600); err != nil {
		return seal.Secret{}, err
	}
	return secret, nil
}

// writeKeys creates any missing keys and certificates, using the same commands as an operator.
func (r *Region) writeKeys(ctx context.Context) error {
	if !exists(r.PKIFile("ca.pem")) {
		if err := RunBinary(ctx, r.Binary, "pki", "init", "--region", r.ID, "--dir", r.PKIFile("")); err != nil {
			return err
		}
		for _, node := range r.Nodes {
			node.hasNewKeys = true
		}
	}
	for _, node := range r.Nodes {
		if exists(r.PKIFile(node.Name + ".pem")) {
			continue
		}
		host, _, err := net.SplitHostPort(node.Peer)
		if err != nil {
			return err
		}
		if err := RunBinary(ctx, r.Binary, "pki", "node", "--dir", r.PKIFile(""), "--node", node.Name, "--host",
			host); err != nil {
			return err
		}
	}
	return nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func (r *Region) writeConfig(n int) error {
	node := r.Nodes[n]
	own := config.Region{ID: r.ID, Name: strings.ToUpper(r.ID), URL: r.Nodes[0].URL, LoginURL: r.Nodes[0].URL + "/login"}
	c := config.Config{
		Region: r.ID, Regions: []config.Region{own}, DataDir: filepath.Join(node.dir, "data"),
		Listen: strings.TrimPrefix(node.URL, "http://"), OpsListen: strings.TrimPrefix(node.Ops, "http://"),
		KeyringFile: r.PKIFile("keyring.json"), OperatorTokenFile: r.OperatorTokenFile(),
		Peer: config.Peer{
			Listen: node.PeerListen, Advertise: node.Peer, BootstrapExpect: r.Size,
			CertificateFile: r.PKIFile(node.Name + ".pem"), KeyFile: r.PKIFile(node.Name + ".key"), CAFile: r.PKIFile("ca.pem"),
		},
		Traces:     config.Traces{File: filepath.Join(node.dir, "traces.jsonl")},
		DrainDelay: 300 * time.Millisecond,
		Dev:        r.Hosts == nil,
	}
	for _, seed := range r.Nodes {
		c.Peer.Seeds = append(c.Peer.Seeds, seed.Peer)
	}
	if r.Configure != nil {
		r.Configure(n, &c)
	}
	node.data = c.DataDir
	if err := os.MkdirAll(node.dir, 0o700); err != nil {
		return err
	}
	raw, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	return os.WriteFile(node.ConfigFile(), raw, 0o600)
}

// StartNodes starts the given nodes and waits until all nodes of the region are ready.
func (r *Region) StartNodes(ctx context.Context, nodes ...*Node) error {
	for _, node := range nodes {
		if err := node.Start(); err != nil {
			return err
		}
	}
	return r.AwaitReady(ctx)
}

// AwaitReady waits until every node is ready.
func (r *Region) AwaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.StartTimeout)
	defer cancel()
	for _, node := range r.Nodes {
		if err := node.AwaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// levelTimeout is how long the leader may take to raise the ledger's level once every node supports the new level.
const levelTimeout = 5 * time.Second

// AwaitLevel waits until the ledger of every node is at the given level.
func (r *Region) AwaitLevel(ctx context.Context, want uint64) error {
	until := time.Now().Add(levelTimeout)
	for {
		var mismatch error
		for _, node := range r.Nodes {
			s, err := node.FetchStatus(ctx)
			if err != nil {
				return err
			}
			if s.Level != want {
				mismatch = fmt.Errorf("%s is at level %d, not %d", node.Name, s.Level, want)
			}
		}
		if mismatch == nil || time.Now().After(until) {
			return mismatch
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// AwaitSigningKeys waits until every node publishes a key for ID tokens. The leader creates that key first and the other
// signing keys right after it, shortly after a new region has become ready.
func (r *Region) AwaitSigningKeys(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.StartTimeout)
	defer cancel()
	for _, node := range r.Nodes {
		for {
			var set struct{ Keys []any }
			err := API{Client: r.Client, Base: node.URL}.Do(ctx, http.MethodGet, "/oidc/jwks", nil, &set)
			if len(set.Keys) > 0 {
				break
			}
			if pause.For(ctx, 50*time.Millisecond) != nil {
				return errors.Join(fmt.Errorf("node %s has no signing key; log:\n%s", node.Name, node.readLogTail()), err)
			}
		}
	}
	return nil
}

// AwaitVoters waits until every node knows that all nodes are voters. A node that has joined is ready before it may vote.
func (r *Region) AwaitVoters(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.StartTimeout)
	defer cancel()
	for _, node := range r.Nodes {
		for {
			status, err := node.FetchStatus(ctx)
			voters := 0
			for _, member := range status.Members {
				if member.Voter {
					voters++
				}
			}
			if voters == len(r.Nodes) {
				break
			}
			if pause.For(ctx, 50*time.Millisecond) != nil {
				return errors.Join(fmt.Errorf("node %s knows of %d voters, want %d", node.Name, voters, len(r.Nodes)), err)
			}
		}
	}
	return nil
}

// AwaitMatchingState waits until every node has confirmed that all nodes have the same full state, and no node is excluded.
func (r *Region) AwaitMatchingState(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.StartTimeout)
	defer cancel()
	for {
		confirmed := 0
		var problem error
		for _, node := range r.Nodes {
			status, err := node.FetchStatus(ctx)
			if err == nil && status.Divergence != "" {
				err = fmt.Errorf("the divergence status of %s is %q", node.Name, status.Divergence)
			}
			if problem = errors.Join(problem, err); !status.Compared.IsZero() {
				confirmed++
			}
		}
		if confirmed == len(r.Nodes) && problem == nil {
			return nil
		}
		if pause.For(ctx, 100*time.Millisecond) != nil {
			return errors.Join(fmt.Errorf("%d nodes have confirmed that all have the same state, want %d", confirmed, len(r.Nodes)), problem)
		}
	}
}

// AwaitLeader returns the current leader, waiting for an election if necessary.
func (r *Region) AwaitLeader(ctx context.Context) (*Node, error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	for {
		for _, node := range r.Nodes {
			if status, err := node.FetchStatus(ctx); err == nil && status.Role == "leader" {
				return node, nil
			}
		}
		if err := pause.For(ctx, 20*time.Millisecond); err != nil {
			return nil, errors.New("the region has no leader")
		}
	}
}

// FindFollowers returns the running nodes other than the leader.
func (r *Region) FindFollowers(ctx context.Context) ([]*Node, error) {
	leader, err := r.AwaitLeader(ctx)
	if err != nil {
		return nil, err
	}
	var followers []*Node
	for _, node := range r.Nodes {
		if node != leader && node.PID() != 0 {
			followers = append(followers, node)
		}
	}
	return followers, nil
}

// Isolate silently blocks all traffic between a node and its peers. The region must have been started with Relays.
func (r *Region) Isolate(node *Node) { r.relays.setIsolated(node, true) }

// Reconnect undoes Isolate.
func (r *Region) Reconnect(node *Node) { r.relays.setIsolated(node, false) }

// ChangePeerPorts assigns a new peer port to every node and rewrites the configuration files. All nodes must be
// stopped.
func (r *Region) ChangePeerPorts() error {
	for _, node := range r.Nodes {
		host, text, err := net.SplitHostPort(node.Peer)
		if err != nil {
			return err
		}
		port, err := strconv.Atoi(text)
		if err != nil {
			return err
		}
		node.Peer = net.JoinHostPort(host, strconv.Itoa(port+1))
		node.PeerListen = node.Peer
	}
	for n := range r.Nodes {
		if err := r.writeConfig(n); err != nil {
			return err
		}
	}
	return nil
}

// Stop gracefully shuts down all running nodes concurrently.
func (r *Region) Stop() error {
	var wait sync.WaitGroup
	errs := make([]error, len(r.Nodes))
	for i, node := range r.Nodes {
		if node.PID() != 0 {
			wait.Go(func() { errs[i] = node.Stop() })
		}
	}
	wait.Wait()
	return errors.Join(errs...)
}

// Close kills all running nodes and closes the relays.
func (r *Region) Close() error {
	var err error
	for _, node := range r.Nodes {
		if node.PID() != 0 {
			err = errors.Join(err, node.Kill())
		}
	}
	if r.relays != nil {
		err, r.relays = errors.Join(err, r.relays.close()), nil
	}
	r.Client.CloseIdleConnections()
	return err
}

// RunBinary runs a binary. If it fails, the returned error includes its output.
func RunBinary(ctx context.Context, binary string, args ...string) error {
	out, err := exec.CommandContext(ctx, binary, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", filepath.Base(binary), strings.Join(args, " "), err, out)
	}
	return nil
}

// Build builds the domicile binary in dir and returns its path. If the environment variable DOMICILE_BINARY is set,
// Build returns that binary instead.
func Build(ctx context.Context, dir string) (string, error) {
	return findOrBuild(ctx, "DOMICILE_BINARY", filepath.Join(dir, "domicile"))
}

// findOrBuild returns the binary that an environment variable names, or else builds one at the given path.
func findOrBuild(ctx context.Context, variable, path string, flags ...string) (string, error) {
	if binary := os.Getenv(variable); binary != "" {
		return filepath.Abs(binary)
	}
	return path, RunBinary(ctx, "go", slices.Concat([]string{"build", "-o", path}, flags, []string{"domicile/cmd/domicile"})...)
}

// listenAddresses holds the host:port addresses of a node's listeners.
type listenAddresses struct{ public, ops, peer string }

// addresses returns the listener addresses of all nodes.
func (o *Options) addresses() ([]listenAddresses, error) {
	if o.Hosts != nil && len(o.Hosts) != o.Size {
		return nil, fmt.Errorf("%d hosts for %d nodes", len(o.Hosts), o.Size)
	}
	var all []listenAddresses
	for _, host := range o.Hosts {
		all = append(all, listenAddresses{host + ":8080", host + ":9080", host + ":7946"})
	}
	for n := 1; o.Port != 0 && n <= o.Size; n++ {
		all = append(all, listenAddresses{
			LoopbackAddress(o.Port + n), LoopbackAddress(o.Port + 10 + n), LoopbackAddress(o.Port + 20 + n),
		})
	}
	if all != nil {
		return all, nil
	}
	ports, err := port.FindFreeAddresses(3 * o.Size)
	if err != nil {
		return nil, err
	}
	for p := range slices.Chunk(ports, 3) {
		all = append(all, listenAddresses{p[0], p[1], p[2]})
	}
	return all, nil
}

// LoopbackAddress returns the host:port address of a port on 127.0.0.1.
func LoopbackAddress(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
