package guarantees

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"domicile/internal/api"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
)

// A signInAttempt describes one sign-in.
type signInAttempt struct {
	person *person
	// sent is nil if the browser was not sent to an identity provider at which the person has an account.
	sent            *assertion
	clientRejected  bool   // the identity provider received only outdated client secrets
	overtaken       bool   // the connection's provider was replaced while the person was there
	user            string // the user whose session was opened; empty if the sign-in was refused
	refusal         object // the entry in the sign-in log
	hold, reference string // the ID of a held sign-in, and the code that the person sees
}

var holdReference = regexp.MustCompile(`<code>(\w{4}-\w{4})</code>`)

// sessionUser returns the ID of the browser's signed-in user, or "" if the browser has no session.
func (w *world) sessionUser(o *organization, browser *oidctest.Browser) string {
	return w.send(o.region, &actor{browser: browser}, http.MethodGet, api.Base+"/session", nil).decodeJSON().getObject("user").id()
}

// signIn signs a person in through the identity provider. It returns the user ID, or "" if the sign-in fails.
func (sc *stepContext) signIn(p *person) string {
	return sc.signInWithBrowser(oidctest.NewBrowser(sc.world), p, nil).user
}

// signInWithBrowser is like signIn, for a browser that may already have a session. If meanwhile is not nil, it runs while the
// person is at the identity provider.
func (sc *stepContext) signInWithBrowser(browser *oidctest.Browser, p *person, meanwhile func()) *signInAttempt {
	attempt := &signInAttempt{person: p}
	sc.withActor(&actor{name: "browser", browser: browser})
	if !p.employed {
		return attempt
	}
	started := sc.postForm(browser, "/login/start", url.Values{"email": {p.email()}, "return_to": {"/"}, "another": {"login"}})
	location := must(url.Parse(started.Header.Get("Location")))
	connection := sc.findAddressedConnection(location)
	hasAccount := connection != nil && sc.now.serves(connection, p.mailbox.domain)
	sc.checkLegacyRequest(location, connection)
	if meanwhile != nil {
		meanwhile()
		current := sc.now.findResource("connection", connection.id())
		if attempt.overtaken = providerOf(connection) != providerOf(current); !attempt.overtaken {
			connection = current // It may trust other certificates now.
		}
	}
	sc.next.about, sc.next.signIn = p, attempt
	sc.sendAndCheck("sign-in", fmt.Sprint("sign in ", p), nil, func() response {
		if !hasAccount {
			return response{status: http.StatusNotFound}
		}
		var page response
		line := len(sc.trace) - 1
		sc.checkLookupDuring(p, func() { attempt.sent, page = sc.authenticate(browser, location, connection, p) })
		if holdReference.Match(page.body) {
			attempt.reference = string(holdReference.FindSubmatch(page.body)[1])
		}
		attempt.clientRejected = !usesSAML(connection) && !sc.receivedSecret(sc.clients[connection.getString("client_id")].Secret)
		sc.trace[line] += fmt.Sprintf(" at %s with %v", sc.names[connection.id()], attempt.sent)
		return sc.readOutcome(browser, attempt)
	})
	if attempt.user != "" {
		sc.countLegacySignIn(connection)
	}
	return attempt
}

// readOutcome finds out whether a sign-in opened a session, and otherwise why it was refused.
func (sc *stepContext) readOutcome(browser *oidctest.Browser, attempt *signInAttempt) response {
	for _, session := range sc.runAsOperator(sc.region, do.ListSessions.Spec, nil, sc.id).decodeJSON().getObjects("sessions") {
		if sc.now.findResource("session", session.id()) == nil {
			attempt.user = session.getString("user")
			sc.browsers[attempt.user] = browser
			return response{status: http.StatusOK}
		}
	}
	log := sc.send(sc.region, operator, http.MethodGet, operationPath(do.ListSignIns.Spec, sc.id)+"?page_size=1", nil)
	attempt.refusal = append(log.decodeJSON().getObjects("sign_ins"), nil)[0]
	return response{http.StatusUnauthorized, []byte(mustEncodeJSON(object{"detail": attempt.reason()}))}
}

func (a *signInAttempt) reason() string { return a.refusal.getString("reason") }

// outcome returns the user who was signed in, or else the reason for the refusal.
func (a *signInAttempt) outcome() string {
	return cmp.Or(a.user, a.reason())
}

func (a *signInAttempt) isHeld() bool { return a.reason() == "held" }

// findAddressedConnection returns the connection whose request a redirect carries, or nil.
func (sc *stepContext) findAddressedConnection(location *url.URL) object {
	if id := location.Query().Get("client_id"); id != "" {
		return append(sc.now.filterResources("connection", fieldIs("client_id", id)), nil)[0]
	}
	if request, err := samltest.ParseRequest(location.Query(), false); err == nil {
		for _, connection := range sc.now.filterResources("connection", usesSAML) {
			isAtProvider := strings.HasPrefix(location.String(), sc.samlProviderOf(connection).Settings().URL+"/")
			if connection.id() == path.Base(request.Issuer) || isAtProvider && legacyOf(connection)["entity_id"] == request.Issuer {
				return connection
			}
		}
	}
	return nil
}

// serves reports whether a connection is responsible for a domain while it is enabled; see docs/reference/domains.md.
func (o *observation) serves(connection object, domain string) bool {
	lists := func(c object) bool { return slices.Contains(c.getStrings("domains"), domain) }
	return lists(connection) ||
		len(connection.getStrings("domains")) == 0 && len(o.filterResources("connection", fieldIs("enabled", true), lists)) == 0
}

// connectionsFor returns the enabled connections that serve a domain.
func (o *observation) connectionsFor(domain string) []object {
	return o.filterResources("connection", fieldIs("enabled", true), func(c object) bool { return o.serves(c, domain) })
}

// testRequest runs a test sign-in for a connection request in the console, and returns the page with the result.
func (sc *stepContext) testRequest(browser *oidctest.Browser, slug string, request object, p *person) response {
	started := sc.postForm(browser, "/console/"+slug+"/requests/"+request.id(), url.Values{"do": {"test"}})
	location := must(url.Parse(started.Header.Get("Location")))
	if !sc.isProviderURL(location.String()) {
		return readResponse(started, nil)
	}
	_, page := sc.authenticate(browser, location, request, p)
	return page
}

func (sc *stepContext) postForm(browser *oidctest.Browser, path string, form url.Values) *http.Response {
	request := must(http.NewRequestWithContext(sc.t.Context(), http.MethodPost, sc.region.URL+path,
		strings.NewReader(form.Encode())))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Sec-Fetch-Site", "same-origin")
	return must(browser.Do(request))
}
