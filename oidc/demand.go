package oidc

import (
	"domicile/fsm/directory"
	"domicile/internal/idp"
)

const (
	promptLogin  = "login"
	promptSelect = "select_account"
)

// AuthRequirements is what an application requires of a sign-in, in addition to the connection's settings (Core §3.1.2.1). It is passed to the
// provider; the caller that demanded it checks the result.
type AuthRequirements struct {
	Login  bool  // the person must authenticate again
	Select bool  // the person must choose an account
	MaxAge int64 // seconds since the person authenticated; 0: any
}

// promptParam returns the prompt to send: only the strictest one, because not every provider accepts a list, and only one that the
// provider supports.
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

// maxAgeParam returns the max_age to send, the smaller one; 0: none.
func maxAgeParam(connection *directory.Connection, required AuthRequirements) int64 {
	if connection.MaxAge == 0 || required.MaxAge > 0 && required.MaxAge < connection.MaxAge {
		return required.MaxAge
	}
	return connection.MaxAge
}
