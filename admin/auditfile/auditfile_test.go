package auditfile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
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
	file, err := Encode("acme", slices.Values(rows))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func mustVerify(t *testing.T, rows ...*directory.AuditRow) *Log {
	t.Helper()
	log, err := Verify(mustEncode(t, rows...))
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// The expected hash was calculated by following docs/audit.md, as an auditor would.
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
		if _, err := Verify(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestVerifyContinuity_detectsRewrittenLogs(t *testing.T) {
	r := newChain("operator")
	earlier := mustVerify(t, r[:3]...)
	erased := r[0].Redact("ann@acme.example")
	forged := r[0].Redact("ann@acme.example")
	forged.Changes[0].Old = "bob@acme.example"
	for want, rows := range map[string][]*directory.AuditRow{
		"<nil>":             {erased, r[1], r[2], r[3]},
		"1.0 has changed":   {forged, r[1], r[2]},
		"has changed":       newChain("somebody"),
		"1.0 is missing":    r[1:],
		"3.0 is missing":    r[:2],
		"9.0 was inserted":  {{Seq: 9}, r[0], r[1], r[2]},
		"1.0 appears twice": {{Seq: 1}, r[0], r[1], r[2]},
	} {
		if err := mustVerify(t, rows...).VerifyContinuity(earlier, time.Now()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	earlier.Organization = ""
	if err := new(Log).VerifyContinuity(earlier, time.Now()); err != nil {
		t.Errorf("a region's log whose rows have expired: %v", err)
	}
}

const ann = "ann@acme.example"

// newLedgerWithUser returns a ledger with the user ann, in an organization that was created before hash chains.
func newLedgerWithUser(t *testing.T) *fsmtest.Ledger {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, command.Level6)
	l.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme"}})
	l.MustApply("", &command.RaiseLevel{Level: command.MaxLevel})
	l.MustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: ann, UserNameKey: ann, Emails: []string{ann}, Attributes: "{}",
	}})
	return l
}

// readAuditRows verifies the region's log, and returns the organization's.
func readAuditRows(t *testing.T, l *fsmtest.Ledger) []*directory.AuditRow {
	mustVerify(t, slices.Collect(l.FSM.View().RegionAuditRowsFrom(0))...)
	o, _ := l.FSM.View().Organization("acme")
	return slices.Collect(o.AuditRowsFrom(0))
}

// Logs written by the ledger must pass verification. This includes logs with erased values, or rows that predate hash
// chains.
func TestVerify_acceptsLogsWrittenByLedger(t *testing.T) {
	l := newLedgerWithUser(t)
	before := mustVerify(t, readAuditRows(t, l)...)
	l.MustApply("acme", &command.DeleteUser{ID: "ann", Erase: true})
	rows := readAuditRows(t, l)
	if log := mustVerify(t, rows...); log.Unchained != 1 || log.Erased == 0 ||
		log.VerifyContinuity(before, l.Now()) != nil || bytes.Contains(mustEncode(t, rows...), []byte(ann)) {
		t.Errorf("%+v:\n%s", log, mustEncode(t, rows...))
	}
}

func FuzzVerify(f *testing.F) {
	file := mustEncode(f, newChain("operator")...)
	f.Add(file)
	earlier, _ := Verify(file)
	f.Fuzz(func(t *testing.T, file []byte) {
		if log, err := Verify(file); err == nil && log.VerifyContinuity(earlier, time.Now()) == nil &&
			log.rows[0].Hash() != earlier.rows[0].Hash() {
			t.Error("a different log was accepted as a continuation")
		}
	})
}
