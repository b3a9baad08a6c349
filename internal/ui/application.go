package ui

// LeaveApplication is the sign-out confirmation page. It is shown when an application requests that the user be signed
// out.
type LeaveApplication struct {
	Frame
	Name        string // user's name; empty if unknown
	Application string // application name; empty if unknown
	Elsewhere   bool   // the session belongs to another browser
	Action      string // URL that the form is submitted to
	Back        string // URL to open if the user does not sign out; empty for the home page
	Hidden      []Field
}

func (LeaveApplication) template() string { return "leave.html" }

// ChooseAccount is the page that asks which account to use. It is shown when the signed-in user is not the user that an
// application expects.
type ChooseAccount struct {
	Frame
	Application  string // application name
	Expected     string // email address that the application expects, if any
	Organization string // requested organization, if it differs from the user's organization
	Unknown      bool   // the requested organization is not in this region
	Person       string // signed-in user
	Own          string // organization of the signed-in user
	Switch       string // URL to sign in with the other account
	Stay         string // URL to continue with this account; empty if not allowed
	Back         string // URL to return to the application without signing in
}

func (ChooseAccount) template() string { return "who.html" }
