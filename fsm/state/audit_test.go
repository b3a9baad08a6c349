package state

import (
	"testing"

	"domicile/fsm/directory"
)

// In the region's audit log, rows about deleted organizations must not evict other rows, such as settings changes.
func TestAppendRegionAudit_limitsDeletionRowsSeparately(t *testing.T) {
	s := New(testIdentity)
	settings := &directory.AuditRow{Seq: 1, Event: "settings.changed"}
	s.AppendRegionAudit(settings)
	for i := range directory.MaxRegionAudit + 5 {
		s.AppendRegionAudit(&directory.AuditRow{
			Seq: uint64(i) + 2, Event: directory.AuditOrganizationDeleted, Organization: "acme",
		})
	}
	s.AppendRegionAudit(&directory.AuditRow{Seq: 1 << 20, Event: "role.changed"})
	var remaining []string
	for row := range s.Publish().RegionAuditRowsFrom(0) {
		if row.Organization == "" {
			remaining = append(remaining, row.Event)
		}
	}
	if len(remaining) != 2 || remaining[0] != settings.Event {
		t.Errorf("remaining region events = %q, want the settings change and the role change", remaining)
	}
}
