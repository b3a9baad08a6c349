package admin

import (
	"slices"

	"domicile/admin/access"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// SettingsVersion returns the version of the region's settings from which the preview started.
func (p *Preview) SettingsVersion() uint64 { return p.sandbox.Original().Settings().Version }

// CompareSettings returns what the change of the region's settings has taken away.
func (p *Preview) CompareSettings() api.SettingsPreview {
	out := api.SettingsPreview{LosingSignIn: p.CountLosingSignIn().Organizations, LosingSync: p.CountLosingSync().Organizations}
	before, after := p.sandbox.Original(), p.sandbox.Current()
	old, next := before.Settings(), after.Settings()
	// The default size of a feed grows with its organization, so a fixed size may be lower only for large ones.
	out.ShortensRetention = next.KeepsLessThan(old)
	if !out.ShortensRetention && next.EventMegabytes == old.EventMegabytes {
		return out
	}
	for _, lost := range state.CountLostHistory(before, after, p.now()) {
		events, audit, signIns := max(0, lost.Events), max(0, lost.AuditRows), max(0, lost.SignIns)
		if events+audit+signIns == 0 {
			continue
		}
		out.ShortensRetention = true
		out.EventsDeleted += events
		out.AuditDeleted += audit
		out.SignInsDeleted += signIns
		out.LosingHistory++
	}
	return out
}

// CompareAPI returns what the change or the deletion of an API has taken away. The API must have existed.
func (p *Preview) CompareAPI(id string) api.APIPreview {
	before := p.sandbox.Original()
	old, _ := before.API(directory.APIID(id))
	next, exists := p.sandbox.Current().API(old.ID)
	if !exists {
		next = new(directory.API)
	}
	scopes, machineScopes := subtract(old.Scopes, next.Scopes), subtract(old.MachineScopes, next.MachineScopes)
	out := api.APIPreview{
		RemovedApplications: convertIDs[string](subtract(old.Applications, next.Applications)),
		RemovedScopes:       slices.Concat(scopes, subtract(machineScopes, scopes)),
	}
	if len(out.RemovedApplications)+len(out.RemovedScopes) == 0 {
		return out
	}
	for session := range access.ActiveAgentGrants(before.AgentGrants(), p.now()) {
		switch grant := session.Grant; {
		case !grant.CanCall(old):
		case !grant.CanCall(next):
			out.AgentsLosingAccess++
		case len(directory.IntersectScopes(grant.Scopes, scopes)) > 0:
			out.AgentsLosingScopes++
		}
	}
	for o := range before.Organizations() {
		for client := range o.MachineClients() {
			if client.API == old.Identifier && len(directory.IntersectScopes(client.Scopes, machineScopes)) > 0 {
				out.MachineClientsLosingScopes++
			}
		}
	}
	return out
}

// subtract returns the values that are not among the others.
func subtract[T comparable](values, others []T) []T {
	return slices.DeleteFunc(slices.Clone(values), func(value T) bool { return slices.Contains(others, value) })
}
