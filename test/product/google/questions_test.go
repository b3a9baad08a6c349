package google

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// newAskingWorkspace returns a workspace with a question about each person, who is in the group eng at Google.
func newAskingWorkspace(t *testing.T, names ...string) *workspace {
	w := newWorkspace(t)
	w.putGroup("eng")
	w.Start(true, id("eng"))
	w.addNamesakes(names...)
	w.putGroup("eng", names...)
	w.wantFinding(w.Sync(), "conflict", len(names))
	return w
}

func (w *workspace) answerAll() api.HoldsAnswered {
	w.t.Helper()
	preview := regiontest.MustRunAsOwner(w.Tenant, do.ResolveHolds, api.HoldsAnswer{Cause: "google_account", DryRun: true}, "")
	return regiontest.MustRunAsOwner(w.Tenant, do.ResolveHolds, api.HoldsAnswer{Cause: "google_account", Version: preview.Version}, "")
}

func TestQuestions_showBothSidesAndWaitWithoutWrites(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	q := w.question("ann")
	if q.Account.Email != address("ann") || len(q.Candidates) != 1 || q.Candidates[0].User != "user-ann" || !q.Candidates[0].HasAddress {
		t.Errorf("the question is %+v", q)
	}
	if items := w.namedFindings("conflict"); len(items) != 1 || items[0].Hold != q.ID {
		t.Errorf("the items are %+v, want the question %s", items, q.ID)
	}
	w.wantOnlyReport()
	for range 20 { // This is longer than a held sign-in lasts.
		w.Ledger.Advance(5 * 24 * time.Hour)
		w.wantNobodyChanged()
	}
	w.wantQuestions("ann")
	w.wantUnbound("ann")
	w.wantMembers("eng")
}

func TestQuestions_samePersonBindsTheUser(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	preview := w.answerAbout("ann", api.HoldAnswer{Answer: "same_person", DryRun: true})
	w.wantUnbound("ann")
	if out := w.answerAbout("ann", samePerson); out.User != "user-ann" || !out.SignsIn || preview.User != out.User {
		t.Errorf("the preview is %+v, and the result %+v", preview, out)
	}
	w.wantFinding(w.Sync(), "conflict", 0)
	w.wantQuestions()
	w.wantMembers("eng", "ann")
	w.wantSignIn("ann", "user-ann")
}

// The account has Ann's address, but an owner says that it is Bob's, who is deactivated.
func TestQuestions_accountOfADeactivatedUserDoesNotSignInAsAnother(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	w.Propose(&command.CreateUser{
		ID: "user-bob", Source: directory.SourceJIT, UserFields: regiontest.NewUserFields(address("bob"), false, address("bob")),
	})
	if out := w.answerAbout("ann", samePersonAs("bob")); out.User != "user-bob" || out.SignsIn {
		t.Errorf("the result is %+v, want Bob's user without a sign-in", out)
	}
	w.wantSignIn("ann", oidc.ReasonHeld)
	w.Sync()
	w.wantSignIn("ann", oidc.ReasonHeld)

	w.answerAbout("ann", samePersonAs("ann")) // The owner can still correct the answer.
	w.wantSignIn("ann", "user-ann")
	w.wantBound("ann")
}

func TestQuestions_differentPersonGivesTheAccountItsOwnUser(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]api.HoldAnswer{
		"the holder is deleted": {Answer: "different_person", DeleteHolder: true},
		"the holder is renamed": {Answer: "different_person", HolderEmail: address("ann.old")},
	} {
		for name, isFirst := range map[string]bool{name + ", and a run is first": true, name + ", and a sign-in is first": false} {
			t.Run(name, func(t *testing.T) {
				w := newAskingWorkspace(t, "ann")
				_, err := w.tryAnswer(w.question("ann"), differentPerson)
				wantError(t, err, "has this address")
				w.answerAbout("ann", answer)
				if !isFirst && w.trySignIn("ann") == "user-ann" {
					t.Error("the account has signed in as the other person")
				}
				w.wantFinding(w.Sync(), "conflict", 0)
				w.wantMembers("eng", "ann")
				if got := w.classifySignIn("ann"); got != ownUser {
					t.Errorf("the sign-in gave %s", got)
				}
				w.Sync()
				w.wantQuestions()
				if _, exists := w.State().User("user-ann"); exists == answer.DeleteHolder {
					t.Errorf("the holder exists: %t", exists)
				}
			})
		}
	}
}

func TestQuestions_refusalKeepsTheAccountOutUntilItIsAllowed(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	w.answerAbout("ann", refuseAccount)
	sync := w.wantNobodyChanged()
	w.wantFinding(sync, "conflict", 0)
	w.wantFinding(sync, "unknown_to_google", 1, address("ann"))
	w.wantQuestions()
	w.wantSignIn("ann", oidc.ReasonAccountRefused)
	w.change(renameTo("ann.lee"), "ann") // No user has this address.
	w.wantNobodyChanged()
	w.change(renameTo("ann"), "ann")

	refused := regiontest.MustRunAsOwner(w.Tenant, do.ListRefusedAccounts, api.Paging{}, "").Accounts
	if len(refused) != 1 {
		t.Fatalf("the refused accounts are %+v", refused)
	}
	regiontest.MustRunAsOwner(w.Tenant, do.AllowAccount, api.None{}, refused[0].ID)
	w.Sync()
	w.wantQuestions("ann")
}

func TestQuestions_outlastARenameAtGoogle(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	w.change(renameTo("ann.lee"), "ann")
	w.wantNobodyChanged()
	w.wantQuestions("ann")
	w.change(suspend, "ann")
	w.wantFinding(w.Sync(), "suspended_has_access", 1, address("ann"))
}

func TestQuestions_endWithASignIn(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	w.wantSignIn("ann", "user-ann")
	w.wantBound("ann")
	w.wantQuestions()
	w.Sync()
	w.wantMembers("eng", "ann")
}

func TestQuestions_rejectAnAnswerAfterTheAccountHasChanged(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	seen := w.question("ann")
	w.addUser(directory.SourceJIT, "bob", "")
	w.change(renameTo("bob"), "ann")
	w.Sync()
	_, err := w.tryAnswer(seen, samePerson)
	wantError(t, err, "has changed")
	w.wantUnbound("ann")
}

func TestQuestions_areAnsweredInBulkExceptForOwnersAndDoubts(t *testing.T) {
	w := newAskingWorkspace(t, "ann", "bob", "owner", "shared")
	w.giveRole("user-owner", directory.RoleOwner)
	w.addDuplicate("second", "elsewhere", address("shared"))
	w.Sync()
	if out := w.answerAll(); out.Count != 2 || out.SkippedCount != 2 {
		t.Errorf("the result is %+v", out)
	}
	w.Sync()
	w.wantBound("ann", "bob")
	w.wantMembers("eng", "ann", "bob")
	w.wantQuestions("owner", "shared")
	_, err := w.tryAnswer(w.question("owner"), samePerson)
	wantError(t, err, "reference")
}

func TestQuestions_bulkAnswerSkipsAUserWhomTwoAccountsClaim(t *testing.T) {
	w := mixUp{}.prepare(t)
	w.Start(true)
	if out := w.answerAll(); out.Count != 0 || out.SkippedCount != 2 {
		t.Errorf("the result is %+v", out)
	}
	w.wantUnbound("gil", "new")
}

func TestQuestions_reportAnAccountThatEndsBeforeTheAnswer(t *testing.T) {
	t.Parallel()
	for endName, end := range map[string]func(*googletest.User){"suspended": suspend, "deleted": remove} {
		for name, repair := range map[string]func(*workspace){
			"same person": func(w *workspace) { w.answerAbout("ann", samePerson) },
			"block":       func(w *workspace) { regiontest.MustRunAsOwner(w.Tenant, do.BlockUser, api.None{}, "user-ann") },
		} {
			t.Run(endName+"/"+name, func(t *testing.T) {
				w := newAskingWorkspace(t, "ann")
				w.change(end, "ann")
				for range 2 {
					sync := w.wantNobodyChanged()
					w.wantOutcome(sync, "none", "suspended_has_access")
					w.wantFinding(sync, "suspended_has_access", 1, address("ann"))
				}
				w.wantEmails("suspended_has_access")
				repair(w)
				w.wantOutcome(w.Sync(), "none")
				w.wantActive(false, "ann")
				w.wantQuestions()
			})
		}
	}
}

func TestQuestions_aboveTheLimitFollowOnceOthersAreAnswered(t *testing.T) {
	names := numbered(directory.MaxGoogleQuestions + 30)
	w := newAskingWorkspace(t, names...)
	if count := len(w.holds()); count != directory.MaxGoogleQuestions {
		t.Errorf("%d questions are open", count)
	}
	last := names[len(names)-1]
	w.change(suspend, last)
	w.wantFinding(w.Sync(), "suspended_has_access", 1, address(last))
	w.wantOnlyReport()

	w.Propose(&command.CreateUser{
		ID: "user-leaver", Source: directory.SourceJIT, UserFields: regiontest.NewUserFields(address("leaver"), true, address("leaver")),
	})
	w.linkAsOldRelease("user-leaver", "former")
	w.hire("leaver")
	w.wantSignIn("leaver", oidc.ReasonHeld) // The questions leave room for sign-ins.

	for _, want := range []int{directory.MaxGoogleQuestions, 30} {
		if out := w.answerAll(); out.Count != want {
			t.Errorf("%d questions are answered, want %d", out.Count, want)
		}
		w.Sync()
	}
	w.wantBound(names...)
	w.wantActive(false, last)
}

func TestQuestions_ofASignInReportAnAccountThatIsDeleted(t *testing.T) {
	w := newWorkspace(t, "bob")
	w.Start(true)
	w.addUser(directory.SourceJIT, "ann", "00u1")
	w.hire("ann")
	w.Sync()
	hold, _ := w.State().HoldOf(w.Connection, id("ann"))
	connection, _ := w.State().Connection(w.Connection)
	w.Propose(&command.HoldSignIn{
		HeldAccount: hold.HeldAccount, ConnectionVersion: connection.Version, Cause: directory.HoldOtherConnection, Candidates: hold.Candidates,
	})
	w.change(remove, "ann")
	w.wantFinding(w.Sync(), "suspended_has_access", 1, address("ann"))
}

func TestLink_announcesTheLinkThatEndsAtAnotherConnection(t *testing.T) {
	w := newAskingWorkspace(t, "ann")
	other, first := w.addUser(directory.SourceJIT, "other", ""), w.Connection
	w.Connection = "second"
	w.PutGoogleConnection("client-second", "client secret")
	w.Propose(&command.LinkAccount{Connection: "second", Subject: id("ann"), User: other})

	for _, dryRun := range []bool{true, false} {
		link := api.NewLink{Connection: string(first), Subject: id("ann"), DryRun: dryRun}
		ended := regiontest.MustRunAsOwner(w.Tenant, do.CreateLink, link, string(userID("ann"))).Unlinked
		if _, isLinked := w.State().LinkOf(other, "second"); isLinked != dryRun || len(ended) != 1 || ended[0].User != string(other) {
			t.Errorf("dry run: %t; the other user is linked: %t; the ended links are %+v", dryRun, isLinked, ended)
		}
	}
}
