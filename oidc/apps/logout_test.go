package apps_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

// No confirmation is needed if the request has an ID token for the current session, even an expired token. In all other
// cases, a signed-in user must confirm the logout.
func TestLogout(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	hint := h.obtainTokens(cookie).ID.Reveal()
	foreign := h.obtainTokens(h.signIn(addOtherUser(h), time.Time{})).ID.Reveal()
	h.Advance(time.Hour)
	address, posts := startLogoutReceiver(t, http.StatusOK)
	h.putApplication(&command.PutApplication{
		ID:         billing,
		SecretHash: seal.HashToken(secret),
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", RedirectURIs: []string{callback}, LogoutURIs: []string{postLogoutURI}, BackChannelURI: address,
		},
	})
	message := &directory.Message{Application: billing, Subject: string(rosa), Detail: string(h.sessionForCookie(cookie).ID)}
	if err := h.DeliverLogout(t.Context(), message); err != nil {
		t.Fatal(err)
	}
	logoutToken := strings.TrimPrefix(posts()[0], "logout_token=")
	for name, test := range map[string]struct {
		cookie           string
		values           url.Values
		wantConfirmation bool
		location         string
	}{
		"hint": {cookie, url.Values{"id_token_hint": {hint}}, false, ""},
		"hint and address": {
			cookie, url.Values{"id_token_hint": {hint}, "post_logout_redirect_uri": {postLogoutURI}}, false, postLogoutURI,
		},
		"state": {
			cookie, url.Values{"id_token_hint": {hint}, "post_logout_redirect_uri": {postLogoutURI}, "state": {"a&b"}},
			false, postLogoutURI + "?state=a%26b",
		},
		"state alone":            {cookie, url.Values{"id_token_hint": {hint}, "state": {"x"}}, false, ""},
		"hint for other session": {h.signIn(rosa, time.Time{}), url.Values{"id_token_hint": {hint}}, true, ""},
		"hint for other user":    {cookie, url.Values{"id_token_hint": {foreign}}, true, ""},
		"a logout token":         {cookie, url.Values{"id_token_hint": {logoutToken}}, true, ""},
		"changed":                {cookie, url.Values{"id_token_hint": {hint[:len(hint)-4] + "AAAA"}}, true, ""},
		"nothing":                {cookie, url.Values{}, true, ""},
		"client and address": {
			cookie, url.Values{"client_id": {string(billing)}, "post_logout_redirect_uri": {postLogoutURI}}, true,
			postLogoutURI,
		},
		"no user signed in": {
			"", url.Values{"client_id": {string(billing)}, "post_logout_redirect_uri": {postLogoutURI}}, false, postLogoutURI,
		},
	} {
		t.Run(name, func(t *testing.T) {
			res, err := h.Logout(t.Context(), test.cookie, test.values)
			if err != nil || res.NeedsConfirmation != test.wantConfirmation || res.Location != test.location {
				t.Errorf("%+v, %v", res, err)
			}
			if location := h.newNode(h.ring).ResumeLogout(t.Context(), res.SealedLocation); location != test.location ||
				(res.SealedLocation == "") != (test.location == "") {
				t.Errorf("redirect after the IdP logout = %q", location)
			}
			if !res.NeedsConfirmation {
				return
			}
			// Submitting the confirmation form must lead to the same post-logout URL as the original request.
			confirmed, err := h.Logout(t.Context(), "", res.Parameters)
			if err != nil || confirmed.Location != test.location {
				t.Errorf("after confirmation: %+v, %v", confirmed, err)
			}
		})
	}
	for name, values := range map[string]url.Values{
		"no application":         {"post_logout_redirect_uri": {postLogoutURI}},
		"another application":    {"post_logout_redirect_uri": {postLogoutURI}, "client_id": {"nobody"}},
		"not registered":         {"id_token_hint": {hint}, "post_logout_redirect_uri": {postLogoutURI + "/"}},
		"a redirect URI":         {"id_token_hint": {hint}, "post_logout_redirect_uri": {callback}},
		"evil":                   {"id_token_hint": {hint}, "post_logout_redirect_uri": {"https://evil.example/"}},
		"hint for other client":  {"id_token_hint": {hint}, "client_id": {string(spa)}},
		"given twice":            {"id_token_hint": {hint, hint}},
		"tampered hint with URI": {"id_token_hint": {hint[:len(hint)-4] + "AAAA"}, "post_logout_redirect_uri": {postLogoutURI}},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.Logout(t.Context(), cookie, values)
			assertOAuthError(t, err, authserver.CodeInvalidRequest, false)
		})
	}
	h.SetUnavailable(true)
	if _, err := h.Logout(t.Context(), cookie, url.Values{}); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("cut off: %v", err)
	}
}

// The sealed post-logout redirect cannot be tampered with. It is honored only if it has not expired and its URI is
// still registered.
func TestResumeLogout(t *testing.T) {
	h := newHarness(t)
	logout := func(state string) apps.LogoutResult {
		t.Helper()
		res, err := h.Logout(t.Context(), "", url.Values{
			"client_id": {string(billing)}, "post_logout_redirect_uri": {postLogoutURI}, "state": {state},
		})
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	res := logout(strings.Repeat("%", 2000))
	if location := h.ResumeLogout(t.Context(), res.SealedLocation); location != res.Location ||
		len(res.SealedLocation) > 4096-300 {
		t.Errorf("a sealed value of %d bytes redirects to %q", len(res.SealedLocation), location)
	}
	for name, sealed := range map[string]string{
		"nothing": "", "garbage": "garbage", "changed": res.SealedLocation[:len(res.SealedLocation)-4] + "AAAA",
		"a request": sealRequestWithOtherKey(t),
	} {
		if location := h.ResumeLogout(t.Context(), sealed); location != "" {
			t.Errorf("%s leads to %q", name, location)
		}
	}
	next, err := h.Authorize(t.Context(), "", authorizeParams())
	if err != nil || h.ResumeLogout(t.Context(), next.Request) != "" {
		t.Errorf("an authorization request was accepted as a logout redirect (error: %v)", err)
	}
	h.SetUnavailable(true)
	if location := h.ResumeLogout(t.Context(), res.SealedLocation); location != "" {
		t.Errorf("partitioned node: got redirect %q, want none", location)
	}
	h.SetUnavailable(false)
	h.putApplication(&command.PutApplication{
		ID: billing,
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", RedirectURIs: []string{callback}, LogoutURIs: []string{postLogoutURI + "/"},
		},
	})
	if location := h.ResumeLogout(t.Context(), res.SealedLocation); location != "" {
		t.Errorf("unregistered URI: got redirect %q, want none", location)
	}
	h.registerApplication(billing, directory.Hash{1}, callback)
	h.Advance(apps.RequestLifetime)
	if location := h.ResumeLogout(t.Context(), res.SealedLocation); location != "" {
		t.Errorf("expired value: got redirect %q, want none", location)
	}
}

// startLogoutReceiver starts a back-channel logout endpoint that responds with the given status. The returned function
// closes the server and returns the request bodies.
func startLogoutReceiver(t *testing.T, status int) (address string, posts func() []string) {
	var bodies []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/x-www-form-urlencoded" {
			t.Errorf("%s %s", r.Method, r.Header.Get("Content-Type"))
		}
		bodies = append(bodies, string(body))
		w.WriteHeader(status)
	}))
	t.Cleanup(server.Close)
	return server.URL, func() []string {
		server.Close()
		return bodies
	}
}

// When a session ends, the applications that used it are notified. Each delivery uses a new logout token.
func TestDeliverLogout(t *testing.T) {
	h := newHarness(t)
	address, posts := startLogoutReceiver(t, http.StatusNoContent)
	h.putApplication(&command.PutApplication{
		ID:         billing,
		SecretHash: seal.HashToken(secret),
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", RedirectURIs: []string{callback}, BackChannelURI: address,
		},
	})
	cookie := h.signIn(rosa, time.Time{})
	session := h.sessionForCookie(cookie)
	h.obtainTokens(cookie)
	h.deactivateUser(rosa)
	var messages []*directory.Message
	for message := range h.FSM.View().Messages() {
		if message.Kind == directory.MessageLogout {
			messages = append(messages, message)
		}
	}
	if len(messages) != 1 {
		t.Fatalf("%d messages", len(messages))
	}
	for range 2 {
		if err := h.DeliverLogout(t.Context(), messages[0]); err != nil {
			t.Fatal(err)
		}
	}
	seen := make(map[any]bool)
	for _, body := range posts() {
		form, _ := url.ParseQuery(body)
		typ, claims := h.verifyJWT(form.Get("logout_token"))
		events, _ := json.Marshal(claims["events"])
		if typ != "logout+jwt" || claims["iss"] != issuer || claims["aud"] != string(billing) ||
			claims["sub"] != string(rosa) ||
			claims["sid"] != string(session.ID) ||
			string(events) != `{"http://schemas.openid.net/event/backchannel-logout":{}}` ||
			claims["exp"].(float64)-claims["iat"].(float64) != 120 || claims["nonce"] != nil || seen[claims["jti"]] {
			t.Errorf("%s %v", typ, claims)
		}
		seen[claims["jti"]] = true
	}
	if len(seen) != 2 {
		t.Errorf("%d posts", len(seen))
	}
}

// A failed delivery returns an error, so that the caller retries. Nothing is delivered if the application was deleted
// or has no back-channel logout URI.
func TestDeliverLogout_reportsFailedDeliveries(t *testing.T) {
	h := newHarness(t)
	message := &directory.Message{
		Kind: directory.MessageLogout, Organization: acme, Application: billing, Subject: "rosa", Detail: "sid",
	}
	if err := h.DeliverLogout(t.Context(), message); err != nil {
		t.Errorf("without a back-channel logout URI: %v", err)
	}
	for status, rejected := range map[int]bool{
		302: false, 400: true, 401: true, 404: true, 408: false, 429: false, 500: false, 503: false,
	} {
		address, _ := startLogoutReceiver(t, status)
		h.putApplication(&command.PutApplication{
			ID: billing,
			ApplicationFields: directory.ApplicationFields{
				Name: "Billing", RedirectURIs: []string{callback}, BackChannelURI: address,
			},
		})
		if err := h.DeliverLogout(t.Context(), message); err == nil ||
			(directory.KindOf(err) == directory.KindInvalid) != rejected {
			t.Errorf("%d: %v, want a rejection of this logout only: %v", status, err, rejected)
		}
	}
	address, posts := startLogoutReceiver(t, http.StatusOK)
	posts() // closes the server
	h.putApplication(&command.PutApplication{
		ID: billing,
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", RedirectURIs: []string{callback}, BackChannelURI: address,
		},
	})
	if err := h.DeliverLogout(t.Context(), message); err == nil {
		t.Error("delivery to a closed server succeeded")
	}
	h.MustApply("", &command.DeleteApplication{ID: billing})
	if err := h.DeliverLogout(t.Context(), message); err != nil {
		t.Errorf("after deleting the application: %v", err)
	}
}
