package local

import (
	"cmp"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// maxEmail bounds an address, RFC 5321 §4.5.3.1.
const maxEmail = 254

// foldEmail returns the comparison key of a typed address; empty if it is invalid.
func foldEmail(typed string) string {
	email := directory.Fold(strings.TrimSpace(typed))
	if len(email) > maxEmail || directory.EmailDomain(email) == "" {
		return ""
	}
	return email
}

// signer is an address that may sign in here.
type signer struct {
	kind         directory.AccountKind
	organization *directory.Organization
	email        string               // folded
	user         directory.ResourceID // that signs in; empty: the root user, whom the ledger has to make
	name         string               // empty where only the address is known

	in         *state.Organization
	invitation *directory.Invitation // nil: none, or it was accepted
}

// signerOf returns the kind of account that a folded address has in an organization. The ledger checks this again when the session
// opens.
func signerOf(o *state.Organization, email string) (signer, bool) {
	who, ok := accountOf(o, email)
	return who, ok && !who.mustUseProvider()
}

// Accepts reports whether a user can sign in with a passkey or a code.
func Accepts(o *state.Organization, user *directory.User) bool {
	address := user.UserNameKey
	if user.Source == directory.SourceRoot {
		address = o.Record().RootEmail
	}
	who, ok := signerOf(o, address)
	return ok && who.user == user.ID
}

// accountOf is signerOf, but includes people who must use the identity provider.
func accountOf(o *state.Organization, email string) (signer, bool) {
	kind, user := o.AccountKind(email)
	if kind == directory.AccountNone || kind == directory.AccountInvited && !user.Active {
		return signer{}, false
	}
	who := signer{kind: kind, organization: o.Record(), email: email, name: o.NameAt(email), in: o}
	if user != nil {
		who.user = user.ID
		who.invitation, _ = o.Invitation(user.ID)
	}
	return who, true
}

func (w *signer) mustUseProvider() bool {
	return w.kind == directory.AccountInvited && w.in.MustUseProvider(w.email)
}

// takesRecovery reports whether recovery codes are of any use to the address: to an invited person a code by mail is enough.
func (w *signer) takesRecovery() bool {
	return w.kind == directory.AccountRoot || w.kind == directory.AccountBreakGlass
}

// actor identifies the signer in the ledger, never by address. A break-glass signer is identified by the session.
func (w *signer) actor(session directory.SessionID) string {
	if w.kind == directory.AccountBreakGlass {
		return "break-glass:" + string(session)
	}
	return "user:" + cmp.Or(string(w.user), "root")
}
