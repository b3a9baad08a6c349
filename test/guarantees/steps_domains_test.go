package guarantees

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"domicile/test/tier"
)

// domainSteps lists the steps that add subdomains, correct claims and move users between domains.
var domainSteps = []stepKind{
	{2, (*stepContext).changeSubdomains},
	{2, (*stepContext).changeDomain},
	{1, (*stepContext).correctClaim},
}

// correctClaim replaces a mistyped claim, or tries to replace a domain that users sign in with.
func (sc *stepContext) correctClaim() {
	mistyped, corrected := sc.slug+"-typo.example", sc.slug+"-fixed.example"
	before := sc.now.organizationRecord().getStrings("domains")
	sc.newSubstep().runOperation(do.ClaimDomain.Spec, object{"name": mistyped})
	sc.runOperation(do.ClaimDomain.Spec, object{"name": corrected, "replaces": pick(sc, mistyped, sc.domains()[0])})
	if after := sc.now.organizationRecord().getStrings("domains"); !slices.Equal(before, after) {
		sc.fail(availability, "correcting a claim changed the verified domains", "%v, then %v", before, after)
	}
}

// changeSubdomains uses a parent in which nobody has an address, so that its removal leaves the rest of the model alone.
func (sc *stepContext) changeSubdomains() {
	parent := sc.slug + "-group.example"
	setDomains := func(domains []string) {
		sc.newSubstep().withActor(operator).runOperation(do.UpdateOrganization.Spec, object{"domains": domains})
	}
	current := func() []string { return sc.now.organizationRecord().getStrings("domains") }
	if !slices.Contains(current(), parent) && sc.randomBool(90) {
		setDomains(append(current(), parent))
	}
	names := []string{pick(sc, "uk.", "de.") + parent, pick(sc, "sales.uk."+parent, "fr."+parent, "fr."+parent, "uk."+sc.organizations[1].slug+".test")}
	before := current()
	if sc.runOperation(do.AddSubdomains.Spec, object{"names": names}, parent).isSuccess() {
		before = append(before, names...)
	}
	if want := slices.Compact(slices.Sorted(slices.Values(before))); !slices.Equal(want, slices.Sorted(slices.Values(current()))) {
		sc.fail(availability, "subdomains were not added all or none", "%v, want %v", current(), want)
	}
	switch roll := sc.rng.IntN(100); {
	case roll < 20:
		sc.newSubstep().runOperation(do.DeleteDomain.Spec, nil, names[0])
	case roll < 60:
		setDomains(slices.DeleteFunc(current(), func(name string) bool { return name == parent }))
	}
}

// checkSubdomains checks that no subdomain outlives its parent, whatever has removed the parent or brought the subdomain back.
func (t *transition) checkSubdomains() {
	parent, domains := t.slug+"-group.example", t.after.organizationRecord().getStrings("domains")
	isSubdomain := func(name string) bool { return strings.HasSuffix(name, "."+parent) }
	switch {
	case slices.Contains(domains, parent):
	case slices.ContainsFunc(domains, isSubdomain):
		t.fail(revocations, "a subdomain has outlived its parent", "%v", domains)
	case slices.ContainsFunc(t.before.organizationRecord().getStrings("domains"), isSubdomain):
		t.succeeded["subdomain that ends with its parent"]++
	}
}

// changeDomain moves the users of one domain to the other. The identity provider then usually renames their people.
func (sc *stepContext) changeDomain() {
	from, to := sc.domains()[0], sc.domains()[1]
	if sc.randomBool(40) {
		from, to = to, from
	}
	people := slices.DeleteFunc(sc.employees(), func(p *person) bool { return p.mailbox.domain != from })
	if early := pick(sc, people...); early != nil && sc.randomBool(30) {
		sc.followDomain(early, to)
	}
	predicted := sc.runPreview(do.MoveUsersToDomain.Spec, object{"to": to, "dry_run": true}, from)
	before := sc.now
	actual := sc.runOperation(do.MoveUsersToDomain.Spec, object{"to": to, "dry_run": false}, from)
	if actual.isSuccess() {
		sc.formerDomains[to] = from
	}
	if !predicted.isSuccess() || !actual.isSuccess() {
		return
	}
	for _, list := range []string{"moved", "skipped"} {
		if want, got := mustEncodeJSON(predicted.decodeJSON()[list]), mustEncodeJSON(actual.decodeJSON()[list]); want != got {
			sc.fail(previews, "the move differs from its preview in "+list, "%s, then %s", want, got)
		}
	}
	want, got := map[string]string{}, map[string]string{}
	for _, user := range actual.decodeJSON().getObjects("moved") {
		if !user.getBool("deleted") { // A deleted user who returned would be a change that the move does not report.
			want[user.id()] = user.getString("to")
		}
	}
	for _, old := range before.resources["user"] {
		if user := sc.now.findResource("user", old.id()); primaryEmail(user) != primaryEmail(old) {
			got[old.id()] = primaryEmail(user)
			sc.checkMovedUser(before, old, user)
		}
	}
	if !maps.Equal(want, got) {
		sc.fail(previews, "other addresses changed than the move reports", "%v, want %v", got, want)
	}
	for _, p := range people {
		if p.mailbox.domain == from && sc.randomBool(50) {
			sc.followDomain(p, to)
		}
	}
}

// followDomain gives a person the same address in another domain, unless a colleague has it.
func (sc *stepContext) followDomain(p *person, domain string) {
	address := p.mailbox.inDomain(domain)
	if slices.ContainsFunc(sc.employees(), func(other *person) bool { return other.mailbox == address }) {
		return
	}
	p.mailbox, p.aliases = address, nil
	sc.assignLogin(p, p.login)
	sc.note("%v is now %s", p, p.email())
	sc.maybeSignIn(p)
}

// inDomain returns the address with the same local part in the other domain. A handle has another local part in each domain, so this
// needs the handle that has them the other way round.
func (m mailbox) inDomain(domain string) mailbox {
	if h := m.handle; h.mirrored == nil {
		h.mirrored = &handle{
			addresses: map[string]*marker{domain: h.addresses[m.domain], m.domain: h.addresses[domain]}, login: h.login, mirrored: h,
		}
	}
	return mailbox{m.handle.mirrored, domain}
}

func (sc *stepContext) checkMovedUser(before *observation, old, user object) {
	sc.succeeded["user in another domain"]++
	address, record := primaryEmail(user), before.organizationRecord()
	isOthers := func(other object) bool { return other.id() != user.id() && namesOf(other).has(address) }
	switch {
	case old["source"] != "jit" && old["source"] != "invited":
		sc.fail(rightPerson, "a user whom the owners do not manage was moved", "%s", sc.describe(old))
	case slices.ContainsFunc(before.allUsers(), isOthers), slices.Contains(record.getStrings("break_glass"), address):
		sc.fail(rightPerson, "a moved user got somebody else's address", "%s", sc.describe(user))
	case old["role"] == "owner" || old["role"] == "administrator":
		sc.fail(rightPerson, "an owner or administrator was moved with the others", "%s", sc.describe(old))
	case old.getBool("email_unverified"):
		sc.fail(rightPerson, "a move has verified an address", "%s", sc.describe(user))
	case isActive(old) != isActive(user), old["role"] != user["role"]:
		sc.fail(leavers, "a move has changed a user's access", "%s", sc.describe(old, user))
	}
}

// formerName returns a name in the domain from which its domain's users were moved, or else the name itself.
func (m *decisionModel) formerName(name string) string {
	if local, domain, _ := strings.Cut(name, "@"); m.formerDomains[domain] != "" {
		return local + "@" + m.formerDomains[domain]
	}
	return name
}

// formerly returns what an account sent before a change of domain.
func (m *decisionModel) formerly(sent *assertion) *assertion {
	former := *sent
	for _, name := range []*string{&former.nameID, &former.userName, &former.address, &former.unverifiedAddress} {
		*name = m.formerName(*name)
	}
	return &former
}

// usersConcernedBy returns the users to whom an account points, and the leavers to whom it pointed before a change of domain.
func (t *transition) usersConcernedBy(sent *assertion) []object {
	return t.before.filterUsers(func(user object) bool {
		return t.isPointedToBy(sent)(user) || isRemoved(user) && t.isPointedToBy(t.formerly(sent))(user)
	})
}

// isRefusedInFormerDomain leaves out an account that has a link, because it may be a namesake's.
func (t *transition) isRefusedInFormerDomain(sent *assertion) bool {
	isOwn := func(link object) bool {
		return link["connection"] == sent.connection && hasSubject(link, sent.subject())
	}
	return t.isRefusedAccount(t.formerly(sent)) && !slices.ContainsFunc(t.before.resources["link"], isOwn)
}

// checkFormerDomain checks that the account of a new user was not a leaver's or an erased user's before a change of domain.
func (t *transition) checkFormerDomain() {
	former := t.formerly(t.signIn.sent)
	if former.isSameAs(t.signIn.sent) {
		return
	}
	t.checkNotErased(former)
	for _, user := range t.before.filterUsers(t.belongsTo(t.signIn.person)) {
		if isRemoved(user) && t.surelyLooksLike(user, former) {
			t.fail(leavers, "a leaver got a new user in another domain", "%s", t.describeSignIn())
		}
	}
}

func TestDomainSteps_keepTheGuarantees(t *testing.T) {
	t.Parallel()
	for seed := range tier.Count[uint64](1, 6) {
		runScript(t, seed+1, func(sc *stepContext) {
			for range 4 {
				sc.newSubstep().changeDomain()
				sc.newSubstep().changeSubdomains()
				sc.newSubstep().rename()
			}
		})
	}
}

// An erased user and a user whom SCIM has deactivated keep their old addresses, and their accounts get the new domain.
func TestDomainChange_keepsOutLeaversWhoseAccountsStillWork(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		from, to := sc.domains()[0], sc.domains()[1]
		sc.useSAMLByName(from, (*person).email)
		sc.mustRun(do.DeleteConnection.Spec, nil, sc.now.connectionsFor(to)[0].id())
		sc.mustRun(do.UpdateConnection.Spec, object{"just_in_time": true, "domains": []string{from, to}}, sc.now.connectionsFor(from)[0].id())
		erased, deactivated := sc.newPerson(mailbox{sc.handles[6], from}), sc.newPerson(mailbox{sc.handles[7], from})
		user := sc.newSubstep().signIn(erased)
		sc.mustRun(do.DeleteUser.Spec, nil, user)
		sc.next.sentAgain = []*marker{erased.marker, erased.mailbox.marker(), erased.login.login}
		sc.mustRun(do.EraseUser.Spec, nil, user)
		sc.provision(deactivated)
		sc.deactivate(sc.pickUserOf(deactivated))
		sc.mustRun(do.MoveUsersToDomain.Spec, object{"to": to, "dry_run": false}, from)
		sc.formerDomains[to] = from
		erased.mailbox, deactivated.mailbox = erased.mailbox.inDomain(to), deactivated.mailbox.inDomain(to)
		sc.expectOutcome(erased, "held")
		sc.expectOutcome(deactivated, "inactive")
	})
}
