package storage

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"domicile/internal/seal"
)

// newTestSealedLog returns a sealedLog that wraps the given store directly, without the cache or the watchdog.
func newTestSealedLog(t testing.TB, bolt raft.LogStore, ring *seal.Keyring, id seal.Identity) *sealedLog {
	t.Helper()
	return newSealedLog(bolt, ring, id, new(logByteCounter), newMetrics())
}

func openTestBolt(t testing.TB) *raftboltdb.BoltStore {
	t.Helper()
	bolt, err := openBolt(DefaultSettings(), t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bolt.Close() })
	return bolt
}

func TestSealedLog_roundTrip(t *testing.T) {
	bolt := openTestBolt(t)
	sealed := newTestSealedLog(t, bolt, seal.GenerateKeyring(), testIdentity)
	tests := []raft.Log{
		{Index: 1, Term: 1, Type: raft.LogNoop},
		{Index: 2, Term: 1, Data: []byte("x")},
		{Index: 3, Term: 2, Data: []byte("data"), Extensions: []byte("extensions")},
		{Index: 4, Term: 2, Extensions: []byte("extensions only")},
		{Index: 5, Term: 2, Type: raft.LogConfiguration, Data: make([]byte, 1<<20)},
	}
	var logs []*raft.Log
	for i := range tests {
		log := tests[i]
		logs = append(logs, &log)
	}
	storeEntries(t, sealed, logs)
	if err := sealed.StoreLog(&raft.Log{Index: 6, Term: 2, Data: []byte("reuses the scratch memory")}); err != nil {
		t.Fatal(err)
	}
	for i, want := range tests {
		if !bytes.Equal(logs[i].Data, want.Data) || !bytes.Equal(logs[i].Extensions, want.Extensions) {
			t.Errorf("StoreLogs changed the caller's entry %d", want.Index)
		}
		var got raft.Log
		if err := sealed.GetLog(want.Index, &got); err != nil {
			t.Fatal(err)
		}
		if got.Index != want.Index || got.Term != want.Term || got.Type != want.Type ||
			!bytes.Equal(got.Data, want.Data) || !bytes.Equal(got.Extensions, want.Extensions) {
			t.Errorf("GetLog(%d) = %+v", want.Index, got)
		}
		var raw raft.Log
		if err := bolt.GetLog(want.Index, &raw); err != nil {
			t.Fatal(err)
		}
		if len(raw.Data) != len(want.Data)+seal.Overhead {
			t.Errorf("entry %d is stored in %d bytes for %d bytes of plaintext", want.Index, len(raw.Data), len(want.Data))
		}
	}
}

func TestSealedLog_rejectsAlteredEntries(t *testing.T) {
	tests := map[string]func(logs map[uint64]*raft.Log) *raft.Log{
		"data": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Data[len(m[2].Data)-1] ^= 1
			return m[2]
		},
		"data truncated": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Data = m[2].Data[:20]
			return m[2]
		},
		"data removed": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Data = nil
			return m[2]
		},
		"salt": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Data[10] ^= 1
			return m[2]
		},
		"term": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Term++
			return m[2]
		},
		"type": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Type = raft.LogNoop
			return m[2]
		},
		"extensions": func(m map[uint64]*raft.Log) *raft.Log {
			m[3].Extensions[70] ^= 1
			return m[3]
		},
		"extensions removed": func(m map[uint64]*raft.Log) *raft.Log {
			m[3].Extensions = nil
			return m[3]
		},
		"extensions added": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Extensions = m[3].Extensions
			return m[2]
		},
		"data and extensions swapped": func(m map[uint64]*raft.Log) *raft.Log {
			m[3].Data, m[3].Extensions = m[3].Extensions, m[3].Data
			return m[3]
		},
		"another entry": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Data = m[1].Data
			return m[2]
		},
		"plaintext": func(m map[uint64]*raft.Log) *raft.Log {
			m[2].Data = bytes.Repeat([]byte("forged"), 30)
			return m[2]
		},
	}
	for name, alter := range tests {
		t.Run(name, func(t *testing.T) {
			bolt := openTestBolt(t)
			sealed := newTestSealedLog(t, bolt, seal.GenerateKeyring(), testIdentity)
			logs := newLogEntries(1, 3, 1)
			logs[2].Extensions = []byte("extensions")
			storeEntries(t, sealed, logs)
			raw := map[uint64]*raft.Log{}
			for i := uint64(1); i <= 3; i++ {
				raw[i] = new(raft.Log)
				if err := bolt.GetLog(i, raw[i]); err != nil {
					t.Fatal(err)
				}
			}
			altered := alter(raw)
			storeEntries(t, bolt, []*raft.Log{altered})
			err := sealed.GetLog(altered.Index, new(raft.Log))
			if !errors.Is(err, seal.ErrNotAuthentic) {
				t.Fatalf("got error %v, want ErrNotAuthentic", err)
			}
			assertErrorContains(t, err, fmt.Sprintf("cannot decrypt log entry %d", altered.Index))
		})
	}
}

// An intact record that was moved to another index still decrypts, so GetLog must also check the index stored in the
// record.
func TestSealedLog_rejectsMovedRecords(t *testing.T) {
	moved := singleRecordStore{newLogEntries(1, 1, 1)[0]}
	sealed := newTestSealedLog(t, &moved, seal.GenerateKeyring(), testIdentity)
	if err := sealed.GetLog(7, new(raft.Log)); !errors.Is(err, seal.ErrNotAuthentic) {
		t.Errorf("got error %v, want ErrNotAuthentic", err)
	}
}

// singleRecordStore is a raft.LogStore that returns the same record for every index, to simulate a tampered file.
type singleRecordStore struct{ record *raft.Log }

func (s *singleRecordStore) FirstIndex() (uint64, error) { return 1, nil }
func (s *singleRecordStore) LastIndex() (uint64, error)  { return 9, nil }
func (s *singleRecordStore) GetLog(_ uint64, log *raft.Log) error {
	*log = *s.record
	return nil
}
func (s *singleRecordStore) StoreLog(log *raft.Log) error {
	s.record = log
	return nil
}
func (s *singleRecordStore) StoreLogs(logs []*raft.Log) error {
	s.record = logs[0]
	return nil
}
func (s *singleRecordStore) DeleteRange(uint64, uint64) error { return nil }

func TestSealedLog_rejectsWrongClusterOrKey(t *testing.T) {
	ring := seal.GenerateKeyring()
	bolt := openTestBolt(t)
	storeEntries(t, newTestSealedLog(t, bolt, ring, testIdentity), newLogEntries(1, 1, 1))
	tests := map[string]struct {
		ring *seal.Keyring
		id   seal.Identity
		want error
	}{
		"another node of the same cluster": {
			ring, seal.Identity{Region: testIdentity.Region, Cluster: testIdentity.Cluster, Node: "eu-2"}, nil,
		},
		"another region": {
			ring, seal.Identity{Region: "us", Cluster: testIdentity.Cluster}, seal.ErrNotAuthentic,
		},
		"another cluster": {ring, seal.Identity{Region: "eu", Cluster: "another"}, seal.ErrNotAuthentic},
		"another keyring": {seal.GenerateKeyring(), testIdentity, seal.ErrUnknownKey},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var got raft.Log
			err := newTestSealedLog(t, bolt, test.ring, test.id).GetLog(1, &got)
			if !errors.Is(err, test.want) {
				t.Errorf("got error %v, want %v", err, test.want)
			}
			if err != nil && got.Data != nil {
				t.Error("GetLog returned data along with an error")
			}
		})
	}
}

func TestSealedLog_usesNewKeyAfterRotation(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	storeEntries(t, s.Logs, newLogEntries(1, 3, 1))
	takeSnapshot(t, s.Snapshots, 2, 1, []byte("old"))
	closeStorage(t, s)

	oldRing := bench.ring
	bench.ring = oldRing.WithNewActiveKey()
	s = bench.open(t)
	storeEntries(t, s.Logs, newLogEntries(4, 6, 1))
	for index, ring := range map[uint64]*seal.Keyring{1: oldRing, 3: oldRing, 4: bench.ring, 6: bench.ring} {
		var log, raw raft.Log
		if err := s.Logs.GetLog(index, &log); err != nil {
			t.Fatal(err)
		}
		if err := s.bolt.GetLog(index, &raw); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%x", raw.Data[1:5]); got != ring.ActiveID() {
			t.Errorf("entry %d is sealed with key %s, want %s", index, got, ring.ActiveID())
		}
	}
	takeSnapshot(t, s.Snapshots, 5, 1, []byte("new"))
	closeStorage(t, s)

	bench.ring = oldRing // the old keyring lacks the new key
	_, err := bench.tryOpen()
	if !errors.Is(err, seal.ErrUnknownKey) {
		t.Fatalf("got error %v, want ErrUnknownKey", err)
	}
}

func TestStorage_reportsDamagedEntry(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	storeEntries(t, s.Logs, newLogEntries(1, 3, 1))
	var raw raft.Log
	if err := s.bolt.GetLog(2, &raw); err != nil {
		t.Fatal(err)
	}
	raw.Data[len(raw.Data)-1] ^= 1
	storeEntries(t, s.bolt, []*raft.Log{&raw})
	closeStorage(t, s)
	s = bench.open(t)
	defer closeStorage(t, s)
	err := s.Logs.GetLog(2, new(raft.Log))
	assertErrorContains(t, err, "cannot decrypt log entry 2", seal.ErrNotAuthentic.Error())
}

func BenchmarkStoreLogs(b *testing.B) {
	for _, shape := range []struct{ size, batch int }{{1 << 10, 1}, {1 << 10, 64}, {128 << 10, 1}, {128 << 10, 8}} {
		for _, kind := range []string{"bare", "sealed"} {
			b.Run(fmt.Sprintf("%s/%dx%dKiB", kind, shape.batch, shape.size>>10), func(b *testing.B) {
				bolt := openTestBolt(b)
				var logs raft.LogStore = bolt
				if kind == "sealed" {
					logs = newTestSealedLog(b, bolt, seal.GenerateKeyring(), testIdentity)
				}
				data := make([]byte, shape.size)
				batch := make([]*raft.Log, shape.batch)
				for i := range batch {
					batch[i] = &raft.Log{Term: 1, Data: data}
				}
				index, oldest := uint64(0), uint64(0)
				b.SetBytes(int64(shape.size * shape.batch))
				b.ReportAllocs()
				for b.Loop() {
					for _, log := range batch {
						index++
						log.Index = index
					}
					if err := logs.StoreLogs(batch); err != nil {
						b.Fatal(err)
					}
					if (index-oldest)*uint64(shape.size) > 64<<20 { // delete old entries, as log compaction does
						b.StopTimer()
						if err := logs.DeleteRange(oldest, index); err != nil {
							b.Fatal(err)
						}
						oldest = index + 1
						b.StartTimer()
					}
				}
			})
		}
	}
}

// BenchmarkSealEntry measures only the cost of encryption, using an inner store that does no I/O.
func BenchmarkSealEntry(b *testing.B) {
	for _, size := range []int{1 << 10, 128 << 10} {
		b.Run(fmt.Sprintf("%dKiB", size>>10), func(b *testing.B) {
			sealed := newTestSealedLog(b, &singleRecordStore{}, seal.GenerateKeyring(), testIdentity)
			log := []*raft.Log{{Index: 1, Term: 1, Data: make([]byte, size)}}
			b.SetBytes(int64(size))
			b.ReportAllocs()
			for b.Loop() {
				_ = sealed.StoreLogs(log)
			}
		})
	}
}
