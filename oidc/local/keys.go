package local

import (
	"context"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/ui"
)

// maxSignInAge is the maximum age of a sign-in for changing passkeys and codes.
const maxSignInAge = 15 * time.Minute

// Caller is a signed-in person. The records are shared and immutable.
type Caller struct {
	User         *directory.User
	Organization *directory.Organization
	Session      *directory.Session
	Language     *ui.Language // as of Visit
}

// Credentials are a person's passkeys and recovery codes.
type Credentials struct {
	Prompt         Prompt // for a new passkey; empty without Passkeys, and if the sign-in is not fresh
	Email          string
	Passkeys       []directory.Passkey
	Root           bool // it is the root user, whose address can be changed
	CanHaveCodes   bool // the person can have recovery codes
	RemainingCodes int  // recovery codes that are left
	Fresh          bool // the sign-in is recent enough to change something
}

// ListCredentials lists a person's passkeys and recovery codes. The error is a *Refusal, of ClassNotLocal for a session from an identity provider
// or a break-glass session.
func (s *Service) ListCredentials(ctx context.Context, p Caller) (Credentials, error) {
	list, refusal := s.listCredentials(ctx, p)
	return list, s.logRefusal(ctx, "keys", refusal)
}

func (s *Service) listCredentials(ctx context.Context, p Caller) (Credentials, *Refusal) {
	owner, refusal := s.callerAccount(ctx, p)
	if refusal != nil {
		return Credentials{}, refusal
	}
	list := Credentials{
		Email: owner.account.email, Root: owner.account.kind == directory.AccountRoot, CanHaveCodes: owner.account.usesRecoveryCodes(), Fresh: s.isFresh(p.Session),
	}
	if creds, ok := owner.organization.Credentials(owner.account.email); ok {
		list.Passkeys, list.RemainingCodes = creds.Passkeys, len(creds.Recovery)
	}
	if list.Fresh && len(list.Passkeys) < directory.MaxPasskeys {
		list.Prompt, refusal = s.beginRegistration(owner.organization, &owner.account)
	}
	return list, refusal
}

// AddPasskey adds a passkey. The error is a *Refusal.
func (s *Service) AddPasskey(ctx context.Context, p Caller, browser Browser, reg Registration) (EnrollResult, error) {
	result, refusal := s.addPasskey(ctx, p, &browser, reg)
	return result, s.logRefusal(ctx, "add passkey", refusal)
}

func (s *Service) addPasskey(ctx context.Context, p Caller, browser *Browser, reg Registration) (EnrollResult, *Refusal) {
	owner, refusal := s.freshCallerAccount(ctx, p)
	if refusal != nil {
		return EnrollResult{}, refusal
	}
	put, refusal := s.finishRegistration(browser, owner.organization, &owner.account, reg)
	if refusal != nil {
		return EnrollResult{}, refusal
	}
	if _, err := s.propose(ctx, owner.account.organization.ID, owner.account.actor(p.Session.ID), put); err != nil {
		return EnrollResult{}, refuse(ledgerReason(err), err)
	}
	return EnrollResult{Email: owner.account.email, Passkey: put.Name, ClearCookie: s.cookieName(purposeRegister)}, nil
}

// RemovePasskey removes a passkey by its raw id; one that is not there is a no-op. The error is a *Refusal.
func (s *Service) RemovePasskey(ctx context.Context, p Caller, id string) error {
	return s.logRefusal(ctx, "remove passkey", s.removePasskey(ctx, p, id))
}

func (s *Service) removePasskey(ctx context.Context, p Caller, id string) *Refusal {
	owner, refusal := s.freshCallerAccount(ctx, p)
	if refusal != nil {
		return refusal
	}
	_, err := s.propose(ctx, owner.account.organization.ID, owner.account.actor(p.Session.ID), &command.DeletePasskey{Email: owner.account.email, ID: id})
	if err != nil && directory.KindOf(err) != directory.KindNotFound {
		return refuse(ledgerReason(err), err)
	}
	return nil
}

// RegenerateRecoveryCodes replaces the recovery codes and returns the new ones, to be shown once. The error is a *Refusal.
func (s *Service) RegenerateRecoveryCodes(ctx context.Context, p Caller) (EnrollResult, error) {
	result, refusal := s.regenerateRecoveryCodes(ctx, p)
	return result, s.logRefusal(ctx, "renew codes", refusal)
}

func (s *Service) regenerateRecoveryCodes(ctx context.Context, p Caller) (EnrollResult, *Refusal) {
	owner, refusal := s.freshCallerAccount(ctx, p)
	if refusal != nil {
		return EnrollResult{}, refusal
	}
	if !owner.account.usesRecoveryCodes() {
		return EnrollResult{}, refuse(ReasonNotLocal, nil)
	}
	result, err := s.replaceRecoveryCodes(ctx, owner.account.actor(p.Session.ID), owner.account.organization.ID, &command.PutRecovery{
		Email: owner.account.email, Handle: userHandle(owner.organization, owner.account.email),
	})
	if err != nil {
		return EnrollResult{}, refuse(ledgerReason(err), err)
	}
	return result, nil
}

// credentialOwner is a person and their place in the ledger.
type credentialOwner struct {
	organization *state.Organization
	account      account
}

// callerAccount finds the address whose credentials a person may manage.
func (s *Service) callerAccount(ctx context.Context, p Caller) (credentialOwner, *Refusal) {
	email := localSignInEmail(p)
	if email == "" {
		return credentialOwner{}, refuse(ReasonNotLocal, nil)
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return credentialOwner{}, refusal
	}
	o, ok := view.Organization(p.Organization.ID)
	if !ok {
		return credentialOwner{}, refuse(ReasonNotLocal, nil)
	}
	acct, ok := findLocalAccount(o, email)
	if !ok || acct.user != p.User.ID || acct.kind == directory.AccountBreakGlass {
		return credentialOwner{}, refuse(ReasonNotLocal, nil) // the address is another person's now
	}
	return credentialOwner{o, acct}, nil
}

func (s *Service) freshCallerAccount(ctx context.Context, p Caller) (credentialOwner, *Refusal) {
	if !s.isFresh(p.Session) {
		return credentialOwner{}, refuse(ReasonNotFresh, nil)
	}
	return s.callerAccount(ctx, p)
}

func (s *Service) isFresh(session *directory.Session) bool {
	return s.now() < session.Created+directory.Time(maxSignInAge.Microseconds())
}

// localSignInEmail returns the address that a person signed in here with; empty if they did not. A break-glass session acts for the
// root user, but does not manage the root user's credentials.
func localSignInEmail(p Caller) string {
	if p.Session.Kind != directory.SessionLocal {
		return ""
	}
	switch p.User.Source {
	case directory.SourceRoot:
		return p.User.Email()
	case directory.SourceInvited:
		return p.User.UserNameKey
	default:
		return ""
	}
}
