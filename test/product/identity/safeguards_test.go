package identity_test

import (
	"net/http"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func (c *company) linkRequest(user string, body object) regiontest.AdminRequest {
	return regiontest.AdminRequest{Method: "POST", Path: c.Path + "/users/" + user + "/links", Body: toJSON(body)}
}

func TestTakeover_forANewHireGivesHimNoneOfTheLeaversRoles(t *testing.T) {
	t.Parallel()
	signIn := func(c *company, ann *person) { ann.user = c.wantNewUser(c.account(ann)) }
	for name, addLeaver := range map[string]func(*company, *person){
		"linked as she was created": signIn,
		"linked by an old release": func(c *company, ann *person) {
			ann.user, _ = c.addRenamedUser(ann.id, true)
			c.want(ann.user, c.account(ann))
		},
		"unlinked by a change of client": func(c *company, ann *person) {
			signIn(c, ann)
			c.useClient("second")
		},
		"linked again after a change of client": func(c *company, ann *person) {
			signIn(c, ann)
			c.useClient("second")
			c.want(ann.user, c.account(ann))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, ann := newCompany(t, withID), newPerson("Ann Roe", "ann@acme.example")
			addLeaver(c, ann)
			c.makeOwner(ann.user)
			andre := newPerson("Andre Novak", ann.email)
			c.scim = &entra
			c.hire(andre)
			c.want(directory.HoldNewAccount, c.account(andre))
			hire := c.answer(c.holdOf(c.account(andre)), api.HoldAnswer{Answer: "different_person"}).User
			if c.want(hire, c.account(andre)); hire == ann.user || c.access(hire).Role != "member" {
				t.Errorf("the new hire is %s, and has the access %+v", hire, c.access(hire))
			}

			// The leaver's account fits the new hire by name, but an answer must name him.
			c.want(directory.HoldLeaver, c.account(ann))
			c.WantProblem(c.answerRequest(c.holdOf(c.account(ann)), api.HoldAnswer{Answer: "same_person"}), http.StatusBadRequest, "user")
			c.setActive(andre, false)
			c.want(oidc.ReasonInactive, c.account(andre))
		})
	}
}

func TestBlock_passesToTheSCIMUserWhoReplacesAnInvitedOne(t *testing.T) {
	t.Parallel()
	c, ann := newCompany(t, withOkta), newPerson("Ann Lee", "ann@acme.example")
	c.invite(ann)
	c.Call("POST", "/users/"+ann.user+"/block", "", nil)
	c.hire(ann)
	c.want(oidc.ReasonBlocked, c.account(ann))
}

// addDuplicate lets SCIM try to rename a user to the name of her own just-in-time duplicate.
func addDuplicate(t *testing.T) (c *company, ann *person, duplicate string) {
	c = newCompany(t, withOkta)
	c.allowJustInTime(true)
	ann = c.employ("Ann Lee", "ann@acme.example")
	ann.email = "ann.roe@acme.example"
	duplicate = c.wantNewUser(c.account(ann))
	if reply := c.sendSCIM(c.scim.update(ann)); reply.Status != http.StatusConflict {
		t.Fatalf("the rename got %d", reply.Status)
	}
	return c, ann, duplicate
}

func TestBlock_doesNotEndWhenTheAccountIsMoved(t *testing.T) {
	t.Parallel()
	c, ann, duplicate := addDuplicate(t)
	c.Call("POST", "/users/"+duplicate+"/block", "", nil)
	c.WantProblem(c.answerRequest(c.holds()[0], api.HoldAnswer{Answer: "same_person"}), http.StatusConflict, "")
	c.WantProblem(c.linkRequest(ann.user, object{"from_user": duplicate}), http.StatusConflict, "")
	c.want(oidc.ReasonBlocked, c.account(ann))
}

func TestBulkAnswer_deletesNoAdministrator(t *testing.T) {
	t.Parallel()
	c, _, duplicate := addDuplicate(t)
	c.tenant.Propose(&command.ChangeGrants{Put: []command.Grant{{User: directory.ResourceID(duplicate), Role: directory.RoleAdministrator}}})
	var out api.HoldsAnswered
	c.Call("POST", "/held-sign-ins/resolve", `{"cause":"duplicate","dry_run":true}`, &out)
	if out.Count != 0 || len(out.Skipped) != 1 || out.Skipped[0].Reason != "privileged" {
		t.Errorf("got %+v", out)
	}
}

func TestMoveAccount_leavesNoOwnerWithoutAnAccount(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withID)
	ann, bo := c.employ("Ann Lee", "ann@acme.example"), c.employ("Bo Stone", "bo@acme.example")
	c.makeOwner(ann.user)
	c.WantProblem(c.linkRequest(bo.user, object{"from_user": ann.user}), http.StatusConflict, "from_user")
	c.want(ann.user, c.account(ann))
}

// The next sign-in would return the account to the SCIM user who has its ID.
func TestMoveAccount_isRejectedIfSCIMNamesTheAccountsUser(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	ann, bo := c.employ("Ann Lee", "ann@acme.example"), c.employ("Bo Stone", "bo@acme.example")
	c.WantProblem(c.linkRequest(bo.user, object{"from_user": ann.user}), http.StatusConflict, "user")
	c.want(ann.user, c.account(ann))
	c.want(bo.user, c.account(bo))
}

func TestMoveAccount_correctsAGoogleBinding(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withGoogle)
	original, duplicate := c.employ("Ann Lee", "ann@acme.example"), c.employ("Ann Roe", "ann.roe@acme.example")
	c.Call("POST", "/users/"+original.user+"/links", toJSON(object{"from_user": duplicate.user}), nil)
	c.want(original.user, c.account(duplicate))
	c.syncFromGoogle(duplicate, accountActive)
	c.want(original.user, c.account(duplicate))
}

func TestMoveAccount_worksOnceTheSCIMDuplicateIsDeactivated(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	original, duplicate := c.employ("Ann Lee", "ann@acme.example"), c.employ("Ann Roe", "ann.roe@acme.example")
	account := c.account(duplicate)
	account.nameID = "aroe@acme.example"
	c.want(duplicate.user, account)
	c.setActive(duplicate, false)
	c.Call("POST", "/users/"+original.user+"/links", toJSON(object{"from_user": duplicate.user, "delete_duplicate": true}), nil)
	c.want(original.user, account)
}

// Keycloak's sub claim for a federated user ends with the user's ID in the directory, but a sign-in compares whole IDs.
func TestMoveAccount_worksIfTheAccountsIDOnlyEndsWithTheExternalID(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	original, duplicate := c.employ("Ann Lee", "ann@acme.example"), newPerson("Ann Roe", "ann.roe@acme.example")
	c.add(duplicate)
	account := c.account(duplicate)
	account.id = "f:realm:" + duplicate.id
	c.want(duplicate.user, account)
	c.Call("POST", "/users/"+original.user+"/links", toJSON(object{"from_user": duplicate.user}), nil)
	c.want(original.user, account)
}

func TestMoveAccount_namesADuplicateThatOnlyTheIdentityProviderCanRemove(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withEntra)
	ann, bo := c.employ("Ann Lee", "ann@acme.example"), c.employ("Bo Stone", "bo@acme.example")
	c.WantProblem(c.linkRequest(bo.user, object{"from_user": ann.user, "delete_duplicate": true}), http.StatusConflict, "delete_duplicate")
	c.want(ann.user, c.account(ann))
}

func TestMoveAccount_worksForAnIDThatAnOldReleaseLinked(t *testing.T) {
	t.Parallel()
	c, id := newCompany(t, withNameID), seal.NewID()
	ann := c.provision("ann@acme.example", "ann", "ann@acme.example")
	duplicate := c.store(directory.SourceJIT, "ann.roe@acme.example", "", "ann.roe@acme.example")
	c.linkAsOldRelease(duplicate, directory.SubjectID+id)
	c.Call("POST", "/users/"+ann+"/links", toJSON(object{"from_user": duplicate}), nil)
	for range 2 {
		c.want(ann, idpAccount{
			nameID: "ann.roe@acme.example", email: "ann.roe@acme.example",
			extra: map[string]string{"http://schemas.microsoft.com/identity/claims/objectidentifier": id},
		})
	}
}

func TestOldLink_byAnAddressThatItsUserLacksIsHeld(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withOkta)
	c.linkAsOldRelease(c.provision("ann.roe@acme.example", "ann", "ann.roe@acme.example"), directory.SubjectAddress+"ann@acme.example")
	c.want(directory.HoldChangedNames, idpAccount{nameID: "ann@acme.example", email: "ann@acme.example"})
}

func TestDeclinedAccount_canBeAllowedAgain(t *testing.T) {
	t.Parallel()
	c, cy := newCompany(t, withOkta), newPerson("Cy Vale", "cy@agency.example")
	c.hire(cy)
	c.want(directory.HoldOutsideDomains, c.account(cy))
	var hold api.Hold
	c.Call("GET", "/held-sign-ins/"+c.shownReference(), "", &hold)
	c.answer(hold, api.HoldAnswer{Answer: "different_person"})
	c.want(oidc.ReasonNotProvisioned, c.account(cy))

	var refused api.RefusedAccounts
	if c.Call("GET", "/refused-accounts", "", &refused); len(refused.Accounts) != 1 || refused.Accounts[0].Email != cy.email {
		t.Fatalf("the refused accounts are %+v", refused)
	}
	c.Call("DELETE", "/refused-accounts/"+refused.Accounts[0].ID, "", nil)
	c.want(directory.HoldOutsideDomains, c.account(cy))
}

func TestRecreatedAccount_signsInOnceSCIMHasVouchedForTheOldOne(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withID)
	ann := c.employ("Ann Lee", "ann@acme.example")
	c.scim = &entra
	c.hire(ann)
	c.want(ann.user, c.account(ann))
	ann.id = seal.NewID()
	c.announce(ann)
	c.want(ann.user, c.account(ann))
}
