package oidc

import (
	"domicile/fsm/directory"
	"domicile/internal/idp"
)

const (
	promptLogin  = "login"
	promptSelect = "select_account"
)

// AuthRequirements holds an application's requirements for a sign-in (OpenID Connect Core §3.1.2.1). They apply in
// addition to the connection's settings, and are passed on to the identity provider. The caller must verify that the
// resulting session meets the requirements.
type AuthRequirements struct {
	ForceLogin bool  // the user must reauthenticate
	Select     bool  // the user must select an account
	MaxAge     int64 // maximum authentication age in seconds; 0 means no limit
}

// promptParam returns the prompt parameter for the authentication request. Some identity providers do not accept a list
// of values, so the result is a single value: the strictest one that the provider supports.
func promptParam(connection *directory.Connection, required AuthRequirements) string {
	login := required.ForceLogin || connection.Prompt == promptLogin
	switch {
	case login && !idp.ByIssuer(connection.Issuer).NoPromptLogin:
		return promptLogin
	case login || required.Select:
		return promptSelect
	}
	return connection.Prompt
}

// maxAgeParam returns the smaller of the connection's max_age and the application's. It returns 0 if neither is set.
func maxAgeParam(connection *directory.Connection, required AuthRequirements) int64 {
	if connection.MaxAge == 0 || required.MaxAge > 0 && required.MaxAge < connection.MaxAge {
		return required.MaxAge
	}
	return connection.MaxAge
}
