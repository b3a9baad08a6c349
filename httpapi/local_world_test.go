package httpapi_test

import (
	"context"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/mail"
	"domicile/oidc/local/localtest"
	"domicile/oidc/oidctest"
)

// letterbox keeps what the nodes mail to people who sign in without an identity provider.
type letterbox struct {
	mu      sync.Mutex
	letters []mail.Letter
}

func (l *letterbox) deliver(_ context.Context, letter mail.Letter) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.letters = append(l.letters, letter)
	return nil
}

// take returns the letters since the last call.
func (w *world) take() []mail.Letter {
	w.await()
	w.letterbox.mu.Lock()
	defer w.letterbox.mu.Unlock()
	letters := w.letters
	w.letters = nil
	return letters
}

// await waits until the nodes have done what nobody waited for.
func (w *world) await() {
	for _, n := range w.nodes {
		n.services().Local.Wait(w.t.Context())
	}
}

const (
	rootAddress  = "root@acme.example"
	spareAddress = "spare@acme.example"   // break-glass
	guestAddress = "guest@contractor.org" // invited
)

// parlour is a world whose sign-in page has a domain, as passkeys want it, with one organization without an identity provider.
type parlour struct {
	*world
	*tenant
}

func newParlour(t *testing.T) *parlour {
	t.Helper()
	w := newWorld(t, true)
	server, err := url.Parse(w.server.URL)
	if err != nil {
		t.Fatal(err)
	}
	w.reachedAt(w.server.URL, "http://localhost:"+server.Port())
	w.renew(2)
	p := &parlour{w, &tenant{world: w, id: "acme", slug: "acme"}}
	p.found("Acme <Works>", "acme.example")
	p.emergency(spareAddress)
	p.user(directory.SourceInvited, guestAddress, guestAddress)
	return p
}

// at returns an address of the sign-in page's own origin.
func (p *parlour) at(path string) string { return p.origin() + path }

func (p *parlour) open(b *oidctest.Browser, path string) reply {
	p.world.t.Helper()
	p.turn.Add(1) // each request meets another node than the one before
	p.turn.Store(p.turn.Load() % 2)
	return p.get(b, p.at(path))
}

func (p *parlour) post(b *oidctest.Browser, path string, form url.Values, header ...string) reply {
	p.world.t.Helper()
	p.turn.Add(1)
	p.turn.Store(p.turn.Load() % 2)
	return p.do(b, http.MethodPost, p.at(path), form, header...)
}

func (p *parlour) key() *localtest.Authenticator {
	return &localtest.Authenticator{Origin: p.origin(), Domain: "localhost"}
}

var (
	optionsOf  = regexp.MustCompile(`data-options="([^"]*)"`)
	codesOf    = regexp.MustCompile(`<code>([A-Z2-7]{5}(?:-[A-Z2-7]{5}){3})</code>`)
	mailedCode = regexp.MustCompile(`(?m)^ +(\d{4} \d{4})$`)
	setupLink  = regexp.MustCompile(`(?m)^ +http\S+(/login/setup/\S+)$`)
)

// options returns what a page lets the browser ask for.
func (p *parlour) options(page reply) []byte {
	p.world.t.Helper()
	found := optionsOf.FindStringSubmatch(page.body)
	if page.status != http.StatusOK || found == nil {
		p.world.t.Fatalf("no passkey is asked for: %d\n%s", page.status, page.body)
	}
	return []byte(html.UnescapeString(found[1]))
}

// letter returns the only letter, which went to this address, as far as the pattern matches it.
func (p *parlour) letter(to string, pattern *regexp.Regexp) string {
	p.world.t.Helper()
	letters := p.take()
	if len(letters) != 1 || letters[0].To != to {
		p.world.t.Fatalf("letters %v, want one to %s", letters, to)
	}
	found := pattern.FindStringSubmatch(letters[0].String())
	if found == nil {
		p.world.t.Fatalf("not in the letter:\n%s", letters[0].String())
	}
	return found[1]
}

// link mails a setup link and returns its path.
func (p *parlour) link(to string) string {
	p.world.t.Helper()
	if _, err := p.nodes[0].services().Local.MailSetup(p.world.t.Context(), api.At{Organization: string(p.id)}, api.SetupMail{Email: to}); err != nil {
		p.world.t.Fatal(err)
	}
	return p.letter(to, setupLink)
}

// enrol follows a setup link, adds a passkey and returns the recovery codes.
func (p *parlour) enrol(to string, key *localtest.Authenticator) []string {
	p.world.t.Helper()
	b, link := p.browser(), p.link(to)
	response, err := key.Create(p.options(p.open(b, link)))
	if err != nil {
		p.world.t.Fatal(err)
	}
	page := p.post(b, link+"/passkey", url.Values{"response": {string(response)}, "name": {"Blue <key>"}})
	if page.status != http.StatusOK || !strings.Contains(page.body, "Your passkey is ready") || !strings.Contains(page.body, "Blue &lt;key&gt;") {
		p.world.t.Fatalf("the passkey was not added: %d\n%s", page.status, page.body)
	}
	var codes []string
	for _, found := range codesOf.FindAllStringSubmatch(page.body, -1) {
		codes = append(codes, found[1])
	}
	return codes
}

// show signs the challenge of an entrance with a passkey.
func (p *parlour) show(b *oidctest.Browser, entrance string, key *localtest.Authenticator) reply {
	p.world.t.Helper()
	response, err := key.Get(p.options(p.open(b, entrance)))
	if err != nil {
		p.world.t.Fatal(err)
	}
	address := mustURL(p.world.t, entrance)
	return p.post(b, address.Path+"/passkey", url.Values{"response": {string(response)}, "return_to": {address.Query().Get("return_to")}})
}

// leads checks where an answer sends the browser.
func (p *parlour) leads(a reply, to string) {
	p.world.t.Helper()
	if a.status != http.StatusSeeOther || a.header.Get("Location") != to {
		p.world.t.Fatalf("status %d to %q, want %q\n%s", a.status, a.header.Get("Location"), to, a.body)
	}
}

// says checks an answer's status and that its page has a text.
func (p *parlour) says(a reply, status int, text string) {
	p.world.t.Helper()
	if a.status != status || !strings.Contains(a.body, text) {
		p.world.t.Errorf("status %d, want %d with %q:\n%s", a.status, status, text, a.body)
	}
}

// sessionOf returns the ledger's record of the browser's session.
func (p *parlour) sessionOf(b *oidctest.Browser) *directory.Session {
	p.world.t.Helper()
	u, _ := url.Parse(p.origin())
	for _, cookie := range b.Cookies(u) {
		if cookie.Name == "domicile_session" {
			session, _ := p.ledger.FSM.View().Session(hashOf(cookie.Value))
			return session
		}
	}
	return nil
}

func (p *parlour) signedOut(b *oidctest.Browser) {
	p.world.t.Helper()
	if session := p.sessionOf(b); session != nil {
		p.world.t.Errorf("a session is open: %s", session.ID)
	}
	if page := p.open(b, "/api/v1/session"); page.status != http.StatusUnauthorized {
		p.world.t.Errorf("the session answers %d", page.status)
	}
}

// cookieNamed returns a cookie that an answer sets.
func cookieNamed(a reply, name string) *http.Cookie {
	cookies := (&http.Response{Header: a.header}).Cookies()
	if i := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == name }); i >= 0 {
		return cookies[i]
	}
	return nil
}
