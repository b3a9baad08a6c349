package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// From v0.5 on, groups may share a name if their externalId values differ. Before v0.5, a duplicate name must be
// rejected, to match the behavior of nodes that run an older release.
func TestGroups_mayShareNameIfExternalIDsDiffer(t *testing.T) {
	l := newLedger(t).withAcme(0)
	salesFields := func(externalID string) command.GroupFields {
		return command.GroupFields{DisplayName: "Sales", DisplayNameKey: "sales", ExternalID: externalID, Attributes: "{}"}
	}
	create := func(id directory.ResourceID, externalID string) *command.CreateGroup {
		return &command.CreateGroup{ID: id, Source: directory.SourceSCIM, GroupFields: salesFields(externalID)}
	}
	rename := func(id directory.ResourceID, externalID string) *command.UpdateGroup {
		fields := salesFields(externalID)
		return &command.UpdateGroup{ID: id, Fields: &fields}
	}
	l.mustApply("acme", create("a", "1"))
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_2})
	l.mustReject("acme", create("b", "2"), directory.KindConflict)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustApply("acme", create("b", "2"))
	l.mustReject("acme", create("c", "2"), directory.KindConflict)
	l.mustReject("acme", create("c", ""), directory.KindConflict)
	l.mustReject("acme", rename("b", "1"), directory.KindConflict)
	l.mustReject("acme", rename("a", ""), directory.KindConflict)
	l.mustApply("acme", rename("b", "3"))

	ids := func() (ids []directory.ResourceID) {
		for g := range l.organization("acme").GroupsByName("sales") {
			ids = append(ids, g.ID)
		}
		return ids
	}
	if got := ids(); !slices.Equal(got, []directory.ResourceID{"a", "b"}) {
		t.Errorf("groups with that name: %q", got)
	}
	l.mustApply("acme", &command.DeleteGroup{ID: "a"})
	l.mustApply("acme", rename("b", ""))
	if got := ids(); !slices.Equal(got, []directory.ResourceID{"b"}) {
		t.Errorf("after a deletion: %q", got)
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}
