package googlesync

import (
	"maps"
	"slices"

	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/oidc/match"
)

// pairing says whose account each one is. All keys of the type string are Google's IDs.
type pairing struct {
	snapshot
	*reading

	users map[string]*directory.User      // the bindings, including those that the run is about to store
	idOf  map[directory.ResourceID]string // the inverse of users
	known map[string][]*directory.User    // the users who have an account's ID, and no stored binding
	holds map[string]*directory.Hold      // the questions about accounts, from runs and from sign-ins
}

// newPairing reads the bindings, and adds one for each account that exactly one user is known by.
func newPairing(now snapshot, read *reading) *pairing {
	p := &pairing{
		snapshot: now, reading: read, users: map[string]*directory.User{}, idOf: map[directory.ResourceID]string{},
		known: map[string][]*directory.User{}, holds: map[string]*directory.Hold{},
	}
	for hold := range p.o.Holds() {
		if hold.Issuer == directory.GoogleIssuer && (p.holds[hold.Subject] == nil || hold.Cause == directory.HoldGoogleAccount) {
			p.holds[hold.Subject] = hold
		}
	}
	for user := range p.o.AllUsers() {
		if id := p.o.GoogleAccountOf(user); p.isBound(user, id) {
			p.bind(id, user)
		} else if user.Source != directory.SourceRoot {
			for _, id := range p.googleIDsOf(user) {
				p.known[id] = append(p.known[id], user)
			}
		}
	}
	for id, users := range p.known { // Each user is bound by their only ID, so the order does not matter.
		isUnambiguous := len(users) == 1 && p.users[id] == nil && p.isOnlyKnownBy(users[0], id)
		if isUnambiguous && !p.isRefused(id) && !p.isDeclined(id, users[0]) {
			p.bind(id, users[0])
		}
	}
	return p
}

func (p *pairing) bind(id string, user *directory.User) { p.users[id], p.idOf[user.ID] = user, id }

// isBound reports whether runs follow the ledger's binding. A sign-in can also bind an account of another Google customer.
func (p *pairing) isBound(user *directory.User, id string) bool {
	if id == "" || !p.isOwnAccount(id) {
		return false
	}
	_, isStored := p.o.GoogleBinding(id)
	return isStored || !p.isDeclined(id, user)
}

// isOwnAccount reports whether an ID is, or was, that of one of the customer's people.
func (p *pairing) isOwnAccount(id string) bool {
	if account := p.accounts[id]; account != nil {
		return !account.IsGuestUser
	}
	hold := p.holds[id]
	isAskedAbout := hold != nil && hold.Cause == directory.HoldGoogleAccount && !hold.Declined
	return p.absent[id] || p.o.IsManagedGoogleID(id) || isAskedAbout
}

// googleIDsOf returns the IDs of the accounts that a user may belong to.
func (p *pairing) googleIDsOf(user *directory.User) (ids []string) {
	if p.isOwnAccount(user.ExternalID) {
		ids = append(ids, user.ExternalID)
	}
	if link := p.o.GoogleLinkOf(user.ID); link != nil {
		ids = append(ids, link.Subject)
	}
	if binding, ok := p.o.GoogleBindingOf(user.ID); ok {
		ids = append(ids, binding.Account)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// isOnlyKnownBy reports whether a user has an account's ID as externalId or in a current link, and has no other.
func (p *pairing) isOnlyKnownBy(user *directory.User, id string) bool {
	return p.isOwnAccount(id) && len(p.googleIDsOf(user)) == 1 && (user.ExternalID == id || p.o.GoogleIDOf(user) == id)
}

// isRefused reports whether an owner has answered "refuse" for an account.
func (p *pairing) isRefused(id string) bool {
	return p.o.RefusedAccountCount() > 0 &&
		p.o.IsAccountRefused(directory.RefusedAccountID(directory.GoogleIssuer, id, &directory.Account{Source: directory.SourceSub}))
}

// isDeclined reports whether an owner has said that an account is not a user's.
func (p *pairing) isDeclined(id string, user *directory.User) bool {
	hold := p.holds[id]
	return hold != nil && hold.Declined && slices.Contains(hold.Candidates, user.ID) ||
		p.o.IsDifferentPerson(directory.GoogleIssuer, id, &directory.Account{Source: directory.SourceSub}, user.ID)
}

// holdersOf returns the users whose user name or primary address is the account's address.
func (p *pairing) holdersOf(account *google.User) (holders []*directory.User) {
	address := directory.Fold(account.PrimaryEmail)
	if holder, ok := p.o.UserByName(address); ok {
		holders = append(holders, holder)
	}
	for holder := range p.o.UsersByEmail(address) {
		if holder.Email() == address && holder.UserNameKey != address {
			holders = append(holders, holder)
		}
	}
	if awaiting, ok := p.o.FindUserAwaitingSCIM(address, []string{address}); ok && !slices.Contains(holders, awaiting) {
		holders = append(holders, awaiting)
	}
	return holders
}

// askedUsersOf returns the existing candidates of the open question about an account. They stay candidates until it is answered,
// because a leaver's account is often renamed.
func (p *pairing) askedUsersOf(id string) (users []*directory.User) {
	hold := p.holds[id]
	isUnanswered := hold != nil && !hold.Declined && p.users[id] == nil
	if isUnanswered && (p.absent[id] || match.IsOpen(p.view, p.o, hold)) {
		for _, candidate := range hold.Candidates {
			if user, ok := p.o.User(candidate); ok {
				users = append(users, user)
			}
		}
	}
	return users
}

// unboundUsersOf returns the users without a binding who have an account's ID or address, or are in its question, unless an owner has
// ruled them out.
func (p *pairing) unboundUsersOf(account *google.User) (users []*directory.User) {
	for _, user := range slices.Concat(p.known[account.ID], p.holdersOf(account), p.askedUsersOf(account.ID)) {
		isUnbound := p.idOf[user.ID] == "" && user.Source != directory.SourceRoot
		if isUnbound && !p.isDeclined(account.ID, user) && !slices.Contains(users, user) {
			users = append(users, user)
		}
	}
	return users
}

// deletedUsersOf returns the deleted users who had an account's ID or address.
func (p *pairing) deletedUsersOf(account *google.User) (byID, byAddress []*directory.User) {
	for deleted := range p.o.DeletedUsersByName(account.ID) {
		if deleted.User.ExternalID == account.ID {
			byID = append(byID, deleted.User)
		}
	}
	for deleted := range p.o.DeletedUsersByName(directory.Fold(account.PrimaryEmail)) {
		byAddress = append(byAddress, deleted.User)
	}
	return byID, byAddress
}

// candidatesOf returns the users whose account an unbound one may be.
func (p *pairing) candidatesOf(account *google.User) []*directory.User {
	users := slices.DeleteFunc(p.unboundUsersOf(account), func(user *directory.User) bool { return p.givesWay(user, account) })
	if !p.o.IsManagedGoogleID(account.ID) { // Otherwise a run has deleted the user, or an owner has readmitted the account.
		deleted, _ := p.deletedUsersOf(account)
		users = append(users, slices.DeleteFunc(deleted, func(user *directory.User) bool { return p.isDeclined(account.ID, user) })...)
	}
	return users
}

// givesWay reports whether a user is a pending invitation, which the account's new user replaces, or an imported user who awaits
// provisioning, and becomes that user. Both happen with any identity provider.
func (p *pairing) givesWay(user *directory.User, account *google.User) bool {
	address := directory.Fold(account.PrimaryEmail)
	_, isInvited := p.o.Invitation(user.ID)
	awaiting, isAwaited := p.o.FindUserAwaitingSCIM(address, []string{address})
	isExpected := isInvited && user.UserNameKey == address || isAwaited && user.ID == awaiting.ID
	hasOtherAccount := slices.ContainsFunc(p.googleIDsOf(user), func(id string) bool { return id != account.ID })
	return isExpected && user.IsActiveAtSource() && p.idOf[user.ID] == "" && !hasOtherAccount
}

// unboundAccounts returns the accounts that may get a user, sorted by ID.
func (p *pairing) unboundAccounts() (accounts []*google.User) {
	for _, id := range slices.Sorted(maps.Keys(p.accounts)) {
		account := p.accounts[id]
		if p.users[id] == nil && !account.IsGuestUser && !p.isRoot(account) && !p.isRefused(id) {
			accounts = append(accounts, account)
		}
	}
	return accounts
}

func (p *pairing) isRoot(account *google.User) bool {
	return directory.Fold(account.PrimaryEmail) == p.o.Record().RootEmail
}

// isTakenOver reports whether a user is provisioned with the ID of an account that runs manage.
func (s snapshot) isTakenOver(user *directory.User, id string) bool {
	return user.Source == directory.SourceSCIM && user.ExternalID == id && s.o.IsManagedGoogleID(id)
}
