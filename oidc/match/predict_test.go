package match

import (
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// A SAML account that sends only a NameID has no ID that could equal the user's externalId, so only its names lead to a user.
func TestPredict_endsLikeTheSignInOfAnAccountWithoutID(t *testing.T) {
	l := newLedger(t)
	const id directory.ConnectionID = "saml"
	l.mustApply(&command.DeleteConnection{ID: connection})
	l.mustApply(&command.PutConnection{
		ID: id, Issuer: testIssuer, ClientID: id.SAMLClientID(), ClientSecret: seal.Sealed("key"), Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthSAML, SAML: directory.SAMLSettings{
			SSOURL: testIssuer + "/sso", Certificates: []string{"certificate"},
		}},
	})
	l.addUser(directory.SourceSCIM, "ann", "00u1a2b3c4d5e6f7g8h9", true, "ann@acme.example")
	saml, _ := l.FSM.View().Connection(id)
	account := &Identity{NameID: "ann", UserNames: []string{"ann"}, Emails: []string{"ann@acme.example"}, EmailVerified: true}
	first := Decide(l.FSM.View(), saml, account)
	l.mustApply(&command.OpenSession{
		ID: "session", Hash: seal.HashToken("cookie"), User: "ann", Connection: id, ConnectionVersion: saml.Version,
		Transaction: seal.HashToken("request"), TransactionExpiry: directory.Time(time.Now().Add(time.Hour).UnixMicro()),
		Assertion: seal.HashToken("assertion"), AssertionExpiry: directory.Time(time.Now().Add(time.Hour).UnixMicro()),
		Lifetime: int64(directory.DefaultSessionLifetime), Issuer: testIssuer, Subject: first.Subject, Link: first.Update,
	})
	wantRule := func(want directory.Rule) {
		t.Helper()
		view := l.FSM.View()
		o, _ := view.Organization(acme)
		ann, _ := o.User("ann")
		link, _ := o.LinkOf("ann", id)
		actual, predicted := Decide(view, saml, account), Decide(view, saml, new(Predict(o, saml, ann, link)))
		if actual.Rule != want || predicted.Rule != want {
			t.Errorf("the sign-in ends by the rule %s, and the prediction by %s, want %s", actual.Rule, predicted.Rule, want)
		}
	}
	wantRule(directory.RuleKnownAccount)

	l.mustApply(&command.ReplaceUser{ID: "ann", UserFields: command.UserFields{
		Active: true, UserName: "lee", UserNameKey: "lee", ExternalID: "00u1a2b3c4d5e6f7g8h9", Emails: []string{"lee@acme.example"}, Attributes: "{}",
	}})
	l.addUser(directory.SourceSCIM, "bob", "", true, "ann@acme.example")
	wantRule(directory.RuleHeld)
}
