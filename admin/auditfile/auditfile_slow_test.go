//go:build slow

package auditfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// A log that the ledger has pruned must pass verification, even if it began before hash chains and has erased values.
func TestVerifyContinuity_acceptsPruningByLedger(t *testing.T) {
	l := newLedgerWithUser(t, levels.V0_19)
	renames := 0
	rename := func(n int) {
		l.MustApplyMany("acme", n, func(int) command.Payload {
			renames++
			return &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{Slug: "acme", Name: fmt.Sprint(renames)}}
		})
	}
	var earlier []byte
	expect := func(step string, want Pruning) {
		t.Helper()
		file := mustEncode(t, readAuditRows(t, l)...)
		if pruned, err := verifyAfter(file, earlier, l.Now()); err != nil || pruned != want {
			t.Errorf("%s: got %+v and %v, want %+v", step, pruned, err, want)
		}
		earlier = file
	}
	setAuditDays := func(days int) {
		l.MustApply("", &command.PutSettings{
			ExpectVersion:  l.FSM.View().Settings().Version,
			SettingsFields: command.SettingsFields{NewSCIM: l.FSM.View().Settings().NewSCIM, AuditDays: days},
		})
	}
	sweep := func(after time.Duration) {
		for l.Advance(after); l.FSM.View().HasExpiredRecords(directory.Time(l.Now().UnixMicro())); {
			l.MustApply("", &command.RaiseLevel{Level: levels.Max})
		}
	}
	rename(100)
	earlier = mustEncode(t, readAuditRows(t, l)...)
	rename(directory.MaxAuditRows - 96)
	expect("as v0.19 prunes", Pruning{5, 5})

	rename(3)
	l.MustApply("", &command.RaiseLevel{Level: levels.Max})
	rename(40)
	l.MustApply("acme", &command.CreateUser{ID: "bob", Source: directory.SourceInvited, UserFields: command.UserFields{
		Active: true, UserName: "bob@acme.example", UserNameKey: "bob@acme.example", Attributes: "{}",
	}})
	expect("across the rise of the level", Pruning{3, 3})

	for _, id := range []directory.ResourceID{"ann", "bob"} { // Their rows have salts and a seed, respectively.
		l.MustApply("acme", &command.DeleteUser{ID: id, Erase: true})
	}
	expect("erasure", Pruning{})
	if strings.Contains(string(earlier), "@acme.example") {
		t.Error("the export has an erased address")
	}
	const full = directory.MaxAuditRows + 2*directory.LogRowsPerUser
	others := func() int {
		return len(slices.DeleteFunc(readAuditRows(t, l), func(row *directory.AuditRow) bool { return row.Chain() != directory.ChainOther }))
	}
	rename(full - others() + 7)
	expect("the size limit", Pruning{7, 7})

	sweep(366 * 24 * time.Hour)
	expect("expiry", Pruning{Rows: full - directory.MaxAuditRows})

	rename(directory.MaxAuditRows + 20)
	sweep(2 * time.Hour)
	earlier = mustEncode(t, readAuditRows(t, l)...)
	setAuditDays(-1)
	sweep(2 * time.Hour)
	expect("a lower setting", Pruning{20, 20})
}

// One full chain must not hide the removal of rows from another, or from its own end.
func TestVerifyContinuity_detectsRemovalFromFullLogs(t *testing.T) {
	newRows := func(seq uint64, n int, event string) (rows []*directory.AuditRow) {
		var last *directory.AuditRow
		for i := range uint64(n) {
			last = newRow(seq+i, event, last)
			rows = append(rows, last)
		}
		return rows
	}
	const n = directory.MaxAuditRows
	final, other := newRows(1, 1, directory.AuditOrganizationMoved), newRows(10, 3, "team.changed")
	bulk, lateFinal := newRows(100, n+10, "user.changed"), newRows(200_000, 1, directory.AuditOrganizationMoved)
	join := slices.Concat[[]*directory.AuditRow]
	for name, test := range map[string]struct {
		organization   string
		earlier, later []*directory.AuditRow
		want           string
	}{
		"pruned to the limit":      {"acme", join(other, bulk[:10]), join(other, bulk[10:]), "<nil>"},
		"pruned below the limit":   {"acme", join(other, bulk[:20]), join(other, bulk[11:]), "100.0 is missing"},
		"start of the other chain": {"acme", other, join(other[1:], bulk), "10.0 is missing"},
		"end of the other chain":   {"acme", other, join(other[:2], bulk), "12.0 is missing"},
		"end of the full chain":    {"acme", bulk, bulk[:n+9], fmt.Sprint(100+n+9, ".0 is missing")},
		"start of a new chain":     {"acme", final, join(final, other[1:]), "11.0 has lost the rows before it"},
		"no overlap":               {"acme", bulk[:5], bulk[6:], "cannot compare"},
		"a shared limit":           {"acme", bulk[:20], join(bulk[11:], lateFinal), "<nil>"},
		"the oldest final row":     {"acme", join(final, bulk[:20]), bulk[10:], "<nil>"},
		"a newer final row":        {"acme", join(bulk, lateFinal), bulk, "200000.0 is missing"},
		"below the region's limit": {"", bulk[:20], bulk[10:], "100.0 is missing"},
	} {
		_, err := verifyAfter(encodeLog(t, test.organization, test.later), encodeLog(t, test.organization, test.earlier), time.Unix(1, 0))
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %s", name, err, test.want)
		}
	}
}
