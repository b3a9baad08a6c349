package state

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// A dry run may publish its view while another goroutine is in the middle of a write. That write must still be applied
// in full.
func TestPut_survivesConcurrentPublish(t *testing.T) {
	byName := &index[*directory.Role]{less: func(a, b *directory.Role) bool { return a.Name < b.Name }}
	roles := declareTable(table[*directory.Role]{
		frame: frameRole, indexes: []*index[*directory.Role]{byName},
		order: func(a, b *directory.Role) bool {
			tree.IncrementPublishCount()
			return a.ID < b.ID
		},
	})
	s := New(testIdentity)
	for _, name := range []string{"before", "after"} {
		roles.Put(s, &directory.Role{ID: "billing", RoleFields: directory.RoleFields{Name: name}})
	}
	if found, ok := roles.indexTree(s, byName).Min(); !ok || found.Name != "after" || roles.indexTree(s, byName).Len() != 1 {
		t.Errorf("the index has %+v", found)
	}
}
