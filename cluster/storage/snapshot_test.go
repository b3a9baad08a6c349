package storage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"domicile/internal/seal"
)

func readSnapshot(t *testing.T, s raft.SnapshotStore, id string) (*raft.SnapshotMeta, []byte) {
	t.Helper()
	meta, plain, err := s.Open(id)
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(plain)
	if err := errors.Join(err, plain.Close()); err != nil {
		t.Fatal(err)
	}
	return meta, content
}

func TestSnapshot_roundTrip(t *testing.T) {
	s := newFixture(t).open(t)
	defer closeStorage(t, s)
	const chunk = 64 << 10
	for i, size := range []int{0, 1, 100, chunk - 1, chunk, chunk + 1, 3 * chunk, 3*chunk + 17, 1 << 20} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			content := bytes.Repeat([]byte("0123456789abcdef!"), size/17+1)[:size]
			id := takeSnapshot(t, s.Snapshots, uint64(10+i), 3, content)
			meta, got := readSnapshot(t, s.Snapshots, id)
			if !bytes.Equal(got, content) {
				t.Errorf("read %d bytes that differ from the written content", len(got))
			}
			if meta.Size != int64(size) || meta.Index != uint64(10+i) || meta.Term != 3 || meta.ID != id {
				t.Errorf("meta %+v", meta)
			}
			metas, err := s.Snapshots.List()
			if err != nil || len(metas) != min(i+1, retainedSnapshots) || metas[0].Size != int64(size) {
				t.Errorf("list %+v, %v", metas, err)
			}
		})
	}
}

// plaintextSize must match the streams that package seal writes, and must reject all lengths that no stream can have.
func TestPlaintextSize_matchesSealedStreams(t *testing.T) {
	box := seal.GenerateKeyring().Box("test")
	known := map[int64]int64{}
	for _, size := range []int64{
		0, 1, 2, sealedChunk - 1, sealedChunk, sealedChunk + 1, 2 * sealedChunk, 2*sealedChunk + 1, 500_000,
	} {
		var out bytes.Buffer
		w, err := box.NewWriter(&out, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(make([]byte, size)); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		known[int64(out.Len())] = size
		if got, ok := plaintextSize(int64(out.Len())); got != size || !ok {
			t.Errorf("a stream of %d bytes holds %d bytes, but plainSize returned %d, %v", out.Len(), size, got, ok)
		}
	}
	last := int64(-1)
	for sealed := int64(-5); sealed < 3*sealedChunk; sealed++ {
		size, ok := plaintextSize(sealed)
		if !ok {
			continue
		}
		if size != last+1 {
			t.Fatalf("plainSize(%d) = %d, but the previous valid size was %d", sealed, size, last)
		}
		last = size
	}
}

func TestSnapshotSink_cancelAndCloseAreIdempotent(t *testing.T) {
	s := newFixture(t).open(t)
	defer closeStorage(t, s)
	create := func() raft.SnapshotSink {
		sink, err := s.Snapshots.Create(1, 5, 1, raft.Configuration{}, 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(sink, "half a state"); err != nil {
			t.Fatal(err)
		}
		return sink
	}
	canceled := create()
	for range 2 { // Raft calls Cancel again after Persist has called it
		if err := canceled.Cancel(); err != nil {
			t.Error(err)
		}
	}
	if err := canceled.Close(); err == nil {
		t.Error("Close succeeded after Cancel")
	}
	if metas, err := s.Snapshots.List(); err != nil || len(metas) != 0 {
		t.Errorf("after Cancel: %+v, %v", metas, err)
	}
	closed := create()
	for range 2 { // Raft calls Close again after Persist has called it
		if err := closed.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := closed.Cancel(); err != nil {
		t.Error(err)
	}
	if metas, err := s.Snapshots.List(); err != nil || len(metas) != 1 {
		t.Errorf("after Close: %+v, %v", metas, err)
	}
}

func TestOpen_removesUnfinishedSnapshots(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	takeSnapshot(t, s.Snapshots, 5, 1, []byte("state"))
	sink, err := s.Snapshots.Create(1, 9, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(make([]byte, 200_000)); err != nil { // never closed, to simulate a crash
		t.Fatal(err)
	}
	closeStorage(t, s)
	unfinished := filepath.Join(bench.dir, snapshotDirectory, sink.ID()+temporarySuffix)
	if _, err := os.Stat(unfinished); err != nil {
		t.Fatal(err)
	}
	s = bench.open(t)
	defer closeStorage(t, s)
	if _, err := os.Stat(unfinished); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the unfinished snapshot was not removed: %v", err)
	}
	if metas, err := s.Snapshots.List(); err != nil || len(metas) != 1 || metas[0].Index != 5 {
		t.Errorf("snapshots %+v, %v", metas, err)
	}
}

// tamperWithSnapshot modifies a snapshot's state file and updates Raft's checksum to match, as anyone with access to
// the disk could.
func tamperWithSnapshot(t *testing.T, dir, id string, change func(state []byte) []byte) {
	t.Helper()
	statePath := filepath.Join(dir, snapshotDirectory, id, "state.bin")
	metaPath := filepath.Join(dir, snapshotDirectory, id, "meta.json")
	state, err := os.ReadFile(statePath)
	if err != nil {
		t.Fatal(err)
	}
	state = change(state)
	raw, err := os.ReadFile(metaPath)
	if err != nil {
		t.Fatal(err)
	}
	var meta map[string]any
	if err := json.Unmarshal(raw, &meta); err != nil {
		t.Fatal(err)
	}
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	sum.Write(state)
	meta["CRC"], meta["Size"] = sum.Sum(nil), len(state)
	if raw, err = json.Marshal(meta); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.WriteFile(statePath, state, 0o600), os.WriteFile(metaPath, raw, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestOpen_rejectsInvalidNewestSnapshot(t *testing.T) {
	t.Parallel()
	flip := func(at int) func([]byte) []byte {
		return func(state []byte) []byte {
			state[(at+len(state))%len(state)] ^= 1
			return state
		}
	}
	truncate := func(n int) func([]byte) []byte { return func(state []byte) []byte { return state[:len(state)-n] } }
	ring := seal.GenerateKeyring()
	tests := map[string]struct {
		change   func(state []byte) []byte
		id       seal.Identity
		ring     *seal.Keyring
		wantErr  error
		wantText []string
	}{
		"another region": {
			nil, seal.Identity{Region: "us", Cluster: testIdentity.Cluster}, ring, errForeignFile,
			[]string{`region "eu"`, `region "us"`},
		},
		"another cluster": {
			nil, seal.Identity{Region: "eu", Cluster: "another"}, ring, errForeignFile, []string{testIdentity.Cluster},
		},
		"another keyring": {
			nil, testIdentity, seal.GenerateKeyring(), seal.ErrUnknownKey, []string{"unknown key: " + ring.ActiveID()},
		},
		"altered label":         {flip(60), testIdentity, ring, nil, nil},
		"altered at the end":    {flip(-1), testIdentity, ring, seal.ErrNotAuthentic, nil},
		"altered in the middle": {flip(-100_000), testIdentity, ring, seal.ErrNotAuthentic, []string{"chunk"}},
		"truncated by a byte":   {truncate(1), testIdentity, ring, seal.ErrNotAuthentic, nil},
		"truncated by a chunk":  {truncate(sealedChunk + sealedTag), testIdentity, ring, seal.ErrNotAuthentic, nil},
		"truncated after the label": {
			func(state []byte) []byte { return state[:bytes.IndexByte(state, '\n')+1] }, testIdentity, ring,
			seal.ErrNotAuthentic, nil,
		},
		"empty": {func([]byte) []byte { return nil }, testIdentity, ring, seal.ErrNotAuthentic, nil},
		"not a snapshot": {
			func([]byte) []byte { return []byte("state\n") }, testIdentity, ring, seal.ErrNotAuthentic,
			[]string{"not a snapshot file"},
		},
		"newer format": {
			func(s []byte) []byte { return bytes.Replace(s, []byte("snapshot 1"), []byte("snapshot 2"), 1) },
			testIdentity, ring, nil, []string{"a newer one"},
		},
		"relabeled": {
			func(s []byte) []byte { return bytes.Replace(s, []byte(`"eu"`), []byte(`"us"`), 1) },
			seal.Identity{Region: "us", Cluster: testIdentity.Cluster}, ring, seal.ErrNotAuthentic, nil,
		},
		"another index": {
			func(s []byte) []byte { return bytes.Replace(s, []byte(`"index":20`), []byte(`"index":21`), 1) },
			testIdentity, ring, seal.ErrNotAuthentic, []string{"entry 21", "entry 20"},
		},
		"the older one's file": {nil, testIdentity, ring, seal.ErrNotAuthentic, []string{"entry 10", "entry 20"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bench := newFixture(t)
			bench.ring = ring
			s := bench.open(t)
			older := takeSnapshot(t, s.Snapshots, 10, 1, []byte("older"))
			newest := takeSnapshot(t, s.Snapshots, 20, 1, make([]byte, 250_000))
			closeStorage(t, s)
			if name == "the older one's file" {
				state, err := os.ReadFile(filepath.Join(bench.dir, snapshotDirectory, older, "state.bin"))
				if err != nil {
					t.Fatal(err)
				}
				test.change = func([]byte) []byte { return state }
			}
			if test.change != nil {
				tamperWithSnapshot(t, bench.dir, newest, test.change)
			}
			bench.id, bench.ring = test.id, test.ring
			bench.restore = func(in io.Reader) error {
				if _, err := io.Copy(io.Discard, in); err != nil {
					return errors.New("generic restore error that hides the cause")
				}
				return nil
			}
			s, err := bench.tryOpen()
			if err == nil {
				closeStorage(t, s)
			}
			assertErrorContains(t, err, append(test.wantText, newest, "rejoin the cluster")...)
			if test.wantErr != nil && !errors.Is(err, test.wantErr) {
				t.Errorf("got error %v, want %v", err, test.wantErr)
			}
		})
	}
}

func TestOpen_restoresNewestSnapshot(t *testing.T) {
	bench := newFixture(t)
	bench.restore = func(io.Reader) error { return errors.New("there is nothing to restore") }
	s := bench.open(t)
	takeSnapshot(t, s.Snapshots, 10, 1, []byte("older"))
	newest := takeSnapshot(t, s.Snapshots, 20, 1, []byte("newest"))
	closeStorage(t, s)

	var restored []byte
	bench.restore = func(in io.Reader) (err error) {
		restored, err = io.ReadAll(in)
		return err
	}
	closeStorage(t, bench.open(t))
	if string(restored) != "newest" {
		t.Errorf("restored %q", restored)
	}

	restoreErr := errors.New("run a newer release")
	bench.restore = func(io.Reader) error { return restoreErr }
	_, err := bench.tryOpen()
	assertErrorContains(t, err, newest)
	if !errors.Is(err, restoreErr) {
		t.Errorf("got error %v, want the error from Restore", err)
	}
}

func TestOpen_rejectsSnapshotWithInvalidMetadata(t *testing.T) {
	for name, meta := range map[string]string{"damaged": `{"Versi`, "unknown version": `{"Version":99}`} {
		t.Run(name, func(t *testing.T) {
			bench := newFixture(t)
			s := bench.open(t)
			takeSnapshot(t, s.Snapshots, 10, 1, []byte("older"))
			newest := takeSnapshot(t, s.Snapshots, 20, 1, []byte("newest"))
			closeStorage(t, s)
			path := filepath.Join(bench.dir, snapshotDirectory, newest, "meta.json")
			if err := os.WriteFile(path, []byte(meta), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := bench.tryOpen()
			assertErrorContains(t, err, newest, "meta.json", "rejoin the cluster")
		})
	}
}

// Open must treat snapshot 9 as older than snapshot 10, even though "9" sorts after "10" as a string.
func TestOpen_sortsSnapshotsNumerically(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	takeSnapshot(t, s.Snapshots, 9, 9, []byte("older"))
	takeSnapshot(t, s.Snapshots, 10, 10, []byte("newest"))
	closeStorage(t, s)
	closeStorage(t, bench.open(t))
}

func TestSnapshot_isDiscardedAfterWriteError(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	defer closeStorage(t, s)
	sink, err := s.Snapshots.Create(1, 5, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	ss := sink.(*sealedSink)
	ss.inner = failingSink{ss.inner}
	if _, err := sink.Write(make([]byte, 1<<20)); !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("Write returned %v, want io.ErrShortWrite", err)
	}
	if err := sink.Close(); !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("Close returned %v, want io.ErrShortWrite", err)
	}
	if err := sink.Close(); err == nil {
		t.Error("the second Close succeeded, want an error")
	}
	names, err := filepath.Glob(filepath.Join(bench.dir, snapshotDirectory, "*"))
	if err != nil || len(names) != 0 {
		t.Errorf("leftover files: %q, %v", names, err)
	}
}

// failingSink is a snapshot sink whose writes fail, as on a full disk.
type failingSink struct{ raft.SnapshotSink }

func (failingSink) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

// A snapshot must be discarded if its directory cannot be synced, because a crash could then lose its files. The loss
// would be permanent, since the log is compacted as soon as the snapshot exists.
func TestSnapshot_isDiscardedIfDirectorySyncFails(t *testing.T) {
	s := newFixture(t).open(t)
	defer closeStorage(t, s)
	var synced []os.DirEntry
	s.Snapshots.(*sealedSnapshots).syncDirectory = func(dir string) error {
		synced, _ = os.ReadDir(dir)
		return errors.New("sync failed")
	}
	_, transport := raft.NewInmemTransport("")
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, 7, 2, raft.Configuration{}, 1, transport)
	if err != nil {
		t.Fatal(err)
	}
	assertErrorContains(t, sink.Close(), "sync failed")
	if len(synced) != 2 || synced[0].Name() != "meta.json" || synced[1].Name() != stateFile {
		t.Errorf("synced a directory with %v, want the snapshot's two files", synced)
	}
	if metas, err := s.Snapshots.List(); err != nil || len(metas) != 0 {
		t.Errorf("snapshots: %v, %v; want none", metas, err)
	}
}
