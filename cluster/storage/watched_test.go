package storage

import (
	"io/fs"
	"slices"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
)

// failingDisk maps operations to the errors that they return. Each operation is still executed, which simulates a write
// whose sync fails.
type failingDisk map[string]error

func (d failingDisk) Call(op string, call func() error) error {
	if err := call(); err != nil {
		return err
	}
	return d[op]
}

// After an error, Raft assumes that nothing was written, although the outcome is actually unknown. The node must
// therefore stop before Raft sees the error.
func TestWriteFailure_stopsNode(t *testing.T) {
	diskFull := &fs.PathError{Op: "write", Path: boltFile, Err: syscall.ENOSPC}
	store := func(s *Storage) error { return s.Logs.StoreLogs(newLogEntries(4, 5, 1)) }
	remove := func(s *Storage) error { return s.Logs.DeleteRange(2, 3) }
	set := func(s *Storage) error { return s.Stable.Set([]byte("LastVoteCand"), []byte("eu-2")) }
	setNumber := func(s *Storage) error { return s.Stable.SetUint64([]byte("CurrentTerm"), 7) }
	tests := map[string]struct {
		op       string
		err      error
		calls    []func(s *Storage) error
		wantStop bool
	}{
		"entries":  {OpStoreLogs, syscall.EIO, []func(*Storage) error{store}, true},
		"deletion": {OpDeleteRange, syscall.EIO, []func(*Storage) error{remove}, true},
		"vote":     {OpSet, syscall.EIO, []func(*Storage) error{set}, true},
		"term":     {OpSet, syscall.EIO, []func(*Storage) error{setNumber}, true},
		"read-only disk": {
			OpStoreLogs, &fs.PathError{Op: "write", Err: syscall.EROFS}, []func(*Storage) error{store}, true,
		},
		"full disk, sync":                      {OpStoreLogs, syscall.ENOSPC, []func(*Storage) error{store}, true},
		"full disk, entries":                   {OpStoreLogs, diskFull, []func(*Storage) error{store}, false},
		"full disk, deletion":                  {OpDeleteRange, diskFull, []func(*Storage) error{remove}, false},
		"full disk, term":                      {OpSet, diskFull, []func(*Storage) error{setNumber}, true},
		"full disk, replacing deleted entries": {OpStoreLogs, diskFull, []func(*Storage) error{remove, store}, true},
		"full disk, over quota": {
			OpStoreLogs, &fs.PathError{Op: "write", Err: syscall.EDQUOT}, []func(*Storage) error{store}, false,
		},
		"failed read": {
			OpGetLog, syscall.EIO,
			[]func(*Storage) error{func(s *Storage) error { return s.Logs.GetLog(2, new(raft.Log)) }}, false,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bench := newFixture(t)
			s := bench.open(t)
			storeEntries(t, s.Logs, newLogEntries(1, 3, 1))
			closeStorage(t, s)
			bench.settings.Faults = failingDisk{test.op: test.err}
			s = bench.open(t)
			defer closeStorage(t, s)
			var err error
			for _, call := range test.calls {
				err = call(s)
			}
			assertErrorContains(t, err, test.err.Error())
			var want []string
			if test.wantStop {
				want = []string{test.op}
			}
			if !slices.Equal(bench.failed, want) {
				t.Errorf("OnFailure was called for %v, want %v", bench.failed, want)
			}
		})
	}
}
