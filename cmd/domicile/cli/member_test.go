package cli

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"domicile/admin"
	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestMemberCommand(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	lines := strings.Split(s.run("member", "list"), "\n")
	if !strings.HasPrefix(lines[0], "NODE  ROLE    STATE  ADDRESS") ||
		!strings.HasPrefix(lines[1], "us-1  leader  up     us-1.internal:7946") ||
		!strings.HasPrefix(lines[2], "us-2  voter ") {
		t.Fatalf("listed\n%s", strings.Join(lines, "\n"))
	}
	if out := s.run("member", "transfer"); out != "Another node is now the leader.\n" {
		t.Errorf("unexpected output %q", out)
	}
	for _, to := range []string{"us-3", "us-2-1"} {
		if out := s.run("member", "transfer", "--to", to); out != "Node "+to+" is now the leader.\n" {
			t.Errorf("unexpected output %q", out)
		}
	}
	s.assertError(1, `cluster member "us-9" not found`, "member", "transfer", "--to", "us-9")
	s.assertError(2, "must not be empty", "member", "transfer", "--to", "")
	s.assertError(1, `cluster member "us-9" not found`, "member", "remove", "us-9", "--yes")
	s.assertError(2, "must not be empty", "member", "remove", "", "--yes")
	s.assertError(2, "usage", "member", "remove", "--yes")
	if out := s.run("member", "remove", "us-1", "--yes"); out != "Removed node us-1 from the region.\n" {
		t.Errorf("unexpected output %q", out)
	}
	var members []api.Member
	s.runJSON(&members, "member", "list")
	if len(members) != 2 || members[0].Node != "us-2" || !members[0].Leader {
		t.Errorf("remaining nodes: %+v", members)
	}
	s.run("member", "remove", "us-2-1", "--yes")
	s.assertError(1, "is the only voter", "member", "remove", "us-3", "--yes")
	s.assertError(1, "no other node is a voter", "member", "transfer")
}

func TestFormatNodeRole(t *testing.T) {
	t.Parallel()
	if role := formatNodeRole(&api.Member{}); role != "learner" {
		t.Errorf("a member without a vote is a %s", role)
	}
}

func TestMemberList_showsFullDisksAndIssuers(t *testing.T) {
	t.Parallel()
	s := newShell(t, func(p *services.Parts) {
		p.Operator = fixedMembersOperator{p.Operator, []directory.Member{
			{Node: "us-1", Issuer: "0123456789abcdef", Health: directory.Health{DiskFree: 5, DiskSize: 100, DiskFull: true}},
			{Node: "us-2", Issuer: "fedcba9876543210", Health: directory.Health{DiskFree: 60, DiskSize: 100}},
			{Node: "us-3"},
		}}
	})
	lines := strings.Split(s.run("member", "list"), "\n")
	for i, want := range []string{"DISK ISSUER DATA", "full 0123456789abcdef ok", "40% fedcba9876543210 ok", "- - ok"} {
		if !strings.HasSuffix(strings.Join(strings.Fields(lines[i]), " "), want) {
			t.Errorf("line %q does not end with %q", lines[i], want)
		}
	}
}

func TestMemberKeep_excludesOtherNodesAfterConfirmation(t *testing.T) {
	t.Parallel()
	nodes := admintest.NewFakeCluster("us-1", "us-2", "us-3")
	s := newShell(t, func(p *services.Parts) { p.Operator = nodes })
	s.assertError(1, "this node's data has not diverged", "member", "keep", "us-2", "--yes")
	nodes.SetDivergence("us-1", directory.DivergenceDisputed)
	nodes.SetDivergence("us-2", directory.DivergenceDisputed)
	s.assertError(2, "add --yes", "member", "keep", "us-2")
	s.assertError(1, `cluster member "us-9" not found`, "member", "keep", "us-9", "--yes")
	s.run("member", "keep", "us-2", "--yes")
	lines := strings.Split(s.run("member", "list"), "\n")
	for i, want := range []string{"DATA", "excluded", "ok", "ok"} {
		if !strings.HasSuffix(strings.TrimSpace(lines[i]), want) {
			t.Errorf("line %q does not end with %q", lines[i], want)
		}
	}
}

// fixedMembersOperator is an admin.Operator that reports a fixed list of nodes.
type fixedMembersOperator struct {
	admin.Operator
	members []directory.Member
}

func (o fixedMembersOperator) FetchMemberStatus(context.Context) []directory.Member { return o.members }

func TestCheckIssuers_requiresNewCAOnAllNodes(t *testing.T) {
	t.Parallel()
	renewed := api.Member{Node: "us-1", State: "up", Issuer: "new"}
	for want, members := range map[string][]api.Member{
		"<nil>":                              {renewed},
		"has not joined the region yet":      nil,
		"us-2 has a certificate from CA old": {renewed, {Node: "us-2", State: "up", Issuer: "old"}},
		"us-2 is not responding":             {renewed, {Node: "us-2", State: "down"}},
		"the certificate of us-2 is unknown": {renewed, {Node: "us-2", State: "up"}},
	} {
		if err := checkIssuers(members, "new"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
