package match

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// RowKind says who the person in a row of an import is.
type RowKind uint8

// Values of RowKind.
const (
	RowNew RowKind = iota
	RowKnown
	RowLeaver
	RowInDoubt
)

// RowID is an ID that an identity provider has given to the person in a row.
type RowID struct {
	Connection *directory.Connection // nil if the row names none that exists
	Subject    string                // the account's ID or NameID; it counts only with a connection
	ExternalID string                // see Identity.ExternalID
}

// RowResult is the decision about a row.
type RowResult struct {
	Kind RowKind
	// Users holds the known user, the leaver, or the candidates of a row in doubt. It may be empty for the last two.
	Users []*directory.User
}

// Is reports whether the row describes the given user, who may have left.
func (r RowResult) Is(user *directory.User) bool {
	return r.Kind != RowInDoubt && slices.Contains(r.Users, user)
}

// DecideRow applies the rules of a sign-in to each of a row's IDs, together with its names. The row is in doubt if the results differ.
// The organization may belong to a fork of the view.
func DecideRow(view *state.View, o *state.Organization, userName, address string, ids []RowID) RowResult {
	if len(ids) == 0 {
		ids = []RowID{{}}
	}
	result := newRowMatcher(view, o, userName, address, ids[0]).decideRow()
	for _, id := range ids[1:] {
		next := newRowMatcher(view, o, userName, address, id).decideRow()
		switch {
		case result.Kind == RowNew: // An ID that nobody knows says nothing.
			result = next
		case next.Kind != RowNew && (next.Kind != result.Kind || !slices.Equal(next.Users, result.Users)):
			result = RowResult{RowInDoubt, distinctUsers(append(result.Users, next.Users...))}
		}
	}
	return result
}

// newRowMatcher treats a row as a sign-in at a connection that serves every domain and creates users.
func newRowMatcher(view *state.View, o *state.Organization, userName, address string, id RowID) *matcher {
	var connection directory.Connection
	identity := &Identity{ExternalID: id.ExternalID, Emails: []string{address}, EmailVerified: address != ""}
	if userName != address {
		identity.UserNames = []string{userName}
	}
	if id.Connection != nil {
		connection = *id.Connection
		identity.IDs, identity.NameID = importedAccount(id.Connection, id.Subject)
	}
	connection.Domains, connection.JustInTime = o.Record().Domains, true
	m := newMatcherIn(view, o, &connection, identity)
	m.trustsAnyDomain = true
	return m
}

// importedAccount returns what a sign-in would send. A file does not state the format of a NameID, so only an address is reassignable.
func importedAccount(c *directory.Connection, value string) (ids []directory.AccountID, nameID string) {
	switch {
	case !c.IsSAML():
		return []directory.AccountID{{Source: directory.SourceSub, Subject: value}}, ""
	case c.SAML.Attributes.ID != "":
		return []directory.AccountID{AttributeID(c.SAML.Attributes.ID, value)}, ""
	case isAddress(value):
		return nil, value
	}
	return []directory.AccountID{PersistentID(value)}, ""
}

// ImportedSubject returns the subject under which a sign-in looks for the link of an imported account.
func ImportedSubject(c *directory.Connection, value string) string {
	var id Identity
	id.IDs, id.NameID = importedAccount(c, value)
	return id.Subjects()[0]
}

// decideRow skips the limits that conclude applies, because an import starts no session and lifts no restriction.
func (m *matcher) decideRow() RowResult {
	rule, v := m.applyRules()
	users := distinctUsers(append(v.candidates, v.user))
	switch {
	case rule == directory.RuleNewcomer: // The import has its own demands on a new user's address.
		return RowResult{Kind: RowNew}
	case v.cause == directory.HoldOtherConnection: // The file is the operator's word, and not another identity provider's.
		return RowResult{RowKnown, users}
	case v.cause != 0:
		return RowResult{RowInDoubt, users}
	case v.refusal == Inactive:
		return RowResult{RowLeaver, users}
	case v.refusal != 0:
		return RowResult{RowInDoubt, users}
	}
	return RowResult{RowKnown, users}
}
