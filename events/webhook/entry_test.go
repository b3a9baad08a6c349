package webhook

import (
	"testing"

	"domicile/internal/api"
)

func TestSummarize_saysWhatChanged(t *testing.T) {
	ann := &api.EventUser{DisplayName: "Ann"}
	for want, entry := range map[string]api.StreamEntry{
		"role.changed: Ann, no role":         {Event: api.Event{Type: "role.changed", User: ann}},
		"role.changed: Ann, member, billing": {Event: api.Event{Type: "role.changed", User: ann, Role: "member", Roles: []string{"billing"}}},
		"audit.organization.changed: name, break_glass": {
			Event: api.Event{Type: "audit.organization.changed"}, Changes: []api.AuditChange{{Field: "name"}, {Field: "break_glass"}},
		},
		"audit.team.deleted: Support": {Event: api.Event{Type: "audit.team.deleted", Log: &api.EventLog{Detail: "Support"}}},
		"audit.access.changed: Ann, +member of team Support": {
			Event:    api.Event{Type: "audit.access.changed", User: ann, Log: &api.EventLog{Detail: "+member of team 4f2a"}},
			Mentions: []api.Mention{{ID: "4f2a", Name: "Support"}},
		},
	} {
		if got := summarize(&entry); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
