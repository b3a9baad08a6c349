package console

import (
	"domicile/admin"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

const agentsPath = "/agents"

var agentsPage = Page{
	Path: agentsPath, Title: "Agents", Section: sectionUsers, File: "agents", Requires: api.Do.ListAgents.Spec, Show: showAgents,
	Guide: "docs/customers/agents.md",
	Actions: map[string]Button{
		"revoke-agent": {api.Do.RevokeAgent.Spec, revokeAgent},
		"forbid":       {api.Do.ForbidAgentApplication.Spec, forbidAgentApplication},
		"allow": newButton(api.Do.AllowAgentApplication,
			Result{Text: "Agents can connect through the application again."}, "application"),
		"save": {api.Do.UpdateOrganization.Spec, withConfirmationIfAgentsEnd(newFormAction(api.Do.UpdateOrganization, Result{Text: "Saved."}))},
	},
	Tasks:      []Task{{api.Do.RevokeAgent.Spec, "Revoke or forbid an agent: MCP, AI assistant, connected apps, consent"}},
	IsRelevant: offersAgents,
}

func offersAgents(req *Request) bool {
	offered, err := req.Console.OffersAgents(req, req.NewCall())
	return offered || err != nil
}

// agentsData is the data for the agents page.
type agentsData struct {
	Agents       []api.Agent
	Applications []api.AgentApplication
	Total        int
	CutOff       int // how many of them can no longer call their APIs
	Next         string

	Search, Application, ConnectedBy string // the filters

	Organization            api.Organization
	Lifetimes, IdleTimeouts []DurationOption
	MayLimit                bool
}

// Connected returns the number of the agents that work.
func (d agentsData) Connected() int { return d.Total - d.CutOff }

// ConnectedThrough is like Connected, for one application.
func (agentsData) ConnectedThrough(a api.AgentApplication) int { return a.Agents - a.CutOff }

func showAgents(req *Request) (any, error) {
	page, err := runOpWithForm(req, api.Do.ListAgents, req.Query)
	if err != nil {
		return nil, err
	}
	offered, err := runOp(req, api.Do.ListAgentApplications, api.None{})
	if err != nil {
		return nil, err
	}
	organization, err := runOp(req, api.Do.GetOrganization, api.None{})
	data := agentsData{
		Agents: page.Agents, Applications: offered.Applications, Next: req.nextPageURL(agentsPath, page.NextPage),
		Search: req.Query.Get("search"), Application: req.Query.Get("application"), ConnectedBy: req.Query.Get("connected_by"),
		Organization: organization,
		MayLimit:     api.Do.UpdateOrganization.Allows(req.Caller),
		Lifetimes:    buildDurationOptions(organization.AgentLifetime, 0, 12*hour, day, 7*day, 30*day, 60*day, 90*day),
		IdleTimeouts: buildDurationOptions(organization.AgentIdle, 0, day, 7*day, 14*day, 30*day),
	}
	for _, application := range offered.Applications {
		data.Total += application.Agents
		data.CutOff += application.CutOff
	}
	return data, err
}

// listUserAgents returns all agents of the page's user, or none if the caller may not see them.
func listUserAgents(req *Request) ([]api.Agent, error) {
	if !api.Do.ListAgents.Allows(req.Caller) {
		return nil, nil
	}
	page, err := runOp(req, api.Do.ListAgents, api.AgentQuery{User: req.ID, Paging: api.Paging{PageSize: directory.MaxAgentGrantsPerUser}})
	return page.Agents, err
}

var (
	revokeAgentPrompt = confirmPrompt{
		Title: "Revoke the agent “%s”?", Button: "Revoke",
		Text: "The agent loses its access. The user can connect it again, unless you forbid the application.",
	}
	revokeAssertedAgentPrompt = confirmPrompt{
		Title: revokeAgentPrompt.Title, Button: "Revoke",
		Text: "Your identity provider connected this agent, so it can return at once. To keep it out, first remove its access at your identity provider, or forbid the application.",
	}
	forbidApplicationPrompt = confirmPrompt{
		Title: "Forbid the application “%s”?", Button: "Forbid",
		Text: "Its agents are revoked, and neither users nor your identity provider can connect new ones. If you allow it again later, users must reconnect.",
	}
)

func revokeAgent(req *Request) (Result, error) {
	prompt := revokeAgentPrompt
	if req.Form.Get("connected_by") == api.ConnectedByProvider {
		prompt = revokeAssertedAgentPrompt
	}
	return withConfirmation(prompt, func(req *Request) (Result, error) {
		_, err := runOp(req, api.Do.RevokeAgent, api.None{}, req.Form.Get("agent"))
		return Result{Text: "The agent was revoked."}, err
	})(req)
}

var forbidAgentApplication = withImpact(countEndedAgents, withConfirmation(forbidApplicationPrompt,
	newButtonAction(api.Do.ForbidAgentApplication, Result{Text: "The application is forbidden, and its agents were revoked."}, "application")))

// withConfirmationIfAgentsEnd wraps an action that saves settings, so that it asks first if they end any agent at once.
func withConfirmationIfAgentsEnd(save Action) Action {
	return func(req *Request) (Result, error) {
		if req.Form.Has("sure") {
			return save(req)
		}
		ended, err := previewImpact(req, save, countEndedAgents)
		if err != nil {
			return Result{}, err
		}
		if len(ended.Sentences) == 0 {
			return save(req)
		}
		return withConfirmation(confirmPrompt{
			Title: "Save and revoke agents?", Button: "Save", Impact: ended,
			Text: "The new settings also apply to connected agents. Changing them back restores no agent.",
		}, save)(req)
	}
}

// withEndedAgents adds the number of agents that end to the confirmation of an action that is mainly about something else. If none
// end, it adds nothing, because the action may still affect users.
func withEndedAgents(action Action) Action {
	return withImpact(func(req *Request, p *admin.Preview) *impact {
		if ended := countEndedAgents(req, p); len(ended.Sentences) > 0 {
			return ended
		}
		return nil
	}, action)
}

// describeAgentsWithoutSync returns the effect on agents, if any, for the confirmation of an action that can disconnect Google. Such
// an action cannot run in a preview, so there is no number.
func describeAgentsWithoutSync(req *Request) []string {
	if !offersAgents(req) {
		return nil
	}
	if organization, err := runOp(req, api.Do.GetOrganization, api.None{}); err == nil && organization.LongGrantsWithoutSync {
		return nil
	}
	return []string{req.Language.Text("If no directory sync remains, agents last no longer than sessions, and users must reconnect older agents.")}
}

func countEndedAgents(req *Request, p *admin.Preview) *impact {
	return new(impact).add(req, "%d agents will lose access.", p.CountEndedAgents(req.Organization.ID))
}
