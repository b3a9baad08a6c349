package local

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"unicode"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/internal/ui"
)

// maxResponse is the maximum size of a WebAuthn response from a browser, in bytes.
const maxResponse = 32 << 10

// newRelyingParty configures the WebAuthn relying party. Credentials must be discoverable, because users do not enter
// an email address first. User verification is required, so that a single passkey counts as two factors. Attestation is
// not requested. Unsolicited extension outputs are ignored, because nothing uses them.
func newRelyingParty(domain, origin string) (*webauthn.WebAuthn, error) {
	return webauthn.New(&webauthn.Config{
		RPID:                  domain,
		RPDisplayName:         domain, // browsers display the domain anyway, and the brand may change
		RPOrigins:             []string{origin},
		AttestationPreference: protocol.PreferNoAttestation,
		AuthenticatorSelection: protocol.AuthenticatorSelection{
			ResidentKey:        protocol.ResidentKeyRequirementRequired,
			RequireResidentKey: protocol.ResidentKeyRequired(),
			UserVerification:   protocol.VerificationRequired,
		},
		ExtensionsUnsolicitedOutputPolicy: protocol.UnsolicitedOutputPolicyIgnore,
	})
}

// PasskeyPrompt holds the data that a page needs to start a WebAuthn ceremony in the browser.
type PasskeyPrompt struct {
	Options []byte // PublicKeyCredentialRequestOptions or PublicKeyCredentialCreationOptions as JSON (WebAuthn §5.1.8, §5.1.10)
	Cookie  Cookie
}

// SupportsPasskeys reports whether the sign-in page can use passkeys. WebAuthn requires a domain name, not an IP
// address.
func (s *Service) SupportsPasskeys() bool { return s.relyingParty != nil }

// BeginPasskeySignIn starts a sign-in with a passkey. It does not write to the ledger. If passkeys are not supported,
// it returns an empty PasskeyPrompt. Any error is a *Refusal.
func (s *Service) BeginPasskeySignIn(ctx context.Context) (PasskeyPrompt, error) {
	prompt, refusal := s.beginPasskeySignIn(ctx)
	return prompt, s.logRefusal(ctx, "ask", refusal)
}

func (s *Service) beginPasskeySignIn(ctx context.Context) (PasskeyPrompt, *Refusal) {
	if s.relyingParty == nil {
		return PasskeyPrompt{}, nil
	}
	request, session, err := s.relyingParty.BeginDiscoverableLogin()
	if err != nil {
		return PasskeyPrompt{}, newRefusal(ReasonInternal, err)
	}
	c := s.newChallenge(ctx)
	c.WebAuthnChallenge = session.Challenge
	return s.newPasskeyPrompt(purposeAssert, &c, request.Response)
}

func (s *Service) newPasskeyPrompt(p challengePurpose, c *challenge, request any) (PasskeyPrompt, *Refusal) {
	options, err := json.Marshal(request)
	if err != nil {
		return PasskeyPrompt{}, newRefusal(ReasonInternal, err)
	}
	cookie, refusal := s.sealChallenge(p, c)
	if refusal != nil {
		return PasskeyPrompt{}, refusal
	}
	return PasskeyPrompt{Options: options, Cookie: cookie}, nil
}

// FirstStepResult is the outcome of the first sign-in step. The user is either signed in or must enter an emailed code.
type FirstStepResult struct {
	SignedIn    *SignInResult // nil if a code is required
	Code        Cookie        // challenge cookie for SignInWithCode
	ClearCookie string        // name of a cookie to delete
}

// SignInWithPasskey verifies the browser's response to the prompt from BeginPasskeySignIn. The response is the output of
// PublicKeyCredential.toJSON. Any error is a *Refusal.
func (s *Service) SignInWithPasskey(ctx context.Context, browser Browser, response []byte) (FirstStepResult, error) {
	step, refusal := s.signInWithPasskey(ctx, &browser, response)
	outcome := outcomeOK
	if step.SignedIn == nil {
		outcome = outcomeNext
	}
	if err := s.recordStep(ctx, "passkey", outcome, refusal); err != nil {
		return FirstStepResult{}, err
	}
	step.ClearCookie = s.cookieName(purposeAssert)
	return step, nil
}

func (s *Service) signInWithPasskey(ctx context.Context, browser *Browser, response []byte) (FirstStepResult, *Refusal) {
	c, refusal := s.openChallenge(purposeAssert, browser)
	if refusal != nil {
		return FirstStepResult{}, refusal
	}
	view, refusal := s.confirmedView(ctx)
	if refusal != nil {
		return FirstStepResult{}, refusal
	}
	if view.IsTransactionUsed(c.hash()) {
		return FirstStepResult{}, newRefusal(ReasonReplayed, nil)
	}
	credentials, used, refusal := s.verifyAssertion(view, c, response)
	var step FirstStepResult
	if refusal == nil {
		step, refusal = s.completePasskeyStep(ctx, view, c, browser, credentials, used)
	}
	if refusal != nil && credentials != nil {
		s.recordFailure(ctx, credentials.Organization, credentials.Email, refusal, browser)
	}
	return step, refusal
}

// completePasskeyStep continues a sign-in after the passkey assertion has been verified. It emails a
// code if the account needs one, and otherwise opens the session.
func (s *Service) completePasskeyStep(
	ctx context.Context, view *state.View, c *challenge, browser *Browser, credentials *directory.Credentials,
	used *webauthn.Credential,
) (FirstStepResult, *Refusal) {
	o, ok := view.Organization(credentials.Organization)
	if !ok {
		return FirstStepResult{}, newRefusal(ReasonNotAllowed, nil)
	}
	acct, ok := findLocalAccount(view, o, credentials.Email)
	if !ok {
		return FirstStepResult{}, newRefusal(ReasonNotAllowed, nil)
	}
	if acct.needsCodeWithPasskey() {
		id := seal.HashToken(string(used.ID))
		c.FirstFactor = firstFactor{Passkey: id[:], SignCount: used.Authenticator.SignCount}
		cookie, refusal := s.issueCode(ctx, c, &acct, browser, "", guestLinks{})
		return FirstStepResult{Code: cookie}, refusal
	}
	result, refusal := s.openSession(ctx, &acct, c, browser, authProof{
		passkey: string(used.ID), signCount: used.Authenticator.SignCount, methods: methodsPasskey,
	})
	return FirstStepResult{SignedIn: result}, refusal
}

// verifyAssertion verifies that the challenge was signed with a passkey registered in this region (WebAuthn §7.2). If
// the passkey is known, verifyAssertion returns its owner's credentials even when verification fails.
func (s *Service) verifyAssertion(
	view *state.View, c *challenge, response []byte,
) (*directory.Credentials, *webauthn.Credential, *Refusal) {
	if s.relyingParty == nil || len(response) > maxResponse {
		return nil, nil, newRefusal(ReasonPasskey, nil)
	}
	parsed, err := protocol.ParseCredentialRequestResponseBytes(response)
	if err != nil {
		return nil, nil, newRefusal(ReasonPasskey, err)
	}
	credentials, ok := view.CredentialsByPasskey(string(parsed.RawID))
	session := webauthn.SessionData{Challenge: c.WebAuthnChallenge, UserVerification: protocol.VerificationRequired}
	_, used, err := s.relyingParty.ValidatePasskeyLogin(newDiscoverableUserHandler(view), session, parsed)
	switch {
	case errors.Is(err, errUnknownPasskey):
		return credentials, nil, newRefusal(ReasonPasskeyUnknown, err)
	case err != nil:
		return credentials, nil, newRefusal(ReasonPasskey, err)
	case used.Authenticator.CloneWarning:
		return credentials, nil, newRefusal(ReasonPasskeyCloned, nil)
	case !ok:
		return nil, nil, newRefusal(ReasonPasskeyUnknown, nil)
	}
	return credentials, used, nil
}

var errUnknownPasskey = errors.New("unknown passkey")

func newDiscoverableUserHandler(view *state.View) webauthn.DiscoverableUserHandler {
	return func(rawID, handle []byte) (webauthn.User, error) {
		credentials, ok := view.CredentialsByPasskey(string(rawID))
		if !ok || credentials.Handle != string(handle) {
			return nil, errUnknownPasskey
		}
		return webauthnUser{handle: credentials.Handle, name: credentials.Email, passkeys: credentials.Passkeys}, nil
	}
}

// webauthnUser adapts a user's passkeys to the webauthn.User interface.
type webauthnUser struct {
	handle   string
	name     string
	display  string
	passkeys []directory.Passkey
}

func (u webauthnUser) WebAuthnID() []byte          { return []byte(u.handle) }
func (u webauthnUser) WebAuthnName() string        { return u.name }
func (u webauthnUser) WebAuthnDisplayName() string { return u.display }

func (u webauthnUser) WebAuthnCredentials() []webauthn.Credential {
	list := make([]webauthn.Credential, len(u.passkeys))
	for i, p := range u.passkeys {
		list[i] = webauthn.Credential{
			ID: []byte(p.ID), PublicKey: []byte(p.PublicKey),
			Flags:         webauthn.NewCredentialFlags(protocol.AuthenticatorFlags(p.Flags)),
			Authenticator: webauthn.Authenticator{AAGUID: []byte(p.AAGUID), SignCount: p.SignCount},
		}
	}
	return list
}

// credentialParameters returns the algorithms allowed for a new passkey: EdDSA, ES256 and RS256.
func credentialParameters() []protocol.CredentialParameter {
	return webauthn.CredentialParametersRecommendedL3()
}

// beginRegistration starts the registration of a passkey for an account (WebAuthn §5.1.3).
func (s *Service) beginRegistration(ctx context.Context, o *state.Organization, acct *account) (PasskeyPrompt, *Refusal) {
	if s.relyingParty == nil {
		return PasskeyPrompt{}, nil
	}
	user := webauthnUser{handle: findOrCreateUserHandle(o, acct.email), name: acct.email, display: acct.organization.Name}
	if creds, ok := o.Credentials(acct.email); ok {
		user.passkeys = creds.Passkeys
	}
	exclude := make([]protocol.CredentialDescriptor, 0, len(user.passkeys))
	for _, credential := range user.WebAuthnCredentials() {
		exclude = append(exclude, credential.Descriptor())
	}
	creation, session, err := s.relyingParty.BeginRegistration(user, webauthn.WithExclusions(exclude),
		webauthn.WithCredentialParameters(credentialParameters()))
	if err != nil {
		return PasskeyPrompt{}, newRefusal(ReasonInternal, err)
	}
	c := s.newChallenge(ctx)
	c.WebAuthnChallenge = session.Challenge
	c.UserHandle = user.handle
	c.Organization = acct.organization.ID
	c.Email = acct.email
	return s.newPasskeyPrompt(purposeRegister, &c, creation.Response)
}

// finishRegistration verifies the browser's response to beginRegistration (WebAuthn §7.1) and returns the command that
// stores the passkey. The challenge must belong to the same account.
func (s *Service) finishRegistration(
	browser *Browser, o *state.Organization, acct *account, reg Registration,
) (*command.PutPasskey, *Refusal) {
	c, refusal := s.openChallenge(purposeRegister, browser)
	if refusal != nil {
		return nil, refusal
	}
	if c.Organization != acct.organization.ID || c.Email != acct.email {
		return nil, newRefusal(ReasonChallengeInvalid, nil)
	}
	if creds, ok := o.Credentials(acct.email); ok && creds.Handle != c.UserHandle {
		return nil, newRefusal(ReasonChallengeExpired, nil) // the credentials were recreated after the challenge was issued
	}
	if s.relyingParty == nil || len(reg.Response) > maxResponse {
		return nil, newRefusal(ReasonPasskey, nil)
	}
	parsed, err := protocol.ParseCredentialCreationResponseBytes(reg.Response)
	if err != nil {
		return nil, newRefusal(ReasonPasskey, err)
	}
	credential, err := s.relyingParty.CreateCredential(webauthnUser{handle: c.UserHandle}, webauthn.SessionData{
		Challenge:        c.WebAuthnChallenge,
		UserID:           []byte(c.UserHandle),
		UserVerification: protocol.VerificationRequired,
		CredParams:       credentialParameters(),
	}, parsed)
	if err != nil {
		return nil, newRefusal(ReasonPasskey, err)
	}
	return &command.PutPasskey{Email: acct.email, Handle: c.UserHandle, Passkey: directory.Passkey{
		ID:        string(credential.ID),
		PublicKey: string(credential.PublicKey),
		SignCount: credential.Authenticator.SignCount,
		Flags:     uint8(credential.Flags.ProtocolValue()),
		AAGUID:    authenticatorModel(credential.Authenticator.AAGUID),
		Name:      s.normalizePasskeyName(reg.Name, cmp.Or(browser.Language, s.deps.Language)),
	}}, nil
}

// Registration holds the browser's registration response and the name that the user chose for the new passkey.
type Registration struct {
	Response []byte // JSON (PublicKeyCredential.toJSON)
	Name     string // if empty, the passkey is named after its creation date
}

// authenticatorModel returns the AAGUID, which identifies the authenticator's model. It returns "" if the authenticator
// reports no model (all zeros).
func authenticatorModel(aaguid []byte) string {
	if len(bytes.Trim(aaguid, "\x00")) == 0 {
		return ""
	}
	return string(aaguid)
}

func (s *Service) normalizePasskeyName(input string, l *ui.Language) string {
	printable := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, input)
	if name := directory.Truncate(strings.TrimSpace(printable), directory.MaxPasskeyName); name != "" {
		return name
	}
	return l.Text("Passkey created on %s", l.FormatDate(s.deps.Now()))
}
