package state

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"domicile/fsm/directory"
)

// The groups have both more and fewer members than there are groups.
func TestCountMembers_agreesWithFullPass(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	o := putNamedOrganization(New(testIdentity), "acme", "Acme")
	const resources = 300
	for i := range resources {
		if id := directory.ResourceID(fmt.Sprint(i)); r.IntN(8) == 0 {
			o.PutGroup(nil, &directory.Group{ID: id, Number: o.NextNumber(), Source: directory.SourceSCIM})
		} else {
			o.PutUser(nil, &directory.User{ID: id, Number: o.NextNumber(), Source: directory.SourceSCIM, UserNameKey: string(id)})
		}
	}
	for group := range o.AllGroups() {
		for range r.IntN(3) * r.IntN(100) {
			o.AddMember(group.Number, directory.Number(1+r.IntN(resources)), 0)
		}
	}
	for group := range o.AllGroups() {
		wantAll, wantNested := 0, 0
		for member := range o.MembersOf(group.Number) {
			wantAll++
			if _, isGroup := o.GroupByNumber(member); isGroup {
				wantNested++
			}
		}
		if all, nested := o.CountMembers(group.Number); all != wantAll || nested != wantNested {
			t.Errorf("group %s has %d members and %d groups, want %d and %d", group.ID, all, nested, wantAll, wantNested)
		}
	}
}

func TestHandover_hasSameClaimsInScan(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	handover := Handover{o: putNamedOrganization(New(testIdentity), "acme", "Acme"), firstNew: 250}
	claimed := make(map[[2]directory.Number]bool)
	pick := func() (group, n directory.Number) { return directory.Number(r.IntN(4)), directory.Number(r.IntN(300)) }
	for range 200 {
		if group, n := pick(); n/directory.ClaimBlockSize != group { // Some blocks are not stored.
			handover.Claim(group, n)
			claimed[[2]directory.Number{group, n}] = true
		}
	}
	scan := handover.ForScan()
	for range 5000 {
		group, n := pick()
		want := claimed[[2]directory.Number{group, n}] || n >= handover.firstNew
		if scan.IsClaimed(group, n) != want || handover.IsClaimed(group, n) != want {
			t.Fatalf("the claim of %d in group %d is not %t", n, group, want)
		}
	}
}
