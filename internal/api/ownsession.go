package api

import "time"

// OwnOperations are the operations that signed-in users run on their own sessions and phone number.
type OwnOperations struct {
	GetSession       Operation[None, Session]               `call:"GET /session" may:"person" doc:"Get who is signed in" is:"refuses=401|503" more:"Reads the session cookie of the sign-in. It asks nothing but this node's memory."`
	ListOwnSessions  Operation[None, OwnSessions]           `call:"GET /session/sessions" may:"person" doc:"List where the signed-in person is signed in" is:"refuses=401|403|503" more:"Reads the session cookie of the sign-in. Oldest first."`
	EndOwnSession    Operation[None, None]                  `call:"DELETE /session/sessions/:session" may:"person" doc:"End one of the signed-in person's sessions" is:"refuses=401|403|404|503" more:"It is refused everywhere in the region as soon as this is answered. Only pages of the same origin may ask."`
	EndOtherSessions Operation[None, EndedSessions]         `call:"DELETE /session/sessions" may:"person" doc:"End all other sessions of the signed-in person" is:"refuses=401|403|503" more:"The session that asks stays. Only pages of the same origin may ask."`
	GetOwnPhone      Operation[None, OwnPhone]              `call:"GET /session/phone" may:"person" doc:"Get the signed-in person's telephone number" is:"refuses=401|403|503"`
	PutOwnPhone      Operation[PhoneChoice, OwnPhone]       `call:"PUT /session/phone" may:"person" doc:"Choose another telephone number" is:"refuses=401|403|409|429|503" more:"403 where the organization's identity provider keeps the number. Only pages of the same origin may ask."`
	DeleteOwnPhone   Operation[None, OwnPhone]              `call:"DELETE /session/phone" may:"person" doc:"Take the chosen telephone number back" is:"refuses=401|403|409|429|503" more:"The identity provider's counts again, where it says one. Only pages of the same origin may ask."`
	SendPhoneCode    Operation[None, PhoneCode]             `call:"POST /session/phone/code" may:"person" doc:"Send a code to the telephone number that is not confirmed" is:"refuses=401|403|409|429|503" more:"The answer sets a cookie that belongs to the code. 409 where there is nothing to confirm, and where the region has no way to send codes. Only pages of the same origin may ask."`
	ConfirmOwnPhone  Operation[PhoneConfirmation, OwnPhone] `call:"POST /session/phone/confirmation" may:"person" doc:"Confirm the telephone number with the code that came" is:"refuses=401|403|409|429|503" more:"In the browser that asked for the code; it works once, for five minutes. Only pages of the same origin may ask."`
}

// Session describes the current session, for applications that are served from the same host.
type Session struct {
	User         SessionUser         `json:"user"`
	Organization SessionOrganization `json:"organization"`
	Region       string              `json:"region"`
	Kind         string              `json:"kind" is:"enum=sso|local|break_glass" doc:"How the person signed in. break_glass acts for the organization's root user, on the settings of sign-in and nothing else."`
	Expires      time.Time           `json:"expires_at"`
}

// SessionUser is the user that a session belongs to.
type SessionUser struct {
	ID          string `json:"id" doc:"With break_glass of the root user, for whom the person acts, as userName."`
	UserName    string `json:"userName"`
	DisplayName string `json:"displayName" doc:"Of the person who signed in, as email."`
	Email       string `json:"email" doc:"The primary address; empty where there is none."`
}

// SessionOrganization is the organization of the signed-in user.
type SessionOrganization struct {
	ID   string `json:"id"`
	Slug string `json:"slug"`
	Name string `json:"name"`
}

// OwnSession is one of the signed-in user's sessions.
type OwnSession struct {
	ID       string     `json:"id"`
	Kind     string     `json:"kind" is:"enum=sso|local|break_glass" doc:"How the person signed in. break_glass acts for the organization's root user, on the settings of sign-in and nothing else."`
	Current  bool       `json:"current" doc:"It is the one that asks."`
	Created  time.Time  `json:"created_at"`
	LastSeen *time.Time `json:"last_seen_at" doc:"Up to a minute late, or a tenth of the idle time; null: not since it was opened."`
	Expires  time.Time  `json:"expires_at" doc:"When it ends unless it is used before."`
	Browser  string     `json:"browser" doc:"Family and system, such as Firefox on Linux; empty: not known."`
	Address  string     `json:"address" doc:"From where it was opened."`
}

// OwnSessions lists the signed-in user's sessions, oldest first.
type OwnSessions struct {
	Sessions []OwnSession `json:"sessions"`
}

// EndedSessions is the result of ending several sessions.
type EndedSessions struct {
	Ended int `json:"ended" doc:"How many there were."`
}
