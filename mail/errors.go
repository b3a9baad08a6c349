package mail

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/emersion/go-smtp"

	"domicile/fsm/directory"
)

// The errors of Send that are about the letter. Any other error is a temporary failure of the mail server, and affects all letters.
var (
	// ErrRefused: the mail server permanently refuses the letter.
	ErrRefused error = directory.Errorf(directory.KindInvalid, "", "the letter was refused")
	// ErrDenied: the mail server refuses all our letters until the configuration is changed on either side, such as the password.
	ErrDenied error = directory.Errorf(directory.KindForbidden, "", "it does not serve us")
	// ErrPutOff: the mail server defers this letter, as with greylisting or a full mailbox. Others can be sent.
	ErrPutOff = errors.New("the letter has to come again")
	// ErrUnanswered: the mail server received the letter but did not confirm it. It may arrive twice if it is sent again.
	ErrUnanswered = errors.New("the mail server did not say whether it takes the letter")
)

// trouble is an error that is not about the letter. From the server's response it keeps only the codes.
func trouble(step string, err error) error {
	answer, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case !ok:
		return fmt.Errorf("%s: %w", step, err)
	case answer.Temporary():
		return fmt.Errorf("%s: the mail server answers %s", step, codes(answer))
	}
	return fmt.Errorf("%s: the mail server answers %s: %w", step, codes(answer), ErrDenied)
}

// verdict returns the mail server's decision about the letter: nil if it was accepted, or trouble if the response is not about the
// letter.
func verdict(step string, err error) error {
	answer, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case err == nil:
		return nil
	case !ok || answer.Code == authenticationRequired:
		return trouble(step, err)
	case !answer.Temporary() && aboutUs(answer.EnhancedCode):
		return trouble(step, err)
	case !answer.Temporary() && !maybeAboutUs(answer.EnhancedCode):
		return fmt.Errorf("%s: %w: the mail server answers %s", step, ErrRefused, codes(answer))
	case answer.Temporary() && ofSystem(answer):
		return trouble(step, err)
	}
	return fmt.Errorf("%s: %w: the mail server answers %s", step, ErrPutOff, codes(answer))
}

// senderVerdict classifies a failure of MAIL FROM. It affects all letters, unless the server rejects the announced size (RFC 1870 §6.1).
func senderVerdict(err error) error {
	answer, ok := errors.AsType[*smtp.SMTPError](err)
	if ok && answer.Code == tooLarge && (answer.EnhancedCode[0] <= 0 || slices.Contains(sizeCodes, answer.EnhancedCode)) {
		return fmt.Errorf("announce the letter: %w: the mail server answers %s", ErrRefused, codes(answer))
	}
	return trouble("name the sender", err)
}

// sizeCodes say that a message is too large for the system, or for the mailbox (RFC 3463).
var sizeCodes = []smtp.EnhancedCode{{5, 3, 4}, {5, 2, 3}}

const (
	tooLarge               = 552
	authenticationRequired = 530 // RFC 4954 §6
	closing                = 421 // RFC 5321 §4.2.3
	noStorage              = 452
	systemStatus           = 3 // the subject of an enhanced code (RFC 3463 §3.4)
	policyStatus           = 7 // likewise (§3.8)
)

// aboutUs reports whether a permanent-looking refusal is about the sender or a quota, not the letter, which will be accepted later. The codes
// are from RFC 3463, and those by which Google and Microsoft report an exhausted quota.
func aboutUs(e smtp.EnhancedCode) bool {
	switch e[1] {
	case 1:
		return e[2] == 7 || e[2] == 8 || e[2] == 90 // the sender's address; Microsoft's daily limit
	case 2:
		return e[2] == 252 // we may not send in this name
	case systemStatus:
		return e[2] == 2 // it takes nothing now
	case 4:
		return e[2] == 5 // Google's daily limit
	case policyStatus:
		return !maybeAboutUs(e) && !ofRecipient(e)
	}
	return false
}

// maybeAboutUs reports whether a refusal may be about us or about this recipient. The letter is then deferred without delaying others.
func maybeAboutUs(e smtp.EnhancedCode) bool { return e[1] == policyStatus && e[2] <= 1 }

// ofRecipient reports whether a refusal comes from the recipient's policy: a list or mailbox that accepts only some senders, or has a new
// owner.
func ofRecipient(e smtp.EnhancedCode) bool {
	return e[2] == 2 || e[2] == 17 || e[2] == 18 || e[2] >= 100 && e[2] < 200
}

// ofSystem reports whether a temporary refusal affects the whole server.
func ofSystem(answer *smtp.SMTPError) bool {
	if e := answer.EnhancedCode; e[0] > 0 && answer.Code != closing {
		return e[1] == systemStatus
	}
	return answer.Code == closing || answer.Code == noStorage
}

func codes(answer *smtp.SMTPError) string {
	if e := answer.EnhancedCode; e[0] > 0 {
		return fmt.Sprintf("%d %d.%d.%d", answer.Code, e[0], e[1], e[2])
	}
	return strconv.Itoa(answer.Code)
}
