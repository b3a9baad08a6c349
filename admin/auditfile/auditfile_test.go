package auditfile

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// newChain returns five audit rows that form a hash chain.
func newChain(actor string) (rows []*directory.AuditRow) {
	var last *directory.AuditRow
	for i := range 5 {
		row := &directory.AuditRow{
			Seq: uint64(i + 1), At: directory.Time(i), Actor: actor, Event: "team.changed",
			Subject: fmt.Sprint("team-", i), Detail: "<ü\xff>",
			Changes: []directory.AuditChange{{Field: "name", Old: "ann@acme.example", New: "Sales"}},
		}
		row.LinkTo(last, []byte{byte(i)})
		rows, last = append(rows, row), row
	}
	return rows
}

func mustEncode(t testing.TB, rows ...*directory.AuditRow) []byte {
	t.Helper()
	return encodeLog(t, "acme", rows)
}

func encodeLog(t testing.TB, organization string, rows []*directory.AuditRow) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := Write(t.Context(), &file, organization, slices.Values(rows)); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func verify(file []byte) (Log, error) { return NewReader(bytes.NewReader(file)).Verify() }

func verifyAfter(file, earlierFile []byte, at time.Time) (Pruning, error) {
	later, earlier := NewReader(bytes.NewReader(file)), NewReader(bytes.NewReader(earlierFile))
	pruned, err := Compare(later, earlier).VerifyContinuity(at)
	_, laterErr := later.Verify()
	_, earlierErr := earlier.Verify()
	return pruned, cmp.Or(laterErr, earlierErr, err)
}

// The expected hash was calculated by following docs/reference/audit.md, as an auditor would.
func TestHash_golden(t *testing.T) {
	if got := encodeHash(newChain("operator")[0].Hash()); got != "c2855c55e7612dea84d92c38533c91f089e41f76c7d29f36058bda0fa168ba6a" {
		t.Error(got)
	}
}

func TestVerify_detectsTampering(t *testing.T) {
	r := newChain("operator")
	for want, file := range map[string][]byte{
		"line 2 was changed":           bytes.Replace(mustEncode(t, r...), []byte("operator"), []byte("somebody"), 1),
		"line 4 was changed":           bytes.Replace(mustEncode(t, r...), []byte("team-2"), []byte("team-9"), 1),
		"line 3 was changed":           mustEncode(t, r[0], &directory.AuditRow{Event: "slipped.in"}, r[1]),
		"line 3 breaks the hash chain": mustEncode(t, r[0], r[2]),
		"line 4 breaks the hash chain": mustEncode(t, r[0], r[1], r[1]),
		"line 3 is damaged":            append(mustEncode(t, r[0]), '{'),
		"not an audit log export":      nil,
	} {
		if _, err := verify(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestVerifyContinuity_detectsRewrittenLogs(t *testing.T) {
	r := newChain("operator")
	earlier := mustEncode(t, r[:3]...)
	erased := r[0].Redact("ann@acme.example")
	forged := r[0].Redact("ann@acme.example")
	forged.Changes[0].Old = "bob@acme.example"
	for want, rows := range map[string][]*directory.AuditRow{
		"<nil>":             {erased, r[1], r[2], r[3]},
		"1.0 has changed":   {forged, r[1], r[2]},
		"has changed":       newChain("somebody"),
		"1.0 is missing":    r[1:],
		"2.0 is missing":    r[:1],
		"out of order":      {r[0], r[1], r[2], newRow(9, "user.changed", nil), r[3]},
		"3.0 is missing":    r[:2],
		"9.0 was inserted":  {{Seq: 9}, r[0], r[1], r[2]},
		"1.0 appears twice": {{Seq: 1}, r[0], r[1], r[2]},
	} {
		if _, err := verifyAfter(mustEncode(t, rows...), earlier, time.Now()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if _, err := verifyAfter(encodeLog(t, "globex", r), earlier, time.Now()); !strings.Contains(fmt.Sprint(err), "different audit log") {
		t.Errorf("another organization's log: %v", err)
	}
}

// A region's rows may be absent only once they have expired.
func TestVerifyContinuity_acceptsExpiryInRegion(t *testing.T) {
	r := newChain("operator")
	for expired, want := range []string{"1.0 is missing", "2.0 is missing", "<nil>"} {
		at := (directory.RegionAuditRetention + directory.Time(expired-1)).UTC()
		if _, err := verifyAfter(encodeLog(t, "", r[2:]), encodeLog(t, "", r), at); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%d rows have expired: got %v, want %s", expired, err, want)
		}
	}
	if pruned, err := verifyAfter(encodeLog(t, "", nil), encodeLog(t, "", r), time.Now()); err != nil || pruned != (Pruning{Rows: 5}) {
		t.Errorf("all rows have expired: %+v, %v", pruned, err)
	}
}

func newRow(seq uint64, event string, last *directory.AuditRow) *directory.AuditRow {
	row := &directory.AuditRow{Seq: seq, Event: event, Changes: []directory.AuditChange{{Field: "name"}}}
	row.LinkWithSeed(last, fmt.Append(nil, seq))
	return row
}

func TestExport_streamsInConstantMemory(t *testing.T) {
	const rows = 20_000
	var heap []uint64
	export := func() *Reader {
		r, w := io.Pipe()
		go func() {
			w.CloseWithError(Write(t.Context(), w, "acme", func(yield func(*directory.AuditRow) bool) {
				for row := newRow(1, "team.changed", nil); row.Seq <= rows && yield(row); {
					row = newRow(row.Seq+1, row.Event, row)
				}
			}))
		}()
		return NewReader(r)
	}
	measure := func() {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		heap = append(heap, stats.HeapAlloc)
	}
	measure()
	later := export()
	comparison := Compare(later, export())
	measure()
	_, err := comparison.VerifyContinuity(time.Now())
	if log, _ := later.Verify(); err != nil || log.Rows != rows || heap[1] > heap[0]+1<<20 {
		t.Errorf("%+v, %v; the heap grew from %d to %d bytes", log, err, heap[0], heap[1])
	}
}

const ann = "ann@acme.example"

// newLedgerWithUser returns a ledger with the user ann, in an organization that was created before hash chains.
func newLedgerWithUser(t *testing.T, level uint64) *fsmtest.Ledger {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, levels.V0_5)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme"}})
	l.MustApply("", &command.RaiseLevel{Level: level})
	l.MustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: ann, UserNameKey: ann, Emails: []string{ann}, Attributes: "{}",
	}})
	return l
}

// readAuditRows verifies the region's log, and returns the organization's.
func readAuditRows(t *testing.T, l *fsmtest.Ledger) []*directory.AuditRow {
	if _, err := verify(encodeLog(t, "", slices.Collect(l.FSM.View().RegionAuditRowsFrom(0)))); err != nil {
		t.Fatal(err)
	}
	o, _ := l.FSM.View().Organization("acme")
	return slices.Collect(o.AuditRowsFrom(0))
}

// Logs written by the ledger must pass verification. This includes logs with erased values, or rows that predate hash
// chains.
func TestVerify_acceptsLogsWrittenByLedger(t *testing.T) {
	l := newLedgerWithUser(t, levels.Max)
	before := mustEncode(t, readAuditRows(t, l)...)
	l.MustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
	file := mustEncode(t, readAuditRows(t, l)...)
	_, err := verifyAfter(file, before, l.Now())
	if log, _ := verify(file); err != nil || log.Unchained != 1 || log.Erased == 0 || bytes.Contains(file, []byte(ann)) {
		t.Errorf("%+v, %v:\n%s", log, err, file)
	}
}

func FuzzVerify(f *testing.F) {
	rows := newChain("operator")
	earlier := mustEncode(f, rows...)
	f.Add(earlier)
	f.Fuzz(func(t *testing.T, file []byte) {
		if _, err := verifyAfter(file, earlier, time.Now()); err != nil {
			return
		}
		if first := NewReader(bytes.NewReader(file)).next(); first.Hash() != rows[0].Hash() {
			t.Error("a different log was accepted as a continuation")
		}
	})
}
