package model

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const testDocument = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"externalId":"ext-@name@","userName":"@name@@@domain@",` +
	`"active":true,"displayName":"@display@","title":"@title@",` +
	`"emails":[{"value":"@name@@@domain@","primary":true},{"value":"@name@@home.example"}]}`

var testStart = time.Date(2027, 3, 4, 5, 6, 7, 0, time.UTC)

func newTestModel(t *testing.T, shape Shape) *Model {
	t.Helper()
	m, err := New(shape, "http://127.0.0.1:1", []byte(testDocument))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func build(t *testing.T, shape Shape, level uint64) *state.View {
	t.Helper()
	view, err := NewBuilder(newTestModel(t, shape), "cluster", level, nil).Advance(t.Context(),
		func() time.Time { return testStart }, func(time.Duration) {})
	if err != nil {
		t.Fatal(err)
	}
	return view
}

// smallShape has so few users that no log reaches a limit.
func smallShape() Shape {
	shape := SaaS(0.01)
	shape.Organizations, shape.Users = 5, 10
	return shape
}

func TestSizes_areSkewed(t *testing.T) {
	for _, shape := range []Shape{SaaS(1), SaaS(0.01), SaaS(0.001), {Organizations: 20_000, Users: 20_000}, {Organizations: 1, Users: 3}} {
		sizes, total := shape.sizes(), 0
		for _, size := range sizes {
			total += size
		}
		if len(sizes) != shape.Organizations || total != shape.Users || slices.Min(sizes) < 1 {
			t.Errorf("%+v has %d organizations and %d users; the smallest has %d", shape, len(sizes), total, slices.Min(sizes))
		}
	}
	sizes := slices.Sorted(slices.Values(SaaS(1).sizes()))
	if median, large := sizes[len(sizes)/2], sizes[len(sizes)-4:]; median != 13 || !slices.Equal(large, []int{20_000, 30_000, 50_000, 100_000}) {
		t.Errorf("the median is %d, and the largest are %v", median, large)
	}
}

func TestAdvance_buildsAYearOfHistory(t *testing.T) {
	for _, level := range slices.Compact([]uint64{levels.Previous, levels.Max}) {
		view := build(t, smallShape(), level)
		if err := view.Check(); err != nil || view.Level() != level || !view.Timestamp().UTC().Equal(testStart) {
			t.Fatalf("level %d: the ledger has level %d and time %s: %v", level, view.Level(), view.Timestamp().UTC(), err)
		}
		changes := 0
		for o := range view.Organizations() {
			for row := range o.AuditRows() {
				if row.Event == "user.changed" && len(row.Changes) == 1 {
					changes++
				}
			}
		}
		got := Count(view)
		if got.SignIns < 2590 || got.SignIns > 2630 || changes < 40 || changes > 42 || got.SyncEntries < 8 || got.SyncEntries > 12 {
			t.Errorf("level %d: ten users have %+v, and %d changes in the audit log", level, got, changes)
		}
		for message := range view.Messages() {
			t.Errorf("level %d: %+v is still in the outbox", level, message)
		}
	}
}

func TestBackfill_leavesTheLogsThatCommandsLeave(t *testing.T) {
	shape := smallShape()
	shape.Users = 100 // The largest organization reaches the limit on a year's sign-ins.
	read := func(view *state.View) (rows []directory.SignIn, size float64) {
		for o := range view.Organizations() {
			size += float64(o.HistoryBytes())
			for row := range o.SignIns() {
				row.Seq, row.At = 0, 0 // A command gets the time of its entry, which may be a second later.
				rows = append(rows, *row)
			}
		}
		return rows, size
	}
	want := build(t, shape, levels.Max)
	shape.BackfillAge = SaaS(1).BackfillAge
	got := build(t, shape, levels.Max)
	gotRows, gotSize := read(got)
	wantRows, wantSize := read(want)
	if err := got.Check(); err != nil || Count(got) != Count(want) || !slices.Equal(gotRows, wantRows) {
		t.Errorf("the ledger has %+v instead of %+v, or other sign-ins: %v", Count(got), Count(want), err)
	}
	if ratio := gotSize / wantSize; ratio < 0.995 || ratio > 1.005 {
		t.Errorf("the logs take %.0f bytes instead of %.0f", gotSize, wantSize)
	}
}

func TestLogsOnly_leavesNoSessionsOrDocuments(t *testing.T) {
	shape := smallShape()
	shape.LogsOnly, shape.Disconnected = true, true
	for _, level := range slices.Compact([]uint64{levels.Previous, levels.Max}) {
		view := build(t, shape, level)
		if got := Count(view); got.Sessions != 0 || got.SignIns < 2500 || got.SyncEntries == 0 {
			t.Errorf("level %d: the ledger has %+v", level, got)
		}
		for o := range view.Organizations() {
			for row := range o.SyncLog() {
				if row.TextSize() > 0 {
					t.Fatalf("level %d: a sync entry has a document: %+v", level, row)
				}
			}
		}
	}
}

func TestCache_continuesUpToThePresent(t *testing.T) {
	now := testStart
	cache := Cache{
		Dir: t.TempDir(), Identity: seal.Identity{Region: Region, Cluster: "cluster"}, Keyring: seal.GenerateKeyring(),
		Clock: func() time.Time { return now }, Progress: io.Discard,
	}
	m := newTestModel(t, smallShape())
	backUp := func() (string, storage.BackupSummary) {
		t.Helper()
		path, _, err := cache.Backup(t.Context(), m, levels.Max)
		if err != nil {
			t.Fatal(err)
		}
		file, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		summary, err := storage.VerifyBackup(file, cache.Keyring)
		if err != nil {
			t.Fatal(err)
		}
		return path, summary
	}
	firstPath, first := backUp()
	now = now.Add(7 * 24 * time.Hour)
	secondPath, second := backUp()
	// Ten users sign in 50 times a week. A new ledger would have about as many commands as the first.
	if secondPath != firstPath || !second.Time.Equal(now) || second.Seq < first.Seq+50 || second.Seq > first.Seq+120 {
		t.Errorf("after a week, %s with %+v became %s with %+v", firstPath, first, secondPath, second)
	}
	m.Server = "http://127.0.0.1:2"
	thirdPath, _ := backUp()
	if files, _ := filepath.Glob(filepath.Join(cache.Dir, "*")); thirdPath == firstPath || !slices.Equal(files, []string{thirdPath}) {
		t.Errorf("after a change of the model, %s became %s, and the cache has %v", firstPath, thirdPath, files)
	}
}
