package signin_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// A token that was issued for one purpose is rejected for every other purpose.
func TestAttack12_tokensOfWrongTypeAreRejected(t *testing.T) {
	e, acme := newLogoutEnv(t)
	b := signInWithNewBrowser(acme, "alice@acme.example")
	address := acme.ConnectionURL("/revoke/")
	body := `{"sub_id":{"format":"email","email":"alice@acme.example"}}`
	idToken := func(faults ...oidctest.Fault) string {
		acme.Provider.SetFaults(oidctest.Faults{Lasting: faults})
		defer acme.Provider.SetFaults(oidctest.Faults{})
		token, err := acme.Provider.IDToken("client-acme", "sub-alice", "nonce")
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	revocation, err := acme.Provider.RevocationToken("client-acme", address)
	if err != nil {
		t.Fatal(err)
	}
	for name, token := range map[string]string{
		"ID token":                  idToken(),
		"ID token without nonce":    idToken(oidctest.NonceMissing),
		"ID token with the event":   idToken(oidctest.EventsClaim),
		"access token with events":  idToken(oidctest.EventsClaim, oidctest.NonceMissing, oidctest.TypAccessToken),
		"logout token of other typ": newLogoutToken(acme, "sub-alice", "", oidctest.LogoutWrongTyp),
		"revocation token":          revocation,
	} {
		t.Run(name+" as a logout token", func(t *testing.T) {
			e.T = t
			regiontest.WantJSONError(t, sendLogoutToken(acme, token), http.StatusBadRequest, "invalid_request")
			e.WantSignedIn(b, true)
		})
	}
	for name, token := range map[string]string{
		"ID token":               idToken(),
		"ID token without nonce": idToken(oidctest.NonceMissing),
		"access token":           idToken(oidctest.TypAccessToken, oidctest.NonceMissing),
		"logout token":           newLogoutToken(acme, "sub-alice", ""),
	} {
		t.Run(name+" as a revocation token", func(t *testing.T) {
			e.T = t
			a := e.Send(http.MethodPost, address, "application/json", body, "Authorization", "Bearer "+token)
			if a.Status != http.StatusUnauthorized && a.Status != http.StatusForbidden {
				t.Errorf("status %d %s", a.Status, a.Body)
			}
			e.WantSignedIn(b, true)
		})
	}
	for _, fault := range []oidctest.Fault{oidctest.EventsClaim, oidctest.TypAccessToken} {
		t.Run(string(fault)+" as an ID token", func(t *testing.T) {
			e.T = t
			b := e.NewBrowser()
			callback := e.ObtainCallbackURL(b, "alice@acme.example", "/")
			acme.ConfigureIdP("", fault)
			e.WantRefusal(b, e.Get(b, callback), oidc.ReasonTokenType)
			acme.ConfigureIdP("")
		})
	}
}

func TestAttack51_forgedBackChannelLogoutIsRejected(t *testing.T) {
	e, acme := newLogoutEnv(t)
	evil := e.AddTenant("evil", "evil.example")
	evil.AddProvisionedUser("sub-alice", "alice@evil.example") // same subject at a different identity provider
	acme.Provider.AddUser(oidctest.User{Subject: "unused"})
	alice := signInWithNewBrowser(acme, "alice@acme.example")
	mallory := signInWithNewBrowser(evil, "alice@evil.example")
	sid := idpSessionIDs(acme)[0]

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
			e.T = t
			token := newLogoutToken(acme, "sub-alice", sid, fault)
			if fault == oidctest.BigToken { // exceeds the request size limit
				if a := sendLogoutToken(acme, token); a.Status != http.StatusRequestEntityTooLarge {
					t.Errorf("status %d", a.Status)
				}
				return
			}
			regiontest.WantJSONError(t, sendLogoutToken(acme, token), http.StatusBadRequest, "invalid_request")
		})
	}
	e.T = t
	e.WantSignedIn(alice, true)

	t.Run("expired, even allowing for clock skew", func(t *testing.T) {
		e.T = t
		token := newLogoutToken(acme, "sub-alice", sid)
		e.Ledger.Advance(7*time.Minute + time.Second)
		regiontest.WantJSONError(t, sendLogoutToken(acme, token), http.StatusBadRequest, "invalid_request")
		e.WantSignedIn(alice, true)
	})
	t.Run("other tenant's provider at our connection", func(t *testing.T) {
		e.T = t
		regiontest.WantJSONError(t, sendLogoutToken(acme, newLogoutToken(evil, "sub-alice", "")), http.StatusBadRequest,
			"invalid_request")
		foreign, err := evil.Provider.LogoutToken("client-acme", "sub-alice", sid)
		if err != nil {
			t.Fatal(err)
		}
		regiontest.WantJSONError(t, sendLogoutToken(acme, foreign), http.StatusBadRequest, "invalid_request")
		e.WantSignedIn(alice, true)
	})
	t.Run("other tenant's provider at its own connection", func(t *testing.T) {
		e.T = t
		if a := sendLogoutToken(evil, newLogoutToken(evil, "sub-alice", "")); a.Status != http.StatusOK {
			t.Errorf("status %d", a.Status)
		}
		e.WantSignedIn(mallory, false)
		e.WantSignedIn(alice, true)
	})
	t.Run("our token at another tenant's connection", func(t *testing.T) {
		e.T = t
		regiontest.WantJSONError(t, sendLogoutToken(evil, newLogoutToken(acme, "sub-alice", sid)), http.StatusBadRequest,
			"invalid_request")
		e.WantSignedIn(alice, true)
	})
	t.Run("replayed", func(t *testing.T) {
		e.T = t
		token := newLogoutToken(acme, "sub-alice", sid)
		if a := sendLogoutToken(acme, token); a.Status != http.StatusOK {
			t.Errorf("status %d", a.Status)
		}
		e.WantSignedIn(alice, false)
		newBrowser := signInWithNewBrowser(acme, "alice@acme.example")
		e.ActiveNode.Store(1)
		// The token must be accepted even though its session has already ended.
		if a := sendLogoutToken(acme, token); a.Status != http.StatusOK {
			t.Errorf("status %d", a.Status)
		}
		e.WantSignedIn(newBrowser, true)
	})
}

func TestAttack52_forgedFrontChannelLogoutHasNoEffect(t *testing.T) {
	e, acme := newLogoutEnv(t)
	evil := e.AddTenant("evil", "evil.example")
	b := signInWithNewBrowser(acme, "alice@acme.example")
	sid, issuer := idpSessionIDs(acme)[0], acme.Provider.Issuer()
	for name, test := range map[string]struct {
		target *regiontest.Tenant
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
		"other issuer":      {acme, url.Values{"iss": {evil.Provider.Issuer()}, "sid": {sid}}, http.StatusBadRequest},
		"issuer with slash": {acme, url.Values{"iss": {issuer + "/"}, "sid": {sid}}, http.StatusBadRequest},
		"guessed sid":       {acme, url.Values{"iss": {issuer}, "sid": {"guessed"}}, http.StatusOK},
		"other connection":  {evil, url.Values{"iss": {issuer}, "sid": {sid}}, http.StatusBadRequest},
		"evil's own":        {evil, url.Values{"iss": {evil.Provider.Issuer()}, "sid": {sid}}, http.StatusOK},
		"unknown connection": {
			&regiontest.Tenant{Env: e, Connection: "unknown"}, url.Values{"iss": {issuer}, "sid": {sid}}, http.StatusBadRequest,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e.T = t
			before := e.Ledger.FSM.View().Seq()
			a := sendFrontchannelLogout(e, test.target, test.query)
			if a.Status != test.want {
				t.Errorf("status %d, want %d", a.Status, test.want)
			}
			if framed := strings.Contains(a.Header.Get("Content-Security-Policy"),
				"frame-ancestors 'none'"); framed != (test.want != http.StatusOK) {
				t.Errorf("policy %q", a.Header.Get("Content-Security-Policy"))
			}
			if after := e.Ledger.FSM.View().Seq(); after != before {
				t.Error("a forged request caused a write to the ledger")
			}
			e.WantSignedIn(b, true)
		})
	}
	e.T = t
	query := url.Values{"iss": {issuer}, "sid": {sid}}
	if a := e.Send(http.MethodHead, acme.ConnectionURL("/frontchannel-logout/")+"?"+query.Encode(), "",
		""); a.Status != http.StatusMethodNotAllowed {
		t.Errorf("HEAD: %d", a.Status)
	}
	if a := e.Send(http.MethodPost, acme.ConnectionURL("/frontchannel-logout/"), regiontest.FormType,
		query.Encode()); a.Status != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", a.Status)
	}
	e.WantSignedIn(b, true)
	if a := sendFrontchannelLogout(e, acme, query); a.Status != http.StatusOK {
		t.Errorf("status %d", a.Status)
	}
	e.WantSignedIn(b, false)
}

func TestAttack59_forgedTokenRevocationIsRejected(t *testing.T) {
	e, acme := newLogoutEnv(t)
	evil := e.AddTenant("evil", "evil.example")
	evil.AddProvisionedUser("sub-alice", "alice@evil.example")
	evil.AddUser(directory.SourceSCIM, "eve@evil.example", "shared@evil.example")
	alice := signInWithNewBrowser(acme, "alice@acme.example")
	revoke := func(tn *regiontest.Tenant, token, subject string) regiontest.Reply {
		return e.Send(http.MethodPost, tn.ConnectionURL("/revoke/"), "application/json", `{"sub_id":`+subject+`}`,
			"Authorization", "Bearer "+token)
	}
	sign := func(tn *regiontest.Tenant, client, endpoint string, faults ...oidctest.Fault) string {
		t.Helper()
		tn.Provider.SetFaults(oidctest.Faults{Lasting: faults})
		defer tn.Provider.SetFaults(oidctest.Faults{})
		token, err := tn.Provider.RevocationToken(client, endpoint)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	acmeURL := acme.ConnectionURL("/revoke/")
	evilURL := evil.ConnectionURL("/revoke/")
	byEmail := `{"format":"email","email":"alice@acme.example"}`
	bySubject := `{"format":"iss_sub","iss":"` + acme.Provider.Issuer() + `","sub":"sub-alice"}`
	for name, test := range map[string]struct {
		target  *regiontest.Tenant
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
			`{"format":"iss_sub","iss":"` + evil.Provider.Issuer() + `","sub":"sub-alice"}`, http.StatusNotFound,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e.T = t
			if a := revoke(test.target, test.token, test.subject); a.Status != test.want {
				t.Errorf("status %d, want %d: %s", a.Status, test.want, a.Body)
			}
			e.WantSignedIn(alice, true)
		})
	}
	e.T = t
	// The same subject at the other identity provider is a different user.
	mallory := signInWithNewBrowser(evil, "alice@evil.example")
	if a := revoke(evil, sign(evil, "client-evil", evilURL),
		`{"format":"opaque","id":"sub-alice"}`); a.Status != http.StatusNoContent {
		t.Errorf("status %d", a.Status)
	}
	e.WantSignedIn(mallory, false)
	e.WantSignedIn(alice, true)
	// A token that has revoked one user's sessions cannot be reused for another user.
	token := sign(acme, "client-acme", acmeURL)
	acme.AddProvisionedUser("sub-bob", "bob@acme.example")
	if a := revoke(acme, token, `{"format":"email","email":"bob@acme.example"}`); a.Status != http.StatusNoContent {
		t.Errorf("status %d", a.Status)
	}
	regiontest.WantJSONError(t, revoke(acme, token, byEmail), http.StatusUnauthorized, "invalid_token")
	e.WantSignedIn(alice, true)
}
