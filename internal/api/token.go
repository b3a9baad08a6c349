package api

import "time"

// TokenOperations are the operations on SCIM tokens.
type TokenOperations struct {
	CreateScimToken Operation[NewScimToken, CreatedScimToken] `call:"POST /organizations/:id/scim-tokens" may:"owner directory-sync:set-up" doc:"Create a SCIM bearer token" is:"made refuses=403"`
	ListScimTokens  Operation[None, ScimTokens]               `call:"GET /organizations/:id/scim-tokens" may:"owner directory-sync:read" doc:"List an organization's SCIM tokens"`
	RevokeScimToken Operation[None, None]                     `call:"DELETE /organizations/:id/scim-tokens/:token" may:"owner directory-sync:write" doc:"Revoke a SCIM token immediately"`
}

// NewScimToken is a request to create a SCIM bearer token.
type NewScimToken struct {
	Name    string     `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the token" doc:"A label that tells the organization's SCIM credentials apart in lists and logs."`
	Expires *time.Time `json:"expires_at" flag:"expires-in" usage:"lifetime of the token, such as 365d (default: never expires)" doc:"When the token expires. Null if it never expires."`
}

// ScimToken describes a SCIM token, without its secret value.
type ScimToken struct {
	ID          string     `json:"id" doc:"The ID to pass to revokeScimToken. It is not a secret."`
	Kind        string     `json:"kind" is:"enum=bearer|access|refresh" doc:"The value is bearer for a token that an administrator copies to the identity provider. Access and refresh tokens are issued to OAuth 2.0 clients."`
	Client      string     `json:"client,omitempty" doc:"The OAuth 2.0 client that the token was issued to."`
	Name        string     `json:"name" is:"length=200" doc:"A label that tells the organization's SCIM credentials apart in lists and logs."`
	Hint        string     `json:"hint" label:"ends with" doc:"The last four characters of the token."`
	Created     time.Time  `json:"created_at" doc:"When the token was issued."`
	Creator     string     `json:"created_by,omitempty" label:"made by" doc:"The user or the operator who created a bearer token, directly or through an API key or setup link. Omitted for tokens from before v0.43."`
	CreatorLeft bool       `json:"creator_left,omitempty" label:"maker has left" doc:"Whether that user is no longer an active owner, or the key or link was revoked. The token keeps working, so replace it."`
	Expires     *time.Time `json:"expires_at" none:"never" doc:"When the token expires. Null if it never expires."`
	LastUsed    *time.Time `json:"last_used_at" none:"never" doc:"When the token was last used, or null if it has never been used. The value can be up to a minute out of date."`
	LastIP      string     `json:"last_ip,omitempty" doc:"The IP address from which the token was last used."`
}

// CreatedScimToken is a new SCIM token with its secret value. No other response includes the secret.
type CreatedScimToken struct {
	ScimToken
	Token    Secret   `json:"token" doc:"The bearer token. It is returned only once."`
	SCIMBase string   `json:"scim_base,omitempty" label:"scim base" none:"not available until SCIM is active" is:"format=uri" doc:"The SCIM base URL to configure in the identity provider. Set only while SCIM is active."`
	Revoked  []string `json:"voided,omitempty" label:"voided" doc:"The IDs of the tokens that this token replaced. Older tokens are revoked if the organization's scim_token_mode is \"single\"."`
	Warnings []string `json:"warnings,omitempty" label:"warning" doc:"Set if the organization has another SCIM credential, because each credential controls all of its users and groups."`
}

// ScimTokens is a list of SCIM tokens.
type ScimTokens struct {
	Tokens           []ScimToken `json:"scim_tokens" doc:"The organization's tokens, without their secret values."`
	RejectedRequests int         `json:"rejected_requests" doc:"The number of requests without a valid credential since the newest bearer token or OAuth client was created, or 0 once a valid request has followed. The value can be up to a minute out of date."`
}
