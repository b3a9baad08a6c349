package fsm

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const oneDay = directory.Time(24 * 3600 * 1_000_000)

func (l *ledger) applyDNSCheckResult(found bool) command.Result {
	l.Helper()
	return l.mustApply("acme", &command.CheckDomain{Name: "new.example", Challenge: "challenge", Found: found})
}

func TestDomains_followVerificationLifecycle(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.mustApply("acme", &command.PutDomain{Name: "new.example", Challenge: "challenge"})
	claim := func() *directory.Domain {
		domain, _ := l.organization("acme").Domain("new.example")
		return domain
	}
	if r := l.mustApply("acme", &command.PutDomain{Name: "new.example", Challenge: "challenge"}); r.Changed ||
		r.Version != claim().Version {
		t.Errorf("repeating the claim: %+v", r)
	}
	if r := l.mustApply("acme", &command.CheckDomain{Name: "new.example", Challenge: "old", Found: true}); r.Changed ||
		claim().State != directory.DomainPending {
		t.Errorf("a check for another challenge: %+v", r)
	}
	l.applyDNSCheckResult(false)
	if claim().Checked != l.now || claim().Misses != 0 {
		t.Errorf("a check that found nothing yet: %+v", claim())
	}
	before := l.acmeRecord().Version
	found := l.applyDNSCheckResult(true)
	if org := l.acmeRecord(); org.Version != found.Version || org.Version == before ||
		fmt.Sprint(org.Domains) != "[acme.example new.example]" {
		t.Errorf("organization %+v", org)
	}
	if r := l.mustApply("acme", &command.PutDomain{Name: "new.example", Challenge: "fresh"}); r.Changed ||
		claim().Challenge != "challenge" {
		t.Errorf("the claim of a verified domain: %+v", r)
	}
	for range 3 {
		l.applyDNSCheckResult(false)
		if claim().Misses == 1 {
			assertList(t, "messages", l.outboxLines(), "5 new.example verified", "5 new.example missed")
		}
		l.now += 3 * oneDay
	}
	if claim().State != directory.DomainVerified {
		t.Error("the domain was marked as lost too early")
	}
	l.applyDNSCheckResult(false)
	if org := l.acmeRecord(); claim().State != directory.DomainLost || fmt.Sprint(org.Domains) != "[acme.example]" {
		t.Errorf("claim %+v, organization %+v", claim(), org)
	}
	if _, ok := l.fsm.View().OrganizationByDomain("new.example"); ok {
		t.Error("a lost domain still resolves to the organization")
	}
	assertList(t, "messages", l.outboxLines(), "5 new.example lost") // the earlier messages have expired
	assertList(t, "audit", l.auditLines(), "domain.lost new.example", "domain.missed new.example",
		"domain.verified new.example", "domain.claimed new.example")
	l.mustApply("acme", &command.PutDomain{Name: "new.example", Challenge: "again"})
	if claim().State != directory.DomainPending || claim().Created != testEpoch {
		t.Errorf("a lost domain that is claimed again: %+v", claim())
	}
}

func TestDomains_belongToOneOrganization(t *testing.T) {
	l := newLedger(t).withAcme(0).raiseToLevel2()
	l.mustApply("other", &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "other", Domains: []string{"other.example"}},
	})
	for name, c := range map[string]struct {
		put  command.PutDomain
		want directory.Kind
	}{
		"invalid domain": {command.PutDomain{Name: "new", Challenge: "c"}, directory.KindInvalid},
		"no challenge":   {command.PutDomain{Name: "new.example"}, directory.KindInvalid},
		"long challenge": {
			command.PutDomain{Name: "new.example", Challenge: strings.Repeat("c", 256)}, directory.KindInvalid,
		},
		"domain of another organization": {command.PutDomain{Name: "other.example", Challenge: "c"}, directory.KindConflict},
		"no organization":                {command.PutDomain{}, directory.KindNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l.TB = t
			org := directory.OrganizationID("acme")
			if c.want == directory.KindNotFound {
				org = "nowhere"
			}
			l.mustReject(org, &c.put, c.want)
		})
	}
	l.TB = t
	l.mustReject("acme", &command.CheckDomain{Name: "new.example"}, directory.KindNotFound)
	l.mustReject("acme", &command.DeleteDomain{Name: "new.example"}, directory.KindNotFound)

	// Two organizations claim the same domain. Whichever verifies the domain first becomes its owner.
	put := &command.PutDomain{Name: "new.example", Challenge: "challenge"}
	l.mustApply("acme", put)
	l.mustApply("other", put)
	l.mustApply("other", &command.CheckDomain{Name: "new.example", Challenge: "challenge", Found: true})
	l.mustReject("acme", &command.CheckDomain{Name: "new.example", Challenge: "challenge", Found: true}, directory.KindConflict)
	l.applyDNSCheckResult(false) // DNS checks continue for acme's claim
	l.mustApply("other", &command.DeleteDomain{Name: "new.example"})
	l.applyDNSCheckResult(true)
	if holder, _ := l.fsm.View().OrganizationByDomain("new.example"); holder.Record().ID != "acme" {
		t.Errorf("the domain belongs to %s, want acme", holder.Record().ID)
	}

	// When an operator's update removes the domain, its claim is deleted too.
	l.mustApply("acme", &command.UpdateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: "acme", Domains: []string{"acme.example"}},
	})
	if _, ok := l.organization("acme").Domain("new.example"); ok {
		t.Error("the claim was not deleted")
	}
	// A domain assigned by the operator does not depend on a claim, so it remains after the claim is deleted.
	l.mustApply("acme", &command.PutDomain{Name: "acme.example", Challenge: "challenge"})
	l.mustApply("acme", &command.DeleteDomain{Name: "acme.example"})
	if got := fmt.Sprint(l.acmeRecord().Domains); got != "[acme.example]" {
		t.Errorf("domains %s", got)
	}
	for i := range directory.MaxDomains {
		l.mustApply("acme", &command.PutDomain{Name: fmt.Sprintf("d%d.example", i), Challenge: "challenge"})
	}
	l.mustReject("acme", put, directory.KindTooLarge)
	for i := range directory.MaxDomains - 1 {
		l.mustApply("acme", &command.CheckDomain{Name: fmt.Sprintf("d%d.example", i), Challenge: "challenge", Found: true})
	}
	l.mustReject("acme", &command.CheckDomain{Name: "d99.example", Challenge: "challenge", Found: true}, directory.KindTooLarge)
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestDeleteDomain_keepsAClaimThatWasVerifiedSinceItWasRead(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	read := l.mustApply("acme", &command.PutDomain{Name: "new.example", Challenge: "challenge"})
	verified := l.mustApply("acme", &command.CheckDomain{Name: "new.example", Challenge: "challenge", Found: true})
	l.mustReject("acme", &command.DeleteDomain{Name: "new.example", ExpectVersion: read.Version}, directory.KindStale)
	l.mustApply("acme", &command.DeleteDomain{Name: "new.example", ExpectVersion: verified.Version})
}
