package api

import "time"

// MachineClientOperations are the operations on an organization's machine clients.
type MachineClientOperations struct {
	CreateMachineClient Operation[NewMachineClient, CreatedMachineClient] `call:"POST /organizations/:id/machine-clients" may:"owner machine-clients:write" doc:"Create a machine client, with which an organization's program calls one of the operator's APIs" is:"made"`
	ListMachineClients  Operation[None, MachineClients]                   `call:"GET /organizations/:id/machine-clients" may:"owner machine-clients:read" doc:"List an organization's machine clients"`
	RevokeMachineClient Operation[None, None]                             `call:"DELETE /organizations/:id/machine-clients/:machine" may:"owner machine-clients:write" doc:"Revoke a machine client" more:"The client cannot get new tokens, and introspection rejects its existing tokens immediately."`
	ListMachineAPIs     Operation[None, MachineAPIs]                      `call:"GET /organizations/:id/machine-apis" may:"owner machine-clients:read" doc:"List the APIs and scopes that are available to machine clients"`
}

// NewMachineClient is a request to create a machine client.
type NewMachineClient struct {
	Name   string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the program that uses the client" doc:"A label for lists, such as the name of the program that uses the client."`
	API    string   `json:"api" is:"required length=300 text=uri" flag:"api" usage:"identifier of the API that the client calls" doc:"The identifier of the API that the client calls."`
	Scopes []string `json:"scopes" is:"required items=100 length=100 text=word" flag:"scope" usage:"scope to grant" doc:"The scopes to grant. The API must allow each of them for machine clients."`
}

// MachineClient is a machine client, without its secret.
type MachineClient struct {
	ID          string    `json:"id" label:"client id" doc:"The ID of the client, which is also its client_id and the sub claim of its tokens."`
	Name        string    `json:"name" is:"length=200" doc:"A label for lists, such as the name of the program that uses the client."`
	API         string    `json:"api" doc:"The identifier of the API that the client calls."`
	Scopes      []string  `json:"scopes" doc:"The scopes that were granted. Tokens contain only those that the API still allows for machine clients."`
	TokenURL    string    `json:"token_url" is:"format=uri" doc:"The URL at which the client gets tokens with the client_credentials grant."`
	Creator     string    `json:"created_by" doc:"The creator of the client, in the format used by the audit log."`
	CreatorLeft bool      `json:"creator_left,omitempty" label:"maker has left" doc:"Whether the user who created the client is no longer an active owner, or the key or link was revoked. The client keeps working, so replace it."`
	Created     time.Time `json:"created_at" doc:"When the client and its secret were issued."`
}

// CreatedMachineClient is a new machine client with its secret. No other response includes the secret.
type CreatedMachineClient struct {
	MachineClient
	Secret Secret `json:"client_secret" doc:"The client secret. It is returned only once."`
}

// MachineClients is a list of machine clients.
type MachineClients struct {
	Clients []MachineClient `json:"machine_clients" doc:"All machine clients of the organization, without their secrets."`
}

// MachineAPI is an API that machine clients can call.
type MachineAPI struct {
	Identifier string   `json:"identifier" doc:"The URI to pass as api when you create a machine client."`
	Name       string   `json:"name" is:"length=200" doc:"The label under which lists show the API. Tokens use the identifier instead."`
	Scopes     []string `json:"scopes" doc:"The scopes that are available to machine clients."`
}

// MachineAPIs is a list of the APIs that machine clients can call.
type MachineAPIs struct {
	APIs []MachineAPI `json:"apis" doc:"The APIs that have at least one scope for machine clients."`
}
