package state

import (
	"math"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// erasure describes the erasure of one person. It is passed to every snapshot part. Each part must either remove the
// person's data or declare why it has nothing to remove.
type erasure struct {
	state        *State
	organization *Organization
	user         *directory.User
	names        []personName             // values used to recognize the person in records that have no user ID
	links        []*directory.RetiredLink // the person's accounts, collected before any part erases them
}

// personName is a current or former value that identifies a person.
type personName struct {
	value         string
	isLogin       bool           // whether the value is a user name or an email address
	isDisplayName bool           // whether the value is only a display name, which need not be unique
	sharedSince   directory.Time // when the value may have started to refer to another user as well; notShared if it never did
}

// notShared is the value of sharedSince if no other user has the name.
const notShared = directory.Time(math.MaxInt64)

// noopErasure returns a no-op erasure function for a snapshot part that holds no personal data. The argument only
// documents the reason.
func noopErasure(string) func(*erasure) { return func(*erasure) {} }

var allParts = slices.Concat(regionParts, organizationParts, lastParts)

// EraseUser erases a deleted user. It stores hashes of the user's identifiers, so that the user can be recognized in an
// import.
func (s *State) EraseUser(o *Organization, user *directory.User) {
	e := s.newErasure(o, user, nil)
	e.recordIdentifiers()
	e.run()
}

func (e *erasure) run() {
	e.recordUserID()
	for _, p := range allParts {
		p.erase(e)
	}
}

// newErasure prepares to erase a user by collecting the user's names. The optional successor is a new user record for
// the same person, with a different ID. The successor must not have been added to the organization yet.
func (s *State) newErasure(o *Organization, user, successor *directory.User) *erasure {
	e := &erasure{state: s, organization: o, user: user}
	if s.level < levels.V0_11 {
		return e
	}
	for _, name := range append(slices.Clone(user.Emails), user.UserName, user.UserNameKey) {
		e.addName(personName{value: name, isLogin: true}, successor)
	}
	if !e.isFullErasure() {
		return e
	}
	if s.level >= levels.V0_44 { // The logs have these with the white space that SCIM has sent.
		for _, name := range user.SentNames() {
			if directory.IsPadded(name) && directory.TrimSpace(name) != "" {
				e.addName(personName{value: name, isLogin: true}, successor)
			}
		}
	}
	for former := range o.FormerNamesOf(user.ID) {
		e.addName(personName{value: former.Name, isLogin: !former.External}, successor)
	}
	e.links = o.RetiredLinksOf(user.ID)
	for _, retired := range e.links {
		e.addName(personName{value: retired.Account.Email, isLogin: true}, successor)
	}
	// The ledger did not record former names before v0.19, so older names must be recovered from the logs.
	for _, name := range slices.Concat(o.audit.findUserNames(user.ID), o.sync.findUserNames(user.ID)) {
		e.addName(personName{value: name, isLogin: true}, successor)
		e.addName(personName{value: directory.LowerASCII(name), isLogin: true}, successor)
	}
	e.addName(personName{value: user.ExternalID}, successor)
	e.addName(personName{value: user.DisplayName, isDisplayName: true}, successor)
	return e
}

// isFullErasure reports whether the ledger is from v0.19 on. Earlier levels erase less data, and their behavior
// must not change.
func (e *erasure) isFullErasure() bool { return e.state.level >= levels.V0_19 }

func (e *erasure) addName(name personName, successor *directory.User) {
	o, text := e.organization, name.value
	if text == "" || slices.ContainsFunc(e.names, func(n personName) bool { return n.value == text }) {
		return
	}
	if !e.isFullErasure() {
		if o.earliestEmailUseTime(text) == notShared {
			name.sharedSince = notShared
			e.names = append(e.names, name)
		}
		return
	}
	key := directory.LowerASCII(text)
	wasRoot := slices.ContainsFunc(o.record.RootMoves, func(m directory.RootEmailChange) bool { return m.From == key })
	if text == directory.Erased || wasRoot || successor != nil && o.userHasName(successor, text) {
		return
	}
	name.sharedSince = o.earliestEmailUseTime(key)
	for other := range o.UsersByExternalID(text) {
		name.sharedSince = min(name.sharedSince, other.Created)
		break // only the oldest user matters, and it is listed first
	}
	e.names = append(e.names, name)
}

// earliestEmailUseTime returns the earliest time at which any existing user could have started using the given case-folded
// email address or user name. It returns notShared if no existing user has it.
func (o *Organization) earliestEmailUseTime(address string) directory.Time {
	if o.record.AccountKind(address) != directory.AccountNone {
		return 0
	}
	since := notShared
	if holder, taken := o.UserByName(address); taken {
		since = holder.Created
	}
	for holder := range o.UsersByEmail(address) {
		return min(since, holder.Created) // only the oldest user matters, and it is listed first
	}
	return since
}

// refersToPerson reports whether a name in a record refers to the erased person. The last two arguments are the
// record's timestamp and the ID of the user that the record is about, if any. If the record is about a different user,
// names that belong or belonged to that user never match.
func (e *erasure) refersToPerson(name personName, at directory.Time, subject directory.ResourceID) bool {
	if other, ok := e.findOtherUser(subject); ok {
		return name.sharedSince == notShared && !e.organization.userHasName(other, name.value)
	}
	return at < name.sharedSince
}

// removesName is refersToPerson for a log row. From v0.43 on, a refused sign-in or a failed request loses the name whoever it is about.
func (e *erasure) removesName(name personName, at directory.Time, subject directory.ResourceID, isFailure bool) bool {
	return isFailure && e.state.level >= levels.V0_43 || e.refersToPerson(name, at, subject)
}

// findOtherUser returns the existing or deleted user with the given ID, unless that user is the one being erased.
func (e *erasure) findOtherUser(id directory.ResourceID) (*directory.User, bool) {
	if id == "" || id == e.user.ID || !e.isFullErasure() {
		return nil, false
	}
	user := e.organization.UserIncludingDeleted(id)
	return user, user != nil
}

// userHasName reports whether text is one of the user's current or former names.
func (o *Organization) userHasName(user *directory.User, text string) bool {
	names := append([]string{user.UserName, user.UserNameKey, user.ExternalID, user.DisplayName}, user.Emails...)
	for former := range o.FormerNamesOf(user.ID) {
		names = append(names, former.Name)
	}
	key := directory.SearchKey(text)
	return slices.ContainsFunc(names, func(name string) bool { return directory.SearchKey(name) == key })
}
