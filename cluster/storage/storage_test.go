package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
	"go.etcd.io/bbolt"

	"domicile/internal/seal"
)

// marker is a sample of personal data. It must never appear in plaintext in any file.
const marker = "maria.rossi@example.com"

var testIdentity = seal.Identity{Region: "eu", Cluster: "6f1c2a9e-5b52-4c1e-9f0e-3a1d2c4b5a69", Node: "eu-1"}

// fixture opens a Storage repeatedly in the same directory, as a node does across restarts.
type fixture struct {
	dir      string
	ring     *seal.Keyring
	id       seal.Identity
	settings Settings
	stall    time.Duration
	onStall  func(string, time.Duration)
	restore  func(io.Reader) error
	reseal   bool
	failed   []string // operations that were reported to OnFailure
	log      *logBuffer
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	settings := DefaultSettings()
	// Report a fixed amount of free space, so that tests do not depend on the real disk.
	settings.DiskSpace = func(string) (free, total uint64, err error) { return 1 << 40, 1 << 41, nil }
	return &fixture{
		dir:      t.TempDir(),
		ring:     seal.GenerateKeyring(),
		id:       testIdentity,
		settings: settings,
		stall:    time.Minute,
		onStall:  func(op string, d time.Duration) { t.Errorf("%s stalled for %s", op, d) },
		log:      new(logBuffer),
	}
}

func (f *fixture) tryOpen() (*Storage, error) {
	return Open(Config{
		Reseal: f.reseal,
		Dir:    f.dir, Keyring: f.ring, Identity: f.id, OnStall: f.onStall, Stall: f.stall, Restore: f.restore,
		OnFailure: func(op string, _ error) { f.failed = append(f.failed, op) },
		Logger:    slog.New(slog.NewTextHandler(f.log, nil)), Settings: f.settings,
	})
}

// open opens the storage and fails the test on error. The caller should close it with closeStorage.
func (f *fixture) open(t *testing.T) *Storage {
	t.Helper()
	s, err := f.tryOpen()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.closeFiles() }) // in case the test fails before closing the storage
	return s
}

func closeStorage(t *testing.T, s *Storage) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// logBuffer collects log output. It is safe for concurrent use.
type logBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

// newLogEntries returns log entries for the given index range (inclusive) and term. Each entry contains the marker
// string.
func newLogEntries(first, last, term uint64) []*raft.Log {
	var logs []*raft.Log
	for i := first; i <= last; i++ {
		logs = append(logs, &raft.Log{
			Index:      i,
			Term:       term,
			Data:       fmt.Appendf(nil, "%s entry %d", marker, i),
			AppendedAt: time.Unix(1_700_000_000, int64(i)).UTC(),
		})
	}
	return logs
}

func storeEntries(t *testing.T, s raft.LogStore, logs []*raft.Log) {
	t.Helper()
	if err := s.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
}

// takeSnapshot writes a snapshot with the given content and returns its ID.
func takeSnapshot(t *testing.T, s raft.SnapshotStore, index, term uint64, content []byte) string {
	t.Helper()
	sink, err := s.Create(1, index, term, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sink.Write(content); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	return sink.ID()
}

func assertErrorContains(t *testing.T, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("got no error, want one that contains %q", parts)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q does not contain %q", err, part)
		}
	}
}

// pollUntil polls a condition until it is true, and fails the test after 20 seconds.
func pollUntil(t *testing.T, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for !ok() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s", what)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// metricValue returns the value of a counter or gauge.
func metricValue(t *testing.T, metric prometheus.Metric) float64 {
	t.Helper()
	var read dto.Metric
	if err := metric.Write(&read); err != nil {
		t.Fatal(err)
	}
	return read.GetCounter().GetValue() + read.GetGauge().GetValue()
}

// assertNoPlaintext fails the test if any file under dir contains the marker string.
func assertNoPlaintext(t *testing.T, dir string) {
	t.Helper()
	files := 0
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		files++
		content, err := os.ReadFile(path)
		if bytes.Contains(content, []byte(marker)) {
			t.Errorf("%s contains plaintext", path)
		}
		return err
	})
	if err != nil || files == 0 {
		t.Fatalf("searched %d files: %v", files, err)
	}
}

func TestStorage_writesNoPlaintext(t *testing.T) {
	t.Parallel()
	bench := newFixture(t)
	if _, _, err := LoadNodeFile(bench.dir, bench.id); err != nil {
		t.Fatal(err)
	}
	s := bench.open(t)
	logs := newLogEntries(1, 200, 1)
	logs[7].Extensions = []byte(marker)
	storeEntries(t, s.Logs, logs)
	takeSnapshot(t, s.Snapshots, 100, 1, bytes.Repeat([]byte(marker), 10_000))
	view := newBackupView(t, testIdentity, 1000)
	backup, err := os.Create(filepath.Join(bench.dir, "backup"))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(WriteBackup(backup, view, bench.ring, bench.id), backup.Close()); err != nil {
		t.Fatal(err)
	}
	assertNoPlaintext(t, bench.dir) // Check while the files are still open.
	closeStorage(t, s)
	assertNoPlaintext(t, bench.dir)
}

func TestStorage_persistsAcrossRestarts(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	storeEntries(t, s.Logs, newLogEntries(1, 30, 3))
	if err := s.Stable.SetUint64([]byte("CurrentTerm"), 3); err != nil {
		t.Fatal(err)
	}
	content := bytes.Repeat([]byte("0123456789"), 20_000)
	takeSnapshot(t, s.Snapshots, 10, 3, content)
	closeStorage(t, s)

	s = bench.open(t)
	defer closeStorage(t, s)
	first, err := s.Logs.FirstIndex()
	if first != 1 || err != nil {
		t.Errorf("first index %d, %v", first, err)
	}
	last, err := s.Logs.LastIndex()
	if last != 30 || err != nil {
		t.Errorf("last index %d, %v", last, err)
	}
	for _, want := range newLogEntries(1, 30, 3) {
		var got raft.Log
		if err := s.Logs.GetLog(want.Index, &got); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got.Data, want.Data) || got.Term != 3 || !got.AppendedAt.Equal(want.AppendedAt) {
			t.Errorf("GetLog(%d) = %+v", want.Index, got)
		}
	}
	if term, err := s.Stable.GetUint64([]byte("CurrentTerm")); term != 3 || err != nil {
		t.Errorf("term %d, %v", term, err)
	}
	if _, err := s.Stable.Get([]byte("absent")); err == nil || err.Error() != "not found" {
		t.Errorf("Get of a missing key returned %v; raft requires the text \"not found\"", err)
	}
	if err := s.Logs.GetLog(31, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("GetLog of a missing entry returned %v, want ErrLogNotFound", err)
	}
	metas, err := s.Snapshots.List()
	if err != nil || len(metas) != 1 || metas[0].Size != int64(len(content)) {
		t.Fatalf("snapshots %+v, %v", metas, err)
	}
	if err := s.CheckHealth(); err != nil {
		t.Error(err)
	}
}

// This test uses the production settings and measures the real disk.
func TestStorage_worksWithDefaultSettings(t *testing.T) {
	onStall := func(op string, d time.Duration) { t.Errorf("%s stalled for %s", op, d) }
	s, err := Open(Config{
		Dir: t.TempDir(), Keyring: seal.GenerateKeyring(), Identity: testIdentity, OnStall: onStall, Stall: time.Minute,
		Logger: slog.New(slog.DiscardHandler), Settings: DefaultSettings(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer closeStorage(t, s)
	storeEntries(t, s.Logs, newLogEntries(1, 1, 1))
	if err := s.Logs.StoreLog(newLogEntries(2, 2, 1)[0]); err != nil {
		t.Error(err)
	}
	if last, err := s.Logs.LastIndex(); last != 2 || err != nil {
		t.Errorf("last index %d, %v", last, err)
	}
}

func TestStorage_createsPrivateFiles(t *testing.T) {
	bench := newFixture(t)
	bench.dir = filepath.Join(bench.dir, "made", "here")
	if _, _, err := LoadNodeFile(bench.dir, bench.id); err != nil {
		t.Fatal(err)
	}
	closeStorage(t, bench.open(t))
	for name, want := range map[string]fs.FileMode{
		".": 0o700, nodeFile: 0o600, boltFile: 0o600, lockFile: 0o600, snapshotDirectory: 0o700,
	} {
		info, err := os.Stat(filepath.Join(bench.dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s has mode %o, want %o", name, got, want)
		}
	}
}

func TestOpen_failsIfDirectoryIsLocked(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	defer closeStorage(t, s)
	sink, err := s.Snapshots.Create(1, 5, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer sink.Cancel() // only for cleanup, so the error is ignored
	second := *bench
	second.settings.lockTimeout = 50 * time.Millisecond
	_, err = second.tryOpen()
	assertErrorContains(t, err, bench.dir, "in use by another process", "is this node already running?")
	if strings.Contains(bench.log.String(), "removed") {
		t.Error("the second process removed a snapshot that the first is still writing")
	}
}

// Open must fail if an external tool has locked raft.db, even if the data directory itself is not locked.
func TestOpen_failsIfLogFileIsLocked(t *testing.T) {
	bench := newFixture(t)
	closeStorage(t, bench.open(t))
	tool, err := bbolt.Open(filepath.Join(bench.dir, boltFile), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	bench.settings.lockTimeout = 50 * time.Millisecond
	_, err = bench.tryOpen()
	assertErrorContains(t, err, boltFile, "in use by another process")
	if err := tool.Close(); err != nil {
		t.Fatal(err)
	}
	closeStorage(t, bench.open(t))
}

// Open must wait for the lock, because the previous process may take a moment to exit.
func TestOpen_waitsForDirectoryLock(t *testing.T) {
	bench := newFixture(t)
	first := bench.open(t)
	opened := make(chan error)
	go func() {
		second, err := bench.tryOpen()
		if err == nil {
			err = second.Close()
		}
		opened <- err
	}()
	closeStorage(t, first)
	if err := <-opened; err != nil {
		t.Error(err)
	}
}

func TestLogBytesSinceSnapshot(t *testing.T) {
	s := newFixture(t).open(t)
	defer closeStorage(t, s)
	logs := newLogEntries(1, 10, 1)
	want := int64(0)
	for _, log := range logs {
		want += int64(len(log.Data) + seal.Overhead)
	}
	storeEntries(t, s.Logs, logs)
	if got := s.LogBytesSinceSnapshot(); got != want {
		t.Errorf("%d bytes, want %d", got, want)
	}
	// Entries appended while a snapshot is being written are not covered by it.
	sink, err := s.Snapshots.Create(1, 10, 1, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	late := newLogEntries(11, 11, 1)
	storeEntries(t, s.Logs, late)
	if _, err := io.WriteString(sink, "state"); err != nil {
		t.Fatal(err)
	}
	if got := s.LogBytesSinceSnapshot(); got <= want {
		t.Errorf("LogBytes() = %d, but an unfinished snapshot must not reduce it", got)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
	if got, want := s.LogBytesSinceSnapshot(), int64(len(late[0].Data)+seal.Overhead); got != want {
		t.Errorf("%d bytes after the snapshot, want %d", got, want)
	}
}

func TestStorage_exportsMetrics(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	defer closeStorage(t, s)
	storeEntries(t, s.Logs, newLogEntries(1, 10, 1))
	takeSnapshot(t, s.Snapshots, 10, 1, make([]byte, 12_345))
	s.space.measure()
	if got := metricValue(t, s.metrics.appendBytes); got != float64(s.tally.appended.Load()) {
		t.Errorf("append_bytes_total %v", got)
	}
	if got := metricValue(t, s.metrics.snapshotBytes); got != 12_345 {
		t.Errorf("snapshot_bytes %v", got)
	}
	for name, got := range map[string]float64{
		"log_file_bytes":  metricValue(t, s.metrics.fileBytes),
		"disk_free_bytes": metricValue(t, s.metrics.diskFreeBytes),
	} {
		if got <= 0 {
			t.Errorf("%s is %v", name, got)
		}
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(s.Collectors()...)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("%v %v", problems, err)
	}
}
