package api

import "time"

// SignInTrial is a request to preview a change that affects who can sign in. Exactly one field must be set.
type SignInTrial struct {
	_ struct{} `is:"partial" doc:"One of the changes."`

	RequireSSO bool   `json:"require_sso" flag:"require-sso" usage:"people in the domains would have to use the identity provider" doc:"Invited people in the organization's domains would have to come through the identity provider."`
	Disable    string `json:"disable_request" is:"length=128 text=word" flag:"disable" usage:"a request, whose connection would be turned off" doc:"The id of an active connection request, which would be disabled."`
	Connection string `json:"disable_connection" is:"length=128 text=word" flag:"disable-connection" usage:"a connection that would be turned off" doc:"The id of an enabled connection, which would be disabled."`
	Suspended  bool   `json:"suspended" flag:"suspended" usage:"the organization would be suspended" doc:"The organization would be suspended."`
	Domain     string `json:"delete_domain" is:"length=253 text=domain" flag:"delete-domain" usage:"a domain that the organization would give up" doc:"A proved domain, which the organization would give up."`
}

// SignInPreview describes how a change to sign-in would affect users.
type SignInPreview struct {
	LockedOut  int            `json:"locked_out" label:"locked out" doc:"How many could sign in and could not any more."`
	Sessions   int            `json:"sessions_ended" label:"sessions ended" doc:"How many sessions would end at once."`
	LastSignIn *time.Time     `json:"last_sign_in" label:"last sign-in through the provider" none:"never" doc:"When somebody last came through the organization's identity provider; null: nobody has yet."`
	People     []LockedPerson `json:"people" label:"person" doc:"The first 100 of those people."`
}

// LockedPerson is a user who would be locked out or signed out.
type LockedPerson struct {
	ID       string `json:"id" label:"-"`
	UserName string `json:"user_name"`
	Locked   bool   `json:"locked_out" label:"locked out"`
	Sessions int    `json:"sessions_ended" label:"sessions ended"`
}
