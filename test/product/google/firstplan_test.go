package google

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

// plan connects the sync, and returns its first plan.
func (w *workspace) plan(everybody bool, groups ...string) api.GoogleSync {
	w.t.Helper()
	w.Connect()
	w.Select(everybody, groups...)
	return w.Sync()
}

// signInElsewhere creates just-in-time users at another connection, and returns that connection and the users' IDs.
func (w *workspace) signInElsewhere(names ...string) (*regiontest.Tenant, map[string]directory.ResourceID) {
	w.t.Helper()
	other, users := w.AddSecondConnection("acme.example"), map[string]directory.ResourceID{}
	for _, name := range names {
		other.AddIdPUser("00u-"+name, address(name), nil)
		b := w.NewBrowser()
		w.SignIn(b, address(name))
		if users[name] = w.SessionUserID(b); users[name] == "" {
			w.t.Fatalf("%s did not sign in at the other connection", name)
		}
	}
	return other, users
}

func TestFirstPlan_matchesTheUsersOfAnotherConnectionByAddress(t *testing.T) {
	t.Parallel()
	for name, replace := range map[string]func(*regiontest.Tenant){
		"deleted":  func(other *regiontest.Tenant) { other.Propose(&command.DeleteConnection{ID: other.Connection}) },
		"disabled": func(other *regiontest.Tenant) { other.PutConnection(false) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann", "bob")
			other, users := w.signInElsewhere("ann", "bob")
			replace(other)
			w.putGroup("eng", "ann", "bob")
			sync := w.plan(true, id("eng"))
			w.wantFinding(sync, "matched_by_address", 2, address("ann"), address("bob"))
			w.wantFinding(sync, "conflict", 0)
			w.wantFinding(sync, "unknown_to_google", 0)
			w.wantUnbound("ann", "bob")

			w.wantOutcome(w.Approve(), "none")
			w.wantMembers("eng", "ann", "bob")
			w.wantQuestions()
			w.wantFinding(w.wantOnlyReport(), "matched_by_address", 0)
			w.wantSignIn("ann", users["ann"])

			w.change(remove, "bob")
			w.Sync()
			if bob, ok := w.State().User(users["bob"]); !ok || bob.Active {
				t.Errorf("bob is %+v", bob)
			}
		})
	}
}

func TestFirstPlan_matchesEveryKindOfUser(t *testing.T) {
	w := newWorkspace(t, "jit", "invited", "okta", "bare", "capitals", "admin2")
	w.addUser(directory.SourceJIT, "jit", "sub-elsewhere")
	invited := string(w.addUser(directory.SourceJIT, "invited", "")) // A new user would replace a pending invitation.
	regiontest.MustRunAsOwner(w.Tenant, do.ConvertUsers, api.UserConversion{IDs: []string{invited}, To: "invited"}, "")
	w.addUser(directory.SourceSCIM, "okta", "00u1")
	w.addUser(directory.SourceSCIM, "bare", "")
	w.addUser(directory.SourceJIT, "capitals", "")
	w.change(func(u *googletest.User) { u.Email = "Capitals@ACME.example" }, "capitals")
	w.giveRole(w.addUser(directory.SourceJIT, "admin2", ""), directory.RoleOwner)
	all := []string{"jit", "invited", "okta", "bare", "capitals", "admin2"}
	w.wantFinding(w.plan(true), "matched_by_address", len(all))
	w.Approve()
	w.wantBound(all...)
	w.wantActive(true, all...)
	w.change(suspend, all...)
	w.Sync()
	w.wantActive(false, all...)
	w.change(unsuspend, all...)
	w.Sync()
	w.wantActive(true, all...)
	w.wantQuestions()
}

func TestFirstPlan_deactivatesAMatchWhoseAccountEndsAroundTheApproval(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*workspace){
		"suspended before the plan":     func(w *workspace) { w.change(suspend, "ann"); w.plan(true) },
		"suspended before the approval": func(w *workspace) { w.plan(true); w.change(suspend, "ann") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.addNamesakes("ann", "bob")
			prepare(w)
			w.Approve()
			w.wantActive(false, "ann")
			w.wantBound("bob")
		})
	}
}

func TestFirstPlan_approvalBindsOnlyThePairsThatWereShown(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*workspace){
		"the account is recreated": func(w *workspace) {
			w.change(remove, "ann")
			w.Customer.PutUser(googletest.User{ID: id("next"), Email: address("ann")})
		},
		"the address goes to a colleague": func(w *workspace) {
			w.change(renameTo("ann.lee"), "ann")
			w.Customer.PutUser(googletest.User{ID: id("next"), Email: address("ann")})
		},
		"the user is replaced": func(w *workspace) {
			w.Propose(&command.ReplaceUser{ID: "user-ann", UserFields: regiontest.NewUserFields(address("old"), true, address("old"))})
			w.Propose(&command.CreateUser{
				ID: "user-next", Source: directory.SourceJIT, UserFields: regiontest.NewUserFields(address("ann"), true, address("ann")),
			})
		},
		"another match appears": func(w *workspace) { w.addNamesakes("next") },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.addNamesakes("ann", "bob")
			w.plan(true)
			change(w)
			w.Approve()
			w.Sync()
			w.wantUnbound("next")
			if w.boundUser("ann") == "user-next" {
				t.Error("the approval bound a user whom the plan did not have")
			}
			w.wantBound("bob")
			if questions := w.holds(); len(questions) != 1 {
				t.Errorf("the questions are %+v, want one about the new pair", questions)
			}
		})
	}
}

func TestFirstPlan_changesWithItsMatches(t *testing.T) {
	w := newWorkspace(t)
	w.addNamesakes("ann")
	reviewed := w.plan(true).Plan
	w.change(remove, "ann")
	w.Customer.PutUser(googletest.User{ID: id("next"), Email: address("ann")})
	w.Sync()
	_, err := regiontest.RunAs(w.Tenant, api.Owner, do.ApproveGooglePlan, api.GoogleApproval{Plan: reviewed}, "")
	wantError(t, err, "the plan has changed")
}

func TestFirstPlan_bindsMoreMatchesThanItLists(t *testing.T) {
	w, names := newWorkspace(t), numbered(2*directory.MaxGoogleFindings+1)
	w.addNamesakes(names...)
	w.wantFinding(w.plan(true), "matched_by_address", len(names))
	w.Approve()
	w.wantBound(names...)
}

func TestFirstPlan_bindsItsMatchesAlthoughTheFirstRunsFail(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*workspace){
		"Google is down":     func(w *workspace) { w.failAt("", googletest.Down) },
		"the list ends soon": func(w *workspace) { w.failAfterUsers(2) },
		"the leader fails":   func(w *workspace) { w.failChanges("", errNoLeader) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.addNamesakes("ann", "bob", "cy")
			w.plan(true)
			fail(w)
			w.Approve()
			w.Customer.SetFault(nil)
			w.Ledger.SetBeforeApplyHook(nil)
			w.Sync()
			w.wantBound("ann", "bob", "cy")
			w.wantState("active", "ann", "bob", "cy")
		})
	}
}

func TestFirstPlan_asksAboutMatchesThatAreNotPlain(t *testing.T) {
	w := newWorkspace(t, "owner", "member", "shared")
	_, users := w.signInElsewhere("owner", "member")
	w.giveRole(users["owner"], directory.RoleOwner)
	w.addUser(directory.SourceSCIM, "shared", "00u1")
	w.addDuplicate("second", "elsewhere", address("shared"))
	w.wantFinding(w.plan(true), "matched_by_address", 1, address("member"))
	w.Approve()
	w.wantQuestions("owner", "shared")
	w.wantUnbound("owner", "shared")
}

func TestFirstPlan_deactivatesNoUserWhomGoogleDoesNotKnow(t *testing.T) {
	w := newWorkspace(t)
	w.addNamesakes("ann")
	for name, source := range map[string]directory.Source{
		"jit": directory.SourceJIT, "invited": directory.SourceInvited, "okta": directory.SourceSCIM,
	} {
		w.addUser(source, name, "00u-"+name)
	}
	w.replaceUser(w.addUser(directory.SourceSCIM, "inactive", ""), "elsewhere", address("inactive"), false)
	sync := w.plan(true)
	w.wantFinding(sync, "unknown_to_google", 3, address("jit"), address("invited"), address("okta"))

	deactivation, _ := api.NewPatch[api.UserChange](map[string]any{"active": false})
	regiontest.MustRunAsOwner(w.Tenant, do.UpdateUser, deactivation, "user-jit")
	w.wantFinding(w.Approve(), "unknown_to_google", 2)
	w.wantBound("ann")
	w.wantActive(true, "invited", "okta")
	regiontest.MustRunAsOwner(w.Tenant, do.UpdateUser, deactivation, "user-okta")
	w.wantFinding(w.Sync(), "unknown_to_google", 1, address("invited"))
	w.wantActive(false, "jit", "okta")
}

func TestFirstPlan_letsAnOwnerDeactivateAnEarlierProvidersUserBeforeTheApproval(t *testing.T) {
	w := newWorkspace(t)
	w.addUser(directory.SourceSCIM, "okta", "00u1")
	w.plan(true)
	deactivation, _ := api.NewPatch[api.UserChange](map[string]any{"active": false})
	regiontest.MustRunAsOwner(w.Tenant, do.UpdateUser, deactivation, "user-okta")
	w.wantActive(false, "okta")
}

// Bob leaves before the first run, so no account has his address.
func TestFirstPlan_listsAUserWhoseAccountIsAlreadyDeleted(t *testing.T) {
	w := newWorkspace(t)
	w.addNamesakes("ann", "bob")
	w.change(remove, "bob")
	w.wantFinding(w.plan(true), "unknown_to_google", 1, address("bob"))
}

// A user outside the selection can sign in, so their suspension must not go unnoticed.
func TestFirstPlan_followsTheSuspensionOfAMatchOutsideTheSelection(t *testing.T) {
	w := newWorkspace(t)
	w.addNamesakes("ann", "bob")
	w.putGroup("eng", "ann")
	w.wantFinding(w.plan(false, id("eng")), "unknown_to_google", 0)
	w.Approve()
	w.wantActive(true, "ann", "bob")
	w.change(suspend, "bob")
	w.Sync()
	w.wantActive(false, "bob")
}

func TestFirstPlan_keepsTheNextHolderOfAnAddressFromAMatchedUser(t *testing.T) {
	w := newWorkspace(t)
	w.addNamesakes("ann")
	w.Start(true)
	w.change(renameTo("ann.lee"), "ann")
	w.Customer.PutUser(googletest.User{ID: id("next"), Email: address("ann")})
	if got := w.trySignIn("ann"); got == "user-ann" || got == string(oidc.ReasonHeld) {
		t.Errorf("the next holder's sign-in gave %s", got)
	}
	w.Sync()
	w.wantSignIn("ann.lee", "user-ann")
	w.wantSignIn("ann", w.user("next").ID)
}

func TestFirstPlan_listsEveryMatchOnRequest(t *testing.T) {
	w := newWorkspace(t)
	w.addNamesakes(numbered(150)...)
	w.wantFinding(w.plan(true), "matched_by_address", 150)
	if items := w.namedFindings("matched_by_address"); len(items) != 150 || items[149].Account != items[149].Name {
		t.Errorf("%d matches are listed", len(items))
	}
	w.failAt("users.list", googletest.Down)
	found := regiontest.MustRunAsOwner(w.Tenant, do.ListGoogleFindings, api.None{}, "")
	if items := itemsOf(found.Findings, "matched_by_address"); !found.Incomplete || len(items) != directory.MaxGoogleFindings {
		t.Errorf("without Google, %d matches are listed, and incomplete is %t", len(items), found.Incomplete)
	}
}

func TestFirstPlan_showsWhoLosesGroupsFromSignIns(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.Propose(&command.DeleteConnection{ID: w.Connection})
	other := &regiontest.Tenant{Env: w.Env, ID: w.ID, Slug: "acme", Connection: "okta"}
	other.Settings = directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true, Groups: directory.GroupClaim{Name: "groups"}}
	other.StartProvider()
	other.PutConnection(true)
	for name, groups := range map[string][]any{"ann": {"Sales"}, "bob": {}} {
		other.AddIdPUser("00u-"+name, address(name), map[string]any{"groups": groups})
		w.SignIn(w.NewBrowser(), address(name))
	}
	other.PutConnection(false)
	w.PutGoogleConnection("client-acme", "client secret")
	sync := w.plan(true)
	w.wantFinding(sync, "matched_by_address", 2)
	w.wantFinding(sync, "loses_access", 1, address("ann"))
}

func TestFirstPlan_asksAboutAnActiveUserAtADeletedUsersAddress(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.addDuplicate("earlier", "00u1", address("ann"))
	w.Propose(&command.DeleteUser{ID: userID("earlier")})
	w.addUser(directory.SourceSCIM, "ann", "00u2")
	w.wantFinding(w.plan(true), "kept_out", 0)
	w.Approve()
	w.wantQuestions("ann")
	w.answerAbout("ann", samePersonAs("ann"))
	w.Sync()
	w.change(remove, "ann")
	w.Sync()
	w.wantActive(false, "ann")
}
