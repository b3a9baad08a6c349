package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/record"
)

// declinedAccounts holds the answers "different person". Unlike a hold, such an answer does not belong to a connection.
var declinedAccounts = declareTable(table[*directory.DeclinedAccount]{
	frame: frameDeclinedAccount, fields: record.DeclinedAccount,
	order: func(a, b *directory.DeclinedAccount) bool { return a.ID < b.ID },
	onErase: func(t *table[*directory.DeclinedAccount], e *erasure) {
		for _, account := range slices.Collect(t.all(e.organization)) {
			if e.isIdentifier(account.Email) {
				account = new(*account)
				account.Email = ""
				t.Put(e.organization, account)
			}
			removeDeclinedUser(t, e.organization, account, e.user.ID)
		}
	},
	lifeCycle: lifeCycle{moved, notCopied, restored, deleted},
})

func removeDeclinedUser(t *table[*directory.DeclinedAccount], o *Organization, account *directory.DeclinedAccount, user directory.ResourceID) {
	switch i := slices.Index(account.Users, user); {
	case i < 0:
	case len(account.Users) == 1:
		t.Delete(o, account)
	default:
		next := *account
		next.Users = slices.Delete(slices.Clone(account.Users), i, i+1)
		t.Put(o, &next)
	}
}

// DeclinedAccount returns the account with a directory.DeclinedAccountID.
func (o *Organization) DeclinedAccount(id string) (*directory.DeclinedAccount, bool) {
	return declinedAccounts.get(o, &directory.DeclinedAccount{RefusedAccount: directory.RefusedAccount{ID: id}})
}

// DeclinedAccountCount returns the number of declined accounts.
func (o *Organization) DeclinedAccountCount() int { return declinedAccounts.Count(o) }

// DeclinedAccounts iterates over the declined accounts in order of ID.
func (o *Organization) DeclinedAccounts() iter.Seq[*directory.DeclinedAccount] {
	return declinedAccounts.all(o)
}

// IsDifferentPerson reports whether an owner has said that an account is not a user's.
func (o *Organization) IsDifferentPerson(issuer, subject string, account *directory.Account, user directory.ResourceID) bool {
	if o.DeclinedAccountCount() == 0 {
		return false
	}
	declined, ok := o.DeclinedAccount(directory.DeclinedAccountID(issuer, subject, account))
	return ok && slices.Contains(declined.Users, user)
}

// DeclineAccount adds an answer to the earlier ones about its account. It skips users who were erased.
func (o *Organization) DeclineAccount(answer directory.DeclinedAccount) {
	var users []directory.ResourceID
	if old, ok := o.DeclinedAccount(answer.ID); ok {
		users = slices.Clone(old.Users)
	}
	for _, id := range answer.Users {
		if o.UserIncludingDeleted(id) != nil && !slices.Contains(users, id) {
			users = append(users, directory.ResourceID(strings.Clone(string(id))))
		}
	}
	if len(users) > 0 {
		answer.Users, answer.Email = users, strings.Clone(answer.Email)
		declinedAccounts.Put(o, &answer)
	}
}

// WithdrawDifferentPerson takes back the answer that an account is not a user's, if there is one.
func (o *Organization) WithdrawDifferentPerson(issuer, subject string, account *directory.Account, user directory.ResourceID) {
	if declined, ok := o.DeclinedAccount(directory.DeclinedAccountID(issuer, subject, account)); ok {
		removeDeclinedUser(declinedAccounts, o, declined, user)
	}
}

// AllowDeclinedAccount takes back all answers about an account, and ends its declined holds.
func (o *Organization) AllowDeclinedAccount(account *directory.DeclinedAccount) {
	declinedAccounts.Delete(o, account)
	for _, hold := range slices.Collect(o.Holds()) {
		if hold.Declined && hold.DeclinedID() == account.ID {
			o.EndHold(hold, directory.HoldSettled)
		}
	}
}

func (o *Organization) listDeclinedAccountsWithoutNames() (all []directory.DeclinedAccount) {
	for account := range o.DeclinedAccounts() {
		all = append(all, directory.DeclinedAccount{
			RefusedAccount: directory.RefusedAccount{ID: account.ID, Created: account.Created}, Users: account.Users,
		})
	}
	return all
}

func (o *Organization) reapplyDeclinedAccounts(answers []directory.DeclinedAccount) {
	for _, answer := range answers {
		if stored, ok := o.DeclinedAccount(answer.ID); ok {
			answer.RefusedAccount = stored.RefusedAccount
		}
		o.DeclineAccount(answer)
	}
}
