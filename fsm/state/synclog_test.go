package state

import (
	"fmt"
	"runtime"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// syncLogFixture simulates an identity provider that writes to a sync log. It has its own clock.
type syncLogFixture struct {
	*State
	t   testing.TB
	now directory.Time
}

func newSyncLogFixture(t testing.TB) *syncLogFixture {
	p := &syncLogFixture{New(testIdentity), t, directory.StartOfDay(20_000)}
	p.SetLevel(levels.V0_11)
	p.PutOrganization(&directory.Organization{ID: "acme"})
	return p
}

// appendRows appends n copies of row, one millisecond apart. Each copy refers to a different user or group, whose name starts
// with the given prefix.
func (p *syncLogFixture) appendRows(n int, name string, row directory.SyncRow) {
	o, _ := p.WritableOrganization("acme")
	for i := range n {
		p.now += 1000
		row.Seq, row.At = p.NextSeq(), p.now
		row.ID, row.Name = directory.ResourceID(fmt.Sprintf("2819c223-7f76-453a-919d-%012d",
			i)), fmt.Sprintf("%s%d@acme.example", name, i)
		row.Request = fmt.Sprintf("01JG0000000000000000%06d", i)
		if row.Changed && row.Method == directory.SyncPost {
			o.NextNumber()
		}
		p.at = p.now
		p.AppendSyncRow(o, &row)
	}
}

func (p *syncLogFixture) advanceDays(days int64) { p.now += directory.StartOfDay(days) }

var createdRow = directory.SyncRow{
	Resource: "User", Actor: "token:1", Changed: true,
	SyncNote: directory.SyncNote{Method: directory.SyncPost, Client: "Okta", Changes: []string{"userName", "emails"}},
}

// BenchmarkSyncLog_heap reports the memory usage per row.
func BenchmarkSyncLog_heap(b *testing.B) {
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	for b.Loop() {
		before, p := heap(), newSyncLogFixture(b)
		p.appendRows(100_000, "firstname.lastname", createdRow)
		b.ReportMetric(float64(heap()-before)/100_000, "B/row")
		runtime.KeepAlive(p)
	}
}

// FindSyncRowForChange must find the same row as a full scan of the log, even if many changes occur within one second
// and the log also contains failures.
func TestFindSyncRowForChange(t *testing.T) {
	p := newSyncLogFixture(t)
	patched := directory.SyncNote{Method: directory.SyncPatch}
	for day := range int64(3) {
		p.appendRows(1500, "changed", directory.SyncRow{Resource: "Group", Changed: true, SyncNote: patched})
		p.appendRows(700, "failed", directory.SyncRow{Resource: "Group", Status: 400})
		p.appendRows(5, "changed-again", directory.SyncRow{Resource: "Group", Changed: true, SyncNote: patched})
		p.advanceDays(day)
	}
	view := p.Publish()
	o, _ := view.Organization("acme")
	type change struct {
		id     directory.ResourceID
		second uint32
	}
	last := make(map[change]uint64)
	for row := range o.SyncLog() {
		if c := (change{row.ID, uint32(row.At / 1_000_000)}); row.Changed && last[c] == 0 {
			last[c] = row.Seq
		}
	}
	if len(last) < 4000 {
		t.Fatalf("%d changes", len(last))
	}
	for c, seq := range last {
		if row, ok := o.FindSyncRowForChange(c.id, c.second); !ok || row.Seq != seq {
			t.Fatalf("the change of %s in %d is %v, want %d", c.id, c.second, row, seq)
		}
	}
	if row, ok := o.FindSyncRowForChange("2819c223-7f76-453a-919d-000000000001", 1); ok {
		t.Errorf("found %v", row)
	}
}
