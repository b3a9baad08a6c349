package state

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/directory"
)

func newUserChangeRow() directory.SyncRow {
	return directory.SyncRow{Resource: "User", Changed: true, SyncNote: directory.SyncNote{Method: directory.SyncPut}}
}

func newFixtureUser(n int) *directory.User {
	return &directory.User{ID: directory.ResourceID(fmt.Sprintf("2819c223-7f76-453a-919d-%012d", n))}
}

func TestSyncChangesOf_matchesFullScanAfterEviction(t *testing.T) {
	p := newSyncLogFixture(t)
	p.appendRows(1000, "yesterday", newUserChangeRow())
	p.advanceDays(1)
	for range 4 * directory.BaseSyncChangeLimit / 1000 { // evicts rows from the middle of the log
		p.appendRows(1000, "today", newUserChangeRow())
		p.appendRows(3, "failure", directory.SyncRow{Resource: "User", Status: 400})
		p.appendRows(3, "group", directory.SyncRow{Resource: "Group", Changed: true})
	}
	o, _ := p.WritableOrganization("acme")
	for _, n := range []int{0, 1, 63, 64, 500, 999} {
		user := newFixtureUser(n)
		var want, got []uint64
		for row := range o.SyncLog() {
			if row.ID == user.ID && row.Changed && row.Resource == "User" {
				want = append(want, row.Seq)
			}
		}
		for row := range o.SyncChangesOf(user, want[0]) {
			got = append(got, row.Seq)
		}
		if !slices.Equal(got, want) {
			t.Errorf("user %d has the rows %v, want %v", n, got, want)
		}
	}
}

// BenchmarkSyncChangesOf finds a user's two changes, which are 100,000 rows apart.
func BenchmarkSyncChangesOf(b *testing.B) {
	p, row := newSyncLogFixture(b), newUserChangeRow()
	row.Method = directory.SyncPost
	p.appendRows(100_000, "created", row)
	p.appendRows(100_000, "changed", row)
	o, _ := p.WritableOrganization("acme")
	for b.Loop() {
		if rows := slices.Collect(o.SyncChangesOf(newFixtureUser(99_999), 200_000)); len(rows) != 2 {
			b.Fatalf("found %d rows", len(rows))
		}
	}
}
