package local

import (
	"context"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Limits on guesses and e-mails, across all nodes of the region. A code has eight digits, and at most ten are sent to an
// address in a quarter of an hour, so that an attacker who tries all day, from several networks, has a chance of 1 in 20,000.
const (
	maxEmailsPerNetwork = 5  // to one address of one organization, requested from one network
	maxEmailsTotal      = 10 // the same, from all networks
	maxAttempts         = 5  // of one challenge
	emailWindow         = 15 * time.Minute
)

// allowEmail counts an e-mail to an address before it is sent, and reports whether it may be sent. If it may not, the caller does
// not learn this: the response is the same as for unknown addresses.
//
// An outsider must not be able to use up somebody else's e-mails. Each network gets only a part of the limit, so that it takes
// several to exhaust it. If an address requires a first step before an e-mail is sent, it would be locked out just when it is
// needed most, so e-mails after a successful first step are counted separately from those that anybody may request.
func (s *Service) allowEmail(ctx context.Context, network string, key ...string) (bool, *Refusal) {
	return s.countAttempt(ctx, false, s.deps.Now().Add(emailWindow),
		attemptCounter{maxEmailsPerNetwork, append([]string{"mail", network}, key...)},
		attemptCounter{maxEmailsTotal, append([]string{"all mail"}, key...)})
}

// allowAttempt counts an attempt before the code is checked, and reports whether the attempt is allowed.
func (s *Service) allowAttempt(ctx context.Context, c *challenge) (bool, *Refusal) {
	return s.countAttempt(ctx, c.Decoy, time.Unix(c.Expires, 0).Add(clockSkewMargin), attemptCounter{maxAttempts, []string{"try", c.ID}})
}

// simulateCount performs the same ledger write without an effect, so that the response for an unknown address takes as long as for
// others.
func (s *Service) simulateCount(ctx context.Context) *Refusal {
	_, refusal := s.countAttempt(ctx, true, s.deps.Now().Add(emailWindow), attemptCounter{maxEmailsPerNetwork, []string{"nothing"}})
	return refusal
}

// attemptCounter is a counter of limited attempts.
type attemptCounter struct {
	limit int
	parts []string
}

// key identifies a tally in the ledger. No part contains a NUL: ids, folded addresses and networks cannot.
func (t *attemptCounter) key() directory.Hash {
	return seal.HashToken("local attempts\x00" + strings.Join(t.parts, "\x00"))
}

// countAttempt counts one attempt in the ledger, and reports whether it is within the limit. An attempt for an unknown address is void, and
// leaves no trace.
func (s *Service) countAttempt(ctx context.Context, decoy bool, until time.Time, counters ...attemptCounter) (bool, *Refusal) {
	cmd := &command.CountAttempt{Expires: directory.Time(until.UnixMicro()), Void: decoy}
	for _, t := range counters {
		cmd.Counts = append(cmd.Counts, command.AttemptCount{Key: t.key(), Limit: t.limit})
	}
	_, err := s.propose(ctx, "", "sign-in", cmd)
	switch directory.KindOf(err) {
	case 0:
		return true, nil
	case directory.KindTooLarge:
		return false, nil
	default:
		return false, refuse(ledgerReason(err), err)
	}
}
