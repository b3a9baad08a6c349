package api

import "time"

// ApplicationOperations are the operations on applications.
type ApplicationOperations struct {
	CreateApplication         Operation[NewApplication, CreatedApplication]    `call:"POST /applications" may:"operator applications:write" doc:"Register one of your own applications in the region" is:"made"`
	ListApplications          Operation[None, Applications]                    `call:"GET /applications" may:"operator applications:read" doc:"List the applications"`
	GetApplication            Operation[None, Application]                     `call:"GET /applications/:application" may:"operator applications:read" doc:"Get an application"`
	UpdateApplication         Operation[Patch[ApplicationFields], Application] `call:"PUT /applications/:application" may:"operator applications:write" doc:"Change what is chosen about an application" more:"What is not named stays as it is, and so does the client secret."`
	DeleteApplication         Operation[None, None]                            `call:"DELETE /applications/:application" may:"operator applications:write" doc:"Delete an application and refuse its tokens at once"`
	RotateApplicationSecret   Operation[None, CreatedApplication]              `call:"POST /applications/:application/rotate-secret" may:"operator applications:write" doc:"Give an application a new client secret" is:"refuses=409" more:"The secret before stays good beside it until the rotation is finished."`
	FinishApplicationRotation Operation[None, Application]                     `call:"POST /applications/:application/finish-rotation" may:"operator applications:write" doc:"Refuse the client secret before the present one"`
}

// ApplicationFields holds the editable fields of one of the operator's own applications.
type ApplicationFields struct {
	Name           string   `json:"name" is:"required length=200 text=name" flag:"name" usage:"what to call it"`
	RedirectURIs   []string `json:"redirect_uris" is:"required items=10 length=2000 text=uri" flag:"redirect-uri" usage:"where people come back to with a code, exactly" doc:"Where people come back to with a code: https, or http on loopback. A public application may have a scheme of its own, as in com.example.app:/callback, and use any port of 127.0.0.1 and [::1]."`
	LogoutURIs     []string `json:"post_logout_redirect_uris" label:"post-logout uris" is:"items=10 length=2000 text=uri" flag:"post-logout-uri" usage:"where people may go after they signed out, exactly"`
	BackChannelURI string   `json:"backchannel_logout_uri" label:"back-channel uri" is:"length=2000 text=uri" flag:"backchannel-logout-uri" usage:"where it is told that a session ended" doc:"Where it is told that a session ended; empty for nowhere."`
	InitiateURI    string   `json:"initiate_login_uri" label:"initiate uri" is:"length=2000 text=uri" flag:"initiate-login-uri" usage:"where signing in to it begins, for people whose way back is lost" doc:"Where signing in to it begins (OpenID Connect Core §4): it is asked with iss, and sends the browser to the authorization endpoint. People whose request was lost, or is too old, go there. Empty for none."`
	Default        bool     `json:"default" flag:"default" usage:"people who sign in for no application in particular go there; --default=false ends it" doc:"Whoever signs in for no application in particular, from the tile of an identity provider say, goes to its initiate_login_uri. Of several the first by name."`
	Description    string   `json:"description" is:"length=300 text=prose" flag:"description" usage:"what people read below its name where their applications are listed" doc:"What people read below its name where their applications are listed."`
	Algorithm      string   `json:"id_token_signed_response_alg,omitempty" label:"id token algorithm" is:"enum=ES256|RS256" flag:"id-token-algorithm" usage:"what signs its ID tokens and logout tokens (ES256 when not given)" doc:"What signs its ID tokens and logout tokens; ES256 when not given."`
	RefreshTokens  bool     `json:"refresh_tokens" flag:"refresh-tokens" usage:"it gets refresh tokens, which end with the session; --refresh-tokens=false ends it" doc:"It gets refresh tokens. They end with the person's session; those of a public application rotate."`
	Attributes     []string `json:"attributes" is:"items=100 length=400 text=word" flag:"attribute" usage:"attribute of people that it gets, such as title or department" doc:"The attributes of people that it gets in the claim attributes."`
}

// NewApplication is a request to register an application.
type NewApplication struct {
	ApplicationFields
	Public bool `json:"public" flag:"public" usage:"it cannot keep a secret: a script in a browser, a program on people's machines" doc:"It cannot keep a secret, and has PKCE alone. This never changes."`
}

// Application is a registered application, without its client secret.
type Application struct {
	ID string `json:"id" label:"client id" doc:"Also the client_id."`
	ApplicationFields
	Public   bool      `json:"public"`
	Rotating bool      `json:"rotating" doc:"The client secret before is still good."`
	Issuer   string    `json:"issuer" is:"format=uri" doc:"What the application's OpenID Connect library is given."`
	Created  time.Time `json:"created_at"`
	Modified time.Time `json:"updated_at"`
}

// CreatedApplication is an application with its new client secret. No other response includes the secret.
type CreatedApplication struct {
	Application
	Secret Secret `json:"client_secret,omitempty" doc:"It is shown here and never again. A public application has none."`
}

// Applications is a list of applications.
type Applications struct {
	Applications []Application `json:"applications"`
}
