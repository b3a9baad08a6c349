package identity_test

import (
	"testing"

	"domicile/internal/saml/samltest"
	"domicile/test/product/regiontest"
)

func TestTestSignIn_saysWhatHappensToTheGroups(t *testing.T) {
	t.Parallel()
	c := regiontest.OpenSAMLConsole(regiontest.NewSAMLOrg(t, withGroups))
	regiontest.WantTexts(t, c.TestSignIn("/sign-in").Body, "so you would have no groups", "not sent")
	signInWithGroups(c.SAMLOrg, "Sales,Admins")
	regiontest.WantTexts(t, c.TestSignIn("/sign-in").Body, "looks like a list of groups", "<bdi>“Sales,Admins”</bdi>")
	c.Connect(`"groups":{"claim":"groups","separator":",","keep_if_absent":true}`)
	regiontest.WantTexts(t, c.TestSignIn("/sign-in").Body, "!looks like a list of groups", "<bdi>Admins, Sales</bdi>")
	c.Respond(func(*samltest.Response) {})
	regiontest.WantTexts(t, c.TestSignIn("/sign-in").Body, "keeps their groups until those expire")
}
