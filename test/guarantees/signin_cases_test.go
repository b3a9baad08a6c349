package guarantees

import "testing"

// Dan's account takes a new address and gives it up again, and a new hire gets that address. Until Dan signs in again, the product
// cannot tell the new hire from Dan with a new NameID. Random sequences rarely reach this case.
func TestNewcomer_isRefusedWhileAnotherAccountLastHadTheAddress(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		byLogin := samlFormat{format: formatUnspecified, nameID: (*person).loginName}
		sc.samlFormats = [2]samlFormat{byLogin, byLogin}
		dan := sc.people[3]
		own, reused := dan.mailbox, mailbox{sc.handles[7], dan.mailbox.domain}
		sc.newSubstep().withActor(operator).runOperation(do.DeleteConnection.Spec, nil, sc.now.connectionsFor(own.domain)[0].id())
		sc.newSubstep().withActor(operator).runOperation(do.CreateConnection.Spec, object{
			"protocol": "saml", "saml": sc.pickSAMLProvider(), "domains": []string{own.domain}, "just_in_time": true,
		})
		if sc.pickUserOf(dan) == nil {
			sc.next.about = dan
			sc.withActor(operator).runOperation(do.InviteUser.Spec, object{"email": dan.email()})
		}
		user := sc.newSubstep().signIn(dan)
		dan.mailbox = reused
		sc.newSubstep().signIn(dan)
		dan.mailbox = own
		hire := sc.newPerson(reused)
		if got := sc.newSubstep().signIn(hire); got != "" {
			t.Errorf("the new hire got the user %s, although the account may be Dan's", got)
		}
		sc.newSubstep().signIn(dan)
		if got := sc.newSubstep().signIn(hire); got == "" || got == user {
			t.Errorf("after Dan's next sign-in, the new hire got the user %q; Dan has %q", got, user)
		}
	})
}

// Eve has a second user under an earlier address. That user does not help her new account, because nothing in the sign-in points to it.
func TestReplacedGoogleAccount_awaitsARunDespiteASecondUser(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		eve := sc.people[4]
		sc.next.about = eve
		sc.mustRun(do.InviteUser.Spec, object{"email": mailbox{sc.handles[7], eve.mailbox.domain}.String()})
		sc.provisionEverybodyFromGoogle()
		eve.account++
		sc.expectSignInOnlyAfterRun(eve)
	})
}

// A new hire gets Eve's user at another provider, which cannot tell them apart. Google's IDs can, although Eve's account still exists.
func TestNewGoogleAccount_awaitsARunDespiteAMergedUser(t *testing.T) {
	t.Parallel()
	runScript(t, googleSeed, func(sc *stepContext) {
		eve := sc.people[4]
		sc.provisionEverybodyFromGoogle()
		hire := sc.newPerson(eve.mailbox)
		eve.mailbox.handle = sc.handles[7]
		byAddress := samlFormat{format: formatUnspecified, nameID: (*person).email}
		sc.samlFormats = [2]samlFormat{byAddress, byAddress}
		sc.setProvider(sc.now.connectionsFor(eve.mailbox.domain)[0], object{"protocol": "saml", "saml": sc.pickSAMLProvider()})
		if got, want := sc.newSubstep().signIn(hire), sc.pickUserOf(eve).id(); got != want {
			t.Errorf("the new hire got the user %q, want Eve's user %q", got, want)
		}
		sc.expectSignInOnlyAfterRun(hire)
	})
}

// googleSeed is a seed whose organizations use Google Workspace.
const googleSeed = 3

func (sc *stepContext) provisionEverybodyFromGoogle() {
	sc.startGoogleSync()
	sc.mustRun(do.UpdateGoogleSync.Spec, object{"everybody": true})
	sc.runGoogleSync(sc.pickHarmlessFault(), nil)
}

// expectSignInOnlyAfterRun signs a person in through a new client at Google, before and after a run.
func (sc *stepContext) expectSignInOnlyAfterRun(p *person) {
	sc.setProvider(sc.now.connectionsFor(p.mailbox.domain)[0], sc.newGoogleConnectionBody(p.mailbox.domain, true))
	if got := sc.newSubstep().signIn(p); got != "" || sc.exceptions[awaitsGoogleRun] != 1 {
		sc.t.Errorf("before the run, %v got the user %q, with the exceptions %v", p, got, sc.exceptions)
	}
	sc.connectGoogle()
	sc.runGoogleSync(sc.pickHarmlessFault(), nil)
	if got, want := sc.newSubstep().signIn(p), sc.now.findProvisionedUser(p.accountID()).id(); got == "" || got != want {
		sc.t.Errorf("after the run, %v got the user %q, want the provisioned user %q", p, got, want)
	}
}

// An owner moves Dan to another connection before the identity provider does. His old account looks like that of a next holder.
func TestMovedUser_isRefusedAtTheOldConnectionWithoutADisplayName(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		dan, byLogin := sc.people[3], samlFormat{format: formatUnspecified, nameID: (*person).loginName}
		sc.samlFormats = [2]samlFormat{byLogin, byLogin}
		sc.setProvider(sc.now.connectionsFor(dan.mailbox.domain)[0], object{"protocol": "saml", "saml": sc.pickSAMLProvider()})
		user := sc.newSubstep().signIn(dan)
		sc.mustRun(do.UpdateUser.Spec, object{"email": mailbox{sc.handles[7], sc.domains()[1]}.String()}, user)
		if got := sc.newSubstep().signIn(dan); got != "" || sc.exceptions[anotherConnection] != 1 {
			t.Errorf("Dan got the user %q, with the exceptions %v", got, sc.exceptions)
		}
	})
}

// A new hire signs in under another address than the invited one, and gets a second user. A new user name does not end that user's link.
func TestRenamedJustInTimeUser_isRefusedWithAnotherUsersAddress(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		byLogin := samlFormat{format: formatUnspecified, nameID: (*person).loginName}
		sc.samlFormats = [2]samlFormat{byLogin, byLogin}
		domain := sc.people[3].mailbox.domain
		invited := mailbox{sc.handles[7], domain}
		hire := sc.newPerson(invited)
		sc.next.about = hire
		sc.mustRun(do.InviteUser.Spec, object{"email": hire.email()})
		hire.mailbox.handle = sc.handles[6]
		body := sc.newConnectionBody(domain, true)
		c := sc.clients[body.getString("client_id")]
		c.userName, c.unverified = (*person).loginName, false
		sc.setProvider(sc.now.connectionsFor(domain)[0], body)
		second := sc.newSubstep().signIn(hire)
		sc.setProvider(sc.now.connectionsFor(domain)[0], object{"protocol": "saml", "saml": sc.pickSAMLProvider()})
		if got := sc.newSubstep().signIn(hire); got == "" || got != second {
			t.Fatalf("the new hire got the user %q, want %q", got, second)
		}
		sc.mustRun(do.RenameUsers.Spec, object{"dry_run": false})
		hire.mailbox = invited
		if got := sc.newSubstep().signIn(hire); got != "" || sc.exceptions[ambiguous] != 1 {
			t.Errorf("the new hire got the user %q, with the exceptions %v", got, sc.exceptions)
		}
	})
}
