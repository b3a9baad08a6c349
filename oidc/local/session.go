package local

import (
	"context"
	"log/slog"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// SignedIn is a finished sign-in.
type SignedIn struct {
	Token        seal.Secret   // for the session cookie
	MaxAge       time.Duration // of that cookie
	Organization directory.OrganizationID
	ClearCookie  string // name of a cookie to delete
	BreakGlass   bool   // a break-glass session: only for the settings of connections
}

// authProof holds what opens a session, besides the challenge.
type authProof struct {
	recovery  directory.Hash
	passkey   string
	signCount uint32
	methods   []string // amr (RFC 8176)
}

// The authentication methods of each kind of sign-in. It is unknown whether a passkey's key is in hardware, so it counts as proof of
// possession.
var (
	methodsPasskey        = []string{"pop", "user", "mfa"}
	methodsPasskeyAndCode = []string{"pop", "user", "otp", "mfa"}
	methodsRecovery       = []string{"otp", "mca"} // two codes, over two channels
	methodsCode           = []string{"otp"}
)

// openSession writes the one command that consumes the challenge and what was used, and opens the session.
func (s *Service) openSession(ctx context.Context, acct *account, c *challenge, browser *Browser, proof authProof) (*SignedIn, *Refusal) {
	policy := acct.organization.SignIn
	lifetime, idle := policy.Lifetime(), policy.SessionIdle
	if acct.kind == directory.AccountBreakGlass {
		lifetime, idle = directory.BreakGlassLifetime, 0
	}
	user := acct.user
	if user == "" {
		user = directory.ResourceID(seal.NewID())
	}
	token, hash := seal.MintToken(s.deps.SessionPrefix)
	session := directory.SessionID(seal.NewID())
	_, err := s.propose(ctx, acct.organization.ID, acct.actor(session), &command.OpenLocalSession{
		ID:              session,
		Hash:            hash,
		Email:           acct.email,
		User:            user,
		Challenge:       c.hash(),
		ChallengeExpiry: c.retainUntil(),
		Recovery:        proof.recovery,
		Passkey:         proof.passkey,
		SignCount:       proof.signCount,
		Lifetime:        int64(lifetime),
		SessionDetails:  command.SessionDetails{Idle: idle, Methods: proof.methods, Agent: browser.Agent, Address: browser.Address},
	})
	if err != nil {
		return nil, refuse(ledgerReason(err), err)
	}
	s.deps.Logger.InfoContext(ctx, "signed in locally", slog.String("organization", string(acct.organization.ID)),
		slog.String("session", string(session)), slog.Bool("break_glass", acct.kind == directory.AccountBreakGlass))
	return &SignedIn{
		Token: token, MaxAge: time.Duration(lifetime) * time.Microsecond,
		Organization: acct.organization.ID, BreakGlass: acct.kind == directory.AccountBreakGlass,
	}, nil
}
