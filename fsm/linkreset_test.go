package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// newLinkedLedger returns a ledger with invited users who each have a link, a session and two groups from their sign-in.
func newLinkedLedger(t *testing.T, users int) *ledger {
	l := newLedgerAtLevel(t, levels.Max, 0)
	connection, _ := l.organization("acme").Connection("connection")
	put := command.NewPutConnection(connection)
	put.Groups = directory.GroupClaim{Name: "groups", TTL: 3600}
	l.mustApply("acme", put)
	for i := range users {
		l.mustApply("acme", &command.CreateUser{ID: userID(i), Source: directory.SourceInvited, UserFields: testUserFields(i, true)})
		signIn := l.signInCommand(i, i)
		signIn.GroupStatus = directory.GroupsChanged
		for _, name := range []string{"staff", fmt.Sprint("office", i%3)} {
			signIn.Groups = append(signIn.Groups, command.SignInGroup{ID: directory.ResourceID("claim-" + name), Name: name, NameKey: name})
		}
		l.mustApply("acme", signIn)
	}
	l.now += 1_000_000
	return l
}

// linkBatch returns a batch for the users' current links.
func (l *ledger) linkBatch(users ...int) *command.DeleteLink {
	batch := new(command.LinkBatch)
	for _, i := range users {
		listed := command.LinkedUser{ID: userID(i)}
		if link, ok := l.organization("acme").LinkOf(listed.ID, "connection"); ok {
			listed.LinkCreated = link.Created
		}
		batch.Users = append(batch.Users, listed)
	}
	return &command.DeleteLink{All: true, Connection: "connection", Issuer: "https://idp.example", Batch: batch}
}

// describeReset lists what a reset leaves behind, without seqs and times.
func describeReset(o *state.Organization) (lines []string) {
	for user := range o.AllUsers() {
		_, isLinked := o.LinkOf(user.ID, "connection")
		lines = append(lines, fmt.Sprint(user.ID, isLinked, len(slices.Collect(o.SessionsOf(user.Number))), slices.Collect(o.GroupsOf(user.Number))))
		for _, retired := range o.RetiredLinksOf(user.ID) {
			lines = append(lines, fmt.Sprint(user.ID, retired.Subject, retired.Cause))
		}
	}
	for loss := range o.Losses() {
		for step := range o.LossSteps(loss.Seq) {
			lines = append(lines, fmt.Sprint("lost ", step.TeamName, step.People, loss.People))
		}
	}
	slices.Sort(lines)
	return lines
}

func TestResetLinks_batchesHaveTheEffectOfOneCommand(t *testing.T) {
	for seed := range uint64(5) {
		l, gen := newLinkedLedger(t, 12), newGenerator(seed)
		leaver := gen.IntN(12)
		l.mustApply("acme", &command.ReplaceUser{ID: userID(leaver), UserFields: testUserFields(leaver, false)})
		_, whole := DryRun(l.fsm.View(), l.newCommand("acme", &command.DeleteLink{All: true, Connection: "connection"}))
		firstAt := directory.Time(0)
		for users := range slices.Chunk(gen.Perm(12), 1+gen.IntN(5)) {
			reset := l.linkBatch(users...)
			reset.Batch.FirstAt = firstAt
			if result := l.mustApply("acme", reset); firstAt == 0 && result.Changed {
				firstAt = result.Modified
			}
			l.now += 1000
		}
		o, _ := whole.Organization("acme")
		if got, want := describeReset(l.organization("acme")), describeReset(o); !slices.Equal(got, want) || !slices.Contains(got, "lost staff11 11") {
			t.Errorf("seed %d:\n got %q\nwant %q", seed, got, want)
		}
		l.checkAndReloadFromSnapshot()
	}
}

func TestResetLinks_keepsOnlyLinksThatWereMadeAfresh(t *testing.T) {
	l := newLinkedLedger(t, 4)
	reset := l.linkBatch(0, 1, 2, 3)
	relink := func(user int, evidence directory.Evidence) {
		l.mustApply("acme", &command.DeleteLink{All: true, User: userID(user)})
		signIn := l.signInCommand(user, 10+user)
		signIn.Link.Evidence = evidence
		l.mustApply("acme", signIn)
	}
	relink(0, directory.EvidenceEmail)
	relink(1, directory.EvidenceRetiredLink)
	l.mustApply("acme", l.signInCommand(2, 12)) // with the old link
	l.mustApply("acme", &command.ReplaceUser{ID: userID(3), UserFields: testUserFields(3, false)})
	l.mustApply("acme", reset)
	var linked []directory.ResourceID
	for link := range l.organization("acme").Links() {
		linked = append(linked, link.User)
	}
	if want := []directory.ResourceID{userID(0), userID(3)}; !slices.Equal(linked, want) {
		t.Errorf("the linked users are %v, want %v", linked, want)
	}
	if _, ok := l.fsm.View().Session(testHash(10)); !ok || l.fsm.View().SessionCount() != 1 {
		t.Errorf("%d sessions are open, want only that of the new link", l.fsm.View().SessionCount())
	}
}

func TestResetLinks_contradictsLinksThatAChangedConnectionHasRetiredMeanwhile(t *testing.T) {
	l := newLinkedLedger(t, 1)
	reset := l.linkBatch(0)
	connection, _ := l.organization("acme").Connection("connection")
	put := command.NewPutConnection(connection)
	put.Issuer = "https://other.example"
	l.mustApply("acme", put)
	l.mustApply("acme", reset)
	if retired := l.organization("acme").RetiredLinksOf(userID(0)); len(retired) != 1 || !retired[0].IsContradicted() {
		t.Errorf("the retired links are %+v", retired)
	}
}

func TestResetLinks_endsGoogleBindingThatRestsOnRetiredLink(t *testing.T) {
	for name, batch := range map[string]*command.LinkBatch{"one command": nil, "batch": {Users: []command.LinkedUser{{ID: userID(0)}}}} {
		l := newLedgerWithBinding(t)
		l.mustApply("acme", &command.PutConnection{
			ID: "google", Issuer: directory.GoogleIssuer, ClientID: "client", ClientSecret: []byte("sealed"), Enabled: true,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
		l.mustApply("acme", &command.PutLink{Connection: "google", Subject: "1001", User: userID(0)})
		connection, _ := l.organization("acme").Connection("google")
		put := command.NewPutConnection(connection)
		put.ClientID = "another client" // The link is retired.
		l.mustApply("acme", put)
		l.mustApply("acme", &command.DeleteLink{All: true, Connection: "google", Issuer: directory.GoogleIssuer, Batch: batch})
		if binding, ok := l.organization("acme").GoogleBindingOf(userID(0)); ok {
			t.Errorf("%s: the user is still bound to the account %s", name, binding.Account)
		}
	}
}
