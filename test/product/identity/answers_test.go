package identity_test

import (
	"net/http"
	"regexp"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

var referencePattern = regexp.MustCompile(`\b[0-9A-Z]{4}-[0-9A-Z]{4}\b`)

// shownReference returns the reference on the page at which the last sign-in ended.
func (w *workforce) shownReference() string {
	w.T.Helper()
	reference := referencePattern.FindString(regiontest.MainText(w.page))
	if reference == "" {
		w.T.Fatalf("the page has no reference:\n%s", regiontest.MainText(w.page))
	}
	return reference
}

// reuseOwnersRecord lets Okta give a new hire the record of a leaver, who was an owner and a team's administrator.
func reuseOwnersRecord(t *testing.T) (*company, *person) {
	c := newCompany(t, withOkta)
	ann := c.employ("Ann Lee", "ann@acme.example")
	var team api.Team
	c.Call("POST", "/teams", `{"name":"Finance"}`, &team)
	c.Call("PUT", "/teams/"+team.ID+"/members/"+ann.user, `{"role":"administrator"}`, nil)
	c.makeOwner(ann.user)
	c.setActive(ann, false)
	andre := succeed(ann)
	c.hire(andre)
	c.want(directory.HoldChangedExternalID, c.account(andre))
	if c.user(ann.user).Active {
		t.Error("the owner is active before anybody has answered")
	}
	return c, andre
}

func TestReusedRecord_givesANewHireNoneOfTheLeaversRoles(t *testing.T) {
	t.Parallel()
	c, andre := reuseOwnersRecord(t)
	c.answerTruthfully(andre)
	if access := c.access(andre.user); len(access.Teams) > 0 {
		t.Errorf("the new hire has the access %+v", access)
	}
	c.setActive(andre, false) // Okta still uses the record's SCIM ID.
	c.want(oidc.ReasonInactive, c.account(andre))
}

func TestReusedRecord_keepsItsRolesIfAnOwnerConfirmsThePerson(t *testing.T) {
	t.Parallel()
	c, andre := reuseOwnersRecord(t)
	reference, hold := c.shownReference(), c.holdOf(c.account(andre))
	c.WantProblem(c.answerRequest(hold, api.HoldAnswer{Answer: "same_person"}), http.StatusBadRequest, "reference")
	c.answer(hold, api.HoldAnswer{Answer: "same_person", Reference: reference})
	c.want(andre.succeeds.user, c.account(andre))
	if access := c.access(andre.succeeds.user); access.Role != "owner" || len(access.Teams) != 1 || access.Teams[0].Role != "administrator" {
		t.Errorf("the confirmed user has the access %+v", access)
	}
}

func TestTakeover_byPrimaryAddressLetsSCIMEndTheAccess(t *testing.T) {
	t.Parallel()
	for name, dialect := range map[string]*scimDialect{"deactivated": &okta, "deleted": &entra} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, withNameID)
			ann := employAnn(c)
			c.scim, ann.userName = dialect, "alee@acme.example"
			c.hire(ann)
			c.want(ann.user, c.account(ann))
			c.remove(ann)
			c.want(oidc.ReasonInactive, c.account(ann))
		})
	}
}

func TestTakeover_keepsTheUsersIDRoleAndLink(t *testing.T) {
	t.Parallel()
	for _, s := range []setup{withID, withNameID} {
		c := newCompany(t, s)
		ann := employAnn(c)
		links := c.linksOf(ann.user)
		c.scim = &okta
		c.hire(ann)
		if after := c.linksOf(ann.user); ann.scimID != ann.user || len(after) != 1 || after[0].ID != links[0].ID {
			t.Errorf("%s: SCIM created %s for %s, whose links are %+v", s.title, ann.scimID, ann.user, after)
		}
		if c.want(ann.user, c.account(ann)); c.access(ann.user).Role != "administrator" {
			t.Errorf("%s: the user has the access %+v", s.title, c.access(ann.user))
		}
	}
}

func TestLogin_doesNotOutrankAnAddressThatContradictsIt(t *testing.T) {
	t.Parallel()
	const claims = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/"
	c, boss := newCompany(t, withOkta), newPerson("Bo Stone", "boss@acme.example")
	c.hire(boss)
	c.makeOwner(boss.user)
	eve := idpAccount{nameID: "eve@acme.example", email: "eve@acme.example", extra: map[string]string{claims + "name": boss.email}}
	c.want(oidc.ReasonNotProvisioned, eve)
	eve.extra = map[string]string{claims + "upn": boss.email}
	c.want(directory.HoldConflictingNames, eve)
	c.want(boss.user, c.account(boss))
}

func TestReusedNameID_isHeldWhateverTheDisplayName(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	jane := w.wantNewUser(idpAccount{nameID: "jsmith", email: "jane.smith@acme.example", name: "Jane Smith"})
	w.makeOwner(jane)
	john := idpAccount{nameID: "jsmith", email: "john.smith@acme.example"}
	for _, john.name = range []string{"Jane John Smith", "Jane Smith", "John Smith"} {
		w.want(directory.HoldChangedNames, john)
	}
	if access := w.access(w.wantNewUserAfterAnswer(directory.HoldChangedNames, john)); access.Role != "member" {
		t.Errorf("John has the access %+v", access)
	}
}

// holdNamesake holds the sign-in of a new hire who has the address of an active just-in-time user.
func holdNamesake(t *testing.T) (c *company, andre *person, hold api.Hold) {
	c = newCompany(t, withID)
	andre = succeed(employAnn(c))
	c.want(directory.HoldNewAccount, c.account(andre))
	return c, andre, c.holdOf(c.account(andre))
}

func TestHold_showsTheAccountBesideTheUser(t *testing.T) {
	t.Parallel()
	_, andre, hold := holdNamesake(t)
	if a := hold.Account; a.Name != "Andre Novak" || a.Subject != andre.id || a.Email != andre.email {
		t.Errorf("the account is %+v", a)
	}
	ann := hold.Candidates[0]
	if ann.DisplayName != "Ann Lee" || ann.Role != "administrator" || ann.Link == nil || ann.Link.Subject != andre.succeeds.id {
		t.Errorf("the candidate is %+v", ann)
	}
}

func TestHold_samePersonReplacesTheUsersAccount(t *testing.T) {
	t.Parallel()
	c, andre, hold := holdNamesake(t)
	c.answer(hold, api.HoldAnswer{Answer: "same_person"})
	c.want(andre.succeeds.user, c.account(andre))
	c.want(directory.HoldNewAccount, c.account(andre.succeeds))
}

func TestHold_differentPersonLeavesTheUserTheirAccount(t *testing.T) {
	t.Parallel()
	c, andre, hold := holdNamesake(t)
	c.WantProblem(c.answerRequest(hold, api.HoldAnswer{Answer: "different_person"}), http.StatusConflict, "holder_email")
	ann := marry(andre.succeeds)
	answered := c.answer(hold, api.HoldAnswer{Answer: "different_person", HolderEmail: ann.email})
	if c.want(answered.User, c.account(andre)); answered.User == ann.user {
		t.Errorf("the answer gave %+v", answered)
	}
	c.want(ann.user, c.account(ann))
}

func TestHold_refusedAccountAsksNoMoreUntilItIsAllowed(t *testing.T) {
	t.Parallel()
	c, andre, hold := holdNamesake(t)
	c.answer(hold, api.HoldAnswer{Answer: "refuse"})
	if got := c.resultOf(andre); got != refused || len(c.holds()) > 0 {
		t.Errorf("got %q, and the holds %+v", got, c.holds())
	}
	c.want(andre.succeeds.user, c.account(andre.succeeds))
	var list api.RefusedAccounts
	c.Call("GET", "/refused-accounts", "", &list)
	c.Call("DELETE", "/refused-accounts/"+list.Accounts[0].ID, "", nil)
	c.want(directory.HoldNewAccount, c.account(andre))
}

func TestContractor_isLinkedAheadOfTheFirstSignIn(t *testing.T) {
	t.Parallel()
	c, cy := newCompany(t, withOkta), newPerson("Cy Park", "cy@agency.example")
	c.hire(cy)
	c.Call("POST", "/users/"+cy.user+"/links", toJSON(object{"subject": cy.email}), nil)
	for range 2 {
		c.want(cy.user, c.account(cy))
	}
	c.setActive(cy, false)
	c.want(oidc.ReasonInactive, c.account(cy))
	c.setActive(cy, true)
	c.want(cy.user, c.account(cy))
}

func TestContractor_signsInByUserNameWithOpenIDConnect(t *testing.T) {
	t.Parallel()
	c, cy := newCompany(t, withEntra), newPerson("Cy Park", "cy@agency.example")
	account := c.account(cy)
	cy.id = "cy" // Entra ID sends the mailNickname by default.
	c.hire(cy)
	c.want(cy.user, account)
}

func TestContractor_whoIsInvitedIsHeldInsteadOfRefused(t *testing.T) {
	t.Parallel()
	for _, s := range []setup{withID, withNameID} {
		c, cy := newCompany(t, s), newPerson("Cy Park", "cy@agency.example")
		c.invite(cy)
		c.want(directory.HoldOutsideDomains, c.account(cy))
		c.answerTruthfully(cy)
	}
}

func TestDuplicate_givesUpItsAccountAndAddressInOneAction(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann := marry(employAnn(c))
	duplicate := c.wantNewUser(c.account(ann))
	c.Call("POST", "/users/"+ann.user+"/links", toJSON(object{"from_user": duplicate, "delete_duplicate": true}), nil)
	c.want(ann.user, c.account(ann))
	if _, exists := c.State().User(directory.ResourceID(duplicate)); exists || c.user(ann.user).Email() != ann.email {
		t.Errorf("the duplicate exists: %t; the user is %+v", exists, c.user(ann.user))
	}
}

func TestDuplicate_thatBlocksARenameBySCIMIsPutToTheOwner(t *testing.T) {
	t.Parallel()
	c := newCompany(t, setup{isSAML: true, justInTime: true, scim: &okta})
	ann := marry(employAnn(c))
	c.wantNewUser(c.account(ann))
	if got := c.sendSCIM(c.scim.update(ann)); got.Status != http.StatusConflict {
		t.Fatalf("the rename gave %d\n%s", got.Status, got.Body)
	}
	hold := c.holdOf(c.account(ann))
	if hold.Cause != "duplicate" || hold.Candidates[0].User != ann.user {
		t.Fatalf("the owners are asked %+v", hold)
	}
	c.answer(hold, api.HoldAnswer{Answer: "same_person"})
	c.want(ann.user, c.account(ann))
	c.announce(ann)
	c.want(ann.user, c.account(ann))
}

func TestReusedAddress_differentPersonCreatesTheNewHiresUser(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withID)
	ann := employAnn(c)
	c.setActive(ann, false)
	andre := succeed(ann)
	c.want(directory.HoldLeaver, c.account(andre))
	answered := c.answer(c.holdOf(c.account(andre)), api.HoldAnswer{Answer: "different_person", DeleteHolder: true})
	if c.want(answered.User, c.account(andre)); !answered.Created || answered.Deleted != ann.user {
		t.Errorf("the answer gave %+v", answered)
	}
	if access := c.access(answered.User); access.Role != "member" {
		t.Errorf("the new hire has the access %+v", access)
	}
	c.want(directory.HoldLeaver, c.account(ann)) // Her account should no longer exist, and has his address.
}

func TestReusedAddress_withoutAnIDSignsInOnceTheNewHireIsInvited(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	andre := succeed(employAnn(c))
	c.remove(andre.succeeds)
	c.invite(andre)
	c.want(andre.user, c.account(andre))
}

func TestDisabledConnection_leavesItsUsersToTheNextOne(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann, bob := employAnn(c), newPerson("Bob Ng", "bob@acme.example")
	c.scim = &okta
	c.hire(bob)
	c.want(bob.user, c.account(bob))
	c.Call("POST", "/connections/"+c.Connection.ID+"/disable", "", nil)
	moveToSecondConnection(c, ann)
	bob.id = seal.NewID()
	c.want(ann.user, c.account(ann))
	c.want(bob.user, c.account(bob))
}

func TestChangeOfClient_isDecidedWithoutTheDisplayName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Robert Ng", "Rob Ng"} {
		w := newWorkforce(t, false)
		robert := w.wantNewUser(idpAccount{id: "pairwise-1", email: "robert@acme.example", name: "Robert Ng"})
		w.useClient("second")
		account := idpAccount{id: "pairwise-2", email: "robert@acme.example", name: name}
		w.want(directory.HoldNewAccount, account)
		w.noteNewIDs()
		w.want(robert, account)
	}
}

// noteNewIDs stores what a test sign-in shows if the connection's client gets other IDs than the previous one.
func (w *workforce) noteNewIDs() {
	connection, _ := w.State().Connection(w.tenant.Connection)
	w.tenant.Propose(&command.NoteNewIDs{Client: connection.Client()})
}

func TestShortNameID_withANewAddressNeedsOneAnswer(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	robert := w.wantNewUser(idpAccount{nameID: "e1001", email: "robert@acme.example", name: "Robert Ng"})
	renamed := idpAccount{nameID: "e1001", email: "bob@acme.example", name: "Bob Ng"}
	w.wantAfterAnswer(directory.HoldChangedNames, robert, renamed)
	w.want(robert, renamed)
	if user := w.user(robert); user.Email() != renamed.email || user.DisplayName != renamed.name {
		t.Errorf("the user is %+v", user)
	}
}
