package storage

import (
	"bytes"
	"testing"

	"github.com/hashicorp/raft"
)

func TestReseal_leavesNothingUnderTheOldKey(t *testing.T) {
	bench := newWorkbench(t)
	s, old, entries := bench.open(t), bench.ring.ActiveID(), logEntries(1, 3*resealAtOnce+1, 1)
	storeEntries(t, s.Logs, entries)
	takeSnapshot(t, s.Snapshots, 5, 1, []byte("older"))
	takeSnapshot(t, s.Snapshots, 9, 1, []byte(marker))
	closeStorage(t, s)
	bench.ring, bench.reseal = bench.ring.Rotate(), true
	closeStorage(t, bench.open(t))

	var err error
	if bench.ring, err = bench.ring.Without(old); err != nil {
		t.Fatal(err)
	}
	s = bench.open(t)
	defer closeStorage(t, s)
	if meta, content := readNewest(t, s); !s.Resealed || meta.Index != 9 || string(content) != marker {
		t.Errorf("the snapshot %+v has %q", meta, content)
	}
	for _, want := range entries {
		var got raft.Log
		if err := s.Logs.GetLog(want.Index, &got); err != nil || !bytes.Equal(got.Data, want.Data) {
			t.Fatalf("entry %d: %q, %v", want.Index, got.Data, err)
		}
	}
	wantNoMarker(t, bench.dir)
}
