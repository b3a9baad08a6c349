package storage

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"domicile/internal/seal"
)

func (f *fixture) nodeConfig() Config {
	return Config{
		ForNode: true, Dir: f.dir, Keyring: f.ring, Identity: f.id, OnStall: f.onStall, Stall: f.stall,
		OnFailure: func(string, error) {}, Logger: slog.New(slog.NewTextHandler(f.log, nil)), Settings: f.settings,
	}
}

// readableEntries returns the indexes up to last that Raft could read.
func (f *fixture) readableEntries(t *testing.T, last uint64) (indexes []uint64) {
	t.Helper()
	store, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(f.dir, boltFile), BoltOptions: &bbolt.Options{ReadOnly: true}})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	log := newSealedLog(store, f.ring, f.id, nil, nil)
	for index := range last + 1 {
		if log.GetLog(index, new(raft.Log)) == nil {
			indexes = append(indexes, index)
		}
	}
	return indexes
}

func TestReadLogKeys_findsIntactExactlyWhatRaftCanRead(t *testing.T) {
	const entries = 20
	f, random := newFixture(t), rand.New(rand.NewPCG(1, 2))
	original, damaged := f.storeTerm(t, entries), 0
	used := len(bytes.TrimRight(original, "\x00"))
	original = original[:min(len(original), used+8*os.Getpagesize())] // Most of the file is unused.
	for round := range 40 {
		content := bytes.Clone(original)
		for range min(round, 3) { // Each stored entry begins with the name of its first field.
			from := random.IntN(used)
			if start := bytes.Index(original[from:], []byte("AppendedAt")); start >= 0 {
				content[from+start+random.IntN(120)] ^= 1 << random.IntN(8)
			}
		}
		if err := os.WriteFile(filepath.Join(f.dir, boltFile), content, 0o600); err != nil {
			t.Fatal(err)
		}
		keys, err := readLogKeys(f.nodeConfig())
		want := f.readableEntries(t, entries)
		if err != nil || !slices.Equal(keys.intact, want) {
			t.Fatalf("round %d: %v are intact (%v), want %v", round, keys.intact, err, want)
		}
		if len(want) < entries {
			damaged++
			if _, err := f.openForNode(Position{}); !errors.Is(err, seal.ErrUnknownKey) { // The damage can hit the key's ID.
				f.wantDamage(t, err)
			}
		}
	}
	if damaged < 20 {
		t.Errorf("only %d logs were damaged", damaged)
	}
}

func TestOpen_leavesTheLogUnchangedIfTheSnapshotIsRejected(t *testing.T) {
	f := newFixture(t)
	s := f.open(t)
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, 2, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	conflicting := []*raft.Log{{Index: 1, Term: 2}, {Index: 2, Term: 2}} // A repair would delete these.
	if err := errors.Join(sink.Close(), s.Logs.StoreLogs(conflicting), s.Close()); err != nil {
		t.Fatal(err)
	}
	before, _ := os.ReadFile(filepath.Join(f.dir, boltFile))
	config, errRejected := f.nodeConfig(), errors.New("rejected")
	config.Restore = func(io.Reader) error { return errRejected }
	if _, err := Open(config); !errors.Is(err, errRejected) {
		t.Fatalf("got %v", err)
	}
	if after, _ := os.ReadFile(filepath.Join(f.dir, boltFile)); len(after) == 0 || !bytes.Equal(before, after) {
		t.Error("raft.db has changed")
	}
}
