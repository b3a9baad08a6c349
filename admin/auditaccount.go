package admin

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// accountAnswers has the addresses of the accounts that owners have refused or declined, until an owner takes that back.
type accountAnswers struct {
	refused map[string]string // by the account's ID
	// The audit entry of a declined account has the ID of a hold that no longer exists, so the account is found by its time.
	declined map[directory.Time][]string
}

func listAccountAnswers(o *state.Organization) *accountAnswers {
	answers := &accountAnswers{make(map[string]string), make(map[directory.Time][]string)}
	for account := range o.RefusedAccounts() {
		answers.refused[account.ID] = account.Email
	}
	for account := range o.DeclinedAccounts() {
		answers.declined[account.Created] = append(answers.declined[account.Created], account.Email)
	}
	return answers
}

// findAnsweredAddress returns the address of the account that an entry is about, or "".
func (l *auditLog) findAnsweredAddress(row *directory.AuditRow) string {
	if l.o == nil || row.Event != "account.refused" && row.Event != "account.declined" {
		return ""
	}
	if l.answers == nil {
		l.answers = listAccountAnswers(l.o)
	}
	if row.Event == "account.refused" {
		return l.answers.refused[row.Subject]
	}
	if addresses := l.answers.declined[row.At]; len(addresses) == 1 { // The commands of one batch have the same time.
		return addresses[0]
	}
	return ""
}
