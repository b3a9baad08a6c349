package ui

// LeaveApplication asks whether to sign out, because an application wants it.
type LeaveApplication struct {
	Frame
	Name        string // of the person; empty: unknown
	Application string // its name; empty: none that is known here
	Elsewhere   bool   // the session is not this browser's
	Action      string // where the answer goes
	Back        string // where to go on without signing out; empty: to our own page
	Hidden      []Field
}

func (LeaveApplication) template() string { return "leave.html" }

// ChooseAccount asks which account to use, because an application expects somebody other than the signed-in person.
type ChooseAccount struct {
	Frame
	Application  string // its name
	Expected     string // the address that it expects; empty: it named none
	Organization string // the one that it asks for, if the person is of another
	Unknown      bool   // it asks for an organization that is not in this region
	Person       string // who is signed in
	Own          string // and their organization
	Switch       string // where the other account signs in
	Stay         string // where the person continues with this account; empty: they cannot
	Back         string // the way back to the application, without a sign-in
}

func (ChooseAccount) template() string { return "who.html" }
