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
	earlier, erased, invented := verified(t, r[:3]...), r[0].Without("ann@acme.example"), r[0].Without("ann@acme.example")
	invented.Changes[0].Old = "bob@acme.example"
	for want, rows := range map[string][]*directory.AuditRow{
		"<nil>":              {erased, r[1], r[2], r[3]},
		"1.0 has changed":    {invented, r[1], r[2]},
		"has changed":        chain("somebody"),
		"1.0 is gone":        r[1:],
		"3.0 is gone":        r[:2],
		"9.0 was put in":     {{Seq: 9}, r[0], r[1], r[2]},
		"1.0 is there twice": {{Seq: 1}, r[0], r[1], r[2]},
	} {
		if err := verified(t, rows...).Continues(earlier, time.Now()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	earlier.Organization = ""
	if err := new(Log).Continues(earlier, time.Now()); err != nil {
		t.Errorf("a region's log whose rows have expired: %v", err)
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
	if log := verified(t, rows()...); log.Unchained != 1 || log.Erased == 0 || log.Continues(before, l.Now()) != nil || bytes.Contains(fileOf(t, rows()...), []byte(ann)) {
		t.Errorf("%+v:\n%s", log, fileOf(t, rows()...))
	}
	for i := range directory.MaxAuditRows + 5 {
		if i == 100 {
			before = verified(t, rows()...)
		}
		l.Must("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: fmt.Sprint(i)}})
	}
	if log := verified(t, rows()...); log.Pruned < 5 || log.Continues(before, l.Now()) != nil {
		t.Errorf("%d rows were pruned", log.Pruned)
	}
}

func FuzzVerify(f *testing.F) {
	file := fileOf(f, chain("operator")...)
	f.Add(file)
	earlier, _ := Verify(file)
	f.Fuzz(func(t *testing.T, file []byte) {
		if log, err := Verify(file); err == nil && log.Continues(earlier, time.Now()) == nil && log.rows[0].Hash() != earlier.rows[0].Hash() {
			t.Error("another log passes as the same")
		}
	})
}
