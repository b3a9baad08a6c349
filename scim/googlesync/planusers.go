package googlesync

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/oidc/match"
)

// deletionDelay is how long Google can restore a deleted user. Until then, the user is only deactivated, and so keeps its ID.
const deletionDelay = 20 * 24 * time.Hour

// isDeletionDue reports whether an absent user is to be deleted, given the addresses of all accounts.
func isDeletionDue(user *directory.User, record directory.GoogleAccount, addresses map[string]bool, now directory.Time) bool {
	return addresses[user.UserNameKey] || record.AbsentSince != 0 && now >= record.AbsentSince+directory.Time(deletionDelay.Microseconds())
}

// matchUsers pairs users with accounts, only ever by Google's ID.
func (p *planner) matchUsers() {
	p.users = make(map[string]*directory.User)
	for user := range p.o.AllUsers() {
		id := p.accountIDOf(user)
		if p.isUndecided(user, id) {
			p.undecided = append(p.undecided, undecidedUser{user, id})
			p.contested[user.ExternalID], p.contested[id] = true, true
			continue
		}
		if id != user.ExternalID && !user.IsActiveAtSource() && p.o.IsSyncedFromGoogle(user.ExternalID) {
			continue // The ledger may not show who deactivated this user, so neither account may reactivate it.
		}
		p.noteCorrection(user, id)
		if account := p.accounts[id]; user.Source == directory.SourceRoot || account != nil && account.IsGuestUser ||
			account == nil && !p.isManaged(user) && (!p.absent[id] || p.o.GoogleIDOf(user) == "") {
			continue
		}
		if other := p.users[id]; other != nil {
			if !p.isPreferred(user, other, id) {
				user, other = other, user
			}
			p.duplicates[id] = append(p.duplicates[id], other)
			delete(p.idOf, other.ID)
		}
		p.users[id], p.idOf[user.ID] = user, id
	}
}

// isPreferred decides between users with the same Google ID. A suspension must reach the active one, and a reactivation the one whom
// a run has deactivated, who changed last.
func (p *planner) isPreferred(user, other *directory.User, id string) bool {
	switch {
	case isActiveWithID(user, id) && !other.IsActiveAtSource(), isActiveWithID(other, id) && !user.IsActiveAtSource():
		return user.IsActiveAtSource() // The link stays with the inactive user until the next sign-in.
	case p.rank(user) != p.rank(other):
		return p.rank(user) > p.rank(other)
	case user.IsActiveAtSource() != other.IsActiveAtSource():
		return user.IsActiveAtSource()
	case !user.IsActiveAtSource() && user.Version != other.Version:
		return user.Version > other.Version
	}
	return p.isLinked(user, id) && !p.isLinked(other, id)
}

// isActiveWithID reports whether a user is active, and was provisioned with a Google ID.
func isActiveWithID(user *directory.User, id string) bool {
	return user.IsActiveAtSource() && user.Source == directory.SourceSCIM && user.ExternalID == id
}

func (p *planner) isLinked(user *directory.User, id string) bool {
	for link := range p.o.LinksOf(user.ID) {
		if link.Issuer == directory.GoogleIssuer && link.Subject == id {
			return true
		}
	}
	return false
}

func (p *planner) rank(user *directory.User) int {
	switch {
	case p.isManaged(user):
		return 3
	case p.o.GoogleIDOf(user) != "":
		return 2
	}
	return 1
}

func (p *planner) isManaged(user *directory.User) bool { return isManagedUser(p.o, user) }

func (p *planner) isSelected(id string) bool { return p.sync.Everybody || p.selected[id] }

// hasLeftSelection is false for a user who was never selected, such as one whom an owner has invited.
func (p *planner) hasLeftSelection(id string) bool {
	return !p.isSelected(id) && p.o.GoogleAccount(id).Selected
}

func (p *planner) findUserRemovals() (removals []step) {
	addresses := map[string]bool{}
	if len(p.absent) > 0 {
		addresses = p.addresses()
	}
	for _, id := range slices.Sorted(maps.Keys(p.users)) {
		user, account := p.users[id], p.accounts[id]
		isDeselected := account != nil && account.IsActive() && p.hasLeftSelection(id) && len(p.unreadable) == 0
		// A first mark would make the account of every user with this externalId look deleted.
		if p.absent[id] && (p.o.IsSyncedFromGoogle(id) || len(p.usersLinkedElsewhere(id, nil)) == 0) {
			p.mark(id, false)
		}
		switch {
		case p.doubted[id]:
			p.findings.add(directory.FoundUnconfirmed, string(user.ID))
		case p.absent[id] && p.isManaged(user) && isDeletionDue(user, p.o.GoogleAccount(id), addresses, p.now):
			removals = append(removals, p.deactivateDuplicates(directory.GoogleDeactivateUser, id)...)
			removals = append(removals, step{kind: directory.GoogleDeleteUser, id: id, user: user})
		case user.IsActiveAtSource() && (p.absent[id] || isDeselected):
			removals = append(removals, p.deactivateDuplicates(directory.GoogleDeactivateUser, id)...)
			removals = append(removals, step{kind: directory.GoogleDeactivateUser, id: id, user: user})
		}
	}
	return removals
}

// deactivateDuplicates returns the steps for an account's further provisioned users, who then count as matched. The steps must come
// before that of the preferred user, because a reactivation chooses the user who changed last.
func (p *planner) deactivateDuplicates(kind directory.GoogleChange, id string) (steps []step) {
	for _, user := range p.duplicates[id] {
		if isActiveWithID(user, id) {
			steps, p.idOf[user.ID] = append(steps, step{kind: kind, id: id, user: user}), id
		}
	}
	return steps
}

// planUsers adds the steps that take no access away.
func (p *planner) planUsers() {
	var changed, created []step
	for _, id := range p.ids {
		switch account, user := p.accounts[id], p.users[id]; {
		case account.IsGuestUser:
		case user != nil && p.planStatus(account, user) && differs(user, account):
			changed = append(changed, step{kind: directory.GoogleUpdateUser, id: id, user: user, account: account})
		case user == nil && account.IsActive() && p.isSelected(id) && directory.Fold(account.PrimaryEmail) != p.o.Record().RootEmail:
			created = append(created, step{kind: directory.GoogleCreateUser, id: id, account: account})
		}
	}
	p.planUpdates(changed)
	for _, s := range created {
		if p.mayCreate(s.account) {
			p.mark(s.id, true)
			p.steps, p.provided[s.id] = append(p.steps, s), true
		}
	}
}

// planStatus takes over or reactivates a user if necessary. It reports whether the user is managed afterward.
func (p *planner) planStatus(account *google.User, user *directory.User) bool {
	id, record := account.ID, p.o.GoogleAccount(account.ID)
	isWanted := account.IsActive() && !p.hasLeftSelection(id)
	if !user.IsActiveAtSource() && (!record.Managed || record.Excluded) {
		if account.IsActive() && p.isSelected(id) {
			p.findings.add(directory.FoundKeptOut, string(user.ID))
		}
		return false
	}
	p.mark(id, p.isSelected(id))
	p.markTakeover(user, id)
	switch { // A change of the status takes its user over in the same step.
	case isWanted && !user.IsActiveAtSource():
		p.steps = append(p.steps, step{kind: directory.GoogleReactivateUser, id: id, user: user})
	case isWanted && !p.isManaged(user):
		p.steps = append(p.steps, step{kind: directory.GoogleTakeOverUser, id: id, user: user})
	}
	p.provided[id] = isWanted || p.isManaged(user)
	return p.provided[id]
}

// planUpdates lets users exchange addresses: one whose new address is not free yet has its Google ID as its user name in between.
func (p *planner) planUpdates(updates []step) {
	for _, s := range updates {
		p.freed[s.user.ID] = directory.Fold(s.account.PrimaryEmail) != s.user.UserNameKey
	}
	for isSettled := false; !isSettled; { // A user who cannot be renamed keeps a name that the next one may need.
		isSettled = true
		updates = slices.DeleteFunc(updates, func(s step) bool {
			address := directory.Fold(s.account.PrimaryEmail)
			holder, isTaken := p.o.UserByName(address)
			if address != p.o.Record().RootEmail && (!isTaken || holder.ID == s.user.ID || p.freed[holder.ID]) {
				return false
			}
			p.findings.add(directory.FoundConflict, string(cmp.Or(holder, s.user).ID))
			p.freed[s.user.ID], isSettled = false, false
			return true
		})
	}
	for _, s := range updates {
		if holder, isTaken := p.o.UserByName(directory.Fold(s.account.PrimaryEmail)); isTaken && holder.ID != s.user.ID {
			s.name = s.id
		}
		p.steps = append(p.steps, s)
	}
	for _, s := range updates {
		if holder, isTaken := p.o.UserByName(directory.Fold(s.account.PrimaryEmail)); isTaken && holder.ID != s.user.ID {
			p.steps = append(p.steps, s)
		}
	}
}

// holdersOf returns the users whose user name or primary address is the account's address.
func (p *planner) holdersOf(account *google.User) (holders []*directory.User) {
	address := directory.Fold(account.PrimaryEmail)
	if holder, ok := p.o.UserByName(address); ok {
		holders = append(holders, holder)
	}
	for holder := range p.o.UsersByEmail(address) {
		if holder.Email() == address && holder.UserNameKey != address {
			holders = append(holders, holder)
		}
	}
	return holders
}

// isKeptOut reports whether an account without a user has the ID or the address of a user whom someone other than a run has removed.
func (p *planner) isKeptOut(account *google.User) bool {
	address := directory.Fold(account.PrimaryEmail)
	if p.released[address] {
		address = ""
	}
	return p.view.IsGoogleAccountKeptOut(p.o, account.ID, address) || !p.o.GoogleAccount(account.ID).Managed &&
		(slices.ContainsFunc(p.holdersOf(account), p.isLeaverWithoutID) || p.isExternalIDOfLeaver(account.ID))
}

// isExternalIDOfLeaver finds a leaver whom the ledger keeps out only by the ID of another, linked account.
func (p *planner) isExternalIDOfLeaver(id string) bool {
	if user, ok := match.ProvisionedUser(p.o, id); ok {
		return !user.IsActiveAtSource()
	}
	for deleted := range p.o.DeletedUsersByName(id) {
		if deleted.User.Source == directory.SourceSCIM && deleted.User.ExternalID == id {
			return true
		}
	}
	return false
}

// isLeaverWithoutID also finds the leavers whom the ledger has not recorded: those who were inactive at a consent below level 21.
func (p *planner) isLeaverWithoutID(user *directory.User) bool {
	_, isInvited := p.o.Invitation(user.ID)
	return !user.IsActiveAtSource() && !isInvited && !p.hasGoogleID(user)
}

func (p *planner) hasGoogleID(user *directory.User) bool {
	return p.idOf[user.ID] != "" || p.o.GoogleIDOf(user) != ""
}

// rememberExclusion makes the ledger keep out a leaver's account, which has no active user, by its ID. A new address then does not
// bring the leaver back. It waits while another account's user has the address, because the removal of that user releases it.
func (p *planner) rememberExclusion(account *google.User) {
	record, hasUser := p.o.GoogleAccount(account.ID), p.users[account.ID] != nil
	if record.Excluded || (record.Managed && hasUser) {
		return
	}
	holder, isHeld := p.o.UserByName(directory.Fold(account.PrimaryEmail))
	if hasUser || p.isKeptOut(account) && (!isHeld || !p.hasGoogleID(holder)) {
		p.marks = append(p.marks, command.GoogleMark{Key: record.Key, Excluded: true})
	}
}

// mayCreate returns false only with a finding. As with any identity provider, the new user replaces a pending invitation, and
// becomes an imported user who awaits provisioning.
func (p *planner) mayCreate(account *google.User) bool {
	if p.isKeptOut(account) {
		p.findings.add(directory.FoundKeptOut, "")
		return false
	}
	if p.contested[account.ID] {
		return false
	}
	for _, user := range p.usersLinkedElsewhere(account.ID, account) {
		// The account waits until that user is taken over or deleted. A first plan shows what follows a takeover.
		if p.sync.Started || !user.IsActiveAtSource() || p.idOf[user.ID] == "" {
			p.findings.add(directory.FoundConflict, string(user.ID))
			return false
		}
	}
	address := directory.Fold(account.PrimaryEmail)
	awaiting, isAwaited := p.o.FindUserAwaitingSCIM(address, []string{address})
	holders := p.holdersOf(account)
	if isAwaited {
		holders = append(holders, awaiting)
	}
	for _, holder := range holders {
		_, isInvited := p.o.Invitation(holder.ID)
		givesWay := holder.IsActiveAtSource() && !p.hasGoogleID(holder) &&
			(isInvited && holder.UserNameKey == address || isAwaited && holder.ID == awaiting.ID)
		if !p.freed[holder.ID] && !givesWay {
			p.findings.add(directory.FoundConflict, string(holder.ID))
			return false
		}
	}
	return true
}

// findUnmatchedUsers reports the active users whom no run can deactivate.
func (p *planner) findUnmatchedUsers() {
	// A user can have one account's address and another account's ID, so the finding depends on both accounts.
	type relation struct{ isSuspended, isDuplicate bool }
	relations := make(map[directory.ResourceID]relation)
	for _, id := range p.ids {
		account, duplicates := p.accounts[id], p.duplicates[id]
		for _, user := range slices.Concat(duplicates, p.holdersOf(account)) {
			if r := relations[user.ID]; p.idOf[user.ID] == "" {
				relations[user.ID] = relation{r.isSuspended || !account.IsActive(), r.isDuplicate || slices.Contains(duplicates, user)}
			}
		}
	}
	for _, u := range p.undecided {
		relations[u.user.ID] = relation{} // The plan for the undecided users reports them.
	}
	for user := range p.o.AllUsers() {
		switch r, isKnown := relations[user.ID]; {
		case !user.IsActiveAtSource() || user.Source == directory.SourceRoot || p.idOf[user.ID] != "":
		case r.isSuspended:
			p.findings.add(directory.FoundSuspended, string(user.ID))
		case r.isDuplicate:
			p.findings.add(directory.FoundConflict, string(user.ID))
		case !isKnown:
			p.findings.add(directory.FoundUnknown, string(user.ID))
		}
	}
}
