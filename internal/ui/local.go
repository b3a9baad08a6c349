package ui

import (
	"html/template"
	"net/url"
	"strings"
)

// LocalSignIn asks people who sign in without an identity provider for a passkey, and offers the other methods.
type LocalSignIn struct {
	Frame
	Action       string // where the forms go: its paths end in /passkey, /recovery and /mail
	Emergency    bool   // the entrance of root users and break-glass addresses: with recovery codes instead of mailed codes
	Options      string // for the browser's WebAuthn API, as JSON; empty: no passkeys here
	Email        string // as it was typed; empty: not yet
	Organization string // slug of the organization, if it is known
	ReturnTo     string
	Back         string // where people with an identity provider go
	Notice       string // a sentence above the forms; empty: none
}

// MailedCode asks for the mailed code, which was sent only if the first step was correct.
type MailedCode struct {
	Frame
	Action   string // where the form goes
	ReturnTo string
	Back     string // where to start again
	Notice   string // a sentence above the form; empty: none
	Address  bool   // the code confirms another address of the root user
}

// SetUp lets the owner of an address set up a passkey and recovery codes.
type SetUp struct {
	Frame
	Action       string // where the forms go: its paths end in /passkey and /codes
	Organization string
	Email        string
	Options      string // as of LocalSignIn
	Passkeys     int    // that there are already
	Codes        bool   // recovery codes can be made
	Mail         bool   // a mailed code is enough
	Notice       string
}

// RecoveryCodes shows new recovery codes, once.
type RecoveryCodes struct {
	Frame
	Passkey string // name of a passkey that was added with them; empty: none
	Email   string
	Codes   []string
	Where   string // address at which they are used
	Next    string // where to add a passkey; empty: not offered
	Link    string // where to go on
	Action  string // text of that link
}

// Text is what people keep: whose codes they are, where they are used, and the codes.
func (c RecoveryCodes) Text() string {
	return c.Email + "\n" + c.Where + "\n\n" + strings.Join(c.Codes, "\n") + "\n"
}

// File is the address of the text as a file. It is in the page itself: the codes are shown once, and the server forgets them.
func (c RecoveryCodes) File() template.URL {
	return template.URL("data:text/plain;charset=utf-8," + url.PathEscape(c.Text())) // escaped, so it stays a plain-text URL
}

// Keys lists what somebody signs in with here.
type Keys struct {
	Frame
	Email    string
	Passkeys []Passkey
	Action   string // where the forms go: its paths end in /passkey, /remove, /codes and /address
	Options  string // as of LocalSignIn; empty also when the sign-in is not fresh
	Root     bool   // the address can be changed
	Codes    bool   // there can be recovery codes
	Left     int    // that were not used yet
	Fresh    bool   // the sign-in is recent enough to change something
	Again    string // where to sign in again
	Notice   string
}

// RevertEmailChange asks the root user's previous address whether to undo the change of address.
type RevertEmailChange struct {
	Frame
	Organization string
	Before       string // the address that would be restored
	Present      string
	Action       string // where the form goes
}

// Passkey is one row of Keys.
type Passkey struct {
	ID       string // for the form
	Name     string
	Created  string // as people read it
	LastUsed string // as people read it; empty: never
}

func (LocalSignIn) template() string       { return "local.html" }
func (MailedCode) template() string        { return "code.html" }
func (SetUp) template() string             { return "setup.html" }
func (RecoveryCodes) template() string     { return "codes.html" }
func (Keys) template() string              { return "keys.html" }
func (RevertEmailChange) template() string { return "takeback.html" }

// UsesScript reports whether a page runs our script: those that ask the browser for a passkey or copy codes, and those of the
// console.
func UsesScript(page Page) bool {
	switch page := page.(type) {
	case Console, RecoveryCodes:
		return true
	case LocalSignIn:
		return page.Options != ""
	case SetUp:
		return page.Options != ""
	case Keys:
		return page.Options != ""
	default:
		return false
	}
}
