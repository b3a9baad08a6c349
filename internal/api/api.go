package api

import "time"

// APIOperations are the operations on the operator's own APIs.
type APIOperations struct {
	CreateAPI         Operation[NewAPI, CreatedAPI]           `call:"POST /apis" may:"operator apis:write" doc:"Register one of your own APIs in the region" is:"made refuses=409"`
	ListAPIs          Operation[None, APIs]                   `call:"GET /apis" may:"operator apis:read" doc:"List your APIs"`
	GetAPI            Operation[None, API]                    `call:"GET /apis/:api" may:"operator apis:read" doc:"Get one of your APIs"`
	UpdateAPI         Operation[Patch[APIFields], API]        `call:"PUT /apis/:api" may:"operator apis:write" doc:"Update one of your APIs" is:"refuses=409" more:"Omitted fields are left unchanged. The identifier cannot be changed."`
	PreviewUpdateAPI  Operation[Patch[APIFields], APIPreview] `call:"POST /apis/:api/preview" may:"operator apis:write" doc:"Preview what a change of an API would take away" is:"refuses=409" more:"This is a dry run of updateAPI, and changes nothing."`
	DeleteAPI         Operation[None, None]                   `call:"DELETE /apis/:api" may:"operator apis:write" doc:"Delete one of your APIs" more:"The region stops issuing and introspecting tokens for the API immediately."`
	RotateAPISecret   Operation[None, CreatedAPI]             `call:"POST /apis/:api/rotate-secret" may:"operator apis:write" doc:"Rotate the secret with which an API introspects tokens" is:"refuses=409" more:"The previous secret remains valid until you finish the rotation."`
	FinishAPIRotation Operation[None, API]                    `call:"POST /apis/:api/finish-rotation" may:"operator apis:write" doc:"Revoke an API's previous secret"`
}

// APIFields holds the editable fields of an API that the operator has registered.
type APIFields struct {
	Name          string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the API" doc:"The label under which lists show the API. Tokens use the identifier instead."`
	Scopes        []string `json:"scopes" is:"items=100 length=100 text=word" flag:"scope" usage:"scope that the API defines, such as invoices:read" doc:"The scopes that the API defines. A scope can contain letters, digits and : . _ / -"`
	Applications  []string `json:"applications" is:"items=200 length=128 text=word" flag:"application" usage:"client ID of an application that may call the API" doc:"The client IDs of the applications that may call the API, with any of its scopes."`
	DefaultFor    []string `json:"default_for" is:"items=200 length=128 text=word" flag:"default-for" usage:"client ID of an application that gets tokens for this API without sending the resource parameter" doc:"The client IDs of the applications that get tokens for this API if they send no resource parameter. Each must also be listed in applications, and can have only one default API."`
	MachineScopes []string `json:"machine_scopes" is:"items=100 length=100 text=word" flag:"machine-scope" usage:"scope that organizations may grant to their machine clients" doc:"The scopes that organizations may grant to their machine clients. Each must also be listed in scopes. If empty, machine clients cannot call the API."`
	Lifetime      int64    `json:"token_lifetime" is:"seconds max=3600" flag:"token-lifetime" usage:"lifetime of access tokens, from 30s to 1h (default 2m)" doc:"The lifetime of access tokens in seconds, from 30 seconds to one hour. Set to 0 for the default of two minutes. A user's token never outlasts the session."`
	Algorithm     string   `json:"signing_alg,omitempty" label:"algorithm" is:"enum=ES256|RS256" flag:"algorithm" usage:"algorithm for signing access tokens (default ES256)" doc:"The algorithm for signing the API's access tokens. Defaults to ES256."`

	DefaultScopes     []string `json:"default_scopes" is:"optional items=100 length=100 text=word" flag:"default-scope" usage:"scope that a client gets if it requests none of the API's scopes" doc:"The scopes that a client gets if it requests none of the API's scopes. Each must also be listed in scopes. They never widen an existing grant, or an identity assertion that names scopes."`
	AssertionLifetime int64    `json:"assertion_token_lifetime" is:"optional seconds max=86400" flag:"assertion-token-lifetime" usage:"give identity assertions opaque tokens with this lifetime, from 30s to 24h, which the API must introspect; 0 for JWTs" doc:"If set, identity assertions get opaque tokens, which the API must introspect. This is their lifetime in seconds, from 30 seconds to 24 hours. They never outlast their grant, and any change to the API ends them. Set to 0 for JWTs with token_lifetime."`
}

// APIPreview is what a change of an API would take away.
type APIPreview struct {
	RemovedApplications        []string `json:"removed_applications" doc:"The client IDs of the applications that could no longer call the API."`
	RemovedScopes              []string `json:"removed_scopes" doc:"The scopes that the API would no longer define, or no longer allow for machine clients."`
	AgentsLosingAccess         int      `json:"agents_losing_access" doc:"The number of agents that could no longer call the API."`
	AgentsLosingScopes         int      `json:"agents_losing_scopes" doc:"The number of other agents that would lose a scope."`
	MachineClientsLosingScopes int      `json:"machine_clients_losing_scopes" doc:"The number of machine clients that would lose a scope. A client that loses all of its scopes gets no tokens."`
}

// NewAPI is a request to register an API.
type NewAPI struct {
	Identifier string `json:"identifier" is:"required length=300 text=uri" flag:"identifier" usage:"URI that identifies the API, such as https://api.example.com" doc:"An absolute URI that identifies the API. Clients send it as the resource parameter, and it is the aud claim of access tokens. Cannot be changed later."`
	APIFields
}

// API is a registered API, without its secret.
type API struct {
	ID         string `json:"id" label:"client id" doc:"The ID of the API, which is also its client_id for introspection."`
	Identifier string `json:"identifier" doc:"The resource parameter for the API, and the aud claim of its access tokens."`
	APIFields
	Rotating    bool      `json:"rotating" doc:"Whether the previous secret is still valid."`
	Issuer      string    `json:"issuer" is:"format=uri" doc:"The iss claim of the API's access tokens."`
	CreatorLeft bool      `json:"creator_left,omitempty" label:"maker has left" doc:"Whether the secret was shown to a key or link that has been revoked. Rotate it."`
	Created     time.Time `json:"created_at" doc:"When the API was registered."`
	Modified    time.Time `json:"updated_at" doc:"When the registration last changed."`
}

// CreatedAPI is an API with its new secret. No other response includes the secret.
type CreatedAPI struct {
	API
	Secret Secret `json:"client_secret" doc:"The secret with which the API introspects tokens. It is returned only once."`
}

// APIs is a list of APIs.
type APIs struct {
	APIs []API `json:"apis" doc:"Every API that is registered in the region."`
}
