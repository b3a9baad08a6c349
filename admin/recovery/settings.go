package recovery

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

type settings = directory.OrganizationFields

// restoreSettings restores the organization's settings. The operator's decisions stay: slug, plan, suspension, SCIM, reference id. So do
// the root user's and the break-glass addresses.
func (p *planner) restoreSettings() {
	old, current := p.then.Record().OrganizationFields, p.now.Record().OrganizationFields
	old.Slug, old.Plan, old.Suspended, old.Profile = current.Slug, current.Plan, current.Suspended, current.Profile
	old.SCIM, old.SCIMPaused, old.ReferenceID = current.SCIM, current.SCIMPaused, current.ReferenceID
	old.Domains, old.RootEmail, old.BreakGlass = current.Domains, current.RootEmail, current.BreakGlass
	old.Withheld = current.Withheld
	for _, name := range p.then.Record().Withheld {
		if !slices.Contains(old.Withheld, name) {
			old.Withheld = append(slices.Clip(old.Withheld), name)
		}
	}
	base := newStep(changes, p.now.Record().ID, current.Name, nil)
	restoreFields(p, base, old, settingsGuards(), func() settings { return p.now.Record().OrganizationFields }, p.update)

	base.item = base.ID
	for _, name := range current.Withheld {
		if !slices.Contains(p.then.Record().Withheld, name) {
			next := p.now.Record().OrganizationFields
			next.Withheld = without(next.Withheld, name)
			base.ID, base.payload = "withheld_attributes:"+name, p.update(next)
			p.take(base.onlyIfChosen("this attribute is withheld now"))
		}
	}
}

func settingsGuards() []safeguard[settings] {
	longer := func(current, old directory.Time) bool {
		return directory.SignInPolicy{SessionLifetime: old}.Lifetime() > directory.SignInPolicy{SessionLifetime: current}.Lifetime()
	}
	return []safeguard[settings]{
		guard("sign_in.require_sso", stricter, func(s *settings) *bool { return &s.SignIn.RequireSSO }, turnsOff),
		guard("sign_in.session_lifetime", stricter, func(s *settings) *directory.Time { return &s.SignIn.SessionLifetime }, longer),
		guard("sign_in.session_idle", stricter, func(s *settings) *directory.Time { return &s.SignIn.SessionIdle }, raisesLimit[directory.Time]),
		guard("single_token", stricter, func(s *settings) *bool { return &s.SingleToken }, turnsOff),
		guard("phone.may_change", stricter, func(s *settings) *bool { return &s.Phone.MayChange }, turnsOn),
		guard("phone.must_confirm", stricter, func(s *settings) *bool { return &s.Phone.MustConfirm }, turnsOff),
	}
}

func (p *planner) update(next settings) command.Payload {
	return &command.UpdateOrganization{ExpectVersion: p.now.Record().Version, OrganizationFields: command.OrganizationFields(next)}
}

func without(list []string, item string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(other string) bool { return other == item })
}

// restoreDomains restores claims with their DNS record, which is verified again. A domain itself returns without a proof, so only if it
// is chosen.
func (p *planner) restoreDomains() {
	for old := range p.then.Domains() {
		if _, exists := p.now.Domain(old.Name); !exists {
			p.take(claimStep(returns, old.Name, &command.PutDomain{Name: old.Name, Challenge: old.Challenge}))
		}
	}
	for _, name := range p.then.Record().Domains {
		if next := p.now.Record().OrganizationFields; !slices.Contains(next.Domains, name) {
			next.Domains = append(slices.Clip(next.Domains), name)
			p.take(newStep(returns, name, name, p.update(next)).onlyIfChosen("this domain was removed, and would return without a proof"))
		}
	}
}

func (p *planner) removeDomains() {
	had := func(name string) bool { return slices.Contains(p.then.Record().Domains, name) }
	for claim := range p.now.Domains() {
		// Deleting a verified claim also removes its domain.
		if _, existed := p.then.Domain(claim.Name); !existed && (claim.State != directory.DomainVerified || !had(claim.Name)) {
			p.take(claimStep(goes, claim.Name, &command.DeleteDomain{Name: claim.Name}))
		}
	}
	for _, name := range p.now.Record().Domains {
		if !had(name) && orZero(p.now.Domain(name)).State != directory.DomainVerified {
			next := p.now.Record().OrganizationFields
			next.Domains = without(next.Domains, name)
			p.take(newStep(goes, name, name, p.update(next)))
		}
	}
}

func claimStep(change, name string, payload command.Payload) step {
	return newStep(change, name, name, payload).showing(func(at side) []value {
		if claim, ok := at.Domain(name); ok {
			return []value{shown("state", claim.State.String())}
		}
		return []value{shown("state")}
	})
}
