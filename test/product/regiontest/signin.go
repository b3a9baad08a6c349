package regiontest

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// OpenLocalSession opens a session for an email address in the organization, as a passkey sign-in would. It returns the
// session's token and ID.
func (e *Env) OpenLocalSession(org directory.OrganizationID, email string, user directory.ResourceID) (token, id string) {
	e.T.Helper()
	cookie, hash := seal.MintToken("dom_us_session_")
	_, challenge := seal.MintToken("c")
	session := directory.SessionID(seal.NewID())
	e.Ledger.MustApply(org, &command.OpenLocalSession{
		ID: session, Hash: hash, Email: email, User: cmp.Or(user, directory.ResourceID(seal.NewID())), Challenge: challenge,
		ChallengeExpiry: directory.Time(e.Ledger.Now().Add(time.Minute).UnixMicro()), Lifetime: time.Hour.Microseconds(),
	})
	return cookie.Reveal(), string(session)
}

// StartSignIn submits the sign-in form. It returns the identity provider's authorization URL and the response. The URL
// is "" if the response is not a redirect.
func (e *Env) StartSignIn(b *oidctest.Browser, form url.Values) (string, Reply) {
	e.T.Helper()
	page := e.Do(b, http.MethodPost, "/login/start", form)
	return page.Header.Get("Location"), page
}

// ObtainCallbackURL starts a sign-in and authenticates at the identity provider. It returns the callback URL without
// requesting it.
func (e *Env) ObtainCallbackURL(b *oidctest.Browser, email, returnTo string) string {
	e.T.Helper()
	authURL, page := e.StartSignIn(b, url.Values{"email": {email}, "return_to": {returnTo}})
	if authURL == "" {
		e.T.Fatalf("sign-in of %s did not start: %d\n%s", email, page.Status, page.Body)
	}
	return e.AuthenticateAtIdP(b, authURL, email)
}

// AuthenticateAtIdP signs in at the identity provider's authorization URL. It returns the callback URL without
// requesting it.
func (e *Env) AuthenticateAtIdP(b *oidctest.Browser, authURL, email string) string {
	e.T.Helper()
	b.StopAt = func(u *url.URL) bool { return strings.HasPrefix(u.Path, "/signin-oidc") }
	defer func() { b.StopAt = nil }()
	resp, _, err := b.SignIn(e.T.Context(), authURL, email, Password)
	if err != nil {
		e.T.Fatal(err)
	}
	location := resp.Header.Get("Location")
	if location == "" {
		body, _ := io.ReadAll(resp.Body)
		e.T.Fatalf("the provider did not send the browser back: %d\n%s", resp.StatusCode, body)
	}
	return location
}

// CompleteSignIn signs a user in, starting at the identity provider's authorization URL, and returns the final page. It
// works with every response mode.
func (e *Env) CompleteSignIn(b *oidctest.Browser, authURL, login string) Reply {
	e.T.Helper()
	return e.RoundTrip(func(r *http.Request) (*http.Response, error) {
		resp, _, err := b.SignIn(r.Context(), authURL, login, Password)
		return resp, err
	}, e.NewRequest(http.MethodGet, authURL, ""))
}

// SignIn performs a complete sign-in and returns the response to the callback request.
func (e *Env) SignIn(b *oidctest.Browser, email string) Reply {
	e.T.Helper()
	return e.Get(b, e.ObtainCallbackURL(b, email, "/"))
}

// FetchSession returns the status and the decoded body of GET /api/v1/session.
func (e *Env) FetchSession(b *oidctest.Browser) (int, map[string]any) {
	e.T.Helper()
	a := e.Get(b, "/api/v1/session")
	var doc map[string]any
	if err := json.Unmarshal([]byte(a.Body), &doc); err != nil {
		e.T.Fatalf("%v in %q", err, a.Body)
	}
	return a.Status, doc
}

// WantRefusal checks that a callback was refused for the given reason and did not open a session. The response must
// either start a new sign-in attempt or show an error page. An error page must show the same reference ID as the log
// entry.
func (e *Env) WantRefusal(b *oidctest.Browser, a Reply, want oidc.Reason) {
	e.T.Helper()
	line := e.Logs.LastEntry("sign-in refused")
	if got, _ := line["reason"].(string); got != string(want) {
		e.T.Errorf("reason %q, want %q (status %d)", got, want, a.Status)
	}
	reference, _ := line["reference"].(string)
	if want == oidc.ReasonHeld {
		reference = HoldReference(a)
	}
	if reference == "" || !IsSignInRetryRedirect(a) && (a.Status < 400 || !strings.Contains(a.Body, reference)) {
		e.T.Errorf("status %d, and the page does not show reference %q:\n%s", a.Status, reference, a.Body)
	}
	if status, _ := e.FetchSession(b); status != http.StatusUnauthorized {
		e.T.Errorf("after the refusal, the session endpoint returned %d, want 401", status)
	}
}

// IsSignInRetryRedirect reports whether the response redirects to the identity provider for a new sign-in attempt.
func IsSignInRetryRedirect(a Reply) bool {
	return a.Status == http.StatusSeeOther && strings.Contains(a.Header.Get("Location"), "code_challenge=")
}

// SignInViaOrgLink starts a sign-in on the organization's own page and authenticates at the identity provider with the
// given login name. It returns the response to the callback.
func (tn *Tenant) SignInViaOrgLink(b *oidctest.Browser, login string) Reply {
	tn.Env.T.Helper()
	idpURL, _ := tn.Env.StartOrgSignIn(b, tn.Slug)
	return tn.Env.Get(b, tn.Env.AuthenticateAtIdP(b, idpURL.String(), login))
}

// SessionUserID returns the ID of the browser's signed-in user.
func (e *Env) SessionUserID(b *oidctest.Browser) directory.ResourceID {
	e.T.Helper()
	_, who := e.FetchSession(b)
	user, _ := who["user"].(map[string]any)
	id, _ := user["id"].(string)
	return directory.ResourceID(id)
}

// StartOrgSignIn starts a sign-in to an organization, and returns the identity provider's authorization URL and its
// query parameters.
func (e *Env) StartOrgSignIn(b *oidctest.Browser, slug string) (*url.URL, url.Values) {
	e.T.Helper()
	location, page := e.StartSignIn(b, url.Values{"organization": {slug}})
	if location == "" {
		e.T.Fatalf("the sign-in did not start: %d\n%s", page.Status, page.Body)
	}
	u := MustParseURL(e.T, location)
	return u, u.Query()
}

// TokenHash returns the hash under which the ledger stores a token.
func TokenHash(token string) directory.Hash { return seal.HashToken(token) }

// WantSignedIn checks the browser's session on every node. The session must be valid if want is true, and invalid
// otherwise.
func (e *Env) WantSignedIn(b *oidctest.Browser, want bool) {
	e.T.Helper()
	for node := range e.Nodes {
		e.ActiveNode.Store(int64(node))
		status, _ := e.FetchSession(b)
		if (status == http.StatusOK) != want || !want && status != http.StatusUnauthorized {
			e.T.Errorf("session endpoint returned %d on node %d, want signed in: %v", status, node, want)
		}
	}
	e.ActiveNode.Store(0)
}

var holdReferencePattern = regexp.MustCompile(`\b[0-9A-Z]{4}-[0-9A-Z]{4}\b`)

// HoldReference returns the reference of an account or a held sign-in that a page shows, or "".
func HoldReference(page Reply) string { return holdReferencePattern.FindString(MainText(page)) }
