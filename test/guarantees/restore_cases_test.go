package guarantees

import (
	"net/http"
	"slices"
	"testing"
)

// A user gets a new address, which SCIM also gives to Bob as an alias. Once a restore has taken the address from the user, neither an
// owner nor the undo can assign it again.
func TestUndo_doesNotReturnAnAddressThatIsAnAlias(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ wasProvisioned, bobLeaves bool }{
		"invited user":            {},
		"converted user":          {wasProvisioned: true},
		"alias of a deleted user": {bobLeaves: true},
	} {
		t.Run(name, func(t *testing.T) {
			runScript(t, 1, func(sc *stepContext) {
				bob, p := sc.people[1], sc.people[3]
				if c.wasProvisioned {
					p = sc.people[2]
				}
				put := func(p *person) {
					sc.newSubstep().callSCIM(http.MethodPut, "Users", sc.pickUserOf(p).id(),
						p.scimResource(scimMapping{(*person).email, (*person).staffNumber}, 1))
				}
				id, earlier := sc.pickUserOf(p).id(), p.email()
				sc.newSubstep().signIn(p) // A pending invitation would end with the deletion of Bob.
				p.mailbox.handle = sc.handles[7]
				if c.wasProvisioned {
					put(p)
					sc.mustRun(do.ConvertUsers.Spec, object{"ids": []string{id}, "to": "invited"})
				} else {
					sc.mustRun(do.UpdateUser.Spec, object{"email": p.email()}, id)
				}
				bob.aliases = []mailbox{p.mailbox}
				put(bob)
				if c.bobLeaves {
					sc.deprovision(sc.pickUserOf(bob))
					sc.newSubstep().answerTruthfully(id) // The alias has made the user Bob's twin.
				}
				before, also := sc.now, []string{id}
				sc.undoRestore(sc.previewAndRestore(object{"backup": sc.backups[0], "also": also}, also), before)
				if got := primaryEmail(sc.now.findUser(id)); got != earlier {
					t.Errorf("after the undo, the user has the address %s, want %s", got, earlier)
				}
			})
		})
	}
}

func TestRestore_returnsAConnectionWithoutLegacyValuesThatAreTaken(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		deleted, other := sc.now.resources["connection"][0], sc.now.resources["connection"][1]
		values := object{"redirect_uri": sc.legacyURL("callback")}
		sc.newSubstep().withActor(operator).updateLegacy(deleted, values)
		sc.takeBackup()
		sc.requireSuccess(sc.withActor(operator).runOperation(do.DeleteConnection.Spec, nil, deleted.id()))
		sc.newSubstep().withActor(operator).updateLegacy(other, values)
		also := []string{deleted.id()}
		sc.previewAndRestore(object{"backup": sc.backups[len(sc.backups)-1], "also": also}, also)
		if restored := sc.now.findResource("connection", deleted.id()); restored == nil || hasLegacyValues(restored) {
			t.Errorf("the restored connection is %v, want one without legacy values", restored)
		}
	})
}

func TestRestore_returnsADeletedOrganizationWithoutLegacyValuesThatAreTaken(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		other := &stepContext{world: sc.world, organization: sc.organizations[1], rng: sc.rng}
		connection, values := sc.now.resources["connection"][0], object{"redirect_uri": sc.legacyURL("callback")}
		sc.newSubstep().withActor(operator).updateLegacy(connection, values)
		sc.takeBackup()
		sc.requireSuccess(sc.withActor(operator).runOperation(do.DeleteOrganization.Spec, nil))
		other.newSubstep().withActor(operator).updateLegacy(other.now.resources["connection"][0], values)
		also := []string{connection.id()}
		steps := sc.previewAndRestore(object{"backup": sc.backups[len(sc.backups)-1], "also": also}, also).getObjects("steps")
		if !slices.ContainsFunc(steps, fieldIs("name", values["redirect_uri"])) {
			t.Errorf("no step names the redirect URI: %v", steps)
		}
		if restored := sc.now.findResource("connection", connection.id()); restored == nil || hasLegacyValues(restored) {
			t.Errorf("the restored connection is %v, want one without legacy values", restored)
		}
	})
}

// An owner says that an account is not Dan's, and no user can be created for it. The answer outlasts the connection's provider.
func TestRestore_ofAnotherProviderAndItsUndoKeepADeclinedAccount(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		dan := sc.people[3]
		sc.linkByName(dan, (*person).loginName)
		connection := sc.now.connectionsFor(dan.mailbox.domain)[0].id()
		sc.mustRun(do.UpdateConnection.Spec, object{"just_in_time": false}, connection)
		hire := sc.newPerson(mailbox{sc.handles[7], dan.mailbox.domain})
		dan.employed, hire.login = false, dan.login
		sc.newSubstep().withActor(operator).answerTruthfully(sc.expectOutcome(hire, "held").hold)
		before, also := sc.now, []string{connection}
		if len(before.resources["refused account"]) != 1 {
			t.Fatalf("the answer left the accounts %v, want one that is declined", before.resources["refused account"])
		}
		sc.undoRestore(sc.previewAndRestore(object{"backup": sc.backups[0], "also": also}, also), before)
		if left := sc.now.resources["refused account"]; len(left) != 1 {
			t.Errorf("after the undo, the accounts %v are declined, want one", left)
		}
		sc.expectOutcome(hire, "not_provisioned")
	})
}

// A new hire has Dan's address and another NameID. After the undo, Dan has no link that would hold the new hire's sign-in.
func TestUndo_doesNotLetADifferentPersonSignInByAddress(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		dan := sc.people[3]
		sc.linkByName(dan, (*person).loginName)
		connection := sc.now.connectionsFor(dan.mailbox.domain)[0].id()
		sc.mustRun(do.UpdateConnection.Spec, object{"just_in_time": false}, connection)
		hire := sc.newPerson(dan.mailbox)
		dan.employed, hire.login = false, sc.handles[7]
		sc.newSubstep().withActor(operator).answerTruthfully(sc.expectOutcome(hire, "held").hold)
		before, also := sc.now, []string{connection}
		sc.undoRestore(sc.previewAndRestore(object{"backup": sc.backups[0], "also": also}, also), before)
		sc.expectOutcome(hire, "not_provisioned")
	})
}

// A restore turns identity assertions off when it replaces a connection's client, or removes the connection.
func TestUndo_turnsIdentityAssertionsOnAgain(t *testing.T) {
	t.Parallel()
	for name, isNew := range map[string]bool{"replaced client": false, "removed connection": true} {
		t.Run(name, func(t *testing.T) {
			runScript(t, 1, func(sc *stepContext) {
				domain := sc.domains()[0]
				old := sc.now.connectionsFor(domain)[0]
				if isNew {
					sc.mustRun(do.DeleteConnection.Spec, nil, old.id())
					sc.takeBackup()
					sc.createConnection(sc.newConnectionBody(domain, false))
				} else {
					sc.setProvider(old, sc.newConnectionBody(domain, false))
				}
				id := sc.now.connectionsFor(domain)[0].id()
				sc.mustRun(do.EnableIdentityAssertions.Spec, nil, id)
				before, also := sc.now, []string{id}
				restored := sc.previewAndRestore(object{"backup": sc.backups[len(sc.backups)-1], "also": also, "exactly": isNew}, also)
				if sc.now.findResource("connection", id).getBool("identity_assertions") {
					t.Error("the restore left identity assertions on")
				}
				sc.undoRestore(restored, before)
			})
		})
	}
}

// Dan's new address was confirmed after the backup, so the restored organization cannot recognize him once his link has ended.
func TestRestore_withoutACopyForgetsAnAddressThatAnOwnerConfirmed(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		dan := sc.people[3]
		user := sc.linkByName(dan, (*person).staffNumber)
		connection := sc.now.connectionsFor(dan.mailbox.domain)[0].id()
		sc.mustRun(do.UpdateConnection.Spec, object{"just_in_time": true}, connection)
		sc.takeBackup()
		request := object{"backup": sc.backups[len(sc.backups)-1]}
		dan.mailbox.handle = sc.handles[7]
		sc.newSubstep().withActor(operator).answerTruthfully(sc.expectOutcome(dan, "held").hold)
		sc.expectOutcome(dan, user)
		sc.restoreWithoutCopy(request.getString("backup"))
		sc.mustRun(do.UpdateConnection.Spec, object{"saml": object{"attributes": object{"id": "uid"}}}, connection)
		if got := sc.newSubstep().signIn(dan); got == "" || got == user {
			t.Errorf("Dan signed in as %q, want a new user", got)
		}
	})
}

// Cat's record returns with another externalId, and is then deleted. Owners are asked about her even if the backup is from before that.
func TestRestore_withoutACopyAsksAboutADeletedUserWithAnotherExternalID(t *testing.T) {
	t.Parallel()
	for name, backup := range map[string]int{"deleted after the backup": 0, "deleted before the backup": 1} {
		t.Run(name, func(t *testing.T) {
			runScript(t, 1, func(sc *stepContext) {
				cat := sc.people[2]
				user := sc.pickUserOf(cat)
				put := func() {
					sc.newSubstep().withExplicitChoices(user.id()).callSCIM(http.MethodPut, "Users", user.id(), cat.scimResource(sc.scimMapping, 0))
				}
				sc.takeBackup()
				sc.deactivate(user)
				cat.account++
				put()
				sc.newSubstep().deprovision(user)
				sc.takeBackup()
				request := object{"backup": sc.backups[len(sc.backups)-2+backup]}
				sc.restoreWithoutCopy(request.getString("backup"))
				if sc.now.findResource("deleted user", user.id()) != nil {
					sc.requireSuccess(sc.withActor(operator).withExplicitChoices(user.id()).runOperation(do.RestoreUser.Spec, nil, user.id()))
				}
				put()
				if got := sc.now.findUser(user.id()); !got.getBool("unconfirmed") {
					t.Errorf("the user is %v, want one who is unconfirmed", got)
				}
			})
		})
	}
}

// Cat gets another address and externalId, and is converted to an invited user. The earlier externalId would make her unconfirmed, even after the undo.
func TestRestore_ofAnAddressKeepsTheExternalID(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		cat := sc.people[2]
		id, earlier := sc.pickUserOf(cat).id(), cat.email()
		put := func() {
			sc.newSubstep().withExplicitChoices(id).callSCIM(http.MethodPut, "Users", id,
				cat.scimResource(scimMapping{(*person).email, (*person).accountID}, 0))
		}
		put()
		sc.takeBackup()
		cat.account++
		cat.mailbox.handle = sc.handles[7]
		put()
		sc.deactivate(sc.now.findUser(id))
		put() // She has not signed in since, so any other externalId raises a question.
		sc.mustRun(do.ConvertUsers.Spec, object{"ids": []string{id}, "to": "invited"})
		before, also := sc.now, []string{id}
		restored := sc.previewAndRestore(object{"backup": sc.backups[len(sc.backups)-1], "also": also}, also)
		if user := sc.now.findUser(id); primaryEmail(user) != earlier || user["external_id"] != cat.accountID() || !user.getBool("active") {
			t.Errorf("the restored user is %v", user)
		}
		sc.undoRestore(restored, before)
	})
}

// Gil's account was provisioned again under another user, whom an owner has blocked. The backup has only his first user.
func TestRestore_withoutACopyBlocksTheEarlierUserOfABlockedAccount(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		sc.newSubstep().withActor(operator).disconnectGoogle()
		gil := sc.newPerson(mailbox{sc.handles[6], sc.domains()[0]})
		send := func(method, id string, mapping scimMapping) {
			s := sc.newSubstep()
			s.next.about = gil
			s.callSCIM(method, "Users", id, gil.scimResource(mapping, 0))
		}
		send(http.MethodPost, "", scimMapping{(*person).email, (*person).accountID})
		first := sc.now.findProvisionedUser(gil.accountID()).id()
		sc.takeBackup()
		gil.mailbox.handle = sc.handles[7]
		send(http.MethodPut, first, scimMapping{(*person).staffNumber, (*person).staffNumber})
		send(http.MethodPost, "", scimMapping{(*person).email, (*person).accountID})
		second := sc.now.findProvisionedUser(gil.accountID()).id()
		if second == first {
			t.Fatal("the account has no second user")
		}
		sc.next.blocks = second
		sc.mustRun(do.BlockUser.Spec, nil, second)
		sc.restoreWithoutCopy(sc.backups[len(sc.backups)-1])
		sc.provisionEverybodyFromGoogle()
		if users := sc.findUsersOf(sc.now, gil.accountID()); len(users) != 1 || !users[0].getBool("blocked") {
			t.Errorf("the account has the users %v, want one who is blocked", users)
		}
	})
}

// restoreWithoutCopy deletes the organization while the backup location is full, restores it from a backup, and unlocks it.
func (sc *stepContext) restoreWithoutCopy(backup string) {
	sc.requireSuccess(sc.newSubstep().withActor(operator).tryDeleteWithoutCopy())
	sc.newSubstep().previewAndRestore(object{"backup": backup}, nil)
	sc.checkLocked(nil)
	sc.unlock(sc.backedUp[backup])
}
