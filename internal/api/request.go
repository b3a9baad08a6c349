package api

import "time"

// RequestOperations are the operations on connection requests.
type RequestOperations struct {
	GetConnectionSetup        Operation[None, ConnectionSetup]                           `call:"GET /organizations/:id/connection-setup" may:"break-glass sign-in:read" doc:"Tell which addresses the next new connection will have" more:"To register them at the provider before the connection is asked for: createConnectionRequest."`
	CreateConnectionRequest   Operation[Patch[NewConnectionRequest], ConnectionRequest]  `call:"POST /organizations/:id/connection-requests" may:"break-glass sign-in:set-up" doc:"Ask for a connection to an identity provider" is:"made asks-others refuses=403|409|429" more:"A draft: nothing changes before it was submitted, approved by the operator and activated. The provider's discovery document is fetched at once; what it says is in the answer, with the addresses to register there."`
	ListConnectionRequests    Operation[None, ConnectionRequests]                        `call:"GET /organizations/:id/connection-requests" may:"break-glass sign-in:read" doc:"List an organization's connection requests"`
	GetConnectionRequest      Operation[None, ConnectionRequest]                         `call:"GET /organizations/:id/connection-requests/:request" may:"break-glass sign-in:read" doc:"Get a connection request and what it would change"`
	EditConnectionRequest     Operation[Patch[ConnectionRequestEdit], ConnectionRequest] `call:"PUT /organizations/:id/connection-requests/:request" may:"break-glass sign-in:set-up" doc:"Change a connection request" is:"asks-others refuses=403|409|412|429" more:"It is a draft again. Without client_secret the old one is kept, as long as issuer and client_id stay the same; an edit that would lose it is refused (400)."`
	DeleteConnectionRequest   Operation[None, None]                                      `call:"DELETE /organizations/:id/connection-requests/:request" may:"break-glass sign-in:write" doc:"Delete a connection request that is not in force" is:"refuses=409"`
	CheckConnectionRequest    Operation[None, Discovery]                                 `call:"GET /organizations/:id/connection-requests/:request/discovery" may:"break-glass sign-in:read" doc:"Ask the provider again what it says about itself" is:"asks-others refuses=400|429"`
	SubmitConnectionRequest   Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/submit" may:"break-glass sign-in:set-up" doc:"Submit a connection request for review" is:"refuses=403|409|412" more:"From draft or changes_requested."`
	WithdrawConnectionRequest Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/withdraw" may:"break-glass sign-in:write" doc:"Make a connection request a draft again" is:"refuses=403|409|412" more:"From submitted, changes_requested or approved."`
	ReturnConnectionRequest   Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/return" may:"operator sign-in:write" doc:"Request changes to a connection request" is:"refuses=403|409|412" more:"From submitted. The note says what has to change; it is mailed."`
	ApproveConnectionRequest  Operation[ConnectionRequestApproval, ConnectionRequest]    `call:"POST /organizations/:id/connection-requests/:request/approve" may:"operator sign-in:write" doc:"Approve a connection request" is:"refuses=403|409|412" more:"From submitted. The version must be the one that was reviewed. Its domains need not be proved yet: they lead nobody before."`
	ActivateConnectionRequest Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/activate" may:"break-glass sign-in:write" doc:"Put an approved connection request in force" is:"refuses=403|409|412" more:"The connection, the organization's break-glass addresses and its telephone policy are as the request says, at once."`
	DisableConnectionRequest  Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/disable" may:"operator sign-in:write" doc:"Turn a connection off" is:"refuses=403|409|412" more:"From active. The sessions that came through the connection end."`
	EnableConnectionRequest   Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/enable" may:"operator sign-in:write" doc:"Turn a disabled connection on again" is:"refuses=403|409|412" more:"From disabled."`
	ReviewConnectionRequests  Operation[ConnectionRequestQuery, ConnectionRequests]      `call:"GET /connection-requests" may:"operator sign-in:read" doc:"List the connection requests of all organizations"`
}

// RequestFields holds the editable fields of a connection request.
type RequestFields struct {
	Registration
	ClientSecret Secret      `json:"client_secret" is:"length=2048 writeonly text=credential" flag:"client-secret-file" usage:"file with our client secret there, - for standard input; without it the one that is there is kept" doc:"Required for a new connection and when issuer or client_id change; else the old one is kept."`
	Domains      []string    `json:"domains" is:"items=100 length=253 text=domain" flag:"domain" usage:"domain whose people come through it" doc:"Associated domains: whose people come through the connection, and for whose addresses its provider is authoritative. Those that the organization does not have are claimed; they count once they are proved. Each leads to one enabled connection."`
	BreakGlass   []string    `json:"break_glass" is:"items=5 length=254 text=email" flag:"break-glass" usage:"address for when the provider fails, in one of the domains" doc:"Addresses that may sign in, to the settings of sign-in only, when the identity provider fails; each in one of the domains or below one."`
	Phone        PhonePolicy `json:"phone"`

	FreeDomains bool `json:"free_domains" doc:"Refuse at once domains that lead to another connection. Without it that is said when the request is put in force, and they may be free by then."`

	DirectorySync bool `json:"directory_sync" flag:"directory-sync" usage:"ask for SCIM too" doc:"Ask for SCIM too: it is approved with the request, and an owner can activate it once the connection is active."`
}

// NewConnectionRequest creates a connection request in the draft state.
type NewConnectionRequest struct {
	_ struct{} `doc:"What is not given, or is as in force, stays as it is, whatever it is by the time the request is put in force."`

	RequestFields
	Connection string `json:"connection" is:"length=128 text=word" doc:"The connection that it changes; a new one when not given. issuer and client_id are required for a new one."`
}

// ConnectionRequestEdit updates the fields of a connection request.
type ConnectionRequestEdit struct {
	_ struct{} `doc:"What is not given, or is as in force, stays as it is, whatever it is by the time the request is put in force. The request is a draft again."`

	RequestFields
	Version uint64 `json:"version" is:"max=9007199254740992" doc:"Names what was read: another version than the present one is refused (412). Without one, or with 0, whatever is there counts."`
}

// ConnectionRequest is a connection request and the changes that it would make. It does not include the client secret.
type ConnectionRequest struct {
	ID           string                 `json:"id"`
	Organization ConnectionRequestOwner `json:"organization" label:"organization"`
	Connection   string                 `json:"connection"`
	State        string                 `json:"state" is:"enum=draft|submitted|changes_requested|approved|active|disabled"`
	Registration
	ClientSecret string                    `json:"client_secret_state" label:"client secret" is:"enum=given|kept|missing|not_needed" doc:"Which client secret the connection would have: the request's, its own as before, none yet, or none because it needs none."`
	Domains      []ConnectionRequestDomain `json:"domains" label:"domain"`
	BreakGlass   []string                  `json:"break_glass" label:"break-glass"`
	Phone        PhonePolicy               `json:"phone" label:"phone" none:"stays as provisioned"`

	DirectorySync bool `json:"directory_sync" label:"directory sync" doc:"SCIM is asked for too."`
	ConnectionSetup
	Changes   []Change   `json:"changes" label:"-" doc:"What putting it in force would change."`
	Note      string     `json:"note" doc:"What the reviewer said last."`
	Author    string     `json:"author" doc:"Who changed it last, as an id."`
	Reviewer  string     `json:"reviewer" doc:"Who reviewed it last, as an id."`
	Created   time.Time  `json:"created_at"`
	Modified  time.Time  `json:"updated_at"`
	Version   uint64     `json:"version" doc:"Grows with every change."`
	Discovery *Discovery `json:"discovery,omitempty" label:"-"`
	Refused   bool       `json:"client_refused,omitempty" label:"-" doc:"After it was put in force: the provider does not know the client, or refuses its secret."`
}

// ConnectionRequestOwner is the organization that made a request.
type ConnectionRequestOwner struct {
	Slug string `json:"slug"`
	Name string `json:"name" label:"-"`
	ID   string `json:"id" label:"-"`
}

// ConnectionRequestDomain is a domain that the requested connection would serve.
type ConnectionRequestDomain struct {
	Name    string `json:"name"`
	State   string `json:"state" is:"enum=pending|verified|lost|accepted|unclaimed" doc:"pending: claimed and not proved. verified: proved. lost: it was proved, and the record has gone for good. accepted: the operator gave it; nobody proved it. unclaimed: a request names it, and its claim was given up."`
	Belongs bool   `json:"belongs" label:"leads people here" doc:"It leads people to the organization now."`
}

// Change is a field that a connection request would change.
type Change struct {
	_ struct{} `doc:"One field that would change; null is nothing. Of a client secret it says that it would."`

	Field string `json:"field" is:"required"`
	From  any    `json:"from" is:"required"`
	To    any    `json:"to" is:"required"`
}

// ConnectionRequests is a list or a page of connection requests.
type ConnectionRequests struct {
	Requests []ConnectionRequest `json:"connection_requests"`
	NextPage
}

// ConnectionRequestStep is the input of the operations that change the state of a connection request.
type ConnectionRequestStep struct {
	Version uint64 `json:"version" is:"max=9007199254740992" flag:"version" usage:"the version that was reviewed (required)" doc:"Names what was read: another version than the present one is refused (412). Without one, or with 0, whatever is there counts."`
	Note    string `json:"note" is:"length=2000 text=prose" flag:"note" usage:"words to the owner; required to return a request" doc:"The reviewer's words; required to return a request."`
}

// ConnectionRequestApproval is the input for approving a connection request.
type ConnectionRequestApproval struct {
	ConnectionRequestStep
	TrustSharedCallback bool `json:"trust_shared_callback" flag:"trust-shared-callback" usage:"trust a provider that uses the shared redirect address and does not say who it is in its answers (RFC 9207)" doc:"The operator trusts a provider that uses the shared redirect address and does not say who it is in its answers (RFC 9207); without it such a connection is refused (409). The audit log says that it was given."`
}

// ConnectionRequestQuery selects a page of the connection requests of all organizations.
type ConnectionRequestQuery struct {
	State string `json:"state" is:"enum=draft|submitted|changes_requested|approved|active|disabled" flag:"state" usage:"of all organizations': draft, submitted, changes_requested, approved, active or disabled" doc:"Only requests in this state."`
	Paging
}

// Review is a request that is waiting for the operator's review.
type Review struct {
	_ struct{} `doc:"A request that waits for the operator: for a connection, or for SCIM alone."`

	Organization  ConnectionRequestOwner `json:"organization"`
	Kind          string                 `json:"kind" is:"enum=connection|directory_sync"`
	DirectorySync bool                   `json:"directory_sync" doc:"SCIM is asked for, alone or with the connection."`
	ID            string                 `json:"id" doc:"Of the connection request; empty for SCIM alone."`
	Issuer        string                 `json:"issuer" doc:"Of the connection that is asked for."`
	Version       uint64                 `json:"version,omitempty" doc:"Of the connection request, to approve or return it with."`
	Since         *time.Time             `json:"since" doc:"Since when it waits."`
}

// Reviews is a page of pending reviews.
type Reviews struct {
	Reviews []Review `json:"reviews"`
	NextPage
}

// ProvisioningReview is the input for approving or returning a request for SCIM.
type ProvisioningReview struct {
	Note string `json:"note" is:"length=2000 text=prose" flag:"note" usage:"words to the owner; required to return a request" doc:"Words to the owner, who gets them by mail; required to return a request."`
}
