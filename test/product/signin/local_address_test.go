package signin_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/test/product/regiontest"
)

var undoLinkPattern = regexp.MustCompile(`(?m)^ +http\S+(/account/address/\S+)$`)

// A founder can change the root user's email address to a shared mailbox, which frees their own address for a user
// provisioned by the identity provider. A link to undo the change is sent to the old address.
func TestLocal_rootEmailCanBeChangedAndReverted(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	key := env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, key)
	b := env.NewBrowser()
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)
	wantPage(env, env.GetPage(b, "/account/keys"), http.StatusOK, "New email address")
	wantPage(env, env.Post(b, "/account/keys/address", url.Values{"email": {regiontest.BreakGlassEmail}}), http.StatusBadRequest,
		"needs its own email address")
	wantPage(env, env.Post(b, "/account/keys/address", url.Values{"email": {"nobody"}}), http.StatusBadRequest,
		"address is not supported")
	wantRedirect(env, env.Post(b, "/account/keys/address", url.Values{"email": {"mailto:IT@acme.example"}}), "/account/address")
	wantPage(env, env.GetPage(b, "/account/address"), http.StatusOK, "Change address")
	code := env.ExtractFromEmail("it@acme.example", regiontest.EmailCodePattern)
	wantPage(env, env.Post(b, "/account/address", url.Values{"code": {"1"}}), http.StatusBadRequest, "code is incorrect")
	wantPage(env, env.Post(b, "/account/address", url.Values{"code": {code}}), http.StatusOK,
		"email address is now it@acme.example")
	wantSignedOut(env, b)
	wantRedirect(env, env.Post(b, "/account/address", url.Values{"code": {code}}), "/login/local?return_to=%2Faccount%2Fkeys")
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)
	env.AddUser(directory.SourceSCIM, "founder", regiontest.RootEmail)

	o, _ := env.Ledger.FSM.View().Organization(env.ID)
	if err := env.Nodes[0].Services().Local.SendEmailChangeNotice(t.Context(), env.ID,
		o.Record().RootMoves[0].Seq); err != nil {
		t.Fatal(err)
	}
	link := env.ExtractFromEmail(regiontest.RootEmail, undoLinkPattern)
	stranger := env.NewBrowser()
	wantPage(env, env.GetPage(stranger, link), http.StatusOK, "Didn’t make this change?")
	if storedSession(env, b) == nil {
		t.Error("a GET of the undo link ended the session")
	}
	wantPage(env, env.Post(stranger, link, nil, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden, "not accepted")
	wantPage(env, env.Post(stranger, link, nil), http.StatusOK, "was undone")
	wantSignedOut(env, b)
	for _, invalid := range []string{link, "/account/address/x", "/account/address/" + strings.Repeat("x", 5000)} {
		wantPage(env, env.GetPage(stranger, invalid), http.StatusNotFound, "contact the operator")
		wantPage(env, env.Post(stranger, invalid, nil), http.StatusNotFound, "contact the operator")
	}
}
