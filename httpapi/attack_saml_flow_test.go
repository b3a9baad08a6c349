package httpapi_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/beevik/etree"

	"domicile/fsm/directory"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// Both organizations use the same identity provider with the same key, as two applications of one Entra ID tenant can.
func TestAttack72_responseWorksOnlyForItsConnection(t *testing.T) {
	t.Parallel()
	acme := newSAMLOrg(t, "")
	evil := acme.addSAMLOrg("evil")
	evil.idp = acme.idp
	evil.connect("")
	acme.run("response delivered elsewhere", func(*testing.T) {
		b := acme.newBrowser()
		acme.wantRefusal(b, acme.answerSAML(b, evil.startSAML(b)), oidc.ReasonOtherConnection)
	})
	acme.run("request ID borrowed", func(*testing.T) {
		b, request := acme.newBrowser(), evil.portalRequest()
		request.ID = acme.startSAML(b).ID
		acme.wantRefusal(b, acme.answerSAML(b, request, func(r *samltest.Response) { r.Destination = "" }), oidc.ReasonSAMLDestination)
	})
	acme.run("request ID and ACS URL borrowed", func(*testing.T) {
		b := acme.newBrowser()
		request := acme.startSAML(b)
		request.Issuer = evil.connection.SAMLSetup.EntityID
		acme.wantRefusal(b, acme.answerSAML(b, request), oidc.ReasonSAMLAudience)
	})
	acme.run("callback of the other protocol", func(*testing.T) {
		b := acme.newBrowser()
		callback := "/signin-oidc/" + acme.connection.ID + "?code=1&state=" + acme.startSAML(b).ID
		acme.wantRefusal(b, acme.get(b, callback), oidc.ReasonOtherConnection)
	})
	acme.run("key of the other connection", func(*testing.T) {
		trusted := acme.idp
		evil.idp = samltest.NewProvider(trusted.Settings().EntityID)
		evil.idp.Change(func(s *samltest.Settings) {
			s.URL, s.Keys = trusted.Settings().URL, []*samltest.Key{samltest.OtherKey()}
		})
		evil.connect(fmt.Sprintf(`"saml":{"metadata":%q}`, evil.idp.Metadata()))
		b := acme.newBrowser()
		page := acme.answerSAML(b, acme.startSAML(b), func(r *samltest.Response) { r.Key = samltest.OtherKey() })
		acme.wantRefusal(b, page, oidc.ReasonSAMLCertificate)
	})
}

func TestAttack74_responseIsBoundToTheBrowser(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	stolen := o.startSAML(o.newBrowser())
	o.run("planted response", func(t *testing.T) {
		b := o.newBrowser()
		own := o.startSAML(b)
		next := o.parseSAMLRedirect(o.postSAML(b, o.idp.NewResponse(stolen).Encode(), "RelayState", own.ID))
		if o.wantSignedIn(b, false); next.ID == stolen.ID {
			t.Error("the browser adopted the other request")
		}
	})
	// Only the assertion is signed, so the attacker can put their own request ID on the response.
	for name, signedID := range map[string]string{"relabeled response": stolen.ID, "relabeled portal response": ""} {
		o.run(name, func(*testing.T) {
			b := o.newBrowser()
			own := o.startSAML(b)
			o.wantRefusal(b, o.answerSAML(b, own, func(r *samltest.Response) {
				r.InResponseTo, r.Tamper = signedID, func(root *etree.Element) { root.CreateAttr("InResponseTo", own.ID) }
			}), oidc.ReasonSAMLRequestID)
		})
	}
	o.run("renamed cookie", func(*testing.T) {
		b := o.newBrowser()
		o.startSAML(b)
		name := o.nodes[0].services().SignIn.TransactionCookieName(url.Values{"state": {stolen.ID}})
		o.plantCookie(b, name, o.cookiesMatching(b, "_tx_")[0].Value)
		o.answerSAML(b, stolen)
		o.wantSignedIn(b, false)
	})
}

func TestAttack75_assertionIsAcceptedOnce(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	wantReplayRefused := func(b *oidctest.Browser) {
		if o.wantSignedIn(b, false); o.lastSAMLReason() != string(oidc.ReasonReplayed) {
			o.t.Errorf("refused as %q", o.lastSAMLReason())
		}
	}
	o.run("replay with the cookie on another node", func(*testing.T) {
		b := o.newBrowser()
		response := o.idp.NewResponse(o.startSAML(b)).Encode()
		thief := o.cloneBrowser(b)
		o.postSAML(b, response)
		o.wantSignedIn(b, true)
		o.activeNode.Store(1)
		o.postSAML(thief, response)
		wantReplayRefused(thief)
	})
	o.run("reused assertion ID", func(*testing.T) {
		first, second := o.newBrowser(), o.newBrowser()
		reuse := func(r *samltest.Response) { r.AssertionID = "_reused" }
		o.answerSAML(first, o.startSAML(first), reuse)
		o.wantSignedIn(first, true)
		o.ledger.Clock.Advance(4 * time.Minute)
		o.activeNode.Store(1)
		retry := o.parseSAMLRedirect(o.answerSAML(second, o.startSAML(second), reuse))
		o.wantRefusal(second, o.answerSAML(second, retry, reuse), oidc.ReasonReplayed)
	})
	o.run("concurrent replays", func(t *testing.T) {
		b := o.newBrowser()
		response := o.idp.NewResponse(o.startSAML(b)).Encode()
		var group sync.WaitGroup
		var sessions atomic.Int32
		for range 4 {
			clone := o.cloneBrowser(b)
			group.Go(func() {
				if o.postSAML(clone, response); o.sessionUserID(clone) != "" {
					sessions.Add(1)
				}
			})
		}
		if group.Wait(); sessions.Load() != 1 {
			t.Errorf("%d sessions, want 1", sessions.Load())
		}
	})
}

func TestAttack76_nameIDCannotTakeOverAnotherUser(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	victim := o.putSCIMUser("", true, "boss@acme.example", "b.strasse@acme.example", "sales@acme.example")
	o.putSCIMUser("", true, "guest@other.example", "guest@other.example")
	for name, c := range map[string]struct {
		nameID string
		reason oidc.Reason
	}{
		"foreign domain":  {"guest@other.example", oidc.ReasonNewcomerDomain},
		"root user":       {"root@acme.example", oidc.ReasonNewcomerReserved},
		"alias":           {"sales@acme.example", oidc.ReasonLinkConflict},
		"second account":  {"b.strasse@acme.example", oidc.ReasonLinkConflict},
		"look-alike":      {"b.straße@acme.example", oidc.ReasonLinkConflict},
		"invisible space": {"boss@acme.example\u00a0", oidc.ReasonLinkConflict},
	} {
		o.run(name, func(*testing.T) {
			session := o.wantSignInAs(victim, "boss@acme.example")
			o.wantSignInAs(string(c.reason), c.nameID)
			o.wantSignedIn(session, true)
		})
	}
	o.run("leaver whose address is forwarded", func(*testing.T) {
		leaver := o.putSCIMUser("", true, "lea@acme.example", "lea@acme.example")
		o.wantSignInAs(leaver, "lea@acme.example")
		o.putSCIMUser(leaver, false, "deleted-lea")
		o.putSCIMUser("", true, "max@acme.example", "max@acme.example", "lea@acme.example")
		o.wantSignInAs(string(oidc.ReasonInactive), "lea@acme.example")
	})
	o.wantAttacksRefused(map[string]samlAttack{"transient": {oidc.ReasonSAMLNameID, func(r *samltest.Response) {
		r.NameIDFormat, r.Attributes = samltest.FormatTransient, []samltest.Attribute{{Name: "email", Values: []string{r.NameID}}}
	}}})
}

// The user can remove ForceAuthn from an unsigned request.
func TestAttack77_forcedAuthenticationMustBeRecent(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"prompt":"login"`)
	if !o.startSAML(o.newBrowser()).ForceAuthn {
		t.Error("the request does not force an authentication")
	}
	o.wantAttacksRefused(map[string]samlAttack{
		"old": {oidc.ReasonTokenAuthTime, func(r *samltest.Response) { r.Authenticated = r.Issued.Add(-10 * time.Minute) }},
		"missing": {oidc.ReasonTokenAuthTime, beforeSigning("AuthnStatement",
			func(e *etree.Element) { e.RemoveAttr("AuthnInstant") })},
	})
}

func TestAttack77_onlyUnknownGroupsAreKept(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"groups":{"claim":"groups"}`)
	for _, c := range []struct {
		attribute string
		want      int
	}{{"other", 0}, {"http://schemas.microsoft.com/claims/groups.link", 1}, {"groups", 0}} {
		_, id := o.signInAs("ada@acme.example", "groups", "Staff")
		o.wantSignInAs(id, "ada@acme.example", c.attribute, "")
		user, _ := o.state().User(directory.ResourceID(id))
		got := 0
		for range o.state().SignInGroupsOf(directory.ConnectionID(o.connection.ID), user.Number) {
			got++
		}
		if got != c.want {
			t.Errorf("%d groups after a sign-in with only the attribute %s, want %d", got, c.attribute, c.want)
		}
	}
}

// The metadata URL is replaced by one that offers the attacker's key in various unsafe ways.
func TestAttack78_unsafeMetadataIsNotUsed(t *testing.T) {
	t.Parallel()
	o := (&adminEnv{newTestEnv(t, false)}).addSAMLOrg("acme")
	good := string(o.idp.Metadata())
	encode := func(key *samltest.Key) string { return base64.StdEncoding.EncodeToString(key.Certificate) }
	bad := strings.Replace(good, encode(samltest.DefaultKey()), encode(samltest.OtherKey()), 1)
	badKey := regexp.MustCompile(`<md:KeyDescriptor.*</md:KeyDescriptor>`).FindString(bad)
	serve := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(text)) }
	}
	plain := httptest.NewServer(serve(bad))
	defer plain.Close()
	var handler atomic.Value
	var downloads atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		downloads.Add(1)
		handler.Load().(http.HandlerFunc)(w, r)
	}))
	server.TLS = o.tls
	server.StartTLS()
	defer server.Close()
	handler.Store(serve(good))
	o.connect(fmt.Sprintf(`"saml":{"metadata_url":%q}`, server.URL))
	o.wantProblem(adminRequest{method: "POST", path: o.path + "/connections",
		body: `{"saml":{"metadata_url":"` + plain.URL + `"}}`},
		http.StatusBadRequest, "saml.metadata_url")

	for name, h := range map[string]http.HandlerFunc{
		"redirect to plain HTTP": http.RedirectHandler(plain.URL, http.StatusFound).ServeHTTP,
		"endless redirects":      http.RedirectHandler(server.URL, http.StatusFound).ServeHTTP,
		"plain sign-in URL":      serve(strings.ReplaceAll(bad, o.idp.Settings().URL, plain.URL)),
		"other entity":           serve(strings.Replace(bad, `entityID="`, `entityID="urn:example:`, 1)),
		"oversized":              serve(bad + strings.Repeat(" ", saml.MaxDocument)),
		"DTD":                    serve("<!DOCTYPE a>" + bad),
		"key of another role": serve(strings.Replace(good, "<md:IDPSSO",
			"<md:RoleDescriptor>"+badKey+"</md:RoleDescriptor><md:IDPSSO", 1)),
		"key for encryption": serve(strings.Replace(good, "<md:KeyD",
			strings.Replace(badKey, "signing", "encryption", 1)+"<md:KeyD", 1)),
	} {
		o.run(name, func(t *testing.T) {
			handler.Store(h)
			o.ledger.Clock.Advance(time.Minute)
			var counts []int32
			for range 2 {
				before, b := downloads.Load(), o.newBrowser()
				page := o.answerSAML(b, o.startSAML(b), func(r *samltest.Response) { r.Key = samltest.OtherKey() })
				o.wantRefusal(b, page, oidc.ReasonSAMLCertificate)
				counts = append(counts, downloads.Load()-before)
			}
			if counts[0] < 1 || counts[0] > 4 || counts[1] != 0 {
				t.Errorf("two responses caused %v requests for metadata, want one download", counts)
			}
		})
	}
	o.mustSignIn()
}

// The attacker plants a valid response for their own account, with a RelayState that points to their own site.
func TestAttack79_unsolicitedResponseIsDiscarded(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	planted := o.idp.NewResponse(o.portalRequest())
	planted.NameID = "eve@acme.example"
	b := o.newBrowser()
	request := o.parseSAMLRedirect(o.postSAML(b, planted.Encode(), "RelayState", o.idp.Settings().URL))
	o.wantSignedIn(b, false)
	if a := o.answerSAML(b, request); a.header.Get("Location") != "/" || string(o.sessionUserID(b)) != o.mustSignIn() {
		t.Errorf("the browser is %q at %q", o.sessionUserID(b), a.header.Get("Location"))
	}
	if _, created := o.state().UserByName(planted.NameID); created {
		t.Error("the planted response created a user")
	}
}

func TestAttack80_requestsAreMinimalAndUnique(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, "")
	b := o.newBrowser()
	_, page := o.startSignIn(b, url.Values{"email": {"ada@acme.example"}, "return_to": {"/console/" + strings.Repeat("a", 500)}})
	request, setup := o.parseSAMLRedirect(page), o.connection.SAMLSetup
	if !regexp.MustCompile(`^[a-z][\w-]{20,}$`).MatchString(request.ID) || request.ID == o.startSAML(b).ID ||
		request.ACSURL != setup.ACSURL || request.Issuer != setup.EntityID {
		t.Errorf("the request is %s", request.XML)
	}
	for _, text := range []string{"RequestedAuthnContext", "Subject", "ForceAuthn", "transient", "unspecified", "ada@"} {
		if bytes.Contains(request.XML, []byte(text)) {
			t.Errorf("the request contains %s: %s", text, request.XML)
		}
	}
	if request.Params.Has("RelayState") || request.Params.Get("login_hint") != "ada@acme.example" {
		t.Errorf("the parameters are %v", request.Params)
	}
}

func TestAttack82_assertionsAreNeverLogged(t *testing.T) {
	t.Parallel()
	o := newSAMLOrg(t, `"groups":{"claim":"groups"}`)
	secrets := []string{"lovelace", "Countess", "Analysts", "_assertion", "PHNhbWxw", "saml:Assertion"}
	for i, change := range []func(*samltest.Response){
		func(*samltest.Response) {},
		func(r *samltest.Response) { r.Audiences = nil },
		func(r *samltest.Response) { r.Key = samltest.OtherKey() },
		func(r *samltest.Response) { r.NameIDFormat = samltest.FormatTransient },
		func(r *samltest.Response) { r.InResponseTo = "" },
		beforeSigning("Conditions", func(e *etree.Element) { e.CreateAttr("NotBefore", "lovelace") }),
		afterSigning(func(root *etree.Element) {
			root.FindElement("//StatusCode").CreateAttr("Value", samltest.StatusPrefix+"Responder")
			root.SelectElement("Status").CreateElement("samlp:StatusMessage").SetText("lovelace is locked")
		}),
	} {
		b := o.newBrowser()
		o.answerSAML(b, o.startSAML(b), func(r *samltest.Response) {
			r.NameID, r.AssertionID = "lovelace@acme.example", fmt.Sprint("_assertion", i)
			r.Attributes = []samltest.Attribute{{Name: "name", Values: []string{"Countess"}},
				{Name: "groups", Values: []string{"Analysts"}}}
		}, change)
	}
	o.lastSignIn()
	logs, refusals := o.logs.String(), o.do(adminRequest{method: "GET", path: o.path + "/sign-ins?outcome=refused"}).body
	if !strings.Contains(logs, `"signed in"`) || strings.Count(logs, "sign-in refused") != 5 ||
		!strings.Contains(refusals, "saml_audience") {
		t.Fatalf("the sign-ins are missing:\n%s\n%s", logs, refusals)
	}
	if i := slices.IndexFunc(secrets, func(secret string) bool { return strings.Contains(logs+refusals, secret) }); i >= 0 {
		t.Errorf("%q was logged:\n%s\n%s", secrets[i], logs, refusals)
	}
}
