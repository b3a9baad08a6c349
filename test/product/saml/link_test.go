package saml_test

import (
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
	"domicile/test/product/regiontest"
)

const (
	samlObjectID = "http://schemas.microsoft.com/identity/claims/objectidentifier"
	samlUPN      = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/upn"
)

func TestSAML_linksFollowRenamesAndReassignments(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	for name, test := range map[string]func(*testing.T){
		"case of the address changes": func(*testing.T) {
			_, user := signInAs(o, "Ann@Acme.example")
			wantSignInAs(o, user, "ann@acme.example")
		},
		"renamed, with the old address as an alias": func(*testing.T) {
			user := o.PutSCIMUser("", true, "bea@acme.example", "bea@acme.example")
			wantSignInAs(o, user, "bea@acme.example")
			o.PutSCIMUser(user, true, "bea.new@acme.example", "bea.new@acme.example", "bea@acme.example")
			wantSignInAs(o, user, "bea.new@acme.example")
		},
		"primary address changes": func(*testing.T) {
			user := o.PutSCIMUser("", true, "e100", "cat@acme.example")
			wantSignInAs(o, user, "cat@acme.example")
			o.PutSCIMUser(user, true, "e100", "cat.new@acme.example", "cat@acme.example")
			wantSignInAs(o, user, "cat.new@acme.example")
		},
		"address goes to a new SCIM user": func(*testing.T) {
			leaver := o.PutSCIMUser("", true, "dan@acme.example")
			wantSignInAs(o, leaver, "dan@acme.example")
			o.PutSCIMUser(leaver, false, "deleted-dan")
			wantSignInAs(o, string(oidc.ReasonInactive), "dan@acme.example")
			wantSignInAs(o, o.PutSCIMUser("", true, "dan@acme.example"), "dan@acme.example")
		},
		"address goes to someone whom SCIM does not know": func(*testing.T) {
			user := o.PutSCIMUser("", true, "eli@acme.example")
			wantSignInAs(o, user, "eli@acme.example")
			o.PutSCIMUser(user, true, "eli.new@acme.example")
			wantSignInAs(o, string(oidc.ReasonHeld), "eli@acme.example")
			wantSignInAs(o, user, "eli.new@acme.example")
		},
		"user name goes to someone else": func(*testing.T) {
			user := o.PutSCIMUser("", true, "fay")
			wantSignInAs(o, user, "fay")
			o.PutSCIMUser(user, true, "fay2")
			wantSignInAs(o, o.PutSCIMUser("", true, "fay"), "fay")
			wantSignInAs(o, user, "fay2")
		},
		"NameID equals another user's name by chance": func(*testing.T) {
			user := o.PutSCIMUser("", true, "lou@acme.example", "lou@acme.example")
			wantSignInAs(o, user, "1001", "email", "lou@acme.example")
			o.PutSCIMUser("", true, "1001")
			wantSignInAs(o, string(oidc.ReasonHeld), "1001", "email", "lou@acme.example")
		},
		"user name changes": func(*testing.T) {
			user := o.PutSCIMUser("", true, "gus")
			wantSignInAs(o, user, "gus")
			o.PutSCIMUser(user, true, "gustav")
			wantSignInAs(o, user, "gustav")
		},
		"SCIM knows only the UPN": func(*testing.T) {
			user := o.PutSCIMUser("", true, "e200@acme.example")
			first := wantSignInAs(o, user, "hal@acme.example", samlUPN, "e200@acme.example")
			wantSignInAs(o, user, "hal@acme.example", samlUPN, "e200@acme.example")
			o.WantSignedIn(first, true)
		},
		"permanent ID decides": func(*testing.T) {
			_, user := signInAs(o, "ida@acme.example", samlObjectID, "1")
			wantSignInAs(o, string(oidc.ReasonHeld), "ida@acme.example", samlObjectID, "2")
			wantSignInAs(o, string(oidc.ReasonHeld), "ida@acme.example")
			wantSignInAs(o, user, "ida.new@acme.example", samlObjectID, "1")
		},
		"permanent ID is added later": func(*testing.T) {
			_, user := signInAs(o, "jon@acme.example")
			wantSignInAs(o, user, "jon@acme.example", samlObjectID, "3")
		},
		"persistent NameID is not a user name": func(t *testing.T) {
			o.Respond(func(r *samltest.Response) {
				r.NameID, r.NameIDFormat = "4711", samltest.FormatPersistent
				r.Attributes = []samltest.Attribute{{Name: "email", Values: []string{"kim@acme.example"}}}
			})
			defer o.Respond(func(*samltest.Response) {})
			id := o.MustSignIn()
			if user, _ := o.State().User(directory.ResourceID(id)); user.UserName != "kim@acme.example" {
				t.Fatalf("the user name is %q", user.UserName)
			}
			o.Respond(func(r *samltest.Response) { r.NameID, r.NameIDFormat = "4711", samltest.FormatPersistent })
			if o.PutSCIMUser("", true, "4711"); o.MustSignIn() != id {
				t.Error("the link moved to another user")
			}
		},
	} {
		run(o, name, test)
	}
}

func TestSAML_addressCountsOnlyInTheConnectionsDomains(t *testing.T) {
	t.Parallel()
	o := (&regiontest.AdminEnv{Env: regiontest.NewEnv(t, false)}).AddSAMLOrg("acme")
	o.Call("PATCH", "", `{"domains":["acme.example","sister.example"]}`, nil)
	o.Connect(`"domains":["acme.example"]`)
	for address, want := range map[string]oidc.Reason{
		"sue@sister.example": oidc.ReasonNewcomerDomain, "sue@other.example": oidc.ReasonHeld, "sue@sub.acme.example": oidc.ReasonHeld,
	} {
		o.PutSCIMUser("", true, address, address)
		wantSignInAs(o, string(want), address)
		wantSignInAs(o, string(want), "opaque", "email", address, samlUPN, address)
	}
	user := o.PutSCIMUser("", true, "ada@acme.example", "ada@acme.example")
	wantSignInAs(o, user, "ada@corp.example", "email", "ada@acme.example")
}

func TestSAML_userNameInAnotherCaseKeepsItsLink(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	first, user := signInAs(o, "JDoe", "email", "jo@acme.example")
	wantSignInAs(o, user, "jdoe", "email", "jo@acme.example")
	o.WantSignedIn(first, true)
	wantSignInAs(o, string(oidc.ReasonHeld), "jdoe2", "email", "jo@acme.example")
	if b, got := signInAs(o, "JDOE", "email", "jay@acme.example"); got == user || o.SessionUserID(b) == "" {
		t.Errorf("an account with another address got %s, want a new user", got)
	}
}

func TestSAML_displayNameInTheNameClaimIsNoLogin(t *testing.T) {
	t.Parallel()
	const nameClaim = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name"
	o := regiontest.NewSAMLOrg(t, `"just_in_time":false`)
	boss := o.PutSCIMUser("", true, "boss@acme.example")
	wantSignInAs(o, string(oidc.ReasonNotProvisioned), "eve@acme.example", nameClaim, "boss@acme.example")
	wantSignInAs(o, boss, "boss@acme.example")
}

func TestSAML_idAttributeMayRepeatItsValue(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, `"saml":{"attributes":{"id":"uid"}}`)
	user := o.PutSCIMUser("", true, "ann@acme.example", "ann@acme.example")
	wantSignInAs(o, user, "ann@acme.example", "uid", "u7", "uid", "u7")
	wantSignInAs(o, string(oidc.ReasonSAMLIDAttribute), "ann@acme.example", "uid", "u7", "uid", "u8")
}
