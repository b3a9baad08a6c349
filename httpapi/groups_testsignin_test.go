package httpapi_test

import (
	"testing"

	"domicile/internal/saml/samltest"
)

func TestTestSignIn_saysWhatHappensToTheGroups(t *testing.T) {
	t.Parallel()
	c := openSAMLConsole(newSAMLOrg(t, withGroups))
	wantTexts(t, c.testSignIn("/sign-in").body, "so you would have no groups", "not sent")
	c.signInWithGroups("Sales,Admins")
	wantTexts(t, c.testSignIn("/sign-in").body, "looks like a list of groups", "<bdi>“Sales,Admins”</bdi>")
	c.connect(`"groups":{"claim":"groups","separator":",","keep_if_absent":true}`)
	wantTexts(t, c.testSignIn("/sign-in").body, "!looks like a list of groups", "<bdi>Admins, Sales</bdi>")
	c.respond(func(*samltest.Response) {})
	wantTexts(t, c.testSignIn("/sign-in").body, "keeps their groups until those expire")
}
