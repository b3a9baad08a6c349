package admin

import (
	"context"
	"slices"
	"strings"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// listAgents returns a page of agent grants, in the order of listSessions.
func (s *Service) listAgents(ctx context.Context, call api.Call, in api.AgentQuery) (api.Agents, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.Agents{}, err
	}
	in.Search = directory.Fold(in.Search)
	grants, next, err := s.takeSessionPage(o, api.SessionQuery{User: in.User, Paging: in.Paging},
		func(session *directory.Session) bool { return matchesAgentQuery(o, session, &in) })
	return api.Agents{NextPage: next, Agents: collections.Map(grants, func(grant *directory.Session) api.Agent {
		return access.DescribeAgent(view, o, grant)
	})}, err
}

// matchesAgentQuery expects a query whose search text is case-folded.
func matchesAgentQuery(o *state.Organization, session *directory.Session, query *api.AgentQuery) bool {
	switch grant := session.Grant; {
	case !session.IsAgentGrant(),
		query.Application != "" && query.Application != string(grant.Application),
		query.ConnectedBy != "" && grant.Asserted != (query.ConnectedBy == api.ConnectedByProvider):
		return false
	case query.Search == "", strings.Contains(directory.Fold(grant.Client), query.Search):
		return true
	}
	user, ok := o.UserByNumber(session.UserNumber)
	return ok && user.MatchesSearch(query.Search)
}

// revokeAgent ends an agent grant. It ends no browser session, because that needs another permission.
func (s *Service) revokeAgent(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.None{}, err
	}
	grant, ok := view.SessionByID(directory.SessionID(call.ID))
	if !ok || grant.Organization != o.Record().ID || !grant.IsAgentGrant() {
		return api.None{}, directory.Errorf(directory.KindNotFound, "", "agent not found")
	}
	_, err = s.Propose(ctx, call, &command.EndSessions{ID: grant.ID, Cause: causeRevoked})
	return api.None{}, err
}

func (s *Service) listAgentApplications(ctx context.Context, call api.Call, _ api.None) (api.AgentApplications, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return api.AgentApplications{}, err
	}
	counts, cutOff := make(map[directory.ApplicationID]int), make(map[directory.ApplicationID]int)
	for session := range access.ActiveAgentGrants(o.AgentGrants(), directory.Time(s.deps.Now().UnixMicro())) {
		counts[session.Grant.Application]++
		if access.IsCutOff(view, session.Grant) {
			cutOff[session.Grant.Application]++
		}
	}
	list := []api.AgentApplication{}
	for application := range view.Applications() {
		if offersAgents(application, o.Record()) {
			list = append(list, api.AgentApplication{
				ID: string(application.ID), Name: application.Name, Agents: counts[application.ID], CutOff: cutOff[application.ID],
				Forbidden: o.Record().ForbidsApplication(application.ID),
			})
		}
	}
	slices.SortStableFunc(list, func(a, b api.AgentApplication) int {
		return strings.Compare(directory.Fold(a.Name), directory.Fold(b.Name))
	})
	return api.AgentApplications{Applications: list}, nil
}

// OffersAgents reports whether the call's organization has any application for agents. Unlike the list of those applications, it
// visits no sessions, so a menu can use it.
func (s *Service) OffersAgents(ctx context.Context, call api.Call) (bool, error) {
	view, o, err := s.ReadOrganization(ctx, call)
	if err != nil {
		return false, err
	}
	for application := range view.Applications() {
		if offersAgents(application, o.Record()) {
			return true, nil
		}
	}
	return false, nil
}

// offersAgents also counts a forbidden application that has no agent grants any more, so that owners can lift the ban.
func offersAgents(application *directory.Application, org *directory.Organization) bool {
	return (application.AgentGrants || org.ForbidsApplication(application.ID)) && application.AllowsOrganization(org.ID)
}

func (s *Service) forbidAgentApplication(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.setApplicationForbidden(ctx, call, true)
}

func (s *Service) allowAgentApplication(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	return api.None{}, s.setApplicationForbidden(ctx, call, false)
}

// setApplicationForbidden changes one entry of the list, so that it cannot undo what another owner forbids at the same time.
func (s *Service) setApplicationForbidden(ctx context.Context, call api.Call, forbidden bool) error {
	return s.ReadModifyWrite(ctx, call, func(view *state.View, o *state.Organization) error {
		org := *o.Record()
		application, exists := view.Application(directory.ApplicationID(call.ID))
		isOffered := exists && offersAgents(application, &org)
		switch i := slices.Index(org.ForbiddenApplications, call.ID); {
		case i < 0 && !isOffered:
			return directory.Errorf(directory.KindNotFound, "", "application %q not found", call.ID)
		case forbidden == (i >= 0):
			return state.AwaitAllNodes(ctx, s.deps.Viewer) // This may be a retry.
		case forbidden:
			org.ForbiddenApplications = append(slices.Clone(org.ForbiddenApplications), call.ID)
		default:
			org.ForbiddenApplications = slices.Delete(slices.Clone(org.ForbiddenApplications), i, i+1)
		}
		_, err := s.Propose(ctx, call, &command.UpdateOrganization{
			ExpectVersion: org.Version, OrganizationFields: command.OrganizationFields(org.OrganizationFields),
		})
		return err
	})
}

// checkAgentSettingsPermission keeps an API key that may create or update an organization from deciding about its agents as well.
func checkAgentSettingsPermission(call api.Call, old, next *directory.Organization) error {
	sameLifetimes := old.AgentIdle == next.AgentIdle && old.AgentLifetime == next.AgentLifetime &&
		old.LongGrantsWithoutSync == next.LongGrantsWithoutSync
	if sameLifetimes && slices.Equal(old.ForbiddenApplications, next.ForbiddenApplications) {
		return nil
	}
	return CheckPermission(call, api.Do.ForbidAgentApplication.Spec.Permission)
}
