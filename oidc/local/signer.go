package local

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// maxEmail bounds an address, RFC 5321 §4.5.3.1.
const maxEmail = 254

// normalizeEmail returns the comparison key of a typed address; empty if it is invalid.
func normalizeEmail(input string) string {
	email := directory.Fold(strings.TrimSpace(input))
	if len(email) > maxEmail || directory.EmailDomain(email) == "" {
		return ""
	}
	return email
}

// account is an address that may sign in here.
type account struct {
	kind         directory.AccountKind
	organization *directory.Organization
	email        string               // folded
	user         directory.ResourceID // that signs in; empty: the root user, whom the ledger has to make
	name         string               // empty where only the address is known

	orgState   *state.Organization
	invitation *directory.Invitation // nil: none, or it was accepted
}

// findLocalAccount returns the kind of account that a folded address has in an organization. The ledger checks this again when the session
// opens.
func findLocalAccount(o *state.Organization, email string) (account, bool) {
	acct, ok := findAccount(o, email)
	return acct, ok && !acct.mustUseProvider()
}

// CanSignIn reports whether a user can sign in with a passkey or a code.
func CanSignIn(o *state.Organization, user *directory.User) bool {
	address := user.UserNameKey
	if user.Source == directory.SourceRoot {
		address = o.Record().RootEmail
	}
	acct, ok := findLocalAccount(o, address)
	return ok && acct.user == user.ID
}

// findAccount is findLocalAccount, but includes people who must use the identity provider.
func findAccount(o *state.Organization, email string) (account, bool) {
	kind, user := o.AccountKind(email)
	if kind == directory.AccountNone || kind == directory.AccountInvited && !user.Active {
		return account{}, false
	}
	acct := account{kind: kind, organization: o.Record(), email: email, name: o.NameByEmail(email), orgState: o}
	if user != nil {
		acct.user = user.ID
		acct.invitation, _ = o.Invitation(user.ID)
	}
	return acct, true
}

func (a *account) mustUseProvider() bool {
	return a.kind == directory.AccountInvited && a.orgState.RequiresSSO(a.email)
}

// usesRecoveryCodes reports whether recovery codes are of any use to the address: to an invited person a code by mail is enough.
func (a *account) usesRecoveryCodes() bool {
	return a.kind == directory.AccountRoot || a.kind == directory.AccountBreakGlass
}

// actor identifies the signer in the ledger, never by address. A break-glass signer is identified by the session.
func (a *account) actor(session directory.SessionID) string {
	if a.kind == directory.AccountBreakGlass {
		return "break-glass:" + string(session)
	}
	return "user:" + cmp.Or(string(a.user), "root")
}
