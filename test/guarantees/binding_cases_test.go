package guarantees

import "testing"

// These histories are too rare among the fixed seeds. The model checks each of their requests, as it does for random ones.

// Gil has a user without his Google ID. His account gets no user until an owner answers, and then the one that the answer calls for.
func TestGoogleQuestion_decidesTheUserOfItsAccount(t *testing.T) {
	t.Parallel()
	for answer, want := range map[string]string{"same person": "the candidate", "different person": "a new user", "refuse": "no user"} {
		t.Run(answer, func(t *testing.T) {
			runScript(t, googleSeed, func(sc *stepContext) {
				sc.provisionEverybodyFromGoogle()
				gil := sc.newPerson(mailbox{sc.handles[6], sc.domains()[1]})
				sc.addUserByAddress(gil)
				candidate, p := sc.pickUserOf(gil).id(), gil
				if answer == "different person" {
					gil.employed, p = false, sc.newPerson(gil.mailbox)
				}
				userAfterRun := func() string {
					switch sc.runGoogleSync(sc.pickHarmlessFault(), nil); sc.now.findBoundUser(p.accountID()).id() {
					case "":
						return "no user"
					case candidate:
						return "the candidate"
					}
					return "a new user"
				}
				got := userAfterRun()
				hold := sc.now.findHoldOf(p.accountID())
				if hold == nil || got != "no user" {
					t.Fatalf("the account got %s, and the question is %v", got, hold)
				}
				p.mailbox.handle = sc.handles[7] // The address is free now, so only the question and its answer stop a new user.
				if got := userAfterRun(); got != "no user" {
					t.Fatalf("after a rename, the account got %s", got)
				}
				hold = sc.now.findHoldOf(p.accountID())
				if answer == "refuse" {
					sc.newSubstep().refuse(hold, sc.held[hold.id()])
				} else {
					sc.newSubstep().answerTruthfully(hold.id())
				}
				if got := userAfterRun(); got != want {
					t.Errorf("the account got %s, want %s; findings: %v", got, want, sc.now.sync["findings"])
				}
			})
		})
	}
}

// The first plan matches Gil's account by its address. Before the approval, that address passes to a new hire.
func TestGoogleRun_bindsNoMatchThatThePlanLacked(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		sc.newSubstep().withActor(operator).disconnectGoogle()
		gil := sc.newPerson(mailbox{sc.handles[6], sc.domains()[1]})
		sc.addUserByAddress(gil)
		sc.connectGoogle()
		sc.mustRun(do.UpdateGoogleSync.Spec, object{"everybody": true})
		if sc.runGoogleSync(sc.pickHarmlessFault(), nil); !sc.now.isListedAs("matched_by_address", sc.pickUserOf(gil).id()) {
			t.Fatalf("the plan does not match Gil; findings: %v", sc.now.sync["findings"])
		}
		gil.employed = false
		hire := sc.newPerson(gil.mailbox)
		sc.newSubstep().withActor(operator).approveGooglePlan()
		if sc.runGoogleSync(sc.pickHarmlessFault(), nil); sc.now.findHoldOf(hire.accountID()) == nil {
			t.Errorf("nobody is asked about the new hire; findings: %v", sc.now.sync["findings"])
		}
	})
}

func TestGoogleRun_holdsBackOnlyTheRemovalsThatWait(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		sc.provisionEverybodyFromGoogle()
		if sc.leaveWhileRemovalsWait(); sc.succeeded["removal beside one that waits"] != 3 {
			t.Errorf("only %d of the three runs took place", sc.succeeded["removal beside one that waits"])
		}
	})
}

func TestGoogleLookup_admitsANewHireBeforeTheNextRun(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		domain := sc.domains()[0]
		sc.setProvider(sc.now.connectionsFor(domain)[0], sc.newGoogleConnectionBody(domain, false))
		sc.connectGoogle()
		sc.provisionEverybodyFromGoogle()
		hire := sc.hireAtGoogle(domain)
		got := sc.newSubstep().signIn(hire)
		if want := sc.now.findProvisionedUser(hire.accountID()).id(); got == "" || got != want {
			t.Errorf("the new hire got the user %q, want the provisioned user %q", got, want)
		}
	})
}

// Gil's user has an address of the second connection, and his account moves to Google's domain while the question is open. The answer
// binds the account, but Google is trusted for the user only after a run has changed the user's address.
func TestGoogleQuestion_aboutAnotherConnectionsUserAdmitsAfterARun(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		domain := sc.domains()[0]
		sc.setProvider(sc.now.connectionsFor(domain)[0], sc.newGoogleConnectionBody(domain, false))
		sc.connectGoogle()
		sc.provisionEverybodyFromGoogle()
		gil := sc.newPerson(mailbox{sc.handles[6], sc.domains()[1]})
		sc.addUserByAddress(gil)
		user := sc.pickUserOf(gil).id()
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		gil.mailbox.domain = domain
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		if sc.newSubstep().withActor(operator).answerCauseInBulk("google_account"); sc.now.accountOf[user] != gil.accountID() {
			t.Fatalf("the answer did not bind the account; holds: %v", sc.now.holds)
		}
		sc.expectOutcome(gil, "foreign_user")
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		sc.expectOutcome(gil, user)
	})
}
