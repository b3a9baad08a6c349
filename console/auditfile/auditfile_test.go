package auditfile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
)

// chain returns a log of five rows.
func chain(actor string) (rows []*directory.AuditRow) {
	var last *directory.AuditRow
	for i := range 5 {
		row := &directory.AuditRow{
			Seq: uint64(i + 1), At: directory.Time(i), Actor: actor, Event: "team.changed", Subject: fmt.Sprint("team-", i), Detail: "<ü\xff>",
			Changes: []directory.AuditChange{{Field: "name", Old: "ann@acme.example", New: "Sales"}},
		}
		row.Follow(last, []byte{byte(i)})
		rows, last = append(rows, row), row
	}
	return rows
}

func fileOf(t testing.TB, rows ...*directory.AuditRow) []byte {
	t.Helper()
	file, err := Write("acme", slices.Values(rows))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func verified(t *testing.T, rows ...*directory.AuditRow) *Log {
	t.Helper()
	log, err := Verify(fileOf(t, rows...))
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// Auditors calculate hashes by docs/audit.md; so was this one.
func TestHash_golden(t *testing.T) {
	if got := hexOf(chain("operator")[0].Hash()); got != "c2855c55e7612dea84d92c38533c91f089e41f76c7d29f36058bda0fa168ba6a" {
		t.Error(got)
	}
}

func TestVerify_findsForgeries(t *testing.T) {
	r := chain("operator")
	for want, file := range map[string][]byte{
		"line 2 was changed":     bytes.Replace(fileOf(t, r...), []byte("operator"), []byte("somebody"), 1),
		"line 4 was changed":     bytes.Replace(fileOf(t, r...), []byte("team-2"), []byte("team-9"), 1),
		"line 3 was changed":     fileOf(t, r[0], &directory.AuditRow{Event: "slipped.in"}, r[1]),
		"line 3 does not follow": fileOf(t, r[0], r[2]),
		"line 4 does not follow": fileOf(t, r[0], r[1], r[1]),
		"line 3 is damaged":      append(fileOf(t, r[0]), '{'),
		"not an export":          nil,
	} {
		if _, err := Verify(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestContinues(t *testing.T) {
	r := chain("operator")
	earlier, pruned := verified(t, r[:3]...), verified(t, r[3:]...)
	if err := pruned.Continues(earlier); err != nil || pruned.Pruned != 3 {
		t.Errorf("%+v: %v", pruned, err)
	}
	if verified(t, chain("somebody")...).Continues(earlier) == nil || verified(t, r[:2]...).Continues(earlier) == nil {
		t.Error("a log that was rewritten, or cut short, passes")
	}
}

// The ledger's own logs verify when they are older than chains in part, after an erasure, and when they are full.
func TestVerify_ledger(t *testing.T) {
	l := fsmtest.New(t, state.Identity{Region: "us", Cluster: "one"}, command.SixthLevel)
	rows := func() []*directory.AuditRow {
		verified(t, slices.Collect(l.FSM.View().RegionAuditFrom(0))...)
		o, _ := l.FSM.View().Organization("acme")
		return slices.Collect(o.AuditFrom(0))
	}
	const ann = "ann@acme.example"
	l.Must("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme"}})
	l.Must("", &command.RaiseLevel{Level: command.MaxLevel})
	l.Must("acme", &command.CreateUser{ID: "ann", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: ann, UserNameKey: ann, Emails: []string{ann}, Attributes: "{}",
	}})
	before := verified(t, rows()...)
	l.Must("acme", &command.DeleteUser{ID: "ann", Erase: true})
	if log := verified(t, rows()...); log.Unchained != 1 || log.Erased == 0 || log.Continues(before) != nil || bytes.Contains(fileOf(t, rows()...), []byte(ann)) {
		t.Errorf("%+v:\n%s", log, fileOf(t, rows()...))
	}
	for i := range directory.MaxAuditRows + 5 {
		l.Must("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: fmt.Sprint(i)}})
	}
	if log := verified(t, rows()...); log.Pruned < 5 {
		t.Errorf("%d rows were pruned", log.Pruned)
	}
}

func FuzzVerify(f *testing.F) {
	f.Add(fileOf(f, chain("operator")...))
	f.Fuzz(func(t *testing.T, file []byte) {
		if log, err := Verify(file); err == nil && log.Continues(log) != nil {
			t.Error("a log does not continue itself")
		}
	})
}
