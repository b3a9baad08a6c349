package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/command"
	"domicile/internal/egress/dnstest"
	"domicile/test/region"
)

// testCluster is one region with its clients.
type testCluster struct {
	region   *region.Region
	dns      *dnstest.Server
	nodes    []*testNode
	orgs     []*orgModel
	recorder *recorder
	mirror   *mirror         // nil: nobody follows the feed
	hook     *receiver       // nil likewise
	tables   *postgresMirror // nil: nobody keeps any

	backupDir string // directory

	gate    sync.RWMutex // held for reading during each step of a client; audit takes it whole
	running sync.WaitGroup
}

// orgsPerCluster spreads the load of a region.
const orgsPerCluster = 2

// startCluster starts a cluster of a region, each node in a namespace of its own.
func startCluster(ctx context.Context, n *network, s settings, id, name string) (*testCluster, error) {
	backupDir, err := os.MkdirTemp("/dev/shm", "domicile-backups-") // a node refuses its own disk
	if err != nil {
		return nil, err
	}
	o := region.Options{
		Binary: s.binary, Dir: filepath.Join(s.dir, name), ID: id, Size: 3,
		Expose:   n.expose,
		Launcher: func(node int) []string { return nsenterCommand(hostName(name, node)) },
		Configure: func(_ int, c *config.Config) {
			c.DataDir = filepath.Join(filepath.Dir(c.DataDir), diskDir, "data")
			c.Applications.AllowPrivate = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
			c.IdP.AllowPrivate = c.Applications.AllowPrivate
			c.Backup.To = backupDir
			c.Peer.Advertise = n.withHostName(c.Peer.Advertise)
			for i, seed := range c.Peer.Seeds {
				c.Peer.Seeds[i] = n.withHostName(seed)
			}
		},
	}
	for node := range o.Size {
		host, err := n.addHost(hostName(name, node))
		if err != nil {
			return nil, err
		}
		o.Hosts = append(o.Hosts, host)
	}
	hook, err := newReceiver(n, s, name)
	if err != nil {
		return nil, err
	}
	r, err := region.Start(ctx, o)
	if err != nil {
		return nil, err
	}
	err = r.AwaitLevel(ctx, command.MaxLevel) // the feed begins with it
	tc, clusterErr := newTestCluster(r, s.dir)
	if err = errors.Join(err, clusterErr); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	tc.dns, tc.hook, tc.backupDir = n.dns, hook, backupDir
	return tc, nil
}

// newTestCluster is a region as its clients see it, who write their history into a directory.
func newTestCluster(r *region.Region, dir string) (*testCluster, error) {
	tc := &testCluster{region: r}
	for i, node := range r.Nodes {
		tc.nodes = append(tc.nodes, newTestNode(i, node))
	}
	var err error
	tc.recorder, err = newRecorder(filepath.Join(dir, "history-"+filepath.Base(r.Dir)))
	return tc, err
}

func hostName(region string, node int) string { return fmt.Sprintf("%s-%d", region, node+1) }

// setUp makes the organizations and follows the nodes' readiness until ctx ends.
func (tc *testCluster) setUp(ctx context.Context) error {
	for n := range orgsPerCluster {
		slug := fmt.Sprintf("chaos-%s-%d", tc.region.ID, n)
		o, err := tc.region.NewOrganization(ctx, tc.region.Nodes[n%len(tc.region.Nodes)], slug, "")
		if err != nil {
			return err
		}
		tc.orgs = append(tc.orgs, &orgModel{id: o.ID, slug: slug, token: o.Token})
	}
	for _, tn := range tc.nodes {
		tc.running.Go(func() { tn.probe(ctx) })
	}
	return nil
}

// startClients makes what the writers own, and lets the clients loose until ctx ends.
func (tc *testCluster) startClients(ctx context.Context, writers, readers int, think time.Duration, seed uint64) error {
	var all []*writer
	for i := range writers {
		w, err := newWriter(tc, i, think, seed)
		if err != nil {
			return err
		}
		all = append(all, w)
	}
	for _, w := range all {
		tc.running.Go(func() { w.run(ctx) })
	}
	for i := range readers {
		tc.running.Go(func() { newReader(tc, i, 5*think, seed).run(ctx) })
	}
	return nil
}

// startConsumers lets applications follow what changes until ctx ends.
func (tc *testCluster) startConsumers(ctx context.Context, seed uint64) error {
	if err := tc.hook.subscribe(ctx, tc, tc.orgs[0].id); err != nil {
		return err
	}
	tc.mirror = newMirror(tc, seed, tc.hook.checker.expect)
	tc.running.Go(func() { tc.mirror.run(ctx) })
	return nil
}

// route is where a balancer sends a client whose turn begins at home, the nth time that it tries.
func (tc *testCluster) route(home, attempt int) int {
	var healthy, all []int
	for i := range tc.nodes {
		n := (home + i) % len(tc.nodes)
		all = append(all, n)
		if tc.nodes[n].healthy.Load() {
			healthy = append(healthy, n)
		}
	}
	if len(healthy) == 0 {
		healthy = all
	}
	return healthy[attempt%len(healthy)]
}

// settleTimeout bounds how long a region may take to be whole again after a strike.
const settleTimeout = 40 * time.Second

// awaitHealthy waits until every node is ready, names the same leader, and has caught up with it.
func (tc *testCluster) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for {
		reason := tc.unhealthyReason(ctx)
		if reason == "" {
			return nil
		}
		if sleep(ctx, 30*time.Millisecond) != nil {
			return fmt.Errorf("not whole again after %s: %s", settleTimeout, reason)
		}
	}
}

// maxLag is by how many commands a settled follower may be behind while the load goes on.
const maxLag = 500

func (tc *testCluster) unhealthyReason(ctx context.Context) string {
	var states []region.Status
	var newest uint64
	for _, tn := range tc.nodes {
		state, err := tn.node.Status(ctx)
		if err != nil {
			return err.Error()
		}
		if !tn.node.Ready(ctx) {
			return tn.node.Name + " is not ready"
		}
		newest = max(newest, state.Seq)
		states = append(states, state)
	}
	for _, state := range states {
		if state.Leader == "" || state.Leader != states[0].Leader {
			return fmt.Sprintf("%s follows %q, %s follows %q", state.Node, state.Leader, states[0].Node, states[0].Leader)
		}
		if state.Seq+maxLag < newest {
			return fmt.Sprintf("%s is %d commands behind", state.Node, newest-state.Seq)
		}
		for _, member := range state.Members {
			if !member.Voter { // a node with a new disk is ready before it votes, and the next strike would hit a majority
				return member.Node + " has no vote yet"
			}
		}
	}
	return ""
}

// leader returns the place that leads.
func (tc *testCluster) leader(ctx context.Context) (*testNode, error) {
	node, err := tc.region.Leader(ctx)
	if err != nil {
		return nil, err
	}
	for _, tn := range tc.nodes {
		if tn.node == node {
			return tn, nil
		}
	}
	return nil, fmt.Errorf("%s is nobody's node", node.Name)
}

// nodesExcept are all places but one.
func (tc *testCluster) nodesExcept(exclude *testNode) []*testNode {
	var all []*testNode
	for _, tn := range tc.nodes {
		if tn != exclude {
			all = append(all, tn)
		}
	}
	return all
}

// close ends everything.
func (tc *testCluster) close() error {
	tc.running.Wait()
	err := errors.Join(tc.tables.close(), tc.region.Close())
	if closeErr := tc.recorder.close(); err == nil {
		err = closeErr
	}
	return errors.Join(err, os.RemoveAll(tc.backupDir))
}

// newRand gives a client its own source, the same for the same seed.
func newRand(seed uint64, role string, i int) *rand.Rand {
	name := uint64(i)
	for _, c := range role {
		name = name*131 + uint64(c)
	}
	return rand.New(rand.NewPCG(seed, name))
}
