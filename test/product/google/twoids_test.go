package google

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

// mixUp is an organization before its first run, in which Gil is linked to the account "gil", but has the externalId of the account "new".
type mixUp struct {
	hasLeft   bool   // Gil is inactive
	converted bool   // an owner has converted Gil to an invited user
	colleague string // the user of the account "new": "" for none, "invited", "provisioned", or "unlinked" if provisioned without a sign-in
	suspended bool   // the account "new" is suspended
}

func (m mixUp) prepare(t *testing.T) *workspace {
	w := newWorkspace(t, "gil", "new")
	w.addUser(directory.SourceSCIM, "gil", id("gil"))
	w.signIn("gil")
	switch m.colleague {
	case "invited":
		w.addUser(directory.SourceInvited, "new", "")
		w.signIn("new")
	case "unlinked":
		w.addUser(directory.SourceSCIM, "new", id("new"))
	case "provisioned":
		w.addUser(directory.SourceSCIM, "new", id("new"))
		w.signIn("new")
	}
	w.giveGilTheNewID(!m.hasLeft)
	if m.converted {
		w.convertGil()
	}
	if m.suspended {
		w.change(suspend, "new")
	}
	return w
}

func (w *workspace) giveGilTheNewID(active bool) {
	w.replaceUser("user-gil", "new", address("gil"), active)
}

func (w *workspace) convertGil() {
	regiontest.MustRunAsOwner(w.Tenant, do.ConvertUsers, api.UserConversion{IDs: []string{"user-gil"}, To: "invited"}, "")
}

// answerInTurn lets a run follow each answer.
func (w *workspace) answerInTurn(answers ...accountAnswer) {
	w.t.Helper()
	for _, a := range answers {
		w.answerAbout(a.account, a.answer)
		w.Sync()
	}
}

type accountAnswer struct {
	account string
	answer  api.HoldAnswer
}

var (
	gilIsGil     = accountAnswer{"gil", samePersonAs("gil")}
	newIsGil     = accountAnswer{"new", samePersonAs("gil")}
	newIsNew     = accountAnswer{"new", samePersonAs("new")}
	newIsAnother = accountAnswer{"new", differentPerson}
)

// startAndAnswer ends a mix-up as an owner does.
func (w *workspace) startAndAnswer(answers ...accountAnswer) {
	w.t.Helper()
	w.Start(true)
	w.answerInTurn(answers...)
}

// startAsRecreated gives Gil's user to the account "new", after Google has deleted the linked one.
func (w *workspace) startAsRecreated() {
	w.change(remove, "gil")
	w.startAndAnswer(newIsGil)
}

// startAndRestoreGil restores Gil, whom the identity provider had deleted, after the account "new" was readmitted.
func (w *workspace) startAndRestoreGil() {
	w.Propose(&command.DeleteUser{ID: "user-gil"})
	w.Start(true)
	w.readmit("new")
	w.Propose(&command.RestoreUser{ID: "user-gil"})
}

// What a sign-in gives in the table of questions, besides a user's ID.
const (
	ownUser = "a user whom the test has not made"
	noUser  = "no user"
)

// questionTable has the situations in which a user has, or has had, two Google IDs.
var questionTable = map[string]struct {
	mixUp
	events    func(*workspace) // include the start of the sync
	questions []string         // the accounts that runs then ask about
	reported  bool             // whether Gil is reported as suspended_has_access
	answers   []accountAnswer
	signIns   map[string]string // by address, after the answers
}{
	"both accounts exist": {
		events:    func(w *workspace) { w.Start(true) },
		questions: []string{"gil", "new"}, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"both exist, and the other is answered first": {
		events:    func(w *workspace) { w.Start(true) },
		questions: []string{"gil", "new"}, answers: []accountAnswer{newIsAnother, gilIsGil},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"both exist, and the externalId is right": {
		events:    func(w *workspace) { w.Start(true) },
		questions: []string{"gil", "new"}, answers: []accountAnswer{newIsGil},
		signIns: map[string]string{"gil": ownUser, "new": "user-gil"},
	},
	"the link has ended with its connection": {
		events:    func(w *workspace) { w.recreateConnection(); w.Start(true) },
		questions: []string{"gil", "new"}, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"the linked account is deleted": {
		events:    func(w *workspace) { w.change(remove, "gil"); w.Start(true) },
		questions: []string{"new"}, reported: true, answers: []accountAnswer{newIsGil},
		signIns: map[string]string{"new": "user-gil"},
	},
	"the linked account is deleted, and its link has ended": {
		events:    func(w *workspace) { w.change(remove, "gil"); w.recreateConnection(); w.Start(true) },
		questions: []string{"new"}, answers: []accountAnswer{newIsGil},
		signIns: map[string]string{"new": "user-gil"},
	},
	"the linked account is deleted, and the other is a colleague's": {
		mixUp:     mixUp{colleague: "invited"},
		events:    func(w *workspace) { w.change(remove, "gil"); w.Start(true) },
		questions: []string{"new"}, reported: true, answers: []accountAnswer{newIsNew},
		signIns: map[string]string{"new": "user-new"},
	},
	"the linked account is deleted, and an inactive duplicate has the other": {
		mixUp: mixUp{colleague: "provisioned"},
		events: func(w *workspace) {
			w.change(remove, "gil")
			w.change(renameTo("gil"), "new")
			w.replaceUser("user-new", "new", address("new"), false)
			w.Start(true)
		},
		questions: []string{"new"}, reported: true, answers: []accountAnswer{newIsGil},
		signIns: map[string]string{"gil": "user-gil"},
	},
	"the linked account is deleted while the questions are open": {
		events:    func(w *workspace) { w.Start(true); w.change(remove, "gil"); w.change(renameTo("gil"), "new") },
		questions: []string{"gil", "new"}, reported: true, answers: []accountAnswer{newIsGil},
		signIns: map[string]string{"gil": "user-gil"},
	},
	"the linked account is suspended": {
		events:    func(w *workspace) { w.change(suspend, "gil"); w.Start(true) },
		questions: []string{"gil", "new"}, reported: true, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"new": ownUser},
	},
	"the other account is deleted while the questions are open": {
		events:    func(w *workspace) { w.Start(true); w.change(remove, "new") },
		questions: []string{"gil", "new"}, reported: true, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil": "user-gil"},
	},
	"the other account is suspended, and Gil has a former domain": {
		mixUp: mixUp{suspended: true},
		events: func(w *workspace) {
			w.change(remove, "gil")
			w.replaceUser("user-gil", "new", "gil@former.example", true)
			w.Start(true)
		},
		questions: []string{"new"}, reported: true, answers: []accountAnswer{newIsGil},
	},
	"Google says nothing about the linked account": {
		events:    func(w *workspace) { w.hideAccount("gil"); w.Start(true) },
		questions: []string{"new"}, answers: []accountAnswer{newIsAnother},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"Google says nothing about the other account": {
		events:    func(w *workspace) { w.Start(true); w.hideAccount("new") },
		questions: []string{"gil", "new"}, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"Google says nothing about the linked account, and the other is deleted": {
		mixUp: mixUp{colleague: "provisioned"},
		events: func(w *workspace) {
			w.replaceUser("user-new", "new", address("new"), false)
			w.change(remove, "new")
			w.hideAccount("gil")
			w.Start(true)
			w.Customer.SetFault(nil)
		},
		signIns: map[string]string{"gil": "user-gil"},
	},
	"the externalIds are exchanged": {
		mixUp:     mixUp{colleague: "provisioned"},
		events:    func(w *workspace) { w.replaceUser("user-new", "gil", address("new"), true); w.Start(true) },
		questions: []string{"gil", "new"}, answers: []accountAnswer{gilIsGil, newIsNew},
		signIns: map[string]string{"gil": "user-gil", "new": "user-new"},
	},
	"Gil has left, and the other account is readmitted": {
		mixUp:     mixUp{hasLeft: true},
		events:    func(w *workspace) { w.Start(true); w.readmit("new") },
		questions: []string{"new"}, answers: []accountAnswer{newIsAnother},
		signIns: map[string]string{"gil": noUser, "new": ownUser},
	},
	"Gil has left, and his link has ended": {
		mixUp:     mixUp{hasLeft: true},
		events:    func(w *workspace) { w.Start(true); w.recreateConnection(); w.readmit("new") },
		questions: []string{"new"}, answers: []accountAnswer{newIsAnother},
		signIns: map[string]string{"gil": noUser, "new": ownUser},
	},
	"Gil has left, and the other account is his": {
		mixUp:     mixUp{hasLeft: true},
		events:    func(w *workspace) { w.change(remove, "gil"); w.Start(true); w.readmit("new") },
		questions: []string{"new"}, answers: []accountAnswer{newIsGil},
		signIns: map[string]string{"new": noUser},
	},
	"Gil is deleted and restored": {
		events:    func(w *workspace) { w.startAndRestoreGil() },
		questions: []string{"gil", "new"}, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"Gil is deleted, renamed at Google, and restored": {
		events:    func(w *workspace) { w.startAndRestoreGil(); w.change(renameTo("gil.lee"), "gil") },
		questions: []string{"gil", "new"}, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil.lee": "user-gil", "new": ownUser},
	},
	"Gil is restored while Google says nothing about his account": {
		events:    func(w *workspace) { w.startAndRestoreGil(); w.hideAccount("gil") },
		questions: []string{"new"}, answers: []accountAnswer{newIsAnother},
		signIns: map[string]string{"gil": "user-gil", "new": ownUser},
	},
	"a restore turns the externalId of a bound user back": {
		mixUp:   mixUp{colleague: "provisioned"},
		events:  func(w *workspace) { w.startAndAnswer(gilIsGil); w.convertGil(); w.giveGilTheNewID(true) },
		signIns: map[string]string{"gil": "user-gil", "new": "user-new"},
	},
	"a bound user is deactivated with a colleague's ID": {
		mixUp: mixUp{colleague: "provisioned"},
		events: func(w *workspace) {
			w.startAndAnswer(gilIsGil)
			w.convertGil()
			w.giveGilTheNewID(true)
			w.giveGilTheNewID(false)
		},
		signIns: map[string]string{"gil": noUser, "new": "user-new"},
	},
	"a bound user is deleted with a colleague's ID": {
		mixUp: mixUp{colleague: "provisioned"},
		events: func(w *workspace) {
			w.startAndAnswer(gilIsGil)
			w.convertGil()
			w.giveGilTheNewID(true)
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, "user-gil")
		},
		signIns: map[string]string{"gil": noUser, "new": "user-new"},
	},
	"the externalId changes during a disconnection": {
		mixUp:     mixUp{colleague: "provisioned"},
		events:    func(w *workspace) { w.startAndAnswer(gilIsGil); w.disconnect(); w.giveGilTheNewID(true); w.Start(true) },
		questions: []string{"gil"}, answers: []accountAnswer{gilIsGil},
		signIns: map[string]string{"gil": "user-gil", "new": "user-new"},
	},
	"the recreated account is renamed": {
		events:  func(w *workspace) { w.startAsRecreated(); w.change(renameTo("gil.lee"), "new") },
		signIns: map[string]string{"gil.lee": "user-gil"},
	},
	"the recreated account has an inactive duplicate": {
		events: func(w *workspace) {
			w.startAsRecreated()
			w.replaceUser(w.addUser(directory.SourceSCIM, "duplicate", ""), "new", address("duplicate"), false)
		},
		signIns: map[string]string{"new": "user-gil"},
	},
	"Google restores the predecessor": {
		events:  func(w *workspace) { w.startAsRecreated(); w.change(undelete, "gil") },
		signIns: map[string]string{"gil": ownUser, "new": "user-gil"},
	},
	"Google restores the predecessor at the user's address": {
		events: func(w *workspace) {
			w.startAsRecreated()
			w.change(renameTo("gil.lee"), "new")
			w.change(renameTo("new"), "gil")
			w.change(undelete, "gil")
			w.wantKeptFromGil("new")
		},
		signIns: map[string]string{"new": ownUser, "gil.lee": "user-gil"},
	},
	"the restored predecessor is kept out, also after a disconnection": {
		events: func(w *workspace) {
			w.startAsRecreated()
			w.change(undelete, "gil")
			w.Sync()
			regiontest.MustRunAsOwner(w.Tenant, do.DeleteUser, api.UserDeletion{}, w.detach("gil"))
			w.wantKeptFromGil("gil")
			w.disconnect()
			w.wantKeptFromGil("gil")
			w.Start(true)
		},
		signIns: map[string]string{"gil": noUser, "new": "user-gil"},
	},
}

func TestQuestions_aboutAUserWithTwoIDs(t *testing.T) {
	t.Parallel()
	for name, row := range questionTable {
		t.Run(name, func(t *testing.T) {
			w := row.prepare(t)
			row.events(w)
			before, _ := w.State().User("user-gil")
			w.Sync()
			sync := w.wantNobodyChanged()
			w.wantQuestions(row.questions...)
			if after, _ := w.State().User("user-gil"); len(row.questions) > 0 && after != before {
				t.Errorf("runs have changed Gil from %+v to %+v", before, after)
			}
			if slices.Contains(sync.Problems, "suspended_has_access") != row.reported {
				t.Errorf("the problems are %v, and the findings %+v", sync.Problems, sync.Findings)
			}

			w.answerInTurn(row.answers...)
			w.Customer.SetFault(nil)
			w.Sync()
			for name, want := range row.signIns {
				if got := w.classifySignIn(name); got != want {
					t.Errorf("the sign-in of %s gave %s, want %s", name, got, want)
				}
			}
			w.wantSuspensionsToEndAccess()
		})
	}
}

// classifySignIn returns ownUser, noUser, or the ID of a user whom the test has made.
func (w *workspace) classifySignIn(name string) string {
	w.t.Helper()
	got := w.trySignIn(name)
	switch _, exists := w.State().User(directory.ResourceID(got)); {
	case !exists:
		return noUser
	case !strings.HasPrefix(got, "user-"):
		return ownUser
	}
	return got
}

func (w *workspace) wantKeptFromGil(name string) {
	w.t.Helper()
	if w.trySignIn(name) == "user-gil" {
		w.t.Errorf("%s has signed in as Gil", name)
	}
}

// wantSuspensionsToEndAccess suspends each account, and checks that this deactivates its user and nobody else. In the end, no
// user may have access unnoticed.
func (w *workspace) wantSuspensionsToEndAccess() {
	w.t.Helper()
	var sync api.GoogleSync
	for _, account := range []string{"new", "gil"} {
		want := slices.DeleteFunc(w.activeUsers(), func(user directory.ResourceID) bool { return user == w.boundUser(account) })
		w.change(suspend, account)
		if sync = w.Sync(); !slices.Equal(w.activeUsers(), want) {
			w.t.Errorf("after the suspension of %s, the active users are %v, want %v", account, w.activeUsers(), want)
		}
	}
	for _, user := range w.activeUsers() {
		isUser := func(item api.GoogleFindingItem) bool { return item.ID == string(user) }
		if user != w.boundAdministrator() && !slices.ContainsFunc(itemsOf(sync.Findings, "suspended_has_access"), isUser) {
			w.t.Errorf("%s keeps access, and the findings are %+v", user, sync.Findings)
		}
	}
}

func (w *workspace) boundAdministrator() directory.ResourceID {
	return w.State().GoogleUserOf(regiontest.GoogleAdmin.ID).ID
}

func (w *workspace) activeUsers() (users []directory.ResourceID) {
	for user := range w.State().AllUsers() {
		if user.Active && user.Source != directory.SourceRoot {
			users = append(users, user.ID)
		}
	}
	return users
}

func TestQuestions_endEveryMixUpAlthoughWritesFail(t *testing.T) {
	t.Parallel()
	stale := directory.Errorf(directory.KindStale, "", "the user has changed")
	for name, fail := range map[string]func(*workspace){
		"no failure":            func(*workspace) {},
		"Gil changes":           func(w *workspace) { w.failChanges("user-gil", stale) },
		"the colleague changes": func(w *workspace) { w.failChanges("user-new", stale) },
		"the leader fails":      func(w *workspace) { w.failChanges("", errNoLeader) },
	} {
		for _, colleague := range []string{"", "invited", "provisioned", "unlinked"} {
			for i := range 8 {
				m := mixUp{hasLeft: i&1 != 0, converted: i&2 != 0, colleague: colleague, suspended: i&4 != 0}
				t.Run(fmt.Sprintf("%s/%+v", name, m), func(t *testing.T) { m.checkRepair(m.prepare(t), fail) })
			}
		}
	}
}

func (m mixUp) checkRepair(w *workspace, fail func(*workspace)) {
	fail(w)
	w.Start(true)
	w.wantUnbound("gil", "new")
	answers := []accountAnswer{gilIsGil, newIsNew}
	if m.colleague == "" {
		answers[1] = newIsAnother
	}
	answerWhatIsAsked := func() {
		for _, a := range answers {
			if _, isAsked := w.findQuestion(a.account); isAsked {
				w.answerInTurn(a)
			}
		}
	}
	answerWhatIsAsked()
	w.Ledger.SetBeforeApplyHook(nil)
	w.Sync()
	if m.colleague != "" {
		w.wantBound("new")
		w.wantActive(!m.suspended, "new")
	}
	w.change(unsuspend, "new")
	w.Sync()
	answerWhatIsAsked()
	w.Sync()
	w.wantOnlyReport()
	w.wantActive(!m.hasLeft, "gil")
	want := map[string]string{"gil": "user-gil", "new": "user-new"}
	if m.colleague == "" {
		want["new"] = ownUser
	}
	if m.hasLeft {
		want["gil"] = noUser
	}
	for name, want := range want {
		if got := w.classifySignIn(name); got != want {
			w.t.Errorf("the sign-in of %s gave %s, want %s", name, got, want)
		}
	}
}

// A question stops no sign-in. Whichever account gets the user, the other must not, because its end would go unnoticed.
func TestSignIn_givesAUserWithTwoIDsToOnlyOneAccount(t *testing.T) {
	t.Parallel()
	for _, order := range [][]string{{"gil", "new"}, {"new", "gil"}} {
		t.Run(order[0]+" is first", func(t *testing.T) {
			w := mixUp{}.prepare(t)
			w.Start(true)
			w.wantSignIn(order[0], "user-gil")
			w.wantKeptFromGil(order[1])
			w.Sync()
			w.wantKeptFromGil(order[1])
			w.change(suspend, order[0])
			w.Sync()
			w.wantActive(false, "gil")
		})
	}
}
