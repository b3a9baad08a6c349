package connection_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/egress/dnstest"
)

const day = 24 * time.Hour

func (h *harness) verifyDomain(t *testing.T, org, name, want string) api.Domain {
	t.Helper()
	domain := apitest.Run(t, h, api.Do.VerifyDomain, apitest.AsOwner(org, name))
	if domain.CheckResult.Outcome != want {
		t.Fatalf("%s: %+v, want %s", name, domain.CheckResult, want)
	}
	return domain
}

func TestDomain_isVerifiedByTXTRecord(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	claim := h.ClaimDomain(t, org, " Acme.Example ")
	record := *claim.Record
	if record.Type != "TXT" || record.Name != "_domicile-challenge.acme.example" ||
		!strings.HasPrefix(record.Value, "domicile-verification=") ||
		len(record.Value) != len("domicile-verification=")+52 || claim.Belongs || claim.State != "pending" {
		t.Fatalf("claim %+v", claim)
	}
	if second := h.ClaimDomain(t, org, "acme.example"); *second.Record != record {
		t.Fatal("claiming the domain again returned a different record")
	}
	seen := h.verifyDomain(t, org, "acme.example", "missing").CheckResult.Resolvers
	if len(seen) != 1 || len(seen[0].Records) != 0 || seen[0].Problem != "" {
		t.Fatalf("without a record: %+v", seen)
	}
	h.DNS.SetTXT(record.Name, "v=spf1 -all", "domicile-verification=wrong\x07ä")
	seen = h.verifyDomain(t, org, "acme.example", "missing").CheckResult.Resolvers
	if !slices.Equal(seen[0].Records, []string{"v=spf1 -all", "domicile-verification=wrong??"}) {
		t.Fatalf("got records %q", seen[0].Records)
	}
	h.DNS.SetTXTStrings(record.Name, record.Value[:30], record.Value[30:])
	if verified := h.verifyDomain(t, org, "acme.example", "found"); verified.State != "verified" || !verified.Belongs ||
		verified.Verified == nil {
		t.Fatalf("after verification: %+v", verified)
	}
	if got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org)); !slices.Equal(got.Domains,
		[]string{"acme.example"}) {
		t.Fatalf("the organization has %v", got.Domains)
	}
	apitest.Run(t, h, api.Do.DeleteDomain, apitest.AsOwner(org, "acme.example"))
	if got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org)); len(got.Domains) != 0 {
		t.Fatalf("the organization still has %v", got.Domains)
	}
	apitest.WantRejected(t, h, api.Do.DeleteDomain, apitest.AsOwner(org, "acme.example"), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.VerifyDomain, apitest.AsOwner(org, "acme.example"), directory.KindNotFound, "")
}

// A domain belongs to the first organization that verifies it. Other organizations get an error that explains what to
// do.
func TestDomain_firstVerificationWins(t *testing.T) {
	h := newHarness(t)
	first := h.CreateOrganization(t, "first")
	second := h.CreateOrganization(t, "second")
	a := h.ClaimDomain(t, first, "acme.example")
	b := h.ClaimDomain(t, second, "acme.example")
	h.DNS.SetTXT(a.Record.Name, a.Record.Value, b.Record.Value)
	h.verifyDomain(t, first, "acme.example", "found")
	msg := apitest.WantRejected(t, h, api.Do.VerifyDomain, apitest.AsOwner(second, "acme.example"),
		directory.KindConflict, "name")
	if !strings.Contains(msg, "contact the service operator") || strings.Contains(msg, "first") {
		t.Fatal(msg)
	}
	apitest.WantRejected(t, h, api.Do.ClaimDomain, apitest.AsOwner(h.CreateOrganization(t, "third")),
		directory.KindConflict, "name", api.NewDomain{Name: "acme.example"})
}

func TestClaimDomain_rejectsInvalidNames(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for _, name := range []string{
		"", "acme", "acme..example", "*.acme.example", "acme.example.", "\u212aacme.example", "ａcme.example", "xn--a.example",
		"_dmarc.acme.example", "https://acme.example", "a@acme.example", "com", "co.uk", "github.io", "gmail.com",
		"mail.gmail.com",
		"yahoo.co.uk", strings.Repeat(strings.Repeat("a", 60)+".", 4) + "example", "192.0.2.1", "acme.example\x00",
	} {
		apitest.WantRejected(t, h, api.Do.ClaimDomain, apitest.AsOwner(org), directory.KindInvalid, "name",
			api.NewDomain{Name: name})
	}
	for _, name := range []string{
		"acme.example", "it.acme.co.uk", "xn--bcher-kva.example", "bücher.example", "BÜCHER.example", "acme.github.io",
	} {
		h.ClaimDomain(t, org, name)
	}
	apitest.WantRejected(t, h, api.Do.ClaimDomain, apitest.AsOperator("nobody"), directory.KindNotFound, "",
		api.NewDomain{Name: "acme.example"})
}

func TestClaimDomain_enforcesLimit(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for i := range directory.MaxDomains {
		h.ClaimDomain(t, org, fmt.Sprintf("d%d.example", i))
	}
	apitest.WantRejected(t, h, api.Do.ClaimDomain, apitest.AsOwner(org), directory.KindTooLarge, "domain",
		api.NewDomain{Name: "more.example"})
	h.ClaimDomain(t, org, "d7.example")
}

func TestDomain_operatorCanSkipVerification(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"domains": ["acme.example"]}`))
	claims := apitest.Run(t, h, api.Do.ListDomains, apitest.AsOperator(org)).Domains
	if len(claims) != 1 || claims[0].State != "accepted" || !claims[0].Belongs || claims[0].Record != nil {
		t.Fatalf("claims %+v", claims)
	}
	apitest.WantRejected(t, h, api.Do.DeleteDomain, apitest.AsOwner(org, "acme.example"), directory.KindConflict, "")
	apitest.WantRejected(t, h, api.Do.VerifyDomain, apitest.AsOwner(org, "acme.example"), directory.KindNotFound, "")
	if claim := h.ClaimDomain(t, org, "acme.example"); claim.Record == nil || !claim.Belongs {
		t.Fatalf("claimed %+v", claim)
	}
}

// Failing resolvers are ignored, and the remaining resolvers must agree.
func TestVerifyDomain_requiresResolversToAgree(t *testing.T) {
	for name, test := range map[string]struct {
		set  func(record, value string, a, b *dnstest.Server)
		want string
	}{
		"both": {func(r, v string, a, b *dnstest.Server) {
			a.SetTXT(r, v)
			b.SetTXT(r, v)
		}, "found"},
		"one":  {func(r, v string, a, _ *dnstest.Server) { a.SetTXT(r, v) }, "unclear"},
		"none": {func(string, string, *dnstest.Server, *dnstest.Server) {}, "missing"},
		"one fails": {func(r, v string, a, b *dnstest.Server) {
			a.SetTXT(r, v)
			b.SetMode(dnstest.Failing)
		}, "found"},
		"one times out": {func(r, v string, a, b *dnstest.Server) {
			a.SetMode(dnstest.Silent)
			b.SetTXT(r, v)
		}, "found"},
		"both fail": {func(_, _ string, a, b *dnstest.Server) {
			a.SetMode(dnstest.Failing)
			b.SetMode(dnstest.Refusing)
		}, "unclear"},
	} {
		t.Run(name, func(t *testing.T) {
			h, other := newHarness(t), dnstest.New(t)
			h.Restart(t, h.DNS, other)
			org := h.CreateOrganization(t, "acme")
			record := h.ClaimDomain(t, org, "acme.example").Record
			test.set(record.Name, record.Value, h.DNS, other)
			claim := h.verifyDomain(t, org, "acme.example", test.want)
			if len(claim.CheckResult.Resolvers) != 2 || claim.Belongs != (test.want == "found") ||
				(claim.Checked == nil) != (test.want == "unclear") {
				t.Fatalf("claim %+v after %+v", claim, claim.CheckResult)
			}
		})
	}
}

func TestRecheckDomains_completesAutomaticActivation(t *testing.T) {
	for name, test := range map[string]struct {
		autoActivate bool
		delay        time.Duration
		want         bool
	}{
		"record appears later": {true, 6 * day, true},
		"abandoned request":    {true, 8 * day, false},
		"setting off":          {false, time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			settings := h.Ledger.FSM.View().Settings()
			fields := command.SettingsFields(settings.SettingsFields)
			fields.AutoActivate = test.autoActivate
			h.Ledger.MustApply("", &command.PutSettings{ExpectVersion: settings.Version, SettingsFields: fields})
			org := h.CreateOrganization(t, "acme")
			id, record := directory.OrganizationID(org), h.ClaimDomain(t, org, "acme.example").Record
			draft := h.Ledger.MustApply(id, &command.PutConnectionRequest{
				ID: "request", Connection: "first", ConnectionRequestChoices: directory.ConnectionRequestChoices{
					Issuer: "https://idp.example", ClientID: "client", Domains: []string{"acme.example"},
					ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
				},
			})
			h.Ledger.MustApply(id, &command.RecordTestSignIn{ID: "request", ExpectVersion: draft.Version})
			h.Ledger.MustApply(id, &command.StepConnectionRequest{
				ID: "request", ExpectVersion: draft.Version, To: directory.ConnectionRequestSubmitted,
			})
			recheck := func(want bool) {
				t.Helper()
				err := h.RecheckDomains(t.Context())
				o := h.StoredOrganization(org)
				verified := slices.Contains(o.Record().Domains, "acme.example")
				if err != nil || verified != want || o.HasEnabledConnection() != want {
					t.Fatalf("verified: %t, connected: %t, error: %v; want %t", verified, o.HasEnabledConnection(), err, want)
				}
			}
			recheck(false)
			h.Ledger.Advance(test.delay)
			h.DNS.SetTXT(record.Name, record.Value)
			recheck(test.want)
		})
	}
}

func TestRecheckDomains_detectsRemovedRecord(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for _, name := range []string{"a.example", "b.example", "c.example"} {
		record := h.ClaimDomain(t, org, name).Record
		h.DNS.SetTXT(record.Name, record.Value)
		h.verifyDomain(t, org, name, "found")
	}
	h.ClaimDomain(t, org, "pending.example")
	recheck := func(ahead time.Duration) {
		t.Helper()
		h.Ledger.Advance(ahead)
		if err := h.RecheckDomains(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	want := func(name, state string, belongs bool, misses int) {
		t.Helper()
		domain := apitest.Run(t, h, api.Do.GetDomain, apitest.AsOperator(org, name))
		stored, _ := h.StoredOrganization(org).Domain(name)
		if domain.State != state || domain.Belongs != belongs || int(stored.Misses) != misses {
			t.Fatalf("%s: %+v after %d misses", name, domain, stored.Misses)
		}
	}
	queriesBefore := h.DNS.QueryCount("udp")
	recheck(6 * day)
	if h.DNS.QueryCount("udp") != queriesBefore {
		t.Fatal("domains were rechecked too early")
	}
	h.DNS.SetTXT(directory.ChallengeName("b.example"))
	recheck(day + time.Hour)
	if queries := h.DNS.QueryCount("udp") - queriesBefore; queries != 3 {
		t.Fatalf("got %d DNS queries, want 3", queries)
	}
	want("a.example", "verified", true, 0)
	want("b.example", "verified", true, 1)
	h.DNS.SetMode(dnstest.Failing)
	recheck(8 * day)
	want("b.example", "verified", true, 1) // a resolver failure does not count as a missing record
	h.DNS.SetMode(dnstest.Normal)
	recheck(0)
	recheck(day + time.Hour)
	want("a.example", "verified", true, 0)
	want("b.example", "lost", false, 3)
	if claim := h.ClaimDomain(t, org, "b.example"); claim.State != "pending" {
		t.Fatalf("after claiming a lost domain again: %+v", claim)
	}
}

// The job fails if the ledger is unavailable. It ignores errors that affect only one domain claim, such as a claim that
// was just deleted.
func TestRecheckDomains_returnsOnlyLedgerErrors(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	record := h.ClaimDomain(t, org, "a.example").Record
	h.DNS.SetTXT(record.Name, record.Value)
	h.verifyDomain(t, org, "a.example", "found")
	h.Ledger.Advance(8 * day)
	for _, test := range []struct {
		err   error
		fails bool
	}{
		{directory.Unavailable(time.Second, nil, "no leader"), true},
		{directory.Errorf(directory.KindNotFound, "", "gone"), false},
		{directory.Errorf(directory.KindConflict, "domain", "taken"), false},
	} {
		h.Ledger.SetBeforeApplyHook(func(c command.Command) error {
			if _, ok := c.Payload.(*command.CheckDomain); !ok {
				return errors.New("another command")
			}
			return test.err
		})
		if err := h.RecheckDomains(t.Context()); (err != nil) != test.fails {
			t.Errorf("with ledger error %v: got %v", test.err, err)
		}
	}
}

// Verification tolerates the mistakes that users commonly make when they paste the record into a DNS provider's form.
func TestVerifyDomain_toleratesFormattingMistakes(t *testing.T) {
	h := newHarness(t)
	for i, format := range []string{
		`"%s"`, `“%s”`, "„%s“", "\x93%s\x94", `'%s'`, `\"%s\"`, " %s\u00a0", "TXT %s", "=%s;",
	} {
		org := h.CreateOrganization(t, fmt.Sprintf("typed%d", i))
		name := fmt.Sprintf("typed%d.example", i)
		record := h.ClaimDomain(t, org, name).Record
		h.DNS.SetTXT(record.Name, fmt.Sprintf(format, record.Value))
		if result := h.verifyDomain(t, org, name, "found").CheckResult; !result.Resolvers[0].Found {
			t.Errorf("%q: %+v", format, result)
		}
	}
	org := h.CreateOrganization(t, "acme")
	record := h.ClaimDomain(t, org, "acme.example").Record
	for _, valid := range []string{
		record.Value[:40] + `" "` + record.Value[40:], strings.ToUpper(record.Value),
		strings.TrimPrefix(record.Value, "domicile-verification="),
	} {
		h.DNS.SetTXT(record.Name, valid)
		h.verifyDomain(t, org, "acme.example", "found")
	}
	for _, invalid := range []string{
		record.Value[:len(record.Value)-1], strings.Replace(record.Value, "=", "=x", 1)[:len(record.Value)],
		"domicile-verification=",
	} {
		h.DNS.SetTXT(record.Name, invalid)
		h.verifyDomain(t, org, "acme.example", "missing")
	}
}

// If the record was created under the wrong name, the response says where the record was found and which name to enter
// instead.
func TestVerifyDomain_findsMisplacedRecord(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	for _, test := range []struct{ domain, at, enter string }{
		{"acme.example", "_domicile-challenge.acme.example.acme.example", "_domicile-challenge"},
		{"acme.example", "acme.example", "_domicile-challenge"},
		{"it.acme.example", "_domicile-challenge.it.acme.example.acme.example", "_domicile-challenge.it"},
		{"it.acme.example", "_domicile-challenge.it.acme.example.it.acme.example", "_domicile-challenge"},
		{"it.acme.example", "_domicile-challenge.acme.example", "_domicile-challenge.it"},
		{"a.b.c.d.e.f.acme.co.uk", "a.b.c.d.e.f.acme.co.uk", "_domicile-challenge.a.b.c.d.e.f"},
	} {
		record := h.ClaimDomain(t, org, test.domain).Record
		h.DNS.SetTXT(test.at, record.Value)
		if result := h.verifyDomain(t, org, test.domain, "missing").CheckResult; result.FoundAt != test.at ||
			result.RelativeName != test.enter {
			t.Errorf("%s: %+v, want %s", test.at, result, test.enter)
		}
		h.DNS.SetTXT(test.at)
	}
	if result := h.verifyDomain(t, org, "acme.example", "missing").CheckResult; result.FoundAt != "" ||
		result.RelativeName != "" {
		t.Errorf("without a record: %+v", result)
	}
}
