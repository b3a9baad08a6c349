package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// raftBaseline is the argument that makes this program run as a node of the three-process Raft baseline. Each node uses
// Domicile's Raft settings, an on-disk raft-boltdb store with fsync, plain TCP on loopback, and a no-op FSM. The load
// is generated inside the leader's process, with one 1 KB command per log entry.
const raftBaseline = "yardstick-raft"

type nopFSM struct{}

func (nopFSM) Apply(*raft.Log) any                 { return nil }
func (nopFSM) Snapshot() (raft.FSMSnapshot, error) { return nopSnapshot{}, nil }
func (nopFSM) Restore(in io.ReadCloser) error      { return in.Close() }

type nopSnapshot struct{}

func (nopSnapshot) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (nopSnapshot) Release()                             {}

// serveRaft runs a Raft node and an HTTP server that controls it. The caller passes the HTTP listen address, the data
// directory, this node's Raft address, and the Raft addresses of all nodes.
//
// GET /run?callers=N&ms=M runs a measurement and returns the sample as JSON. It returns status 503 if the node is not
// the leader.
func serveRaft(address, dir string, own string, all []string) error {
	node, err := newRaftNode(dir, own, all)
	if err != nil {
		return err
	}
	http.HandleFunc("GET /run", func(w http.ResponseWriter, r *http.Request) {
		callers, _ := strconv.Atoi(r.FormValue("callers"))
		ms, _ := strconv.Atoi(r.FormValue("ms"))
		if node.State() != raft.Leader {
			http.Error(w, "not the leader", http.StatusServiceUnavailable)
			return
		}
		command := bytes.Repeat([]byte("x"), 1036)
		clients := make([]client, callers)
		for i := range clients {
			clients[i] = func() error { return node.Apply(command, time.Second).Error() }
		}
		s := runClients(clients, time.Duration(ms)*time.Millisecond, zeroCPUTime)
		if s.err != nil {
			http.Error(w, s.err.Error(), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"rate": s.rate, "p50": s.p50, "p99": s.p99})
	})
	return http.ListenAndServe(address, nil)
}

func newRaftNode(dir, own string, all []string) (*raft.Raft, error) {
	transport, err := raft.NewTCPTransportWithConfig(own, nil, &raft.NetworkTransportConfig{
		MaxPool: 3, MaxRPCsInFlight: 1, Timeout: 10 * time.Second, Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		return nil, err
	}
	store, err := raftboltdb.New(raftboltdb.Options{
		Path:        filepath.Join(dir, "raft.db"),
		BoltOptions: &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType},
	})
	if err != nil {
		return nil, err
	}
	cfg := raft.DefaultConfig()
	cfg.LocalID = raft.ServerID(own)
	cfg.HeartbeatTimeout = 200 * time.Millisecond
	cfg.ElectionTimeout = 200 * time.Millisecond
	cfg.LeaderLeaseTimeout = 200 * time.Millisecond
	cfg.CommitTimeout = 2 * time.Millisecond
	cfg.Logger = hclog.NewNullLogger()
	node, err := raft.NewRaft(cfg, nopFSM{}, store, store, raft.NewDiscardSnapshotStore(), transport)
	if err != nil {
		return nil, err
	}
	var servers raft.Configuration
	for _, address := range all {
		servers.Servers = append(servers.Servers, raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)})
	}
	return node, node.BootstrapCluster(servers).Error()
}

// startRaftNodes starts the three Raft processes and returns their HTTP addresses.
func startRaftNodes(ctx context.Context, dir string, ports []string) ([]string, error) {
	peers := ports[3:6]
	for i := range 3 {
		nodeDir, err := createDir(dir, "raft-"+strconv.Itoa(i))
		if err != nil {
			return nil, err
		}
		if _, err := startBaseline(ctx, raftBaseline, ports[i], append([]string{nodeDir, peers[i]}, peers...)...); err != nil {
			return nil, err
		}
	}
	return ports[:3], nil
}

// measureRaft finds the leader and has it run one measurement.
func measureRaft(addresses []string, callers int, d time.Duration) sample {
	for range 200 {
		for _, address := range addresses {
			s, isLeader := measureRaftNode(address, callers, d)
			if isLeader {
				return s
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	return sample{err: errors.New("bare raft: no leader")}
}

func measureRaftNode(address string, callers int, d time.Duration) (s sample, isLeader bool) {
	resp, err := http.Get(fmt.Sprintf("http://%s/run?callers=%d&ms=%d", address, callers, d.Milliseconds()))
	if err != nil {
		return sample{err: err}, true
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if resp.StatusCode == http.StatusServiceUnavailable {
		return sample{}, false
	}
	if err != nil || resp.StatusCode != http.StatusOK {
		return sample{err: fmt.Errorf("bare raft: status %d: %s: %w", resp.StatusCode, raw, err)}, true
	}
	var result struct {
		Rate float64       `json:"rate"`
		P50  time.Duration `json:"p50"`
		P99  time.Duration `json:"p99"`
	}
	if err := json.Unmarshal(raw, &result); err != nil {
		return sample{err: err}, true
	}
	return sample{rate: result.Rate, p50: result.P50, p99: result.P99}, true
}

func createDir(parent, name string) (string, error) {
	dir := filepath.Join(parent, name)
	return dir, os.MkdirAll(dir, 0o700)
}
