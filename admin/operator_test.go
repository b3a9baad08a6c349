package admin_test

import (
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestNodeManagement(t *testing.T) {
	h := newHarness(t)
	wantLeader := func(want string) {
		t.Helper()
		for _, member := range apitest.Run(t, h, api.Do.ListMembers, apitest.AsOperator()).Members {
			if member.Leader != (member.Node == want) {
				t.Fatalf("node %s has leader = %t", member.Node, member.Leader)
			}
		}
	}
	wantLeader("us-1")
	apitest.Run(t, h, api.Do.TransferLeader, apitest.AsOperator())
	wantLeader("us-2")
	apitest.Run(t, h, api.Do.TransferLeader, apitest.AsOperator(), api.LeaderTransfer{To: new("us-1")})
	wantLeader("us-1")
	apitest.WantRejected(t, h, api.Do.TransferLeader, apitest.AsOperator(), directory.KindInvalid, "to",
		api.LeaderTransfer{To: new("")})
	apitest.WantRejected(t, h, api.Do.RemoveMember, apitest.AsOperator("", "us-9"), directory.KindNotFound, "")
	apitest.Run(t, h, api.Do.RemoveMember, apitest.AsOperator("", "us-1"))
	apitest.WantRejected(t, h, api.Do.RemoveMember, apitest.AsOperator("", "us-2"), directory.KindConflict, "")
}
