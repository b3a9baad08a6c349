package local

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// maxEmail is the maximum length of an email address (RFC 5321 §4.5.3.1).
const maxEmail = 254

// normalizeEmail returns the case-folded form of an email address that a user entered, or "" if the address is invalid.
func normalizeEmail(input string) string {
	email := directory.Fold(strings.TrimSpace(input))
	if len(email) > maxEmail || directory.EmailDomain(email) == "" {
		return ""
	}
	return email
}

// account describes an account that may sign in locally: an organization's root user, a break-glass account or an
// invited user.
type account struct {
	kind         directory.AccountKind
	organization *directory.Organization
	email        string               // normalized email address
	user         directory.ResourceID // the user who signs in; empty if the root user has not been created yet
	name         string               // empty if only the email address is known

	orgState   *state.Organization
	invitation *directory.Invitation // nil if there is no pending invitation
}

// findLocalAccount returns the account for a normalized email address, and reports whether the account can sign in
// with a passkey or a code. The ledger checks this again when the session opens.
func findLocalAccount(view *state.View, o *state.Organization, email string) (account, bool) {
	acct, ok := findAccount(o, email)
	return acct, ok && !acct.requiresSSO() && !acct.requiresProductLogin(view)
}

// CanSignIn reports whether a user can sign in without an identity provider.
func CanSignIn(view *state.View, o *state.Organization, user *directory.User, now directory.Time) bool {
	if _, refusal := view.AuthorizeVouching(o, user.ID, true, now); refusal == nil {
		return true
	}
	address := user.UserNameKey
	if user.Source == directory.SourceRoot {
		address = o.Record().RootEmail
	}
	acct, ok := findLocalAccount(view, o, address)
	return ok && acct.user == user.ID
}

// findAccount is like findLocalAccount, but also returns users who must use the identity provider or the product's login.
func findAccount(o *state.Organization, email string) (account, bool) {
	kind, user := o.AccountKind(email)
	if kind == directory.AccountNone || kind == directory.AccountInvited && !user.Active || o.IsBreakGlassStopped(email) {
		return account{}, false
	}
	acct := account{kind: kind, organization: o.Record(), email: email, name: o.PersonalNameByEmail(email), orgState: o}
	if user != nil {
		acct.user = user.ID
		acct.invitation, _ = o.Invitation(user.ID)
	}
	return acct, true
}

func (a *account) requiresSSO() bool {
	return a.kind == directory.AccountInvited && a.orgState.RequiresSSO(a.email)
}

func (a *account) requiresProductLogin(view *state.View) bool {
	return a.kind == directory.AccountInvited && view.Settings().HasProductLogin()
}

// needsCodeWithPasskey reports whether a passkey must be followed by an emailed code. An employee
// keeps a passkey after leaving, but loses the mailbox.
func (a *account) needsCodeWithPasskey() bool {
	return a.kind != directory.AccountInvited || a.orgState.OffersSSO(a.email)
}

// usesRecoveryCodes reports whether the account can have recovery codes. Invited users do not need them, because they
// can sign in with an emailed code alone.
func (a *account) usesRecoveryCodes() bool {
	return a.kind == directory.AccountRoot || a.kind == directory.AccountBreakGlass
}

// actor returns the name under which the ledger records the account's actions. The name never contains the email
// address. For a break-glass account, it contains the session ID.
func (a *account) actor(session directory.SessionID) string {
	if a.kind == directory.AccountBreakGlass {
		return "break-glass:" + string(session)
	}
	return "user:" + cmp.Or(string(a.user), "root")
}
