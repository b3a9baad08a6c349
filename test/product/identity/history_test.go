package identity_test

import (
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

func TestIdentity_eachNewAddressOfANameIDNeedsAnAnswer(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	ann := w.wantNewUser(idpAccount{nameID: "ann@acme.example", email: "ann@acme.example"})
	for _, address := range []string{"ann.lee@acme.example", "ann.roe@acme.example", "ann@acme.example"} {
		w.wantAfterAnswer(directory.HoldChangedNames, ann, idpAccount{nameID: "ann@acme.example", email: address})
	}
}

func TestIdentity_nameIDWithAnotherAddressIsHeldWhateverTheDisplayName(t *testing.T) {
	t.Parallel()
	forBothReleases(t, func(t *testing.T, byOldRelease bool) {
		w := newWorkforce(t, true)
		ann, _ := w.addRenamedUser("aroe", byOldRelease)
		if !byOldRelease {
			w.want(ann, idpAccount{nameID: "aroe", email: "ann.lee@acme.example"}) // the NameID is no longer persistent
		}
		w.want(directory.HoldChangedNames, idpAccount{nameID: "aroe", email: "alice@acme.example", name: "Alice Roe"})
		w.wantAfterAnswer(directory.HoldChangedNames, ann, idpAccount{nameID: "aroe", email: "ann.ng@acme.example", name: "Ng, Ann"})
	})
}

func TestIdentity_newNameIDAtARecreatedSAMLConnectionIsHeld(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	ann := w.wantNewUser(idpAccount{id: "p1", email: "ann@acme.example", name: "Ann"})
	old, _ := w.State().Connection(w.tenant.Connection)
	w.Ledger.Clock.Advance(time.Second)
	w.tenant.Propose(&command.DeleteConnection{ID: old.ID})
	again := command.NewPutConnection(old)
	again.ExpectVersion = 0
	w.tenant.Propose(again)
	w.wantAfterAnswer(directory.HoldNewAccount, ann, idpAccount{id: "p2", email: "ann@acme.example", name: "Ann"})
}

func TestIdentity_invitedUsersNewAddressIsRemembered(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	users := map[string]string{}
	for _, name := range []string{"ann", "lea"} {
		address := name + "@acme.example"
		users[name] = string(w.tenant.AddUser(directory.SourceInvited, address, address))
		w.want(users[name], idpAccount{id: name, email: address})
		w.want(users[name], idpAccount{id: name, email: name + ".new@acme.example"})
	}
	w.deactivate(users["lea"])
	w.want(directory.HoldLeaver, idpAccount{id: "recreated", email: "lea.new@acme.example"})
	w.useSAML("")
	w.want(oidc.ReasonInactive, idpAccount{id: "p0", email: "lea.new@acme.example"})
	w.want(directory.HoldNewAccount, idpAccount{id: "p1", email: "ann@acme.example"})
	w.want(directory.HoldConflictingNames, idpAccount{id: "p2", email: "ann.new@acme.example"})
	w.Call("PATCH", "/users/"+users["ann"], `{"email":"ann.new@acme.example"}`, nil)
	w.want(users["ann"], idpAccount{id: "p2", email: "ann.new@acme.example"})
}

func TestIdentity_linksFromV019AreHeldIfNoNameConfirmsThem(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	ann, account := w.addRenamedUser("p1", true)
	account.response = withQualifier("https://other.example")
	w.wantAfterAnswer(directory.HoldChangedNames, ann, account)

	bob := w.PutSCIMUser("", true, "e1", "e1@acme.example", "bob@acme.example")
	w.linkAsOldRelease(bob, "address:bob@acme.example")
	w.wantAfterAnswer(directory.HoldChangedNames, bob, idpAccount{nameID: "bob@acme.example", email: "robert@acme.example"})

	// The account may be the user's or the next holder's, so it gets neither the user nor a new one.
	cat := string(w.tenant.AddUser(directory.SourceJIT, "cat@acme.example", "cat@acme.example"))
	w.linkAsOldRelease(cat, "address:cat@acme.example")
	w.Call("PATCH", "/users/"+cat, `{"email":"cat.new@acme.example"}`, nil)
	w.want(directory.HoldChangedNames, idpAccount{nameID: "cat@acme.example"})
	w.want(cat, idpAccount{nameID: "cat.new@acme.example"})
}

func TestIdentity_userWithoutAddressBelongsToTheConnectionOfTheirLink(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	w.Call("PATCH", "", `{"domains":["acme.example","parent.example"]}`, nil)
	john := w.PutSCIMUser("", true, "jsmith")
	w.tenant.Propose(&command.PutConnection{
		ID: "parent", Issuer: w.tenant.Provider.Issuer(), ClientID: "parent", Enabled: true, Domains: []string{"parent.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	w.tenant.Propose(&command.PutLink{Connection: "parent", Subject: "john", User: directory.ResourceID(john)})
	w.wantNewUser(idpAccount{nameID: "jsmith", email: "jane@acme.example"})
}

func TestIdentity_internalAddressDoesNotContradictAUserName(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	john := w.PutSCIMUser("", true, "jsmith", "john@acme.example")
	w.want(directory.HoldConflictingNames, idpAccount{nameID: "jsmith", email: "jane@corp.local"})
	w.want(john, idpAccount{nameID: "jsmith", email: "jsmith@corp.local"})
}

func TestIdentity_aliasWithAnInvitationIsHeld(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.tenant.Propose(&command.CreateUser{
		ID: directory.ResourceID(seal.NewID()), Source: directory.SourceInvited,
		UserFields: regiontest.NewUserFields("ann.lee@acme.example", true, "ann.lee@acme.example"),
	})
	ann := w.PutSCIMUser("", true, "alee@acme.example", "alee@acme.example", "ann.lee@acme.example")
	w.wantAfterAnswer(directory.HoldConflictingNames, ann, idpAccount{id: "a", nameID: "alee@acme.example", email: "ann.lee@acme.example"})
}

func TestIdentity_leaversFormerAddressIsFreeForAnotherAccount(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := w.PutSCIMUser("", true, "ann@acme.example", "ann@acme.example")
	w.linkAsOldRelease(ann, "s1")
	w.PutSCIMUser(ann, false, "ann.lee@acme.example", "ann.lee@acme.example")
	w.wantNewUser(idpAccount{id: "s2", email: "ann@acme.example"})
}

func TestIdentity_sameIDFromAnotherIssuerIdentifiesNobody(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.wantNewUser(idpAccount{id: "00u-0123456789abcdef", email: "ann@acme.example"})
	w.useSAML("")
	w.want(directory.HoldConflictingNames, idpAccount{id: "00u-0123456789abcdef", email: "bob@acme.example"})
}

func TestIdentity_accountOfARemovedDuplicateCanGetTheProvisionedUser(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	for name, remove := range map[string]func(string){
		"unlinked": func(id string) { w.Call("DELETE", "/users/"+id+"/links", "", nil) }, "deleted": w.deleteUser,
	} {
		account := idpAccount{id: "00u-0123456789-" + name, email: name + "@acme.example"}
		duplicate := w.wantNewUser(account)
		w.Ledger.Clock.Advance(time.Second)
		account.email = name + ".new@acme.example"
		provisioned := w.PutSCIMUser("", true, account.email, account.email)
		w.Ledger.Clock.Advance(time.Second)
		if remove(duplicate); name == "deleted" { // The deleted user may have been a leaver.
			w.wantAfterAnswer(directory.HoldLeaver, provisioned, account)
		}
		w.want(provisioned, account)
	}
}

func TestIdentity_unlinkedLeaverStaysOut(t *testing.T) {
	t.Parallel()
	w, renamed := newWorkforce(t, true), idpAccount{id: "p1", email: "ann.lee@acme.example"}
	ann := string(w.tenant.AddUser(directory.SourceInvited, "ann@acme.example", "ann@acme.example"))
	w.want(ann, idpAccount{id: "p1", email: "ann@acme.example"})
	w.Call("DELETE", "/users/"+ann+"/links", "", nil)
	w.deleteUser(ann)
	w.want(oidc.ReasonInactive, renamed)
}

func TestIdentity_returningToAClientHoldsOnlyUsersWhomItHasNotSeen(t *testing.T) {
	t.Parallel()
	w, first := newWorkforce(t, false), idpAccount{id: "ann-1", email: "ann@acme.example"}
	ann := w.wantNewUser(first)
	w.useClient("second")
	bob := w.wantNewUser(idpAccount{id: "bob-2", email: "bob@acme.example"})
	w.useClient("first")
	w.want(ann, first)
	w.wantAfterAnswer(directory.HoldNewAccount, bob, idpAccount{id: "bob-1", email: "bob@acme.example"})
}

func TestJustInTime_ownersEditFromV019Stays(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann, account := w.addRenamedUser("s1", true)
	w.Call("PATCH", "/users/"+ann, `{"email":"lee@acme.example"}`, nil)
	if w.want(ann, account); w.user(ann).Email() != "lee@acme.example" {
		t.Errorf("the address is %s", w.user(ann).Email())
	}
	w.useSAML("")
	w.want(directory.HoldConflictingNames, account)
}

func TestIdentity_erasureRemovesTheAccountsAddressFromTheLog(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	dan := w.tenant.AddUser(directory.SourceInvited, "dan@acme.example", "dan@acme.example")
	w.want(string(dan), idpAccount{id: "d", email: "dan@acme.example"})
	w.want(string(dan), idpAccount{id: "d", email: "gil@other.example"})
	w.want(oidc.ReasonNewcomerDomain, idpAccount{id: "recreated", email: "gil@other.example"})
	w.FlushRefusals()
	w.tenant.Propose(&command.DeleteUser{ID: dan, Erase: true})
	if log := w.Do(regiontest.AdminRequest{Method: "GET", Path: w.Path + "/sign-ins"}); strings.Contains(log.Body, "gil@") {
		t.Errorf("the log has %s", log.Body)
	}
}

func TestIdentity_deletedUsersExternalIDTakesNoEarlierInvitation(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	cat := w.PutSCIMUser("", true, "cat@acme.example", "cat@acme.example")
	w.edit(cat, func(f *command.UserFields) { f.ExternalID = "c" })
	w.tenant.AddUser(directory.SourceInvited, "dan@acme.example", "dan@acme.example")
	w.Ledger.Clock.Advance(time.Second)
	w.deleteUser(cat)
	w.want(directory.HoldLeaver, idpAccount{id: "c", email: "dan@acme.example"})
}

func TestIdentity_leaverOfAnotherConnectionStaysOutByALongName(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.addParentConnection()
	leaver := w.PutSCIMUser("", false, "chris@parent.example", "chris@parent.example")
	w.edit(leaver, func(f *command.UserFields) { f.ExternalID = "christopher.johnson" })
	w.want(oidc.ReasonInactive, idpAccount{id: "christopher.johnson", email: "chris@acme.example"})
}

func TestIdentity_linkAtADisabledConnectionIdentifiesAtItsSuccessor(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	ann := string(w.tenant.AddUser(directory.SourceInvited, "ann@acme.example", "ann@acme.example"))
	bob := string(w.tenant.AddUser(directory.SourceInvited, "bob@acme.example", "bob@acme.example"))
	w.linkAtOldConnection(ann, "a")
	account := idpAccount{id: "a", email: "bob@acme.example"}
	w.want(ann, account)

	for _, link := range w.linksOf(ann) {
		if link.Connection == w.Connection.ID {
			w.Call("DELETE", "/users/"+ann+"/links/"+link.ID, "", nil)
		}
	}
	w.want(bob, account)
}

func TestIdentity_sharedExternalIDRulesOutOtherUsers(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, false)
	w.PutSCIMUser("", true, "ann", "ann@acme.example")
	var twin string
	for _, name := range []string{"bob", "robert"} {
		twin = w.PutSCIMUser("", true, name, name+"@acme.example")
		w.edit(twin, func(f *command.UserFields) { f.ExternalID = "b" })
	}
	w.want(directory.HoldConflictingNames, idpAccount{id: "b", email: "ann@acme.example"})
	w.want(twin, idpAccount{id: "b", email: "robert@acme.example"})
}

func TestIdentity_displayNameDoesNotConfirmANewAddressOfAnOldLink(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	person, ann := directory.Person{UserName: "ann@acme.example", DisplayName: "AnnLee", Email: "ann@acme.example"}, seal.NewID()
	w.tenant.Propose(&command.CreateUser{ID: directory.ResourceID(ann), Source: directory.SourceJIT, UserFields: command.UserFields{
		Active: true, UserName: person.UserName, UserNameKey: person.UserName, DisplayName: person.DisplayName,
		Emails: []string{person.Email}, Attributes: person.Document(),
	}})
	w.linkAsOldRelease(ann, "name:alee")
	w.wantAfterAnswer(directory.HoldChangedNames, ann, idpAccount{nameID: "alee", email: "ann.lee@acme.example", name: "Ann\u00a0Lee"})
}

func TestIdentity_formerAddressDoesNotMoveALinkToAnotherNameID(t *testing.T) {
	t.Parallel()
	w := newWorkforce(t, true)
	bob := w.PutSCIMUser("", true, "1002", "bob@acme.example")
	w.want(bob, idpAccount{nameID: "1001", email: "bob@acme.example"})
	w.PutSCIMUser(bob, true, "1002", "robert@acme.example")
	w.want(directory.HoldConflictingNames, idpAccount{nameID: "1002", email: "bob@acme.example"})
	w.want(bob, idpAccount{nameID: "1001", email: "robert@acme.example"})
}

func TestIdentity_linkByAFormerNameIsHeldWhenTheUserMovesToAnotherConnection(t *testing.T) {
	t.Parallel()
	w, account := newWorkforce(t, true), idpAccount{nameID: "bob"}
	w.addParentConnection()
	bob := w.PutSCIMUser("", true, "bob", "bob@acme.example")
	withAddress := idpAccount{nameID: "bob", email: "bob@acme.example"}
	w.want(bob, withAddress)
	w.PutSCIMUser(bob, true, "rlee", "rlee@parent.example")
	w.want(directory.HoldChangedNames, withAddress)
	w.want(directory.HoldChangedNames, account)
}

func TestIdentity_aliasOfAUserWhoMovedToAnotherConnectionIsHeldWhateverTheDisplayName(t *testing.T) {
	t.Parallel()
	for name, account := range map[string]idpAccount{
		"address":         {nameID: "bob@acme.example", email: "bob@acme.example"},
		"only an address": {nameID: "bob@acme.example"},
		"user name":       {nameID: "bob", email: "bob@acme.example"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkforce(t, true)
			w.addParentConnection()
			bob := w.provision(account.nameID, "", "bob@acme.example")
			account.name = "bob"
			w.want(bob, account)
			w.moveBobToParent(bob)
			for _, account.name = range []string{"", "Bob Roe", "bob"} {
				w.want(directory.HoldChangedNames, account)
			}
			account.name = "Bob Lee"
			w.wantAfterAnswer(directory.HoldChangedNames, bob, account)
			w.want(bob, idpAccount{nameID: account.nameID, email: "rlee@parent.example"})
		})
	}
}

func TestIdentity_aliasOfAUserWhoMayNotHaveMovedIsHeldWhateverTheDisplayName(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		nameID                         string
		byOldRelease, isParentDisabled bool
	}{
		"link from v0.19":             {nameID: "bob@acme.example", byOldRelease: true},
		"NameID that SCIM never sent": {nameID: "bob"},
		"disabled connection":         {nameID: "bob@acme.example", isParentDisabled: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, account := newWorkforce(t, true), idpAccount{nameID: c.nameID, email: "bob@acme.example"}
			w.useSAML(`"domains":["acme.example"]`)
			if w.addParentConnection(); c.isParentDisabled {
				parent, _ := w.State().Connection("parent")
				w.tenant.Propose(&command.PutConnection{
					ID: parent.ID, Issuer: parent.Issuer, ClientID: parent.ClientID, Domains: parent.Domains, ConnectionSettings: parent.ConnectionSettings,
				})
			}
			bob := w.provision("e1", "", "bob@acme.example")
			if c.byOldRelease {
				w.linkAsOldRelease(bob, directory.SubjectAddress+c.nameID)
			}
			w.want(bob, account)
			w.moveBobToParent(bob)
			for _, account.name = range []string{"", "Bob Lee", "Bob M. Lee", "Bob Roe"} {
				w.want(directory.HoldChangedNames, account)
			}
		})
	}
}

func TestIdentity_formerAddressOfAUserWhomAnOwnerMovedToAnotherConnectionIsHeld(t *testing.T) {
	t.Parallel()
	w, account := newWorkforce(t, true), idpAccount{nameID: "bob", email: "bob@acme.example"}
	w.addParentConnection()
	w.Call("PATCH", "/users/"+w.wantNewUser(account), `{"email":"rlee@parent.example"}`, nil)
	w.want(directory.HoldChangedNames, account)
}

// moveBobToParent gives a user an address at parent.example, and keeps bob@ as an alias.
func (w *workforce) moveBobToParent(id string) {
	w.edit(id, func(f *command.UserFields) {
		f.UserName, f.UserNameKey, f.DisplayName = "rlee", "rlee", "Bob Lee"
		f.Emails = []string{"rlee@parent.example", "bob@acme.example"}
	})
}

func TestIdentity_leaverAtAnotherConnectionIsHeldAsTheJustInTimeUser(t *testing.T) {
	t.Parallel()
	w, account := newWorkforce(t, false), idpAccount{id: "0000000000000-bob", email: "bob@acme.example"}
	w.addParentConnection()
	w.wantNewUser(account)
	w.deactivate(w.provision("bob@parent.example", account.id, "bob@parent.example"))
	w.want(directory.HoldLeaver, account)
}

// addParentConnection adds the domain parent.example, with a connection of its own.
func (w *workforce) addParentConnection() {
	w.Call("PATCH", "", `{"domains":["acme.example","parent.example"]}`, nil)
	w.tenant.Propose(&command.PutConnection{
		ID: "parent", Issuer: w.tenant.Provider.Issuer(), ClientID: "parent", Enabled: true, Domains: []string{"parent.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
}
