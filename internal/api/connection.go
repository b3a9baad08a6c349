package api

import (
	"time"

	"domicile/internal/message"
)

// ConnectionOperations are the operations on connections to identity providers.
type ConnectionOperations struct {
	CreateConnection   Operation[NewConnection, Connection]   `call:"POST /organizations/:id/connections" may:"operator sign-in:write" doc:"Connect an OpenID Connect provider" is:"made refuses=409" more:"The issuer's discovery document is fetched at once; what it says is in the answer. Owners ask for a connection instead, and it is reviewed: createConnectionRequest."`
	ListConnections    Operation[None, Connections]           `call:"GET /organizations/:id/connections" may:"break-glass sign-in:read" doc:"List an organization's connections"`
	GetConnection      Operation[None, Connection]            `call:"GET /organizations/:id/connections/:connection" may:"break-glass sign-in:read" doc:"Get a connection"`
	EnableConnection   Operation[None, Connection]            `call:"POST /organizations/:id/connections/:connection/enable" may:"break-glass sign-in:write" doc:"Turn a connection on again, as it is" is:"refuses=409"`
	DisableConnection  Operation[None, Connection]            `call:"POST /organizations/:id/connections/:connection/disable" may:"break-glass sign-in:write" doc:"Turn a connection off" more:"The sessions that came through it end. previewSignIn tells beforehand who could not sign in any more."`
	ReplaceConnection  Operation[NewConnection, Connection]   `call:"PUT /organizations/:id/connections/:connection" may:"operator sign-in:write" doc:"Replace a connection" is:"refuses=409" more:"Without client_secret the old one is kept, as long as issuer and client_id stay the same."`
	DeleteConnection   Operation[None, None]                  `call:"DELETE /organizations/:id/connections/:connection" may:"operator sign-in:write" doc:"Delete a connection and end the sessions that came through it"`
	RotateSecret       Operation[NewSecret, Connection]       `call:"POST /organizations/:id/connections/:connection/secret" may:"break-glass sign-in:write" doc:"Give a connection a new client secret" is:"asks-others refuses=409|429" more:"The old one stays beside it, and is tried when the provider refuses the new one, until it is dropped. While there are two, a third is refused. Sign-ins that are under way go on."`
	DropPreviousSecret Operation[None, None]                  `call:"DELETE /organizations/:id/connections/:connection/previous-secret" may:"break-glass sign-in:write" doc:"Drop the client secret before the present one" is:"asks-others refuses=409|429" more:"Refused while the provider takes no other."`
	PinAlgorithm       Operation[AlgorithmChoice, Connection] `call:"POST /organizations/:id/connections/:connection/algorithm" may:"break-glass sign-in:write" doc:"Accept or decline the signing algorithm that the provider offers" is:"refuses=409" more:"Only what was offered can be accepted (409). Sessions and sign-ins that are under way go on."`
	StopRequiringSSO   Operation[None, Organization]          `call:"DELETE /organizations/:id/sso-requirement" may:"break-glass sign-in:write" doc:"Let invited people sign in without the identity provider again" more:"The same as require_sso in the organization's sign_in, for emergency addresses too: for the day when the provider fails."`
	ListProviders      Operation[ProviderQuery, Providers]    `call:"GET /providers" may:"operator sign-in:read" doc:"List the identity providers of the region, and where their endpoints moved"`
}

// Registration is Domicile's client registration at an identity provider.
type Registration struct {
	Name           string     `json:"name" is:"length=100 text=name" flag:"name" usage:"what people call the connection; without it, its provider's name" doc:"What people call the connection; where nobody chose a name, that of its provider. Unique in the organization."`
	Issuer         string     `json:"issuer" is:"required length=512 format=uri text=uri" flag:"issuer" usage:"the provider's authority, issuer, or the address of its discovery document" doc:"The provider's authority, with or without a slash at its end, or the address of its discovery document. What is stored is the issuer that the document names."`
	ClientID       string     `json:"client_id" is:"required length=512 text=credential" flag:"client-id" usage:"our client id there"`
	SecretExpires  *time.Time `json:"client_secret_expires_at" label:"secret expires" none:"not known" flag:"secret-expires-in" usage:"how long the provider takes the client secret, or our certificate, such as 365d" doc:"When the provider stops taking the client secret, or our certificate; reminders are mailed 30, 14, 7 and 1 day before."`
	AuthMethod     string     `json:"auth_method" is:"enum=client_secret_basic|client_secret_post|private_key_jwt" flag:"auth-method" usage:"client_secret_basic, the default, client_secret_post or private_key_jwt, which needs no secret: the provider gets our keys or certificate" doc:"How the token endpoint authenticates us; client_secret_basic when not given."`
	Scopes         []string   `json:"scopes" label:"-" is:"items=20 length=128 text=word" flag:"scope" usage:"scope besides openid, profile and email" doc:"Besides openid, profile and email."`
	ResponseMode   string     `json:"response_mode" is:"enum=query|form_post" flag:"response-mode" usage:"query, the default, or form_post" doc:"How the provider sends its answer back; query when not given."`
	Prompt         string     `json:"prompt" is:"enum=|login|consent|select_account" flag:"prompt" usage:"login, consent or select_account" doc:"Sent to the provider as it is."`
	MaxAge         int64      `json:"max_age" is:"seconds max=31536000" flag:"max-age" usage:"how long ago people may have authenticated at the provider" doc:"How many seconds ago people may have authenticated at the provider; 0: it is not asked for."`
	ACRValues      []string   `json:"acr_values" is:"items=10 length=200 text=word" flag:"acr" usage:"authentication context class, one of which must come back" doc:"Authentication context classes, one of which must come back; none: it is not asked for."`
	SharedRedirect bool       `json:"shared_redirect" flag:"shared-redirect" usage:"the provider calls back at the address that all connections share" doc:"The provider calls back at the address that all connections share, for registrations that cannot be changed. Only with providers that say who they are in their answers (RFC 9207), or that the operator trusts: trust_shared_callback."`
	JustInTime     bool       `json:"just_in_time" flag:"just-in-time" usage:"unknown people with an address in its domains become users" doc:"An unknown person with a verified address in one of the organization's domains becomes a user at the first sign-in."`
	Authoritative  bool       `json:"vouches_for_domains" flag:"vouches-for-domains" usage:"addresses count as verified where the provider does not say whether they are, as AD FS does not" doc:"The provider is the organization's own, and gives people addresses in its domains only where they are theirs: an address about which it does not say whether it is verified counts as verified. For providers that send no email_verified, such as AD FS."`
}

// NewConnection is a request to create or replace a connection. Omitted fields get their default values.
type NewConnection struct {
	Registration
	ClientSecret        Secret   `json:"client_secret" is:"length=2048 writeonly text=credential" flag:"client-secret-file" usage:"file with our client secret there, - for standard input; without it the one that is there is kept" doc:"Required for a new connection and when issuer or client_id change; else the old one is kept."`
	Domains             []string `json:"domains" is:"items=100 length=253 text=domain" flag:"domain" usage:"domain whose people come through it" doc:"Of the organization's domains, those whose people come through it, and for whose addresses its provider is authoritative; each leads to one enabled connection (409). None: those that no other enabled connection names."`
	Enabled             *bool    `json:"enabled,omitempty" doc:"Whether people may sign in through it; true when not given."`
	TrustSharedCallback bool     `json:"trust_shared_callback" flag:"trust-shared-callback" usage:"trust a provider that uses the shared redirect address and does not say who it is in its answers (RFC 9207)" doc:"The operator trusts a provider that uses the shared redirect address and does not say who it is in its answers (RFC 9207); without it such a connection is refused (409). The audit log says that it was given."`
}

// ConnectionSetup holds the URLs that an administrator registers at the identity provider.
type ConnectionSetup struct {
	RedirectURI     string `json:"redirect_uri" is:"format=uri" doc:"What an administrator registers at the provider."`
	PostLogoutURI   string `json:"post_logout_redirect_uri" label:"post-logout redirect uri" is:"format=uri" doc:"Where the provider sends people back to who signed out here, and then there; the same for all connections."`
	InitiateURI     string `json:"initiate_login_uri" is:"format=uri" doc:"Where the provider's tile begins a sign-in."`
	BackChannelURI  string `json:"backchannel_logout_uri" label:"back-channel logout uri" is:"format=uri" doc:"Where the provider tells that a session ended."`
	FrontChannelURI string `json:"frontchannel_logout_uri" label:"front-channel logout uri" is:"format=uri" doc:"What the provider's own page loads in a frame when a session ended, with iss and sid; for providers without the back channel."`
	RevocationURI   string `json:"revocation_uri" is:"format=uri" doc:"Where the provider has all sessions of a person ended (Global Token Revocation)."`
	KeysURI         string `json:"jwks_uri,omitempty" is:"format=uri" doc:"Our keys for private_key_jwt; given where the connection uses it."`
	CertificateURI  string `json:"certificate_uri,omitempty" is:"format=uri" doc:"Our certificate for private_key_jwt in PEM, to be uploaded at the provider; given in place of jwks_uri where the provider takes no key set (Microsoft Entra ID)."`
}

// Address returns the URL with the given JSON name, for use in the identity provider's setup guide.
func (s ConnectionSetup) Address(name string) string {
	return map[string]string{
		"redirect_uri": s.RedirectURI, "post_logout_redirect_uri": s.PostLogoutURI, "initiate_login_uri": s.InitiateURI,
		"backchannel_logout_uri": s.BackChannelURI, "frontchannel_logout_uri": s.FrontChannelURI,
	}[name]
}

// Connection is a connection to an identity provider, without its client secrets.
type Connection struct {
	ID string `json:"id"`
	Registration
	Rotating         bool     `json:"rotating" doc:"The client secret before is still there, and tried when the provider refuses the new one."`
	Refused          bool     `json:"newest_secret_refused,omitempty" label:"-" is:"readonly" doc:"After a replacement: the provider refuses the new client secret, and takes the one before."`
	Domains          []string `json:"domains" is:"items=100 length=253" doc:"Of the organization's domains, those whose people come through it, and for whose addresses its provider is authoritative; each leads to one enabled connection (409). None: those that no other enabled connection names."`
	Enabled          bool     `json:"enabled" label:"state" words:"disabled enabled" doc:"Whether people may sign in through it; true when not given."`
	Algorithm        string   `json:"algorithm" is:"readonly" doc:"What the provider signs its tokens with since the first sign-in; tokens of another algorithm are refused as long as the provider announces this one. Empty: nobody has signed in yet."`
	AlgorithmOffered string   `json:"algorithm_offered" is:"readonly" doc:"The algorithm of a token that was good otherwise, and refused for that; empty: none was."`
	ConnectionSetup
	Created   time.Time  `json:"created_at"`
	Modified  time.Time  `json:"updated_at"`
	Discovery *Discovery `json:"discovery,omitempty" label:"-"`
}

// Connections is a list of connections.
type Connections struct {
	Connections []Connection `json:"connections"`
}

// NewSecret is a request to replace a connection's client secret with a new one from the identity provider.
type NewSecret struct {
	Secret        Secret     `json:"client_secret" is:"required length=2048 writeonly text=credential" flag:"client-secret-file" usage:"file with the new client secret, - for standard input (required)"`
	Expires       *time.Time `json:"expires_at" flag:"expires-in" usage:"how long the provider takes it, such as 365d" doc:"When the provider stops taking the client secret, or our certificate; reminders are mailed 30, 14, 7 and 1 day before."`
	ReplaceNewest bool       `json:"replace_newest" flag:"replace-newest" usage:"while a rotation is under way: the newest secret was wrong; keep the one before" doc:"While a rotation is under way: the newest secret was wrong; the one before stays."`
}

// AlgorithmChoice is the signing algorithm to pin for a connection.
type AlgorithmChoice struct {
	Algorithm string `json:"algorithm" is:"required length=16 text=word" doc:"The algorithm_offered, to accept it; the algorithm, to forget the offer; or empty, to take that of the next sign-in."`
}

// Metadata is the part of an identity provider's discovery document that the API returns.
type Metadata struct {
	Issuer                string   `json:"issuer" label:"found issuer"`
	AuthorizationEndpoint string   `json:"authorization_endpoint" label:"found authorization endpoint"`
	TokenEndpoint         string   `json:"token_endpoint" label:"found token endpoint"`
	JWKSURI               string   `json:"jwks_uri" label:"found jwks uri"`
	UserinfoEndpoint      string   `json:"userinfo_endpoint,omitempty" label:"found userinfo endpoint"`
	EndSessionEndpoint    string   `json:"end_session_endpoint,omitempty" label:"found end session endpoint"`
	SigningAlgorithms     []string `json:"id_token_signing_alg_values_supported,omitempty" label:"found algorithms"`
	AuthMethods           []string `json:"token_endpoint_auth_methods_supported,omitempty" label:"found auth methods"`
	ResponseModes         []string `json:"response_modes_supported,omitempty" label:"found response modes"`
	ChallengeMethods      []string `json:"code_challenge_methods_supported,omitempty" label:"found challenge methods"`
	SendsIssuer           bool     `json:"authorization_response_iss_parameter_supported" label:"names itself"`
	BackChannelLogout     bool     `json:"backchannel_logout_supported" label:"back-channel logout"`
}

// Discovery is an identity provider's metadata, with any warnings about it.
type Discovery struct {
	_ struct{} `doc:"What the provider's discovery document says, and what to know about it."`

	Metadata
	Warnings []Warning `json:"warnings" label:"warning"`
}

// Warning describes a configuration that works, but is not ideal or may behave unexpectedly.
type Warning struct {
	_ struct{} `doc:"Something that works, but not as well as it could, or as one may think."`

	Code   string `json:"code" label:"-" doc:"For programs."`
	Detail string `json:"detail" doc:"For people."`

	Message message.Message `json:"-"` // Detail in translatable form
}
