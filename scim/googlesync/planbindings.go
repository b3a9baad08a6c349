package googlesync

import (
	"maps"
	"slices"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/google"
	"domicile/oidc/match"
)

// questionRefresh is how often a run repeats a question, so that it does not expire.
const questionRefresh = directory.Time(7 * 24 * time.Hour / time.Microsecond)

// matchByAddress pairs the accounts that only an address connects with exactly one user. A first plan shows these matches, and the
// run after its approval binds those that it showed.
func (p *planner) matchByAddress() {
	if p.sync.Started && !p.isPlanApproved() {
		return
	}
	accounts, claims := p.unboundAccounts(), map[directory.ResourceID]int{}
	for _, account := range accounts {
		for _, user := range p.candidatesOf(account) {
			claims[user.ID]++
		}
	}
	for _, account := range accounts {
		users := p.candidatesOf(account)
		if len(users) != 1 || claims[users[0].ID] != 1 || !p.isPlainMatch(account, users[0]) {
			continue
		}
		if !p.sync.Started && len(p.matches) < directory.MaxGoogleHeld || p.wasHeld[matchKey(account.ID, users[0])] && p.sync.Started {
			p.matches = append(p.matches, account.ID)
			p.bind(account.ID, users[0])
		}
	}
}

func (p *planner) isPlainMatch(account *google.User, user *directory.User) bool {
	_, exists := p.o.User(user.ID)
	hasAddress := user.HasEmailAddress(directory.Fold(account.PrimaryEmail)) && !user.EmailUnverified
	hasOtherAccount := slices.ContainsFunc(p.googleIDsOf(user), func(id string) bool { return id != account.ID })
	isOnlyAccountOfActiveUser := exists && user.IsActiveAtSource() && hasAddress && !hasOtherAccount
	return isOnlyAccountOfActiveUser && !p.isKeptOut(account) && !p.isOwnerElsewhere(user)
}

// isOwnerElsewhere reports whether an owner signs in through another identity provider. Giving an owner a second account needs
// more than the approval of a list.
func (p *planner) isOwnerElsewhere(user *directory.User) bool {
	for link := range p.o.LinksOf(user.ID) {
		if connection, _ := p.o.Connection(link.Connection); connection.Enabled && p.isOwner(user.ID) {
			return true
		}
	}
	return false
}

// planBindings stores the bindings that the ledger lacks.
func (p *planner) planBindings() {
	for _, id := range slices.Sorted(maps.Keys(p.users)) {
		if _, isStored := p.o.GoogleBinding(id); !isStored {
			p.bindings = append(p.bindings, directory.GoogleBinding{Account: id, User: p.users[id].ID})
		}
	}
}

// planQuestions asks about each account that may be an existing user's, and ends the questions that no longer arise.
func (p *planner) planQuestions() {
	isAsked := make(map[string]bool)
	for _, account := range p.unboundAccounts() {
		if users := p.candidatesOf(account); p.needsAnswer(account, users) {
			p.findings.add(directory.FoundConflict, string(users[0].ID), p.subjectOf(account.ID))
			p.ask(account, users)
			isAsked[account.ID] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(p.holds)) {
		switch hold := p.holds[id]; {
		case hold.Cause != directory.HoldGoogleAccount || isAsked[id]:
		case p.isStillNeeded(hold):
			p.repeat(hold)
		default:
			p.settled = append(p.settled, hold.ID)
		}
	}
}

// needsAnswer reports whether the answer about an account could give it a user, or let a run end a candidate's access.
func (p *planner) needsAnswer(account *google.User, candidates []*directory.User) bool {
	mayGetUser := account.IsActive() && p.isSelected(account.ID) && len(candidates) > 0 && !p.isKeptOut(account)
	return mayGetUser || slices.ContainsFunc(candidates, p.hasAccess)
}

// isStillNeeded keeps an answer until its account has a user. It also keeps the question about an account that is missing, because
// nothing else would show that its person may have left.
func (p *planner) isStillNeeded(hold *directory.Hold) bool {
	if hold.Declined {
		return p.users[hold.Subject] == nil && !p.absent[hold.Subject]
	}
	return p.accounts[hold.Subject] == nil && slices.ContainsFunc(p.askedUsersOf(hold.Subject), func(user *directory.User) bool {
		return p.idOf[user.ID] == "" && p.hasAccess(user)
	})
}

// ask leaves the open question of a sign-in as it is, because its answer binds the account too.
func (p *planner) ask(account *google.User, users []*directory.User) {
	connection := p.o.GoogleConnection()
	if connection == nil {
		return
	}
	question := command.HoldSignIn{
		HeldAccount:       directory.NewGoogleHeldAccount(connection.ID, account.ID, account.PrimaryEmail, displayNameOf(account)),
		ConnectionVersion: connection.Version, Cause: directory.HoldGoogleAccount,
	}
	for _, user := range users[:min(len(users), directory.MaxHoldCandidates)] {
		question.Candidates = append(question.Candidates, user.ID)
	}
	switch hold := p.holds[account.ID]; {
	case !question.IsStorable():
	case hold == nil:
		if p.o.HoldCount()+len(p.questions) < directory.MaxGoogleQuestions {
			p.questions = append(p.questions, question)
		}
	case hold.Cause != directory.HoldGoogleAccount && match.IsOpen(p.view, p.o, hold):
	case hold.Asks(&question.HeldAccount, question.Cause, question.Candidates):
		p.repeat(hold)
	default:
		p.questions = append(p.questions, question)
		if hold.Cause == directory.HoldGoogleAccount && hold.Connection != connection.ID {
			p.settled = append(p.settled, hold.ID)
		}
	}
}

func (p *planner) repeat(hold *directory.Hold) {
	if connection, ok := p.o.Connection(hold.Connection); ok && p.now >= hold.Last+questionRefresh {
		p.questions = append(p.questions, command.HoldSignIn{
			HeldAccount: hold.HeldAccount, ConnectionVersion: connection.Version, Cause: hold.Cause, Candidates: hold.Candidates,
		})
	}
}

// hasAccess is false for a user who is deleted, deactivated or blocked.
func (s snapshot) hasAccess(user *directory.User) bool {
	_, exists := s.o.User(user.ID)
	return exists && user.IsActiveAtSource() && !user.Is(directory.Blocked)
}

// findUnboundUsers reports the active users whom no run can deactivate.
func (p *planner) findUnboundUsers() {
	isKnown := make(map[directory.ResourceID]bool)
	for _, id := range p.ids {
		account := p.accounts[id]
		if account.IsActive() && p.isRefused(id) { // Its candidates have no other account.
			continue
		}
		for _, user := range p.unboundUsersOf(account) {
			switch isKnown[user.ID] = true; {
			case !p.hasAccess(user):
			case !account.IsActive():
				p.findings.add(directory.FoundSuspended, string(user.ID), p.subjectOf(id))
			case p.users[id] != nil && slices.Contains(p.known[id], user):
				p.findings.add(directory.FoundConflict, string(user.ID), p.subjectOf(id))
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(p.absent)) {
		for _, user := range slices.Concat(p.known[id], p.askedUsersOf(id)) {
			if p.idOf[user.ID] == "" && p.hasAccess(user) && !p.isDeclined(id, user) {
				isKnown[user.ID] = true
				p.findings.add(directory.FoundSuspended, string(user.ID), p.subjectOf(id))
			}
		}
	}
	for user := range p.o.AllUsers() {
		if user.Source != directory.SourceRoot && p.idOf[user.ID] == "" && !isKnown[user.ID] && p.hasAccess(user) {
			p.findings.add(directory.FoundUnknown, string(user.ID), noSubject)
		}
	}
}

// findDepartedRoot reports the root user if their account is suspended or deleted, because no run can deactivate them. It keeps
// following that account when a successor gets the address, because the leaver still has the root user's passkeys.
func (p *planner) findDepartedRoot() {
	address := p.subjectOf(p.o.Record().RootEmail).Account
	isOwn := func(id string) bool { return p.subjectOf(id).Account == p.sync.Report.Root.Account }
	if p.root = p.sync.Report.Root; p.root.Address != address {
		p.root, isOwn = directory.GoogleRoot{}, func(id string) bool { return p.isRoot(p.accounts[id]) }
	}
	i := slices.IndexFunc(p.ids, isOwn)
	if i >= 0 {
		p.root = directory.GoogleRoot{Address: address, Account: p.subjectOf(p.ids[i]).Account}
	}
	if i < 0 && p.root.Address == address || i >= 0 && !p.accounts[p.ids[i]].IsActive() {
		p.findings.add(directory.FoundSuspended, directory.RootFindingID, directory.GoogleSubject{Account: p.root.Account})
	}
}
