package api

import "time"

// SignInRow is an entry in the sign-in log.
type SignInRow struct {
	_ struct{} `doc:"Somebody signed in, or was refused."`

	ID         string    `json:"id"`
	At         time.Time `json:"at"`
	Way        string    `json:"way" is:"enum=provider|local|break_glass" doc:"Through the identity provider; with a passkey or code of ours; by a break-glass address."`
	Outcome    string    `json:"outcome" is:"enum=signed_in|refused" doc:"Whether a session was opened."`
	Reason     string    `json:"reason,omitempty" doc:"Of a refusal: such as not_provisioned."`
	Exact      string    `json:"exact_reason,omitempty" doc:"Of a refusal: the reason itself. In reason, some that were told apart later have one word: newcomer_domain is newcomer_email there."`
	Reference  string    `json:"reference,omitempty" doc:"Of a refusal: what the page showed, and the log line of the node has."`
	More       int       `json:"more,omitempty" doc:"Refusals alike at about that time that have no row of their own."`
	Connection string    `json:"connection,omitempty" doc:"Of provider: the connection."`
	User       string    `json:"user,omitempty" doc:"Who signed in; of a refusal: whom the identity was taken for, if anybody."`
	UserName   string    `json:"user_name,omitempty" doc:"As long as the user may be restored."`
	Email      string    `json:"email,omitempty" doc:"Of the root user and of break-glass addresses; of a refusal the address that was typed, or that the identity provider named."`
	Session    string    `json:"session,omitempty" doc:"Of signed_in: the session's id."`
	Linked     bool      `json:"linked" doc:"Whether it tied the identity at the provider to the user."`
	Agent      string    `json:"agent" doc:"The family of the browser."`
	Address    string    `json:"address" doc:"Of the browser."`
	Measures   string    `json:"measures,omitempty" doc:"What was odd about what the provider sent, in numbers: such as status=429 bytes=0, or iat_from_now=183, by how many seconds its clock is ahead."`
}

// SignInLog is a page of the sign-in log, newest first.
type SignInLog struct {
	Rows   []SignInRow `json:"sign_ins"`
	Oldest *time.Time  `json:"oldest_at" doc:"How far back the log reaches: when the first sign-in was that it still has."`
	NextPage
}

// SignInQuery selects a page of the sign-in log.
type SignInQuery struct {
	Outcome   string `json:"outcome" is:"enum=signed_in|refused" flag:"outcome" usage:"only signed_in or refused" doc:"Only rows with this outcome."`
	User      string `json:"user" is:"text=name" flag:"user" usage:"only about this user: id, or part of a name or address" doc:"Only rows about this user: an id, a user name, or an address of the root user or of break-glass; where none is the same, part of a name or address."`
	Reference string `json:"reference" is:"text=word" flag:"reference" usage:"only the refusal with this reference, as its page showed it" doc:"Only the row with this reference."`
	Period
	Paging
}
