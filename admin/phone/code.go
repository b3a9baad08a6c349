package phone

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// Bounds on guessing and on messages, which cost money. Both are counted in the ledger, for the whole region. A code has eight digits:
// somebody who tries all day to confirm a number that is not theirs has a chance of 1 in 160,000.
const (
	maxCodes    = 5 // to one person, within codeWindow
	codeWindow  = time.Hour
	maxAttempts = 5 // of one code

	// CodeTTL is how long a code works.
	CodeTTL = 5 * time.Minute
	// clockSkewMargin keeps a used code beyond its end, so that clocks that differ cannot revive it.
	clockSkewMargin = 5 * time.Minute
	// sendTimeout is how long a person waits for the message to be accepted.
	sendTimeout = 8 * time.Second

	codeDigits = 8
)

// challenge is a number that is being confirmed. It is stored only in the requesting browser, sealed, so that any node can continue
// with it.
type challenge struct {
	ID      string `json:"id"`
	Number  string `json:"number"`
	Code    []byte `json:"code"` // its hash
	Expires int64  `json:"exp"`
}

func (c *challenge) hashCode(code string) directory.Hash {
	return seal.HashToken("telephone code\x00" + c.ID + "\x00" + code)
}

// SendCode sends a code to the person's number that is not confirmed yet, and returns the challenge that Confirm needs, sealed.
func (s *Service) SendCode(ctx context.Context, call api.Call) (sealed string, sent api.PhoneCode, err error) {
	if s.Sender == nil {
		return "", sent, directory.Errorf(directory.KindConflict, "", "this region cannot send codes to telephones: its operator has set up no way to")
	}
	n, err := s.lookupNumber(ctx, call)
	if err != nil {
		return "", sent, err
	}
	number := n.NumberToConfirm()
	switch {
	case number == "" && n.Number != "":
		return "", sent, directory.Errorf(directory.KindConflict, "", "your telephone number is confirmed already")
	case number == "":
		return "", sent, directory.Errorf(directory.KindConflict, "", "there is no telephone number to confirm: set one first")
	}
	if err := s.countAttempt(ctx, maxCodes, codeWindow, "sent", call.Organization, call.User); err != nil {
		if directory.KindOf(err) == directory.KindTooLarge {
			s.sent.WithLabelValues(codeLimited).Inc()
			return "", sent, rateLimitError(codeWindow, "you asked for too many codes; ask again in an hour")
		}
		return "", sent, err
	}
	random := seal.NewRequestID()
	// The modulo bias (2^64 is not a multiple of 10^8) is at most 2^-37.
	code := fmt.Sprintf("%0*d", codeDigits, binary.BigEndian.Uint64(random[:8])%100_000_000)
	expires := s.Now().Add(CodeTTL)
	c := challenge{ID: seal.NewID(), Number: number, Expires: expires.Unix()}
	hash := c.hashCode(code)
	c.Code = hash[:]
	if err := s.send(ctx, Message{ID: c.ID, To: number, Text: s.formatMessage(code), Code: code}); err != nil {
		return "", sent, err
	}
	return s.sealChallenge(call, &c), api.PhoneCode{Number: number, Expires: expires.UTC().Truncate(time.Second)}, nil
}

// formatMessage returns the message with a code. The organization's name is not in it, because its owner chooses that name and could send any text
// to any telephone with it.
func (s *Service) formatMessage(code string) string {
	return fmt.Sprintf("%s %s confirms this telephone number at %s. The code works for %d minutes. Give it to nobody.",
		code[:codeDigits/2], code[codeDigits/2:], s.loginHost, int(CodeTTL.Minutes()))
}

func (s *Service) send(ctx context.Context, m Message) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	err := s.Sender.Send(ctx, m)
	switch {
	case err == nil:
		s.sent.WithLabelValues(codeSent).Inc()
		return nil
	case errors.Is(err, ErrInvalidNumber):
		s.sent.WithLabelValues(codeRefused).Inc()
		return ErrInvalidNumber
	}
	s.sent.WithLabelValues(codeFailed).Inc()
	s.Logger.WarnContext(ctx, "code to a telephone failed", slog.Any("error", err))
	return directory.Unavailable(time.Minute, nil, "the code could not be sent; try again in a minute")
}

// Confirm takes the code that came to the person's telephone, and the challenge of SendCode.
func (s *Service) Confirm(ctx context.Context, call api.Call, sealed string, in api.PhoneConfirmation) (api.OwnPhone, error) {
	code := strings.Map(func(r rune) rune {
		if r == ' ' || r == '-' || r == '\u00a0' || r == '\t' || r == '\n' || r == '\r' {
			return -1
		}
		return r
	}, in.Code)
	if len(code) != codeDigits || strings.Trim(code, "0123456789") != "" {
		return api.OwnPhone{}, directory.Errorf(directory.KindInvalid, "code", "a code has %d digits", codeDigits)
	}
	c, ok := s.openChallenge(call, sealed)
	if !ok || s.Now().Unix() >= c.Expires {
		return api.OwnPhone{}, directory.Errorf(directory.KindConflict, "", "the code has expired, or was requested in another browser; request a new one")
	}
	if err := s.countAttempt(ctx, maxAttempts, CodeTTL+clockSkewMargin, "tried", c.ID); err != nil {
		if directory.KindOf(err) == directory.KindTooLarge {
			return api.OwnPhone{}, rateLimitError(time.Second, "this code was tried too often; ask for a new one")
		}
		return api.OwnPhone{}, err
	}
	if !seal.EqualHash(c.hashCode(code), directory.Hash(c.Code)) {
		return api.OwnPhone{}, directory.Errorf(directory.KindInvalid, "code", "this code is wrong")
	}
	n, err := s.lookupNumber(ctx, call)
	if err != nil {
		return api.OwnPhone{}, err
	}
	if c.Number != n.Own && c.Number != n.Provided {
		return api.OwnPhone{}, directory.Errorf(directory.KindConflict, "", "your telephone number changed since the code was sent; ask for a new one")
	}
	_, err = s.Propose(ctx, call, &command.ConfirmPhone{
		User: directory.ResourceID(call.User), Number: c.Number, Challenge: seal.HashToken("telephone challenge " + c.ID),
		ChallengeExpiry: directory.Time(time.Unix(c.Expires, 0).Add(clockSkewMargin).UnixMicro()),
	})
	if err != nil {
		return api.OwnPhone{}, err
	}
	return s.Get(ctx, call)
}

// rateLimitError is the error for an exceeded limit: KindTooLarge, with the time after which to retry.
func rateLimitError(retryAfter time.Duration, format string, args ...any) error {
	e := directory.Errorf(directory.KindTooLarge, "", format, args...)
	e.RetryAfter = retryAfter
	return e
}

// countAttempt counts one attempt in the ledger. The error is KindTooLarge if it exceeds the limit.
func (s *Service) countAttempt(ctx context.Context, limit int, window time.Duration, parts ...string) error {
	key := seal.HashToken("telephone\x00" + strings.Join(parts, "\x00"))
	_, err := s.Propose(ctx, api.Call{Caller: api.Caller{Actor: "telephone"}}, &command.CountAttempt{
		Counts: []command.AttemptCount{{Key: key, Limit: limit}}, Expires: directory.Time(s.Now().Add(window).UnixMicro()),
	})
	return err
}

// associatedData binds a challenge to its person, so that no other person can use it.
func associatedData(call api.Call) []byte { return []byte(call.Organization + "\x00" + call.User) }

func (s *Service) sealChallenge(call api.Call, c *challenge) string {
	plain, _ := json.Marshal(c) // texts and numbers always marshal
	return s.box.SealText(plain, associatedData(call))
}

func (s *Service) openChallenge(call api.Call, sealed string) (c challenge, ok bool) {
	plain, err := s.box.OpenText(sealed, associatedData(call))
	return c, err == nil && json.Unmarshal(plain, &c) == nil && len(c.Code) == len(directory.Hash{})
}
