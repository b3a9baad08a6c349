package httpapi_test

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
)

const (
	samlObjectID = "http://schemas.microsoft.com/identity/claims/objectidentifier"
	samlUPN      = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/upn"
)

func TestSAML_linksFollowRenamesAndReassignments(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	for name, test := range map[string]func(*testing.T){
		"case of the address changes": func(*testing.T) {
			_, user := o.signInAs("Ann@Acme.example")
			o.wantSignInAs(user, "ann@acme.example")
		},
		"renamed, with the old address as an alias": func(*testing.T) {
			user := o.putSCIMUser("", true, "bea@acme.example", "bea@acme.example")
			o.wantSignInAs(user, "bea@acme.example")
			o.putSCIMUser(user, true, "bea.new@acme.example", "bea.new@acme.example", "bea@acme.example")
			o.wantSignInAs(user, "bea.new@acme.example")
		},
		"primary address changes": func(*testing.T) {
			user := o.putSCIMUser("", true, "e100", "cat@acme.example")
			o.wantSignInAs(user, "cat@acme.example")
			o.putSCIMUser(user, true, "e100", "cat.new@acme.example", "cat@acme.example")
			o.wantSignInAs(user, "cat.new@acme.example")
		},
		"address goes to a new SCIM user": func(*testing.T) {
			leaver := o.putSCIMUser("", true, "dan@acme.example")
			o.wantSignInAs(leaver, "dan@acme.example")
			o.putSCIMUser(leaver, false, "deleted-dan")
			o.wantSignInAs(string(oidc.ReasonInactive), "dan@acme.example")
			o.wantSignInAs(o.putSCIMUser("", true, "dan@acme.example"), "dan@acme.example")
		},
		"address goes to someone whom SCIM does not know": func(t *testing.T) {
			user := o.putSCIMUser("", true, "eli@acme.example")
			o.wantSignInAs(user, "eli@acme.example")
			o.putSCIMUser(user, true, "eli.new@acme.example")
			if b, got := o.signInAs("eli@acme.example"); got == user || o.sessionUserID(b) == "" {
				t.Errorf("the new holder got %s, want a new user", got)
			}
			o.wantSignInAs(user, "eli.new@acme.example")
		},
		"user name goes to someone else": func(*testing.T) {
			user := o.putSCIMUser("", true, "fay")
			o.wantSignInAs(user, "fay")
			o.putSCIMUser(user, true, "fay2")
			o.wantSignInAs(o.putSCIMUser("", true, "fay"), "fay")
			o.wantSignInAs(user, "fay2")
		},
		"NameID equals another user's name by chance": func(*testing.T) {
			user := o.putSCIMUser("", true, "lou@acme.example", "lou@acme.example")
			o.wantSignInAs(user, "1001", "email", "lou@acme.example")
			o.putSCIMUser("", true, "1001")
			o.wantSignInAs(user, "1001", "email", "lou@acme.example")
		},
		"user name changes": func(*testing.T) {
			user := o.putSCIMUser("", true, "gus")
			o.wantSignInAs(user, "gus")
			o.putSCIMUser(user, true, "gustav")
			o.wantSignInAs(user, "gustav")
		},
		"SCIM knows only the UPN": func(*testing.T) {
			user := o.putSCIMUser("", true, "e200@acme.example")
			first := o.wantSignInAs(user, "hal@acme.example", samlUPN, "e200@acme.example")
			o.wantSignInAs(user, "hal@acme.example", samlUPN, "e200@acme.example")
			o.wantSignedIn(first, true)
		},
		"permanent ID decides": func(*testing.T) {
			_, user := o.signInAs("ida@acme.example", samlObjectID, "1")
			o.wantSignInAs(string(oidc.ReasonLinkConflict), "ida@acme.example", samlObjectID, "2")
			o.wantSignInAs(string(oidc.ReasonIdentifierChanged), "ida@acme.example")
			o.wantSignInAs(user, "ida.new@acme.example", samlObjectID, "1")
		},
		"permanent ID is added later": func(*testing.T) {
			_, user := o.signInAs("jon@acme.example")
			o.wantSignInAs(user, "jon@acme.example", samlObjectID, "3")
		},
		"persistent NameID is not a user name": func(t *testing.T) {
			o.respond(func(r *samltest.Response) {
				r.NameID, r.NameIDFormat = "4711", samltest.FormatPersistent
				r.Attributes = []samltest.Attribute{{Name: "email", Values: []string{"kim@acme.example"}}}
			})
			defer o.respond(func(*samltest.Response) {})
			id := o.mustSignIn()
			if user, _ := o.state().User(directory.ResourceID(id)); user.UserName != "kim@acme.example" {
				t.Fatalf("the user name is %q", user.UserName)
			}
			o.respond(func(r *samltest.Response) { r.NameID, r.NameIDFormat = "4711", samltest.FormatPersistent })
			if o.putSCIMUser("", true, "4711"); o.mustSignIn() != id {
				t.Error("the link moved to another user")
			}
		},
	} {
		o.run(name, test)
	}
}

func TestSAML_addressCountsOnlyInTheConnectionsDomains(t *testing.T) {
	t.Parallel()
	o := (&adminEnv{newTestEnv(t, false)}).addSAMLOrg("acme")
	o.call("PATCH", "", `{"domains":["acme.example","sister.example"]}`, nil)
	o.connect(`"domains":["acme.example"]`)
	for _, address := range []string{"sue@sister.example", "sue@other.example", "sue@sub.acme.example"} {
		o.putSCIMUser("", true, address, address)
		o.wantSignInAs(string(oidc.ReasonNewcomerDomain), address)
		o.wantSignInAs(string(oidc.ReasonNewcomerDomain), "opaque", "email", address, samlUPN, address)
	}
	user := o.putSCIMUser("", true, "ada@acme.example", "ada@acme.example")
	o.wantSignInAs(user, "ada@corp.example", "email", "ada@acme.example")
}

func TestSAML_userNameInAnotherCaseKeepsItsLink(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	first, user := o.signInAs("JDoe", "email", "jo@acme.example")
	o.wantSignInAs(user, "jdoe", "email", "jo@acme.example")
	o.wantSignedIn(first, true)
	o.wantSignInAs(string(oidc.ReasonLinkConflict), "jdoe2", "email", "jo@acme.example")
	if b, got := o.signInAs("JDOE", "email", "jay@acme.example"); got == user || o.sessionUserID(b) == "" {
		t.Errorf("an account with another address got %s, want a new user", got)
	}
}
