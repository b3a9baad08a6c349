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
	Email string
	Code  string
	Visit Visit
}

// CheckRecovery checks a recovery code as the first step and, if it is right, mails a code for the second. A wrong one gets the same
// response, with a void challenge. The error is a *Refusal.
func (s *Service) CheckRecovery(ctx context.Context, req RecoveryRequest) (Cookie, error) {
	cookie, refusal := s.checkRecovery(ctx, req)
	return cookie, s.judged(ctx, "recovery", outcomeNext, refusal)
}

func (s *Service) checkRecovery(ctx context.Context, req RecoveryRequest) (Cookie, *Refusal) {
	email, code := foldEmail(req.Email), foldRecovery(req.Code)
	if email == "" || code == "" {
		return Cookie{}, refuse(ReasonForm, nil)
	}
	view, refusal := s.confirmed(ctx)
	if refusal != nil {
		return Cookie{}, refusal
	}
	c := s.newChallenge()
	hash := recoveryHash(code)
	c.First = factor{Recovery: hash[:]}
	if who, ok := recoverer(view, hash, email); ok {
		return s.mailCode(ctx, &c, &who, &req.Visit, "")
	}
	// Only the address is known: its domain determines the organization, as for unknown people.
	if o, ok := organization(view, "", email); ok {
		s.recordTry(ctx, o.Record().ID, email, &Refusal{Reason: ReasonRecoveryWrong}, &req.Visit)
	}
	return s.mailNothing(ctx, &c, "", email)
}

// recoverer finds the account that has this unused recovery code.
func recoverer(view *state.View, hash directory.Hash, email string) (signer, bool) {
	credentials, ok := view.CredentialsByRecovery(hash)
	if !ok || credentials.Email != email {
		return signer{}, false
	}
	o, ok := view.Organization(credentials.Organization)
	if !ok {
		return signer{}, false
	}
	who, ok := signerOf(o, email)
	return who, ok && who.takesRecovery()
}

// MailRequest asks for a code by e-mail, for an invited person.
type MailRequest struct {
	Email        string
	Organization string // slug; empty: one that invited the address
	Place        string // the network that it came from; empty: this machine
	Visit        Visit
}

// MailCode mails a code to an invited person. Everybody else gets the same response, with a void challenge. The error is a *Refusal.
func (s *Service) MailCode(ctx context.Context, req MailRequest) (Cookie, error) {
	cookie, refusal := s.mailInvited(ctx, req)
	return cookie, s.judged(ctx, "mail", outcomeNext, refusal)
}

func (s *Service) mailInvited(ctx context.Context, req MailRequest) (Cookie, *Refusal) {
	email, slug := foldEmail(req.Email), req.Organization
	if email == "" || slug != "" && directory.ValidateSlug(slug) != nil {
		return Cookie{}, refuse(ReasonForm, nil)
	}
	view, refusal := s.confirmed(ctx)
	if refusal != nil {
		return Cookie{}, refusal
	}
	c := s.newChallenge()
	o, ok := organization(view, slug, email)
	if slug == "" {
		if inviter, found := inviting(view, email, s.now()); found {
			o, ok = inviter, true
		}
	}
	if !ok {
		return s.mailNothing(ctx, &c, "", email)
	}
	who, ok := signerOf(o, email)
	if !ok || who.kind != directory.AccountInvited {
		return s.mailNothing(ctx, &c, o.Record().ID, email)
	}
	return s.mailCode(ctx, &c, &who, &req.Visit, req.Place)
}

// inviting finds the organization in which an address can sign in with a mailed code. Any organization can invite any address, so a
// new invitation must not divert people from the organization that they use. If there are several, it prefers the one that has the
// address's domain, then one that would open a session, then one where the person has signed in, then one without an open invitation,
// then the newest. The email names the organization. It always searches all organizations, so that the response time reveals nothing.
func inviting(view *state.View, email string, now directory.Time) (found *state.Organization, ok bool) {
	domain := directory.EmailDomain(email)
	bestRank, newest := 0, directory.Time(0)
	for o := range view.Organizations() {
		who, signs := signerOf(o, email)
		if !signs || who.kind != directory.AccountInvited {
			continue
		}
		user, _ := o.User(who.user)
		rank := 0
		switch {
		case o.Lapsed(user, now):
		case slices.Contains(o.Record().Domains, domain):
			rank = 5
		case o.ShutsOut(user, now):
			rank = 1
		case o.SignedInSinceChange(user):
			rank = 4
		case who.invitation == nil: // An import, a conversion or a change of address leads here without the person's consent.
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

func organization(view *state.View, slug, email string) (*state.Organization, bool) {
	if slug != "" {
		return view.OrganizationBySlug(slug)
	}
	return view.OrganizationByDomain(directory.EmailDomain(email))
}

// mailCode continues a challenge that requires a code, and sends the code unless the limit on e-mails is reached.
func (s *Service) mailCode(ctx context.Context, c *challenge, who *signer, visit *Visit, place string) (Cookie, *Refusal) {
	if !s.takesMail() {
		return Cookie{}, s.refuseMail(ctx)
	}
	first := "" // anybody may ask
	if c.First.done() {
		first = "first step"
	}
	sends, refusal := s.maySend(ctx, place, string(who.organization.ID), who.email, first)
	if refusal != nil {
		return Cookie{}, refusal
	}
	c.Organization, c.Email, c.Code, c.Void = who.organization.ID, who.email, newMailedCode(), !sends
	c.Expires = s.deps.Now().Add(challengeLifetime).Unix() // the page before may have been open for long
	cookie, refusal := s.cookie(purposeCode, c)
	switch {
	case refusal != nil:
		return Cookie{}, refusal
	case sends && !s.queue.enter():
		return Cookie{}, s.refuseMail(ctx)
	case sends:
		s.sendCode(ctx, s.codeLetter(who, c, cmp.Or(visit.Language, s.deps.Language)), challengeLifetime)
	default:
		s.deps.Metrics.mails.WithLabelValues(mailLimited).Inc()
		s.recordTry(ctx, c.Organization, c.Email, &Refusal{Reason: ReasonMailLimited}, visit)
	}
	return cookie, nil
}

// mailNothing does for an unknown address what mailCode does, without the mail.
func (s *Service) mailNothing(ctx context.Context, c *challenge, org directory.OrganizationID, email string) (Cookie, *Refusal) {
	if !s.takesMail() {
		return Cookie{}, s.refuseMail(ctx)
	}
	if refusal := s.pretend(ctx); refusal != nil {
		return Cookie{}, refusal
	}
	if org == "" {
		org = directory.OrganizationID(seal.NewID()) // as long as a real one
	}
	c.Void, c.Organization, c.Email, c.Code = true, org, email, newMailedCode()
	return s.cookie(purposeCode, c)
}

// CheckCode takes the code that was mailed and opens the session. The error is a *Refusal.
func (s *Service) CheckCode(ctx context.Context, visit Visit, typed string) (SignedIn, error) {
	done, refusal := s.checkCode(ctx, &visit, typed)
	if err := s.judged(ctx, "code", outcomeOK, refusal); err != nil {
		return SignedIn{}, err
	}
	done.Drop = s.cookieName(purposeCode)
	return *done, nil
}

func (s *Service) checkCode(ctx context.Context, visit *Visit, typed string) (*SignedIn, *Refusal) {
	c, refusal := s.recall(purposeCode, visit)
	if refusal != nil {
		return nil, refusal
	}
	done, refusal := s.answer(ctx, c, visit, typed)
	if refusal != nil {
		s.recordTry(ctx, c.Organization, c.Email, refusal, visit)
	}
	return done, refusal
}

// answer checks the code that was entered for a challenge.
func (s *Service) answer(ctx context.Context, c *challenge, visit *Visit, typed string) (*SignedIn, *Refusal) {
	code := foldMailedCode(typed)
	if code == "" {
		return nil, refuse(ReasonForm, nil)
	}
	tries, refusal := s.mayTry(ctx, c)
	if refusal != nil {
		return nil, refusal
	}
	right := subtle.ConstantTimeCompare([]byte(code), []byte(c.Code)) == 1
	view, refusal := s.confirmed(ctx)
	if refusal != nil {
		return nil, refusal
	}
	switch {
	case !tries:
		return nil, refuse(ReasonTries, nil)
	case !right || c.Void:
		return nil, refuse(ReasonCodeWrong, nil)
	}
	return s.openWithCode(ctx, view, c, visit)
}

// openWithCode opens the session of a challenge whose code was right. The kind of account may have changed since the challenge began;
// its current kind decides which steps are required.
func (s *Service) openWithCode(ctx context.Context, view *state.View, c *challenge, visit *Visit) (*SignedIn, *Refusal) {
	o, ok := view.Organization(c.Organization)
	if !ok {
		return nil, refuse(ReasonNotAllowed, nil)
	}
	who, ok := signerOf(o, c.Email)
	if !ok {
		return nil, refuse(ReasonNotAllowed, nil)
	}
	by := opening{methods: methodsCode}
	switch {
	case len(c.First.Recovery) == len(by.recovery):
		by.recovery, by.methods = directory.Hash(c.First.Recovery), methodsRecovery
	case len(c.First.Passkey) > 0:
		if by.passkey, ok = passkeyOf(o, c); !ok {
			return nil, refuse(ReasonPasskeyUnknown, nil)
		}
		by.signCount, by.methods = c.First.SignCount, methodsPasskeyAndCode
	case who.kind != directory.AccountInvited:
		return nil, refuse(ReasonNotAllowed, nil) // a code by mail alone is not enough
	}
	return s.open(ctx, &who, c, visit, by)
}

// passkeyOf finds the passkey of a challenge's first step, as long as it is there.
func passkeyOf(o *state.Organization, c *challenge) (id string, ok bool) {
	credentials, ok := o.Credentials(c.Email)
	if !ok {
		return "", false
	}
	for _, p := range credentials.Passkeys {
		if hash := seal.HashToken(p.ID); string(hash[:]) == string(c.First.Passkey) {
			return p.ID, true
		}
	}
	return "", false
}
