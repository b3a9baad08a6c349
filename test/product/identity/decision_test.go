package identity_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func (w *workforce) block(user string) { w.Call("POST", "/users/"+user+"/block", "", nil) }

func (w *workforce) erase(user string) {
	w.tenant.Propose(&command.DeleteUser{ID: directory.ResourceID(user), Erase: true})
}

func (w *workforce) refusedAccounts() []api.RefusedAccount {
	var list api.RefusedAccounts
	w.Call("GET", "/refused-accounts", "", &list)
	return list.Accounts
}

// provisionBlockedPersonAgain lets SCIM delete a blocked user without an externalId, and create her again.
func provisionBlockedPersonAgain(t *testing.T) (w *workforce, account idpAccount, user string) {
	w, account = newWorkforce(t, true), idpAccount{nameID: "ann@acme.example", email: "ann@acme.example"}
	ann := w.provision(account.email, "", account.email)
	w.want(ann, account)
	w.block(ann)
	w.deleteUser(ann)
	user = w.provision(account.email, "", account.email)
	w.want(directory.HoldBlockedPerson, account)
	return w, account, user
}

func TestBlockedPerson_whomSCIMCreatesAgainStaysBlockedUntilUnblocked(t *testing.T) {
	t.Parallel()
	w, account, user := provisionBlockedPersonAgain(t)
	bulk := api.HoldsAnswered{}
	if w.Call("POST", "/held-sign-ins/resolve", `{"cause":"blocked_person","dry_run":true}`, &bulk); bulk.Count != 0 {
		t.Errorf("a bulk answer covers the question: %+v", bulk)
	}
	console, page := regiontest.OpenSAMLConsole(w.SAMLOrg), "/held-sign-ins/"+user
	console.Want("/people/"+user, "New user who may be blocked")
	console.Want(page, "Blocked user", "The new user is blocked too.")
	regiontest.WantTexts(t, console.FillIn(page, "same-person").Body, "Block ann@acme.example?")
	console.FillIn(page, "same-person", "sure", "true")
	w.want(oidc.ReasonBlocked, account)
	w.Call("POST", "/users/"+user+"/unblock", "", nil)
	w.want(user, account)
}

func TestBlockedPerson_doesNotKeepOutTheNextHolderOfTheAddress(t *testing.T) {
	t.Parallel()
	w, account, user := provisionBlockedPersonAgain(t)
	if got := w.answer(w.holdOf(account), api.HoldAnswer{Answer: "different_person"}); got.User != user || got.Created || !got.SignsIn {
		t.Errorf("the answer gave %+v", got)
	}
	w.want(user, account)
}

func TestBlockedPerson_isRecognizedByTheAccountUnderAnotherAddress(t *testing.T) {
	t.Parallel()
	const id, address = "0f6c1d52-7b1e-4c0a-9d57", "a.lee@acme.example"
	for name, c := range map[string]struct {
		account              idpAccount
		userName, externalID string
		want                 directory.HoldCause
	}{
		"ID as externalId":    {idpAccount{id: id}, address, id, directory.HoldBlockedPerson},
		"NameID as user name": {idpAccount{nameID: "e1001"}, "e1001", "", directory.HoldBlockedPerson},
		"ID at the sign-in":   {idpAccount{id: id}, address, "", directory.HoldErasedAccount},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkforce(t, true)
			ann := w.provision("ann@acme.example", "", "ann@acme.example")
			c.account.email = "ann@acme.example"
			w.want(ann, c.account)
			w.block(ann)
			w.erase(ann)
			w.provision(c.userName, c.externalID, address)
			c.account.email = address
			w.want(c.want, c.account)
		})
	}
}

func TestBlockedPerson_isRecognizedByAnExternalIDThatTheUserHasLost(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]string{"removed": "", "changed": "archived-1001"} {
		t.Run(name, func(t *testing.T) {
			w, account := newWorkforce(t, false), idpAccount{id: "0f6c1d52-7b1e-4c0a-9d57", email: "a.lee@acme.example"}
			ann := w.provision("ann@acme.example", account.id, "ann@acme.example") // She never signs in, so no link has her ID.
			w.block(ann)
			w.edit(ann, func(f *command.UserFields) { f.ExternalID = next })
			w.provision(account.email, account.id, account.email)
			w.want(directory.HoldBlockedPerson, account)
		})
	}
}

func TestBlockedPerson_invitationReportsThatTheUserWaits(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := w.wantNewUser(idpAccount{id: "ann", email: "ann@acme.example"})
	w.block(ann)
	w.erase(ann)
	var invited api.User
	if w.Call("POST", "/users", `{"email":"ann@acme.example"}`, &invited); invited.Active || !invited.Unconfirmed {
		t.Errorf("the invitation returned %+v", invited)
	}
}

func TestBlockedPerson_holdsAJustInTimeUserAtTheAddressOnce(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		ann, andre := idpAccount{id: "id-ann", email: "ann@acme.example"}, idpAccount{id: "id-andre", email: "ann@acme.example"}
		blocked := w.wantNewUser(ann)
		w.block(blocked)
		w.erase(blocked)
		w.want(directory.HoldBlockedPerson, andre)
		w.want(w.answer(w.holdOf(andre), api.HoldAnswer{Answer: "different_person"}).User, andre)
	})
}

func TestBlockedPerson_isNotAskedAboutTwice(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := w.wantNewUser(idpAccount{id: "ann", email: "ann@acme.example"})
	w.block(ann)
	w.deleteUser(ann)
	w.wantNewUserAfterAnswer(directory.HoldLeaver, idpAccount{id: "andre", email: "ann@acme.example"})
}

// declineNewHire lets an owner say that an account with Dan's address is not Dan's.
func declineNewHire(t *testing.T) (w *workforce, dan string, dansAccount, hire idpAccount) {
	w = newWorkforce(t, true)
	dan = w.provision("dan@acme.example", "", "dan@acme.example")
	dansAccount, hire = idpAccount{nameID: "e1001", email: "dan@acme.example"}, idpAccount{nameID: "e2002", email: "dan@acme.example"}
	w.want(dan, dansAccount)
	w.want(directory.HoldNewAccount, hire)
	w.answer(w.holdOf(hire), api.HoldAnswer{Answer: "different_person"})
	return w, dan, dansAccount, hire
}

func TestDifferentPerson_outlastsAChangeOfConnectionAndTheHoldsExpiry(t *testing.T) {
	t.Parallel()
	w, dan, dansAccount, hire := declineNewHire(t)
	w.useClient("first")
	w.useSAML("")
	w.Ledger.Advance(31 * 24 * time.Hour)
	w.want(oidc.ReasonNotProvisioned, hire)
	w.want(dan, dansAccount)
	if w.want(oidc.ReasonNotProvisioned, hire); len(w.holds()) != 0 {
		t.Errorf("the owners are asked again: %+v", w.holds())
	}
}

func TestDifferentPerson_canBeTakenBack(t *testing.T) {
	t.Parallel()
	w, dan, _, hire := declineNewHire(t)
	listed := w.refusedAccounts()
	if len(listed) != 1 || !listed[0].Declined || !slices.Equal(listed[0].Users, []string{dan}) {
		t.Fatalf("the refused accounts are %+v", listed)
	}
	regiontest.OpenSAMLConsole(w.SAMLOrg).Want("/held-sign-ins", "Not the same person as")
	w.Call("DELETE", "/refused-accounts/"+listed[0].ID, "", nil)
	w.wantAfterAnswer(directory.HoldNewAccount, dan, hire)
}

func TestDifferentPerson_letsTheAccountHaveAUserOfItsOwn(t *testing.T) {
	t.Parallel()
	w, _, _, hire := declineNewHire(t)
	if w.want(w.provision("e2002", "", hire.email), hire); len(w.refusedAccounts()) != 0 {
		t.Errorf("the account is listed as refused: %+v", w.refusedAccounts())
	}
}

func TestDifferentPerson_asksAgainIfSCIMGivesTheUserTheAccountsID(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	dan, hire := w.provision("dan@acme.example", "dan", "dan@acme.example"), idpAccount{id: "hire", email: "dan@acme.example"}
	w.want(dan, idpAccount{id: "dan", email: hire.email})
	w.want(directory.HoldNewAccount, hire)
	w.answer(w.holdOf(hire), api.HoldAnswer{Answer: "different_person"})
	w.edit(dan, func(f *command.UserFields) { f.ExternalID = hire.id })
	w.wantNewUserAfterAnswer(directory.HoldNewAccount, hire)
}

func TestErasedAccount_isHeldWhileTheHashesLast(t *testing.T) {
	t.Parallel()
	w, account := newWorkforce(t, false), idpAccount{id: "id-ann", email: "ann@acme.example"}
	w.erase(w.wantNewUser(account))
	w.Ledger.Advance(399 * 24 * time.Hour)
	w.want(directory.HoldErasedAccount, account)
	w.Ledger.Advance(48 * time.Hour)
	w.provision("bob", "") // The next entry sweeps the hashes.
	w.wantNewUser(account)
}

func TestErasedAccount_isRecognizedWithoutAnEarlierSignIn(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		account := idpAccount{id: "0f6c1d52-7b1e-4c0a-9d57", email: "ann@acme.example"}
		w.erase(w.provision(account.email, account.id, account.email))
		w.want(directory.HoldErasedAccount, account)
		console, page := regiontest.OpenSAMLConsole(w.SAMLOrg), "/held-sign-ins/"+w.holdOf(account).ID
		console.Want("/held-sign-ins", "Account of an erased user")
		regiontest.WantTexts(t, console.FillIn(page, "different-person").Body, "Create a user for ann@acme.example?")
		console.FillIn(page, "different-person", "sure", "true")
		user, _ := w.State().UserByName(account.email)
		w.want(user.ID, account)
	})
}

func TestErasedAccount_holdsNeitherAnotherAccountNorAProvisionedUser(t *testing.T) {
	forEachWorkforce(t, func(t *testing.T, w *workforce) {
		ann, bob := idpAccount{id: "id-ann", email: "ann@acme.example"}, idpAccount{id: "id-bob", email: "bob@acme.example"}
		w.erase(w.wantNewUser(ann))
		w.erase(w.wantNewUser(bob))
		w.wantNewUser(idpAccount{id: "id-andre", email: ann.email})
		w.want(w.provision(bob.email, "", bob.email), bob)
	})
}

func TestErasedAccount_withAnEmailNameIDIsHeld(t *testing.T) {
	t.Parallel()
	w, account := newWorkforce(t, true), idpAccount{nameID: "ann@acme.example", email: "ann@acme.example"}
	w.erase(w.wantNewUser(account))
	w.wantNewUserAfterAnswer(directory.HoldErasedAccount, account)
}

// reuseRecordWithGroups lets Okta give a new hire a leaver's record. It returns the IDs of the record's groups by name.
func reuseRecordWithGroups(t *testing.T) (c *company, andre *person, groups map[string]string) {
	c, groups = newCompany(t, withOkta), map[string]string{}
	hal := c.employ("Hal Berg", "hal@acme.example")
	for _, name := range []string{"Staff", "IT", "Billing", "Leads"} {
		groups[name] = seal.NewID()
		c.tenant.Propose(&command.CreateGroup{
			ID: directory.ResourceID(groups[name]), Source: directory.SourceSCIM, Members: []directory.ResourceID{directory.ResourceID(hal.user)},
			GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: directory.Fold(name), Attributes: "{}"},
		})
	}
	var team api.Team
	c.Call("POST", "/teams", `{"name":"Support"}`, &team)
	c.Ledger.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	idOf := func(name string) directory.ResourceID { return directory.ResourceID(groups[name]) }
	c.tenant.Propose(&command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual, Manual: directory.AccessRules{
		Roles: []directory.GroupRole{{Group: idOf("IT"), Role: directory.RoleAdministrator}, {Group: idOf("Billing"), Role: "billing"}},
		Teams: []directory.GroupTeam{
			{Group: idOf("Staff"), Team: directory.TeamID(team.ID), Role: directory.RoleMember},
			{Group: idOf("Leads"), Team: directory.TeamID(team.ID), Role: directory.RoleAdministrator},
		},
	}}})
	c.setActive(hal, false)
	andre = succeed(hal)
	c.hire(andre)
	c.want(directory.HoldChangedExternalID, c.account(andre))
	return c, andre, groups
}

func TestReusedRecord_passesOnOnlyGroupsWithTheDefaultRole(t *testing.T) {
	t.Parallel()
	c, andre, _ := reuseRecordWithGroups(t)
	hold := c.holdOf(c.account(andre))
	c.WantProblem(c.answerRequest(hold, api.HoldAnswer{Answer: "different_person", KeepGroups: []string{"unknown"}}), 400, "keep_groups")
	answered := c.answer(hold, api.HoldAnswer{Answer: "different_person"})
	regiontest.WantTexts(t, toJSON(answered.PrivilegedGroups), `"IT","roles":["administrator"]`, `"Billing","roles":["billing"]`,
		`"administered_teams":["Support"]`, "!Staff", `!"kept":true`)
	if got := c.access(answered.User); got.Role != "member" || len(got.Roles) != 0 || len(got.Teams) != 1 || got.Teams[0].Role != "member" {
		t.Errorf("the new hire has the access %+v", got)
	}
}

func TestReusedRecord_passesOnTheGroupsThatAnOwnerSelects(t *testing.T) {
	t.Parallel()
	c, andre, groups := reuseRecordWithGroups(t)
	console, page := regiontest.OpenSAMLConsole(c.SAMLOrg), "/held-sign-ins/"+andre.succeeds.user
	asked := console.FillIn(page, "different-person")
	regiontest.WantTexts(t, asked.Body, groups["IT"], "Administrator of the team Support", "!"+groups["Staff"], "! checked")
	form := regiontest.DefaultFormValues(t, asked, "different-person")
	form["keep_groups"] = []string{groups["IT"], groups["Leads"]}
	console.Tenant.SubmitConsoleForm(console.Browser, "/console/acme"+page, form)
	if got := c.access(c.signInWith(c.account(andre))); got.Role != "administrator" || len(got.Roles) != 0 || got.Teams[0].Role != "administrator" {
		t.Errorf("the new hire has the access %+v", got)
	}
}

func TestReusedRecord_showsTheFormerPersonInEvents(t *testing.T) {
	t.Parallel()
	c, andre := reuseOwnersRecord(t)
	read := func(path string) string {
		return c.Do(regiontest.AdminRequest{Method: "GET", Path: c.Path + path}).Body
	}
	const events = "/events?after=oldest&page_size=1000"
	_, snapshot, _ := strings.Cut(api.Do.GetSnapshot.Spec.Endpoint(string(c.ID), ""), c.Path)
	regiontest.WantTexts(t, read(events), "Ann Lee", "!"+andre.name, "!"+andre.id)
	regiontest.WantTexts(t, read(snapshot), "Ann Lee", "!"+andre.name, "!"+andre.id)
	c.answerTruthfully(andre)
	regiontest.WantTexts(t, read(events), andre.name)
	c.erase(andre.user)
	regiontest.WantTexts(t, read(events), "Ann Lee", "!"+andre.name, "!"+andre.id)
}

func TestReusedRecord_showsTheNewValuesOnceAnOwnerConfirmsThePerson(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withOkta)
	ann := employAnn(c)
	c.setActive(ann, false)
	ann.id, ann.name = seal.NewID(), "Ann Roe"
	c.hire(ann)
	c.answer(c.holdOf(c.account(ann)), api.HoldAnswer{Answer: "same_person"})
	regiontest.WantTexts(t, c.Do(regiontest.AdminRequest{Method: "GET", Path: c.Path + "/events?after=oldest&page_size=1000"}).Body, ann.name, ann.id)
}
