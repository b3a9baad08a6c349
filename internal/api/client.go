package api

import "time"

// ClientOperations are the operations on the OAuth clients that identity providers use for SCIM.
type ClientOperations struct {
	CreateScimClient         Operation[NewScimClient, CreatedScimClient]      `call:"POST /organizations/:id/scim-clients" may:"owner directory-sync:write" doc:"Create an OAuth 2.0 client for an organization's identity provider" is:"made refuses=403"`
	ListScimClients          Operation[None, ScimClients]                     `call:"GET /organizations/:id/scim-clients" may:"owner directory-sync:read" doc:"List an organization's OAuth 2.0 clients and their tokens"`
	GetScimClient            Operation[None, ScimClient]                      `call:"GET /organizations/:id/scim-clients/:client" may:"owner directory-sync:read" doc:"Get an OAuth 2.0 client"`
	DeleteScimClient         Operation[None, None]                            `call:"DELETE /organizations/:id/scim-clients/:client" may:"owner directory-sync:write" doc:"Delete an OAuth 2.0 client and revoke its tokens immediately"`
	RotateScimClientSecret   Operation[ScimSecretRotation, CreatedScimClient] `call:"POST /organizations/:id/scim-clients/:client/rotate-secret" may:"owner directory-sync:write" doc:"Rotate an OAuth 2.0 client's secret" is:"optional-body refuses=403|409" more:"The previous secret remains valid until it expires or you finish the rotation."`
	FinishScimClientRotation Operation[None, ScimClient]                      `call:"POST /organizations/:id/scim-clients/:client/finish-rotation" may:"owner directory-sync:write" doc:"Revoke an OAuth 2.0 client's previous secret" is:"refuses=409" more:"The client's tokens stay valid. Fails with 409 if the newest secret has expired."`
	ApproveScimClient        Operation[None, ScimClientApproval]              `call:"POST /organizations/:id/scim-clients/:client/approvals" may:"owner directory-sync:write" doc:"Create a one-time code for approving a client on the authorization page" is:"status=201 refuses=409"`
}

// NewScimClient is a request to create an OAuth 2.0 client for an organization's identity provider.
type NewScimClient struct {
	Name         string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the client" doc:"A label that tells the organization's SCIM credentials apart in lists and logs."`
	RedirectURIs []string `json:"redirect_uris" is:"items=10 length=2000 text=uri" flag:"redirect-uri" usage:"redirect URI of the identity provider (exact match)" doc:"The identity provider's redirect URIs, which must match exactly. Users are redirected to one of them after approving the client. If the list is empty, the client uses the client credentials grant."`
	NewScimSecret
}

// NewScimSecret is a request for a client secret.
type NewScimSecret struct {
	SecretExpires *time.Time `json:"secret_expires_at" flag:"expires-in" usage:"lifetime of the secret, such as 365d (default: the region's scim_secret_days, or never expires)" doc:"When the new secret expires. If null, it expires after the region's scim_secret_days, or never if that is 0. A later time than that setting allows is rejected."`
}

// ScimSecretRotation is a request to rotate a client secret.
type ScimSecretRotation struct {
	NewScimSecret
	ReplaceNewest bool `json:"replace_newest" flag:"replace-newest" usage:"if a rotation is in progress, replace the newer secret and keep the older one" doc:"Whether to revoke the newer secret and keep the older one if both are valid. If false, such a request fails with 409. Use this if the new secret is lost."`
}

// ScimClient is an OAuth 2.0 client for SCIM, without its secret.
type ScimClient struct {
	ID                    string      `json:"id" label:"client id" doc:"The ID of the client, which is also its client_id."`
	Name                  string      `json:"name" is:"length=200" doc:"A label that tells the organization's SCIM credentials apart in lists and logs."`
	RedirectURIs          []string    `json:"redirect_uris" is:"items=10 length=2000" doc:"The identity provider's redirect URIs, which must match exactly. Users are redirected to one of them after approving the client. If the list is empty, the client uses the client credentials grant."`
	AuthorizeURL          string      `json:"authorize_url" is:"format=uri" doc:"The authorization endpoint to enter at the identity provider, for the authorization code grant."`
	TokenURL              string      `json:"token_url" is:"format=uri" doc:"The token endpoint to enter at the identity provider."`
	Created               time.Time   `json:"created_at" doc:"When the client was registered. Rotating its secret does not change this time."`
	Creator               string      `json:"created_by,omitempty" label:"made by" doc:"The user or the operator who created the newest secret, directly or through an API key or setup link. Omitted for secrets from before v0.43."`
	CreatorLeft           bool        `json:"creator_left,omitempty" label:"maker has left" doc:"Whether a valid secret was created by a user who is no longer an active owner, or by a revoked key or link. It keeps working, so rotate it."`
	Tokens                []ScimToken `json:"tokens" doc:"The tokens that were issued to the client, without their secret values."`
	SecretExpires         *time.Time  `json:"secret_expires_at" label:"secret expires" none:"never" doc:"When the newest secret expires. Null if it never expires."`
	Rotating              bool        `json:"rotating" doc:"Whether the previous secret is still valid."`
	PreviousSecretExpires *time.Time  `json:"previous_secret_expires_at" label:"previous secret expires" doc:"When the previous secret expires. Null if it never expires, or if rotating is false."`
}

// CreatedScimClient is a client with its new secret. No other response includes the secret.
type CreatedScimClient struct {
	ScimClient
	Secret   Secret   `json:"client_secret" doc:"The client secret. It is returned only once."`
	Warnings []string `json:"warnings,omitempty" label:"warning" doc:"Set if the organization has another SCIM credential, because each credential controls all of its users and groups."`
}

// ScimClients is a list of SCIM clients.
type ScimClients struct {
	Clients       []ScimClient `json:"scim_clients" doc:"All OAuth 2.0 clients of the organization."`
	MaxSecretDays int          `json:"max_secret_days,omitempty" doc:"The maximum lifetime of a new secret, in days. Omitted if secrets need not expire."`
}

// ScimClientApproval is a single-use code for approving a client on the authorization page.
type ScimClientApproval struct {
	Code    Secret    `json:"code" doc:"The single-use code to enter on the authorization page."`
	Expires time.Time `json:"expires_at" doc:"When the code stops working if it has not been used."`
}
