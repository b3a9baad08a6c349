package clustertest

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/test/port"
)

// Timeout is how long the helpers in this package wait before they fail the test.
const Timeout = 20 * time.Second

// The latency of each write to the in-memory network is random within these limits.
const minLatency, maxLatency = 200 * time.Microsecond, 2 * time.Millisecond

// Options configures the cluster that New creates. The zero value selects the production timing settings.
type Options struct {
	Region string // default "test"
	// Founders is the number of nodes that bootstrap the cluster. The remaining nodes join it. By default, all nodes
	// are founders.
	Founders int
	// Loopback connects the nodes with TCP sockets, which work only on the real clock, and gives them longer timeouts.
	// By default, the nodes use a MemoryNetwork.
	Loopback bool
	// Configure, if set, can modify a node's configuration each time the node starts.
	Configure func(node int, config *cluster.Config)
	// Start starts a node. It defaults to cluster.Start.
	Start func(ctx context.Context, config cluster.Config) (*cluster.Node, error)
}

// Cluster is a set of nodes that run in the test's process.
type Cluster struct {
	Network *Network
	Keyring *seal.Keyring

	t       testing.TB
	options Options
	memory  *MemoryNetwork // nil if the nodes use the loopback interface
	nodes   []*nodeSlot
	caPEM   []byte
	caKey   seal.Secret
}

// nodeSlot holds the part of a node's state that persists across restarts.
type nodeSlot struct {
	name    string
	dir     string // holds the certificate, private key and CA files
	dataDir string
	address string
	node    atomic.Pointer[cluster.Node]
	exits   chan int
}

// New starts a cluster of n nodes. Nodes that are still running are stopped when the test ends.
func New(t testing.TB, n int, options Options) *Cluster {
	t.Helper()
	if options.Region == "" {
		options.Region = "test"
	}
	if options.Founders == 0 {
		options.Founders = n
	}
	if options.Start == nil {
		options.Start = cluster.Start
	}
	c := &Cluster{t: t, options: options, Network: newNetwork(), Keyring: seal.GenerateKeyring()}
	if !options.Loopback {
		c.memory = NewMemoryNetwork(func(_, _ string) time.Duration { return minLatency + rand.N(maxLatency-minLatency) })
	}
	var err error
	c.caPEM, c.caKey, err = seal.NewAuthority(options.Region, time.Now())
	if err != nil {
		t.Fatalf("create CA: %v", err)
	}
	for _, address := range c.findFreeAddresses(n) {
		c.addSlot(address)
	}
	t.Cleanup(c.stopAll)
	for i := range n {
		c.Start(i)
	}
	return c
}

// Add starts an additional node that joins the cluster, and returns the node's index.
func (c *Cluster) Add() int {
	c.t.Helper()
	c.addSlot(c.findFreeAddresses(1)[0])
	c.Start(len(c.nodes) - 1)
	return len(c.nodes) - 1
}

func (c *Cluster) addSlot(address string) {
	c.t.Helper()
	i := len(c.nodes)
	s := &nodeSlot{name: fmt.Sprintf("node-%d", i), dir: c.t.TempDir(), dataDir: c.t.TempDir(), exits: make(chan int, 16)}
	c.nodes = append(c.nodes, s)
	c.setAddress(i, address)
	cert, key, err := seal.IssueNodeCertificate(c.caPEM, c.caKey, s.name, nil, time.Now(), time.Hour)
	if err != nil {
		c.t.Fatalf("cannot issue a certificate: %v", err)
	}
	for name, content := range map[string][]byte{"node.crt": cert, "node.key": []byte(key.Reveal()), "ca.crt": c.caPEM} {
		if err := os.WriteFile(filepath.Join(s.dir, name), content, 0o600); err != nil {
			c.t.Fatalf("write %s: %v", name, err)
		}
	}
}

// setAddress assigns an address to node i and registers it with the network.
func (c *Cluster) setAddress(i int, address string) {
	c.nodes[i].address = address
	c.Network.mu.Lock()
	defer c.Network.mu.Unlock()
	c.Network.hosts[address] = i
}

// ChangeAddress assigns a new address to node i, which must be stopped.
func (c *Cluster) ChangeAddress(i int) {
	c.t.Helper()
	c.setAddress(i, c.findFreeAddresses(1)[0])
}

// Addresses returns the addresses of all nodes.
func (c *Cluster) Addresses() []string {
	addresses := make([]string, 0, len(c.nodes))
	for _, s := range c.nodes {
		addresses = append(addresses, s.address)
	}
	return addresses
}

// Config returns the configuration that node i is started with.
func (c *Cluster) Config(i int) cluster.Config {
	c.t.Helper()
	s := c.nodes[i]
	credentials, err := seal.LoadPeerCredentials(filepath.Join(s.dir, "node.crt"), filepath.Join(s.dir, "node.key"),
		filepath.Join(s.dir, "ca.crt"))
	if err != nil {
		c.t.Fatalf("read credentials: %v", err)
	}
	founders := min(c.options.Founders, len(c.nodes))
	seeds := make([]string, 0, founders)
	for _, founder := range c.nodes[:founders] {
		seeds = append(seeds, founder.address)
	}
	config := cluster.Config{
		DataDir:     s.dataDir,
		Listen:      s.address,
		Advertise:   s.address,
		Seeds:       seeds,
		Credentials: credentials,
		Keyring:     c.Keyring,
		Timing:      cluster.Timing{Promote: 300 * time.Millisecond, Listen: time.Millisecond},
		Logger: slog.New(slog.NewTextHandler(testWriter{c.t},
			&slog.HandlerOptions{Level: slog.LevelInfo})).With("node", s.name),
		Exit: func(code int) { s.exits <- code },
	}
	dial := func(ctx context.Context, to string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", to)
	}
	if c.memory != nil {
		config.Bind = c.memory.Bind
		dial = func(ctx context.Context, to string) (net.Conn, error) { return c.memory.Dial(ctx, config.Listen, to) }
	}
	config.Dial = c.Network.dialer(i, dial)
	if c.options.Loopback && len(c.nodes) > 1 {
		// With the default timeouts, a busy machine would cause one election after another.
		config.Timing.Heartbeat, config.Timing.Election = time.Second, time.Second
		config.Timing.WriteWait, config.Timing.ReadWait = 9*time.Second, Timeout
	}
	if i < founders {
		config.BootstrapExpect = founders
	}
	if c.options.Configure != nil {
		c.options.Configure(i, &config)
	}
	return config
}

// Start starts node i with its existing data directory. The node must not be running.
func (c *Cluster) Start(i int) *cluster.Node {
	c.t.Helper()
	config := c.Config(i)
	var node *cluster.Node
	var err error
	// Retry, because the port of a node that has just stopped may still be in use.
	Eventually(c.t, "the node starts", func() bool {
		node, err = c.options.Start(context.Background(), config)
		return err == nil
	}, func() any { return err })
	c.nodes[i].node.Store(node)
	return node
}

// Stop shuts node i down gracefully.
func (c *Cluster) Stop(i int) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	if err := c.nodes[i].node.Swap(nil).Shutdown(ctx); err != nil {
		c.t.Errorf("cannot shut down node %d: %v", i, err)
	}
}

// Kill simulates a crash of node i: it drops the node's connections immediately and closes its files.
func (c *Cluster) Kill(i int) {
	c.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := c.nodes[i].node.Swap(nil).Shutdown(ctx); err != nil {
		c.t.Errorf("kill node %d: %v", i, err)
	}
}

// Wipe deletes the data directory of node i, which must be stopped.
func (c *Cluster) Wipe(i int) {
	c.t.Helper()
	if err := os.RemoveAll(c.nodes[i].dataDir); err != nil {
		c.t.Fatalf("wipe node %d: %v", i, err)
	}
}

// Node returns node i, or nil if it is not running.
func (c *Cluster) Node(i int) *cluster.Node { return c.nodes[i].node.Load() }

// Name returns the name in a node's certificate.
func (c *Cluster) Name(i int) string { return c.nodes[i].name }

// DataDir returns a node's data directory.
func (c *Cluster) DataDir(i int) string { return c.nodes[i].dataDir }

// ExitCodes returns a channel that receives the exit code whenever node i tries to exit the process.
func (c *Cluster) ExitCodes(i int) <-chan int { return c.nodes[i].exits }

// Running returns the indexes of the running nodes.
func (c *Cluster) Running() []int {
	var running []int
	for i, s := range c.nodes {
		if s.node.Load() != nil {
			running = append(running, i)
		}
	}
	return running
}

// WaitReady waits until all running nodes are ready.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	for _, i := range c.Running() {
		Eventually(c.t, c.nodes[i].name+" is ready", func() bool { return c.Node(i).CheckReady() == nil }, func() any {
			return c.Node(i).CheckReady()
		})
	}
}

// WaitIdle waits until all running nodes are ready and have applied the leader's automatic commands, which raise the
// ledger to the highest level and record the node names. Once WaitIdle returns, every new command in the log comes from
// the test.
func (c *Cluster) WaitIdle() {
	c.t.Helper()
	c.WaitReady()
	for _, i := range c.Running() {
		Eventually(c.t, c.nodes[i].name+" is at the highest level and knows about all other nodes", func() bool {
			view, err := c.Node(i).View(c.t.Context(), state.Local())
			return err == nil && view.Level() == levels.Max &&
				len(slices.Collect(view.KnownNodes())) == len(c.Node(i).Members())
		}, nil)
	}
}

// WaitForLeader returns the index of the leader. It waits until a running node is the leader and is recognized by a majority
// of the cluster.
func (c *Cluster) WaitForLeader() int {
	c.t.Helper()
	leader := -1
	Eventually(c.t, "there is a leader", func() bool {
		for _, i := range c.Running() {
			status := c.Node(i).Status()
			if status.Role == "leader" && c.isRecognizedByMajority(status) {
				leader = i
				return true
			}
		}
		return false
	}, nil)
	return leader
}

func (c *Cluster) isRecognizedByMajority(leader cluster.Status) bool {
	votes := 0
	for _, i := range c.Running() {
		if status := c.Node(i).Status(); status.Leader == leader.Node && status.Term == leader.Term {
			votes++
		}
	}
	return votes > len(leader.Members)/2
}

// Followers returns the indexes of all running nodes except the leader.
func (c *Cluster) Followers() []int {
	leader := c.WaitForLeader()
	return slices.DeleteFunc(c.Running(), func(i int) bool { return i == leader })
}

// WaitForEqualDigests waits until all running nodes have the same digest. The test must not write in the meantime.
func (c *Cluster) WaitForEqualDigests() {
	c.t.Helper()
	digests := func() map[string][]string {
		found := map[string][]string{}
		for _, i := range c.Running() {
			seq, digest := c.Node(i).Digest()
			status := c.Node(i).Status()
			found[digest] = append(found[digest], fmt.Sprintf("%s: seq %d, time %s, %d of %d entries committed, %d applied",
				c.nodes[i].name, seq, status.At.Format(time.StampMicro), status.Commit, status.Last, status.Applied))
		}
		return found
	}
	Eventually(c.t, "all nodes have the same digest", func() bool { return len(digests()) == 1 },
		func() any { return digests() })
}

func (c *Cluster) stopAll() {
	c.Network.Heal()
	for _, i := range c.Running() {
		c.Kill(i)
	}
}

// Eventually polls cond until it returns true, and fails the test after Timeout. If state is not nil, its result is
// included in the failure message.
func Eventually(t testing.TB, what string, cond func() bool, state func() any) {
	t.Helper()
	for deadline := time.Now().Add(Timeout); !cond(); {
		if time.Now().After(deadline) {
			if state != nil {
				t.Fatalf("timed out after %s waiting until %s; current state: %v", Timeout, what, state())
			}
			t.Fatalf("timed out after %s waiting until %s", Timeout, what)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// findFreeAddresses returns addresses that no node has had.
func (c *Cluster) findFreeAddresses(n int) (addresses []string) {
	c.t.Helper()
	if c.memory != nil {
		for range n {
			addresses = append(addresses, c.memory.newAddress())
		}
		return addresses
	}
	addresses, err := port.FindFreeAddresses(n)
	if err != nil {
		c.t.Fatal(err)
	}
	return addresses
}

// testWriter writes log lines to the test log, which is printed if the test fails.
type testWriter struct{ t testing.TB }

func (w testWriter) Write(line []byte) (int, error) {
	w.t.Logf("%s", line[:max(len(line)-1, 0)])
	return len(line), nil
}
