package fsm

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/internal/seal"
	"domicile/test/tier"
)

// twins are two ledgers that apply the same log. Only the first one prepares commands.
type twins struct {
	*testing.T
	prepared, plain *FSM
}

func (tw twins) newCommand(org directory.OrganizationID, p command.Payload) command.Command {
	return command.Command{RequestID: seal.NewRequestID(), Organization: org, Actor: "operator", Payload: p}
}

func (tw twins) applyEntry(data []byte) []command.Result {
	tw.Helper()
	got, want := apply(tw, tw.prepared, 1, data), apply(tw, tw.plain, 1, data)
	if !equalResults(got, want) {
		tw.Fatalf("the results are %+v and %+v", got, want)
	}
	return got
}

// applyCommand applies a command one second after the previous entry, and compares the ledgers.
func (tw twins) applyCommand(c command.Command) command.Result {
	tw.Helper()
	c.Deadline = tw.plain.View().Timestamp() + 1_000_000
	entry := command.Entry{Region: testIdentity.Region, Cluster: testIdentity.Cluster, At: c.Deadline, Commands: [][]byte{c.Encode()}}
	result := tw.applyEntry(entry.Encode())[0]
	if tw.prepared.View().Digest() != tw.plain.View().Digest() {
		tw.Fatalf("the ledgers differ after %s: %+v\n%s", c.Payload.Kind(), result, tw.describeDifference())
	}
	return result
}

// describeDifference lists the snapshot frames that only one of the ledgers has.
func (tw twins) describeDifference() string {
	prepared, plain := splitArchiveFrames(takeSnapshot(tw, tw.prepared)), splitArchiveFrames(takeSnapshot(tw, tw.plain))
	without := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Clone(a), func(frame string) bool { return slices.Contains(b, frame) })
	}
	return fmt.Sprintf("prepared: %.300q\nplain: %.300q", without(prepared, plain), without(plain, prepared))
}

func TestPrepare_mappingChangeHasSameEffectAfterAnyWrites(t *testing.T) {
	t.Parallel()
	used, outdated := 0, 0
	for seed := range tier.Count[uint64](1, 4) {
		f, gen := newRandomRegion(t, seed, 150)
		tw := twins{t, f, cloneViaSnapshot(t, f)}
		for range 150 {
			org := directory.OrganizationID(gen.randomName("org", 3))
			gen.view, gen.now = f.View(), f.View().Timestamp()
			c := tw.newCommand(org, gen.randomPutAccessCommand(org))
			c.ProtectOwners = gen.IntN(3) == 0
			f.Prepare(&c)
			effects, ok := f.prepared.results[preparationKey(&c)].(*mappingEffects)
			for range gen.IntN(3) {
				data, _ := gen.nextEntry(f.View())
				tw.applyEntry(data)
			}
			count := f.PreparedCount()
			if tw.applyCommand(c); ok && f.PreparedCount() == count {
				outdated++
			} else if ok && len(effects.losses) > 0 {
				used++
			}
		}
		if err := f.View().Check(); err != nil || len(f.prepared.results) > 0 {
			t.Errorf("seed %d: %d preparations are left: %v", seed, len(f.prepared.results), err)
		}
	}
	if want := tier.Count(1, 15); used < want || outdated < want {
		t.Errorf("only %d preparations with losses were used, and %d were outdated", used, outdated)
	}
}

// randomSyncCommand returns a change to one of 60 users or 6 groups of acme.
func (gen *generator) randomSyncCommand() command.Payload {
	user, name := gen.IntN(60), gen.randomName("group", 8)
	group := directory.ResourceID(gen.randomName("id", 6))
	fields := command.GroupFields{DisplayName: name, DisplayNameKey: name, ExternalID: string(group)}
	var members []directory.ResourceID
	o, _ := gen.view.Organization("acme")
	for u := range o.AllUsers() {
		if gen.IntN(5) == 0 {
			members = append(members, u.ID)
		}
	}
	choices := []command.Payload{
		createUserCommand(user), createUserCommand(user),
		&command.ReplaceUser{ID: userID(user), UserFields: testUserFields(user, gen.IntN(2) == 0)},
		&command.DeleteUser{ID: userID(user), Erase: gen.IntN(2) == 0},
		&command.CreateGroup{ID: group, Source: directory.SourceSCIM, GroupFields: fields, Members: members},
		&command.CreateGroup{ID: group, Source: directory.SourceSCIM, GroupFields: fields},
		&command.UpdateGroup{ID: group, Mode: command.MembersDelta, Add: members},
		&command.UpdateGroup{ID: group, Mode: command.MembersDelta, Remove: members},
		&command.UpdateGroup{ID: group, Fields: &fields},
		&command.DeleteGroup{ID: group},
		gen.randomAccessCommand("acme"), gen.randomAccessCommand("acme"),
	}
	return choices[gen.IntN(len(choices))]
}

func TestPrepare_mappingChangeHasSameEffectDuringSync(t *testing.T) {
	t.Parallel()
	used := uint64(0)
	for seed := range tier.Count[uint64](3, 8) {
		l, gen := newLedger(t), newGenerator(seed)
		l.mustApply("", &command.RaiseLevel{Level: levels.Max})
		for _, role := range []directory.RoleID{"role0", "role1", "role2"} {
			l.mustApply("", &command.PutRole{ID: role, RoleFields: directory.RoleFields{Name: string(role)}})
		}
		tw := twins{t, l.withAcme(50).fsm, cloneViaSnapshot(t, l.fsm)}
		for range 40 {
			gen.view, gen.now = l.fsm.View(), l.fsm.View().Timestamp()
			p := gen.randomPutAccessCommand("acme")
			p.Settings.Manual.Teams = slices.DeleteFunc(slices.Clone(p.Settings.Manual.Teams), func(m directory.GroupTeam) bool {
				_, stored := l.organization("acme").StoredTeam(m.Team)
				return !stored
			})
			p.Settings.Auto.TeamRole = []directory.RoleID{directory.RoleMember, directory.RoleAdministrator}[gen.IntN(2)]
			change := tw.newCommand("acme", p)
			change.Actor, change.ProtectOwners = gen.randomName("user:", 8), gen.IntN(3) == 0
			l.fsm.Prepare(&change)
			for range 1 + gen.IntN(6) {
				write := tw.newCommand("acme", gen.randomSyncCommand())
				write.Actor = "token:1"
				tw.applyCommand(write)
			}
			tw.applyCommand(change)
		}
		if err := l.fsm.View().Check(); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		used += l.fsm.PreparedCount()
	}
	if used < tier.Count[uint64](30, 120) {
		t.Errorf("only %d preparations were used", used)
	}
}

func TestPrepare_isSafeWhileEntriesAreApplied(t *testing.T) {
	l, gen := newLedgerAt(t, levels.Max), newGenerator(1)
	tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
	for i := range 20 {
		gen.view, gen.now = l.fsm.View(), l.fsm.View().Timestamp()
		settings := *l.organization("acme").Rules().Settings()
		settings.Auto.DefaultRole = []directory.RoleID{directory.RoleAdministrator, directory.RoleMember}[i%2]
		change := tw.newCommand("acme", &command.PutAccess{ExpectVersion: settings.Version, Settings: settings})
		var preparing sync.WaitGroup
		preparing.Go(func() { l.fsm.Prepare(&change) })
		for range 5 {
			tw.applyCommand(tw.newCommand("acme", gen.randomSyncCommand()))
		}
		preparing.Wait()
		tw.applyCommand(change)
	}
	if l.fsm.PreparedCount() == 0 {
		t.Error("no preparation was used")
	}
}

func TestPrepare_alertCountsRestoredUserOnce(t *testing.T) {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.Max})
	promoted := l.withAcme(20).mustApply("acme", &command.PutAccess{
		Settings: directory.AccessSettings{Auto: directory.AccessRules{DefaultRole: directory.RoleAdministrator}},
	})
	tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
	demotion := tw.newCommand("acme", &command.PutAccess{ExpectVersion: promoted.Version})
	l.fsm.Prepare(&demotion)
	deletion := tw.newCommand("acme", &command.DeleteUser{ID: userID(3)})
	deletion.Actor = "token:1"
	for _, c := range []command.Command{deletion, tw.newCommand("acme", &command.RestoreUser{ID: userID(3)}), demotion} {
		if result := tw.applyCommand(c); !result.Changed {
			t.Fatalf("%s changed nothing: %v", c.Payload.Kind(), result.Err())
		}
	}
	messages := slices.Collect(l.fsm.View().Messages())
	if alert := messages[len(messages)-1]; alert.Detail != "20 of 20 people" || l.fsm.PreparedCount() != 1 {
		t.Errorf("the alert is %+v, and %d preparations were used", alert, l.fsm.PreparedCount())
	}
}

func TestPrepare_mappingChangeSurvivesSignIn(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	before := l.organization("acme")
	l.mustApply("acme", l.signInCommand(0, 1))
	if diff := l.organization("acme").DiffAccess(before, before.Rules()); len(diff.Users) > 0 {
		t.Errorf("a sign-in makes the preparation outdated for users %v", diff.Users)
	}
}

func TestDiffAccess_listsMembersOfRenamedGroupOnlyIfFilterTreatsItDifferently(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	l.mustApply("acme", newGroupCommand("staff", userID(0)))
	before := l.organization("acme")
	l.mustApply("acme", &command.UpdateGroup{ID: "staff", Fields: &newGroupCommand("crew").GroupFields})
	for filter, want := range map[string]int{"*": 0, "sales": 0, "staff": 1, "crew": 1} {
		next := directory.NewRules(&directory.AccessSettings{Auto: directory.AccessRules{Filter: []string{filter}}})
		if diff := l.organization("acme").DiffAccess(before, next); len(diff.Users) != want {
			t.Errorf("with the filter %q, the users are %v, want %d", filter, diff.Users, want)
		}
	}
}

// A node that has prepared a command must notice every change of the facts, or it would diverge from one that has not.
func TestDiffAccess_knowsEveryFactOfDerive(t *testing.T) {
	var facts []string
	for method := range reflect.TypeFor[directory.Facts]().Methods() {
		facts = append(facts, method.Name)
	}
	if want := []string{"GrantsOf", "GroupByAutoTeamID", "MembershipsOf", "StoredTeam"}; !slices.Equal(facts, want) {
		t.Errorf("Derive reads %v, but DiffAccess compares %v", facts, want)
	}
}

func TestPrepare_mappingChangeSurvivesOtherWrites(t *testing.T) {
	promoted := testUserFields(0, true)
	promoted.DisplayName, promoted.Attributes = "Dr. User", `{"title":"Director"}`
	for name, write := range map[string]command.Payload{
		"attributes":    &command.ReplaceUser{ID: userID(0), UserFields: promoted},
		"deactivation":  &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, false)},
		"reactivation":  &command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, true)},
		"creation":      createUserCommand(100),
		"deletion":      &command.DeleteUser{ID: userID(0)},
		"erasure":       &command.DeleteUser{ID: userID(0), Erase: true},
		"joining":       &command.UpdateGroup{ID: "staff", Mode: command.MembersDelta, Add: []directory.ResourceID{userID(1)}},
		"leaving":       &command.UpdateGroup{ID: "staff", Mode: command.MembersReplace},
		"new group":     newGroupCommand("sales", userID(0)),
		"renamed group": &command.UpdateGroup{ID: "staff", Fields: &newGroupCommand("crew").GroupFields},
		"deleted group": &command.DeleteGroup{ID: "staff"},
		"new team":      &command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "team"}, NameKey: "team"},
		"conversion":    &command.ConvertUsers{IDs: []directory.ResourceID{userID(0)}, To: directory.SourceInvited},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedgerAt(t, levels.Max)
			l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, false)})
			l.mustApply("acme", newGroupCommand("staff", userID(0)))
			setDefaultRole := func(role directory.RoleID) *command.PutAccess {
				settings := *l.organization("acme").Rules().Settings()
				settings.Auto.DefaultRole, settings.Manual.DefaultRole = role, role
				return &command.PutAccess{ExpectVersion: settings.Version, Settings: settings}
			}
			l.mustApply("acme", setDefaultRole(directory.RoleAdministrator))
			tw := twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}
			demotion := tw.newCommand("acme", setDefaultRole(directory.RoleMember))
			demotion.Payload.(*command.PutAccess).Settings.Mode = directory.AccessManual
			l.fsm.Prepare(&demotion)
			for _, c := range []command.Command{tw.newCommand("acme", write), demotion} {
				if result := tw.applyCommand(c); !result.Changed {
					t.Fatalf("%s changed nothing: %v", c.Payload.Kind(), result.Err())
				}
			}
			if used := l.fsm.PreparedCount(); used != 1 {
				t.Errorf("%d preparations were used", used)
			}
		})
	}
}

func TestPrepare_arrivalUsesThePartsInTheLedger(t *testing.T) {
	f, _ := newRandomRegion(t, 2, 150)
	source := slices.Collect(f.View().Organizations())[0]
	id, archive := source.Record().ID, encodeArchive(t, f.View(), source)
	for _, replaced := range []bool{false, true} {
		t.Run(fmt.Sprint("part replaced: ", replaced), func(t *testing.T) {
			tw := twins{t, cloneViaSnapshot(t, f), cloneViaSnapshot(t, f)}
			payloads := buildArchiveImportCommands(archive)
			plan := cmp.Or(source.Record().Plan, "p")
			tw.applyCommand(tw.newCommand("", &command.PutSettings{
				ExpectVersion:  f.View().Settings().Version,
				SettingsFields: command.SettingsFields{Plans: []directory.Plan{{Name: plan}}, DefaultPlan: plan},
			}))
			tw.applyCommand(tw.newCommand(id, &command.DeleteOrganization{}))
			tw.applyCommand(tw.newCommand(id, payloads[0]))
			c := tw.newCommand(id, payloads[1])
			tw.prepared.Prepare(&c)
			prepared := tw.prepared.prepared.results[preparationKey(&c)].(*preparedArrival).organization
			if replaced {
				tw.applyCommand(tw.newCommand(id, &command.StagePart{Content: "damaged"}))
			}
			result := tw.applyCommand(c)
			if o, _ := tw.prepared.View().Organization(id); (o == prepared.Organization) == replaced {
				t.Errorf("the prepared organization was used: %t; the result is %+v", replaced, result)
			}
		})
	}
}

// A node can be asked for a preparation while it still replays an older release's log. Below level 25, the result could differ.
func TestPrepare_skipsMappingChangeBeforeV0_42(t *testing.T) {
	for level, want := range map[uint64]bool{levels.V0_41: false, levels.V0_42: true} {
		l := newLedgerAt(t, level)
		c := l.newCommand("acme", &command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual}})
		if isPrepared := prepareMappingChange(newTxn(l.fsm.View().Fork(), &c), c.Payload) != nil; isPrepared != want {
			t.Errorf("level %d: prepared is %t", level, isPrepared)
		}
	}
}

func TestPrepare_discardFreesResult(t *testing.T) {
	l := newLedgerAt(t, levels.Max)
	c := l.newCommand("acme", &command.PutAccess{})
	discard := l.fsm.Prepare(&c)
	kept := len(l.fsm.prepared.results)
	if discard(); kept != 1 || len(l.fsm.prepared.results) != 0 {
		t.Errorf("%d results before the call, and %d after it", kept, len(l.fsm.prepared.results))
	}
}
