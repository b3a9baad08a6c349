package api

import "time"

// SessionOperations are the operations on sessions and the sign-in log.
type SessionOperations struct {
	ListSignIns     Operation[SignInQuery, SignInLog]       `call:"GET /organizations/:id/sign-ins" may:"owner logs:read" doc:"List who signed in and who was refused, newest first" is:"refuses=404" more:"Refusals are written down some seconds later. Kept for a year are 5,000 sign-ins, one more for each person and group, and 5,000 refusals; those about a user go when the user is erased."`
	SaveSignIns     Operation[SignInQuery, Download]        `call:"GET /organizations/:id/sign-ins.csv" may:"owner logs:read" doc:"Get the log of sign-ins as a file for spreadsheets" is:"media=text/csv"`
	PreviewSignIn   Operation[SignInTrial, SignInPreview]   `call:"POST /organizations/:id/sign-in-preview" may:"owner logs:read" doc:"Tell whom a change would sign out or lock out" is:"refuses=404|409" more:"Nothing is changed."`
	ListSessions    Operation[SessionQuery, PersonSessions] `call:"GET /organizations/:id/sessions" may:"owner people:read" doc:"List who is signed in" is:"refuses=404"`
	EndAllSessions  Operation[None, None]                   `call:"DELETE /organizations/:id/sessions" may:"owner sessions:write" doc:"Sign everybody of the organization out"`
	EndSession      Operation[None, None]                   `call:"DELETE /organizations/:id/sessions/:session" may:"owner sessions:write" doc:"End a session, on every node at once"`
	EndUserSessions Operation[None, None]                   `call:"DELETE /organizations/:id/users/:user/sessions" may:"owner sessions:write" doc:"End all sessions of a user"`
}

// PersonSession is a user's browser session.
type PersonSession struct {
	_ struct{} `doc:"Somebody's signed-in browser."`

	ID         string     `json:"id"`
	User       string     `json:"user"`
	UserName   string     `json:"user_name"`
	Kind       string     `json:"kind" is:"enum=sso|local|break_glass" doc:"Through the identity provider; with a passkey or code of ours; or by a break-glass address."`
	Connection string     `json:"connection,omitempty" doc:"Of sso: the connection that it came through."`
	Email      string     `json:"email,omitempty" doc:"Of break_glass: the address."`
	Methods    []string   `json:"methods" doc:"How the person authenticated (RFC 8176), as far as it is known."`
	Agent      string     `json:"agent" doc:"The family of the browser."`
	Address    string     `json:"address" doc:"From where the session was opened."`
	Created    time.Time  `json:"created_at"`
	Seen       *time.Time `json:"last_seen_at" none:"never" doc:"Up to some minutes behind; null: not since it was opened."`
	Expires    time.Time  `json:"expires_at" doc:"When it ends, if it is not used before."`
}

// PersonSessions is a page of sessions.
type PersonSessions struct {
	Sessions []PersonSession `json:"sessions"`
	NextPage
}

// SessionQuery selects a page of an organization's sessions.
type SessionQuery struct {
	User string `json:"user" is:"text=word" doc:"Only the sessions of this user, by id."`
	Paging
}
