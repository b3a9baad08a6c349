package local

import (
	"cmp"
	"context"
	"crypto/subtle"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// RecoveryRequest is a recovery code and the address it belongs to, as entered.
type RecoveryRequest struct {
	Email   string
	Code    string
	Browser Browser
}

// CheckRecovery checks a recovery code as the first step and, if it is right, mails a code for the second. A wrong one gets the same
// response, with a void challenge. The error is a *Refusal.
func (s *Service) CheckRecovery(ctx context.Context, req RecoveryRequest) (Cookie, error) {
	cookie, refusal := s.checkRecovery(ctx, req)
	return cookie, s.recordStep(ctx, "recovery", outcomeNext, refusal)
}

func (s *Service) checkRecovery(ctx context.Context, req RecoveryRequest) (Cookie, *Refusal) {
	email, code := normalizeEmail(req.Email), normalizeRecoveryCode(req.Code)
	if email == "" || code == "" {
		return Cookie{}, refuse(ReasonForm, nil)
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return Cookie{}, refusal
	}
	c := s.newChallenge()
	hash := recoveryHash(code)
	c.FirstFactor = firstFactor{Recovery: hash[:]}
	if acct, ok := accountByRecoveryCode(view, hash, email); ok {
		return s.issueCode(ctx, &c, &acct, &req.Browser, "")
	}
	// Only the address is known: its domain determines the organization, as for unknown people.
	if o, ok := findOrganization(view, "", email); ok {
		s.recordFailure(ctx, o.Record().ID, email, &Refusal{Reason: ReasonRecoveryWrong}, &req.Browser)
	}
	return s.issueDecoy(ctx, &c, "", email)
}

// accountByRecoveryCode finds the account that has this unused recovery code.
func accountByRecoveryCode(view *state.View, hash directory.Hash, email string) (account, bool) {
	credentials, ok := view.CredentialsByRecovery(hash)
	if !ok || credentials.Email != email {
		return account{}, false
	}
	o, ok := view.Organization(credentials.Organization)
	if !ok {
		return account{}, false
	}
	acct, ok := findLocalAccount(o, email)
	return acct, ok && acct.usesRecoveryCodes()
}

// EmailCodeRequest asks for a code by e-mail, for an invited person.
type EmailCodeRequest struct {
	Email        string
	Organization string // slug; empty: one that invited the address
	Network      string // the network that it came from; empty: this machine
	Browser      Browser
}

// RequestEmailCode mails a code to an invited person. Everybody else gets the same response, with a void challenge. The error is a *Refusal.
func (s *Service) RequestEmailCode(ctx context.Context, req EmailCodeRequest) (Cookie, error) {
	cookie, refusal := s.requestEmailCode(ctx, req)
	return cookie, s.recordStep(ctx, "mail", outcomeNext, refusal)
}

func (s *Service) requestEmailCode(ctx context.Context, req EmailCodeRequest) (Cookie, *Refusal) {
	email, slug := normalizeEmail(req.Email), req.Organization
	if email == "" || slug != "" && directory.ValidateSlug(slug) != nil {
		return Cookie{}, refuse(ReasonForm, nil)
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return Cookie{}, refusal
	}
	c := s.newChallenge()
	o, ok := findOrganization(view, slug, email)
	if slug == "" {
		if inviter, found := findInvitingOrganization(view, email, s.now()); found {
			o, ok = inviter, true
		}
	}
	if !ok {
		return s.issueDecoy(ctx, &c, "", email)
	}
	acct, ok := findLocalAccount(o, email)
	if !ok || acct.kind != directory.AccountInvited {
		return s.issueDecoy(ctx, &c, o.Record().ID, email)
	}
	return s.issueCode(ctx, &c, &acct, &req.Browser, req.Network)
}

// findInvitingOrganization finds the organization in which an address can sign in with a mailed code. Any organization can invite any address, so a
// new invitation must not divert people from the organization that they use. If there are several, it prefers the one that has the
// address's domain, then one that would open a session, then one where the person has signed in, then one without an open invitation,
// then the newest. The email names the organization. It always searches all organizations, so that the response time reveals nothing.
func findInvitingOrganization(view *state.View, email string, now directory.Time) (found *state.Organization, ok bool) {
	domain := directory.EmailDomain(email)
	bestRank, newest := 0, directory.Time(0)
	for o := range view.Organizations() {
		acct, canSignIn := findLocalAccount(o, email)
		if !canSignIn || acct.kind != directory.AccountInvited {
			continue
		}
		user, _ := o.User(acct.user)
		rank := 0
		switch {
		case o.InvitationExpired(user, now):
		case slices.Contains(o.Record().Domains, domain):
			rank = 5
		case o.IsLockedOut(user, now):
			rank = 1
		case o.SignedInSinceChange(user):
			rank = 4
		case acct.invitation == nil: // An import, a conversion or a change of address leads here without the person's consent.
			rank = 3
		default:
			rank = 2
		}
		if rank > bestRank || rank == bestRank && user.Created >= newest {
			found, bestRank, newest = o, rank, user.Created
		}
	}
	return found, found != nil
}

func findOrganization(view *state.View, slug, email string) (*state.Organization, bool) {
	if slug != "" {
		return view.OrganizationBySlug(slug)
	}
	return view.OrganizationByDomain(directory.EmailDomain(email))
}

// issueCode continues a challenge that requires a code, and sends the code unless the limit on e-mails is reached.
func (s *Service) issueCode(ctx context.Context, c *challenge, acct *account, browser *Browser, network string) (Cookie, *Refusal) {
	if !s.canSendEmail() {
		return Cookie{}, s.refuseEmail(ctx)
	}
	stage := "" // anybody may ask
	if c.FirstFactor.isSet() {
		stage = "first step"
	}
	allowed, refusal := s.allowEmail(ctx, network, string(acct.organization.ID), acct.email, stage)
	if refusal != nil {
		return Cookie{}, refusal
	}
	c.Organization, c.Email, c.Code, c.Decoy = acct.organization.ID, acct.email, newEmailCode(), !allowed
	c.Expires = s.deps.Now().Add(challengeLifetime).Unix() // the page before may have been open for long
	cookie, refusal := s.sealChallenge(purposeCode, c)
	switch {
	case refusal != nil:
		return Cookie{}, refusal
	case allowed && !s.queue.tryAcquire():
		return Cookie{}, s.refuseEmail(ctx)
	case allowed:
		s.sendInBackground(ctx, s.signInCodeEmail(acct, c, cmp.Or(browser.Language, s.deps.Language)), challengeLifetime)
	default:
		s.deps.Metrics.emails.WithLabelValues(emailLimited).Inc()
		s.recordFailure(ctx, c.Organization, c.Email, &Refusal{Reason: ReasonEmailLimited}, browser)
	}
	return cookie, nil
}

// issueDecoy does for an unknown address what issueCode does, without the mail.
func (s *Service) issueDecoy(ctx context.Context, c *challenge, org directory.OrganizationID, email string) (Cookie, *Refusal) {
	if !s.canSendEmail() {
		return Cookie{}, s.refuseEmail(ctx)
	}
	if refusal := s.simulateCount(ctx); refusal != nil {
		return Cookie{}, refusal
	}
	if org == "" {
		org = directory.OrganizationID(seal.NewID()) // as long as a real one
	}
	c.Decoy, c.Organization, c.Email, c.Code = true, org, email, newEmailCode()
	return s.sealChallenge(purposeCode, c)
}

// CheckCode takes the code that was mailed and opens the session. The error is a *Refusal.
func (s *Service) CheckCode(ctx context.Context, browser Browser, input string) (SignedIn, error) {
	result, refusal := s.checkCode(ctx, &browser, input)
	if err := s.recordStep(ctx, "code", outcomeOK, refusal); err != nil {
		return SignedIn{}, err
	}
	result.ClearCookie = s.cookieName(purposeCode)
	return *result, nil
}

func (s *Service) checkCode(ctx context.Context, browser *Browser, input string) (*SignedIn, *Refusal) {
	c, refusal := s.openChallenge(purposeCode, browser)
	if refusal != nil {
		return nil, refusal
	}
	result, refusal := s.redeemCode(ctx, c, browser, input)
	if refusal != nil {
		s.recordFailure(ctx, c.Organization, c.Email, refusal, browser)
	}
	return result, refusal
}

// redeemCode checks the code that was entered for a challenge.
func (s *Service) redeemCode(ctx context.Context, c *challenge, browser *Browser, input string) (*SignedIn, *Refusal) {
	code := normalizeEmailCode(input)
	if code == "" {
		return nil, refuse(ReasonForm, nil)
	}
	allowed, refusal := s.allowAttempt(ctx, c)
	if refusal != nil {
		return nil, refusal
	}
	matches := subtle.ConstantTimeCompare([]byte(code), []byte(c.Code)) == 1
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return nil, refusal
	}
	switch {
	case !allowed:
		return nil, refuse(ReasonTooManyAttempts, nil)
	case !matches || c.Decoy:
		return nil, refuse(ReasonCodeWrong, nil)
	}
	return s.openSessionWithCode(ctx, view, c, browser)
}

// openSessionWithCode opens the session of a challenge whose code was right. The kind of account may have changed since the challenge began;
// its current kind decides which steps are required.
func (s *Service) openSessionWithCode(ctx context.Context, view *state.View, c *challenge, browser *Browser) (*SignedIn, *Refusal) {
	o, ok := view.Organization(c.Organization)
	if !ok {
		return nil, refuse(ReasonNotAllowed, nil)
	}
	acct, ok := findLocalAccount(o, c.Email)
	if !ok {
		return nil, refuse(ReasonNotAllowed, nil)
	}
	proof := authProof{methods: methodsCode}
	switch {
	case len(c.FirstFactor.Recovery) == len(proof.recovery):
		proof.recovery, proof.methods = directory.Hash(c.FirstFactor.Recovery), methodsRecovery
	case len(c.FirstFactor.Passkey) > 0:
		if proof.passkey, ok = firstFactorPasskey(o, c); !ok {
			return nil, refuse(ReasonPasskeyUnknown, nil)
		}
		proof.signCount, proof.methods = c.FirstFactor.SignCount, methodsPasskeyAndCode
	case acct.kind != directory.AccountInvited:
		return nil, refuse(ReasonNotAllowed, nil) // a code by mail alone is not enough
	}
	return s.openSession(ctx, &acct, c, browser, proof)
}

// firstFactorPasskey finds the passkey of a challenge's first step, as long as it is there.
func firstFactorPasskey(o *state.Organization, c *challenge) (id string, ok bool) {
	credentials, ok := o.Credentials(c.Email)
	if !ok {
		return "", false
	}
	for _, p := range credentials.Passkeys {
		if hash := seal.HashToken(p.ID); string(hash[:]) == string(c.FirstFactor.Passkey) {
			return p.ID, true
		}
	}
	return "", false
}
