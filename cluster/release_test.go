package cluster_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/fsm/wire"
)

func openStorage(t *testing.T, config cluster.Config) *storage.Storage {
	t.Helper()
	disk, err := storage.Open(storage.Config{
		Dir: config.DataDir, Keyring: config.Keyring, Identity: config.Credentials.Identity(), Stall: time.Minute, Logger: config.Logger,
		Settings: storage.DefaultSettings(),
	})
	if err != nil {
		t.Fatal(err)
	}
	return disk
}

// newStoppedCluster returns three stopped nodes whose logs rise to the given level, and their addresses.
func newStoppedCluster(t *testing.T, level uint64) (c *clustertest.Cluster, members []peer.Address) {
	t.Helper()
	c = clustertest.New(t, 3, clustertest.Options{})
	killAll(c)
	var voters raft.Configuration
	for i := range 3 {
		c.Wipe(i)
		incarnation, _, err := storage.LoadNodeFile(c.DataDir(i), c.Config(i).Credentials.Identity())
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, peer.Address{ID: peer.NewServerID(c.Name(i), incarnation), Host: c.Addresses()[i]})
		voters.Servers = append(voters.Servers, raft.Server{ID: members[i].ID, Address: members[i].ServerAddress()})
	}
	now, identity := directory.Time(time.Now().UnixMicro()), c.Config(0).Credentials.Identity()
	raise := command.Command{Deadline: now + 1, Payload: &command.RaiseLevel{Level: level}}
	entry := command.Entry{Region: identity.Region, Cluster: identity.Cluster, At: now, Commands: [][]byte{raise.Encode()}}
	for i := range 3 {
		disk, settings := openStorage(t, c.Config(i)), raft.DefaultConfig()
		settings.LocalID = members[i].ID
		if err := raft.BootstrapCluster(settings, disk.Logs, disk.Stable, disk.Snapshots, nil, voters); err != nil {
			t.Fatal(err)
		}
		if err := disk.Logs.StoreLog(&raft.Log{Index: 2, Term: 1, Data: entry.Encode()}); err != nil {
			t.Fatal(err)
		}
		if err := disk.Close(); err != nil {
			t.Fatal(err)
		}
	}
	return c, members
}

// olderPeer speaks the protocols of the release that has its level. It reports that level, and counts the Raft traffic that it gets.
type olderPeer struct {
	config    cluster.Config
	self      peer.Address
	level     uint64
	raftBytes atomic.Int64
}

const (
	callProgress = 8
	silent       = 0 // the level of a peer that never responds
)

func (p *olderPeer) raftProtocols() []string {
	if p.level < levels.V0_43 {
		return []string{"domicile-raft/1"}
	}
	return []string{fmt.Sprint("domicile-raft/", p.level), "domicile-raft/1"}
}

func startOlderPeer(t *testing.T, config cluster.Config, self peer.Address, level uint64) *olderPeer {
	t.Helper()
	listener, err := config.Bind(t.Context(), config.Listen)
	if err != nil {
		t.Fatal(err)
	}
	p := &olderPeer{config: config, self: self, level: level}
	var served sync.WaitGroup
	t.Cleanup(served.Wait)
	context.AfterFunc(t.Context(), func() { _ = listener.Close() })
	served.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			context.AfterFunc(t.Context(), func() { _ = conn.Close() })
			served.Go(func() { p.serve(conn) })
		}
	})
	return p
}

func (p *olderPeer) serve(plain net.Conn) {
	defer plain.Close()
	config := p.config.Credentials.ServerConfig()
	config.NextProtos = append(p.raftProtocols(), peer.ProtocolCall)
	conn := tls.Server(plain, config)
	var helloSize uint16
	r := bufio.NewReader(conn)
	if binary.Read(r, binary.BigEndian, &helloSize) != nil {
		return
	}
	_, _ = r.Discard(int(helloSize))
	if conn.ConnectionState().NegotiatedProtocol != peer.ProtocolCall {
		if _, err := r.ReadByte(); err == nil {
			p.raftBytes.Add(1)
		}
		return
	}
	for f, err := peer.ReadFrame(r); err == nil; f, err = peer.ReadFrame(r) {
		if f.Kind == callProgress && p.level != silent {
			w := wire.NewWriter([]byte{0})
			w.Uint(2)
			w.Uint(1)
			w.Uint(p.level)
			w.Text(fmt.Sprint("release-", p.level))
			_ = peer.NewOutbox().Send(conn, peer.KindResponse, f.Number, w.Bytes())
		}
	}
}

// lead sends a node the heartbeat of a leader in the given term.
func (p *olderPeer) lead(t *testing.T, to peer.Address, term uint64) error {
	transport := raft.NewNetworkTransport(olderStream{p, t.Context()}, 0, 5*time.Second, io.Discard)
	defer transport.Close()
	request := raft.AppendEntriesRequest{Term: term, RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(p.self.ID), Addr: []byte(p.self.ServerAddress()),
	}}
	return transport.AppendEntries(to.ID, to.ServerAddress(), &request, new(raft.AppendEntriesResponse))
}

// olderStream implements the dialing side of raft.StreamLayer.
type olderStream struct {
	*olderPeer
	ctx context.Context
}

func (s olderStream) Accept() (net.Conn, error) { return nil, net.ErrClosed }
func (s olderStream) Close() error              { return nil }
func (s olderStream) Addr() net.Addr            { return s.self }

func (s olderStream) Dial(server raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	to := peer.ParseAddress(server)
	plain, err := s.config.Dial(s.ctx, to.Host)
	if err != nil {
		return nil, err
	}
	config := s.config.Credentials.ClientConfig(peer.NodeName(to.ID))
	config.NextProtos = s.raftProtocols()
	var hello wire.Writer
	hello.Text(string(to.ID))
	hello.Text(string(s.self.ID))
	hello.Text(s.self.Host)
	conn := tls.Client(plain, config)
	_, err = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(hello.Bytes()))), hello.Bytes()...))
	return conn, err
}

func TestOlderPeer_isRefusedAndChangesNothing(t *testing.T) {
	for name, level := range map[string]uint64{"v0.41": levels.V0_41, "v0.42": levels.V0_42} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c, members := newStoppedCluster(t, level)
				old, node := startOlderPeer(t, c.Config(1), members[1], level), c.Start(0)
				if err := old.lead(t, members[0], 7); err == nil {
					t.Error("the node followed the old leader")
				}
				time.Sleep(10 * time.Second)
				const want = "node-1 runs another release, but only v0.43 can run beside this release. Stop all nodes"
				if status := node.Status(); !strings.Contains(status.Ready, want) || status.Term != 1 || status.Last != 2 {
					t.Errorf("the node is in term %d with %d entries, and reports %q", status.Term, status.Last, status.Ready)
				}
				if old.raftBytes.Load() != 0 {
					t.Error("the node asked the old peer for its vote")
				}
			})
		})
	}
}

func TestOlderPeer_ofPreviousReleaseIsAccepted(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, members := newStoppedCluster(t, levels.Previous)
		old, node := startOlderPeer(t, c.Config(1), members[1], levels.Previous), c.Start(0)
		if err := old.lead(t, members[0], 7); err != nil || node.Status().Term != 7 {
			t.Errorf("the node is in term %d: %v", node.Status().Term, err)
		}
		clustertest.Eventually(t, "the node asks for a vote", func() bool { return old.raftBytes.Load() > 0 }, nil)
	})
}

func TestLevel_majorityReachesPreviousReleaseAndAllNodesTheNewest(t *testing.T) {
	for name, startThird := range map[string]bool{"a node is down": false, "a node runs v0.42": true} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c, members := newStoppedCluster(t, levels.V0_19)
				old := new(olderPeer)
				if startThird {
					old = startOlderPeer(t, c.Config(2), members[2], levels.V0_42)
				}
				c.Start(0)
				c.Start(1)
				c.WaitReady()
				propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
				time.Sleep(10 * time.Second)
				if level := confirmedView(t, c.Node(1)).Level(); level != levels.Previous || old.raftBytes.Load() != 0 {
					t.Errorf("the level is %d, and the old peer got %d requests", level, old.raftBytes.Load())
				}
				if !startThird {
					c.Start(2)
					c.WaitIdle()
					c.WaitForEqualDigests()
				}
			})
		})
	}
}

func TestLevel_belowPreviousReleaseNodesServeNothing(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, members := newStoppedCluster(t, levels.V0_41)
		startOlderPeer(t, c.Config(2), members[2], silent) // The leader waits for its level for a second or two.
		c.Start(0)
		c.Start(1)
		leader := c.Node(c.WaitForLeader())
		clustertest.Eventually(t, "the old data is applied", func() bool { return leader.Status().Level == levels.V0_41 }, nil)
		if view, err := leader.View(t.Context(), state.Confirmed()); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("got a view at level %d: %v", view.Level(), err)
		}
		if leader.CheckReady() == nil {
			t.Error("the node is ready")
		}
		if result := propose(t, leader, clustertest.CreateOrganizationCommand(1)); result.Seq <= 2 {
			t.Errorf("the write got seq %d, before the level rose", result.Seq)
		}
	})
}

func TestLevel_nodeThatWaitsNamesTheOldPeer(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, members := newStoppedCluster(t, levels.V0_41)
		disk := new(cluster.FaultyDisk)
		disk.Full.Store(true) // The leader cannot raise the level.
		startOlderPeer(t, c.Config(2), members[2], levels.V0_41)
		var nodes []*cluster.Node
		for i := range 2 {
			node, err := cluster.StartWithDisk(t.Context(), c.Config(i), disk)
			if err != nil {
				t.Fatal(err)
			}
			defer node.Shutdown(t.Context())
			nodes = append(nodes, node)
		}
		clustertest.Eventually(t, "a node names the peer", func() bool {
			return strings.Contains(fmt.Sprint(nodes[0].CheckReady(), nodes[1].CheckReady()), "raised from 24: node-2 runs another release")
		}, func() any { return nodes[0].CheckReady() })
	})
}

func TestStart_refusesLogOfLevelBetweenReleasesUnchanged(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, _ := newStoppedCluster(t, 20)
		if _, err := cluster.Start(t.Context(), c.Config(0)); !strings.Contains(fmt.Sprint(err), "level 20, from a build between two releases; run v0.42 first") {
			t.Fatalf("the node started: %v", err)
		}
		disk := openStorage(t, c.Config(0))
		defer disk.Close()
		last, _ := disk.Logs.LastIndex()
		if term, _ := disk.Stable.GetUint64([]byte(storage.CurrentTerm)); term != 1 || last != 2 {
			t.Errorf("the node is in term %d with %d entries", term, last)
		}
	})
}
