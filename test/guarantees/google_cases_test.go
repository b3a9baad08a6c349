package guarantees

import (
	"net/http"
	"slices"
	"testing"
)

// SCIM deletes Gil, who is then kept out by address. Eve takes that address and leaves, and a new hire gets it. Removing Eve's user
// releases the address, so the same run must provision the new hire.
func TestGoogleRun_provisionsTheHolderOfAnAddressThatItReleases(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*stepContext, *person){
		"deleted": func(_ *stepContext, p *person) { p.employed = false },
		"deselected and renamed": func(sc *stepContext, p *person) {
			sc.removeFromGoogleGroups(p.accountID())
			p.mailbox.handle = sc.handles[7]
		},
	} {
		t.Run(name, func(t *testing.T) {
			runScript(t, googleSeed, func(sc *stepContext) {
				eve, group := sc.people[4], sc.googleGroupIDs()[3]
				gil := sc.newPerson(mailbox{sc.handles[6], eve.mailbox.domain})
				sc.newSubstep().withActor(operator).disconnectGoogle()
				sc.next.about = gil
				sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(scimMapping{(*person).email, (*person).loginName}, 0))
				gil.employed = false
				sc.deprovision(sc.pickUserOf(gil))
				sc.provisionEverybodyFromGoogle()
				eve.mailbox = gil.mailbox
				sc.runGoogleSync(sc.pickHarmlessFault(), nil)
				hire := sc.newPerson(eve.mailbox)
				var members []string
				for _, p := range sc.employees() {
					members = append(members, p.accountID())
				}
				sc.putGoogleGroup(group, googleGroup{"Staff", members})
				sc.mustRun(do.UpdateGoogleSync.Spec, object{"everybody": false, "groups": []string{group}})
				leave(sc, eve)
				sc.runGoogleSync(sc.pickHarmlessFault(), nil)
				if sc.now.findProvisionedUser(hire.accountID()) == nil {
					t.Errorf("the new hire has no user; findings: %v", sc.now.sync["findings"])
				}
			})
		})
	}
}

// A confirmed invitation deletes the user whom a run has deactivated. That asks for the person's return, so it keeps nobody out.
func TestGoogleRun_provisionsASuspendedUserWhoWasInvitedAgain(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		eve := sc.people[4]
		sc.provisionEverybodyFromGoogle()
		sc.suspend(eve)
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		sc.restoreGoogleAccount(eve)
		sc.next.about = eve
		sc.mustRun(do.InviteUser.Spec, object{"email": eve.email(), "confirm": true})
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		if !isActive(sc.now.findProvisionedUser(eve.accountID())) {
			t.Errorf("Eve has no active user; findings: %v", sc.now.sync["findings"])
		}
	})
}

// Google does not answer by ID for a nested member in another domain. If both lists lack her and her group, she seems to have left.
func TestGoogleRun_returnsAMemberWhomEveryResponseHadOmitted(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		fay, outer, inner := sc.people[5], sc.googleGroupIDs()[3], sc.googleGroupIDs()[2]
		sc.provisionEverybodyFromGoogle()
		members := []string{inner}
		for _, p := range sc.people[:5] {
			members = append(members, p.accountID())
		}
		sc.putGoogleGroup(inner, googleGroup{"Labs", []string{fay.accountID()}})
		sc.putGoogleGroup(outer, googleGroup{"Staff", members})
		sc.mustRun(do.UpdateGoogleSync.Spec, object{"everybody": false, "groups": []string{outer}})
		omission := &googleFault{pageSize: 100, omitting: []string{"members.list"}, omitted: []string{inner, fay.accountID()}}
		for _, fault := range []*googleFault{sc.pickHarmlessFault(), omission, sc.pickHarmlessFault()} {
			sc.runGoogleSync(fault, nil)
			if got := isActive(sc.now.findProvisionedUser(fay.accountID())); got != fault.isHarmless() {
				t.Errorf("after a run with %v, Fay is active: %t", fault, got)
			}
		}
	})
}

// A run deletes Eve's user, and creates another when Google restores her account. Then the operator restores the first user.
func TestGoogleRun_leavesARestoredDuplicateInactive(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		eve, run := sc.people[4], func() { sc.runGoogleSync(sc.pickHarmlessFault(), nil) }
		sc.provisionEverybodyFromGoogle()
		first := sc.now.findProvisionedUser(eve.accountID()).id()
		eve.employed, eve.absence = false, accountDeleted
		run()
		hire := sc.newPerson(eve.mailbox)
		run()
		eve.mailbox.handle, hire.mailbox.handle = sc.handles[6], sc.handles[7]
		sc.restoreGoogleAccount(eve)
		run()
		sc.requireSuccess(sc.withActor(operator).withExplicitChoices(first).runOperation(do.RestoreUser.Spec, nil, first))
		run()
		if isActive(sc.now.findUser(first)) {
			t.Error("a run reactivated the first user")
		}
	})
}

// SCIM deactivates Gil, and then gives the user a new address. His account must get no user unless an owner says so.
func TestGoogleRun_asksAboutALeaverWhoWasRenamedWhileInactive(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		gil := sc.newPerson(mailbox{sc.handles[6], sc.people[4].mailbox.domain})
		sc.newSubstep().withActor(operator).disconnectGoogle()
		sc.next.about = gil
		sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(scimMapping{(*person).email, (*person).loginName}, 0))
		user := sc.pickUserOf(gil).id()
		sc.next.removed = user
		sc.callSCIM(http.MethodPatch, "Users", user, newPatch(replaceOp("active", false)))
		gil.mailbox.handle, sc.next.about = sc.handles[7], gil
		sc.callSCIM(http.MethodPatch, "Users", user, newPatch(replaceOp("userName", gil.email())))
		sc.provisionEverybodyFromGoogle()
		if sc.pickUserOf(gil, isActive) != nil || sc.now.findHoldOf(gil.accountID()) == nil {
			t.Errorf("Gil has access, or nobody is asked; findings: %v", sc.now.sync["findings"])
		}
	})
}

// The backup is older than the run that took Gil over, so the restored leaver is known by address, and keeps out its next holder.
func TestGoogleRun_keepsOutTheAddressOfALeaverRestoredWithoutACopy(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		gil := sc.newPerson(mailbox{sc.handles[6], sc.people[4].mailbox.domain})
		sc.newSubstep().withActor(operator).disconnectGoogle()
		sc.next.about = gil
		sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(scimMapping{(*person).email, (*person).accountID}, 0))
		sc.takeBackup()
		request := object{"backup": sc.backups[len(sc.backups)-1]}
		sc.suspend(gil)
		sc.provisionEverybodyFromGoogle()
		sc.deleteWithoutCopy()
		sc.newSubstep().withActor(operator).previewAndRestore(request, nil)
		gil.absence = accountDeleted
		hire := sc.newPerson(gil.mailbox)
		sc.provisionEverybodyFromGoogle()
		if sc.now.findProvisionedUser(hire.accountID()) != nil || sc.now.findFinding("kept_out") == nil {
			t.Errorf("the new hire is not kept out; findings: %v", sc.now.sync["findings"])
		}
	})
}

// Fay's group also contains a group, so its list has as many entries without her as Google has counted.
func TestGoogleRun_keepsANestedMemberInAnotherDomainWhomTheListsOmit(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		fay, ids := sc.people[5], sc.googleGroupIDs()
		sc.provisionEverybodyFromGoogle()
		var others []string
		for _, p := range sc.people[:5] {
			others = append(others, p.accountID())
		}
		sc.putGoogleGroup(ids[1], googleGroup{"Others", others})
		sc.putGoogleGroup(ids[2], googleGroup{"Labs", []string{fay.accountID(), ids[1]}})
		sc.putGoogleGroup(ids[3], googleGroup{"Staff", []string{ids[2]}})
		sc.mustRun(do.UpdateGoogleSync.Spec, object{"everybody": false, "groups": []string{ids[3]}})
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		omission := &googleFault{pageSize: 100, omitting: []string{"members.list"}, omitted: []string{fay.accountID()}}
		if sc.runGoogleSync(omission, nil); !isActive(sc.now.findProvisionedUser(fay.accountID())) {
			t.Error("the run deactivated Fay")
		}
	})
}

// SCIM reports Gil's new account, but the link still names the deleted one when the organization changes to the Google sync.
func TestGoogleRun_takesOverAUserWhoseLinkedAccountWasRecreated(t *testing.T) {
	t.Parallel()
	for name, omitting := range map[string][]string{"listed": nil, "omitted": {"users.list"}} {
		t.Run(name, func(t *testing.T) {
			runScript(t, googleSeed, func(sc *stepContext) {
				gil := sc.newPerson(mailbox{sc.handles[6], sc.people[4].mailbox.domain})
				mapping := scimMapping{(*person).email, (*person).accountID}
				sc.newSubstep().withActor(operator).disconnectGoogle()
				sc.next.about = gil
				sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(mapping, 0))
				sc.setProvider(sc.now.connectionsFor(gil.mailbox.domain)[0], sc.newGoogleConnectionBody(gil.mailbox.domain, false))
				user := sc.newSubstep().signIn(gil)
				gil.account++
				sc.next.about = gil
				sc.callSCIM(http.MethodPut, "Users", user, gil.scimResource(mapping, 0))
				sc.startGoogleSync()
				sc.runGoogleSync(&googleFault{pageSize: 100, omitting: omitting, omitted: []string{gil.accountID()}}, nil)
				if got := sc.newSubstep().signIn(gil); got == "" || got != user {
					t.Errorf("Gil got the user %q, want %q", got, user)
				}
			})
		})
	}
}

// Bob signs in with a recreated account while the sync is off. His user then has two IDs, so an owner must choose.
func TestGoogleRun_asksAboutAUserWhoWasLinkedToAnotherAccountMeanwhile(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		bob := sc.people[1]
		sc.provisionEverybodyFromGoogle()
		user := sc.newSubstep().signIn(bob)
		sc.newSubstep().withActor(operator).disconnectGoogle()
		bob.account++
		sc.requireSuccess(sc.withActor(operator).runOperation(do.DeleteLinks.Spec, nil, user))
		sc.newSubstep().signIn(bob)
		sc.provisionEverybodyFromGoogle()
		hold := sc.now.findHoldOf(bob.accountID())
		if hold == nil || sc.now.findBoundUser(bob.accountID()) != nil {
			t.Fatalf("the run did not leave Bob's new account to an owner; findings: %v", sc.now.sync["findings"])
		}
		sc.newSubstep().answerTruthfully(hold.id())
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		if got := sc.now.findProvisionedUser(bob.accountID()); !isActive(got) || got.id() != user {
			t.Errorf("Bob's new account has the user %v, want %s", got, user)
		}
	})
}

// Gil signs in with Google until his connection gets another provider. SCIM then gives his user the ID of a recreated account, which is
// suspended. His user has two IDs, so the run cannot deactivate him, and must say so.
func TestGoogleRun_reportsASuspendedAccountWhoseUserWasOnceLinkedToAnother(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		domain := sc.people[4].mailbox.domain
		gil, mapping := sc.newPerson(mailbox{sc.handles[6], domain}), scimMapping{(*person).email, (*person).accountID}
		sc.newSubstep().withActor(operator).disconnectGoogle()
		sc.next.about = gil
		sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(mapping, 0))
		sc.setProvider(sc.now.connectionsFor(domain)[0], sc.newGoogleConnectionBody(domain, false))
		user := sc.newSubstep().signIn(gil)
		sc.useSAMLByName(domain, (*person).email)
		gil.account++
		sc.next.about = gil
		sc.callSCIM(http.MethodPut, "Users", user, gil.scimResource(mapping, 0))
		sc.provisionEverybodyFromGoogle()
		gil.employed, gil.absence = false, accountSuspended
		sc.runGoogleSync(&googleFault{pageSize: 100}, nil)
		if !sc.now.isListedAs("suspended_has_access", user) || !slices.Contains(sc.now.sync.getStrings("problems"), "suspended_has_access") {
			t.Errorf("the run does not report Gil: %s", mustEncodeJSON(sc.now.sync))
		}
	})
}

// A run deletes Gil's user. A restore without a copy then loses his Google ID, so his address keeps out its next holder.
func TestGoogleRun_keepsOutTheAddressOfALeaverWhoseIDARestoreLost(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		sc.newSubstep().withActor(operator).disconnectGoogle()
		gil := sc.newPerson(mailbox{sc.handles[6], sc.domains()[0]})
		sc.next.about = gil
		sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(scimMapping{(*person).email, (*person).loginName}, 0))
		sc.takeBackup()
		sc.provisionEverybodyFromGoogle()
		sc.newSubstep().answerGoogleQuestions()
		gil.employed = false
		successor := sc.newPerson(gil.mailbox) // A run deletes a leaver at once if another account has the address.
		sc.suspend(successor)
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		successor.absence = accountDeleted
		sc.deleteWithoutCopy()
		sc.previewAndRestore(object{"backup": sc.backups[len(sc.backups)-1]}, nil)
		hire := sc.newPerson(gil.mailbox)
		sc.provisionEverybodyFromGoogle()
		if sc.now.findBoundUser(hire.accountID()) != nil || !sc.now.isListedAs("kept_out", sc.now.filterUsers(sc.belongsTo(gil))[0].id()) {
			t.Errorf("the new hire is not kept out; findings: %v", sc.now.sync["findings"])
		}
	})
}

// One run gives Gil's user his Google ID, deactivates it and deletes it. The restored user must be confirmed, like any other whose
// externalId has changed at a deactivation.
func TestGoogleRun_leavesALeaverUnconfirmedWhomItTakesOverAndDeletes(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		gil := sc.newPerson(mailbox{sc.handles[6], sc.people[4].mailbox.domain})
		sc.newSubstep().withActor(operator).disconnectGoogle()
		sc.next.about = gil
		sc.callSCIM(http.MethodPost, "Users", "", gil.scimResource(scimMapping{(*person).email, (*person).loginName}, 0))
		sc.setProvider(sc.now.connectionsFor(gil.mailbox.domain)[0], sc.newGoogleConnectionBody(gil.mailbox.domain, false))
		user := sc.newSubstep().signIn(gil)
		gil.employed = false
		successor := sc.newPerson(gil.mailbox) // A run deletes a leaver at once if another account has the address.
		sc.suspend(successor)
		sc.provisionEverybodyFromGoogle()
		sc.requireSuccess(sc.withActor(operator).withExplicitChoices(user).runOperation(do.RestoreUser.Spec, nil, user))
		if got := sc.now.findUser(user); !got.getBool("unconfirmed") {
			t.Errorf("the restored user is not unconfirmed: %v", got)
		}
	})
}

// The operator restores Eve's first user beside her second. When her account is deleted, a run deletes the bound user and reports
// the other, whom the next run deactivates.
func TestGoogleRun_deactivatesARestoredDuplicateAfterTheBoundUserIsDeleted(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		eve, run := sc.people[4], func() { sc.runGoogleSync(sc.pickHarmlessFault(), nil) }
		sc.provisionEverybodyFromGoogle()
		first := sc.now.findProvisionedUser(eve.accountID()).id()
		eve.employed = false
		hire := sc.newPerson(eve.mailbox)
		run()
		eve.mailbox.handle, hire.mailbox.handle = sc.handles[6], sc.handles[7]
		sc.restoreGoogleAccount(eve)
		run()
		sc.requireSuccess(sc.withActor(operator).withExplicitChoices(first).runOperation(do.RestoreUser.Spec, nil, first))
		eve.employed, hire.mailbox = false, eve.mailbox
		if run(); !sc.now.isListedAs("suspended_has_access", first) {
			t.Errorf("the first user is not reported; findings: %v", sc.now.sync["findings"])
		}
		if run(); isActive(sc.now.findUser(first)) {
			t.Error("the first user is still active after the next run")
		}
	})
}

// Gil's account is renamed to Hal's address while its question is open. The finding names one candidate, and the question has both.
func TestGoogleQuestion_keepsItsFirstCandidateAfterARename(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		sc.provisionEverybodyFromGoogle()
		gil, hal := sc.newPerson(mailbox{sc.handles[6], sc.domains()[0]}), sc.newPerson(mailbox{sc.handles[7], sc.domains()[0]})
		for _, p := range []*person{gil, hal} {
			sc.next.about = p
			sc.mustRun(do.InviteUser.Spec, object{"email": p.email()})
			sc.mustRun(do.ConvertUsers.Spec, object{"ids": []string{sc.pickUserOf(p).id()}, "to": "scim"})
		}
		hal.employed = false
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		gil.mailbox = hal.mailbox
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		if got := candidateIDs(sc.now.findHoldOf(gil.accountID())); len(got) != 2 {
			t.Errorf("the question has the candidates %v, want the users of Gil and Hal", got)
		}
	})
}
