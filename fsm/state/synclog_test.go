package state

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// provider is an identity provider that writes into a sync log at some time.
type provider struct {
	*State
	t   testing.TB
	now directory.Time
}

func newProvider(t testing.TB) *provider {
	p := &provider{New(home), t, directory.DayTime(20_000)}
	p.SetLevel(wire.SixthLevel)
	p.PutOrganization(&directory.Organization{ID: "acme"})
	return p
}

// sends writes n rows about people or groups, a millisecond apart; of each one change is there.
func (p *provider) sends(n int, name string, row directory.SyncRow) {
	o, _ := p.Write("acme")
	for i := range n {
		p.now += 1000
		row.Seq, row.At = p.NextSeq(), p.now
		row.ID, row.Name = directory.ResourceID(fmt.Sprintf("2819c223-7f76-453a-919d-%012d", i)), fmt.Sprintf("%s%d@acme.example", name, i)
		row.Request = fmt.Sprintf("01JG0000000000000000%06d", i)
		if row.Changed && row.Method == directory.SyncPost {
			o.NextNumber()
		}
		o.AppendSync(&row, p.now, p.Level())
	}
}

func (p *provider) waits(days int64) { p.now += directory.DayTime(days) }

// count counts the rows whose names begin so.
func (p *provider) count(name string) (n int) {
	p.t.Helper()
	view := p.Publish()
	if err := view.Check(); err != nil {
		p.t.Fatal(err)
	}
	o, _ := view.Organization("acme")
	for row := range o.SyncLog() {
		if len(row.Name) > len(name) && row.Name[:len(name)] == name {
			n++
		}
	}
	return n
}

var (
	made    = directory.SyncRow{Resource: "User", Actor: "token:1", Changed: true, SyncNote: directory.SyncNote{Method: directory.SyncPost, Client: "Okta", Changes: []string{"userName", "emails"}}}
	changed = directory.SyncRow{Resource: "User", Actor: "token:1", Changed: true, SyncNote: directory.SyncNote{Method: directory.SyncPatch, Client: "Okta", Changes: []string{"title"}}}
	idle    = directory.SyncRow{Resource: "User", Actor: "token:1", SyncNote: directory.SyncNote{Method: directory.SyncPut, Client: "Okta"}}
	failed  = directory.SyncRow{Resource: "User", Actor: "token:1", Status: 409, Detail: "taken", SyncNote: directory.SyncNote{Method: directory.SyncPost}}
)

// One sync, of however many, does not push out what happened yesterday, and rows that changed nothing push out no change.
func TestField_console12_yesterdayStays(t *testing.T) {
	p := newProvider(t)
	p.sends(300, "monday", changed)
	p.sends(50, "refused", failed)
	p.waits(1)
	p.sends(100_000, "person", made)
	if n := p.count("person"); n != 100_000 {
		t.Errorf("of 100,000 people who were made %d have a row", n)
	}
	p.waits(1)
	p.sends(20_000, "again", changed)
	p.sends(3*directory.MaxSyncIdle, "idle", idle)
	p.sends(3*directory.MaxSyncFailures, "loop", failed)
	for name, want := range map[string]int{"monday": 300, "refused": 50, "idle": directory.MaxSyncIdle, "loop": directory.MaxSyncFailures - 50} {
		if n := p.count(name); n != want {
			t.Errorf("%d rows of %s, want %d", n, name, want)
		}
	}
	o, _ := p.Publish().Organization("acme")
	if o.SyncCounts().Dropped == 0 {
		t.Error("nothing says that rows are missing")
	}
	p.waits(29)
	p.sends(100, "later", changed)
	if n := p.count("monday"); n != 0 {
		t.Errorf("%d rows are older than the log keeps any", n)
	}
}

// A restored node drops the same rows as the others.
func TestSyncLog_restored(t *testing.T) {
	p := newProvider(t)
	for day := range 40 {
		p.sends(directory.MaxSyncChanges/10+day, "change", changed)
		p.sends(directory.MaxSyncIdle/7, "idle", idle)
		p.sends(directory.MaxSyncFailures/9, "failure", failed)
		p.waits(1)
		view := p.Publish()
		restored, err := Restore(bytes.NewReader(snapshotOf(t, p.State)), home, wire.SixthLevel)
		if err != nil || restored.Publish().Digest() != view.Digest() {
			t.Fatalf("day %d: the restored log differs (%v)", day, err)
		}
		if day%3 == 0 {
			p.State = restored
		}
	}
	if n := p.count("change"); n > directory.MaxSyncChanges+1 || n < directory.MaxSyncChanges-50 {
		t.Errorf("%d changes", n)
	}
}

// BenchmarkSyncLog_heap reports what a row costs in memory.
func BenchmarkSyncLog_heap(b *testing.B) {
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	for b.Loop() {
		before, p := heap(), newProvider(b)
		p.sends(100_000, "firstname.lastname", made)
		b.ReportMetric(float64(heap()-before)/100_000, "B/row")
		runtime.KeepAlive(p)
	}
}

// SyncChange finds what a scan of the log finds, however many changes a second had, and whatever else is in the log.
func TestSyncChange(t *testing.T) {
	p, patched := newProvider(t), directory.SyncNote{Method: directory.SyncPatch}
	for day := range int64(3) {
		p.sends(1500, "changed", directory.SyncRow{Resource: "Group", Changed: true, SyncNote: patched})
		p.sends(700, "failed", directory.SyncRow{Resource: "Group", Status: 400})
		p.sends(5, "changed-again", directory.SyncRow{Resource: "Group", Changed: true, SyncNote: patched})
		p.waits(day)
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
		if row, ok := o.SyncChange(c.id, c.second); !ok || row.Seq != seq {
			t.Fatalf("the change of %s in %d is %v, want %d", c.id, c.second, row, seq)
		}
	}
	if row, ok := o.SyncChange("2819c223-7f76-453a-919d-000000000001", 1); ok {
		t.Errorf("found %v", row)
	}
}
