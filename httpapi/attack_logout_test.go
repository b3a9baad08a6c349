package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// A token that was issued for one purpose is rejected for every other purpose.
func TestAttack12_tokensOfWrongTypeAreRejected(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := acme.signInWithNewBrowser("alice@acme.example")
	address := acme.connectionURL("/revoke/")
	body := `{"sub_id":{"format":"email","email":"alice@acme.example"}}`
	idToken := func(faults ...oidctest.Fault) string {
		acme.provider.SetFaults(oidctest.Faults{Lasting: faults})
		defer acme.provider.SetFaults(oidctest.Faults{})
		token, err := acme.provider.IDToken("client-acme", "sub-alice", "nonce")
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	revocation, err := acme.provider.RevocationToken("client-acme", address)
	if err != nil {
		t.Fatal(err)
	}
	for name, token := range map[string]string{
		"ID token":                  idToken(),
		"ID token without nonce":    idToken(oidctest.NonceMissing),
		"ID token with the event":   idToken(oidctest.EventsClaim),
		"access token with events":  idToken(oidctest.EventsClaim, oidctest.NonceMissing, oidctest.TypAccessToken),
		"logout token of other typ": acme.newLogoutToken("sub-alice", "", oidctest.LogoutWrongTyp),
		"revocation token":          revocation,
	} {
		t.Run(name+" as a logout token", func(t *testing.T) {
			e.t = t
			wantJSONError(t, acme.sendLogoutToken(token), http.StatusBadRequest, "invalid_request")
			e.wantSignedIn(b, true)
		})
	}
	for name, token := range map[string]string{
		"ID token":               idToken(),
		"ID token without nonce": idToken(oidctest.NonceMissing),
		"access token":           idToken(oidctest.TypAccessToken, oidctest.NonceMissing),
		"logout token":           acme.newLogoutToken("sub-alice", ""),
	} {
		t.Run(name+" as a revocation token", func(t *testing.T) {
			e.t = t
			a := e.send(http.MethodPost, address, "application/json", body, "Authorization", "Bearer "+token)
			if a.status != http.StatusUnauthorized && a.status != http.StatusForbidden {
				t.Errorf("status %d %s", a.status, a.body)
			}
			e.wantSignedIn(b, true)
		})
	}
	for _, fault := range []oidctest.Fault{oidctest.EventsClaim, oidctest.TypAccessToken} {
		t.Run(string(fault)+" as an ID token", func(t *testing.T) {
			e.t = t
			b := e.newBrowser()
			callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
			acme.configureIdP("", fault)
			e.wantRefusal(b, e.get(b, callback), oidc.ReasonTokenType)
			acme.configureIdP("")
		})
	}
}

func TestAttack51_forgedBackChannelLogoutIsRejected(t *testing.T) {
	e, acme := newLogoutEnv(t)
	evil := e.addTenant("evil", "evil.example")
	evil.addProvisionedUser("sub-alice", "alice@evil.example") // same subject at a different identity provider
	acme.provider.AddUser(oidctest.User{Subject: "unused"})
	alice := acme.signInWithNewBrowser("alice@acme.example")
	mallory := evil.signInWithNewBrowser("alice@evil.example")
	sid := acme.idpSessionIDs()[0]

	for _, fault := range []oidctest.Fault{
		oidctest.LogoutAlgNone, oidctest.LogoutWrongAlg, oidctest.LogoutSigBad, oidctest.LogoutWrongAud,
		oidctest.LogoutWrongIss,
		oidctest.LogoutWrongEvent, oidctest.LogoutNoEvent, oidctest.LogoutEventText, oidctest.LogoutNonce, oidctest.LogoutOld,
		oidctest.LogoutNoJTI, oidctest.LogoutNoSubject, oidctest.LogoutWrongTyp,
		oidctest.IssSlash, oidctest.IssCase, oidctest.AudArray, oidctest.AudMissing, oidctest.IatMissing, oidctest.IatFuture,
		oidctest.ExpPast, oidctest.NbfFuture, oidctest.SubEmpty, oidctest.SubLong, oidctest.SubNumber,
		oidctest.DuplicateClaims, oidctest.CaseFoldedClaims, oidctest.BigToken,
	} {
		t.Run(string(fault), func(t *testing.T) {
			e.t = t
			token := acme.newLogoutToken("sub-alice", sid, fault)
			if fault == oidctest.BigToken { // exceeds the request size limit
				if a := acme.sendLogoutToken(token); a.status != http.StatusRequestEntityTooLarge {
					t.Errorf("status %d", a.status)
				}
				return
			}
			wantJSONError(t, acme.sendLogoutToken(token), http.StatusBadRequest, "invalid_request")
		})
	}
	e.t = t
	e.wantSignedIn(alice, true)

	t.Run("expired, even allowing for clock skew", func(t *testing.T) {
		e.t = t
		token := acme.newLogoutToken("sub-alice", sid)
		e.ledger.Advance(7*time.Minute + time.Second)
		wantJSONError(t, acme.sendLogoutToken(token), http.StatusBadRequest, "invalid_request")
		e.wantSignedIn(alice, true)
	})
	t.Run("other tenant's provider at our connection", func(t *testing.T) {
		e.t = t
		wantJSONError(t, acme.sendLogoutToken(evil.newLogoutToken("sub-alice", "")), http.StatusBadRequest, "invalid_request")
		foreign, err := evil.provider.LogoutToken("client-acme", "sub-alice", sid)
		if err != nil {
			t.Fatal(err)
		}
		wantJSONError(t, acme.sendLogoutToken(foreign), http.StatusBadRequest, "invalid_request")
		e.wantSignedIn(alice, true)
	})
	t.Run("other tenant's provider at its own connection", func(t *testing.T) {
		e.t = t
		if a := evil.sendLogoutToken(evil.newLogoutToken("sub-alice", "")); a.status != http.StatusOK {
			t.Errorf("status %d", a.status)
		}
		e.wantSignedIn(mallory, false)
		e.wantSignedIn(alice, true)
	})
	t.Run("our token at another tenant's connection", func(t *testing.T) {
		e.t = t
		wantJSONError(t, evil.sendLogoutToken(acme.newLogoutToken("sub-alice", sid)), http.StatusBadRequest, "invalid_request")
		e.wantSignedIn(alice, true)
	})
	t.Run("replayed", func(t *testing.T) {
		e.t = t
		token := acme.newLogoutToken("sub-alice", sid)
		if a := acme.sendLogoutToken(token); a.status != http.StatusOK {
			t.Errorf("status %d", a.status)
		}
		e.wantSignedIn(alice, false)
		newBrowser := acme.signInWithNewBrowser("alice@acme.example")
		e.activeNode.Store(1)
		// The token must be accepted even though its session has already ended.
		if a := acme.sendLogoutToken(token); a.status != http.StatusOK {
			t.Errorf("status %d", a.status)
		}
		e.wantSignedIn(newBrowser, true)
	})
}

func TestAttack52_forgedFrontChannelLogoutHasNoEffect(t *testing.T) {
	e, acme := newLogoutEnv(t)
	evil := e.addTenant("evil", "evil.example")
	b := acme.signInWithNewBrowser("alice@acme.example")
	sid, issuer := acme.idpSessionIDs()[0], acme.provider.Issuer()
	for name, test := range map[string]struct {
		target *tenant
		query  url.Values
		want   int
	}{
		"no parameters":     {acme, url.Values{}, http.StatusBadRequest},
		"no sid":            {acme, url.Values{"iss": {issuer}}, http.StatusBadRequest},
		"no iss":            {acme, url.Values{"sid": {sid}}, http.StatusBadRequest},
		"empty sid":         {acme, url.Values{"iss": {issuer}, "sid": {""}}, http.StatusBadRequest},
		"long sid":          {acme, url.Values{"iss": {issuer}, "sid": {strings.Repeat("s", 256)}}, http.StatusBadRequest},
		"two sids":          {acme, url.Values{"iss": {issuer}, "sid": {"x", sid}}, http.StatusBadRequest},
		"two issuers":       {acme, url.Values{"iss": {"https://evil.example", issuer}, "sid": {sid}}, http.StatusBadRequest},
		"other issuer":      {acme, url.Values{"iss": {evil.provider.Issuer()}, "sid": {sid}}, http.StatusBadRequest},
		"issuer with slash": {acme, url.Values{"iss": {issuer + "/"}, "sid": {sid}}, http.StatusBadRequest},
		"guessed sid":       {acme, url.Values{"iss": {issuer}, "sid": {"guessed"}}, http.StatusOK},
		"other connection":  {evil, url.Values{"iss": {issuer}, "sid": {sid}}, http.StatusBadRequest},
		"evil's own":        {evil, url.Values{"iss": {evil.provider.Issuer()}, "sid": {sid}}, http.StatusOK},
		"unknown connection": {
			&tenant{env: e, connection: "unknown"}, url.Values{"iss": {issuer}, "sid": {sid}}, http.StatusBadRequest,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e.t = t
			before := e.ledger.FSM.View().Seq()
			a := e.sendFrontchannelLogout(test.target, test.query)
			if a.status != test.want {
				t.Errorf("status %d, want %d", a.status, test.want)
			}
			if framed := strings.Contains(a.header.Get("Content-Security-Policy"),
				"frame-ancestors 'none'"); framed != (test.want != http.StatusOK) {
				t.Errorf("policy %q", a.header.Get("Content-Security-Policy"))
			}
			if after := e.ledger.FSM.View().Seq(); after != before {
				t.Error("a forged request caused a write to the ledger")
			}
			e.wantSignedIn(b, true)
		})
	}
	e.t = t
	query := url.Values{"iss": {issuer}, "sid": {sid}}
	if a := e.send(http.MethodHead, acme.connectionURL("/frontchannel-logout/")+"?"+query.Encode(), "",
		""); a.status != http.StatusMethodNotAllowed {
		t.Errorf("HEAD: %d", a.status)
	}
	if a := e.send(http.MethodPost, acme.connectionURL("/frontchannel-logout/"), formType,
		query.Encode()); a.status != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", a.status)
	}
	e.wantSignedIn(b, true)
	if a := e.sendFrontchannelLogout(acme, query); a.status != http.StatusOK {
		t.Errorf("status %d", a.status)
	}
	e.wantSignedIn(b, false)
}

func TestAttack59_forgedTokenRevocationIsRejected(t *testing.T) {
	e, acme := newLogoutEnv(t)
	evil := e.addTenant("evil", "evil.example")
	evil.addProvisionedUser("sub-alice", "alice@evil.example")
	evil.addUser(directory.SourceSCIM, "eve@evil.example", "shared@evil.example")
	alice := acme.signInWithNewBrowser("alice@acme.example")
	revoke := func(tn *tenant, token, subject string) reply {
		return e.send(http.MethodPost, tn.connectionURL("/revoke/"), "application/json", `{"sub_id":`+subject+`}`,
			"Authorization", "Bearer "+token)
	}
	sign := func(tn *tenant, client, endpoint string, faults ...oidctest.Fault) string {
		t.Helper()
		tn.provider.SetFaults(oidctest.Faults{Lasting: faults})
		defer tn.provider.SetFaults(oidctest.Faults{})
		token, err := tn.provider.RevocationToken(client, endpoint)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	acmeURL := acme.connectionURL("/revoke/")
	evilURL := evil.connectionURL("/revoke/")
	byEmail := `{"format":"email","email":"alice@acme.example"}`
	bySubject := `{"format":"iss_sub","iss":"` + acme.provider.Issuer() + `","sub":"sub-alice"}`
	for name, test := range map[string]struct {
		target  *tenant
		token   string
		subject string
		want    int
	}{
		"other tenant's address at its own endpoint": {evil, sign(evil, "client-evil", evilURL), byEmail, http.StatusNotFound},
		"other tenant's subject at its own endpoint": {
			evil, sign(evil, "client-evil", evilURL), bySubject, http.StatusNotFound,
		},
		"other tenant's token at our endpoint": {
			acme, sign(evil, "client-acme", acmeURL), byEmail, http.StatusUnauthorized,
		},
		"our token at the other's endpoint": {
			evil, sign(acme, "client-acme", evilURL), byEmail, http.StatusUnauthorized,
		},
		"token for the other's endpoint": {acme, sign(acme, "client-acme", evilURL), byEmail, http.StatusForbidden},
		"token for our client as audience": {
			acme, sign(acme, "client-acme", "client-acme"), byEmail, http.StatusForbidden,
		},
		"token for the other's client": {acme, sign(acme, "client-evil", acmeURL), byEmail, http.StatusForbidden},
		"wrong issuer": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.IssWrong), byEmail, http.StatusForbidden,
		},
		"two audiences": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.AudArray), byEmail, http.StatusForbidden,
		},
		"alg none": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.AlgNone), byEmail, http.StatusUnauthorized,
		},
		"key that is not published": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.SigOtherKey), byEmail, http.StatusUnauthorized,
		},
		"payload swapped": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.PayloadSwapped), byEmail, http.StatusUnauthorized,
		},
		"typ at+jwt": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.TypAccessToken), byEmail, http.StatusUnauthorized,
		},
		"unknown crit": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.CritUnknown), byEmail, http.StatusUnauthorized,
		},
		"nonce": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.NonceOther), byEmail, http.StatusUnauthorized,
		},
		"events": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.EventsClaim), byEmail, http.StatusUnauthorized,
		},
		"at_hash": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.AtHashWrong), byEmail, http.StatusUnauthorized,
		},
		"expired": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.ExpPast), byEmail, http.StatusUnauthorized,
		},
		"no exp": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.ExpMissing), byEmail, http.StatusUnauthorized,
		},
		"old": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.LogoutOld), byEmail, http.StatusUnauthorized,
		},
		"no iat": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.IatMissing), byEmail, http.StatusUnauthorized,
		},
		"no jti": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.LogoutNoJTI), byEmail, http.StatusUnauthorized,
		},
		"claim twice": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.DuplicateClaims), byEmail, http.StatusUnauthorized,
		},
		"claims in other letter case": {
			acme, sign(acme, "client-acme", acmeURL, oidctest.CaseFoldedClaims), byEmail, http.StatusUnauthorized,
		},
		"address of the other tenant at ours": {
			acme, sign(acme, "client-acme", acmeURL), `{"format":"email","email":"alice@evil.example"}`, http.StatusNotFound,
		},
		"issuer of the other tenant at ours": {
			acme, sign(acme, "client-acme", acmeURL),
			`{"format":"iss_sub","iss":"` + evil.provider.Issuer() + `","sub":"sub-alice"}`, http.StatusNotFound,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e.t = t
			if a := revoke(test.target, test.token, test.subject); a.status != test.want {
				t.Errorf("status %d, want %d: %s", a.status, test.want, a.body)
			}
			e.wantSignedIn(alice, true)
		})
	}
	e.t = t
	// The same subject at the other identity provider is a different user.
	mallory := evil.signInWithNewBrowser("alice@evil.example")
	if a := revoke(evil, sign(evil, "client-evil", evilURL),
		`{"format":"opaque","id":"sub-alice"}`); a.status != http.StatusNoContent {
		t.Errorf("status %d", a.status)
	}
	e.wantSignedIn(mallory, false)
	e.wantSignedIn(alice, true)
	// A token that has revoked one user's sessions cannot be reused for another user.
	token := sign(acme, "client-acme", acmeURL)
	acme.addProvisionedUser("sub-bob", "bob@acme.example")
	if a := revoke(acme, token, `{"format":"email","email":"bob@acme.example"}`); a.status != http.StatusNoContent {
		t.Errorf("status %d", a.status)
	}
	wantJSONError(t, revoke(acme, token, byEmail), http.StatusUnauthorized, "invalid_token")
	e.wantSignedIn(alice, true)
}
