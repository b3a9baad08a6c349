package api

import "time"

// AgentOperations are the operations on the agents that act for an organization's users.
type AgentOperations struct {
	ListAgents             Operation[AgentQuery, Agents]      `call:"GET /organizations/:id/agents" may:"owner agents:read" doc:"List the agents that act for an organization's users" is:"refuses=404"`
	RevokeAgent            Operation[None, None]              `call:"DELETE /organizations/:id/agents/:agent" may:"owner agents:write" doc:"Revoke an agent immediately on all nodes" more:"The user can connect the agent again. An agent that the identity provider connected returns with its next assertion. To keep it out, remove its access at the identity provider, or forbid the application."`
	ListAgentApplications  Operation[None, AgentApplications] `call:"GET /organizations/:id/agent-applications" may:"owner agents:read" doc:"List the applications through which agents can connect"`
	ForbidAgentApplication Operation[None, None]              `call:"POST /organizations/:id/agent-applications/:application/forbid" may:"owner agents:write" doc:"Revoke all agents of an application, and refuse new ones" more:"Adds the application to the organization's forbidden applications. Repeating the request changes nothing."`
	AllowAgentApplication  Operation[None, None]              `call:"POST /organizations/:id/agent-applications/:application/allow" may:"owner agents:write" doc:"Let agents connect through a forbidden application again" more:"Agents that were revoked stay revoked. Repeating the request changes nothing."`
}

// The values of Agent.ConnectedBy.
const (
	ConnectedByUser     = "user"
	ConnectedByProvider = "identity_provider"
)

// Agent is a program that acts for a user, independently of the user's browser sessions.
type Agent struct {
	ID              string     `json:"id" doc:"The ID to pass to revokeAgent. It is also the sid claim of the agent's tokens."`
	User            string     `json:"user" doc:"The ID of the user for whom the agent acts."`
	UserName        string     `json:"user_name" doc:"The name that identifies the user in the organization, often an email address. It can change."`
	DisplayName     string     `json:"display_name,omitempty" doc:"The user's name, as pages show it."`
	Application     string     `json:"application" doc:"The ID of the application through which the agent connected."`
	ApplicationName string     `json:"application_name" doc:"The name that the operator gave the application."`
	Client          string     `json:"client,omitempty" is:"format=uri" doc:"The URL of the client's metadata document. Absent if the agent uses the application's own client ID."`
	ClientHost      string     `json:"client_host,omitempty" doc:"The host that publishes the client's metadata document."`
	APIs            []AgentAPI `json:"apis" doc:"The APIs for which the agent was connected, except those that have been deleted."`
	Scopes          []string   `json:"scopes" doc:"The scopes that were granted when the agent connected."`
	CutOff          bool       `json:"cut_off,omitempty" doc:"Whether the agent's calls fail, because its application may no longer call any API for which the agent was connected. The agent works again if the operator allows the application again, unless it has expired or was revoked."`
	RemovedScopes   []string   `json:"removed_scopes,omitempty" doc:"Those of the granted scopes that the agent's tokens no longer get, because the operator has changed an API."`
	ConnectedBy     string     `json:"connected_by" is:"enum=user|identity_provider" doc:"Whether the user connected the agent in a browser, or the identity provider did with an assertion."`
	Created         time.Time  `json:"created_at" doc:"When the agent connected."`
	LastUsed        time.Time  `json:"last_used_at" doc:"When the agent was last used, or else when it connected. Can lag by up to an hour."`
	Expires         time.Time  `json:"expires_at" doc:"When the agent's access ends if it is not used again."`
	Deadline        time.Time  `json:"max_expires_at" doc:"When the agent's access ends even if it is in use."`
}

// AgentAPI is an API that an agent calls.
type AgentAPI struct {
	Identifier string `json:"identifier" doc:"The aud claim of the API's access tokens."`
	Name       string `json:"name" doc:"The label under which lists show the API."`
}

// Agents is a page of agents.
type Agents struct {
	Agents []Agent `json:"agents" doc:"The agents on this page, grouped by user. Each user's agents are sorted oldest first."`
	NextPage
}

// OwnAgents is the list of the signed-in user's agents.
type OwnAgents struct {
	Agents []Agent `json:"agents" doc:"All agents that act for the signed-in user, oldest first."`
}

// AgentQuery selects a page of an organization's agents.
type AgentQuery struct {
	User        string `json:"user" is:"text=word" doc:"Only return the agents of the user with this ID."`
	Application string `json:"application" is:"length=128 text=word" flag:"application" usage:"only agents of the application with this client ID" doc:"Only return the agents of the application with this ID."`
	ConnectedBy string `json:"connected_by" is:"enum=user|identity_provider" flag:"connected-by" usage:"only agents that were connected by: user or identity_provider" doc:"Only return the agents that were connected in this way."`
	Search      string `json:"search" is:"length=200 text=name" flag:"search" usage:"part of a user's name or email address, or of a client's URL" doc:"Only return agents whose user's name or email address, or whose client URL, contains this text. Case is ignored."`
	Paging
}

// AgentApplication is an application through which agents can connect.
type AgentApplication struct {
	ID        string `json:"id" doc:"The ID to pass to forbidAgentApplication."`
	Name      string `json:"name" doc:"The name that the operator gave the application."`
	Forbidden bool   `json:"forbidden" doc:"Whether the organization refuses the application's agents."`
	Agents    int    `json:"agents" doc:"The number of the application's agents in the organization."`
	CutOff    int    `json:"cut_off,omitempty" doc:"How many of these agents can no longer call any of their APIs."`
}

// AgentApplications is a list of the applications through which agents can connect.
type AgentApplications struct {
	Applications []AgentApplication `json:"agent_applications" doc:"The applications with agent grants that the operator offers to the organization, and those that it has forbidden, sorted by name."`
}
