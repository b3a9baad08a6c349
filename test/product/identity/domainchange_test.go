package identity_test

import (
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

const oldDomain, newDomain = "acme.example", "apex.example"

func (c *company) addDomain(name string) {
	c.T.Helper()
	if domains := c.State().Record().Domains; !slices.Contains(domains, name) {
		c.Call("PATCH", "", toJSON(object{"domains": append(slices.Clone(domains), name)}), nil)
	}
}

// rebrand gives the company its new domain, and a person the new address at the identity provider.
func (c *company) rebrand(p *person) *person {
	c.T.Helper()
	c.addDomain(newDomain)
	p.email = strings.Replace(p.email, oldDomain, newDomain, 1)
	return p
}

// announceDomain follows the guide: an owner moves the users and edits those who are skipped, and
// directory sync renames those whom it manages.
func (c *company) announceDomain(p *person) {
	c.T.Helper()
	if result := c.moveUsers(oldDomain, newDomain); result.Provisioned+result.SkippedCount > 0 {
		c.announce(p)
	}
}

func (c *company) moveRequest(from, to string, dryRun bool) regiontest.AdminRequest {
	return regiontest.AdminRequest{
		Method: "POST", Path: c.Path + "/domains/" + from + "/move-users", Body: toJSON(api.DomainChange{To: to, DryRun: dryRun}),
	}
}

// moveUsers also checks that the preview writes nothing, and predicts the result.
func (c *company) moveUsers(from, to string) api.DomainChangeResult {
	c.T.Helper()
	before := c.State()
	preview := regiontest.FetchJSON[api.DomainChangeResult](c.AdminEnv, c.moveRequest(from, to, true))
	if c.State() != before {
		c.T.Error("the preview has changed the organization")
	}
	done := regiontest.FetchJSON[api.DomainChangeResult](c.AdminEnv, c.moveRequest(from, to, false))
	if preview.DryRun = false; !reflect.DeepEqual(preview, done) {
		c.T.Errorf("the preview was %+v, and the result %+v", preview, done)
	}
	return done
}

func wantSkipped(t *testing.T, result api.DomainChangeResult, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	for _, user := range result.Skipped {
		got[strings.TrimSuffix(user.From, "@"+oldDomain)] = user.Reason
	}
	if !maps.Equal(got, want) {
		t.Errorf("skipped %v, want %v", got, want)
	}
}

func TestDomainChange_newNameIDSignsInAsTheFormerUser(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann, ida := c.employ("Ann Lee", "ann@acme.example"), newPerson("Ida Berg", "ida@acme.example")
	c.invite(ida)
	var team api.Team
	c.Call("POST", "/teams", `{"name":"Sales"}`, &team)
	c.Call("PUT", "/teams/"+team.ID+"/members/"+ann.user, "{}", nil)
	before := c.account(ann)
	c.rebrand(ann)
	c.rebrand(ida)
	if result := c.moveUsers(oldDomain, newDomain); result.Count != 2 || result.SkippedCount != 0 || result.ChangesConnection {
		t.Fatalf("the move gave %+v", result)
	}
	c.want(directory.HoldChangedNames, before)
	c.want(ann.user, c.account(ann))
	c.want(ida.user, c.account(ida))
	if teams := c.access(ann.user).Teams; len(teams) != 1 {
		t.Errorf("Ann has the teams %+v", teams)
	}
	if result := c.moveUsers(oldDomain, newDomain); result.Count != 0 {
		t.Errorf("repeating the move gave %+v", result)
	}
	c.moveUsers(newDomain, oldDomain)
	c.want(ann.user, before)
}

func TestDomainChange_isInTheFeedAndTheAuditLog(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann, bob := c.employ("Ann Lee", "ann@acme.example"), c.employ("Bob Ray", "bob@acme.example")
	c.setActive(bob, false)
	c.rebrand(ann)
	c.moveUsers(oldDomain, newDomain)
	for _, path := range []string{"/events", "/audit"} {
		var list any
		c.Call("GET", path, "", &list)
		regiontest.WantTexts(t, toJSON(list), "ann@apex.example", "bob@apex.example")
	}
}

func TestDomainChange_keepsLeaversAndBlockedUsersOut(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann, bob := c.employ("Ann Lee", "ann@acme.example"), c.employ("Bob Ray", "bob@acme.example")
	c.setActive(ann, false)
	c.Call("POST", "/users/"+bob.user+"/block", "", nil)
	c.rebrand(ann)
	wantSkipped(t, c.moveUsers(oldDomain, newDomain), map[string]string{})
	c.want(oidc.ReasonInactive, c.account(ann))
	c.want(oidc.ReasonBlocked, c.account(c.rebrand(bob)))
	c.setActive(ann, true)
	c.want(ann.user, c.account(ann))
}

func TestDomainChange_keepsOutASkippedAdministratorWhoHasLeft(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*company, *person){
		"deactivated": func(c *company, p *person) { c.setActive(p, false) },
		"deleted":     func(c *company, p *person) { c.remove(p) },
		"blocked":     func(c *company, p *person) { c.Call("POST", "/users/"+p.user+"/block", "", nil) },
	} {
		c := newCompany(t, withNameID)
		ann := employAnn(c)
		leave(c, ann)
		c.rebrand(ann)
		wantSkipped(t, c.moveUsers(oldDomain, newDomain), map[string]string{"ann": api.SkipProtected})
		if got := c.resultOf(ann); got != refused && !strings.HasPrefix(string(got), "held") {
			t.Errorf("%s: the sign-in with the new address gave %q", name, got)
		}
	}
}

func TestDomainChange_keepsDeletedUsersOutUnderBothAddresses(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	cy, ida := c.employ("Cy Park", "cy@acme.example"), newPerson("Ida Berg", "ida@acme.example")
	c.invite(ida) // She has no link, so only her address identifies her.
	c.remove(cy)
	c.remove(ida)
	c.addDomain(newDomain)
	if result := c.moveUsers(oldDomain, newDomain); result.Count != 2 || !result.Moved[0].Deleted {
		t.Fatalf("the move gave %+v", result)
	}
	for _, leaver := range []*person{cy, ida} {
		c.want(oidc.ReasonInactive, c.account(leaver))
		c.want(oidc.ReasonInactive, c.account(c.rebrand(leaver)))
	}
	c.Call("POST", "/deleted-users/"+cy.user+"/restore", "", nil)
	c.setActive(cy, true)
	c.want(cy.user, c.account(cy))
}

func TestDomainChange_deletedBlockedPersonStaysKnownAfterAnErasure(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	bob := c.employ("Bob Ray", "bob@acme.example")
	c.Call("POST", "/users/"+bob.user+"/block", "", nil)
	c.remove(bob)
	c.rebrand(bob)
	c.moveUsers(oldDomain, newDomain)
	c.tenant.Propose(&command.EraseUser{ID: directory.ResourceID(bob.user)})
	if known := c.State().BlockedPersonsLike(&directory.User{Emails: []string{bob.email}}); len(known) != 1 {
		t.Errorf("the new address belongs to the blocked people %v", known)
	}
}

// keptOutCases lists the people whom a move cannot give a new address, with the outcome of their sign-ins.
var keptOutCases = map[string]struct {
	keepOut func(*company) *person
	want    any
}{
	"erased": {func(c *company) *person {
		ann := c.employ("Ann Lee", "ann@acme.example")
		c.erase(ann.user)
		return ann
	}, directory.HoldErasedAccount},
	"deactivated by SCIM": {func(c *company) *person {
		ann := employProvisionedAnn(c)
		c.deactivate(ann.user)
		return ann
	}, oidc.ReasonInactive},
	"deleted by SCIM": {func(c *company) *person {
		ann := employProvisionedAnn(c)
		c.deleteUser(ann.user)
		return ann
	}, oidc.ReasonInactive},
	"provisioned and blocked": {func(c *company) *person {
		ann := employProvisionedAnn(c)
		c.block(ann.user)
		return ann
	}, directory.HoldBlockedPerson},
	"blocked and erased": {func(c *company) *person {
		ann := c.employ("Ann Lee", "ann@acme.example")
		c.block(ann.user)
		c.erase(ann.user)
		return ann
	}, directory.HoldBlockedPerson},
	"refused":            {func(c *company) *person { return answerAboutAnnsNamesake(c, "refuse") }, oidc.ReasonAccountRefused},
	"a different person": {func(c *company) *person { return answerAboutAnnsNamesake(c, "different_person") }, oidc.ReasonNotProvisioned},
}

func employProvisionedAnn(c *company) *person {
	ann := newPerson("Ann Lee", "ann@acme.example")
	ann.user = c.provision(ann.email, "", ann.email)
	c.want(ann.user, c.account(ann))
	return ann
}

// answerAboutAnnsNamesake returns somebody whose account has Ann's address, although her user is linked to another account.
func answerAboutAnnsNamesake(c *company, answer string) *person {
	namesake := newPerson("Andre Roy", "ann@acme.example")
	c.wantNewUser(idpAccount{nameID: "e1001", email: namesake.email})
	c.allowJustInTime(false)
	c.want(oidc.ReasonHeld, c.account(namesake))
	c.answer(c.holdOf(c.account(namesake)), api.HoldAnswer{Answer: answer})
	c.allowJustInTime(true)
	return namesake
}

func TestDomainChange_keepsOutThoseWhomItCannotMove(t *testing.T) {
	t.Parallel()
	const thirdDomain = "zenith.example"
	for name, tc := range keptOutCases {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, withNameID)
			p := c.rebrand(tc.keepOut(c))
			c.moveUsers(oldDomain, newDomain)
			c.want(tc.want, c.account(p))
			c.wantNewUser(c.account(newPerson("New Hire", "hire@"+newDomain)))
		})
		t.Run(name+", two moves ago", func(t *testing.T) {
			c := newCompany(t, withNameID)
			p := tc.keepOut(c)
			c.addDomain(newDomain)
			c.addDomain(thirdDomain)
			c.moveUsers(oldDomain, newDomain)
			c.moveUsers(newDomain, thirdDomain)
			c.Call("PATCH", "", toJSON(object{"domains": []string{thirdDomain}}), nil)
			p.email = "ann@" + thirdDomain
			c.want(tc.want, c.account(p))
		})
	}
}

func TestDomainChange_affectsOnlyTheNewDomainInAnySpelling(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	c.deactivate(employProvisionedAnn(c).user)
	c.addDomain(newDomain)
	c.addDomain("labs.example")
	c.moveUsers(oldDomain, newDomain)
	c.want(oidc.ReasonInactive, idpAccount{nameID: "ANN@APEX.EXAMPLE", email: "Ann@Apex.example"})
	c.wantNewUser(c.account(newPerson("Ann Roe", "ann@labs.example")))
}

func TestDomainChange_ownerCanAdmitTheNamesakeOfAnErasedUser(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	namesake := c.rebrand(keptOutCases["erased"].keepOut(c))
	c.moveUsers(oldDomain, newDomain)
	c.wantNewUserAfterAnswer(directory.HoldErasedAccount, c.account(namesake))
}

func TestDomainChange_refusalSparesANamesakeWhoHasSignedInBefore(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	answerAboutAnnsNamesake(c, "refuse")
	c.addDomain(newDomain)
	namesake := c.employ("Ann Roe", "ann@"+newDomain)
	wantSkipped(t, c.moveUsers(oldDomain, newDomain), map[string]string{"ann": api.SkipTaken})
	c.want(namesake.user, c.account(namesake))
}

func TestDomainChange_holdsANamesakeWithAnotherID(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withID)
	c.employ("Ida Berg", "ida@acme.example")
	c.addDomain(newDomain)
	c.moveUsers(oldDomain, newDomain)
	c.want(directory.HoldNewAccount, idpAccount{id: "another-ida", email: "ida@" + newDomain})
}

func TestDomainChange_consoleRecordsAChangeThatMovesNobody(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann := c.rebrand(keptOutCases["deactivated by SCIM"].keepOut(c))
	console := regiontest.OpenSAMLConsole(c.SAMLOrg)
	regiontest.WantMainText(t, console.FillIn("/change-domain", "move", "from", oldDomain, "to", newDomain), "Record the change")
	done := console.FillIn("/change-domain", "move", "from", oldDomain, "to", newDomain, "sure", "true")
	regiontest.WantMainText(t, done, "The change was recorded.")
	c.want(oidc.ReasonInactive, c.account(ann))
}

// A second user would keep its access when directory sync deactivates the first.
func TestDomainChange_holdsAnAccountUntilSCIMHasMovedItsUser(t *testing.T) {
	t.Parallel()
	for name, settle := range map[string]func(*company, *person){
		"SCIM renames her": func(c *company, ann *person) {
			c.announce(ann)
			c.want(ann.user, c.account(ann))
		},
		"same person": func(c *company, ann *person) {
			c.answer(c.holdOf(c.account(ann)), api.HoldAnswer{Answer: "same_person", User: string(ann.user)})
			c.want(ann.user, c.account(ann))
			c.want(ann.user, c.account(ann))
		},
		"different person": func(c *company, ann *person) {
			c.wantNewUserAfterAnswer(directory.HoldConflictingNames, c.account(ann))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, setup{isSAML: true, scim: &entra})
			ann := c.rebrand(c.employ("Ann Lee", "ann@acme.example"))
			c.allowJustInTime(true)
			c.moveUsers(oldDomain, newDomain)
			c.want(directory.HoldConflictingNames, c.account(ann))
			settle(c, ann)
		})
	}
}

func TestDomainChange_allowingTheOldAddressEndsTheRefusalOfTheNewOne(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	namesake := c.rebrand(keptOutCases["refused"].keepOut(c))
	c.moveUsers(oldDomain, newDomain)
	var refused api.RefusedAccounts
	c.Call("GET", "/refused-accounts", "", &refused)
	c.Call("DELETE", "/refused-accounts/"+refused.Accounts[0].ID, "", nil)
	c.want(oidc.ReasonHeld, c.account(namesake))
}

func TestDomainChange_admitsAProvisionedNamesakeOfALeaver(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"erased", "deactivated by SCIM", "deleted by SCIM"} {
		t.Run(name, func(t *testing.T) {
			c := newCompany(t, withNameID)
			namesake := c.rebrand(keptOutCases[name].keepOut(c))
			c.moveUsers(oldDomain, newDomain)
			c.want(c.provision(namesake.email, "", namesake.email), c.account(namesake))
		})
	}
}

func TestDomainChange_deletedUserLeavesTheAddressToItsNewHolder(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	c.remove(employAnn(c))
	andre := newPerson("Andre Roy", "ann@acme.example")
	c.invite(andre)
	c.addDomain(newDomain)
	if result := c.moveUsers(oldDomain, newDomain); result.Count != 1 || result.Moved[0].ID != andre.user {
		t.Errorf("the move gave %+v", result)
	}
	if result := c.moveUsers(oldDomain, newDomain); result.Count+result.SkippedCount != 0 {
		t.Errorf("repeating the move gave %+v", result)
	}
}

func TestDomainChange_skipsConflicts(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	c.addDomain(newDomain)
	others := map[string]*person{}
	for _, name := range []string{"free", "boss", "glass", "holder", "twin", "taken", "renamed", "inactive", "deleted", "erased", "blocked"} {
		c.employ(name, name+"@"+oldDomain)
		if !slices.Contains([]string{"free", "boss", "glass", "holder", "twin"}, name) {
			others[name] = c.employ(name, name+"@"+newDomain)
		}
	}
	others["renamed"].email = "other@" + newDomain
	c.announce(others["renamed"])
	c.setActive(others["inactive"], false)
	c.remove(others["deleted"])
	c.Call("DELETE", "/users/"+others["erased"].user+"?erase=true", "", nil)
	c.Call("POST", "/users/"+others["blocked"].user+"/block", "", nil)
	org := command.OrganizationFields(c.State().Record().OrganizationFields)
	org.RootEmail, org.BreakGlass = "boss@"+newDomain, []string{"glass@" + newDomain, "holder@" + oldDomain}
	c.tenant.Propose(&command.UpdateOrganization{OrganizationFields: org})
	twin := c.PutSCIMUser("twin", true, "e1001", "e1001@"+oldDomain)
	c.edit(twin, func(f *command.UserFields) { f.Emails = []string{"twin@" + oldDomain} })
	c.tenant.Propose(&command.CreateUser{
		ID: "unverified", Source: directory.SourceInvited, EmailUnverified: true,
		UserFields: regiontest.NewUserFields("unverified@"+oldDomain, true, "unverified@"+oldDomain),
	})

	result := c.moveUsers(oldDomain, newDomain)
	wantSkipped(t, result, map[string]string{
		"boss": api.SkipReserved, "glass": api.SkipReserved, "holder": api.SkipReserved, "twin": api.SkipShared,
		"taken": api.SkipTaken, "renamed": api.SkipTaken, "inactive": api.SkipLeaver, "deleted": api.SkipLeaver, "erased": api.SkipLeaver,
		"blocked": api.SkipBlocked, "unverified": api.SkipUnverified,
	})
	if result.Count != 1 || result.Moved[0].To != "free@"+newDomain || result.Provisioned != 1 {
		t.Errorf("the move gave %+v", result)
	}
	for _, skipped := range result.Skipped {
		if got := c.user(skipped.ID).Email(); got != skipped.From {
			t.Errorf("%s has become %s", skipped.From, got)
		}
	}
}

func TestDomainChange_accountOfAnEarlyDuplicateCanBeMoved(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann := c.rebrand(employAnn(c))
	duplicate := c.wantNewUser(c.account(ann))
	wantSkipped(t, c.moveUsers(oldDomain, newDomain), map[string]string{"ann": api.SkipTaken})
	c.Call("POST", "/users/"+ann.user+"/links", toJSON(object{"from_user": duplicate}), nil)
	c.want(ann.user, c.account(ann))
}

func TestDomainChange_skipsOwnersAndAdministrators(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann, omar := c.employ("Ann Lee", "ann@acme.example"), c.employ("Omar Ali", "omar@acme.example")
	olga := newPerson("Olga Berg", "olga@acme.example")
	c.invite(olga)
	c.want(olga.user, c.account(olga))
	otto := c.employ("Otto Lang", "otto@acme.example")
	for _, owner := range []*person{olga, omar, otto} {
		c.Call("PUT", "/users/"+owner.user+"/roles/owner", "{}", nil)
	}
	ada, adam := c.employ("Ada Roy", "ada@acme.example"), c.employ("Adam Roy", "adam@acme.example")
	for _, administrator := range []*person{ada, adam} {
		c.Call("PUT", "/users/"+administrator.user+"/roles/administrator", "{}", nil)
	}
	c.setActive(omar, false)
	c.remove(otto)
	c.remove(adam)
	c.rebrand(ann)
	request := c.moveRequest(oldDomain, newDomain, false)
	request.Token = c.CreateAPIKeyAuthHeader(`"rights":["domain-moves:write"]`)
	result := regiontest.FetchJSON[api.DomainChangeResult](c.AdminEnv, request)
	want := map[string]string{}
	for _, name := range []string{"olga", "omar", "otto", "ada", "adam"} {
		want[name] = api.SkipProtected
	}
	wantSkipped(t, result, want)
	if result.Count != 1 || c.user(olga.user).Email() != olga.email {
		t.Errorf("the move gave %+v", result)
	}
	request.Token = ""
	request.Session, _ = c.Env.OpenLocalSession(c.ID, olga.email, directory.ResourceID(olga.user))
	request.Site = "same-origin"
	result = regiontest.FetchJSON[api.DomainChangeResult](c.AdminEnv, request)
	want["olga"] = api.SkipSelf
	if wantSkipped(t, result, want); result.Count != 0 {
		t.Errorf("Olga's move gave %+v", result)
	}
}

func TestDomainChange_rejectsDomainsThatWouldLockUsersOut(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann := employAnn(c)
	c.addDomain(newDomain)
	c.Call("POST", "/domains", `{"name":"pending.example"}`, nil)
	c.useSAML(`"domains":["acme.example"]`)
	for _, tc := range []struct {
		from, to string
		status   int
	}{
		{oldDomain, newDomain, http.StatusConflict}, // the connection does not list it
		{oldDomain, "pending.example", http.StatusConflict},
		{"pending.example", oldDomain, http.StatusNotFound},
		{oldDomain, oldDomain, http.StatusBadRequest},
		{oldDomain, "*.example", http.StatusBadRequest},
	} {
		if got := c.AdminEnv.Do(c.moveRequest(tc.from, tc.to, false)); got.Status != tc.status {
			t.Errorf("from %s to %s: %d %s", tc.from, tc.to, got.Status, got.Body)
		}
	}
	c.want(ann.user, c.account(ann))
}

func TestDomainChange_concurrentRequestsMoveEachUserOnce(t *testing.T) {
	t.Parallel()
	const users = 200
	c := newCompany(t, withNameID)
	c.addDomain(newDomain)
	for i := range users {
		address := fmt.Sprint("user", i, "@", oldDomain)
		c.tenant.AddUser(directory.SourceJIT, address, address)
	}
	var results [3]api.DomainChangeResult
	var requests sync.WaitGroup
	for i := range results {
		requests.Go(func() {
			results[i] = regiontest.FetchJSON[api.DomainChangeResult](c.AdminEnv, c.moveRequest(oldDomain, newDomain, false))
		})
	}
	requests.Wait()
	if moved := results[0].Count + results[1].Count + results[2].Count; moved != users {
		t.Errorf("%d users were moved", moved)
	}
}

func TestDomainChange_continuesAfterTheLimitOfOneRequest(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	c.addDomain(newDomain)
	for batch := range 6 {
		var users command.Import
		for i := range 850 {
			name := fmt.Sprint("user-", batch, "-", i)
			users.Steps = append(users.Steps, &command.CreateUser{
				ID: directory.ResourceID(name), Source: directory.SourceJIT,
				UserFields: regiontest.NewUserFields(name+"@"+oldDomain, true, name+"@"+oldDomain),
			})
		}
		c.tenant.Propose(&users)
	}
	for _, want := range [][3]int{{5000, 1000, 100}, {100, 100, 0}} {
		result := regiontest.FetchJSON[api.DomainChangeResult](c.AdminEnv, c.moveRequest(oldDomain, newDomain, false))
		if got := [3]int{result.Count, len(result.Moved), result.Remaining}; got != want {
			t.Errorf("moved, listed and remaining: %v, want %v", got, want)
		}
	}
}

func TestDomainChange_consoleShowsAPreviewFirst(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withNameID)
	ann := c.rebrand(c.employ("Ann Lee", "ann@acme.example"))
	c.remove(c.employ("Cy Park", "cy@acme.example"))
	console := regiontest.OpenSAMLConsole(c.SAMLOrg)
	console.Want("/domains", "Move users to another domain")
	preview := console.FillIn("/change-domain", "move", "from", oldDomain, "to", newDomain)
	regiontest.WantMainText(t, preview, "ann@apex.example", "would be moved", "cy@acme.example Deleted")
	if got := c.user(ann.user).Email(); got == ann.email {
		t.Fatal("the preview has moved Ann")
	}
	done := console.FillIn("/change-domain", "move", "from", oldDomain, "to", newDomain, "sure", "true")
	regiontest.WantMainText(t, done, "2 users were moved.")
	c.want(ann.user, c.account(ann))
}

func TestAddedDomain_endsTheHoldsOfItsProvisionedUsers(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withOkta)
	people := []*person{newPerson("Lee Park", "lee@labs.example"), newPerson("Jo Hart", "jo@uk.acme.example")}
	for _, p := range people {
		c.hire(p)
		c.want(directory.HoldOutsideDomains, c.account(p))
	}
	c.addDomain("labs.example")
	regiontest.WantMainText(t, regiontest.OpenSAMLConsole(c.SAMLOrg).FillIn("/domains", "add-subdomains",
		"parent", oldDomain, "names", "uk.acme.example\nde.acme.example"), "2 subdomains were added", "de.acme.example")
	if holds := c.holds(); len(holds) > 0 {
		t.Errorf("the owners are still asked %+v", holds)
	}
	for _, p := range people {
		c.want(p.user, c.account(p))
	}
}

func TestSubdomain_ownerChoosesItsConnectionInTheConsole(t *testing.T) {
	t.Parallel()
	c := newCompany(t, withOkta)
	c.addDomain("labs.example")
	c.tenant.Propose(&command.PutConnection{
		ID: "labs", Issuer: "https://idp.labs.example", ClientID: "domicile", Enabled: true, Domains: []string{"labs.example"},
	})
	console := regiontest.OpenSAMLConsole(c.SAMLOrg)
	console.Want("/domains", "Connection for their users")
	fields := []string{"parent", "labs.example", "names", "uk.labs.example"}
	regiontest.WantMainText(t, console.FillIn("/domains", "add-subdomains", fields...), "choose the connection")
	regiontest.WantMainText(t, console.FillIn("/domains", "add-subdomains", append(fields, "connection_id", "labs")...), "was added")
	if connection, ok := c.State().ConnectionByListedDomain("uk.labs.example"); !ok || connection.ID != "labs" {
		t.Error("the subsidiary's connection does not list the subdomain")
	}
}
