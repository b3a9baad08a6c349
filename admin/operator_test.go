package admin_test

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestMembers(t *testing.T) {
	h := newHarness(t)
	leads := func(want string) {
		t.Helper()
		for _, member := range run(t, h, api.Do.ListMembers, at()).Members {
			if member.Leader != (member.Node == want) {
				t.Fatalf("%s leads: %t", member.Node, member.Leader)
			}
		}
	}
	leads("us-1")
	run(t, h, api.Do.TransferLeader, at())
	leads("us-2")
	run(t, h, api.Do.TransferLeader, at(), api.Successor{To: new("us-1")})
	leads("us-1")
	refused(t, h, api.Do.TransferLeader, at(), directory.KindInvalid, "to", api.Successor{To: new("")})
	refused(t, h, api.Do.RemoveMember, at("", "us-9"), directory.KindNotFound, "")
	run(t, h, api.Do.RemoveMember, at("", "us-1"))
	refused(t, h, api.Do.RemoveMember, at("", "us-2"), directory.KindConflict, "")
}
