package api

import "time"

// RequestOperations are the operations on connection requests.
type RequestOperations struct {
	GetConnectionSetup        Operation[None, ConnectionSetup]                           `call:"GET /organizations/:id/connection-setup" may:"break-glass sign-in:read" doc:"Get the redirect URI and other URLs for a new connection" more:"Register these URLs with the identity provider before you call createConnectionRequest."`
	CreateConnectionRequest   Operation[Patch[NewConnectionRequest], ConnectionRequest]  `call:"POST /organizations/:id/connection-requests" may:"break-glass sign-in:set-up" doc:"Request a connection to an identity provider" is:"made large asks-others refuses=403|409|429" more:"Creates a draft, which has no effect until it is submitted, approved by the operator, and activated. The identity provider's discovery document is fetched immediately. The response summarizes the document and lists the URLs to register with the identity provider."`
	ListConnectionRequests    Operation[None, ConnectionRequests]                        `call:"GET /organizations/:id/connection-requests" may:"break-glass sign-in:read" doc:"List an organization's connection requests"`
	GetConnectionRequest      Operation[None, ConnectionRequest]                         `call:"GET /organizations/:id/connection-requests/:request" may:"break-glass sign-in:read" doc:"Get a connection request and the changes that it would make"`
	EditConnectionRequest     Operation[Patch[ConnectionRequestEdit], ConnectionRequest] `call:"PUT /organizations/:id/connection-requests/:request" may:"break-glass sign-in:set-up" doc:"Update a connection request" is:"large asks-others refuses=403|409|412|429" more:"Moves the connection request back to the draft state. If you omit client_secret, the existing secret is kept. If changing issuer or client_id invalidates the secret, the update fails with 400 unless you send a new secret."`
	DeleteConnectionRequest   Operation[None, None]                                      `call:"DELETE /organizations/:id/connection-requests/:request" may:"break-glass sign-in:write" doc:"Delete a connection request that is not active" is:"refuses=409"`
	CheckConnectionRequest    Operation[None, Discovery]                                 `call:"GET /organizations/:id/connection-requests/:request/discovery" may:"break-glass sign-in:read" doc:"Fetch the identity provider's discovery document again" is:"asks-others refuses=400|429"`
	SubmitConnectionRequest   Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/submit" may:"break-glass sign-in:set-up" doc:"Submit a connection request for review" is:"refuses=403|409|412" more:"The request must be in the draft or changes_requested state."`
	WithdrawConnectionRequest Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/withdraw" may:"break-glass sign-in:write" doc:"Withdraw a connection request and return it to the draft state" is:"refuses=403|409|412" more:"The request must be in the submitted, changes_requested or approved state."`
	ReturnConnectionRequest   Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/return" may:"operator sign-in:write" doc:"Request changes from the author of a connection request" is:"refuses=403|409|412" more:"The connection request must be in the submitted state. Use the note to explain what the author must change. The note is sent by email."`
	ApproveConnectionRequest  Operation[ConnectionRequestApproval, ConnectionRequest]    `call:"POST /organizations/:id/connection-requests/:request/approve" may:"operator sign-in:write" doc:"Approve a connection request" is:"refuses=403|409|412" more:"The request must be in the submitted state. Set the \"version\" field to the version that you reviewed. You can approve a request before its domains are verified, but a domain is not used for sign-in until it is verified."`
	ActivateConnectionRequest Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/activate" may:"break-glass sign-in:write" doc:"Activate an approved connection request" is:"refuses=403|409|412" more:"Applies the requested changes immediately. In addition to the connection, the changes can affect the organization's break-glass addresses and phone policy."`
	DisableConnectionRequest  Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/disable" may:"operator sign-in:write" doc:"Disable the connection associated with a request" is:"refuses=403|409|412" more:"The request must be in the active state. Disabling a connection ends all sessions that were created through that connection."`
	EnableConnectionRequest   Operation[ConnectionRequestStep, ConnectionRequest]        `call:"POST /organizations/:id/connection-requests/:request/enable" may:"operator sign-in:write" doc:"Enable the connection associated with a request" is:"refuses=403|409|412" more:"The request must be in the disabled state, and the connection must have no other active request. The connection keeps its current settings."`
	ReviewConnectionRequests  Operation[ConnectionRequestQuery, ConnectionRequests]      `call:"GET /connection-requests" may:"operator sign-in:read" doc:"List the connection requests of all organizations"`
}

// RequestFields holds the editable fields of a connection request.
type RequestFields struct {
	Registration
	ClientSecret Secret      `json:"client_secret" is:"length=2048 writeonly text=credential" flag:"client-secret-file" usage:"file containing the client secret, or - for standard input; if omitted, the existing secret is kept" doc:"The client secret. Required when you create a connection or change issuer or client_id. Otherwise, omit it to keep the existing secret."`
	Domains      []string    `json:"domains" is:"items=100 length=253 text=domain" flag:"domain" usage:"domain whose users sign in through this connection" doc:"The domains whose users sign in through this connection. The identity provider is trusted to vouch for email addresses in these domains. The organization claims any new domains, but they are not used until they are verified. A domain can belong to only one enabled connection."`
	BreakGlass   []string    `json:"break_glass" is:"items=5 length=254 text=email" flag:"break-glass" usage:"email address of a break-glass account for emergency access; must be in one of the organization's domains" doc:"The email addresses of the break-glass accounts, which provide emergency access if the identity provider is unavailable. These accounts can access only the sign-in settings. Each email address must belong to one of the organization's domains or to a subdomain."`
	Phone        PhonePolicy `json:"phone" doc:"Whether provisioned users may change their phone number. Activation applies this to the whole organization."`

	FreeDomains bool `json:"free_domains" doc:"Whether to reject the request immediately if one of its domains belongs to another connection. By default, this conflict is checked only when the request is submitted, approved or activated."`

	CheckClient bool `json:"check_client" doc:"Whether to reject the request if it lacks a client secret, or if the identity provider rejects the client ID or secret. The identity provider is then contacted even if other fields are invalid, so that all errors are reported together."`

	ClearSecretExpiry bool `json:"clear_client_secret_expiry" doc:"Whether to remove the expiration date of the client secret or certificate. If the connection keeps its secret, its date is removed immediately, which requires the sign-in:write permission."`

	DryRun bool `json:"dry_run" doc:"Whether to run all checks and return the result without saving it."`

	DirectorySync bool `json:"directory_sync" flag:"directory-sync" usage:"also request SCIM provisioning" doc:"Whether to also request SCIM provisioning. If true, approving the connection request also approves SCIM. An owner can activate SCIM once the connection is active."`
}

// NewConnectionRequest is the input for creating a draft connection request.
type NewConnectionRequest struct {
	RequestFields
	Connection string `json:"connection" is:"length=128 text=word" doc:"The ID of the connection to change. To request a new connection, omit this field and set issuer and client_id, or saml."`
}

// ConnectionRequestEdit is the input for updating a connection request.
type ConnectionRequestEdit struct {
	RequestFields
	Version uint64 `json:"version" is:"max=9007199254740992" doc:"The version of the connection request that you last read. If this version is outdated, the update fails with 412. If omitted or 0, the version is not checked."`
}

// ConnectionRequest describes a connection request, including the changes that it would make. The client secret is
// omitted.
type ConnectionRequest struct {
	ID           string                 `json:"id" doc:"Identifies the request in paths. It differs from the ID of the connection."`
	Organization ConnectionRequestOwner `json:"organization" label:"organization" doc:"The customer whose sign-in the request would change."`
	Connection   string                 `json:"connection" doc:"The ID of the connection that the request changes, or that its activation creates."`
	State        string                 `json:"state" is:"enum=draft|submitted|changes_requested|approved|active|disabled" doc:"How far the review has come. A request goes from draft through submitted and approved to active, and has no effect before then."`
	Registration
	ClientSecret string                    `json:"client_secret_state" label:"client secret" is:"enum=given|kept|missing|not_needed" doc:"The state of the client secret. \"given\" means that this request includes a secret. \"kept\" means that the connection keeps its existing secret. \"missing\" means that no secret has been provided yet. \"not_needed\" means that the connection does not use a secret."`
	Domains      []ConnectionRequestDomain `json:"domains" label:"domain" doc:"The email domains that the connection would serve, and whether each is verified. If empty, it serves all that no other connection lists."`
	BreakGlass   []string                  `json:"break_glass" label:"break-glass" doc:"The email addresses that have emergency access to the sign-in settings once the request is activated."`
	Phone        PhonePolicy               `json:"phone" label:"phone" none:"stays as provisioned" doc:"Whether provisioned users may change their phone number once the request is activated."`

	DirectorySync    bool              `json:"directory_sync" label:"directory sync" doc:"Whether SCIM is also requested."`
	SAMLCertificates []SAMLCertificate `json:"saml_certificates,omitempty" doc:"The signing certificates of a SAML identity provider."`
	Legacy           *Legacy           `json:"legacy,omitempty" is:"readonly" doc:"The legacy values that the connection keeps if the request is activated. Values that it loses are listed in changes."`
	ConnectionSetup
	Changes   []Change   `json:"changes" label:"-" doc:"The changes that would take effect if the request were activated."`
	Note      string     `json:"note" doc:"The reviewer's most recent note."`
	Author    string     `json:"author" doc:"The ID of the actor that last changed the request."`
	Reviewer  string     `json:"reviewer" doc:"The ID of the actor that last reviewed the request."`
	Created   time.Time  `json:"created_at" doc:"When the first draft was saved."`
	Modified  time.Time  `json:"updated_at" doc:"When the request was last edited or changed its state."`
	Version   uint64     `json:"version" doc:"The version of the request, which increases with every change."`
	Discovery *Discovery `json:"discovery,omitempty" label:"-" doc:"What the identity provider publishes about itself, with any warnings. Returned only when the request is created or edited."`
	Refused   bool       `json:"client_refused,omitempty" label:"-" doc:"Whether the identity provider rejected the client ID or secret. Set only after activation."`

	SCIMUsers *SCIMUsersPreview `json:"scim_users,omitempty" label:"-" is:"readonly" doc:"Set if the request would change groups.scim_users of a connection, and the caller may list groups and users. Returned only when one request is read, created or edited."`

	Tested       *time.Time `json:"tested_at,omitempty" label:"tested" doc:"When a test sign-in last passed. Omitted if none has passed since the request was last edited, or since a sign-in setting that it takes from the connection changed."`
	Outdated     bool       `json:"outdated,omitempty" label:"outdated" doc:"Whether the connection was deleted or its identity provider was replaced after the request was saved. Submitting, approving, activating or enabling such a request fails with 409."`
	Superseded   bool       `json:"superseded,omitempty" label:"superseded" doc:"Whether the request is disabled, and its connection was deleted or has another active request. Enabling such a request fails with 409."`
	TakesOver    bool       `json:"takes_over_users,omitempty" label:"takes over users" doc:"Whether the request lists a domain whose users have signed in through another connection. Test such a request before you activate it."`
	AutoActivate bool       `json:"auto_activate,omitempty" label:"auto-activate" doc:"Whether the request will be activated automatically once it is submitted and tested, and its domains are verified."`
	ReviewReason string     `json:"review_reason,omitempty" label:"review reason" is:"enum=not_first_connection|suspended|break_glass|shared_callback|assertion_issuer|no_domains|plan|reviewed|revoked|owners|users" doc:"Why the request needs a review although the region's auto_activate setting is on."`
}

// ConnectionRequestOwner is the organization that made a connection request.
type ConnectionRequestOwner struct {
	Slug string `json:"slug" doc:"The organization's short name in sign-in and console URLs, such as acme."`
	Name string `json:"name" label:"-" doc:"What the organization is called on pages and in emails."`
	ID   string `json:"id" label:"-" doc:"The organization's permanent identifier, for use in paths."`
}

// ConnectionRequestDomain is a domain that the requested connection would serve.
type ConnectionRequestDomain struct {
	Name    string `json:"name" doc:"The part of an email address after the @, in lowercase, such as acme.example."`
	State   string `json:"state" is:"enum=pending|verified|lost|accepted|unclaimed" doc:"The state of the domain. A \"pending\" domain is claimed but not yet verified. A \"verified\" domain has been verified through DNS. A \"lost\" domain was verified, but its DNS record has been missing for too long. An \"accepted\" domain was added by the operator without verification. An \"unclaimed\" domain is listed in a connection request, but the organization no longer claims it."`
	Belongs bool   `json:"belongs" label:"leads people here" doc:"Whether sign-in currently routes email addresses in this domain to this organization."`
}

// Change is a field that a connection request would change.
type Change struct {
	Field string `json:"field" is:"required" doc:"The path of the setting, such as just_in_time or saml.attributes.id."`
	From  any    `json:"from" is:"required" doc:"The current value: a string, number, boolean or list of strings. Null if it is unset or secret."`
	To    any    `json:"to" is:"required" doc:"The value after the change, or null if it is cleared. A new client secret is shown as the word changed."`
}

// ConnectionRequests is a list of connection requests, which may be paginated.
type ConnectionRequests struct {
	Requests []ConnectionRequest `json:"connection_requests" doc:"One organization's requests, oldest first, or a page of the region's requests, ordered by organization."`
	NextPage
}

// ConnectionRequestStep is the input for operations that change the state of a connection request.
type ConnectionRequestStep struct {
	Version uint64 `json:"version" is:"max=9007199254740992" flag:"version" usage:"version of the request that you reviewed (required)" doc:"The version of the connection request that you last read. If this version is outdated, the call fails with 412. Required when approving a request. In other calls, omit it or pass 0 to skip the version check."`
	Note    string `json:"note" is:"length=2000 text=prose" flag:"note" usage:"note to the owner; required when returning a request" doc:"The reviewer's note. Required when returning a request."`
}

// ConnectionRequestApproval is the input for approving a connection request.
type ConnectionRequestApproval struct {
	ConnectionRequestStep
	TrustSharedCallback bool `json:"trust_shared_callback" flag:"trust-shared-callback" usage:"allow the shared redirect URI even if the identity provider does not identify itself in its responses (RFC 9207)" doc:"Whether to allow the shared redirect URI even if the identity provider does not identify itself in its responses (RFC 9207). If false, approving such a connection fails with 409. Your choice is recorded in the audit log."`
}

// ConnectionRequestQuery selects a page of connection requests across all organizations.
type ConnectionRequestQuery struct {
	State string `json:"state" is:"enum=draft|submitted|changes_requested|approved|active|disabled" flag:"state" usage:"only requests in this state (ignored if you specify an organization): draft, submitted, changes_requested, approved, active or disabled" doc:"Only return requests in this state."`
	Paging
}

// Review is a connection request or SCIM request that is awaiting the operator's review.
type Review struct {
	Organization  ConnectionRequestOwner `json:"organization" doc:"The customer that is waiting for the decision."`
	Kind          string                 `json:"kind" is:"enum=connection|directory_sync" doc:"What is requested: a new or changed connection, or directory sync alone."`
	DirectorySync bool                   `json:"directory_sync" doc:"Whether SCIM is requested, either alone or with the connection."`
	ID            string                 `json:"id" doc:"The ID of the connection request. Empty if only SCIM is requested."`
	Issuer        string                 `json:"issuer" doc:"The issuer URL of the identity provider for the requested connection."`
	Version       uint64                 `json:"version,omitempty" doc:"The version of the connection request. Pass it when you approve or return the request."`
	Since         *time.Time             `json:"since" doc:"When the request entered the review queue."`
}

// Reviews is a page of pending reviews.
type Reviews struct {
	Reviews []Review `json:"reviews" doc:"The requests on this page that the operator has yet to approve or return."`
	NextPage
}

// ProvisioningReview is the input for approving a request to enable SCIM, or for sending the request back to the owner.
type ProvisioningReview struct {
	Note string `json:"note" is:"length=2000 text=prose" flag:"note" usage:"note to the owner; required when returning a request" doc:"A note that is emailed to the owner. Required when returning a request."`
}
