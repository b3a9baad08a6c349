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
	enrollmentLifetime   = 24 * time.Hour
	enrollmentLinkFormat = 1
	enrollmentLinkLabel  = "set-up link" // what links are sealed under
	maxLinkBytes         = 2 << 10
	// EnrollmentPath is where set-up links lead; the token follows.
	EnrollmentPath = "/login/setup/"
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
	var l link // a undoLink names it in the same way
	if s.box.OpenJSON(token, maxLinkBytes, []byte(enrollmentLinkLabel), &l) != nil && s.box.OpenJSON(token, maxLinkBytes, []byte(undoLinkLabel), &l) != nil {
		return ""
	}
	return l.Organization
}

// ErrTooManyEmails is five set-up mails to one address in a quarter of an hour.
var ErrTooManyEmails error = &directory.Error{
	Kind: directory.KindTooLarge, Field: "email", Detail: "this address got many mails just now; wait a quarter of an hour", RetryAfter: 15 * time.Minute,
}

// Operations lists the API operations that the service runs.
func (s *Service) Operations() []api.Handler {
	return []api.Handler{api.Bind(api.Do.MailSetup, s.MailSetup)}
}

// MailSetup mails an address of an organization the link to set up passkeys and recovery codes. An invited person who must use the
// identity provider gets its sign-in link instead. The error is a *directory.Error: KindNotFound (no such organization), KindInvalid
// (the address may not sign in here), KindUnavailable (no leader, no mail server, or it did not accept the letter); or ErrTooManyEmails.
func (s *Service) MailSetup(ctx context.Context, call api.Call, in api.SetupMail) (none api.None, err error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return none, err
	}
	org := directory.OrganizationID(call.Organization)
	o, ok := view.Organization(org)
	if !ok {
		return none, directory.Errorf(directory.KindNotFound, "", "there is no such organization")
	}
	acct, ok := findAccount(o, normalizeEmail(in.Email))
	if !ok || acct.mustUseProvider() && acct.invitation == nil {
		return none, directory.Errorf(directory.KindInvalid, "email",
			"this is neither the root user's address, nor a break-glass address, nor an invited person who may sign in here")
	}
	allowed, refusal := s.allowEmail(ctx, "", "setup", string(org), acct.email)
	if refusal != nil {
		return none, refusal.Err
	}
	if !allowed {
		return none, ErrTooManyEmails
	}
	if acct.mustUseProvider() {
		return none, s.sendRetryable(ctx, s.ssoInvitationEmail(&acct))
	}
	l := &link{Format: enrollmentLinkFormat, Organization: org, Email: acct.email, ID: seal.NewID()}
	_, err = s.propose(ctx, org, call.Actor, &command.PutSetupLink{
		Email: acct.email, Handle: userHandle(o, acct.email), Hash: l.hash(),
		Expires: directory.Time(s.deps.Now().Add(enrollmentLifetime).UnixMicro()),
	})
	if err != nil {
		return none, err
	}
	token, err := s.box.SealJSON(l, []byte(enrollmentLinkLabel))
	if err != nil {
		return none, err
	}
	return none, s.sendRetryable(ctx, s.enrollmentEmail(&acct, s.origin+EnrollmentPath+token))
}

// userHandle returns the user handle of an address's credentials, or a new one. It contains no personal data (Web Authentication
// §14.6.1).
func userHandle(o *state.Organization, email string) string {
	if credentials, ok := o.Credentials(email); ok {
		return credentials.Handle
	}
	return seal.RandomText(32)
}

// enrollment is a set-up link that was followed.
type enrollment struct {
	link
	organization *state.Organization
	account      account
}

// openEnrollmentLink opens a set-up link, if it still works.
func (s *Service) openEnrollmentLink(ctx context.Context, token string) (*enrollment, *Refusal) {
	var l link
	if err := s.box.OpenJSON(token, maxLinkBytes, []byte(enrollmentLinkLabel), &l); err != nil || l.Format != enrollmentLinkFormat {
		return nil, refuse(ReasonLink, err)
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return nil, refusal
	}
	o, ok := view.Organization(l.Organization)
	if !ok {
		return nil, refuse(ReasonLink, nil)
	}
	creds, ok := o.Credentials(l.Email)
	if !ok {
		return nil, refuse(ReasonLink, nil)
	}
	if _, valid := creds.EnrollmentLink(l.hash(), s.now()); !valid {
		return nil, refuse(ReasonLink, nil)
	}
	acct, ok := findLocalAccount(o, l.Email)
	if !ok {
		return nil, refuse(ReasonLink, nil)
	}
	return &enrollment{l, o, acct}, nil
}

// rotateLink uses up the link and continues with a new one.
func (e *enrollment) rotateLink() command.Setup {
	used := e.hash()
	e.ID = seal.NewID()
	return command.Setup{Link: used, Next: e.hash()}
}

// EnrollmentPage is what the set-up page shows.
type EnrollmentPage struct {
	Prompt          Prompt // empty without Passkeys
	Organization    string // its name
	Email           string
	Passkeys        int  // that the address has already
	CanHaveCodes    bool // the address can have recovery codes
	AllowsEmailCode bool // a mailed code is enough, see SetupMail
}

// BeginEnrollment opens the page of a set-up link. Following the link changes nothing, because mail filters follow links too. The
// error is a *Refusal.
func (s *Service) BeginEnrollment(ctx context.Context, token string) (EnrollmentPage, error) {
	e, refusal := s.openEnrollmentLink(ctx, token)
	if refusal != nil {
		return EnrollmentPage{}, s.logRefusal(ctx, "set up", refusal)
	}
	page := EnrollmentPage{Organization: e.account.organization.Name, Email: e.account.email, CanHaveCodes: e.account.usesRecoveryCodes(), AllowsEmailCode: e.account.kind == directory.AccountInvited}
	if credentials, ok := e.organization.Credentials(e.account.email); ok {
		page.Passkeys = len(credentials.Passkeys)
	}
	page.Prompt, refusal = s.beginRegistration(e.organization, &e.account)
	return page, s.logRefusal(ctx, "set up", refusal)
}

// EnrollResult is what a set-up step made.
type EnrollResult struct {
	Email       string        // whose it is
	Passkey     string        // its name; empty: none was made
	Recovery    []seal.Secret // new recovery codes, to be shown once; none were made if it is empty
	RecoveryURL string        // address at which those are used
	NextToken   string        // token of a link to go on with
	ClearCookie string        // name of a cookie to delete
}

// EnrollPasskey adds a passkey by a set-up link. Somebody who can have recovery codes and has none gets them with it, because a
// passkey can be lost. The error is a *Refusal.
func (s *Service) EnrollPasskey(ctx context.Context, token string, browser Browser, reg Registration) (EnrollResult, error) {
	result, refusal := s.enrollPasskey(ctx, token, &browser, reg)
	return result, s.logRefusal(ctx, "set up", refusal)
}

func (s *Service) enrollPasskey(ctx context.Context, token string, browser *Browser, reg Registration) (EnrollResult, *Refusal) {
	e, refusal := s.openEnrollmentLink(ctx, token)
	if refusal != nil {
		return EnrollResult{}, refusal
	}
	put, refusal := s.finishRegistration(browser, e.organization, &e.account, reg)
	if refusal != nil {
		return EnrollResult{}, refusal
	}
	put.Setup = e.rotateLink()
	if _, err := s.propose(ctx, e.Organization, directory.ActorSetupLink, put); err != nil {
		return EnrollResult{}, refuse(linkReason(err), err)
	}
	result := EnrollResult{Email: e.account.email, Passkey: put.Name, ClearCookie: s.cookieName(purposeRegister)}
	if creds, ok := e.organization.Credentials(e.account.email); e.account.usesRecoveryCodes() && (!ok || len(creds.Recovery) == 0) {
		codes, err := s.replaceRecoveryCodes(ctx, directory.ActorSetupLink, e.Organization, &command.PutRecovery{
			Setup: e.rotateLink(), Email: put.Email, Handle: put.Handle,
		})
		if err != nil {
			return EnrollResult{}, refuse(linkReason(err), err)
		}
		result.Recovery, result.RecoveryURL = codes.Recovery, codes.RecoveryURL
	}
	return s.addNextLink(e, result)
}

// EnrollRecoveryCodes replaces the recovery codes by a set-up link. The error is a *Refusal.
func (s *Service) EnrollRecoveryCodes(ctx context.Context, token string) (EnrollResult, error) {
	result, refusal := s.enrollRecoveryCodes(ctx, token)
	return result, s.logRefusal(ctx, "set up", refusal)
}

func (s *Service) enrollRecoveryCodes(ctx context.Context, token string) (EnrollResult, *Refusal) {
	e, refusal := s.openEnrollmentLink(ctx, token)
	if refusal != nil {
		return EnrollResult{}, refusal
	}
	if !e.account.usesRecoveryCodes() {
		return EnrollResult{}, refuse(ReasonNotAllowed, nil)
	}
	result, err := s.replaceRecoveryCodes(ctx, directory.ActorSetupLink, e.Organization, &command.PutRecovery{
		Setup: e.rotateLink(), Email: e.account.email, Handle: userHandle(e.organization, e.account.email),
	})
	if err != nil {
		return EnrollResult{}, refuse(linkReason(err), err)
	}
	return s.addNextLink(e, result)
}

// SkipEnrollment continues without a passkey: it sends a code to an invited person, who can sign in with that alone. The link
// remains valid. The error is a *Refusal.
func (s *Service) SkipEnrollment(ctx context.Context, token, network string, browser Browser) (Cookie, error) {
	cookie, refusal := s.skipEnrollment(ctx, token, network, &browser)
	return cookie, s.recordStep(ctx, "mail", outcomeNext, refusal)
}

func (s *Service) skipEnrollment(ctx context.Context, token, network string, browser *Browser) (Cookie, *Refusal) {
	e, refusal := s.openEnrollmentLink(ctx, token)
	switch {
	case refusal != nil:
		return Cookie{}, refusal
	case e.account.kind != directory.AccountInvited:
		return Cookie{}, refuse(ReasonNotAllowed, nil)
	}
	c := s.newChallenge()
	return s.issueCode(ctx, &c, &e.account, browser, network)
}

// addNextLink returns the link for the next step: the one that was followed is used up.
func (s *Service) addNextLink(e *enrollment, result EnrollResult) (EnrollResult, *Refusal) {
	token, err := s.box.SealJSON(&e.link, []byte(enrollmentLinkLabel))
	if err != nil {
		return EnrollResult{}, refuse(ReasonInternal, err)
	}
	result.NextToken = token
	return result, nil
}

// linkReason is ledgerReason for a request by a link, which may have been used meanwhile.
func linkReason(err error) Reason {
	if directory.KindOf(err) == directory.KindStale {
		return ReasonLink
	}
	return ledgerReason(err)
}

// replaceRecoveryCodes replaces recovery codes by new ones and returns those.
func (s *Service) replaceRecoveryCodes(ctx context.Context, actor string, org directory.OrganizationID, put *command.PutRecovery) (EnrollResult, error) {
	codes, hashes := newRecoveryCodes()
	put.Hashes = hashes
	_, err := s.propose(ctx, org, actor, put)
	return EnrollResult{Email: put.Email, Recovery: codes, RecoveryURL: s.origin + EmergencyPath}, err
}
