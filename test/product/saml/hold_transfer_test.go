package saml_test

import (
	"testing"

	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/test/product/regiontest"
)

func TestHeldSignIn_isHeldAgainAfterAMoveOrADeletionUnlessItWasAnswered(t *testing.T) {
	t.Parallel()
	transfers := map[string]func(*testing.T, *regiontest.SAMLOrg){
		"moved": func(t *testing.T, o *regiontest.SAMLOrg) {
			to := newCluster(t, "eu")
			consentToMove(o, to)
			move(o, to)
		},
		"deleted and restored": func(_ *testing.T, o *regiontest.SAMLOrg) {
			o.Call("DELETE", "", "", nil)
			restore(o, api.Recovery{})
		},
	}
	for name, transfer := range transfers {
		for answer, want := range map[string]string{"none": "held", "different_person": "not_provisioned", "refuse": "account_refused"} {
			t.Run(name+" with the answer "+answer, func(t *testing.T) {
				o := regiontest.NewSAMLOrg(t, "")
				o.EnableBackups()
				o.PutSCIMUser("", true, "cy@agency.example", "cy@agency.example")
				signIn := func() string {
					b := o.NewBrowser()
					o.AnswerSAML(b, o.StartSAML(b), func(r *samltest.Response) { r.NameID = "cy@agency.example" })
					return o.LastSignIn().Exact
				}
				signIn()
				var list api.Holds
				if o.Call("GET", "/held-sign-ins", "", &list); len(list.Holds) != 1 {
					t.Fatalf("the held sign-ins are %+v", list.Holds)
				}
				if hold := list.Holds[0]; answer != "none" {
					o.Call("POST", "/held-sign-ins/"+hold.ID+"/resolve", toJSON(api.HoldAnswer{Answer: answer, Version: hold.Version}), nil)
				}
				transfer(t, o)
				if got := signIn(); got != want {
					t.Errorf("the next sign-in is %s, want %s", got, want)
				}
			})
		}
	}
}
