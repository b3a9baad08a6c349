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
	maxMails   = 5  // to one address of one organization, requested from one network
	maxAllMail = 10 // the same, from all networks
	maxTries   = 5  // of one challenge
	mailWindow = 15 * time.Minute
)

// maySend counts an e-mail to an address before it is sent, and reports whether it may be sent. If it may not, the caller does
// not learn this: the response is the same as for unknown addresses.
//
// An outsider must not be able to use up somebody else's e-mails. Each network gets only a part of the limit, so that it takes
// several to exhaust it. If an address requires a first step before an e-mail is sent, it would be locked out just when it is
// needed most, so e-mails after a successful first step are counted separately from those that anybody may request.
func (s *Service) maySend(ctx context.Context, place string, key ...string) (bool, *Refusal) {
	return s.count(ctx, false, s.deps.Now().Add(mailWindow),
		tally{maxMails, append([]string{"mail", place}, key...)},
		tally{maxAllMail, append([]string{"all mail"}, key...)})
}

// mayTry counts an attempt before the code is checked, and reports whether the attempt is allowed.
func (s *Service) mayTry(ctx context.Context, c *challenge) (bool, *Refusal) {
	return s.count(ctx, c.Void, time.Unix(c.Expires, 0).Add(rememberSlack), tally{maxTries, []string{"try", c.ID}})
}

// pretend performs the same ledger write without an effect, so that the response for an unknown address takes as long as for
// others.
func (s *Service) pretend(ctx context.Context) *Refusal {
	_, refusal := s.count(ctx, true, s.deps.Now().Add(mailWindow), tally{maxMails, []string{"nothing"}})
	return refusal
}

// tally is a counter of limited attempts.
type tally struct {
	limit int
	parts []string
}

// key identifies a tally in the ledger. No part contains a NUL: ids, folded addresses and networks cannot.
func (t *tally) key() directory.Hash {
	return seal.HashToken("local attempts\x00" + strings.Join(t.parts, "\x00"))
}

// count counts one attempt in the ledger, and reports whether it is within the limit. An attempt for an unknown address is void, and
// leaves no trace.
func (s *Service) count(ctx context.Context, void bool, until time.Time, tallies ...tally) (bool, *Refusal) {
	try := &command.CountAttempt{Expires: directory.Time(until.UnixMicro()), Void: void}
	for _, t := range tallies {
		try.Counts = append(try.Counts, command.AttemptCount{Key: t.key(), Limit: t.limit})
	}
	_, err := s.propose(ctx, "", "sign-in", try)
	switch directory.KindOf(err) {
	case 0:
		return true, nil
	case directory.KindTooLarge:
		return false, nil
	default:
		return false, refuse(ledgerReason(err), err)
	}
}
