package alerts

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/test/region"
)

const (
	excluded = `domicile_cluster_divergence{state="excluded"}`
	disputed = `domicile_cluster_divergence{state="disputed"}`
)

func divergeOneNode(t *testing.T) []timeline {
	const page = "DomicileNodeExcluded us-3"
	r := startRegion(t, region.Options{})
	healthy := r.corruptLedgers(changeChecksum, r.Nodes[2])
	// The data is disputed for a moment, until the slower of the two other voters has responded.
	diverged := r.scrapeWhen(sumIs(excluded, 1), sumIs(disputed, 0), sumIs(ready, 2), hasOneLeader)
	// The excluded node is still scraped. It must not hide that the region then loses its leader.
	check(t, r.Nodes[0].Kill())
	leaderless := r.scrapeWhen(sumIs(ready, 0), sumIs(hasLeader, 0))
	pages := []string{page, noLeader, notReady}
	if sumIs(disputed, 1)(leaderless) == nil { // The survivor noticed the difference late, and now has no voter to ask.
		pages = append(pages, "DomicileDataDisputed")
	}
	return []timeline{{healthy.lasting(longEnough), diverged.lasting(1, page), leaderless.lasting(2, pages...)}}
}

// startDiskImage rolls one node back, so that the region elects a leader without a write that another node committed.
func startDiskImage(t *testing.T) []timeline {
	const term, applied = "domicile_cluster_term", "domicile_cluster_applied_index"
	r := startRegion(t, region.Options{Relays: true})
	witness, rolledBack, behind := r.Nodes[0], r.Nodes[1], r.Nodes[2]
	// The level cannot rise while a node is down, and a write that needs it would get 503 on every attempt.
	r.scrapeWhen(func(scrape) error { return r.AwaitLevel(t.Context(), levels.Max) })
	healthy, image := r.scrapeHealthy(), rolledBack.DataDir()+".image"
	check(t, errors.Join(behind.Kill(), rolledBack.Kill(), os.CopyFS(image, os.DirFS(rolledBack.DataDir())), rolledBack.Start()))
	r.scrapeWhen(isBetween(rolledBack, ready, 1, 1), isBetween(witness, ready, 1, 1))
	r.commitWrite(witness)
	// A follower acknowledges a forwarded write before it learns of the commit, and would drop the write without an alert.
	written := r.scrapeWhen(isBetween(rolledBack, ready, 1, 1))
	r.scrapeWhen(isBetween(witness, applied, written[rolledBack.Name][applied], math.Inf(1)))
	r.Isolate(witness)
	check(t, errors.Join(rolledBack.Kill(), os.RemoveAll(rolledBack.DataDir()), os.Rename(image, rolledBack.DataDir())))
	// Restart the other two until their term is the higher one. Otherwise the witness might become their leader.
	for attempt := 0; ; attempt++ {
		if attempt == 20 {
			t.Fatal("the witness still has the highest term")
		}
		check(t, errors.Join(rolledBack.Start(), behind.Start()))
		s := r.scrapeWhen(isBetween(rolledBack, ready, 1, 1), isBetween(behind, ready, 1, 1))
		if s[behind.Name][term] > s[witness.Name][term] {
			break
		}
		check(t, errors.Join(rolledBack.Kill(), behind.Kill()))
	}
	r.Reconnect(witness)
	conflict := r.scrapeWhen(isBetween(witness, excluded, 1, 1), sumIs(ready, 2), hasOneLeader)
	return []timeline{{healthy.lasting(longEnough), conflict.lasting(1, "DomicileNodeExcluded us-1")}}
}

// commitWrite returns once the node has acknowledged a write. It retries after a 503, which an election causes on a busy machine.
// Such an attempt may still have been applied, so each one has its own slug.
func (r scrapedRegion) commitWrite(node *region.Node) {
	r.t.Helper()
	for attempt, deadline := 0, time.Now().Add(waitTimeout); ; attempt++ {
		status, body, err := region.SendJSONRequest(r.t.Context(), r.Client, http.MethodPost, node.URL+"/api/v1/organizations",
			r.Operator, "application/json", map[string]string{"slug": fmt.Sprint("acme-", attempt), "name": "Acme"})
		check(r.t, err)
		if status == http.StatusCreated {
			return
		}
		if status != http.StatusServiceUnavailable || time.Now().After(deadline) {
			r.t.Fatalf("%s returned status %d: %s", node.Name, status, body)
		}
		time.Sleep(250 * time.Millisecond)
	}
}

func divergeAllChecksums(t *testing.T) []timeline {
	r := startRegion(t, region.Options{})
	healthy := r.corruptLedgers(changeChecksum, r.Nodes[1:]...)
	diverged := r.scrapeWhen(sumIs(disputed, 3), sumIs(ready, 1), hasOneLeader)
	return []timeline{{healthy.lasting(longEnough), diverged.lasting(2, "DomicileDataDisputed", notReady)}}
}

func divergeAllStates(t *testing.T) []timeline {
	r := startRegion(t, region.Options{})
	healthy := r.corruptLedgers(changeRecord, r.Nodes[1:]...)
	mismatched := r.scrapeHealthy(sumIs(`domicile_cluster_divergence{state="mismatched"}`, 3))
	return []timeline{{healthy.lasting(longEnough), mismatched.lasting(3, "DomicileDataMismatched")}}
}

// changeChecksum makes a ledger look as if it had applied an entry that no other node has.
func changeChecksum(s *state.State, variant int) { s.AddToChecksum([]byte{byte(variant)}) }

// changeRecord makes a ledger look as if the same entries had had a different effect.
func changeRecord(s *state.State, variant int) {
	s.PutLatestBackup(&directory.Backup{At: 1, Seq: uint64(variant)})
}

// corruptLedgers restarts the region after changing the ledger of each given node in a different way. It returns a
// scrape from before.
func (r scrapedRegion) corruptLedgers(change func(s *state.State, variant int), nodes ...*region.Node) scrape {
	r.t.Helper()
	// AwaitLevel gives up if a node responds slowly, so retry it.
	r.scrapeWhen(func(scrape) error { return r.AwaitLevel(r.t.Context(), levels.Max) })
	healthy := r.scrapeHealthy()
	check(r.t, r.Close())
	for variant, node := range nodes {
		committed := uint64(healthy[node.Name]["domicile_cluster_commit_index"])
		r.writeSnapshot(node, committed, func(s *state.State) { change(s, variant) })
	}
	for _, node := range r.Nodes {
		check(r.t, node.Start())
	}
	return healthy
}

// writeSnapshot applies the log of a stopped node up to an index, changes the result, and stores it as a snapshot.
func (r scrapedRegion) writeSnapshot(node *region.Node, index uint64, change func(*state.State)) {
	t := r.t
	t.Helper()
	keyring, err := seal.LoadKeyring(r.PKIFile("keyring.json"))
	check(t, err)
	credentials, err := seal.LoadPeerCredentials(r.PKIFile(node.Name+".pem"), r.PKIFile(node.Name+".key"), r.PKIFile("ca.pem"))
	check(t, err)
	disk, err := storage.Open(storage.Config{
		Dir: node.DataDir(), Keyring: keyring, Identity: credentials.Identity(), Logger: slog.New(slog.DiscardHandler),
		Stall: time.Hour, OnFailure: func(string, error) {}, Settings: storage.DefaultSettings(),
	})
	check(t, err)
	defer func() { check(t, disk.Close()) }()

	identity := state.Identity{Region: r.ID, Cluster: credentials.Identity().Cluster}
	ledger := fsm.New(identity, func(err error) { t.Fatal(err) })
	var entry, members raft.Log
	for i := range index {
		entry = raft.Log{}
		check(t, disk.Logs.GetLog(i+1, &entry))
		if entry.Type == raft.LogConfiguration {
			members = entry
		}
		ledger.Apply(&entry)
	}
	var original bytes.Buffer
	check(t, ledger.View().WriteSnapshot(&original))
	changed, err := state.Restore(&original, identity, levels.Max)
	check(t, err)
	change(changed)
	_, encoder := raft.NewInmemTransport("")
	sink, err := disk.Snapshots.Create(raft.SnapshotVersionMax, index, entry.Term, raft.DecodeConfiguration(members.Data),
		members.Index, encoder)
	check(t, err)
	check(t, errors.Join(changed.Publish().WriteSnapshot(sink), sink.Close()))
}
