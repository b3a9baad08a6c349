package recovery

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

type settings = directory.OrganizationFields

// restoreSettings restores the organization's settings. It skips the root user's email address, the break-glass
// addresses, and the settings that the operator controls (slug, plan, suspension, SCIM and reference ID).
func (p *planner) restoreSettings() {
	old, current := p.then.Record().OrganizationFields, p.now.Record().OrganizationFields
	old.Slug = current.Slug
	old.Plan = current.Plan
	old.Suspended = current.Suspended
	old.Profile = current.Profile
	old.SCIM = current.SCIM
	old.SCIMPaused = current.SCIMPaused
	old.ReferenceID = current.ReferenceID
	old.Domains = current.Domains
	old.RootEmail = current.RootEmail
	old.BreakGlass = current.BreakGlass
	old.Withheld = current.Withheld
	old.DeriveEmails = current.DeriveEmails // Applications may have bound their accounts to the addresses since.
	for _, name := range p.then.Record().Withheld {
		if !slices.Contains(old.Withheld, name) {
			old.Withheld = append(slices.Clip(old.Withheld), name)
		}
	}
	base := newStep(changeRevert, p.now.Record().ID, current.Name, nil)
	restoreFields(p, base, old, newSettingsSafeguards(), func() settings { return p.now.Record().OrganizationFields },
		p.newUpdateSettingsCommand)

	base.item = base.ID
	for _, name := range current.Withheld {
		if !slices.Contains(p.then.Record().Withheld, name) {
			next := p.now.Record().OrganizationFields
			next.Withheld = removeString(next.Withheld, name)
			base.ID, base.payload = "withheld_attributes:"+name, p.newUpdateSettingsCommand(next)
			p.applyStep(base.requireOptIn("this attribute is now withheld"))
		}
	}
}

func newSettingsSafeguards() []safeguard[settings] {
	longer := func(current, old directory.Time) bool {
		return directory.SignInPolicy{
			SessionLifetime: old,
		}.Lifetime() > directory.SignInPolicy{SessionLifetime: current}.Lifetime()
	}
	return []safeguard[settings]{
		newSafeguard("sign_in.require_sso", reasonStricter, func(s *settings) *bool { return &s.SignIn.RequireSSO },
			wouldTurnOff),
		newSafeguard("sign_in.session_lifetime", reasonStricter, func(s *settings) *directory.Time {
			return &s.SignIn.SessionLifetime
		}, longer),
		newSafeguard("sign_in.session_idle", reasonStricter, func(s *settings) *directory.Time {
			return &s.SignIn.SessionIdle
		}, wouldRaiseLimit[directory.Time]),
		newSafeguard("single_token", reasonStricter, func(s *settings) *bool { return &s.SingleToken }, wouldTurnOff),
		newSafeguard("agent_idle", reasonStricter, func(s *settings) *directory.Time { return &s.AgentIdle },
			wouldRaiseLimit[directory.Time]),
		newSafeguard("agent_lifetime", reasonStricter, func(s *settings) *directory.Time { return &s.AgentLifetime },
			wouldRaiseLimit[directory.Time]),
		newSafeguard("long_grants_without_sync", reasonStricter, func(s *settings) *bool { return &s.LongGrantsWithoutSync }, wouldTurnOn),
		newSafeguard("forbidden_applications", reasonStricter, func(s *settings) *[]string { return &s.ForbiddenApplications },
			func(current, old []string) bool { return wouldAddItems(old, current) }),
		newSafeguard("phone.may_change", reasonStricter, func(s *settings) *bool { return &s.Phone.MayChange }, wouldTurnOn),
		newSafeguard("phone.must_confirm", reasonStricter, func(s *settings) *bool { return &s.Phone.MustConfirm },
			wouldTurnOff),
	}
}

func (p *planner) newUpdateSettingsCommand(next settings) command.Payload {
	return &command.UpdateOrganization{
		ExpectVersion: p.now.Record().Version, OrganizationFields: command.OrganizationFields(next),
	}
}

func removeString(list []string, item string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(other string) bool { return other == item })
}

// restoreDomains restores domain claims with their DNS challenges, so that the claims can be verified again. Restoring
// a domain itself bypasses verification, so the caller must select that step.
func (p *planner) restoreDomains() {
	for old := range p.then.Domains() {
		if _, exists := p.now.Domain(old.Name); !exists && old.Parent == "" {
			p.applyStep(newDomainClaimStep(changeRestore, old.Name,
				&command.PutDomain{Name: old.Name, Challenge: old.Challenge}))
		}
	}
	for _, name := range p.then.Record().Domains {
		isSubdomain := orZero(p.then.Domain(name)).Parent != ""
		if next := p.now.Record().OrganizationFields; !isSubdomain && !slices.Contains(next.Domains, name) {
			next.Domains = append(slices.Clip(next.Domains), name)
			p.applyStep(newStep(changeRestore, name, name,
				p.newUpdateSettingsCommand(next)).requireOptIn(
				"this domain was removed; restoring it skips domain verification"))
		}
	}
	// A subdomain returns only as a subdomain, so that it still ends with its parent.
	for _, name := range p.then.Record().Domains {
		if old := orZero(p.then.Domain(name)); old.Parent != "" && !slices.Contains(p.now.Record().Domains, old.Name) {
			add := &command.AddSubdomains{Parent: old.Parent, Names: []string{old.Name}}
			p.applyStep(newDomainClaimStep(changeRestore, old.Name, add).requireOptIn(
				"this subdomain was removed; it can return only while the organization has its parent"))
		}
	}
}

// removeDomains removes the claims and domains that the backup lacks. The users of a removed domain no longer reach their connection,
// so the caller must select that step.
func (p *planner) removeDomains() {
	const reason = "this domain was added after the backup, and its users may sign in through it"
	had := func(name string) bool { return slices.Contains(p.then.Record().Domains, name) }
	newRemoval := func(name string) step {
		return newDomainClaimStep(changeRemove, name, &command.DeleteDomain{Name: name})
	}
	for claim := range p.now.Domains() { // Subdomains come first, because they end with their parent.
		if claim.Parent != "" && !had(claim.Name) {
			p.applyStep(newRemoval(claim.Name).requireOptIn(reason))
		}
	}
	for claim := range p.now.Domains() {
		s := newRemoval(claim.Name)
		switch _, existed := p.then.Domain(claim.Name); {
		case existed, claim.Parent != "":
		case claim.State != directory.DomainVerified:
			p.applyStep(s)
		case !had(claim.Name): // Deleting a verified claim also removes its domain.
			p.applyStep(s.requireOptIn(reason))
		}
	}
	for _, name := range p.now.Record().Domains {
		if !had(name) && orZero(p.now.Domain(name)).State != directory.DomainVerified {
			next := p.now.Record().OrganizationFields
			next.Domains = removeString(next.Domains, name)
			p.applyStep(newStep(changeRemove, name, name, p.newUpdateSettingsCommand(next)).requireOptIn(reason))
		}
	}
}

func newDomainClaimStep(change, name string, payload command.Payload) step {
	return newStep(change, name, name, payload).withFields(func(org orgView) []fieldValue {
		if claim, ok := org.Domain(name); ok {
			return []fieldValue{visibleField("state", claim.State.String())}
		}
		return []fieldValue{visibleField("state")}
	})
}
