package oidc

import (
	"domicile/fsm/directory"
	"domicile/internal/idp"
)

const (
	promptLogin  = "login"
	promptSelect = "select_account"
)

// Demand is what an application requires of a sign-in, in addition to the connection's settings (Core §3.1.2.1). It is passed to the
// provider; the caller that demanded it checks the result.
type Demand struct {
	Login  bool  // the person must authenticate again
	Select bool  // the person must choose an account
	MaxAge int64 // seconds since the person authenticated; 0: any
}

// promptOf returns the prompt to send: only the strictest one, because not every provider accepts a list, and only one that the
// provider supports.
func promptOf(connection *directory.Connection, demand Demand) string {
	login := demand.Login || connection.Prompt == promptLogin
	switch {
	case login && !idp.Of(connection.Issuer).NoPromptLogin:
		return promptLogin
	case login || demand.Select:
		return promptSelect
	}
	return connection.Prompt
}

// maxAgeOf returns the max_age to send, the smaller one; 0: none.
func maxAgeOf(connection *directory.Connection, demand Demand) int64 {
	if connection.MaxAge == 0 || demand.MaxAge > 0 && demand.MaxAge < connection.MaxAge {
		return demand.MaxAge
	}
	return connection.MaxAge
}
