package oidc

import (
	"context"
	"errors"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// replayMargin is how long the ledger remembers a completed sign-in beyond the sign-in's expiration time. Without this
// margin, clock skew could allow a replay.
const replayMargin = 5 * time.Minute

// sessionParams holds the inputs for opening a session.
type sessionParams struct {
	connection  *directory.Connection
	transaction *transaction
	identity    *identity
	resolvedUser
	agent    string // browser family
	address  string
	previous directory.Hash // hash of the browser's session cookie, if any
}

// lifetime returns the organization's session lifetime, shortened if the identity provider's session ends sooner.
func (p *sessionParams) lifetime(now time.Time) time.Duration {
	ttl := time.Duration(p.policy.Lifetime()) * time.Microsecond
	if ends := p.identity.sessionExpiry; ends > 0 {
		ttl = min(ttl, time.Unix(ends, 0).Sub(now))
	}
	return ttl
}

// buildCommand returns the command that marks the sign-in as completed, links the identity and opens the session.
func (p *sessionParams) buildCommand(now time.Time) *command.OpenSession {
	t, id := p.transaction, p.identity
	cmd := &command.OpenSession{
		ID:                directory.SessionID(seal.NewID()),
		User:              p.User.ID,
		Connection:        p.connection.ID,
		ConnectionVersion: p.connection.Version,
		Transaction:       seal.HashToken(t.ID),
		TransactionExpiry: directory.Time(time.Unix(t.Expires, 0).Add(replayMargin).UnixMicro()),
		Lifetime:          p.lifetime(now).Microseconds(),
		Issuer:            id.issuer,
		Subject:           p.Subject,
		Link:              p.Update,
		SessionDetails:    command.SessionDetails{Idle: p.policy.SessionIdle, Methods: id.methods, Agent: p.agent, Address: p.address},
		ProviderSID:       id.sid,
		Context:           id.context,
		Algorithm:         id.signed.algorithm,
		AuthTime:          directory.Time(time.Unix(id.authTime, 0).UnixMicro()),
		Measures:          id.measures,
		Previous:          p.previous,
		Rule:              p.Rule,
		Era:               t.Era,
		GroupStatus:       p.groups.status,
		Groups:            p.groups.groups,
	}
	if !p.Linked {
		cmd.Details = (&directory.SignInDetails{Account: id.receivedAccount()}).Truncate()
	}
	if p.connection.IsSAML() {
		cmd.Assertion, cmd.AssertionExpiry = id.assertion, directory.Time(id.assertionExpiry.Add(replayMargin).UnixMicro())
	}
	return cmd
}

// openSession proposes the single command that completes a sign-in.
func (s *Service) openSession(ctx context.Context, p sessionParams) (SignInResult, *Refusal) {
	now := s.deps.Now()
	payload := p.buildCommand(now)
	token, hash := seal.MintToken(s.SessionTokenPrefix())
	payload.Hash = hash
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: p.connection.Organization, Actor: "user:" + string(p.User.ID), Payload: payload,
	})
	if err != nil {
		return SignInResult{}, newRefusal(ledgerErrorReason(err), err).withUser(p.User.ID)
	}
	return SignInResult{
		SessionToken:      token,
		Session:           payload.ID,
		Lifetime:          p.lifetime(now),
		User:              p.User,
		Organization:      p.connection.Organization,
		ReturnTo:          SanitizeReturnURL(p.transaction.ReturnTo),
		TransactionCookie: s.transactionCookieName(p.transaction.State),
		LogoutHint:        s.sealLogoutHint(payload.ID, p.connection.Issuer, p.identity.token),
	}, nil
}

// ledgerErrorReason maps an error from the ledger to a refusal reason.
func ledgerErrorReason(err error) Reason {
	ledgerErr, ok := errors.AsType[*directory.Error](err)
	if !ok {
		return ReasonInternal
	}
	switch ledgerErr.Kind {
	case directory.KindReplayed:
		return ReasonReplayed
	case directory.KindUnauthenticated:
		return ReasonTransactionExpired
	case directory.KindConflict:
		return ReasonLinkConflict
	case directory.KindForbidden:
		switch ledgerErr.Field {
		case "user":
			return ReasonInactive
		case "suspended":
			return ReasonSuspended
		}
		return ReasonConnectionChanged
	case directory.KindNotFound:
		return ReasonConnectionChanged
	case directory.KindUnavailable, directory.KindExpired:
		return ReasonUnavailable
	default:
		return ReasonInternal
	}
}
