package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func (f *fixture) openForNode(committed Position) (*Storage, error) {
	config := f.nodeConfig()
	config.Committed = committed
	return Open(config)
}

// storeTerm writes entries of term 2, of which some span several pages, and returns the content of raft.db.
func (f *fixture) storeTerm(t *testing.T, entries int) []byte {
	t.Helper()
	s, err := f.openForNode(Position{})
	if err != nil {
		t.Fatal(err)
	}
	var logs []*raft.Log
	for i := 1; i <= entries; i++ {
		logs = append(logs, &raft.Log{Index: uint64(i), Term: 2, Data: bytes.Repeat([]byte{'x'}, 100+i%10*i%3*4000)})
	}
	if err := errors.Join(s.Stable.SetUint64([]byte(CurrentTerm), 2), s.Logs.StoreLogs(logs), s.Close()); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(filepath.Join(f.dir, boltFile))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func (f *fixture) wantDamage(t *testing.T, err error) {
	t.Helper()
	if _, ok := errors.AsType[*DamageError](err); !ok || !strings.Contains(err.Error(), f.dir) || strings.Contains(err.Error(), "\n") {
		t.Errorf("the error is %v, want one line that names the damaged file", err)
	}
}

func TestOpen_refusesDamagedLogOrHasEveryEntry(t *testing.T) {
	const entries = 20
	f := newFixture(t)
	if _, _, err := LoadNodeFile(f.dir, f.id); err != nil {
		t.Fatal(err)
	}
	intact, pageSize, refused := f.storeTerm(t, entries), os.Getpagesize(), 0
	for start := 0; start < len(bytes.TrimRight(intact, "\x00")); start += pageSize {
		zeroed := bytes.Clone(intact)
		clear(zeroed[start : start+pageSize])
		for kind, content := range map[string][]byte{"zeroed": zeroed, "truncated": intact[:start+100]} {
			t.Run(fmt.Sprint(kind, " page ", start/pageSize), func(t *testing.T) {
				if err := os.WriteFile(filepath.Join(f.dir, boltFile), content, 0o600); err != nil {
					t.Fatal(err)
				}
				if err := CheckDataDir(f.dir, f.ring, f.id); err != nil { // The systemd unit runs this check first.
					f.wantDamage(t, err)
				}
				s, err := f.openForNode(Position{})
				if err != nil {
					refused++
					f.wantDamage(t, err)
					return
				}
				defer s.Close()
				for index := range uint64(entries) { // The page was unused.
					if err := s.Logs.GetLog(index+1, new(raft.Log)); err != nil {
						t.Error(err)
					}
				}
			})
		}
	}
	if refused < entries {
		t.Errorf("only %d files were refused", refused)
	}
}

func TestOpen_refusesLogThatHasLostWhatWasCommitted(t *testing.T) {
	for name, test := range map[string]struct {
		damage    func(path string) error
		committed Position
	}{
		"deleted":         {os.Remove, Position{3, 2}},
		"emptied":         {func(path string) error { return os.Truncate(path, 0) }, Position{3, 2}},
		"an earlier copy": {func(string) error { return nil }, Position{4, 2}},
		"an earlier term": {func(string) error { return nil }, Position{3, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.storeTerm(t, 3)
			if err := test.damage(filepath.Join(f.dir, boltFile)); err != nil {
				t.Fatal(err)
			}
			for range 2 { // A supervisor tries again.
				_, err := f.openForNode(test.committed)
				f.wantDamage(t, err)
			}
			if err := f.open(t).Close(); err != nil { // A restore may use what is left.
				t.Error(err)
			}
		})
	}
}

func TestBeginRun_countsUncleanExitsForAnHour(t *testing.T) {
	dir, now, logger := t.TempDir(), time.Unix(1_800_000_000, 0), slog.New(slog.DiscardHandler)
	start := func(after time.Duration, want int) *runRecord {
		t.Helper()
		now = now.Add(after)
		r := beginRun(dir, now, logger)
		if got := len(r.recent(now)); got != want {
			t.Errorf("%d unclean exits, want %d", got, want)
		}
		return r
	}
	start(0, 0)
	start(time.Minute, 1)
	if err := start(30*time.Minute, 2).write(dir, false); err != nil {
		t.Fatal(err)
	}
	start(time.Minute, 2)
	start(40*time.Minute, 2)
	if err := os.WriteFile(filepath.Join(dir, runsFile), []byte("{\"runn"), 0o600); err != nil {
		t.Fatal(err)
	}
	start(0, 0)
}
