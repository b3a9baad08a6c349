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

// A founder moves the root account to a shared email address, so that the identity provider can provision the founder
// under the old address. The link that is sent to the old address undoes the change.
func TestLocal_changesRootEmailAndUndoesIt(t *testing.T) {
	p := newLocalEnv(t)
	key := p.newAuthenticator()
	p.enroll(rootEmail, key)
	b := p.browser()
	p.wantRedirect(p.signInWithPasskey(b, "/login/local", key), "/")
	p.wantPage(p.getPage(b, "/account/keys"), http.StatusOK, "New email address")
	p.wantPage(p.post(b, "/account/keys/address", url.Values{"email": {breakGlassEmail}}), http.StatusBadRequest,
		"needs its own address")
	p.wantPage(p.post(b, "/account/keys/address", url.Values{"email": {"nobody"}}), http.StatusBadRequest,
		"address is not supported")
	p.wantRedirect(p.post(b, "/account/keys/address", url.Values{"email": {"mailto:IT@acme.example"}}), "/account/address")
	p.wantPage(p.getPage(b, "/account/address"), http.StatusOK, "Change address")
	code := p.extractFromEmail("it@acme.example", emailCodePattern)
	p.wantPage(p.post(b, "/account/address", url.Values{"code": {"1"}}), http.StatusBadRequest, "code is incorrect")
	p.wantPage(p.post(b, "/account/address", url.Values{"code": {code}}), http.StatusOK, "now has the address it@acme.example")
	p.wantSignedOut(b)
	p.wantRedirect(p.post(b, "/account/address", url.Values{"code": {code}}), "/login/local?return_to=%2Faccount%2Fkeys")
	p.wantRedirect(p.signInWithPasskey(b, "/login/local", key), "/")
	p.addUser(directory.SourceSCIM, "founder", rootEmail)

	o, _ := p.ledger.FSM.View().Organization(p.id)
	if err := p.nodes[0].services().Local.SendAddressChangeNotice(t.Context(), p.id, o.Record().RootMoves[0].Seq); err != nil {
		t.Fatal(err)
	}
	link := p.extractFromEmail(rootEmail, undoLinkPattern)
	stranger := p.browser()
	p.wantPage(p.getPage(stranger, link), http.StatusOK, "Didn’t make this change?")
	if p.sessionOf(b) == nil {
		t.Error("a GET of the undo link ended the session")
	}
	p.wantPage(p.post(stranger, link, nil, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden, "not accepted")
	p.wantPage(p.post(stranger, link, nil), http.StatusOK, "was undone")
	p.wantSignedOut(b)
	for _, invalid := range []string{link, "/account/address/x", "/account/address/" + strings.Repeat("x", 5000)} {
		p.wantPage(p.getPage(stranger, invalid), http.StatusNotFound, "contact the operator")
		p.wantPage(p.post(stranger, invalid, nil), http.StatusNotFound, "contact the operator")
	}
}
