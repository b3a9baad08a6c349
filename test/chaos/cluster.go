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
	"domicile/fsm/levels"
	"domicile/internal/egress/dnstest"
	"domicile/test/region"
)

// testCluster is a running cluster and the clients that send requests to it.
type testCluster struct {
	region   *region.Region
	dns      *dnstest.Server
	nodes    []*testNode
	orgs     []*orgModel
	recorder *recorder
	mirror   *mirror         // nil if the feed is not being read
	hook     *receiver       // nil if there is no webhook
	tables   *postgresMirror // nil if there is no PostgreSQL mirror

	backupDir string

	gate    sync.RWMutex // each client step holds a read lock; the audit takes the write lock to pause the clients
	running sync.WaitGroup
}

// orgsPerCluster is the number of organizations that a cluster's load is spread across.
const orgsPerCluster = 2

// startCluster starts a cluster of a region, with each node in its own network namespace.
func startCluster(ctx context.Context, n *network, s settings, id, name string) (*testCluster, error) {
	backupDir, err := os.MkdirTemp("/dev/shm", "domicile-backups-") // nodes reject a backup location on their own disk
	if err != nil {
		return nil, err
	}
	o := region.Options{
		Binary: s.binary, Dir: filepath.Join(s.dir, name), ID: id, Size: 3,
		Expose:   n.exposeToNodes,
		Launcher: func(node int) []string { return nsenterCommand(hostName(name, node)) },
		Configure: func(_ int, c *config.Config) {
			c.DataDir = filepath.Join(filepath.Dir(c.DataDir), diskDir, "data")
			c.Applications.AllowPrivate = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
			c.IdP.AllowPrivate = c.Applications.AllowPrivate
			c.Backup.To = backupDir
			c.Peer.Advertise = n.replaceIPWithHostName(c.Peer.Advertise)
			for i, seed := range c.Peer.Seeds {
				c.Peer.Seeds[i] = n.replaceIPWithHostName(seed)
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
	err = r.AwaitLevel(ctx, levels.Max) // the feed is unavailable until the ledger reaches the required level
	tc, clusterErr := newTestCluster(r, s.dir)
	if err = errors.Join(err, clusterErr); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	tc.dns = n.dns
	tc.hook = hook
	tc.backupDir = backupDir
	return tc, nil
}

// newTestCluster wraps a running region. The history of the clients' requests is written to a file in dir.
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

// setUp creates the organizations and starts readiness probes that run until ctx is done.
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
		tc.running.Go(func() { tn.pollReadiness(ctx) })
	}
	return nil
}

// startClients creates the resources that the writers need, and then starts the writers and readers. They run until ctx
// is done.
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

// startConsumers creates the webhook and starts a mirror that reads the feed until ctx is done.
func (tc *testCluster) startConsumers(ctx context.Context, seed uint64) error {
	if err := tc.hook.subscribe(ctx, tc, tc.orgs[0].id); err != nil {
		return err
	}
	tc.mirror = newMirror(tc, seed, tc.hook.checker.addExpectedEvent)
	tc.running.Go(func() { tc.mirror.run(ctx) })
	return nil
}

// pickNode returns the index of the node that a load balancer would choose for the given attempt. It cycles through the
// healthy nodes, starting at the client's home node. If no node is healthy, it cycles through all nodes.
func (tc *testCluster) pickNode(home, attempt int) int {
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

// settleTimeout is how long a region may take to recover from a fault.
const settleTimeout = 40 * time.Second

// awaitHealthy waits until all nodes are ready, agree on the leader, and have caught up with it.
func (tc *testCluster) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for {
		reason := tc.findHealthProblem(ctx)
		if reason == "" {
			return nil
		}
		if sleep(ctx, 30*time.Millisecond) != nil {
			return fmt.Errorf("the region did not recover within %s: %s", settleTimeout, reason)
		}
	}
}

// maxLag is the maximum number of commands by which a healthy follower may trail the leader under load.
const maxLag = 500

func (tc *testCluster) findHealthProblem(ctx context.Context) string {
	var states []region.Status
	var newest uint64
	for _, tn := range tc.nodes {
		state, err := tn.node.FetchStatus(ctx)
		if err != nil {
			return err.Error()
		}
		if !tn.node.IsReady(ctx) {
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
			if !member.Voter {
				// A node with a new disk reports ready before it is a voter. Wait until it is a voter, or the next
				// fault would break the quorum.
				return member.Node + " is not a voter yet"
			}
		}
	}
	return ""
}

// findLeader returns the node that is currently the leader.
func (tc *testCluster) findLeader(ctx context.Context) (*testNode, error) {
	node, err := tc.region.AwaitLeader(ctx)
	if err != nil {
		return nil, err
	}
	for _, tn := range tc.nodes {
		if tn.node == node {
			return tn, nil
		}
	}
	return nil, fmt.Errorf("leader %s is not a node of this cluster", node.Name)
}

// nodesExcept returns all nodes other than the given one.
func (tc *testCluster) nodesExcept(exclude *testNode) []*testNode {
	var all []*testNode
	for _, tn := range tc.nodes {
		if tn != exclude {
			all = append(all, tn)
		}
	}
	return all
}

// close waits for the clients to exit, stops the cluster, and deletes its backups.
func (tc *testCluster) close() error {
	tc.running.Wait()
	err := errors.Join(tc.tables.close(), tc.region.Close())
	if closeErr := tc.recorder.close(); err == nil {
		err = closeErr
	}
	return errors.Join(err, os.RemoveAll(tc.backupDir))
}

// newRand returns a separate random number generator for a client. The same arguments always produce the same sequence.
func newRand(seed uint64, role string, i int) *rand.Rand {
	name := uint64(i)
	for _, c := range role {
		name = name*131 + uint64(c)
	}
	return rand.New(rand.NewPCG(seed, name))
}
