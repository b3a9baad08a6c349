package httpapi_test

import (
	"testing"

	"domicile/internal/saml/samltest"
)

func TestTestSignIn_saysWhatHappensToTheGroups(t *testing.T) {
	t.Parallel()
	c := OpenSAMLConsole(NewSAMLOrg(t, withGroups))
	WantTexts(t, c.TestSignIn("/sign-in").Body, "so you would have no groups", "not sent")
	signInWithGroups(c.SAMLOrg, "Sales,Admins")
	WantTexts(t, c.TestSignIn("/sign-in").Body, "looks like a list of groups", "<bdi>“Sales,Admins”</bdi>")
	c.Connect(`"groups":{"claim":"groups","separator":",","keep_if_absent":true}`)
	WantTexts(t, c.TestSignIn("/sign-in").Body, "!looks like a list of groups", "<bdi>Admins, Sales</bdi>")
	c.Respond(func(*samltest.Response) {})
	WantTexts(t, c.TestSignIn("/sign-in").Body, "keeps their groups until those expire")
}
