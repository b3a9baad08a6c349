package oidc

import (
	"domicile/fsm/directory"
	"domicile/internal/idp"
)

const (
	promptLogin  = "login"
	promptSelect = "select_account"
)

// AuthRequirements holds an application's requirements for a sign-in, which apply in addition to the connection's
// settings (Core §3.1.2.1). They are passed on to the identity provider. The caller must verify that the resulting
// session meets them.
type AuthRequirements struct {
	Login  bool  // the user must reauthenticate
	Select bool  // the user must select an account
	MaxAge int64 // maximum authentication age in seconds; 0 means no limit
}

// promptParam returns the prompt parameter for the authentication request. It picks the single strictest value that the
// identity provider supports, because not all of them accept a list.
func promptParam(connection *directory.Connection, required AuthRequirements) string {
	login := required.Login || connection.Prompt == promptLogin
	switch {
	case login && !idp.ByIssuer(connection.Issuer).NoPromptLogin:
		return promptLogin
	case login || required.Select:
		return promptSelect
	}
	return connection.Prompt
}

// maxAgeParam returns the smaller of the connection's and the application's max_age, or 0 if neither sets one.
func maxAgeParam(connection *directory.Connection, required AuthRequirements) int64 {
	if connection.MaxAge == 0 || required.MaxAge > 0 && required.MaxAge < connection.MaxAge {
		return required.MaxAge
	}
	return connection.MaxAge
}
