package admin_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/egress/dnstest"
)

const day = 24 * time.Hour

func (h *harness) claimDomain(t *testing.T, org, name string) api.Domain {
	t.Helper()
	return run(t, h, api.Do.ClaimDomain, asOwner(org), api.NewDomain{Name: name})
}

func (h *harness) verify(t *testing.T, org, name, want string) api.Domain {
	t.Helper()
	domain := run(t, h, api.Do.VerifyDomain, asOwner(org, name))
	if domain.Look.Outcome != want {
		t.Fatalf("%s: %+v, want %s", name, domain.Look, want)
	}
	return domain
}

func TestDomain_proof(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	claim := h.claimDomain(t, org, " Acme.Example ")
	record := *claim.Record
	if record.Type != "TXT" || record.Name != "_domicile-challenge.acme.example" || !strings.HasPrefix(record.Value, "domicile-verification=") ||
		len(record.Value) != len("domicile-verification=")+52 || claim.Belongs || claim.State != "pending" {
		t.Fatalf("claim %+v", claim)
	}
	if again := h.claimDomain(t, org, "acme.example"); *again.Record != record {
		t.Fatal("a second claim has another record")
	}
	seen := h.verify(t, org, "acme.example", "missing").Look.Resolvers
	if len(seen) != 1 || len(seen[0].Records) != 0 || seen[0].Problem != "" {
		t.Fatalf("nothing there: %+v", seen)
	}
	h.dns.Set(record.Name, "v=spf1 -all", "domicile-verification=wrong\x07ä")
	seen = h.verify(t, org, "acme.example", "missing").Look.Resolvers
	if !slices.Equal(seen[0].Records, []string{"v=spf1 -all", "domicile-verification=wrong??"}) {
		t.Fatalf("shown %q", seen[0].Records)
	}
	h.dns.SetStrings(record.Name, record.Value[:30], record.Value[30:])
	if proved := h.verify(t, org, "acme.example", "found"); proved.State != "verified" || !proved.Belongs || proved.Verified == nil {
		t.Fatalf("proved: %+v", proved)
	}
	if got := run(t, h, api.Do.GetOrganization, at(org)); !slices.Equal(got.Domains, []string{"acme.example"}) {
		t.Fatalf("the organization has %v", got.Domains)
	}
	run(t, h, api.Do.DeleteDomain, asOwner(org, "acme.example"))
	if got := run(t, h, api.Do.GetOrganization, at(org)); len(got.Domains) != 0 {
		t.Fatalf("the organization still has %v", got.Domains)
	}
	refused(t, h, api.Do.DeleteDomain, asOwner(org, "acme.example"), directory.KindNotFound, "")
	refused(t, h, api.Do.VerifyDomain, asOwner(org, "acme.example"), directory.KindNotFound, "")
}

// Somebody who proves a domain first has it; the others are told what to do.
func TestDomain_conflict(t *testing.T) {
	h := newHarness(t)
	first, second := h.organization(t, "first"), h.organization(t, "second")
	a, b := h.claimDomain(t, first, "acme.example"), h.claimDomain(t, second, "acme.example")
	h.dns.Set(a.Record.Name, a.Record.Value, b.Record.Value)
	h.verify(t, first, "acme.example", "found")
	words := refused(t, h, api.Do.VerifyDomain, asOwner(second, "acme.example"), directory.KindConflict, "name")
	if !strings.Contains(words, "the operator of the service can help") || strings.Contains(words, "first") {
		t.Fatal(words)
	}
	refused(t, h, api.Do.ClaimDomain, asOwner(h.organization(t, "third")), directory.KindConflict, "name", api.NewDomain{Name: "acme.example"})
}

func TestClaimDomain_refusals(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	for _, name := range []string{
		"", "acme", "acme..example", "*.acme.example", "acme.example.", "\u212aacme.example", "ａcme.example", "xn--a.example",
		"_dmarc.acme.example", "https://acme.example", "a@acme.example", "com", "co.uk", "github.io", "gmail.com", "mail.gmail.com",
		"yahoo.co.uk", strings.Repeat(strings.Repeat("a", 60)+".", 4) + "example", "192.0.2.1", "acme.example\x00",
	} {
		refused(t, h, api.Do.ClaimDomain, asOwner(org), directory.KindInvalid, "name", api.NewDomain{Name: name})
	}
	for _, name := range []string{"acme.example", "it.acme.co.uk", "xn--bcher-kva.example", "bücher.example", "BÜCHER.example", "acme.github.io"} {
		h.claimDomain(t, org, name)
	}
	refused(t, h, api.Do.ClaimDomain, at("nobody"), directory.KindNotFound, "", api.NewDomain{Name: "acme.example"})
}

func TestClaimDomain_bound(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	for i := range directory.MaxDomains {
		h.claimDomain(t, org, fmt.Sprintf("d%d.example", i))
	}
	refused(t, h, api.Do.ClaimDomain, asOwner(org), directory.KindTooLarge, "domain", api.NewDomain{Name: "more.example"})
	h.claimDomain(t, org, "d7.example")
}

func TestDomain_acceptedByTheOperator(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	run(t, h, api.Do.UpdateOrganization, at(org), change(`{"domains": ["acme.example"]}`))
	claims := run(t, h, api.Do.ListDomains, at(org)).Domains
	if len(claims) != 1 || claims[0].State != "accepted" || !claims[0].Belongs || claims[0].Record != nil {
		t.Fatalf("claims %+v", claims)
	}
	refused(t, h, api.Do.DeleteDomain, asOwner(org, "acme.example"), directory.KindConflict, "")
	refused(t, h, api.Do.VerifyDomain, asOwner(org, "acme.example"), directory.KindNotFound, "")
	if claim := h.claimDomain(t, org, "acme.example"); claim.Record == nil || !claim.Belongs {
		t.Fatalf("claimed %+v", claim)
	}
}

// Resolvers have to agree, and one that fails says nothing.
func TestVerifyDomain_severalResolvers(t *testing.T) {
	for name, test := range map[string]struct {
		set  func(record, value string, a, b *dnstest.Server)
		want string
	}{
		"both":         {func(r, v string, a, b *dnstest.Server) { a.Set(r, v); b.Set(r, v) }, "found"},
		"one":          {func(r, v string, a, _ *dnstest.Server) { a.Set(r, v) }, "unclear"},
		"none":         {func(string, string, *dnstest.Server, *dnstest.Server) {}, "missing"},
		"one fails":    {func(r, v string, a, b *dnstest.Server) { a.Set(r, v); b.Feel(dnstest.Failing) }, "found"},
		"one is quiet": {func(r, v string, a, b *dnstest.Server) { a.Feel(dnstest.Silent); b.Set(r, v) }, "found"},
		"both fail":    {func(_, _ string, a, b *dnstest.Server) { a.Feel(dnstest.Failing); b.Feel(dnstest.Refusing) }, "unclear"},
	} {
		t.Run(name, func(t *testing.T) {
			h, other := newHarness(t), dnstest.New(t)
			h.open(t, h.dns, other)
			org := h.organization(t, "acme")
			record := h.claimDomain(t, org, "acme.example").Record
			test.set(record.Name, record.Value, h.dns, other)
			claim := h.verify(t, org, "acme.example", test.want)
			if len(claim.Look.Resolvers) != 2 || claim.Belongs != (test.want == "found") || (claim.Checked == nil) != (test.want == "unclear") {
				t.Fatalf("claim %+v after %+v", claim, claim.Look)
			}
		})
	}
}

func TestRecheckDomains(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	for _, name := range []string{"a.example", "b.example", "c.example"} {
		record := h.claimDomain(t, org, name).Record
		h.dns.Set(record.Name, record.Value)
		h.verify(t, org, name, "found")
	}
	h.claimDomain(t, org, "pending.example")
	recheck := func(ahead time.Duration) {
		t.Helper()
		h.ledger.Advance(ahead)
		if err := h.RecheckDomains(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	want := func(name, state string, belongs bool, misses int) {
		t.Helper()
		domain := run(t, h, api.Do.GetDomain, at(org, name))
		stored, _ := h.stored(org).Domain(name)
		if domain.State != state || domain.Belongs != belongs || int(stored.Misses) != misses {
			t.Fatalf("%s: %+v after %d misses", name, domain, stored.Misses)
		}
	}
	asked := h.dns.Asked("udp")
	recheck(6 * day)
	if h.dns.Asked("udp") != asked {
		t.Fatal("looked too early")
	}
	h.dns.Set(directory.ChallengeName("b.example"))
	recheck(day + time.Hour)
	if questions := h.dns.Asked("udp") - asked; questions != 3 {
		t.Fatalf("%d questions", questions)
	}
	want("a.example", "verified", true, 0)
	want("b.example", "verified", true, 1)
	h.dns.Feel(dnstest.Failing)
	recheck(8 * day)
	want("b.example", "verified", true, 1) // a failing resolver is no miss
	h.dns.Feel(dnstest.Truthful)
	recheck(0)
	recheck(day + time.Hour)
	want("a.example", "verified", true, 0)
	want("b.example", "lost", false, 3)
	if claim := h.claimDomain(t, org, "b.example"); claim.State != "pending" {
		t.Fatalf("a lost domain claimed again is %+v", claim)
	}
}

// The job fails with the ledger, and goes on without a claim that went meanwhile.
func TestRecheckDomains_failures(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	record := h.claimDomain(t, org, "a.example").Record
	h.dns.Set(record.Name, record.Value)
	h.verify(t, org, "a.example", "found")
	h.ledger.Advance(8 * day)
	for _, test := range []struct {
		err   error
		fails bool
	}{
		{directory.Unavailable(time.Second, nil, "no leader"), true},
		{directory.Errorf(directory.KindNotFound, "", "gone"), false},
		{directory.Errorf(directory.KindConflict, "domain", "taken"), false},
	} {
		h.ledger.Before(func(c command.Command) error {
			if _, checks := c.Payload.(*command.CheckDomain); !checks {
				return errors.New("another command")
			}
			return test.err
		})
		if err := h.RecheckDomains(t.Context()); (err != nil) != test.fails {
			t.Errorf("%v made %v", test.err, err)
		}
	}
}

// TestField_typed02_recordAsTyped: a record proves the domain in every way in which people bring it into a form.
func TestField_typed02_recordAsTyped(t *testing.T) {
	h := newHarness(t)
	for i, typed := range []string{
		`"%s"`, `“%s”`, "„%s“", "\x93%s\x94", `'%s'`, `\"%s\"`, " %s\u00a0", "TXT %s", "=%s;",
	} {
		org, name := h.organization(t, fmt.Sprintf("typed%d", i)), fmt.Sprintf("typed%d.example", i)
		record := h.claimDomain(t, org, name).Record
		h.dns.Set(record.Name, fmt.Sprintf(typed, record.Value))
		if look := h.verify(t, org, name, "found").Look; !look.Resolvers[0].Found {
			t.Errorf("%q: %+v", typed, look)
		}
	}
	org := h.organization(t, "acme")
	record := h.claimDomain(t, org, "acme.example").Record
	for _, whole := range []string{record.Value[:40] + `" "` + record.Value[40:], strings.ToUpper(record.Value), strings.TrimPrefix(record.Value, "domicile-verification=")} {
		h.dns.Set(record.Name, whole)
		h.verify(t, org, "acme.example", "found")
	}
	for _, wrong := range []string{record.Value[:len(record.Value)-1], strings.Replace(record.Value, "=", "=x", 1)[:len(record.Value)], "domicile-verification="} {
		h.dns.Set(record.Name, wrong)
		h.verify(t, org, "acme.example", "missing")
	}
}

// TestField_typed02_recordElsewhere: a record at a name that a form made is found, and the answer says what to enter.
func TestField_typed02_recordElsewhere(t *testing.T) {
	h := newHarness(t)
	org := h.organization(t, "acme")
	for _, test := range []struct{ domain, at, enter string }{
		{"acme.example", "_domicile-challenge.acme.example.acme.example", "_domicile-challenge"},
		{"acme.example", "acme.example", "_domicile-challenge"},
		{"it.acme.example", "_domicile-challenge.it.acme.example.acme.example", "_domicile-challenge.it"},
		{"it.acme.example", "_domicile-challenge.it.acme.example.it.acme.example", "_domicile-challenge"},
		{"it.acme.example", "_domicile-challenge.acme.example", "_domicile-challenge.it"},
		{"a.b.c.d.e.f.acme.co.uk", "a.b.c.d.e.f.acme.co.uk", "_domicile-challenge.a.b.c.d.e.f"},
	} {
		record := h.claimDomain(t, org, test.domain).Record
		h.dns.Set(test.at, record.Value)
		if look := h.verify(t, org, test.domain, "missing").Look; look.FoundAt != test.at || look.Enter != test.enter {
			t.Errorf("%s: %+v, want %s", test.at, look, test.enter)
		}
		h.dns.Set(test.at)
	}
	if look := h.verify(t, org, "acme.example", "missing").Look; look.FoundAt != "" || look.Enter != "" {
		t.Errorf("there is no record: %+v", look)
	}
}
