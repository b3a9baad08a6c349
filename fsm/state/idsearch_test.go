package state

import (
	"fmt"
	"testing"

	"domicile/fsm/directory"
)

// The sizes make the search both scan an organization and look up each ID in it.
func TestFindIDsInOtherOrganizations_agreesWithIsIDInUse(t *testing.T) {
	s := New(testIdentity)
	ids := []directory.ResourceID{"unused"}
	for org, size := range map[directory.OrganizationID]int{"own": 2, "empty": 0, "small": 2, "large": 300} {
		o := putNamedOrganization(s, org, "Name")
		idOf := func(kind string, i int) directory.ResourceID { return directory.ResourceID(fmt.Sprint(org, kind, i)) }
		for i := range size {
			o.PutUser(nil, &directory.User{
				ID: idOf("user", i), Number: o.NextNumber(), Source: directory.SourceSCIM, UserNameKey: fmt.Sprint(i),
			})
			o.PutGroup(nil, &directory.Group{ID: idOf("group", i), Number: o.NextNumber(), Source: directory.SourceSCIM})
			DeletedUsers.Put(o, &directory.DeletedUser{
				Organization: org, Seq: uint64(i), User: &directory.User{ID: idOf("deleted", i), Number: o.NextNumber()},
			})
		}
		ids = append(ids, idOf("user", 1), idOf("group", 1), idOf("deleted", 1))
	}
	view := s.Publish()
	found := view.FindIDsInOtherOrganizations("own", ids)
	for _, id := range ids {
		want := countIf(view.Organizations(), func(o *Organization) bool { return o.record.ID != "own" && o.IsIDInUse(id) }) > 0
		if found[id] != want {
			t.Errorf("%s is in use: %t, want %t", id, found[id], want)
		}
	}
	if len(found) != 6 {
		t.Errorf("found %v", found)
	}
}
