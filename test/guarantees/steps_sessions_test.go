package guarantees

import (
	"net/http"
	"net/url"
	"slices"

	"domicile/oidc/oidctest"
)

// sessionSteps lists the steps in which one browser signs in several times.
var sessionSteps = []stepKind{{3, (*stepContext).signInRepeatedly}}

// signInRepeatedly signs in several times in one browser, and then signs out. Applications must keep their tokens for as
// long as the browser has the same user, and no session may outlast its user's use of the browser.
func (sc *stepContext) signInRepeatedly() {
	browser, before := oidctest.NewBrowser(sc.world), sc.now
	browserSessions := func() []object {
		return sc.now.filterResources("session", func(s object) bool { return before.findResource("session", s.id()) == nil })
	}
	var user string
	var holder *person        // whose account opened the user's session
	var tokens []*accessToken // issued to the current user
	who := sc.pickPerson()
	for range 4 {
		previous, known := user, browserSessions()
		sc.signInWithBrowser(browser, who, nil)
		for _, session := range browserSessions() {
			if slices.ContainsFunc(known, fieldIs("id", session.id())) {
				continue
			}
			isSamePerson := holder == who // Another account that takes the user over ends the sessions of the first.
			if user, holder = session.getString("user"), who; len(tokens) == 0 {
				break
			}
			if user == previous && isSamePerson {
				sc.succeeded["sign-in of the same user"]++
			} else {
				sc.succeeded["sign-in of another user"]++
				tokens = nil
			}
		}
		if slices.ContainsFunc(browserSessions(), fieldIsNot("user", user)) {
			sc.fail(revocations, "a session outlasts another user's sign-in", "%s", mustEncodeJSON(browserSessions()))
		}
		for _, token := range tokens {
			if sc.clock.Now().Before(token.expires) && !sc.introspect(sc.region, token.text).getBool("active") {
				sc.fail(availability, "signing in again signed the user out of an application", "%s", token.id)
			}
		}
		if sc.randomBool(70) {
			if issued := sc.fetchTokens(browser, apiIdentifier); issued != nil {
				tokens = append(tokens, sc.trackAccessToken(issued, "session", "sid"))
			}
		}
		if sc.randomBool(30) {
			who = sc.pickPerson()
		}
	}
	sc.signOut(browser)
	// checkAccessTokens has already checked that the tokens ended with their sessions.
	if left := browserSessions(); len(left) > 0 {
		sc.fail(revocations, "a session outlasts the sign-out of its browser", "%s", mustEncodeJSON(left))
	}
}

func (sc *stepContext) signOut(browser *oidctest.Browser) {
	sc.withActor(&actor{name: "browser", browser: browser})
	sc.sendAndCheck("sign-out", "sign out", nil, func() response {
		if signedOut := readResponse(sc.postForm(browser, "/logout", url.Values{}), nil); signedOut.status >= 400 {
			return signedOut
		}
		return response{status: http.StatusOK} // the redirect to the identity provider is not followed
	})
}
