package local

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// challengePurpose identifies the flow that a challenge belongs to. The purpose is also the name of the challenge cookie. The
// sealed value is bound to that name, so a challenge cannot be used in another flow.
type challengePurpose string

const (
	purposeAssert   challengePurpose = "domicile_passkey" // sign in with a passkey
	purposeCode     challengePurpose = "domicile_code"    // enter an emailed sign-in code
	purposeRegister challengePurpose = "domicile_enrol"   // register a passkey

	purposeChoice  challengePurpose = ChoiceCookie       // choose an organization, after entering a correct code
	purposeAddress challengePurpose = "domicile_address" // enter the code that was sent to the root user's new email address
)

const (
	challengeFormat   = 1
	challengeLifetime = 10 * time.Minute
	// clockSkewMargin is how long the ledger remembers a used challenge past its expiry. Without this margin, clock
	// skew between nodes could allow a replay.
	clockSkewMargin = 5 * time.Minute

	maxCookieBytes = 4 << 10 // the largest cookie that browsers store
	// Challenges are padded to a multiple of challengeBlockSize bytes so that their length does not reveal their
	// content.
	challengeBlockSize = 1 << 10
)

// challenge holds the state of a sign-in or passkey registration in progress. It is stored only in a sealed cookie. Any
// node can therefore complete the flow, but only for the browser that started it.
type challenge struct {
	Format  int           `json:"v"`
	ID      string        `json:"id"` // shared by all steps of a sign-in; the ledger accepts each ID only once
	Expires int64         `json:"exp"`
	Era     directory.Era `json:"era,omitempty"`
	// Decoy marks a fake challenge, such as one issued for an unknown email address or after a failed first step. A
	// decoy looks like a real challenge, but its code is never sent or accepted.
	Decoy             bool   `json:"void"`
	WebAuthnChallenge string `json:"signed"` // the value that the authenticator must sign
	UserHandle        string `json:"handle"` // WebAuthn user handle for a new passkey

	Organization directory.OrganizationID `json:"org"`
	Email        string                   `json:"mail"`
	Code         string                   `json:"code"` // the emailed code
	FirstFactor  firstFactor              `json:"first"`
	// AnyOrganization marks a code that is valid for all organizations that have invited the user. Organization is then only
	// the one whose sign-in log records wrong codes.
	AnyOrganization bool `json:"any"`
}

// firstFactor records the completed first step of a two-step sign-in.
type firstFactor struct {
	Recovery  []byte `json:"rec,omitempty"` // hash of the recovery code
	Passkey   []byte `json:"key,omitempty"` // hash of the passkey's credential ID
	SignCount uint32 `json:"count"`
}

// isSet reports whether a first step was recorded.
func (f *firstFactor) isSet() bool { return len(f.Recovery) > 0 || len(f.Passkey) > 0 }

// Cookie is a cookie to set in the browser. The caller must set it with Secure, HttpOnly, SameSite=Lax and Path=/.
type Cookie struct {
	Name   string
	Value  string
	MaxAge time.Duration
}

// cookieName returns the full name of a challenge cookie. The __Host- prefix prevents a sibling subdomain from setting
// the cookie. Browsers accept such a cookie only if it has Secure, Path=/ and no Domain attribute.
func (s *Service) cookieName(p challengePurpose) string {
	if s.deps.Dev {
		return string(p)
	}
	return "__Host-" + string(p)
}

func (s *Service) newChallenge(ctx context.Context) challenge {
	return challenge{
		Format: challengeFormat, ID: seal.NewID(), Expires: s.deps.Now().Add(challengeLifetime).Unix(), Era: state.LookupEra(ctx, s.deps.Viewer),
	}
}

// sealChallenge pads and encrypts c and returns it as a cookie.
func (s *Service) sealChallenge(p challengePurpose, c *challenge) (Cookie, *Refusal) {
	plain, err := json.Marshal(c)
	if err != nil {
		return Cookie{}, newRefusal(ReasonInternal, err)
	}
	if over := len(plain) % challengeBlockSize; over > 0 {
		plain = append(plain, bytes.Repeat([]byte{' '}, challengeBlockSize-over)...)
	}
	name := s.cookieName(p)
	sealed := s.box.SealText(plain, []byte(name))
	return Cookie{Name: name, Value: sealed, MaxAge: challengeLifetime}, nil
}

// openChallenge decrypts the challenge in the browser's cookie and checks that it has not expired.
func (s *Service) openChallenge(p challengePurpose, browser *Browser) (*challenge, *Refusal) {
	name := s.cookieName(p)
	value, ok := browser.cookie(name)
	if !ok {
		return nil, newRefusal(ReasonChallengeMissing, nil)
	}
	var c challenge
	if err := s.box.OpenJSON(value, maxCookieBytes, []byte(name), &c); err != nil || c.Format != challengeFormat {
		return nil, newRefusal(ReasonChallengeInvalid, err)
	}
	if s.deps.Now().Unix() >= c.Expires {
		return nil, newRefusal(ReasonChallengeExpired, nil)
	}
	return &c, nil
}

// hash returns the value that the ledger stores to mark the challenge as used.
func (c *challenge) hash() directory.Hash { return seal.HashToken("local challenge " + c.ID) }

// retentionDeadline returns the time until which the ledger must remember that the challenge was used.
func (c *challenge) retentionDeadline() directory.Time {
	return directory.Time(time.Unix(c.Expires, 0).Add(clockSkewMargin).UnixMicro())
}
