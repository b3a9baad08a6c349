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

// Changing the root user's email address requires a recent sign-in and takes two steps. First, the root user enters the
// new address, and a code is sent to it. Then the root user enters that code in the same browser. As a result, a
// compromised mailbox or a mistyped address is not enough for someone else to take over the account. The previous
// address receives an email with a link that undoes the change.

// RequestEmailChange sends a confirmation code to the root user's new email address. Any error is a *Refusal. The
// refusal has ClassAddress if the new address cannot currently be used.
func (s *Service) RequestEmailChange(ctx context.Context, p Caller, input string) (Cookie, error) {
	cookie, refusal := s.requestEmailChange(ctx, p, input)
	return cookie, s.logRefusal(ctx, "ask for an address", refusal)
}

func (s *Service) requestEmailChange(ctx context.Context, p Caller, input string) (Cookie, *Refusal) {
	root, refusal := s.requireRecentRootSignIn(ctx, p)
	if refusal != nil {
		return Cookie{}, refusal
	}
	email := normalizeEmail(input)
	if email == "" || !directory.IsASCII(email) {
		return Cookie{}, newRefusal(ReasonForm, nil)
	}
	creds, ok := root.organization.Credentials(root.account.email)
	switch {
	case !root.organization.IsEmailAvailableForRoot(email), root.organization.IsEmailInUse(email):
		return Cookie{}, newRefusal(ReasonAddressTaken, nil)
	case !ok || len(creds.Passkeys)+len(creds.Recovery) == 0:
		return Cookie{}, newRefusal(ReasonNoCredentials, nil)
	case len(root.account.organization.RevertibleRootEmailChanges(s.now())) >= directory.MaxRootEmailChanges:
		return Cookie{}, newRefusal(ReasonTooManyChanges, nil)
	case !s.canSendEmail():
		return Cookie{}, s.reportEmailUnavailable(ctx)
	}
	// Limit emails per organization rather than per recipient, so that this form cannot be used to send bulk email.
	allowed, refusal := s.allowEmail(ctx, "", "address", string(root.account.organization.ID))
	if refusal != nil {
		return Cookie{}, refusal
	}
	if !allowed {
		return Cookie{}, newRefusal(ReasonTooManyEmails, nil)
	}
	c := s.newChallenge(ctx)
	c.Organization, c.Email, c.Code = root.account.organization.ID, email, newEmailCode()
	cookie, refusal := s.sealChallenge(purposeAddress, &c)
	if refusal != nil {
		return Cookie{}, refusal
	}
	if !s.queue.tryAcquire() {
		return Cookie{}, s.reportEmailUnavailable(ctx)
	}
	s.sendInBackground(ctx, s.buildConfirmationCodeEmail(root.account.organization, &c, cmp.Or(p.Language, s.deps.Language)),
		challengeLifetime)
	return cookie, nil
}

// requireRecentRootSignIn returns the root user's account. It fails unless the caller is the root user and has signed
// in recently.
func (s *Service) requireRecentRootSignIn(ctx context.Context, p Caller) (credentialOwner, *Refusal) {
	owner, refusal := s.requireRecentSignIn(ctx, p)
	if refusal == nil && owner.account.kind != directory.AccountRoot {
		refusal = newRefusal(ReasonNotLocal, nil)
	}
	return owner, refusal
}

// EmailChange is the result of changing the root user's email address.
type EmailChange struct {
	Email       string // the root user's new email address
	ClearCookie string // name of a cookie to delete
}

// ConfirmEmailChange verifies the code that RequestEmailChange sent and assigns the new address to the root user.
// It ends all of the root user's sessions. Any error is a *Refusal.
func (s *Service) ConfirmEmailChange(ctx context.Context, p Caller, browser Browser, input string) (EmailChange, error) {
	change, refusal := s.confirmEmailChange(ctx, p, &browser, input)
	return change, s.logRefusal(ctx, "confirm an address", refusal)
}

func (s *Service) confirmEmailChange(
	ctx context.Context, p Caller, browser *Browser, input string,
) (EmailChange, *Refusal) {
	root, refusal := s.requireRecentRootSignIn(ctx, p)
	if refusal != nil {
		return EmailChange{}, refusal
	}
	c, refusal := s.openChallenge(purposeAddress, browser)
	if refusal != nil {
		return EmailChange{}, refusal
	}
	code := normalizeEmailCode(input)
	switch {
	case c.Organization != root.account.organization.ID:
		return EmailChange{}, newRefusal(ReasonChallengeInvalid, nil)
	case code == "":
		return EmailChange{}, newRefusal(ReasonForm, nil)
	}
	allowed, refusal := s.allowAttempt(ctx, c)
	switch {
	case refusal != nil:
		return EmailChange{}, refusal
	case !allowed:
		return EmailChange{}, newRefusal(ReasonTooManyAttempts, nil)
	case subtle.ConstantTimeCompare([]byte(code), []byte(c.Code)) != 1:
		return EmailChange{}, newRefusal(ReasonCodeWrong, nil)
	}
	_, err := s.propose(ctx, c.Organization, root.account.actor(p.Session.ID), &command.MoveRoot{
		From: root.account.email, To: c.Email, Challenge: c.hash(), ChallengeExpiry: c.retentionDeadline(), Era: c.Era,
	})
	if err != nil {
		return EmailChange{}, newRefusal(emailChangeRefusalReason(err), err)
	}
	return EmailChange{Email: c.Email, ClearCookie: s.cookieName(purposeAddress)}, nil
}

// emailChangeRefusalReason is like reasonForLedgerError, but for a change to the root user's email address. The ledger
// may reject the change if its state has changed since the code was requested.
func emailChangeRefusalReason(err error) Reason {
	switch directory.KindOf(err) {
	case directory.KindConflict:
		return ReasonAddressTaken
	case directory.KindTooLarge:
		return ReasonTooManyChanges
	case directory.KindStale:
		return ReasonChallengeExpired
	default:
		return reasonForLedgerError(err)
	}
}

const (
	undoLinkFormat = 1
	undoLinkLabel  = "link that takes an address back" // associated data for sealing undo links
	// UndoAddressPath is the path prefix of links that undo an email address change. The token is appended to it.
	UndoAddressPath = "/account/address/"
)

// undoLink is the sealed content of a link that reverts a change to the root user's email address. The link only
// identifies the change. The ledger tracks whether the change can still be undone.
type undoLink struct {
	Format       int                      `json:"v"`
	Organization directory.OrganizationID `json:"org"`
	Seq          uint64                   `json:"seq"`
}

// SendEmailChangeNotice notifies the root user's previous email address of the change with the given sequence number.
// The notice contains a link to undo the change. Any error is a *directory.Error. It has KindNotFound if the change can
// no longer be undone, or KindUnavailable after a temporary failure.
func (s *Service) SendEmailChangeNotice(ctx context.Context, org directory.OrganizationID, seq uint64) error {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	o, ok := view.Organization(org)
	if !ok {
		return directory.Errorf(directory.KindNotFound, "", "organization not found")
	}
	move, ok := s.findEmailChange(o.Record(), seq)
	if !ok {
		return directory.Errorf(directory.KindNotFound, "",
			"this change to the root user's email address can no longer be undone")
	}
	token, err := s.box.SealJSON(undoLink{undoLinkFormat, org, seq}, []byte(undoLinkLabel))
	if err != nil {
		return err
	}
	return s.sendWithRetryableErrors(ctx, s.buildChangeNoticeEmail(o.Record(), move, s.origin+UndoAddressPath+token))
}

// sendWithRetryableErrors is like send, but reports every error from the mail server as KindUnavailable so that the caller
// retries later.
func (s *Service) sendWithRetryableErrors(ctx context.Context, msg mail.Message) error {
	err := s.send(ctx, msg)
	if err != nil && directory.KindOf(err) != directory.KindUnavailable {
		return directory.Unavailable(time.Minute, err, "the mail server did not accept the email")
	}
	return err
}

func (s *Service) findEmailChange(org *directory.Organization, seq uint64) (directory.RootEmailChange, bool) {
	for _, move := range org.RevertibleRootEmailChanges(s.now()) {
		if move.Seq == seq {
			return move, true
		}
	}
	return directory.RootEmailChange{}, false
}

// UndoableEmailChange describes a reversible change to the root user's email address.
type UndoableEmailChange struct {
	Organization string // organization name
	Previous     string // the email address that would be restored
	Current      string
}

// PreviewEmailChangeUndo returns the change that an undo link refers to, without undoing it. Any error is a *Refusal.
func (s *Service) PreviewEmailChangeUndo(ctx context.Context, token string) (UndoableEmailChange, error) {
	_, change, refusal := s.openUndoLink(ctx, token)
	return change, s.logRefusal(ctx, "take an address back", refusal)
}

// UndoEmailChange restores the root user's previous email address. It also deletes all of that user's credentials and
// ends their sessions. Any error is a *Refusal.
func (s *Service) UndoEmailChange(ctx context.Context, token string) (UndoableEmailChange, error) {
	change, refusal := s.undoEmailChange(ctx, token)
	return change, s.logRefusal(ctx, "take an address back", refusal)
}

func (s *Service) undoEmailChange(ctx context.Context, token string) (UndoableEmailChange, *Refusal) {
	l, change, refusal := s.openUndoLink(ctx, token)
	if refusal != nil {
		return UndoableEmailChange{}, refusal
	}
	_, err := s.propose(ctx, l.Organization, "address before", &command.MoveRoot{RevertSeq: l.Seq})
	switch directory.KindOf(err) {
	case 0:
		return change, nil
	case directory.KindStale, directory.KindNotFound:
		return UndoableEmailChange{}, newRefusal(ReasonUndoLink, err)
	default:
		return UndoableEmailChange{}, newRefusal(reasonForLedgerError(err), err)
	}
}

func (s *Service) openUndoLink(ctx context.Context, token string) (undoLink, UndoableEmailChange, *Refusal) {
	var l undoLink
	if err := s.box.OpenJSON(token, maxLinkBytes, []byte(undoLinkLabel), &l); err != nil || l.Format != undoLinkFormat {
		return l, UndoableEmailChange{}, newRefusal(ReasonUndoLink, err)
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return l, UndoableEmailChange{}, refusal
	}
	o, ok := view.Organization(l.Organization)
	if !ok {
		return l, UndoableEmailChange{}, newRefusal(ReasonUndoLink, nil)
	}
	org := o.Record()
	move, ok := s.findEmailChange(org, l.Seq)
	if !ok {
		return l, UndoableEmailChange{}, newRefusal(ReasonUndoLink, nil)
	}
	return l, UndoableEmailChange{Organization: org.Name, Previous: move.From, Current: org.RootEmail}, nil
}
