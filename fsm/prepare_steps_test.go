package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/test/tier"
)

// randomTwins are twins whose organization acme gets random commands.
type randomTwins struct {
	twins
	l   *ledger
	gen *generator

	maxText int // limits the length of a user's document
}

func newRandomTwins(t *testing.T, seed uint64) randomTwins {
	l := newLedgerAtLevel(t, []uint64{levels.Max, levels.Max, levels.V0_42}[seed%3], 30)
	for _, role := range []directory.RoleID{"role0", "role1", "role2"} {
		l.mustApply("", &command.PutRole{ID: role, RoleFields: directory.RoleFields{Name: string(role)}})
	}
	tw := randomTwins{twins{t, l.fsm, cloneViaSnapshot(t, l.fsm)}, l, newGenerator(seed), 20_000}
	tw.refresh()
	return tw
}

func (tw randomTwins) refresh() {
	tw.gen.view, tw.gen.now, tw.l.now = tw.prepared.View(), tw.prepared.View().Timestamp(), tw.prepared.View().Timestamp()
}

func (tw randomTwins) write(actor string, p command.Payload) command.Result {
	tw.Helper()
	defer tw.refresh()
	c := tw.newCommand("acme", p)
	c.Actor = actor
	return tw.applyCommand(c)
}

// applyAfterWrites prepares a command, applies some other writes and then the command, and reports whether the preparation was used.
func (tw randomTwins) applyAfterWrites(actor string, p command.Payload, write func()) bool {
	tw.Helper()
	defer tw.refresh()
	c := tw.newCommand("acme", p)
	c.Actor, c.ProtectOwners = actor, tw.gen.IntN(3) == 0
	view, used := tw.prepared.View(), tw.prepared.PreparedCount()
	digest := view.Digest()
	tw.prepared.Prepare(&c)
	for range tw.gen.IntN(6) {
		write()
	}
	result := tw.applyCommand(c)
	if err := tw.prepared.View().Check(); err != nil || view.Digest() != digest {
		tw.Fatalf("after %s, the state is inconsistent or an earlier view has changed: %v", p.Kind(), err)
	}
	return result.Changed && tw.prepared.PreparedCount() > used
}

func (tw randomTwins) someUsers(oneIn int) (ids []directory.ResourceID) {
	for user := range tw.l.organization("acme").AllUsers() {
		if tw.gen.IntN(oneIn) == 0 {
			ids = append(ids, user.ID)
		}
	}
	return ids
}

// changeAccess changes something on which the effect of deleting a group depends.
func (tw randomTwins) changeAccess(group directory.ResourceID) {
	gen, team := tw.gen, teamOfGroup(group)
	user, other := gen.pickUserAndGroup("acme", userID(0), "id0")
	soon := gen.now + directory.Time(2+gen.IntN(6))*1_000_000
	choices := []command.Payload{
		gen.randomSyncCommand(), gen.randomSyncCommand(), gen.randomLifecycleCommand("acme"), gen.randomRestoreLossCommand("acme"),
		&command.UpdateGroup{ID: group, Mode: command.MembersDelta, Add: append(tw.someUsers(9), other), Remove: tw.someUsers(9)},
		&command.UpdateGroup{ID: other, Mode: command.MembersDelta, Add: []directory.ResourceID{group, user}},
		&command.ChangeGrants{Put: []command.Grant{{User: user, Team: team, Role: directory.RoleAdministrator, Override: true}}},
		&command.ChangeGrants{Put: []command.Grant{
			{User: user, Team: team, Role: directory.RoleMember, Expires: soon},
			{User: user, Team: team, Role: directory.RoleAdministrator, Override: true},
		}},
		&command.ChangeGrants{Put: []command.Grant{{User: user, Team: team, Role: directory.RoleMember}}},
		&command.ConvertUsers{IDs: []directory.ResourceID{user}, To: directory.SourceInvited},
		&command.UpdateGroup{ID: group, Fields: &newGroupCommand(gen.randomName("group", 12)).GroupFields},
	}
	tw.write([]string{"token:1", "user:1"}[gen.IntN(2)], choices[gen.IntN(len(choices))])
}

func (tw randomTwins) changeMappings(group directory.ResourceID) {
	p := tw.gen.randomPutAccessCommand("acme")
	s := &p.Settings
	s.Manual.Teams = slices.DeleteFunc(slices.Clone(s.Manual.Teams), func(m directory.GroupTeam) bool {
		_, stored := tw.l.organization("acme").StoredTeam(m.Team)
		return !stored
	})
	roles := []directory.RoleID{"role0", directory.RoleAdministrator, directory.RoleOwner}
	s.Auto.Roles = []directory.GroupRole{{Group: group, Role: roles[tw.gen.IntN(len(roles))]}}
	s.Guard = directory.LossThresholds{People: tw.gen.IntN(60)}
	p.KeepTeams = s.Mode == directory.AccessManual && tw.gen.IntN(2) == 0
	tw.write("user:1", p)
}

// deleteRandomGroups creates groups and deletes each with a prepared command. It returns the number of preparations that were used.
func (tw randomTwins) deleteRandomGroups(deletion func(group directory.ResourceID) command.Payload) (used int) {
	for round := range 25 {
		group := newGroupCommand(fmt.Sprint("staff", round), tw.someUsers(1+round%2)...)
		group.ExternalID = tw.gen.randomName("external", 3)
		tw.write("token:1", group)
		if tw.gen.IntN(2) == 0 {
			tw.changeMappings(group.ID)
		}
		write := func() { tw.changeAccess(group.ID) }
		for range 5 {
			write()
		}
		if tw.applyAfterWrites([]string{"token:1", "token:1", "user:1"}[round%3], deletion(group.ID), write) {
			used++
		}
	}
	return used
}

func TestPrepare_groupDeletionHasSameEffectAfterOtherWrites(t *testing.T) {
	t.Parallel()
	used := 0
	for seed := range tier.Count[uint64](2, 15) {
		used += newRandomTwins(t, seed).deleteRandomGroups(func(id directory.ResourceID) command.Payload { return &command.DeleteGroup{ID: id} })
	}
	if used < tier.Count(22, 170) {
		t.Errorf("only %d preparations were used", used)
	}
}

func TestPrepare_removalOfLeftoverGroupHasSameEffectAfterOtherWrites(t *testing.T) {
	t.Parallel()
	used := 0
	for seed := range tier.Count[uint64](1, 6) {
		tw := newRandomTwins(t, seed)
		used += tw.deleteRandomGroups(func(id directory.ResourceID) command.Payload {
			// Only a group from before the handover is a leftover.
			tw.write("operator", new(command.EndReplacement))
			tw.write("operator", &command.StartReplacement{Connection: "connection", Provider: "entra"})
			tw.write("operator", tw.l.switchProviderCommand())
			tw.write("operator", new(command.StartHandover))
			return &command.RemoveLeftover{Group: id}
		})
	}
	if used < tier.Count(15, 100) {
		t.Errorf("only %d preparations were used", used)
	}
}

// randomProfileFields returns a user who may have a title and a derived address. The documents fill a feed of one megabyte.
func (tw randomTwins) randomProfileFields(i int) command.UserFields {
	gen := tw.gen
	f := testUserFields(i, gen.IntN(4) > 0)
	f.ExternalID = gen.randomName(fmt.Sprint("external-", i, "-"), 2)
	attributes := []string{fmt.Sprintf(`"externalId":%q,"nickName":%q`, f.ExternalID, strings.Repeat("x", gen.IntN(tw.maxText)))}
	if gen.IntN(4) > 0 {
		attributes = append(attributes, `"title":"Director"`)
	}
	switch home := fmt.Sprintf("user.%d@labs.example", i); gen.IntN(4) {
	case 0:
		f.Emails = nil
	case 1:
		f.Emails = []string{home, f.UserName}
		attributes = append(attributes, fmt.Sprintf(`"emails":[{"value":%q},{"value":%q,"type":"work"}]`, home, f.UserName))
	case 2:
		f.UserName, f.Emails = fmt.Sprintf("user.%d@mail.acme.example", i), nil
		f.UserNameKey = f.UserName
	}
	f.Attributes = "{" + strings.Join(attributes, ",") + "}"
	return f
}

// changeUser changes something on which a user's event depends.
func (tw randomTwins) changeUser() {
	gen, i := tw.gen, tw.gen.IntN(36)
	choices := []command.Payload{
		&command.ReplaceUser{ID: userID(i), UserFields: tw.randomProfileFields(i)},
		&command.ReplaceUser{ID: userID(i), UserFields: tw.randomProfileFields(i)},
		&command.CreateUser{ID: userID(i), Source: directory.SourceInvited, UserFields: testUserFields(i, true)},
		&command.DeleteUser{ID: userID(i), Erase: gen.IntN(2) == 0}, createUserCommand(i),
		&command.ConvertUsers{IDs: []directory.ResourceID{userID(i)}, To: directory.SourceInvited},
		&command.PutPhone{User: userID(i), Number: gen.randomName("+1555010019", 9)},
		&command.PutReferences{References: []directory.Reference{
			{Kind: directory.ReferenceUser, ID: string(userID(i)), Value: gen.randomName("row", 6)},
		}},
	}
	tw.write("token:1", choices[gen.IntN(len(choices))])
}

func (tw randomTwins) randomRecordChange() command.Payload {
	gen, f := tw.gen, command.OrganizationFields(tw.l.organization("acme").Record().OrganizationFields)
	if gen.IntN(4) == 0 {
		if slices.Contains(f.Domains, "labs.example") {
			return &command.DeleteDomain{Name: "labs.example"}
		}
		tw.write("operator", &command.PutDomain{Name: "labs.example", Challenge: "challenge"})
		return &command.CheckDomain{Name: "labs.example", Challenge: "challenge", Found: true}
	}
	if subdomain := "mail.acme.example"; gen.view.Level() >= levels.V0_43 && slices.Contains(f.Domains, "acme.example") && gen.IntN(4) == 0 {
		if slices.Contains(f.Domains, subdomain) {
			return &command.DeleteDomain{Name: subdomain}
		}
		return &command.AddSubdomains{Parent: "acme.example", Names: []string{subdomain}}
	}
	f.Withheld = [][]string{nil, {"title"}, {"title", "department"}}[gen.IntN(3)]
	f.DeriveEmails = gen.view.Level() >= levels.V0_43 && gen.IntN(2) == 0
	f.Phone.MayChange, f.Phone.MustConfirm = true, gen.IntN(4) == 0
	if gen.IntN(4) == 0 {
		f.Domains = [][]string{nil, {"acme.example"}}[gen.IntN(2)]
	}
	if gen.IntN(4) == 0 { // The root user's address is never a verified derived address.
		f.RootEmail = testUserFields(gen.IntN(30), true).UserName
	}
	return &command.UpdateOrganization{OrganizationFields: f}
}

func TestPrepare_userUpdatesAreTheSameAfterOtherWrites(t *testing.T) {
	t.Parallel()
	used := 0
	for seed := range tier.Count[uint64](2, 12) {
		tw := newRandomTwins(t, seed)
		tw.applyCommand(tw.newCommand("", &command.PutSettings{SettingsFields: command.SettingsFields{EventMegabytes: min(1, int(seed+1)%4)}}))
		if seed == 2 {
			tw.maxText = 150_000 // One command's events do not fit.
		}
		for i := range 30 {
			tw.write("token:1", &command.ReplaceUser{ID: userID(i), UserFields: tw.randomProfileFields(i)})
		}
		for round := range 15 {
			if round == 12 { // A log stream counts the events that it misses.
				stream := directory.WebhookFields{Name: "Stream", URL: "https://logs.example", Format: directory.FormatJSONLines, Types: []string{"user."}}
				if result := tw.write("operator", &command.PutWebhook{ID: "stream", Secret: []byte("secret"), WebhookFields: stream}); !result.Changed {
					t.Fatal(result.Err())
				}
			}
			if tw.applyAfterWrites("user:1", tw.randomRecordChange(), tw.changeUser) {
				used++
			}
		}
	}
	if used < tier.Count(16, 100) {
		t.Errorf("only %d preparations were used", used)
	}
}

func TestPrepare_withholdingNoticesNewRecipient(t *testing.T) {
	tw := newRandomTwins(t, 0)
	fields := command.OrganizationFields(tw.l.organization("acme").Record().OrganizationFields)
	fields.Withheld = []string{"title"}
	c := tw.newCommand("acme", &command.UpdateOrganization{OrganizationFields: fields})
	tw.prepared.Prepare(&c)
	webhook := tw.write("operator", &command.PutWebhook{
		ID: "webhook", Secret: []byte("secret"),
		WebhookFields: directory.WebhookFields{Name: "App", URL: "https://app.example", Attributes: fields.Withheld},
	})
	before := tw.l.organization("acme").FeedRowCount()
	tw.applyCommand(c)
	if added := tw.l.organization("acme").FeedRowCount() - before; added != 31 {
		t.Errorf("%d events, want one for the organization and for each of 30 users; the webhook's error is %v", added, webhook.Err())
	}
}

func TestShouldPrepare_onlyCommandsThatVisitManyUsers(t *testing.T) {
	l := newLedgerAtLevel(t, levels.Max, minPreparedUsers)
	var ids []directory.ResourceID
	for user := range l.organization("acme").AllUsers() {
		ids = append(ids, user.ID)
	}
	l.mustApply("acme", newGroupCommand("all", ids...))
	l.mustApply("acme", newGroupCommand("most", ids[1:]...))
	update := func(change func(*command.OrganizationFields)) command.Payload {
		fields := command.OrganizationFields(l.organization("acme").Record().OrganizationFields)
		change(&fields)
		return &command.UpdateOrganization{OrganizationFields: fields}
	}
	for p, want := range map[command.Payload]bool{
		&command.DeleteGroup{ID: "all"}:                                                true,
		&command.DeleteGroup{ID: "most"}:                                               false,
		&command.RemoveLeftover{Group: "all"}:                                          true,
		&command.RemoveLeftover{Group: "all", User: ids[0]}:                            false,
		&command.CheckDomain{Name: "acme.example", Found: true}:                        false,
		&command.CheckDomain{Name: "labs.example", Found: true}:                        true,
		update(func(f *command.OrganizationFields) { f.Name = "Other" }):               false,
		update(func(f *command.OrganizationFields) { f.DeriveEmails = true }):          true,
		update(func(f *command.OrganizationFields) { f.Withheld = []string{"title"} }): true,
	} {
		if got := l.fsm.ShouldPrepare(new(l.newCommand("acme", p))); got != want {
			t.Errorf("%s %+v: got %t", p.Kind(), p, got)
		}
	}
}
