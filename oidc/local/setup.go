package local

import (
	"context"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

const (
	setupLifetime = 24 * time.Hour
	setupFormat   = 1
	setupName     = "set-up link" // what links are sealed under
	maxLink       = 2 << 10
	// SetupPath is where set-up links lead; the token follows.
	SetupPath = "/login/setup/"
	// InvitedPath is where people sign in who were invited.
	InvitedPath = "/login/local"
	// EmergencyPath is where recovery codes are used.
	EmergencyPath = "/login/emergency"
)

// link is the sealed content of a setup link: permission to set up the sign-in of one address of one organization. The ledger knows the
// newest links of each address, until one is used or the address's credentials change.
type link struct {
	Format       int                      `json:"v"`
	Organization directory.OrganizationID `json:"org"`
	Email        string                   `json:"mail"`
	ID           string                   `json:"id"`
}

// hash is what the ledger knows of the link.
func (l *link) hash() directory.Hash { return seal.HashToken("set-up link " + l.ID) }

// OrganizationOf returns the organization of a mailed link's token, even an expired one; empty if the token is not ours.
func (s *Service) OrganizationOf(token string) directory.OrganizationID {
	var l link // a takeBackLink names it in the same way
	if s.box.OpenJSON(token, maxLink, []byte(setupName), &l) != nil && s.box.OpenJSON(token, maxLink, []byte(takeBackName), &l) != nil {
		return ""
	}
	return l.Organization
}

// ErrTooManyMails is five set-up mails to one address in a quarter of an hour.
var ErrTooManyMails error = &directory.Error{
	Kind: directory.KindTooLarge, Field: "email", Detail: "this address got many mails just now; wait a quarter of an hour", RetryAfter: 15 * time.Minute,
}

// Operations lists the API operations that the service runs.
func (s *Service) Operations() []api.Bound {
	return []api.Bound{api.Bind(api.Do.MailSetup, s.MailSetup)}
}

// MailSetup mails an address of an organization the link to set up passkeys and recovery codes. An invited person who must use the
// identity provider gets its sign-in link instead. The error is a *directory.Error: KindNotFound (no such organization), KindInvalid
// (the address may not sign in here), KindUnavailable (no leader, no mail server, or it did not accept the letter); or ErrTooManyMails.
func (s *Service) MailSetup(ctx context.Context, at api.At, in api.SetupMail) (none api.None, err error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return none, err
	}
	org := directory.OrganizationID(at.Organization)
	o, ok := view.Organization(org)
	if !ok {
		return none, directory.Errorf(directory.KindNotFound, "", "there is no such organization")
	}
	who, ok := accountOf(o, foldEmail(in.Email))
	if !ok || who.mustUseProvider() && who.invitation == nil {
		return none, directory.Errorf(directory.KindInvalid, "email",
			"this is neither the root user's address, nor a break-glass address, nor an invited person who may sign in here")
	}
	sends, refusal := s.maySend(ctx, "", "setup", string(org), who.email)
	if refusal != nil {
		return none, refusal.Err
	}
	if !sends {
		return none, ErrTooManyMails
	}
	if who.mustUseProvider() {
		return none, s.handOver(ctx, s.joinLetter(&who))
	}
	l := &link{Format: setupFormat, Organization: org, Email: who.email, ID: seal.NewID()}
	_, err = s.propose(ctx, org, at.Actor, &command.PutSetupLink{
		Email: who.email, Handle: handleOf(o, who.email), Hash: l.hash(),
		Expires: directory.Time(s.deps.Now().Add(setupLifetime).UnixMicro()),
	})
	if err != nil {
		return none, err
	}
	token, err := s.box.SealJSON(l, []byte(setupName))
	if err != nil {
		return none, err
	}
	return none, s.handOver(ctx, s.setupLetter(&who, s.origin+SetupPath+token))
}

// handleOf returns the user handle of an address's credentials, or a new one. It contains no personal data (Web Authentication
// §14.6.1).
func handleOf(o *state.Organization, email string) string {
	if credentials, ok := o.Credentials(email); ok {
		return credentials.Handle
	}
	return seal.RandomText(32)
}

// setup is a set-up link that was followed.
type setup struct {
	link
	organization *state.Organization
	who          signer
}

// follow opens a set-up link, if it still works.
func (s *Service) follow(ctx context.Context, token string) (*setup, *Refusal) {
	var l link
	if err := s.box.OpenJSON(token, maxLink, []byte(setupName), &l); err != nil || l.Format != setupFormat {
		return nil, refuse(ReasonLink, err)
	}
	view, refusal := s.confirmed(ctx)
	if refusal != nil {
		return nil, refusal
	}
	o, ok := view.Organization(l.Organization)
	if !ok {
		return nil, refuse(ReasonLink, nil)
	}
	held, ok := o.Credentials(l.Email)
	if !ok {
		return nil, refuse(ReasonLink, nil)
	}
	if _, works := held.SetupLink(l.hash(), s.now()); !works {
		return nil, refuse(ReasonLink, nil)
	}
	who, ok := signerOf(o, l.Email)
	if !ok {
		return nil, refuse(ReasonLink, nil)
	}
	return &setup{l, o, who}, nil
}

// step uses up the link and continues with a new one.
func (at *setup) step() command.Setup {
	used := at.hash()
	at.ID = seal.NewID()
	return command.Setup{Link: used, Next: at.hash()}
}

// Setup is what the set-up page shows.
type Setup struct {
	Prompt       Prompt // empty without Passkeys
	Organization string // its name
	Email        string
	Passkeys     int  // that the address has already
	Codes        bool // the address can have recovery codes
	Mail         bool // a mailed code is enough, see SetupMail
}

// Setup opens the page of a set-up link. Following the link changes nothing, because mail filters follow links too. The
// error is a *Refusal.
func (s *Service) Setup(ctx context.Context, token string) (Setup, error) {
	at, refusal := s.follow(ctx, token)
	if refusal != nil {
		return Setup{}, s.logged(ctx, "set up", refusal)
	}
	page := Setup{Organization: at.who.organization.Name, Email: at.who.email, Codes: at.who.takesRecovery(), Mail: at.who.kind == directory.AccountInvited}
	if credentials, ok := at.organization.Credentials(at.who.email); ok {
		page.Passkeys = len(credentials.Passkeys)
	}
	page.Prompt, refusal = s.askNewPasskey(at.organization, &at.who)
	return page, s.logged(ctx, "set up", refusal)
}

// Enrolled is what a set-up step made.
type Enrolled struct {
	Email    string        // whose it is
	Passkey  string        // its name; empty: none was made
	Recovery []seal.Secret // new recovery codes, to be shown once; none were made if it is empty
	Where    string        // address at which those are used
	Next     string        // token of a link to go on with
	Drop     string        // name of a cookie to delete
}

// SetupPasskey adds a passkey by a set-up link. Somebody who can have recovery codes and has none gets them with it, because a
// passkey can be lost. The error is a *Refusal.
func (s *Service) SetupPasskey(ctx context.Context, token string, visit Visit, answer NewPasskey) (Enrolled, error) {
	made, refusal := s.setupPasskey(ctx, token, &visit, answer)
	return made, s.logged(ctx, "set up", refusal)
}

func (s *Service) setupPasskey(ctx context.Context, token string, visit *Visit, answer NewPasskey) (Enrolled, *Refusal) {
	at, refusal := s.follow(ctx, token)
	if refusal != nil {
		return Enrolled{}, refusal
	}
	put, refusal := s.newPasskey(visit, at.organization, &at.who, answer)
	if refusal != nil {
		return Enrolled{}, refusal
	}
	put.Setup = at.step()
	if _, err := s.propose(ctx, at.Organization, directory.ActorSetupLink, put); err != nil {
		return Enrolled{}, refuse(linkReason(err), err)
	}
	made := Enrolled{Email: at.who.email, Passkey: put.Name, Drop: s.cookieName(purposeEnrol)}
	if held, ok := at.organization.Credentials(at.who.email); at.who.takesRecovery() && (!ok || len(held.Recovery) == 0) {
		codes, err := s.renewCodes(ctx, directory.ActorSetupLink, at.Organization, &command.PutRecovery{
			Setup: at.step(), Email: put.Email, Handle: put.Handle,
		})
		if err != nil {
			return Enrolled{}, refuse(linkReason(err), err)
		}
		made.Recovery, made.Where = codes.Recovery, codes.Where
	}
	return s.goOn(at, made)
}

// SetupCodes replaces the recovery codes by a set-up link. The error is a *Refusal.
func (s *Service) SetupCodes(ctx context.Context, token string) (Enrolled, error) {
	made, refusal := s.setupCodes(ctx, token)
	return made, s.logged(ctx, "set up", refusal)
}

func (s *Service) setupCodes(ctx context.Context, token string) (Enrolled, *Refusal) {
	at, refusal := s.follow(ctx, token)
	if refusal != nil {
		return Enrolled{}, refusal
	}
	if !at.who.takesRecovery() {
		return Enrolled{}, refuse(ReasonNotAllowed, nil)
	}
	made, err := s.renewCodes(ctx, directory.ActorSetupLink, at.Organization, &command.PutRecovery{
		Setup: at.step(), Email: at.who.email, Handle: handleOf(at.organization, at.who.email),
	})
	if err != nil {
		return Enrolled{}, refuse(linkReason(err), err)
	}
	return s.goOn(at, made)
}

// SetupMail continues without a passkey: it sends a code to an invited person, who can sign in with that alone. The link
// remains valid. The error is a *Refusal.
func (s *Service) SetupMail(ctx context.Context, token, place string, visit Visit) (Cookie, error) {
	cookie, refusal := s.setupMail(ctx, token, place, &visit)
	return cookie, s.judged(ctx, "mail", outcomeNext, refusal)
}

func (s *Service) setupMail(ctx context.Context, token, place string, visit *Visit) (Cookie, *Refusal) {
	at, refusal := s.follow(ctx, token)
	switch {
	case refusal != nil:
		return Cookie{}, refusal
	case at.who.kind != directory.AccountInvited:
		return Cookie{}, refuse(ReasonNotAllowed, nil)
	}
	c := s.newChallenge()
	return s.mailCode(ctx, &c, &at.who, visit, place)
}

// goOn returns the link for the next step: the one that was followed is used up.
func (s *Service) goOn(at *setup, made Enrolled) (Enrolled, *Refusal) {
	token, err := s.box.SealJSON(&at.link, []byte(setupName))
	if err != nil {
		return Enrolled{}, refuse(ReasonInternal, err)
	}
	made.Next = token
	return made, nil
}

// linkReason is ledgerReason for a request by a link, which may have been used meanwhile.
func linkReason(err error) Reason {
	if directory.KindOf(err) == directory.KindStale {
		return ReasonLink
	}
	return ledgerReason(err)
}

// renewCodes replaces recovery codes by new ones and returns those.
func (s *Service) renewCodes(ctx context.Context, actor string, org directory.OrganizationID, put *command.PutRecovery) (Enrolled, error) {
	codes, hashes := newRecoveryCodes()
	put.Hashes = hashes
	_, err := s.propose(ctx, org, actor, put)
	return Enrolled{Email: put.Email, Recovery: codes, Where: s.origin + EmergencyPath}, err
}
