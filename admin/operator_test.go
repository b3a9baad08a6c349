package admin_test

import (
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestMembers(t *testing.T) {
	h := newHarness(t)
	leads := func(want string) {
		t.Helper()
		for _, member := range apitest.Run(t, h, api.Do.ListMembers, apitest.At()).Members {
			if member.Leader != (member.Node == want) {
				t.Fatalf("%s leads: %t", member.Node, member.Leader)
			}
		}
	}
	leads("us-1")
	apitest.Run(t, h, api.Do.TransferLeader, apitest.At())
	leads("us-2")
	apitest.Run(t, h, api.Do.TransferLeader, apitest.At(), api.Successor{To: new("us-1")})
	leads("us-1")
	apitest.WantRefusal(t, h, api.Do.TransferLeader, apitest.At(), directory.KindInvalid, "to", api.Successor{To: new("")})
	apitest.WantRefusal(t, h, api.Do.RemoveMember, apitest.At("", "us-9"), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.RemoveMember, apitest.At("", "us-1"))
	apitest.WantRefusal(t, h, api.Do.RemoveMember, apitest.At("", "us-2"), directory.KindConflict, "")
}
