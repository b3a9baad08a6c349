package httpapi_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

const (
	colleague = "alan@acme.example"
	outsider  = "gina@globex.example"

	shopLogin   = "https://shop.example/login"
	shopLoginEU = shopLogin + "?iss=https%3A%2F%2Feu.example.com%2Foidc"
)

// goes follows an answer through our own redirects, and returns the first that is a page or leads elsewhere.
func (s *shop) goes(b *oidctest.Browser, a reply) reply {
	s.world.t.Helper()
	for range 8 {
		if !strings.HasPrefix(a.header.Get("Location"), "/") {
			return a
		}
		a = s.get(b, a.header.Get("Location"))
	}
	s.world.t.Fatal("the browser goes in circles")
	return a
}

// asks sends a browser with an authorization request, as far as it goes here without a click.
func (s *shop) asks(b *oidctest.Browser, pairs ...string) reply {
	s.world.t.Helper()
	return s.goes(b, s.get(b, s.asking(pairs...)))
}

// clicks follows the link of a page that has this text.
func (s *shop) clicks(b *oidctest.Browser, page reply, text string) reply {
	s.world.t.Helper()
	return s.goes(b, s.get(b, s.linkOf(page, text)))
}

func (s *shop) linkOf(page reply, text string) string {
	s.world.t.Helper()
	link := regexp.MustCompile(`href="([^"]+)">` + regexp.QuoteMeta(text) + `</a>`).FindStringSubmatch(page.body)
	if link == nil {
		s.world.t.Fatalf("no link %q: %d to %q\n%s", text, page.status, page.header.Get("Location"), page.body)
	}
	return html.UnescapeString(link[1])
}

// isAsked checks that an answer leads to the tenant's provider, and returns what that is asked.
func (x *tenant) isAsked(a reply) url.Values {
	x.world.t.Helper()
	at := a.header.Get("Location")
	if !strings.HasPrefix(at, x.provider.Issuer()+"/") {
		x.world.t.Fatalf("not to the provider of %s: %d to %q\n%s", x.slug, a.status, at, a.body)
	}
	return mustURL(x.world.t, at).Query()
}

// returns signs somebody in at the provider that an answer leads to, and goes on from there.
func (s *shop) returns(b *oidctest.Browser, a reply, email string) reply {
	s.world.t.Helper()
	return s.goes(b, s.get(b, s.authorize(b, a.header.Get("Location"), email)))
}

// gets checks that the application gets a code for this person.
func (s *shop) gets(a reply, email string) {
	s.world.t.Helper()
	access, _ := s.buy(s.told(a).Get("code"))
	if info := s.backend(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access); !strings.Contains(info.body, `"email":"`+email+`"`) {
		s.world.t.Errorf("the application gets %s, not %s", info.body, email)
	}
}

// shows checks that an answer is a page with these texts.
func (s *shop) shows(page reply, texts ...string) {
	s.world.t.Helper()
	for _, text := range texts {
		if page.status != http.StatusOK || !strings.Contains(page.body, text) {
			s.world.t.Fatalf("no %q: %d to %q\n%s", text, page.status, page.header.Get("Location"), page.body)
		}
	}
}

func (s *shop) globex() *tenant {
	globex := s.world.tenant("globex", "globex.example")
	globex.both("gina", outsider)
	return globex
}

// movesAway takes the organization to the other region.
func (x *tenant) movesAway() {
	x.world.t.Helper()
	x.propose(&command.StepMove{To: directory.MoveRequested, Destination: directory.Cluster{ID: "cluster-eu", Region: x.world.parts.Regions[1]}})
	x.propose(&command.StepMove{To: directory.MoveConsented})
	x.propose(&command.StepMove{To: directory.MoveFrozen})
	x.propose(&command.StepMove{To: directory.MoveLeft, Slug: x.slug})
}

// With an address or an organization, no page of ours comes between the application and the provider.
func TestStraight_toTheProvider(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	s.globex()
	for _, test := range []struct{ organization, hint, passed string }{
		{"", buyer, buyer},
		{"", " Rosa <rosa@ACME.example> ", buyer},
		{string(s.tenant.id), "", ""},
		{"acme", "", ""},
		{" Acme ", "", ""},
		{"ACME.example", "", ""},
		{"acme", buyer, buyer},
	} {
		b := s.browser()
		a := s.asks(b, "organization", test.organization, "login_hint", test.hint)
		if query := s.isAsked(a); query.Get("login_hint") != test.passed || query.Has("prompt") {
			t.Errorf("%+v: the provider is asked with %v", test, query)
		}
		s.turn.Store(1 - s.turn.Load())
		s.gets(s.returns(b, a, buyer), buyer)
		s.gets(s.asks(b, "organization", test.organization, "login_hint", test.hint, "prompt", "none"), buyer)
	}
}

// Where a name fits two organizations, the id wins over the reference id, and that over slug and domain.
func TestStraight_precedence(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	globex := s.globex()
	for _, test := range []struct {
		reference, name string
		want            *tenant
	}{
		{"Customer 7/ä", "Customer 7/ä", globex},
		{"acme", "acme", globex},
		{"acme", "ACME", s.tenant}, // reference ids are exact
		{"acme.example", "acme.example", globex},
		{string(s.tenant.id), string(s.tenant.id), s.tenant},
	} {
		globex.change(func(f *command.OrganizationFields) { f.ReferenceID = test.reference })
		test.want.isAsked(s.asks(s.browser(), "organization", test.name))
	}
}

// Of several connections a domain picks one. Where there is a choice left, the person gets a page.
func TestStraight_whereThereIsAChoice(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	s.change(func(f *command.OrganizationFields) { f.Domains = []string{"acme.example", "sub.example"} })
	sub := s.subsidiary("sub.example")
	sub.isAsked(s.asks(s.browser(), "login_hint", "bob@sub.example"))
	sub.isAsked(s.asks(s.browser(), "organization", "sub.example"))
	sub.isAsked(s.asks(s.browser(), "organization", "acme.example", "login_hint", "bob@sub.example"))
	s.shows(s.asks(s.browser(), "organization", "acme"), "Work e-mail")
	s.shows(s.asks(s.browser(), "organization", "acme", "login_hint", "guest@else.example"), "Sign in to Org acme", "/login/local?organization=acme")
	s.shows(s.asks(s.browser(), "organization", "acme.example", "login_hint", buyer, "prompt", "select_account"), "Sign in to Org acme", "/login/local?organization=acme")
	s.shows(s.asks(s.browser(), "login_hint", buyer, "prompt", "select_account"), `value="`+buyer+`"`, "/login/local?")

	s.globex().connect(false)
	s.shows(s.asks(s.browser(), "organization", "globex", "login_hint", outsider), "Send me a code", `value="globex"`, `value="`+outsider+`"`)
	s.shows(s.asks(s.browser(), "login_hint", outsider), "Work e-mail")
}

// What leads nowhere ends on the sign-in page, from which the person can still reach the application.
func TestStraight_unknownIsNoDeadEnd(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	for _, pairs := range [][]string{
		{"login_hint", "rosa@acne.example"}, {"login_hint", "<b>rosa</b>"}, {"login_hint", "\xff\x00"},
		{"organization", "acne"}, {"organization", "../<b>"}, {"organization", strings.Repeat("o", 5000)}, {"organization", "acne", "login_hint", buyer},
	} {
		b := s.browser()
		page := s.asks(b, pairs...)
		s.shows(page, "Work e-mail", "Back to the application")
		if said := strings.Contains(page.body, "not in this region"); said != (pairs[0] == "organization") || strings.Contains(page.body, "<b>") {
			t.Errorf("%.50q:\n%s", pairs, page.body)
		}
		page = s.returns(b, s.continues(b, kept(page)), buyer)
		s.gets(s.clicks(b, page, "Continue as "+buyer), buyer)
		if told := s.told(s.asks(b, append(pairs, "prompt", "none")...)); told.Get("error") != "login_required" {
			t.Errorf("%.50q, silently: %v", pairs, told)
		}
	}
}

// A connection that is disabled while the browser is on its way does not lose the request.
func TestStraight_connectionGoes(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	b := s.browser()
	a := s.get(b, s.asking("login_hint", buyer))
	s.connect(false)
	if told := s.told(s.clicks(b, s.goes(b, a), "Back to the application")); told.Get("error") != "access_denied" {
		t.Errorf("the application is told %v", told)
	}
}

// A browser that comes back from the provider without a session is not sent there again and again.
func TestStraight_onlyOnceWithoutASession(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	b := s.browser()
	s.shows(s.goes(b, s.get(b, s.waits(b, "login_hint", buyer))), `value="`+buyer+`"`)
}

func TestWhoGoesOn_anotherPerson(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	s.both("alan", colleague)
	b := s.enter(buyer)
	for _, own := range []string{"ROSA@acme.example", string(s.person)} {
		s.gets(s.asks(b, "login_hint", own), buyer)
	}
	if told := s.told(s.asks(b, "login_hint", colleague, "prompt", "none")); told.Get("error") != "login_required" || told.Has("code") {
		t.Errorf("silently: %v", told)
	}
	page := s.asks(b, "login_hint", colleague)
	s.shows(page, "<strong>The &lt;shop&gt;</strong> asks for <strong>"+colleague, "<strong>"+buyer)
	s.gets(s.clicks(b, page, "Continue as "+buyer), buyer)
	if told := s.told(s.clicks(b, page, "Back to the application")); told.Get("error") != "access_denied" {
		t.Errorf("back: %v", told)
	}

	a := s.clicks(b, page, "Sign in as "+colleague)
	if query := s.isAsked(a); query.Get("login_hint") != colleague || query.Get("prompt") != "login" { // it would answer with Rosa
		t.Errorf("the provider is asked with %v", query)
	}
	s.gets(s.returns(b, a, colleague), colleague)
	if told := s.told(s.clicks(b, page, "Continue as "+buyer)); told.Get("error") != "login_required" {
		t.Errorf("Rosa's answer in Alan's session: %v", told)
	}
}

// The provider may return whom it likes. Each time the person is asked, and nothing goes on by itself.
func TestWhoGoesOn_providerReturnsAnother(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	b := s.browser()
	page := s.returns(b, s.asks(b, "login_hint", colleague), buyer)
	page = s.returns(b, s.clicks(b, page, "Sign in as "+colleague), buyer)
	s.gets(s.clicks(b, page, "Continue as "+buyer), buyer)
}

// An application that names an organization gets nobody of another one, whatever the person does.
func TestWhoGoesOn_anotherOrganization(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	globex := s.globex()
	b := s.enter(buyer)
	if told := s.told(s.asks(b, "organization", "globex", "prompt", "none")); told.Get("error") != "login_required" || told.Has("code") {
		t.Errorf("silently: %v", told)
	}
	pages := []reply{s.asks(b, "organization", "globex"), s.asks(b, "organization", "globex", "login_hint", buyer)}
	for _, pairs := range [][]string{{"organization", "globex"}, {"organization", "globex", "prompt", "select_account"}} {
		other := s.browser() // types an address of Acme's into the form
		pages = append(pages, s.returns(other, s.continues(other, s.waits(other, pairs...)), buyer))
	}
	for _, page := range pages {
		s.shows(page, "asks for an account of <strong>Org globex")
		if strings.Contains(page.body, "Continue as") {
			t.Errorf("Rosa may go on:\n%s", page.body)
		}
	}
	a := s.clicks(b, pages[0], "Sign in to Org globex")
	if query := globex.isAsked(a); query.Has("prompt") {
		t.Errorf("the provider is asked with %v", query)
	}
	s.gets(s.returns(b, a, outsider), outsider)
}

// Whoever has a session authenticates again at the provider that they came from, without a page.
func TestStraight_again(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	s.change(func(f *command.OrganizationFields) { f.Domains = []string{"acme.example", "sub.example"} })
	sub := s.subsidiary("sub.example")
	sub.both("bob", "bob@sub.example")
	b := s.enter("bob@sub.example")
	for _, test := range []struct {
		pairs          []string
		prompt, maxAge string
	}{
		{[]string{"prompt", "login"}, "login", ""},
		{[]string{"max_age", "0"}, "login", ""},
		{[]string{"max_age", "60"}, "", "60"},
		{[]string{"prompt", "login", "organization", "acme"}, "login", ""},
	} {
		s.ledger.Advance(10 * time.Minute)
		a := s.asks(b, test.pairs...)
		if query := sub.isAsked(a); query.Get("prompt") != test.prompt || query.Get("max_age") != test.maxAge || query.Get("login_hint") != "bob@sub.example" {
			t.Errorf("%v: the provider is asked with %v", test.pairs, query)
		}
		s.isFresh(s.told(s.returns(b, a, "bob@sub.example")).Get("code"))
	}
	s.shows(s.asks(b, "prompt", "select_account"), "Work e-mail") // the other account may be anywhere
}

// A provider's tile can lead into any application, and nowhere else.
func TestInitiate_targetOfAnApplication(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	s.begins("https://www.shop.example/login", false)
	for target, kept := range map[string]bool{
		"https://shop.example/reports?year=2026&of=a%20b": true, "https://www.shop.example/login": true,
		"https://shop.example/" + strings.Repeat("p", 600): true, "https://shop.example/" + strings.Repeat("p", 700): false,
		"https://shop.example.else.example/": false, "http://shop.example/": false, "https://shop.example@else.example/": false,
	} {
		b := s.browser()
		begun := s.initiate(b, http.MethodGet, "/login/initiate/"+string(s.connection), url.Values{"target_link_uri": {target}})
		if end := s.returns(b, begun, buyer); kept && end.header.Get("Location") != target || !kept && end.status != http.StatusOK {
			t.Errorf("%.60s: %d to %.60q", target, end.status, end.header.Get("Location"))
		}
	}
}

// The other region is reached through the application, which learns the issuer and nothing about the person.
func TestRegion_keepsTheApplication(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	b := s.browser()
	choose := func(way string) string {
		at, _ := s.start(b, url.Values{"region": {"eu"}, "email": {"rosa@eu.example"}, "return_to": {way}})
		return at
	}
	way := s.waits(b, "login_hint", "rosa@eu.example")
	if at := choose(way); !strings.HasPrefix(at, "https://eu.example.com/login?") {
		t.Errorf("without an initiate_login_uri: %s", at)
	}
	s.begins(shopLogin, false)
	for _, way := range []string{way, "/login/back/x?app=shop"} { // the second is what a refusal leaves of it
		if at := choose(way); at != shopLoginEU {
			t.Errorf("%.30s: %s", way, at)
		}
	}
	s.shows(s.get(b, "/login/acme?return_to="+url.QueryEscape(way)), `href="`+shopLoginEU+`"`)
}

// People of an organization that has moved come to the application with their new region.
func TestRegion_organizationHasMoved(t *testing.T) {
	t.Parallel()
	s := newShop(t, false)
	s.begins(shopLogin, false)
	s.movesAway()
	b := s.browser()
	for _, page := range []reply{s.asks(b, "organization", "acme.example"), s.continues(b, s.waits(b, "login_hint", buyer))} {
		if link := s.linkOf(page, "Go to sign-in"); link != shopLoginEU {
			t.Errorf("the link is %s", link)
		}
	}
}
