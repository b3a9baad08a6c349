package storage

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/test/wait"
)

func TestReseal_reencryptsAllData(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	old := bench.ring.ActiveID()
	entries := newLogEntries(1, copyEntries+1, 1)
	storeEntries(t, s.Logs, entries)
	takeSnapshot(t, s.Snapshots, 5, 1, []byte("older"))
	takeSnapshot(t, s.Snapshots, 9, 1, []byte(marker))
	closeStorage(t, s)
	bench.ring, bench.reseal = bench.ring.WithNewActiveKey(), true
	closeStorage(t, bench.open(t))

	var err error
	if bench.ring, err = bench.ring.WithoutKey(old); err != nil {
		t.Fatal(err)
	}
	s = bench.open(t)
	defer closeStorage(t, s)
	if meta, content := readNewestSnapshot(t, s); !s.IsResealed() || meta.Index != 9 || string(content) != marker {
		t.Errorf("the snapshot %+v has %q", meta, content)
	}
	for _, want := range entries {
		var got raft.Log
		if err := s.Logs.GetLog(want.Index, &got); err != nil || !bytes.Equal(got.Data, want.Data) {
			t.Fatalf("entry %d: %q, %v", want.Index, got.Data, err)
		}
	}
	assertNoPlaintext(t, bench.dir)
}

// newResealFixture returns a fixture whose storage reseals within milliseconds of a key change.
func newResealFixture(t *testing.T) *fixture {
	bench := newFixture(t)
	bench.reseal, bench.settings.tick = true, 2*time.Millisecond
	return bench
}

// findFilesSealedWith returns the files in dir that contain data sealed with the given key. It scans the raw bytes for
// encryption headers, so it also finds data in bbolt's free pages.
func findFilesSealedWith(t *testing.T, dir, key string) (paths []string) {
	t.Helper()
	id, _ := hex.DecodeString(key)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		raw, err := os.ReadFile(path)
		if bytes.Contains(raw, append([]byte{1}, id...)) || bytes.Contains(raw, append([]byte{2}, id...)) {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// assertLogsEqual fails the test if a log differs from an in-memory store that received the same calls.
func assertLogsEqual(t *testing.T, got raft.LogStore, want *raft.InmemStore, last uint64) {
	t.Helper()
	for index := uint64(1); index <= last; index++ {
		var a, b raft.Log
		errA, errB := got.GetLog(index, &a), want.GetLog(index, &b)
		if !errors.Is(errA, errB) || a.Term != b.Term || !bytes.Equal(a.Data, b.Data) {
			t.Fatalf("entry %d has term %d (%v), want term %d (%v)", index, a.Term, errA, b.Term, errB)
		}
	}
}

func requireNoError(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestReseal_handlesKeyRotationDuringWrites(t *testing.T) {
	t.Parallel()
	bench := newResealFixture(t)
	s, model := bench.open(t), raft.NewInmemStore()
	requireNoError(t, s.Stable.Set([]byte("LastVoteCand"), []byte("eu-2")))
	closeStorage(t, s) // Reopen the storage, so that the vote comes from a previous run.
	s, old := bench.open(t), bench.ring.ActiveID()
	last := uint64(2 * copyEntries)
	requireNoError(t, s.Logs.StoreLogs(newLogEntries(1, last, 1)), model.StoreLogs(newLogEntries(1, last, 1)))
	takeSnapshot(t, s.Snapshots, 9, 1, []byte(marker))
	if got := findFilesSealedWith(t, bench.dir, old); len(got) != 2 {
		t.Fatalf("before the rotation, the key is in %v, want the log and the snapshot", got)
	}

	var stop atomic.Bool
	var writer sync.WaitGroup
	term := uint64(1)
	writer.Go(func() {
		for !stop.Load() {
			// A new leader replaces the end of the log.
			term++
			entries := newLogEntries(last-1, last+2, term)
			err := errors.Join(s.Stable.SetUint64([]byte(CurrentTerm), term), s.Logs.DeleteRange(last-1, last),
				s.Logs.StoreLogs(entries),
				model.StoreLogs(entries), s.Logs.GetLog(5, new(raft.Log)))
			if last += 2; err != nil {
				t.Error(err)
				return
			}
		}
	})
	for range 3 {
		bench.ring.Replace(bench.ring.WithNewActiveKey())
		wait.Until(t, "the disk is resealed", s.IsResealed)
	}
	stop.Store(true)
	writer.Wait()
	if got := findFilesSealedWith(t, bench.dir, old); got != nil {
		t.Errorf("the old key is still in %v", got)
	}
	closeStorage(t, s)

	for _, id := range bench.ring.IDs() {
		if without, err := bench.ring.WithoutKey(id); err == nil {
			bench.ring = without
		}
	}
	bench.reseal = false
	s = bench.open(t)
	defer closeStorage(t, s)
	assertLogsEqual(t, s.Logs, model, last+1)
	vote, _ := s.Stable.Get([]byte("LastVoteCand"))
	if got, _ := s.Stable.GetUint64([]byte(CurrentTerm)); got != term || string(vote) != "eu-2" {
		t.Errorf("term %d and vote %q, want %d and eu-2", got, vote, term)
	}
	if meta, content := readNewestSnapshot(t, s); meta.Index != 9 || string(content) != marker {
		t.Errorf("the snapshot %+v has %q", meta, content)
	}
}

// The copy must include writes that happen after the affected entries were copied but before the files are swapped.
func TestLogCopy_replaysConcurrentWrites(t *testing.T) {
	t.Parallel()
	type store interface {
		raft.LogStore
		raft.StableStore
	}
	for name, write := range map[string]func(store) error{
		"append":      func(s store) error { return s.StoreLogs(newLogEntries(21, 25, 1)) },
		"after a gap": func(s store) error { return s.StoreLogs(newLogEntries(2*copyEntries, 2*copyEntries+1, 2)) },
		"overwrite":   func(s store) error { return s.StoreLogs(newLogEntries(18, 19, 2)) },
		"compact":     func(s store) error { return s.DeleteRange(1, 10) },
		"delete all":  func(s store) error { return s.DeleteRange(1, 20) },
		"replace tail": func(s store) error {
			return errors.Join(s.DeleteRange(15, 20), s.StoreLogs(newLogEntries(15, 16, 2)))
		},
		"vote": func(s store) error { return s.SetUint64([]byte(CurrentTerm), 7) },
	} {
		t.Run(name, func(t *testing.T) {
			s, model := newFixture(t).open(t), raft.NewInmemStore()
			defer closeStorage(t, s)
			disk := s.Stable.(store) // bypass the cache
			requireNoError(t, disk.StoreLogs(newLogEntries(1, 20, 1)), model.StoreLogs(newLogEntries(1, 20, 1)))
			c, err := beginLogCopy(s.bolt, s.resealer.config)
			requireNoError(t, err)
			if done, err := c.copyNextBatch(); !done || err != nil {
				t.Fatalf("step: %t, %v", done, err)
			}
			requireNoError(t, write(disk), write(model), c.replaceOriginal(), c.close())
			assertLogsEqual(t, disk, model, 2*copyEntries+2)
			got, _ := disk.GetUint64([]byte(CurrentTerm))
			if want, _ := model.GetUint64([]byte(CurrentTerm)); got != want {
				t.Errorf("term %d, want %d", got, want)
			}
		})
	}
}

func TestReseal_waitsForPendingSnapshot(t *testing.T) {
	bench := newResealFixture(t)
	s, old := bench.open(t), bench.ring.ActiveID()
	defer closeStorage(t, s)
	_, transport := raft.NewInmemTransport("")
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, 9, 1, raft.Configuration{}, 1, transport)
	requireNoError(t, err)
	bench.ring.Replace(bench.ring.WithNewActiveKey())
	wait.Until(t, "the resealer is waiting or done", func() bool {
		return s.IsResealed() || strings.Contains(bench.log.String(), "waiting for a snapshot")
	})
	_, err = sink.Write([]byte(marker))
	requireNoError(t, err, sink.Close())
	wait.Until(t, "the disk is resealed", s.IsResealed)
	if got := findFilesSealedWith(t, bench.dir, old); got != nil {
		t.Errorf("the old key is still in %v", got)
	}
	if _, content := readNewestSnapshot(t, s); string(content) != marker {
		t.Errorf("the snapshot has %q", content)
	}
}

// If a node stops with data on disk under two keys, it must finish resealing after the restart, even if the old key is
// active again.
func TestReseal_resumesAfterInterruption(t *testing.T) {
	bench := newResealFixture(t)
	var free atomic.Uint64
	free.Store(bench.settings.minFree + 1) // enough for writes, but not for a copy
	bench.settings.DiskSpace = func(string) (uint64, uint64, error) { return free.Load(), 1 << 41, nil }
	s, first := bench.open(t), bench.ring.ActiveID()
	bench.ring.Replace(bench.ring.WithNewActiveKey())
	second := bench.ring.ActiveID()
	wait.Until(t, "the resealer reports low disk space", func() bool {
		return strings.Contains(bench.log.String(), "Free up space")
	})
	storeEntries(t, s.Logs, newLogEntries(1, 3, 1))
	closeStorage(t, s)

	var err error
	bench.ring, err = bench.ring.WithActiveKey(first)
	requireNoError(t, err)
	s = bench.open(t)
	defer closeStorage(t, s)
	if s.IsResealed() || findFilesSealedWith(t, bench.dir, second) == nil {
		t.Fatalf("Resealed is %t, and the second key is in %v", s.IsResealed(), findFilesSealedWith(t, bench.dir, second))
	}
	free.Store(1 << 40)
	wait.Until(t, "the disk is resealed", s.IsResealed)
	if got := findFilesSealedWith(t, bench.dir, second); got != nil {
		t.Errorf("the second key is still in %v", got)
	}
}
