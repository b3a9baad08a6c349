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
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/seal"
)

// These limits prevent guessing and cap the cost of text messages. Attempts and messages are counted in the ledger, so
// the limits apply across the region. With eight-digit codes, an attacker who guesses for a whole day has a 1 in
// 160,000 chance of confirming another person's number.
const (
	maxCodes    = 5 // maximum codes per user within codeWindow
	codeWindow  = time.Hour
	maxAttempts = 5 // maximum attempts per code

	// CodeTTL is how long a code is valid.
	CodeTTL = 5 * time.Minute
	// clockSkewMargin is how long a used code is remembered after it expires, so that clock skew cannot make it valid
	// again.
	clockSkewMargin = 5 * time.Minute
	// sendTimeout is how long a request waits for the Sender to accept a message.
	sendTimeout = 8 * time.Second

	codeDigits = 8
)

// challenge is the state of a pending confirmation. It is encrypted and stored only in the user's browser, so any node
// can complete the confirmation.
type challenge struct {
	ID      string        `json:"id"`
	Number  string        `json:"number"`
	Code    []byte        `json:"code"` // hash of the code
	Expires int64         `json:"exp"`
	Era     directory.Era `json:"era,omitempty"`
}

func (c *challenge) hashCode(code string) directory.Hash {
	return seal.HashToken("telephone code\x00" + c.ID + "\x00" + code)
}

// SendCode sends a code to the user's unconfirmed phone number. It returns the encrypted challenge that must be passed
// to Confirm.
func (s *Service) SendCode(ctx context.Context, call api.Call) (sealed string, sent api.PhoneCode, err error) {
	if s.Sender == nil {
		return "", sent, directory.Errorf(directory.KindConflict, "",
			"this region cannot send confirmation codes because its operator has not configured text messages")
	}
	n, err := s.lookupNumber(ctx, call)
	if err != nil {
		return "", sent, err
	}
	number := n.NumberToConfirm()
	switch {
	case number == "" && n.Number != "":
		return "", sent, directory.Errorf(directory.KindConflict, "", "your phone number is already confirmed")
	case number == "":
		return "", sent, directory.Errorf(directory.KindConflict, "", "there is no phone number to confirm; set one first")
	}
	if err := s.countAttempt(ctx, maxCodes, codeWindow, "sent", call.Organization, call.User); err != nil {
		if directory.KindOf(err) == directory.KindTooLarge {
			s.sent.WithLabelValues(codeLimited).Inc()
			return "", sent, rateLimitError(codeWindow, "too many codes were requested; try again in an hour")
		}
		return "", sent, err
	}
	random := seal.NewRequestID()
	// The modulo bias is negligible: at most 2^-37.
	code := fmt.Sprintf("%0*d", codeDigits, binary.BigEndian.Uint64(random[:8])%100_000_000)
	expires := s.Now().Add(CodeTTL)
	c := challenge{ID: seal.NewID(), Number: number, Expires: expires.Unix(), Era: state.LookupEra(ctx, s.Viewer)}
	hash := c.hashCode(code)
	c.Code = hash[:]
	if err := s.send(ctx, Message{ID: c.ID, To: number, Text: s.formatMessage(code), Code: code}); err != nil {
		return "", sent, err
	}
	return s.sealChallenge(call, &c), api.PhoneCode{Number: number, Expires: expires.UTC().Truncate(time.Second)}, nil
}

// formatMessage returns the text message for a confirmation code. The message omits the organization's name, because an
// owner could otherwise send arbitrary text to any phone number by renaming the organization.
func (s *Service) formatMessage(code string) string {
	return fmt.Sprintf("%s %s is your code to confirm this phone number for %s. It expires in %d minutes. Do not share it.",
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
	s.Logger.WarnContext(ctx, "cannot send phone confirmation code", slog.Any("error", err))
	return directory.Unavailable(time.Minute, nil, "the code could not be sent; try again in a minute")
}

// Confirm verifies the user's code using the challenge from SendCode. If the code is correct, it marks the phone number
// as confirmed.
func (s *Service) Confirm(ctx context.Context, call api.Call, sealed string, in api.PhoneConfirmation) (api.OwnPhone, error) {
	code := strings.Map(func(r rune) rune {
		if r == ' ' || r == '-' || r == '\u00a0' || r == '\t' || r == '\n' || r == '\r' {
			return -1
		}
		return r
	}, in.Code)
	if len(code) != codeDigits || strings.Trim(code, "0123456789") != "" {
		return api.OwnPhone{}, directory.Errorf(directory.KindInvalid, "code", "the code must have %d digits", codeDigits)
	}
	c, ok := s.openChallenge(call, sealed)
	if !ok || s.Now().Unix() >= c.Expires {
		return api.OwnPhone{}, directory.Errorf(directory.KindConflict, "",
			"the code has expired or was requested in another browser; request a new code")
	}
	if err := s.countAttempt(ctx, maxAttempts, CodeTTL+clockSkewMargin, "tried", c.ID); err != nil {
		if directory.KindOf(err) == directory.KindTooLarge {
			return api.OwnPhone{}, rateLimitError(time.Second, "too many attempts; request a new code")
		}
		return api.OwnPhone{}, err
	}
	if !seal.EqualHash(c.hashCode(code), directory.Hash(c.Code)) {
		return api.OwnPhone{}, directory.Errorf(directory.KindInvalid, "code", "the code is incorrect")
	}
	n, err := s.lookupNumber(ctx, call)
	if err != nil {
		return api.OwnPhone{}, err
	}
	if c.Number != n.Own && c.Number != n.Provided {
		return api.OwnPhone{}, directory.Errorf(directory.KindConflict, "",
			"your phone number has changed since the code was sent; request a new code")
	}
	_, err = s.Propose(ctx, call, &command.ConfirmPhone{
		User: directory.ResourceID(call.User), Number: c.Number, Challenge: seal.HashToken("telephone challenge " + c.ID),
		ChallengeExpiry: directory.Time(time.Unix(c.Expires, 0).Add(clockSkewMargin).UnixMicro()), Era: c.Era,
	})
	if err != nil {
		return api.OwnPhone{}, err
	}
	return s.Get(ctx, call)
}

// rateLimitError returns a KindTooLarge error that tells the caller when to retry.
func rateLimitError(retryAfter time.Duration, format string, args ...any) error {
	e := directory.Errorf(directory.KindTooLarge, "", format, args...)
	e.RetryAfter = retryAfter
	return e
}

// countAttempt records an attempt in the ledger. It returns a KindTooLarge error if the attempt exceeds the limit.
func (s *Service) countAttempt(ctx context.Context, limit int, window time.Duration, parts ...string) error {
	key := seal.HashToken("telephone\x00" + strings.Join(parts, "\x00"))
	_, err := s.Propose(ctx, api.Call{Caller: api.Caller{Actor: "telephone"}}, &command.CountAttempt{
		Counts: []command.AttemptCount{{Key: key, Limit: limit}}, Expires: directory.Time(s.Now().Add(window).UnixMicro()),
	})
	return err
}

// associatedData returns the authenticated data that binds a challenge to its user, so that no other user can use the
// challenge.
func associatedData(call api.Call) []byte { return []byte(call.Organization + "\x00" + call.User) }

func (s *Service) sealChallenge(call api.Call, c *challenge) string {
	plain, _ := json.Marshal(c) // cannot fail for this struct
	return s.box.SealText(plain, associatedData(call))
}

func (s *Service) openChallenge(call api.Call, sealed string) (c challenge, ok bool) {
	plain, err := s.box.OpenText(sealed, associatedData(call))
	return c, err == nil && json.Unmarshal(plain, &c) == nil && len(c.Code) == len(directory.Hash{})
}
