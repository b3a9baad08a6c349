package local

import (
	"cmp"
	"context"
	"crypto/subtle"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/mail"
)

// The root user's address changes in two steps: the root user, who has just signed in, enters another address, and then the code that
// is mailed there, in the same browser. So neither a stolen mailbox nor a mistyped address gets the account. The previous address gets
// a mail with a link that undoes the change.

// RequestAddressChange mails a code to the root user's new address. The error is a *Refusal, of ClassAddress if the address cannot be used, or
// not now.
func (s *Service) RequestAddressChange(ctx context.Context, p Caller, input string) (Cookie, error) {
	cookie, refusal := s.requestAddressChange(ctx, p, input)
	return cookie, s.logRefusal(ctx, "ask for an address", refusal)
}

func (s *Service) requestAddressChange(ctx context.Context, p Caller, input string) (Cookie, *Refusal) {
	root, refusal := s.freshRootAccount(ctx, p)
	if refusal != nil {
		return Cookie{}, refusal
	}
	email := normalizeEmail(input)
	if email == "" || !directory.IsASCII(email) {
		return Cookie{}, refuse(ReasonForm, nil)
	}
	creds, ok := root.organization.Credentials(root.account.email)
	switch {
	case !root.organization.IsAvailableForRoot(email), root.organization.AddressInUse(email):
		return Cookie{}, refuse(ReasonAddressTaken, nil)
	case !ok || len(creds.Passkeys)+len(creds.Recovery) == 0:
		return Cookie{}, refuse(ReasonNoCredentials, nil)
	case len(root.account.organization.RevertibleRootEmailChanges(s.now())) >= directory.MaxRootEmailChanges:
		return Cookie{}, refuse(ReasonTooManyChanges, nil)
	case !s.canSendEmail():
		return Cookie{}, s.refuseEmail(ctx)
	}
	// Counted for the organization as well, whatever the address, so that it cannot be used to send mass e-mails.
	allowed, refusal := s.allowEmail(ctx, "", "address", string(root.account.organization.ID))
	if refusal != nil {
		return Cookie{}, refusal
	}
	if !allowed {
		return Cookie{}, refuse(ReasonTooManyEmails, nil)
	}
	c := s.newChallenge()
	c.Organization, c.Email, c.Code = root.account.organization.ID, email, newEmailCode()
	cookie, refusal := s.sealChallenge(purposeAddress, &c)
	if refusal != nil {
		return Cookie{}, refusal
	}
	if !s.queue.tryAcquire() {
		return Cookie{}, s.refuseEmail(ctx)
	}
	s.sendInBackground(ctx, s.confirmAddressEmail(root.account.organization, &c, cmp.Or(p.Language, s.deps.Language)), challengeLifetime)
	return cookie, nil
}

// freshRootAccount finds the root user of p's session, if the sign-in is recent enough to change something.
func (s *Service) freshRootAccount(ctx context.Context, p Caller) (credentialOwner, *Refusal) {
	owner, refusal := s.freshCallerAccount(ctx, p)
	if refusal == nil && owner.account.kind != directory.AccountRoot {
		refusal = refuse(ReasonNotLocal, nil)
	}
	return owner, refusal
}

// AddressChange is what a confirmed address changed.
type AddressChange struct {
	Email       string // the root user's from now on
	ClearCookie string // name of a cookie to delete
}

// ConfirmAddressChange takes the code that RequestAddressChange mailed and gives the root user the address. All sessions of the root user end. The
// error is a *Refusal.
func (s *Service) ConfirmAddressChange(ctx context.Context, p Caller, browser Browser, input string) (AddressChange, error) {
	change, refusal := s.confirmAddressChange(ctx, p, &browser, input)
	return change, s.logRefusal(ctx, "confirm an address", refusal)
}

func (s *Service) confirmAddressChange(ctx context.Context, p Caller, browser *Browser, input string) (AddressChange, *Refusal) {
	root, refusal := s.freshRootAccount(ctx, p)
	if refusal != nil {
		return AddressChange{}, refusal
	}
	c, refusal := s.openChallenge(purposeAddress, browser)
	if refusal != nil {
		return AddressChange{}, refusal
	}
	code := normalizeEmailCode(input)
	switch {
	case c.Organization != root.account.organization.ID:
		return AddressChange{}, refuse(ReasonChallengeInvalid, nil)
	case code == "":
		return AddressChange{}, refuse(ReasonForm, nil)
	}
	allowed, refusal := s.allowAttempt(ctx, c)
	switch {
	case refusal != nil:
		return AddressChange{}, refusal
	case !allowed:
		return AddressChange{}, refuse(ReasonTooManyAttempts, nil)
	case subtle.ConstantTimeCompare([]byte(code), []byte(c.Code)) != 1:
		return AddressChange{}, refuse(ReasonCodeWrong, nil)
	}
	_, err := s.propose(ctx, c.Organization, root.account.actor(p.Session.ID), &command.MoveRoot{
		From: root.account.email, To: c.Email, Challenge: c.hash(), ChallengeExpiry: c.retainUntil(),
	})
	if err != nil {
		return AddressChange{}, refuse(addressChangeReason(err), err)
	}
	return AddressChange{Email: c.Email, ClearCookie: s.cookieName(purposeAddress)}, nil
}

// addressChangeReason is ledgerReason for a change of the root user's address: the state may have changed since it was requested.
func addressChangeReason(err error) Reason {
	switch directory.KindOf(err) {
	case directory.KindConflict:
		return ReasonAddressTaken
	case directory.KindTooLarge:
		return ReasonTooManyChanges
	case directory.KindStale:
		return ReasonChallengeExpired
	default:
		return ledgerReason(err)
	}
}

const (
	undoLinkFormat = 1
	undoLinkLabel  = "link that takes an address back" // what they are sealed under
	// UndoAddressPath is the path of the links that undo a change of address; the token follows.
	UndoAddressPath = "/account/address/"
)

// undoLink identifies a change of the root user's address, sealed. The ledger knows until when it can be undone, and whether it
// was.
type undoLink struct {
	Format       int                      `json:"v"`
	Organization directory.OrganizationID `json:"org"`
	Seq          uint64                   `json:"seq"`
}

// SendAddressChangeNotice tells the root user's previous address about the change with this seq, and how to undo it. The error is a *directory.Error:
// KindNotFound (it can no longer be undone), KindUnavailable.
func (s *Service) SendAddressChangeNotice(ctx context.Context, org directory.OrganizationID, seq uint64) error {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	o, ok := view.Organization(org)
	if !ok {
		return directory.Errorf(directory.KindNotFound, "", "there is no such organization")
	}
	move, ok := s.findAddressChange(o.Record(), seq)
	if !ok {
		return directory.Errorf(directory.KindNotFound, "", "this change of the root user's address does not count any more")
	}
	token, err := s.box.SealJSON(undoLink{undoLinkFormat, org, seq}, []byte(undoLinkLabel))
	if err != nil {
		return err
	}
	return s.sendRetryable(ctx, s.addressChangedEmail(o.Record(), move, s.origin+UndoAddressPath+token))
}

// sendRetryable is send for letters that are retried later, whatever the mail server's error.
func (s *Service) sendRetryable(ctx context.Context, msg mail.Message) error {
	err := s.send(ctx, msg)
	if err != nil && directory.KindOf(err) != directory.KindUnavailable {
		return directory.Unavailable(time.Minute, err, "the mail server did not take the mail")
	}
	return err
}

func (s *Service) findAddressChange(org *directory.Organization, seq uint64) (directory.RootEmailChange, bool) {
	for _, move := range org.RevertibleRootEmailChanges(s.now()) {
		if move.Seq == seq {
			return move, true
		}
	}
	return directory.RootEmailChange{}, false
}

// UndoableChange is a change of the root user's address that can be undone.
type UndoableChange struct {
	Organization string // its name
	Previous     string // the address that would be restored
	Current      string
}

// PreviewAddressUndo opens the page of a link that undoes a change, and changes nothing. The error is a *Refusal.
func (s *Service) PreviewAddressUndo(ctx context.Context, token string) (UndoableChange, error) {
	_, change, refusal := s.openUndoLink(ctx, token)
	return change, s.logRefusal(ctx, "take an address back", refusal)
}

// UndoAddressChange restores the root user's previous address, deletes all of the root user's credentials, and ends its sessions. The error is a
// *Refusal.
func (s *Service) UndoAddressChange(ctx context.Context, token string) (UndoableChange, error) {
	change, refusal := s.undoAddressChange(ctx, token)
	return change, s.logRefusal(ctx, "take an address back", refusal)
}

func (s *Service) undoAddressChange(ctx context.Context, token string) (UndoableChange, *Refusal) {
	l, change, refusal := s.openUndoLink(ctx, token)
	if refusal != nil {
		return UndoableChange{}, refusal
	}
	_, err := s.propose(ctx, l.Organization, "address before", &command.MoveRoot{Back: l.Seq})
	switch directory.KindOf(err) {
	case 0:
		return change, nil
	case directory.KindStale, directory.KindNotFound:
		return UndoableChange{}, refuse(ReasonUndoLink, err)
	default:
		return UndoableChange{}, refuse(ledgerReason(err), err)
	}
}

func (s *Service) openUndoLink(ctx context.Context, token string) (undoLink, UndoableChange, *Refusal) {
	var l undoLink
	if err := s.box.OpenJSON(token, maxLinkBytes, []byte(undoLinkLabel), &l); err != nil || l.Format != undoLinkFormat {
		return l, UndoableChange{}, refuse(ReasonUndoLink, err)
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return l, UndoableChange{}, refusal
	}
	o, ok := view.Organization(l.Organization)
	if !ok {
		return l, UndoableChange{}, refuse(ReasonUndoLink, nil)
	}
	org := o.Record()
	move, ok := s.findAddressChange(org, l.Seq)
	if !ok {
		return l, UndoableChange{}, refuse(ReasonUndoLink, nil)
	}
	return l, UndoableChange{Organization: org.Name, Previous: move.From, Current: org.RootEmail}, nil
}
