package local

import (
	"bytes"
	"encoding/json"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// purpose is what a challenge is for. It names the cookie, and the sealed value is bound to that name, so a challenge cannot be used
// for another purpose.
type purpose string

const (
	purposeAssert   purpose = "domicile_passkey" // sign in with a passkey
	purposeCode     purpose = "domicile_code"    // type the code that was mailed
	purposeRegister purpose = "domicile_enrol"   // add a passkey

	purposeAddress purpose = "domicile_address" // type the code that was mailed to another address of the root user
)

const (
	challengeFormat   = 1
	challengeLifetime = 10 * time.Minute
	// clockSkewMargin keeps a used challenge beyond its own expiry, so that clocks that differ cannot revive it.
	clockSkewMargin = 5 * time.Minute

	maxCookieBytes = 4 << 10 // what browsers keep
	// challengeBlockSize is the size that challenges are padded to, so that their length does not reveal their content.
	challengeBlockSize = 1 << 10
)

// challenge is a sign-in, or the registration of a passkey, in progress. It is stored only in a sealed cookie of the browser that
// started it: any node can finish it, and no other browser can.
type challenge struct {
	Format  int    `json:"v"`
	ID      string `json:"id"` // the same for all steps of a sign-in; the ledger accepts it once
	Expires int64  `json:"exp"`
	// Decoy marks a challenge that no code solves: its address or first step was wrong. It looks like a real one, but no code was
	// mailed.
	Decoy             bool   `json:"void"`
	WebAuthnChallenge string `json:"signed"` // what the passkey has to sign
	UserHandle        string `json:"handle"` // of the credentials that a new passkey is for

	Organization directory.OrganizationID `json:"org"`
	Email        string                   `json:"mail"`
	Code         string                   `json:"code"` // that was mailed
	FirstFactor  firstFactor              `json:"first"`
}

// firstFactor is the first step of a sign-in with two.
type firstFactor struct {
	Recovery  []byte `json:"rec,omitempty"` // hash of the recovery code
	Passkey   []byte `json:"key,omitempty"` // hash of the passkey's id
	SignCount uint32 `json:"count"`
}

// isSet reports whether there was a first step.
func (f *firstFactor) isSet() bool { return len(f.Recovery) > 0 || len(f.Passkey) > 0 }

// Cookie is what to give to the browser: Secure, HttpOnly, SameSite=Lax, Path=/.
type Cookie struct {
	Name   string
	Value  string
	MaxAge time.Duration
}

// cookieName returns the full name of a challenge's cookie. Browsers accept the prefix only with Secure, Path=/ and no Domain,
// so that no sibling host can plant one.
func (s *Service) cookieName(p purpose) string {
	if s.deps.Dev {
		return string(p)
	}
	return "__Host-" + string(p)
}

// newChallenge begins a challenge.
func (s *Service) newChallenge() challenge {
	return challenge{Format: challengeFormat, ID: seal.NewID(), Expires: s.deps.Now().Add(challengeLifetime).Unix()}
}

// sealChallenge seals a challenge for the browser.
func (s *Service) sealChallenge(p purpose, c *challenge) (Cookie, *Refusal) {
	plain, err := json.Marshal(c)
	if err != nil {
		return Cookie{}, refuse(ReasonInternal, err)
	}
	if over := len(plain) % challengeBlockSize; over > 0 {
		plain = append(plain, bytes.Repeat([]byte{' '}, challengeBlockSize-over)...)
	}
	name := s.cookieName(p)
	sealed := s.box.SealText(plain, []byte(name))
	return Cookie{Name: name, Value: sealed, MaxAge: challengeLifetime}, nil
}

// openChallenge opens the challenge that this browser began.
func (s *Service) openChallenge(p purpose, browser *Browser) (*challenge, *Refusal) {
	name := s.cookieName(p)
	value, ok := browser.cookie(name)
	if !ok {
		return nil, refuse(ReasonChallengeMissing, nil)
	}
	var c challenge
	if err := s.box.OpenJSON(value, maxCookieBytes, []byte(name), &c); err != nil || c.Format != challengeFormat {
		return nil, refuse(ReasonChallengeInvalid, err)
	}
	if s.deps.Now().Unix() >= c.Expires {
		return nil, refuse(ReasonChallengeExpired, nil)
	}
	return &c, nil
}

// hash is what the ledger remembers of a used challenge.
func (c *challenge) hash() directory.Hash { return seal.HashToken("local challenge " + c.ID) }

// retainUntil returns until when the ledger remembers the challenge.
func (c *challenge) retainUntil() directory.Time {
	return directory.Time(time.Unix(c.Expires, 0).Add(clockSkewMargin).UnixMicro())
}
