package state

import (
	"math"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

// erasure is the erasure of one person, as the parts of a snapshot see it. Each part declares how it forgets the person, or why it has nothing
// to forget.
type erasure struct {
	state        *State
	organization *Organization
	user         *directory.User
	names        []personName // by which records without the user's id may identify the person
}

// personName is a value that identifies a person, or did.
type personName struct {
	value         string
	isLogin       bool           // It is a user name or an address.
	isDisplayName bool           // It is only a display name, which does not tell two people apart.
	sharedSince   directory.Time // Records from this time on may mean somebody else, who has the same value.
}

// notShared is personName.before for a value that nobody else has.
const notShared = directory.Time(math.MaxInt64)

// nothingToErase declares that a part of a snapshot has nothing to forget. The argument documents why.
func nothingToErase(string) func(*erasure) { return func(*erasure) {} }

var allParts = slices.Concat(regionParts, organizationParts, lastParts)

// EraseUser erases a user who has been deleted, and remembers how an import would identify them.
func (s *State) EraseUser(o *Organization, user *directory.User) {
	e := s.newErasure(o, user, nil)
	e.recordIdentifiers()
	e.run()
}

func (e *erasure) run() {
	e.recordID()
	for _, p := range allParts {
		p.erase(e)
	}
}

// newErasure collects the names of a user. heir, if not nil, is the same person under a new id, and is not in the organization yet.
func (s *State) newErasure(o *Organization, user, successor *directory.User) *erasure {
	e := &erasure{state: s, organization: o, user: user}
	if s.level < wire.SixthLevel {
		return e
	}
	for _, name := range append(slices.Clone(user.Emails), user.UserName, user.UserNameKey) {
		e.addName(personName{value: name, isLogin: true}, successor)
	}
	if !e.isFullErasure() {
		return e
	}
	for former := range o.formerNamesOf(user.ID) {
		e.addName(personName{value: former.Name, isLogin: !former.External}, successor)
	}
	// Former names are recorded from level 10 on. Earlier ones are known only to the logs.
	for _, name := range slices.Concat(o.audit.namesOf(user.ID), o.sync.namesOf(user.ID)) {
		e.addName(personName{value: name, isLogin: true}, successor)
		e.addName(personName{value: directory.LowerASCII(name), isLogin: true}, successor)
	}
	e.addName(personName{value: user.ExternalID}, successor)
	e.addName(personName{value: user.DisplayName, isDisplayName: true}, successor)
	return e
}

// isFullErasure reports whether the rules of level 10 apply. Earlier levels erase less, and must keep doing so.
func (e *erasure) isFullErasure() bool { return e.state.level >= wire.TenthLevel }

func (e *erasure) addName(name personName, successor *directory.User) {
	o, text := e.organization, name.value
	if text == "" || slices.ContainsFunc(e.names, func(n personName) bool { return n.value == text }) {
		return
	}
	if !e.isFullErasure() {
		if o.addressTakenSince(text) == notShared {
			name.sharedSince = notShared
			e.names = append(e.names, name)
		}
		return
	}
	key := directory.LowerASCII(text)
	wasRoot := slices.ContainsFunc(o.record.RootMoves, func(m directory.RootEmailChange) bool { return m.From == key })
	if text == directory.Erased || wasRoot || successor != nil && o.hasName(successor, text) {
		return
	}
	name.sharedSince = o.addressTakenSince(key)
	for other := range o.UsersByExternalID(text) {
		name.sharedSince = min(name.sharedSince, other.Created)
		break // The first one is the oldest.
	}
	e.names = append(e.names, name)
}

// addressTakenSince returns the earliest time at which a present holder of a folded address or user name can have had it, or unshared.
func (o *Organization) addressTakenSince(address string) directory.Time {
	if o.record.AccountKind(address) != directory.AccountNone {
		return 0
	}
	since := notShared
	if holder, taken := o.UserByName(address); taken {
		since = holder.Created
	}
	for holder := range o.UsersByEmail(address) {
		return min(since, holder.Created) // The first one is the oldest.
	}
	return since
}

// refersToPerson reports whether a name means the erased person in a record from a certain time. about is the record's user, and may be empty. A record
// about another user keeps what is, or was, that user's too.
func (e *erasure) refersToPerson(name personName, at directory.Time, subject directory.ResourceID) bool {
	if other, ok := e.otherUser(subject); ok {
		return name.sharedSince == notShared && !e.organization.hasName(other, name.value)
	}
	return at < name.sharedSince
}

// otherUser finds a user, or a deleted one, who is not being erased.
func (e *erasure) otherUser(id directory.ResourceID) (*directory.User, bool) {
	if id == "" || id == e.user.ID || !e.isFullErasure() {
		return nil, false
	}
	if deleted, ok := e.organization.DeletedUser(id); ok {
		return deleted.User, true
	}
	return e.organization.User(id)
}

// hasName reports whether a text is one of the present or former names of a user.
func (o *Organization) hasName(user *directory.User, text string) bool {
	names := append([]string{user.UserName, user.UserNameKey, user.ExternalID, user.DisplayName}, user.Emails...)
	for former := range o.formerNamesOf(user.ID) {
		names = append(names, former.Name)
	}
	key := directory.SearchKey(text)
	return slices.ContainsFunc(names, func(name string) bool { return directory.SearchKey(name) == key })
}
