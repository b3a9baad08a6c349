package connection

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// LastSignInThrough returns the time of the last sign-in through a connection, or 0 if the sign-in log has none. It reads only
// the segments of the log that name the connection. Rows from before its creation belong to a deleted connection with the same ID.
func LastSignInThrough(o *state.Organization, c *directory.Connection) directory.Time {
	for row := range o.FindSignIns(state.Succeeded, state.LogQuery{Since: c.Created, Keys: state.TextKeys(string(c.ID))}) {
		if row.Connection == c.ID {
			return row.At
		}
	}
	return 0
}

// LastSignInTime returns the latest LastSignInThrough of the enabled connections.
func LastSignInTime(o *state.Organization) (last directory.Time) {
	for c := range o.Connections() {
		if c.Enabled {
			last = max(last, LastSignInThrough(o, c))
		}
	}
	return last
}

// HasUnused reports whether an organization has an enabled connection through which no sign-in is known.
func HasUnused(o *state.Organization) bool {
	for c := range o.Connections() {
		if c.Enabled && !hasTraceOfSignIn(o, c) && LastSignInThrough(o, c) == 0 {
			return true
		}
	}
	return false
}

// maxExaminedLinks limits the search for a link that has been used, because an import can create a link for every user.
const maxExaminedLinks = 100

// hasTraceOfSignIn looks for what a sign-in leaves behind even after the log has dropped it: a pinned algorithm, or the account
// of a link.
func hasTraceOfSignIn(o *state.Organization, c *directory.Connection) bool {
	if !c.IsSAML() {
		return c.Algorithm != ""
	}
	examined := 0
	for link := range o.LinksAt(c.ID) {
		if examined++; link.Account.Recorded || examined == maxExaminedLinks {
			return link.Account.Recorded
		}
	}
	return false
}

func toAPIUsage(o *state.Organization, c *directory.Connection) *api.ConnectionUsage {
	last := LastSignInThrough(o, c)
	return &api.ConnectionUsage{SignedIn: last != 0 || hasTraceOfSignIn(o, c), LastSignIn: last.UTCOrNil()}
}
