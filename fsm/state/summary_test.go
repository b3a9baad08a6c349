package state

import (
	"bytes"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func putNamedOrganization(s *State, id directory.OrganizationID, name string) *Organization {
	s.PutOrganization(&directory.Organization{ID: id, OrganizationFields: directory.OrganizationFields{Slug: string(id), Name: name}})
	o, _ := s.WritableOrganization(id)
	return o
}

func selectIDs(v *View, from directory.OrganizationID, match func(Summary) bool) string {
	return joinIDs(v.SelectOrganizations(from, match), func(o *Organization) directory.ResourceID {
		return directory.ResourceID(o.record.ID)
	})
}

func TestSelectOrganizations_followsWritesAndSnapshots(t *testing.T) {
	s := New(testIdentity)
	s.NextSeq()
	for _, id := range []directory.OrganizationID{"a", "b", "c", "d"} {
		putNamedOrganization(s, id, "Müller")
	}
	before := s.Publish()
	s.AppendSyncRow(putNamedOrganization(s, "b", "Berg"), &directory.SyncRow{Seq: 1, At: 900, Status: 409})
	c, _ := s.WritableOrganization("c")
	ConnectionRequests.Put(c, &directory.ConnectionRequest{ID: "r", Organization: "c", State: directory.ConnectionRequestSubmitted})
	d, _ := s.WritableOrganization("d")
	s.DeleteOrganization(d)
	after := s.Publish()
	var snapshot bytes.Buffer
	if err := after.WriteSnapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	restored, err := Restore(&snapshot, testIdentity, levels.V0_41)
	if err != nil {
		t.Fatal(err)
	}
	isMueller := func(s Summary) bool { return strings.Contains(s.SearchText, "mueller") }
	if got := selectIDs(before, "", isMueller); got != "a b c d" {
		t.Errorf("the earlier view has %q", got)
	}
	for _, view := range []*View{after, restored.Publish()} {
		for name, c := range map[string]struct {
			from  directory.OrganizationID
			match func(Summary) bool
			want  string
		}{
			"by name":      {"", isMueller, "a c"},
			"from an ID":   {"c", isMueller, "c"},
			"failed":       {"", func(s Summary) bool { return s.LastFailure == 900 }, "b"},
			"unreported":   {"", func(s Summary) bool { return s.UnreportedFailures }, "b"},
			"with request": {"", Summary.HasConnectionRequests, "c"},
			"submitted":    {"", func(s Summary) bool { return s.HasConnectionRequestIn(directory.ConnectionRequestSubmitted) }, "c"},
			"with draft":   {"", func(s Summary) bool { return s.HasConnectionRequestIn(directory.ConnectionRequestDraft) }, ""},
		} {
			if got := selectIDs(view, c.from, c.match); got != c.want {
				t.Errorf("%s: %q, want %q", name, got, c.want)
			}
		}
	}
}
