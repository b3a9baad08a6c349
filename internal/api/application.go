package api

import (
	"encoding/json"
	"time"
)

// ApplicationOperations are the operations on applications.
type ApplicationOperations struct {
	CreateApplication         Operation[NewApplication, CreatedApplication]    `call:"POST /applications" may:"operator applications:write" doc:"Register one of your own applications in the region" is:"made"`
	ListApplications          Operation[None, Applications]                    `call:"GET /applications" may:"operator applications:read" doc:"List the applications"`
	GetApplication            Operation[None, Application]                     `call:"GET /applications/:application" may:"operator applications:read" doc:"Get an application"`
	UpdateApplication         Operation[Patch[ApplicationFields], Application] `call:"PUT /applications/:application" may:"operator applications:write" doc:"Update an application" more:"Omitted fields are left unchanged. The client secret is not affected."`
	DeleteApplication         Operation[None, None]                            `call:"DELETE /applications/:application" may:"operator applications:write" doc:"Delete an application and invalidate its tokens immediately"`
	RotateApplicationSecret   Operation[None, CreatedApplication]              `call:"POST /applications/:application/rotate-secret" may:"operator applications:write" doc:"Rotate an application's client secret" is:"refuses=409" more:"The previous secret remains valid until you finish the rotation."`
	FinishApplicationRotation Operation[None, Application]                     `call:"POST /applications/:application/finish-rotation" may:"operator applications:write" doc:"Revoke an application's previous client secret"`
}

// ApplicationFields holds the editable fields of an application that the operator has registered.
type ApplicationFields struct {
	Name           string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"name of the application" doc:"The name that users see, for example in their list of applications."`
	RedirectURIs   []string `json:"redirect_uris" is:"required unless=client_documents items=10 length=2000 text=uri" flag:"redirect-uri" usage:"URI to which users are redirected with an authorization code (exact match)" doc:"The URIs to which users can be redirected with an authorization code. The list can be empty only if the application has client_documents. Each URI must use https, or http on a loopback host. Public applications can also use any port on 127.0.0.1, [::1] or localhost, or a custom scheme such as com.example.app:/callback."`
	LogoutURIs     []string `json:"post_logout_redirect_uris" label:"post-logout uris" is:"items=10 length=2000 text=uri" flag:"post-logout-uri" usage:"URI to which users can be redirected after signing out (exact match)" doc:"The URIs to which users can be redirected after signing out. A logout request must name one of them exactly."`
	BackChannelURI string   `json:"backchannel_logout_uri" label:"back-channel uri" is:"length=2000 text=uri" flag:"backchannel-logout-uri" usage:"URI that is notified when a session ends" doc:"The URI that is notified when a session ends. If empty, no notifications are sent."`
	InitiateURI    string   `json:"initiate_login_uri" label:"initiate uri" is:"length=2000 text=uri" flag:"initiate-login-uri" usage:"URI where users restart sign-in if their authorization request is lost" doc:"An optional URI that starts a sign-in to the application (OpenID Connect Core §4). Users are sent here if their authorization request was lost or has expired. The application receives the iss parameter and must redirect the browser to the authorization endpoint."`
	Default        bool     `json:"default" flag:"default" usage:"make this the default application for users who sign in without choosing one (--default=false to unset)" doc:"Whether this is the default application. Users who sign in without choosing an application (for example, from an identity provider's dashboard) are sent to the default application's initiate_login_uri. If several applications are marked as default, the first in alphabetical order is used."`
	Description    string   `json:"description" is:"length=300 text=prose" flag:"description" usage:"text shown below the name in a user's list of applications" doc:"The text shown below the name in a user's list of applications."`
	Algorithm      string   `json:"id_token_signed_response_alg,omitempty" label:"id token algorithm" is:"enum=ES256|RS256" flag:"id-token-algorithm" usage:"algorithm for signing ID tokens and logout tokens (default ES256)" doc:"The algorithm for signing the application's ID tokens and logout tokens. Defaults to ES256."`
	RefreshTokens  bool     `json:"refresh_tokens" flag:"refresh-tokens" usage:"issue refresh tokens, which expire with the session (--refresh-tokens=false to disable)" doc:"Whether the application receives refresh tokens, which expire with the user's session. An application with agent_grants always receives them, and they expire with the grant. A public application receives a new refresh token each time it uses one."`
	Attributes     []string `json:"attributes" is:"items=100 length=400 text=word" flag:"attribute" usage:"user attribute that the application receives, such as title or department" doc:"The user attributes that the application receives in the attributes claim."`
	PKCEOptional   bool     `json:"pkce_optional" label:"pkce optional" flag:"pkce-optional" usage:"accept authorization requests without PKCE, for a client that does not support it; requires a client secret" doc:"Whether authorization requests may omit PKCE. A challenge that is sent is always verified. Public applications must always use PKCE."`
	GroupsClaim    bool     `json:"groups_claim" flag:"groups-claim" usage:"add a groups claim that lists the user's roles and teams as strings" doc:"Whether ID tokens, access tokens for APIs, and userinfo and introspection responses contain the groups claim, which lists the user's roles and teams as strings."`
	OmitTeams      bool     `json:"omit_teams" flag:"omit-teams" usage:"omit the teams claim from ID tokens to keep them small" doc:"Whether ID tokens omit the teams claim, for clients that store the token in a cookie. Userinfo responses still contain the claim."`

	RequireConfirmation bool     `json:"require_confirmation" flag:"require-confirmation" usage:"ask users to confirm each sign-in, whatever the redirect URI" doc:"Whether users must confirm each sign-in on a page. Even without this setting, users confirm a public application's sign-in if its redirect URI has a custom scheme or a loopback address, unless the region itself runs on loopback."`
	Organizations       []string `json:"organizations" label:"limited to" none:"all" is:"items=1000 length=128 text=word" flag:"organization" clear:"all-organizations" usage:"ID or slug of an organization whose users can use the application (default: all)" doc:"The organizations whose users can use the application. If empty, all organizations can. Requests accept IDs and slugs, and responses contain IDs."`
	BindAPIs            bool     `json:"bind_apis" label:"bound to apis" flag:"bind-apis" usage:"let codes and refresh tokens work only for the APIs that the sign-in named (on for a new application; --bind-apis=false to disable)" doc:"Whether authorization codes and refresh tokens work only for the APIs that the sign-in named with the resource parameter, or for the default API if it named none. A grant without the openid scope is always bound. Defaults to true for a new application."`

	AgentGrants          bool     `json:"agent_grants" is:"optional" flag:"agent-grants" usage:"give each sign-in a grant that outlives the browser session, for agents such as MCP clients" doc:"Whether each sign-in opens an agent grant, which has its own lifetime and outlives the browser session. A grant comes with refresh tokens, and works only for the APIs that the sign-in named. Switching this off ends the application's grants."`
	AgentIdleSeconds     int64    `json:"agent_idle" label:"unused agents" none:"default" is:"optional seconds max=31536000" flag:"agent-idle" usage:"idle time after which an agent grant ends; 0 for the default of 30 days" doc:"The idle timeout of an agent grant in seconds, from one minute to 365 days. Set to 0 for the default of 30 days. A lower value also applies to existing grants."`
	AgentLifetimeSeconds int64    `json:"agent_lifetime" none:"default" is:"optional seconds max=31536000" flag:"agent-lifetime" usage:"maximum lifetime of an agent grant; 0 for the default of 90 days" doc:"The maximum lifetime of an agent grant in seconds, from one minute to 365 days. Set to 0 for the default of 90 days. A lower value also applies to existing grants."`
	ClientDocuments      []string `json:"client_documents" is:"optional items=20 length=255 text=word" flag:"client-document" usage:"URL of a client ID metadata document that can act as this application; * stands for one path segment" doc:"The URLs of the client ID metadata documents that can act as this application. An asterisk stands for one path segment. Requires agent_grants. Removing a URL ends the grants of its clients."`
	IdentityAssertions   bool     `json:"identity_assertions" is:"optional" flag:"identity-assertions" usage:"accept identity assertions (ID-JAG) from organizations' identity providers" doc:"Whether the application can exchange an identity assertion (ID-JAG) from an organization's identity provider for an access token. Requires agent_grants."`
	KeepGrantsOnReuse    bool     `json:"keep_grants_on_reuse" is:"optional" flag:"keep-grants-on-reuse" usage:"refuse an agent's outdated refresh token without ending its grant" doc:"Whether an agent's outdated refresh token is refused and logged without ending the grant, so that processes that share a grant do not disconnect each other. The reuse of a stolen token then does not end the grant either. Requires agent_grants."`
}

// NewApplication is a request to register an application.
type NewApplication struct {
	ApplicationFields
	Public bool `json:"public" flag:"public" usage:"register a public client (one that cannot keep a secret), such as a browser or native app" doc:"Whether the application is a public client, which cannot keep a secret and relies on PKCE alone. Cannot be changed later."`
}

// UnmarshalJSON implements json.Unmarshaler. It turns bind_apis on unless the request turns it off.
func (a *NewApplication) UnmarshalJSON(data []byte) error {
	type withoutMethods NewApplication
	a.BindAPIs = true
	return json.Unmarshal(data, (*withoutMethods)(a))
}

// Application is a registered application, without its client secret.
type Application struct {
	ID string `json:"id" label:"client id" doc:"The ID of the application, which is also its client_id."`
	ApplicationFields
	Public      bool      `json:"public" doc:"Whether the application has no client secret, and relies on PKCE alone."`
	Rotating    bool      `json:"rotating" doc:"Whether the previous client secret is still valid."`
	Issuer      string    `json:"issuer" is:"format=uri" doc:"The issuer URL to configure in the application's OpenID Connect library."`
	CreatorLeft bool      `json:"creator_left,omitempty" label:"maker has left" doc:"Whether the URLs or the secret come from a revoked key or link. Check the URLs, and rotate the secret."`
	Created     time.Time `json:"created_at" doc:"When the application was registered."`
	Modified    time.Time `json:"updated_at" doc:"When the registration last changed."`
}

// CreatedApplication is an application with its new client secret. No other response includes the secret.
type CreatedApplication struct {
	Application
	Secret Secret `json:"client_secret,omitempty" doc:"The client secret. It is returned only once. Public applications have no secret."`
}

// Applications is a list of applications.
type Applications struct {
	Applications []Application `json:"applications" doc:"Every application that is registered in the region."`
}
