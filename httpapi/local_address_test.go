package httpapi_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

var undoLinkPattern = regexp.MustCompile(`(?m)^ +http\S+(/account/address/\S+)$`)

// A founder can change the root user's email address to a shared mailbox, which frees their own address for a user
// provisioned by the identity provider. A link to undo the change is sent to the old address.
func TestLocal_rootEmailCanBeChangedAndReverted(t *testing.T) {
	env := newLocalEnv(t)
	key := env.newAuthenticator()
	env.enroll(rootEmail, key)
	b := env.newBrowser()
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")
	env.wantPage(env.getPage(b, "/account/keys"), http.StatusOK, "New email address")
	env.wantPage(env.post(b, "/account/keys/address", url.Values{"email": {breakGlassEmail}}), http.StatusBadRequest,
		"needs its own email address")
	env.wantPage(env.post(b, "/account/keys/address", url.Values{"email": {"nobody"}}), http.StatusBadRequest,
		"address is not supported")
	env.wantRedirect(env.post(b, "/account/keys/address", url.Values{"email": {"mailto:IT@acme.example"}}), "/account/address")
	env.wantPage(env.getPage(b, "/account/address"), http.StatusOK, "Change address")
	code := env.extractFromEmail("it@acme.example", emailCodePattern)
	env.wantPage(env.post(b, "/account/address", url.Values{"code": {"1"}}), http.StatusBadRequest, "code is incorrect")
	env.wantPage(env.post(b, "/account/address", url.Values{"code": {code}}), http.StatusOK,
		"email address is now it@acme.example")
	env.wantSignedOut(b)
	env.wantRedirect(env.post(b, "/account/address", url.Values{"code": {code}}), "/login/local?return_to=%2Faccount%2Fkeys")
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")
	env.addUser(directory.SourceSCIM, "founder", rootEmail)

	o, _ := env.ledger.FSM.View().Organization(env.id)
	if err := env.nodes[0].services().Local.SendEmailChangeNotice(t.Context(), env.id,
		o.Record().RootMoves[0].Seq); err != nil {
		t.Fatal(err)
	}
	link := env.extractFromEmail(rootEmail, undoLinkPattern)
	stranger := env.newBrowser()
	env.wantPage(env.getPage(stranger, link), http.StatusOK, "Didn’t make this change?")
	if env.storedSession(b) == nil {
		t.Error("a GET of the undo link ended the session")
	}
	env.wantPage(env.post(stranger, link, nil, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden, "not accepted")
	env.wantPage(env.post(stranger, link, nil), http.StatusOK, "was undone")
	env.wantSignedOut(b)
	for _, invalid := range []string{link, "/account/address/x", "/account/address/" + strings.Repeat("x", 5000)} {
		env.wantPage(env.getPage(stranger, invalid), http.StatusNotFound, "contact the operator")
		env.wantPage(env.post(stranger, invalid, nil), http.StatusNotFound, "contact the operator")
	}
}
