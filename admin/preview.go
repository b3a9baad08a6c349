package admin

import (
	"context"
	"slices"

	"domicile/admin/access"
	"domicile/admin/connection"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// Preview runs operations on a temporary copy of the ledger, and counts who has lost access through them (invariant 20). Counting
// may visit every user of an organization or every organization of the region, so it is for confirmations, not for ordinary pages.
type Preview struct {
	// Service checks permissions as usual. Use it only for operations that have no effect outside the ledger.
	Service *Service
	sandbox *ledger.Sandbox
}

// NewPreview returns a Preview of the current state.
func (s *Service) NewPreview(ctx context.Context) (*Preview, error) {
	sandbox, err := s.Ledger.NewSandbox(ctx)
	if err != nil {
		return nil, err
	}
	service, err := s.withLedger(sandbox.Ledger())
	return &Preview{service, sandbox}, err
}

// newPreviewHandler returns an operation that runs another one in a Preview, and describes the result.
func newPreviewHandler[In, Changed, Out any](
	s *Service, change func(*Service, context.Context, api.Call, In) (Changed, error), describe func(*Preview, api.Call) Out,
) api.Method[In, Out] {
	return func(ctx context.Context, call api.Call, in In) (out Out, err error) {
		preview, err := s.NewPreview(ctx)
		if err != nil {
			return out, err
		}
		if _, err := change(preview.Service, ctx, call, in); err != nil {
			return out, err
		}
		return describe(preview, call), nil
	}
}

// previewOperations returns the dry runs of the operations that have no dry_run field, because they take a patch.
func (s *Service) previewOperations() []api.Handler {
	return []api.Handler{
		api.Bind(api.Do.PreviewSettings, newPreviewHandler(s, (*Service).updateSettings,
			func(p *Preview, _ api.Call) api.SettingsPreview { return p.CompareSettings() })),
		api.Bind(api.Do.PreviewUpdateAPI, newPreviewHandler(s, (*Service).updateAPI,
			func(p *Preview, call api.Call) api.APIPreview { return p.CompareAPI(call.ID) })),
		api.Bind(api.Do.PreviewUpdateOrganization, newPreviewHandler(s, (*Service).updateOrganization,
			func(p *Preview, call api.Call) api.SignInImpact {
				return p.CompareSignInAccess(call.Organization).SignInImpact
			})),
	}
}

// withLedger returns a Service that operates on another ledger. It lacks the operations of other services, because those would
// still change the real one.
func (s *Service) withLedger(l ledger.Ledger) (*Service, error) {
	deps := s.deps
	deps.Proposer, deps.Viewer, deps.Others = l.Proposer, l.Viewer, nil
	return New(deps)
}

func (p *Preview) now() directory.Time { return directory.Time(p.Service.deps.Now().UnixMicro()) }

// CompareAccess returns the totals of what an organization's users gain and lose.
func (p *Preview) CompareAccess(organization string) access.Difference {
	before, existed := p.sandbox.Original().Organization(directory.OrganizationID(organization))
	after, exists := p.sandbox.Current().Organization(directory.OrganizationID(organization))
	if !existed || !exists {
		return access.Difference{}
	}
	return access.Compare(before, after, access.CompareOptions{Now: p.now()})
}

// CompareSignInAccess returns who is locked out of an organization, and how many sessions and agent grants end or get shorter.
func (p *Preview) CompareSignInAccess(organization string) connection.SignInDifference {
	return p.Service.connections.CompareSignInAccess(p.sandbox, directory.OrganizationID(organization))
}

// DeactivatesUser reports whether a user who was active no longer is.
func (p *Preview) DeactivatesUser(organization, id string) bool {
	isActive := func(view *state.View) bool {
		o, exists := view.Organization(directory.OrganizationID(organization))
		if !exists {
			return false
		}
		user, exists := o.User(directory.ResourceID(id))
		return exists && user.Active
	}
	return isActive(p.sandbox.Original()) && !isActive(p.sandbox.Current())
}

// CountEndedAgents returns the number of agent grants that have ended in an organization, or in the region if none is given.
func (p *Preview) CountEndedAgents(organization string) (ended int) {
	grants := p.sandbox.Original().AgentGrants()
	if o, ok := p.sandbox.Original().Organization(directory.OrganizationID(organization)); ok {
		grants = o.AgentGrants()
	}
	after, now := p.sandbox.Current(), p.now()
	for grant := range access.ActiveAgentGrants(grants, now) {
		if changed, exists := after.Session(grant.Hash); !exists || changed.Expired(now) {
			ended++
		}
	}
	return ended
}

// FindStoppedKeys returns the names of an organization's API keys and setup links that have stopped.
func (p *Preview) FindStoppedKeys(organization string) []string {
	return access.FindStoppedKeys(p.sandbox.Original(), p.sandbox.Current(), directory.OrganizationID(organization), p.now())
}

// AffectedOrganizations is a number of organizations, and of their active users.
type AffectedOrganizations struct{ Organizations, Users int }

// countLosing counts the organizations that had something before the operations, and do not have it afterward.
func (p *Preview) countLosing(has func(*state.View, *state.Organization) bool) (affected AffectedOrganizations) {
	before, after := p.sandbox.Original(), p.sandbox.Current()
	for o := range before.Organizations() {
		if !has(before, o) {
			continue
		}
		if changed, exists := after.Organization(o.Record().ID); !exists || !has(after, changed) {
			active, _ := o.UserCountsByStatus()
			affected.Organizations++
			affected.Users += active
		}
	}
	return affected
}

// CountLosingSignIn counts the organizations that use single sign-on, and whose plan no longer includes it.
func (p *Preview) CountLosingSignIn() AffectedOrganizations {
	return p.countLosing(func(view *state.View, o *state.Organization) bool {
		return o.HasEnabledConnection() && view.Settings().EffectivePlan(o.Record().Plan).SignIn
	})
}

// CountLosingSync counts the organizations that use directory sync, and whose plan no longer includes it.
func (p *Preview) CountLosingSync() AffectedOrganizations {
	return p.countLosing((*state.View).HasDirectorySync)
}

// CountLosingApplication counts the organizations whose users can no longer sign in to an application.
func (p *Preview) CountLosingApplication(id string) AffectedOrganizations {
	return p.countLosing(func(view *state.View, o *state.Organization) bool {
		return canUseApplication(view, o, directory.ApplicationID(id))
	})
}

// CountLosingAPI counts the organizations whose users or machine clients no longer get tokens for an API.
func (p *Preview) CountLosingAPI(id string) AffectedOrganizations {
	return p.countLosing(func(view *state.View, o *state.Organization) bool {
		target, exists := view.API(directory.APIID(id))
		if !exists {
			return false
		}
		for client := range o.MachineClients() {
			if client.API == target.Identifier {
				return true
			}
		}
		return slices.ContainsFunc(target.Applications, func(a directory.ApplicationID) bool { return canUseApplication(view, o, a) })
	})
}

func canUseApplication(view *state.View, o *state.Organization, id directory.ApplicationID) bool {
	application, exists := view.Application(id)
	return exists && !o.Record().Suspended && application.AllowsOrganization(o.Record().ID)
}
