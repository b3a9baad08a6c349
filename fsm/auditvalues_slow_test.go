//go:build slow

package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// The region has its own audit log. When an organization is deleted, that log records who deleted it and when, and
// keeps the row for a year.
func TestRegionAudit_keepsDeletionRecordsForOneYear(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	l.withAcme(1)
	l.mustApplyChangeAs("operator", "", &command.PutSettings{SettingsFields: command.SettingsFields{RequestRate: 50}})
	l.mustApplyChangeAs("key:1", "", &command.PutRole{ID: "auditor", RoleFields: directory.RoleFields{Name: "Auditor"}})
	l.mustApplyChangeAs("key:1", "", &command.NoteBackup{Began: l.now, Seq: 7, Size: 8})
	l.mustApplyChangeAs("operator", "acme", &command.DeleteOrganization{})
	regionRows := func() (all []string) {
		for row := range l.fsm.View().RegionAuditRows() {
			all = append(all, formatAuditRow(row)+" "+string(row.Organization))
		}
		return all
	}
	assertList(t, "the region's log", regionRows(),
		"operator organization.deleted acme acme", "key:1 backup.taken 7 ", "key:1 role.changed auditor name[>Auditor] ",
		"operator settings.changed  request_rate[0>50] ", "operator organization.created acme acme")
	for range directory.MaxRegionAudit + 5 {
		l.now++
		l.mustApply("", &command.NoteBackup{Began: l.now, Seq: 7, Size: 8})
	}
	const organizations = 2
	if all := regionRows(); len(all) != directory.MaxRegionAudit+organizations ||
		all[len(all)-organizations] != "operator organization.deleted acme acme" {
		t.Errorf("%d rows, the last are %q", len(all), all[len(all)-organizations:])
	}
	if restored := cloneViaSnapshot(t, l.fsm); restored.View().Digest() != l.fsm.View().Digest() {
		t.Error("the digest differs after a restore")
	}
	l.now += directory.RegionAuditRetention
	l.mustApplyChangeAs("operator", "", &command.PutRole{ID: "other", RoleFields: directory.RoleFields{Name: "Other"}})
	if all := regionRows(); len(all) != 1 {
		t.Errorf("rows after a year: %q, want only the newest", all)
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}
