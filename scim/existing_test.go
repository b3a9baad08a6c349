package scim_test

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/scim"
)

const lifelongID = "00u1a2b3c4d5e6f7g8h9"

// addInvitedUser returns the ID of a user who has accepted an invitation.
func (env *testEnv) addInvitedUser(address string, roles ...directory.RoleID) string {
	id := env.createUserWithAddress(directory.SourceInvited, address)
	env.acceptInvitation(address)
	for _, role := range roles {
		env.giveRole(id, role)
	}
	return id
}

func (env *testEnv) giveRole(id string, role directory.RoleID) {
	env.ledger.MustApply(env.org, &command.ChangeGrants{Put: []command.Grant{{User: directory.ResourceID(id), Role: role}}})
}

func (env *testEnv) roleOf(id string) directory.RoleID {
	return env.currentOrganization().DeriveAccess(env.user(id), 0).Role
}

func (env *testEnv) disableConnection() {
	connection, _ := env.currentOrganization().Connection("idp")
	change := command.NewPutConnection(connection)
	change.Enabled = false
	env.ledger.MustApply(env.org, change)
}

// userOf returns the ID of the user who has a SCIM ID.
func (env *testEnv) userOf(scimID string) string {
	if id, ok := env.currentOrganization().ResolveSCIMID(false, scimID); ok {
		return string(id)
	}
	return scimID
}

func (env *testEnv) deleteUser(t *testing.T, id string) {
	t.Helper()
	if _, err := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
}

var bodiesForAnn = map[string]string{
	"same user name":       annJSON("00u1"),
	"only the user name":   providerUserJSON("Ann@Acme.example", "a.lee@acme.example", "00u1"),
	"only primary address": providerUserJSON("alee", "Ann@acme.example", "alee"),
}

func TestCreateUser_takesOverAUserWhoAcceptedAnInvitation(t *testing.T) {
	for name, body := range bodiesForAnn {
		t.Run(name, func(t *testing.T) {
			env := newJustInTimeEnv(t)
			ann := env.addInvitedUser(annAddress, directory.RoleOwner)
			if got := env.create(t, scim.Users, body); got != ann || env.roleOf(ann) != directory.RoleOwner {
				t.Fatalf("SCIM got user %s, want %s; the role is %s", got, ann, env.roleOf(ann))
			}
			if _, ok := env.currentOrganization().Credentials(annAddress); ok {
				t.Error("the user has kept their passkey")
			}
			if env.patch(t, scim.Users, ann, oktaDeactivation); env.user(ann).Active {
				t.Error("the deactivation did not end the user's access")
			}
		})
	}
}

func TestCreateUser_takesOverNoInvitedOwnerWithoutAConnection(t *testing.T) {
	for name, body := range bodiesForAnn {
		t.Run(name, func(t *testing.T) {
			env := newJustInTimeEnv(t)
			env.disableConnection()
			ann := env.addInvitedUser(annAddress, directory.RoleOwner)
			wantConflict(t, env.tryCreateUser(t, body), "not provisioned through SCIM")
			if env.giveRole(ann, directory.RoleAdministrator); env.create(t, scim.Users, body) != ann {
				t.Error("SCIM did not take over an administrator")
			}
		})
	}
}

func TestCreateUser_takesOverNoInvitedUserInDoubt(t *testing.T) {
	const convert = "Convert to SCIM"
	for name, test := range map[string]struct {
		prepare      func(t *testing.T, env *testEnv)
		body, detail string
	}{
		"beside a just-in-time user": {func(_ *testing.T, env *testEnv) {
			env.addInvitedUser(annAddress)
			env.signInJustInTime("alee@acme.example")
		}, providerUserJSON("alee@acme.example", annAddress, "alee"), "several users"},
		"deactivated": {func(_ *testing.T, env *testEnv) {
			ann := env.user(env.addInvitedUser(annAddress))
			env.ledger.MustApply(env.org, &command.ReplaceUser{ID: ann.ID, UserFields: command.UserFieldsOf(ann).WithActive(false)})
		}, annJSON("00u1"), convert},
		"outside the domains": {func(_ *testing.T, env *testEnv) {
			env.addInvitedUser("cy@agency.example")
		}, providerUserJSON("cy@agency.example", "cy@agency.example", "00u1"), convert},
		"taken back by an owner": {func(t *testing.T, env *testEnv) {
			ann := env.user(env.create(t, scim.Users, annJSON("00u1")))
			env.ledger.MustApply(env.org, &command.ConvertUsers{IDs: []directory.ResourceID{ann.ID}, To: directory.SourceInvited})
		}, annJSON("00u1"), convert},
		"taken back without an externalId": {func(t *testing.T, env *testEnv) {
			ann := env.user(env.create(t, scim.Users, annJSON("")))
			env.ledger.MustApply(env.org, &command.ConvertUsers{IDs: []directory.ResourceID{ann.ID}, To: directory.SourceInvited})
		}, annJSON(""), convert},
		"with groups from sign-ins": {func(t *testing.T, env *testEnv) {
			ann := env.user(env.signInJustInTime(annAddress, "staff"))
			env.ledger.MustApply(env.org, &command.ConvertUsers{IDs: []directory.ResourceID{ann.ID}, To: directory.SourceInvited})
			if losing := slices.Collect(env.currentOrganization().UsersLosingGroupsInTakeover()); len(losing) != 1 {
				t.Errorf("the owners are asked about %d users", len(losing))
			}
		}, annJSON("00u1"), "must allow SCIM to take over"},
	} {
		t.Run(name, func(t *testing.T) {
			env := newJustInTimeEnv(t)
			test.prepare(t, env)
			wantConflict(t, env.tryCreateUser(t, test.body), test.detail)
		})
	}
}

// forEachRemoval runs a test with both ways in which an identity provider removes a user.
func forEachRemoval(t *testing.T, test func(t *testing.T, env *testEnv, remove func(id string))) {
	t.Run("deactivated", func(t *testing.T) {
		env := newJustInTimeEnv(t)
		test(t, env, func(id string) { env.patch(t, scim.Users, id, oktaDeactivation) })
	})
	t.Run("deleted", func(t *testing.T) {
		env := newJustInTimeEnv(t)
		test(t, env, func(id string) { env.deleteUser(t, id) })
	})
}

func renamedJSON(externalID string) string {
	return providerUserJSON(renamedAddress, renamedAddress, externalID)
}

func TestCreateUser_bringsBackALeaverWithoutGroups(t *testing.T) {
	forEachRemoval(t, func(t *testing.T, env *testEnv, remove func(string)) {
		ann := env.create(t, scim.Users, annJSON(lifelongID))
		staff := env.create(t, scim.Groups, groupJSON("staff", ann))
		env.giveRole(ann, directory.RoleAdministrator)
		remove(ann)
		if out := env.dryRun(t, "POST", "/Users", renamedJSON(lifelongID)); out.Status != 201 || out.Effects[0].ID != ann {
			t.Errorf("the dry run returned %+v", out)
		}
		again := env.create(t, scim.Users, renamedJSON(lifelongID))
		if again == ann || env.userOf(again) != ann || env.get(t, scim.Users, again).ID != again {
			t.Fatalf("SCIM ID %s names user %s, want a new ID for %s", again, env.userOf(again), ann)
		}
		if user := env.user(ann); !user.Active || user.UserName != renamedAddress || env.roleOf(ann) != directory.RoleAdministrator {
			t.Errorf("the user is %+v, with the role %s", user, env.roleOf(ann))
		}
		if members := env.memberIDs(t, staff); len(members) > 0 {
			t.Errorf("the group has the members %v", members)
		}
		env.wantLastTransition(t, directory.SyncReactivated)
		if err := env.ledger.FSM.View().Check(); err != nil || env.currentOrganization().IsImported(env.user(ann).ID) {
			t.Errorf("the user counts as imported, or the ledger is inconsistent: %v", err)
		}
	})
}

func TestReturnedUser_isNotReachedByAnEarlierSCIMID(t *testing.T) {
	forEachRemoval(t, func(t *testing.T, env *testEnv, remove func(string)) {
		ann := env.create(t, scim.Users, annJSON(lifelongID))
		remove(ann)
		second := env.create(t, scim.Users, renamedJSON(lifelongID))
		remove(second)
		third := env.create(t, scim.Users, annJSON(lifelongID))
		staff := env.create(t, scim.Groups, groupJSON("staff", third))
		for _, old := range []string{ann, second} {
			_, err := env.tryPatch(scim.Users, old, oktaDeactivation, scim.Conditions{})
			requireSCIMError(t, err, 404, "")
			env.patch(t, scim.Groups, staff, `{"op":"remove","path":"members[value eq \"`+old+`\"]"}`)
		}
		if !env.user(ann).Active || !slices.Equal(env.memberIDs(t, staff), []string{ann}) {
			t.Error("a request for an old resource has changed the user")
		}
		if remove(third); env.user(ann).Active {
			t.Error("the current SCIM ID does not remove the user")
		}
	})
}

func TestReturnedUser_losesTheOwnerRoleAndKeepsABlock(t *testing.T) {
	forEachRemoval(t, func(t *testing.T, env *testEnv, remove func(string)) {
		ann := env.create(t, scim.Users, annJSON(lifelongID))
		block := &command.BlockUser{ID: env.user(ann).ID, Blocked: true}
		env.ledger.MustApply(env.org, block)
		env.giveRole(ann, directory.RoleOwner)
		remove(ann)
		env.create(t, scim.Users, renamedJSON(lifelongID))
		if user := env.user(ann); user.Active || !user.IsActiveAtSource() {
			t.Errorf("the user is %+v, want them back and blocked", user)
		}
		env.ledger.MustApply(env.org, &command.BlockUser{ID: block.ID})
		if got := env.roleOf(ann); got != directory.RoleMember {
			t.Errorf("the role is %q", got)
		}
	})
}

func TestReturnedUser_isBlockedIfAnErasedUserWithTheirIDWas(t *testing.T) {
	forEachRemoval(t, func(t *testing.T, env *testEnv, remove func(string)) {
		ann := env.create(t, scim.Users, annJSON(lifelongID))
		second := env.user(env.create(t, scim.Users, renamedJSON(lifelongID))).ID
		remove(ann)
		env.ledger.MustApply(env.org, &command.BlockUser{ID: second, Blocked: true})
		env.ledger.MustApply(env.org, &command.DeleteUser{ID: second, Erase: true})
		env.create(t, scim.Users, providerUserJSON("third", "third@acme.example", lifelongID))
		if user := env.user(ann); !user.Is(directory.Blocked) {
			t.Errorf("the user is %+v, want them blocked", user)
		}
	})
}

func TestReturnedUser_isUnconfirmedIfTheyMatchABlockedPerson(t *testing.T) {
	forEachRemoval(t, func(t *testing.T, env *testEnv, remove func(string)) {
		fields := command.OrganizationFields(env.currentOrganization().Record().OrganizationFields)
		fields.RootEmail, fields.BreakGlass = "root@acme.example", []string{annAddress}
		env.ledger.MustApply(env.org, &command.UpdateOrganization{OrganizationFields: fields})
		second := env.user(env.addInvitedUser(renamedAddress)).ID
		ann := env.create(t, scim.Users, annJSON(lifelongID))
		remove(ann)
		env.ledger.MustApply(env.org, &command.BlockUser{ID: second, Blocked: true})
		env.ledger.MustApply(env.org, &command.DeleteUser{ID: second})
		env.create(t, scim.Users, renamedJSON(lifelongID))
		user, o := env.user(ann), env.currentOrganization()
		if !user.AwaitsAnswer() || o.QuestionAbout(user) != directory.HoldBlockedPerson || !o.IsBreakGlassStopped(annAddress) {
			t.Fatalf("the user is %+v, and their break-glass account is %s", user, o.BreakGlassStatus(annAddress))
		}
		if err := env.ledger.FSM.View().Check(); err != nil {
			t.Error(err)
		}
		env.ledger.MustApply(env.org, &command.ConfirmUser{ID: user.ID, NotBlocked: true})
		if !env.user(ann).Active || env.currentOrganization().IsBreakGlassStopped(annAddress) {
			t.Error("the answer has not ended the restrictions")
		}
	})
}

func TestReturnedUser_isUnconfirmedIfTheExternalIDThenChanges(t *testing.T) {
	env := newJustInTimeEnv(t)
	ann := env.create(t, scim.Users, annJSON(lifelongID))
	env.patch(t, scim.Users, ann, oktaDeactivation)
	env.deleteUser(t, ann)
	env.mustReplace(t, scim.Users, env.create(t, scim.Users, annJSON(lifelongID)), annJSON("another"))
	if !env.user(ann).Is(directory.Unconfirmed) {
		t.Error("nobody is asked")
	}
}

func TestCreateUser_reactivatesWithTheSameSCIMIDAndGroups(t *testing.T) {
	env := newJustInTimeEnv(t)
	ann := env.create(t, scim.Users, annJSON(lifelongID))
	staff := env.create(t, scim.Groups, groupJSON("staff", ann))
	env.giveRole(ann, directory.RoleOwner)
	env.patch(t, scim.Users, ann, oktaDeactivation)
	if env.create(t, scim.Users, annJSON(lifelongID)) != ann || len(env.memberIDs(t, staff)) != 1 || env.roleOf(ann) != directory.RoleOwner {
		t.Error("the user was not reactivated as they were")
	}
}

func TestCreateUser_bringsBackNoLeaverInDoubt(t *testing.T) {
	other := providerUserJSON("other", "other@acme.example", lifelongID)
	for name, test := range map[string]struct {
		externalID string
		prepare    func(t *testing.T, env *testEnv, ann string)
	}{
		"a nickname": {"christopherlee01", func(t *testing.T, env *testEnv, ann string) { env.deleteUser(t, ann) }},
		"an active user has the ID": {lifelongID, func(t *testing.T, env *testEnv, ann string) {
			env.create(t, scim.Users, other)
			env.deleteUser(t, ann)
		}},
		"two leavers have the ID": {lifelongID, func(t *testing.T, env *testEnv, ann string) {
			env.patch(t, scim.Users, env.create(t, scim.Users, other), oktaDeactivation)
			env.deleteUser(t, ann)
		}},
		"deleted by an owner": {lifelongID, func(_ *testing.T, env *testEnv, ann string) {
			env.ledger.MustApply(env.org, &command.DeleteUser{ID: env.user(ann).ID})
		}},
		"an open invitation": {lifelongID, func(t *testing.T, env *testEnv, ann string) {
			env.deleteUser(t, ann)
			env.createUserWithAddress(directory.SourceInvited, renamedAddress)
		}},
		"an accepted invitation": {lifelongID, func(t *testing.T, env *testEnv, ann string) {
			env.deleteUser(t, ann)
			env.addInvitedUser(renamedAddress)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			env := newJustInTimeEnv(t)
			ann := env.create(t, scim.Users, annJSON(test.externalID))
			test.prepare(t, env, ann)
			if got := env.create(t, scim.Users, renamedJSON(test.externalID)); got != env.userOf(got) || env.user(ann).ID != "" {
				t.Error("a leaver has returned")
			}
			if invited := env.currentOrganization().UserCount(directory.SourceInvited); invited > 0 {
				t.Error("the invited user remains")
			}
		})
	}
}

func TestCreateUser_bringsNobodyBackUnderATakenName(t *testing.T) {
	forEachRemoval(t, func(t *testing.T, env *testEnv, remove func(string)) {
		ann := env.create(t, scim.Users, annJSON(lifelongID))
		env.create(t, scim.Users, renamedJSON("other"))
		remove(ann)
		if wantConflict(t, env.tryCreateUser(t, renamedJSON(lifelongID)), "already taken"); env.user(ann).Active {
			t.Error("the leaver has returned")
		}
	})
}

func TestCreateUser_doesNotBringBackALeaverWhoHasJustReturned(t *testing.T) {
	env := newJustInTimeEnv(t)
	ann := env.create(t, scim.Users, annJSON(lifelongID))
	env.deleteUser(t, ann)
	again := env.create(t, scim.Users, annJSON(lifelongID))
	late := &command.ReplaceUser{ID: env.user(ann).ID, UserFields: command.UserFieldsOf(env.user(ann)), ReturnAs: "late"}
	_, err := env.ledger.Propose(t.Context(), command.Command{Organization: env.org, Actor: "token:idp", Payload: late})
	if directory.KindOf(err) != directory.KindStale || env.userOf(again) != ann {
		t.Errorf("the second return gave %v", err)
	}
}

func TestBulk_refersToAReturnedUser(t *testing.T) {
	env := newJustInTimeEnv(t)
	ann := env.create(t, scim.Users, annJSON(lifelongID))
	env.deleteUser(t, ann)
	env.sendBulk(t, bulkPostJSON("Users", "ann", annJSON(lifelongID)), bulkPostJSON("Groups", "staff", groupJSON("staff", "bulkId:ann")))
	if got := env.memberIDs(t, env.groupID(t, "staff")); !slices.Equal(got, []string{ann}) {
		t.Errorf("the members are %v, want %s", got, ann)
	}
}

func TestCreateUser_keepsTheOldRulesDuringAnUpgrade(t *testing.T) {
	env := newTestEnvAt(t, levels.V0_42).withConnection()
	env.addInvitedUser(annAddress)
	wantConflict(t, env.tryCreateUser(t, annJSON("00u1")), "Convert to SCIM")
	leaver := env.create(t, scim.Users, renamedJSON(lifelongID))
	env.deleteUser(t, leaver)
	if env.userOf(env.create(t, scim.Users, renamedJSON(lifelongID))) == leaver {
		t.Error("a user has returned")
	}
	if bob := env.signInJustInTime("bob@acme.example"); env.create(t, scim.Users, providerUserJSON("bob", "bob@acme.example", "bob")) != bob {
		t.Error("SCIM did not take over a just-in-time user")
	}
}
