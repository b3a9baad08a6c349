package ui

import (
	"cmp"
	"net/url"
	"time"
)

// Frame is what every page shows around its content.
type Frame struct {
	Title  string // of the browser's tab; the product's name is added
	Self   string // address of the page, where choosing a language leads back to
	Region string // name of the hosting region that answers
	Brand  *Brand // nil: Domicile
	Dev    bool   // a banner warns that this is a development region
}

// Look returns the brand that the page shows.
func (f Frame) Look() *Brand { return cmp.Or(f.Brand, Domicile) }

// Region is one choice of the region picker.
type Region struct {
	ID      string // for the form that takes a typed address along
	Name    string // "European Union"
	URL     string // the same page in that region; unused for the present one
	Current bool
}

// Login asks who wants to sign in, and where.
type Login struct {
	Frame
	Regions      []Region
	Remembered   bool   // this browser has signed in here before
	Organization string // with an organization's own link: its name; then no address is asked for
	Slug         string // and its slug
	Plain        string // then where an address is asked for
	Email        string // to begin with, as an application knows it; empty: none
	ReturnTo     string
	Back         string // path of the way back to the application that wanted the sign-in; empty: none
	Local        string // where people without an identity provider go; empty: nowhere
	Notice       string // a sentence above the form; empty: none
}

// Home says who is signed in.
type Home struct {
	Frame
	Name         string
	Email        string
	Organization string
	Suspended    bool          // the organization is
	Expires      time.Time     // of the session
	Manage       []Destination // pages of the console
	Applications []Destination
}

// Destination is an application, or a page of ours, that people can go to.
type Destination struct {
	Name        string
	Description string // may be empty
	URL         string
}

// SignOut asks whether to sign out.
type SignOut struct {
	Frame
	Name string
}

// Tone is the mood of a message.
type Tone string

// The tones.
const (
	ToneCalm    Tone = "calm"    // nothing is wrong
	ToneNotice  Tone = "notice"  // something to do for the person or an administrator
	ToneTrouble Tone = "trouble" // something of ours or of a provider's is wrong
)

// Message tells the person what happened and what to do next.
type Message struct {
	Frame
	Tone      Tone
	Heading   string
	Text      string
	Values    []any      // in the text, where it is a format
	Advice    string     // what to do about it; empty: nothing
	Reference string     // to read out to an administrator; empty: none
	Action    string     // the button's text; empty: no button
	Retry     string     // id of the connection that the button starts a sign-in with; empty: the button leads to Link
	Send      string     // path that the button sends an empty form to; empty: it sends none
	Another   string     // id of the connection at whose provider the person may choose another account; empty: not offered
	Login     bool       // the provider ignored the request to choose an account: force a new login
	ReturnTo  string     // where that sign-in is to lead; empty: nowhere in particular
	Link      string     // a path on this origin, or the address of an application
	Back      string     // path of the way back to the application that wanted the sign-in; empty: none
	Typed     url.Values // of a form that was not accepted: a button sends it again to this page's own address, and Link opens a new tab
}

func (Login) template() string   { return "login.html" }
func (Home) template() string    { return "home.html" }
func (SignOut) template() string { return "signout.html" }
func (Message) template() string { return "message.html" }
