//go:build slow

package state

import (
	"bytes"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/test/tier"
)

var (
	changedRow = directory.SyncRow{
		Resource: "User", Actor: "token:1", Changed: true,
		SyncNote: directory.SyncNote{Method: directory.SyncPatch, Client: "Okta", Changes: []string{"title"}},
	}
	idleRow = directory.SyncRow{
		Resource: "User", Actor: "token:1", SyncNote: directory.SyncNote{Method: directory.SyncPut, Client: "Okta"},
	}
	failedRow = directory.SyncRow{
		Resource: "User", Actor: "token:1", Status: 409, Detail: "taken",
		SyncNote: directory.SyncNote{Method: directory.SyncPost},
	}
)

// countRows checks the state for consistency and returns the number of rows whose name has the given prefix.
func (p *syncLogFixture) countRows(name string) (n int) {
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

// Even a very large sync must not evict the rows of earlier days. Likewise, no-op requests must not evict rows that
// record a change.
func TestSyncLog_keepsEarlierDaysDuringLargeSync(t *testing.T) {
	p := newSyncLogFixture(t)
	p.appendRows(300, "monday", changedRow)
	p.appendRows(50, "refused", failedRow)
	p.advanceDays(1)
	p.appendRows(100_000, "person", createdRow)
	if n := p.countRows("person"); n != 100_000 {
		t.Errorf("got rows for %d of 100,000 created users", n)
	}
	p.advanceDays(1)
	p.appendRows(20_000, "again", changedRow)
	p.appendRows(3*directory.MaxSyncIdle, "idle", idleRow)
	p.appendRows(3*directory.MaxSyncFailures, "loop", failedRow)
	for name, want := range map[string]int{
		"monday": 300, "refused": 50, "idle": directory.MaxSyncIdle, "loop": directory.MaxSyncFailures - 50,
	} {
		if n := p.countRows(name); n != want {
			t.Errorf("%d rows of %s, want %d", n, name, want)
		}
	}
	o, _ := p.Publish().Organization("acme")
	if o.SyncCounts().Dropped == 0 {
		t.Error("SyncCounts does not report that rows were dropped")
	}
	p.advanceDays(29)
	p.appendRows(100, "later", changedRow)
	if n := p.countRows("monday"); n != 0 {
		t.Errorf("%d rows were kept beyond the retention period", n)
	}
}

// A node that was restored from a snapshot drops the same rows as the other nodes.
func TestSyncLog_evictionIsDeterministicAcrossRestore(t *testing.T) {
	p := newSyncLogFixture(t)
	for day := range tier.Count(12, 40) { // The log is full after ten days.
		p.appendRows(directory.BaseSyncChangeLimit/10+day, "change", changedRow)
		p.appendRows(directory.MaxSyncIdle/7, "idle", idleRow)
		p.appendRows(directory.MaxSyncFailures/9, "failure", failedRow)
		p.advanceDays(1)
		snapshot := takeSnapshot(t, p.State)
		restored, err := Restore(bytes.NewReader(snapshot), testIdentity, levels.V0_11)
		if err != nil || !bytes.Equal(takeSnapshot(t, restored), snapshot) {
			t.Fatalf("day %d: the restored log differs (%v)", day, err)
		}
		if day%3 == 0 {
			p.State = restored
		}
	}
	if n := p.countRows("change"); n > directory.BaseSyncChangeLimit+1 || n < directory.BaseSyncChangeLimit-50 {
		t.Errorf("%d changes", n)
	}
}
