package api

import "time"

// TokenOperations are the operations on SCIM tokens.
type TokenOperations struct {
	CreateScimToken Operation[NewScimToken, CreatedScimToken] `call:"POST /organizations/:id/scim-tokens" may:"owner directory-sync:set-up" doc:"Make a SCIM bearer token" is:"made refuses=403"`
	ListScimTokens  Operation[None, ScimTokens]               `call:"GET /organizations/:id/scim-tokens" may:"owner directory-sync:read" doc:"List an organization's SCIM tokens"`
	RevokeScimToken Operation[None, None]                     `call:"DELETE /organizations/:id/scim-tokens/:token" may:"owner directory-sync:write" doc:"Revoke a SCIM token at once"`
}

// NewScimToken is a request to create a SCIM bearer token.
type NewScimToken struct {
	Name    string     `json:"name" is:"required length=200 text=name" flag:"name" usage:"what to call the token in lists"`
	Expires *time.Time `json:"expires_at" flag:"expires-in" usage:"life of the token, such as 365d (no end when not given)" doc:"When the token ends; null: never."`
}

// ScimToken describes a SCIM token, without its secret value.
type ScimToken struct {
	ID       string     `json:"id"`
	Kind     string     `json:"kind" is:"enum=bearer|access|refresh"`
	Client   string     `json:"client,omitempty" doc:"The OAuth 2.0 client that holds it."`
	Name     string     `json:"name" is:"length=200"`
	Hint     string     `json:"hint" label:"ends with" doc:"The token's last four characters."`
	Created  time.Time  `json:"created_at"`
	Expires  *time.Time `json:"expires_at" none:"never" doc:"When the token ends; null: never."`
	LastUsed *time.Time `json:"last_used_at" none:"never" doc:"Up to a minute late; null: never."`
	LastIP   string     `json:"last_ip,omitempty" doc:"From where it was used last."`
}

// CreatedScimToken is a new SCIM token with its secret value. No other response includes the secret.
type CreatedScimToken struct {
	ScimToken
	Token    Secret   `json:"token" doc:"The bearer token. It is shown here and never again."`
	SCIMBase string   `json:"scim_base,omitempty" label:"scim base" none:"none before SCIM is active" is:"format=uri" doc:"What an administrator pastes into the IdP; given while SCIM is active."`
	Voided   []string `json:"voided,omitempty" label:"voided" doc:"The ids of the tokens that stopped working, where scim_token_mode is single."`
}

// ScimTokens is a list of SCIM tokens.
type ScimTokens struct {
	Tokens []ScimToken `json:"scim_tokens"`
}
