package ui

// OAuthConsent is the page that asks an owner whether an OAuth 2.0 client may access the organization's directory.
type OAuthConsent struct {
	Frame
	Client       string // client name
	Organization string // organization name
	Host         string // host that the browser is redirected to
	Hidden       []Field
	Notice       string // optional message above the form
}

// Field is a hidden form field.
type Field struct{ Name, Value string }

func (OAuthConsent) template() string { return "connect.html" }
