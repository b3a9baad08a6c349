//go:build slow

package fsm

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// randomMappingEdit is like randomMappingChange, but usually keeps the roles that everybody gets. It may move a team.
func (gen *generator) randomMappingEdit(l *ledger) *command.PutAccess {
	o, p := l.organization("acme"), gen.randomMappingChange(l)
	current := o.Rules().Settings()
	if gen.IntN(6) > 0 {
		p.Settings.Auto.DefaultRole, p.Settings.Auto.TeamRole = current.Auto.DefaultRole, current.Auto.TeamRole
	}
	if gen.IntN(3) == 0 {
		p.Settings.Manual.Roles = slices.Clone(p.Settings.Auto.Roles)
	}
	if gen.IntN(20) == 0 {
		p.Settings.Manual.DefaultRole = []directory.RoleID{"", directory.RoleOwner}[gen.IntN(2)]
	}
	from, to := slices.Collect(o.GroupsBySource(directory.SourceJIT, 0)), slices.Collect(o.GroupsBySource(directory.SourceSCIM, 0))
	if len(from) > 0 && len(to) > 0 && gen.IntN(4) == 0 {
		p.MoveTeams = []directory.TeamMove{{From: from[gen.IntN(len(from))].ID, To: to[gen.IntN(len(to))].ID}}
	}
	return p
}

// forEachMappingEdit calls check with a change of the mappings that is about to be applied, after writes of every kind.
func forEachMappingEdit(t *testing.T, check func(l *ledger, earlier *state.Organization, c command.Command) error) {
	for seed := range uint64(*preparedSeeds) {
		l, gen := newMixedLedger(t), newGenerator(seed)
		write := func(c command.Command) {
			l.now += 1_000_000
			c.Deadline = l.now
			entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: l.now, Commands: [][]byte{c.Encode()}}
			apply(t, l.fsm, 1, entry.Encode())
			gen.view, gen.now = l.fsm.View(), l.now
		}
		newCommand := func(actor string, p command.Payload) command.Command {
			c := twins{}.newCommand("acme", p)
			c.Actor = actor
			return c
		}
		gen.view, gen.now = l.fsm.View(), l.now
		earlier := l.organization("acme")
		for round := range 60 {
			for range gen.IntN(8) {
				write(newCommand("token:1", gen.randomMixedCommand(l)))
			}
			if gen.IntN(3) == 0 {
				write(newCommand("user:1", gen.randomRestoreLossCommand("acme")))
			}
			change := newCommand("user:2", gen.randomMappingEdit(l))
			if err := check(l, earlier, change); err != nil {
				t.Fatalf("seed %d, round %d: %v", seed, round, err)
			}
			earlier = l.organization("acme")
			write(change)
		}
	}
}

// saveEverybodyForFeed makes the command derive the access of every user, and compare every team.
func saveEverybodyForFeed(tx *txn) {
	o, _ := tx.writableOrganization()
	scratch := *o // The copy records into the same Changes, and keeps its history of the mappings to itself.
	scratch.PutAccess(o.Rules().Settings())
}

func putAccessForEverybody(tx *txn, p command.Payload) (command.Result, *directory.Error) {
	saveEverybodyForFeed(tx)
	return orgHandler(putAccess)(tx, p)
}

// The digest covers the events, the losses and the grants.
func TestPutAccess_hasSameEffectAsDerivingEverybodysAccess(t *testing.T) {
	t.Parallel()
	var moves, protected int
	forEachMappingEdit(t, func(l *ledger, _ *state.Organization, c command.Command) error {
		view := l.fsm.View()
		result, got := DryRun(view, c)
		if result.Error != nil {
			return nil
		}
		moves += len(c.Payload.(*command.PutAccess).MoveTeams)
		fork := view.Fork()
		tx := newTxn(fork, &c)
		saveEverybodyForFeed(tx)
		if _, refusal := tx.apply(&c); refusal != nil || fork.Publish().Digest() != got.Digest() {
			return fmt.Errorf("the ledgers differ after %+v: %v", c.Payload, refusal)
		}
		_, want := withOwnerProtection(putAccessForEverybody)(newTxn(view.Fork(), &c), c.Payload)
		c.ProtectOwners = true
		if result, _ = DryRun(view, c); !reflect.DeepEqual(result.Error, want) {
			return fmt.Errorf("the protection of owners returns %v, want %v", result.Error, want)
		}
		if want != nil {
			protected++
		}
		return nil
	})
	if moves == 0 || protected == 0 {
		t.Errorf("%d teams moved, and %d changes affected an owner", moves, protected)
	}
}

func TestFindAffectedUsers_includesEverybodyWhoseAccessDiffers(t *testing.T) {
	t.Parallel()
	skipped := 0
	forEachMappingEdit(t, func(l *ledger, earlier *state.Organization, _ command.Command) error {
		o := l.organization("acme")
		affected, isLimited := o.FindAffectedUsers(earlier)
		for _, user := range slices.AppendSeq(slices.Collect(earlier.AllUsers()), o.AllUsers()) {
			if !isLimited || slices.Contains(affected, user.Number) {
				continue
			}
			skipped++
			was, is := new(state.Changes).CurrentPerson(earlier, user.Number), new(state.Changes).CurrentPerson(o, user.Number)
			if was.User == nil || is.User == nil || was.Role != is.Role || !slices.Equal(was.Roles, is.Roles) || !slices.Equal(was.Teams, is.Teams) {
				return fmt.Errorf("%s is not listed, but changed from %+v to %+v", user.ID, was, is)
			}
		}
		return nil
	})
	if skipped == 0 {
		t.Error("nobody was left out")
	}
}

func TestOwners_areThoseOfAFullScan(t *testing.T) {
	t.Parallel()
	forEachMappingEdit(t, func(l *ledger, _ *state.Organization, _ command.Command) error {
		o := l.organization("acme")
		want := slices.DeleteFunc(slices.Collect(o.AllUsers()), func(user *directory.User) bool {
			return o.DeriveAccess(user, l.now).Role != directory.RoleOwner
		})
		if got := slices.Collect(o.Owners(l.now)); !slices.Equal(got, want) {
			return fmt.Errorf("there are %d owners, want %d", len(got), len(want))
		}
		return nil
	})
}

// A node with a preparation also visits the users who have changed since, and would drop such a grant.
func TestPutAccess_dropsRedundantRestoredGrantOfUnaffectedUser(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	l.mustApply("acme", newGroupCommand("staff", userID(0)))
	put := &command.PutAccess{ExpectVersion: l.organization("acme").Rules().Settings().Version}
	put.Settings.Auto.Roles = []directory.GroupRole{{Group: "staff", Role: directory.RoleAdministrator}}
	put.ExpectVersion = l.mustApply("acme", put).Version
	fork, o := l.fsm.View().ForkOrganization(l.organization("acme"))
	user, _ := o.User(userID(0))
	fork.PutGrant(o, &directory.Grant{User: user.Number, Role: directory.RoleAdministrator, Converted: true, Loss: 1, Expires: directory.Never})
	result, view := DryRun(fork.Publish(), l.newCommand("acme", put))
	if after, _ := view.Organization("acme"); !result.Changed || after.HasRestoredGrants() {
		t.Errorf("the result is %+v, and the grant remains: %t", result, after.HasRestoredGrants())
	}
}

func TestOwners_includeRestoredMemberOfDeletedGroup(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	l.mustApply("acme", newGroupCommand("owners", userID(0)))
	put := l.switchModeCommand(directory.AccessAuto, false)
	put.Settings.OwnerByGroup = true
	put.Settings.Auto.Roles = []directory.GroupRole{{Group: "owners", Role: directory.RoleOwner}}
	l.mustApply("acme", put)
	l.applyAsProvider(&command.DeleteGroup{ID: "owners"})
	loss, _ := newestLoss(l.organization("acme"))
	l.mustApply("acme", &command.RestoreLoss{Loss: loss.Seq, Users: []directory.ResourceID{userID(0)}})
	if owners := slices.Collect(l.organization("acme").Owners(l.now)); !slices.Contains(owners, l.storedUser(userID(0))) {
		t.Errorf("the restored owner is not among %+v", owners)
	}
}
