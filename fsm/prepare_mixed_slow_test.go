//go:build slow

package fsm

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// randomMixedCommand returns a write to acme from any source: SCIM, a sign-in, an import or an administrator.
func (gen *generator) randomMixedCommand(l *ledger) command.Payload {
	o := l.organization("acme")
	user, group := gen.pickUserAndGroup("acme", userID(0), "id0")
	guest := 100 + gen.IntN(6)
	invite := &command.CreateUser{ID: userID(guest), Source: directory.SourceInvited, UserFields: testUserFields(guest, true)}
	switch n := gen.IntN(24); {
	case n < 4:
		if !o.IsIDInUse(invite.ID) {
			return invite
		}
		signIn := l.signInCommand(guest, gen.IntN(1<<30))
		signIn.GroupStatus = directory.GroupsChanged
		for range gen.IntN(3) {
			name := gen.randomName("group", 12)
			signIn.Groups = append(signIn.Groups, command.SignInGroup{ID: directory.ResourceID("claim-" + name), Name: name, NameKey: name})
		}
		return signIn
	case n < 7:
		return gen.randomLifecycleCommand("acme")
	case n < 8:
		return &command.Import{Steps: []command.Payload{createUserCommand(gen.IntN(80)), invite}}
	case n < 9:
		return &command.UpdateGroup{ID: directory.ResourceID(gen.randomName("id", 6)), Mode: command.MembersDelta,
			Add: []directory.ResourceID{user, group}}
	case n < 10:
		return gen.randomPutReferencesCommand("acme")
	case n < 11:
		return gen.randomRestoreLossCommand("acme")
	case n < 12:
		return gen.randomInvitationCommand("acme")
	case n < 13:
		return &command.ChangeGrants{Put: []command.Grant{gen.randomGrant("acme")}}
	case n < 14:
		return &command.EndSessions{All: true}
	default:
		return gen.randomSyncCommand()
	}
}

// randomMappingChange returns valid mappings for acme, with random roles and alert thresholds.
func (gen *generator) randomMappingChange(l *ledger) *command.PutAccess {
	p := gen.randomPutAccessCommand("acme")
	s, roles := &p.Settings, []directory.RoleID{directory.RoleMember, directory.RoleAdministrator}
	s.Manual.Teams = slices.DeleteFunc(slices.Clone(s.Manual.Teams), func(m directory.GroupTeam) bool {
		_, stored := l.organization("acme").StoredTeam(m.Team)
		return !stored
	})
	s.Auto.TeamRole, s.Auto.DefaultRole = roles[gen.IntN(2)], roles[gen.IntN(5)/4]
	s.Guard = directory.LossThresholds{People: gen.IntN(40), Window: directory.Time(gen.IntN(3)) * 60_000_000}
	return p
}

func newMixedLedger(t *testing.T) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: command.MaxLevel})
	for _, role := range []directory.RoleID{"role0", "role1", "role2"} {
		l.mustApply("", &command.PutRole{ID: role, RoleFields: directory.RoleFields{Name: string(role)}})
	}
	connection, _ := l.withAcme(50).organization("acme").Connection("connection")
	put := command.NewPutConnection(connection)
	put.Groups = directory.GroupClaim{Name: "groups", TTL: 60}
	l.mustApply("acme", put)
	return l
}

// The writes share an entry with the mapping change, so no view is published between them. Time jumps far enough for grants,
// groups from sign-ins, invitations, deleted users and losses to expire.
func TestPrepare_mappingChangeHasSameEffectAfterMixedWritesAndExpiry(t *testing.T) {
	t.Parallel()
	const day = 24 * 3600
	pauses := []directory.Time{1, 1, 1, 1, 5, 5, 20, 20, 61, 601, 3601, 16 * day}
	survived := make(map[command.Kind]int)
	for seed := range uint64(10) {
		l, gen := newMixedLedger(t), newGenerator(seed)
		tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
		newCommand := func(actor string, p command.Payload) command.Command {
			c := command.Command{Organization: "acme", Actor: actor, Deadline: l.now, Payload: p}
			binary.BigEndian.PutUint64(c.RequestID[:], gen.Uint64())
			return c
		}
		digest := l.fsm.View().Digest()
		for round := range 50 {
			l.now += pauses[gen.IntN(len(pauses))] * 1_000_000
			gen.view, gen.now = l.fsm.View(), l.now
			earlierDigest, used := digest, l.fsm.PreparedCount()
			change := newCommand([]string{"token:1", "user:1", "user:2"}[gen.IntN(3)], gen.randomMappingChange(l))
			change.ProtectOwners = gen.IntN(5) == 0
			l.fsm.Prepare(&change)
			if gen.IntN(25) == 0 {
				if err := l.fsm.Restore(io.NopCloser(bytes.NewReader(takeSnapshot(t, tw.plain)))); err != nil {
					t.Fatal(err)
				}
			}
			entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: l.now}
			var kinds []command.Kind
			for range gen.IntN(12) {
				write := newCommand("token:1", gen.randomMixedCommand(l))
				entry.Commands, kinds = append(entry.Commands, write.Encode()), append(kinds, write.Payload.Kind())
			}
			entry.Commands = append(entry.Commands, change.Encode())
			results := tw.applyEntry(entry.Encode())
			if digest = tw.prepared.View().Digest(); digest != tw.plain.View().Digest() {
				t.Fatalf("seed %d, round %d: the ledgers differ after %v", seed, round, kinds)
			}
			if gen.view.Digest() != earlierDigest {
				t.Fatalf("seed %d, round %d: a published view has changed", seed, round)
			}
			for i, kind := range kinds {
				if results[i].Changed && l.fsm.PreparedCount() > used {
					survived[kind]++
				}
			}
		}
		if err := l.fsm.View().Check(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
	for _, kind := range []command.Kind{
		command.KindOpenSession, command.KindImport, command.KindRestoreUser, command.KindEraseUser, command.KindConvertUsers,
		command.KindPutReferences, command.KindChangeGrants, command.KindDeleteGroup, command.KindEndSessions,
	} {
		if survived[kind] == 0 {
			t.Errorf("no preparation was used after %s", kind)
		}
	}
}
