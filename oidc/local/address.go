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

// AskAddress mails a code to the root user's new address. The error is a *Refusal, of ClassAddress if the address cannot be used, or
// not now.
func (s *Service) AskAddress(ctx context.Context, p Person, typed string) (Cookie, error) {
	cookie, refusal := s.askAddress(ctx, p, typed)
	return cookie, s.logged(ctx, "ask for an address", refusal)
}

func (s *Service) askAddress(ctx context.Context, p Person, typed string) (Cookie, *Refusal) {
	root, refusal := s.ownRoot(ctx, p)
	if refusal != nil {
		return Cookie{}, refusal
	}
	email := foldEmail(typed)
	if email == "" || !directory.IsASCII(email) {
		return Cookie{}, refuse(ReasonForm, nil)
	}
	held, ok := root.organization.Credentials(root.who.email)
	switch {
	case !root.organization.FreeForRoot(email), root.organization.AddressInUse(email):
		return Cookie{}, refuse(ReasonAddressTaken, nil)
	case !ok || len(held.Passkeys)+len(held.Recovery) == 0:
		return Cookie{}, refuse(ReasonNothingLeft, nil)
	case len(root.who.organization.RootMovesAt(s.now())) >= directory.MaxRootMoves:
		return Cookie{}, refuse(ReasonMoves, nil)
	case !s.takesMail():
		return Cookie{}, s.refuseMail(ctx)
	}
	// Counted for the organization as well, whatever the address, so that it cannot be used to send mass e-mails.
	sends, refusal := s.maySend(ctx, "", "address", string(root.who.organization.ID))
	if refusal != nil {
		return Cookie{}, refusal
	}
	if !sends {
		return Cookie{}, refuse(ReasonTooManyMails, nil)
	}
	c := s.newChallenge()
	c.Organization, c.Email, c.Code = root.who.organization.ID, email, newMailedCode()
	cookie, refusal := s.cookie(purposeAddress, &c)
	if refusal != nil {
		return Cookie{}, refusal
	}
	if !s.queue.enter() {
		return Cookie{}, s.refuseMail(ctx)
	}
	s.sendCode(ctx, s.addressLetter(root.who.organization, &c, cmp.Or(p.Language, s.deps.Language)), challengeLifetime)
	return cookie, nil
}

// ownRoot finds the root user of p's session, if the sign-in is recent enough to change something.
func (s *Service) ownRoot(ctx context.Context, p Person) (owner, *Refusal) {
	own, refusal := s.ownFresh(ctx, p)
	if refusal == nil && own.who.kind != directory.AccountRoot {
		refusal = refuse(ReasonNotYours, nil)
	}
	return own, refusal
}

// Moved is what a confirmed address changed.
type Moved struct {
	Email string // the root user's from now on
	Drop  string // name of a cookie to delete
}

// ConfirmAddress takes the code that AskAddress mailed and gives the root user the address. All sessions of the root user end. The
// error is a *Refusal.
func (s *Service) ConfirmAddress(ctx context.Context, p Person, visit Visit, typed string) (Moved, error) {
	moved, refusal := s.confirmAddress(ctx, p, &visit, typed)
	return moved, s.logged(ctx, "confirm an address", refusal)
}

func (s *Service) confirmAddress(ctx context.Context, p Person, visit *Visit, typed string) (Moved, *Refusal) {
	root, refusal := s.ownRoot(ctx, p)
	if refusal != nil {
		return Moved{}, refusal
	}
	c, refusal := s.recall(purposeAddress, visit)
	if refusal != nil {
		return Moved{}, refusal
	}
	code := foldMailedCode(typed)
	switch {
	case c.Organization != root.who.organization.ID:
		return Moved{}, refuse(ReasonChallengeInvalid, nil)
	case code == "":
		return Moved{}, refuse(ReasonForm, nil)
	}
	tries, refusal := s.mayTry(ctx, c)
	switch {
	case refusal != nil:
		return Moved{}, refusal
	case !tries:
		return Moved{}, refuse(ReasonTries, nil)
	case subtle.ConstantTimeCompare([]byte(code), []byte(c.Code)) != 1:
		return Moved{}, refuse(ReasonCodeWrong, nil)
	}
	_, err := s.propose(ctx, c.Organization, root.who.actor(p.Session.ID), &command.MoveRoot{
		From: root.who.email, To: c.Email, Challenge: c.hash(), ChallengeExpiry: c.remembered(),
	})
	if err != nil {
		return Moved{}, refuse(moveReason(err), err)
	}
	return Moved{Email: c.Email, Drop: s.cookieName(purposeAddress)}, nil
}

// moveReason is ledgerReason for a change of the root user's address: the state may have changed since it was requested.
func moveReason(err error) Reason {
	switch directory.KindOf(err) {
	case directory.KindConflict:
		return ReasonAddressTaken
	case directory.KindTooLarge:
		return ReasonMoves
	case directory.KindStale:
		return ReasonChallengeExpired
	default:
		return ledgerReason(err)
	}
}

const (
	takeBackFormat = 1
	takeBackName   = "link that takes an address back" // what they are sealed under
	// TakeBackPath is the path of the links that undo a change of address; the token follows.
	TakeBackPath = "/account/address/"
)

// takeBackLink identifies a change of the root user's address, sealed. The ledger knows until when it can be undone, and whether it
// was.
type takeBackLink struct {
	Format       int                      `json:"v"`
	Organization directory.OrganizationID `json:"org"`
	Seq          uint64                   `json:"seq"`
}

// MailMoved tells the root user's previous address about the change with this seq, and how to undo it. The error is a *directory.Error:
// KindNotFound (it can no longer be undone), KindUnavailable.
func (s *Service) MailMoved(ctx context.Context, org directory.OrganizationID, seq uint64) error {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	o, ok := view.Organization(org)
	if !ok {
		return directory.Errorf(directory.KindNotFound, "", "there is no such organization")
	}
	move, ok := s.moveOf(o.Record(), seq)
	if !ok {
		return directory.Errorf(directory.KindNotFound, "", "this change of the root user's address does not count any more")
	}
	token, err := s.box.SealJSON(takeBackLink{takeBackFormat, org, seq}, []byte(takeBackName))
	if err != nil {
		return err
	}
	return s.handOver(ctx, s.movedLetter(o.Record(), move, s.origin+TakeBackPath+token))
}

// handOver is send for letters that are retried later, whatever the mail server's error.
func (s *Service) handOver(ctx context.Context, letter mail.Letter) error {
	err := s.send(ctx, letter)
	if err != nil && directory.KindOf(err) != directory.KindUnavailable {
		return directory.Unavailable(time.Minute, err, "the mail server did not take the mail")
	}
	return err
}

func (s *Service) moveOf(org *directory.Organization, seq uint64) (directory.RootMove, bool) {
	for _, move := range org.RootMovesAt(s.now()) {
		if move.Seq == seq {
			return move, true
		}
	}
	return directory.RootMove{}, false
}

// TakeBack is a change of the root user's address that can be undone.
type TakeBack struct {
	Organization string // its name
	Before       string // the address that would be restored
	Present      string
}

// AskTakeBack opens the page of a link that undoes a change, and changes nothing. The error is a *Refusal.
func (s *Service) AskTakeBack(ctx context.Context, token string) (TakeBack, error) {
	_, found, refusal := s.followBack(ctx, token)
	return found, s.logged(ctx, "take an address back", refusal)
}

// TakeBack restores the root user's previous address, deletes all of the root user's credentials, and ends its sessions. The error is a
// *Refusal.
func (s *Service) TakeBack(ctx context.Context, token string) (TakeBack, error) {
	found, refusal := s.takeBack(ctx, token)
	return found, s.logged(ctx, "take an address back", refusal)
}

func (s *Service) takeBack(ctx context.Context, token string) (TakeBack, *Refusal) {
	l, found, refusal := s.followBack(ctx, token)
	if refusal != nil {
		return TakeBack{}, refusal
	}
	_, err := s.propose(ctx, l.Organization, "address before", &command.MoveRoot{Back: l.Seq})
	switch directory.KindOf(err) {
	case 0:
		return found, nil
	case directory.KindStale, directory.KindNotFound:
		return TakeBack{}, refuse(ReasonTakeBack, err)
	default:
		return TakeBack{}, refuse(ledgerReason(err), err)
	}
}

func (s *Service) followBack(ctx context.Context, token string) (takeBackLink, TakeBack, *Refusal) {
	var l takeBackLink
	if err := s.box.OpenJSON(token, maxLink, []byte(takeBackName), &l); err != nil || l.Format != takeBackFormat {
		return l, TakeBack{}, refuse(ReasonTakeBack, err)
	}
	view, refusal := s.confirmed(ctx)
	if refusal != nil {
		return l, TakeBack{}, refusal
	}
	o, ok := view.Organization(l.Organization)
	if !ok {
		return l, TakeBack{}, refuse(ReasonTakeBack, nil)
	}
	org := o.Record()
	move, ok := s.moveOf(org, l.Seq)
	if !ok {
		return l, TakeBack{}, refuse(ReasonTakeBack, nil)
	}
	return l, TakeBack{Organization: org.Name, Before: move.From, Present: org.RootEmail}, nil
}
