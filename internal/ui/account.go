package ui

import "time"

// Account is the page on which people manage their own account.
type Account struct {
	Frame
	Sessions []Session
	Phone    *Phone // nil: the region knows no telephone numbers
	Sent     bool   // a code is on its way to the telephone
	Keys     bool   // the person has passkeys and codes to manage here
	Notice   string
}

// Session is one of the person's signed-in browsers.
type Session struct {
	ID      string
	Browser string
	Address string
	Created time.Time
	Seen    *time.Time
	Current bool
}

// Phone is the person's telephone number.
type Phone struct {
	Number    string // what applications get
	Confirmed bool
	Own       string // what the person chose
	MayChange bool
}

func (Account) template() string { return "account.html" }
