package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func testChangeID(n byte) directory.ChangeID { return directory.ChangeID{n} }

func userIDs(from, to int) (ids []directory.ResourceID) {
	for i := from; i < to; i++ {
		ids = append(ids, userID(i))
	}
	return ids
}

// groupMemberIDs returns the IDs of a group's members, in order of creation.
func (l *ledger) groupMemberIDs(id directory.ResourceID) (ids []directory.ResourceID) {
	l.Helper()
	o := l.organization("acme")
	group, ok := o.Group(id)
	if !ok {
		l.Fatalf("no group %s", id)
	}
	for number := range o.MembersOf(group.Number) {
		if u, ok := o.UserByNumber(number); ok {
			ids = append(ids, u.ID)
		}
		if g, ok := o.GroupByNumber(number); ok {
			ids = append(ids, g.ID)
		}
	}
	return ids
}

func (l *ledger) assertMembers(id directory.ResourceID, want ...directory.ResourceID) {
	l.Helper()
	if got := l.groupMemberIDs(id); !slices.Equal(got, want) {
		l.Errorf("the members of %s are %v, want %v", id, got, want)
	}
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
}

func TestStagedChange_createsGroup(t *testing.T) {
	l := newLedger(t).withAcme(6)
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(1), Add: userIDs(2, 4)})
	l.mustApply("acme", &command.StageMembers{
		Change: testChangeID(1), Add: append(userIDs(4, 6), userIDs(2, 3)...), Remove: userIDs(0, 1),
	})
	l.mustApply("acme", &command.DeleteUser{ID: userID(3)}) // deleted after staging, so not added
	l.fsm = cloneViaSnapshot(t, l.fsm)
	l.mustApply("acme", &command.CreateGroup{
		ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayNameKey: "group"},
		Members: append(userIDs(0, 1), userID(4)), Staged: testChangeID(1),
	})
	l.assertMembers("group", userID(0), userID(2), userID(4), userID(5))
	l.mustReject("acme", &command.UpdateGroup{ID: "group", Staged: testChangeID(1)}, directory.KindStale) // already consumed
}

func TestStagedChange_updatesGroup(t *testing.T) {
	for name, c := range map[string]struct {
		mode command.MembersMode
		want []directory.ResourceID
	}{
		"kept":     {command.MembersKeep, userIDs(0, 3)},
		"delta":    {command.MembersDelta, append(userIDs(1, 2), userIDs(3, 6)...)},
		"replaced": {command.MembersReplace, userIDs(3, 6)},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t).withAcme(6)
			created := l.mustApply("acme", &command.CreateGroup{
				ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayNameKey: "group"},
				Members: userIDs(0, 3),
			})
			l.mustApply("acme", &command.StageMembers{
				Change: testChangeID(1), Add: userIDs(3, 5), Remove: append(userIDs(0, 1), userIDs(3, 4)...),
			})
			l.mustReject("acme", &command.UpdateGroup{ID: "group", ExpectVersion: 1, Staged: testChangeID(1)},
				directory.KindStale)
			result := l.mustApply("acme", &command.UpdateGroup{
				ID: "group", Mode: c.mode, Add: userIDs(5, 6), Remove: userIDs(2, 3), Staged: testChangeID(1),
			})
			if want := c.mode != command.MembersKeep; result.Changed != want || (result.Version == created.Version) == want {
				t.Errorf("result %+v", result)
			}
			l.assertMembers("group", c.want...)
			if changes, numbers := l.organization("acme").CountStagedChanges(); changes != 0 || numbers != 0 {
				t.Errorf("%d changes with %d numbers are left", changes, numbers)
			}
		})
	}
}

func TestStageMembers_enforcesConstraints(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.mustApply("acme", &command.CreateGroup{
		ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayNameKey: "group"},
	})
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	l.mustReject("nowhere", &command.StageMembers{Change: testChangeID(1)}, directory.KindNotFound)
	l.mustReject("acme", &command.StageMembers{Add: userIDs(0, 1)}, directory.KindInvalid)
	l.mustReject("acme", &command.StageMembers{Change: testChangeID(1), Add: userIDs(1, 3)}, directory.KindInvalid)
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(1), Remove: userIDs(1, 3)})
	l.mustReject("other", &command.CreateGroup{ID: "theirs", Source: directory.SourceSCIM, Staged: testChangeID(1)},
		directory.KindStale)
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(2), Add: []directory.ResourceID{"group"}})
	l.mustReject("acme", &command.UpdateGroup{ID: "group", Mode: command.MembersDelta, Staged: testChangeID(2)},
		directory.KindInvalid)
	if changes, numbers := l.organization("acme").CountStagedChanges(); changes != 2 || numbers != 2 {
		t.Errorf("%d changes with %d numbers, want 2 and 2", changes, numbers)
	}
	for n := byte(3); n <= directory.MaxStagedChanges; n++ {
		l.mustApply("acme", &command.StageMembers{Change: testChangeID(n)})
	}
	l.mustReject("acme", &command.StageMembers{Change: testChangeID(99)}, directory.KindTooLarge)
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(3), Add: userIDs(0, 1)})
	l.mustApply("acme", &command.DeleteOrganization{})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestStageMembers_enforcesPartLimit(t *testing.T) {
	l := newLedger(t).withAcme(0)
	for range directory.MaxStagedParts {
		l.mustApply("acme", &command.StageMembers{Change: testChangeID(1)})
	}
	l.mustReject("acme", &command.StageMembers{Change: testChangeID(1)}, directory.KindTooLarge)
}

// A staged change expires if no part is added to it for a fixed period.
func TestStagedChange_expires(t *testing.T) {
	l := newLedger(t).withAcme(1)
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(1), Add: userIDs(0, 1)})
	l.now += directory.StagedTTL - 1
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(1)})
	l.now += directory.StagedTTL - 1
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(2)})
	if changes, _ := l.organization("acme").CountStagedChanges(); changes != 2 {
		t.Errorf("%d changes, want 2", changes)
	}
	l.now++
	l.mustReject("acme", &command.CreateGroup{ID: "group", Source: directory.SourceSCIM, Staged: testChangeID(1)},
		directory.KindStale)
	if changes, numbers := l.organization("acme").CountStagedChanges(); changes != 1 || numbers != 0 {
		t.Errorf("%d changes with %d numbers, want the second only", changes, numbers)
	}
}

func TestStageMembers_enforcesMemberLimit(t *testing.T) {
	const part = 2500
	l := newLedger(t).withAcme(0)
	for i := 0; i < part; i += 250 {
		var commands []command.Command
		for j := range 250 {
			commands = append(commands, l.newCommand("acme", createUserCommand(i+j)))
		}
		l.send(commands...)
	}
	all := userIDs(0, part)
	for i := range directory.MaxStagedNumbers / part {
		l.mustApply("acme", &command.StageMembers{Change: testChangeID(byte(i%3) + 1), Add: all})
	}
	l.mustReject("acme", &command.StageMembers{Change: testChangeID(1), Add: userIDs(0, 1)}, directory.KindTooLarge)
	l.mustReject("acme", &command.StageMembers{Change: testChangeID(4), Remove: userIDs(0, 1)}, directory.KindTooLarge)
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(1)})
	l.mustApply("acme", &command.CreateGroup{ID: "group", Source: directory.SourceSCIM, Staged: testChangeID(1)})
	if got := len(l.groupMemberIDs("group")); got != part {
		t.Errorf("%d members, want %d", got, part)
	}
	l.mustApply("acme", &command.StageMembers{Change: testChangeID(4), Add: userIDs(0, 1)})
}

// BenchmarkStagedGroup stages 100,000 members in parts and then creates the group with one command.
func BenchmarkStagedGroup(b *testing.B) {
	const size, part = 100_000, directory.MaxStagedIDs
	l := newBenchLedger(b, size)
	ids := make([]directory.ResourceID, size)
	for i := range ids {
		ids[i] = benchUserCommand(i).ID
	}
	for n := 0; b.Loop(); n++ {
		var commands []command.Payload
		for chunk := range slices.Chunk(ids, part) {
			commands = append(commands, &command.StageMembers{Change: testChangeID(1), Add: chunk})
		}
		name := fmt.Sprint("group-", n)
		commands = append(commands,
			&command.CreateGroup{
				ID: directory.ResourceID(name), Source: directory.SourceSCIM,
				GroupFields: command.GroupFields{DisplayNameKey: name}, Staged: testChangeID(1),
			})
		l.applyEntries(l.encodeBenchEntries(len(commands), 1, func(i int) command.Payload { return commands[i] }))
	}
}
