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
	// ErrRejected: the mail server permanently refuses the letter.
	ErrRejected error = directory.Errorf(directory.KindInvalid, "", "the letter was refused")
	// ErrDenied: the mail server refuses all our letters until the configuration is changed on either side, such as the password.
	ErrDenied error = directory.Errorf(directory.KindForbidden, "", "it does not serve us")
	// ErrDeferred: the mail server defers this letter, as with greylisting or a full mailbox. Others can be sent.
	ErrDeferred = errors.New("the letter has to come again")
	// ErrUnconfirmed: the mail server received the letter but did not confirm it. It may arrive twice if it is sent again.
	ErrUnconfirmed = errors.New("the mail server did not say whether it takes the letter")
)

// serverError is an error that is not about the letter. From the server's response it keeps only the codes.
func serverError(step string, err error) error {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case !ok:
		return fmt.Errorf("%s: %w", step, err)
	case reply.Temporary():
		return fmt.Errorf("%s: the mail server answers %s", step, formatCodes(reply))
	}
	return fmt.Errorf("%s: the mail server answers %s: %w", step, formatCodes(reply), ErrDenied)
}

// classifyError returns the mail server's decision about the letter: nil if it was accepted, or trouble if the response is not about the
// letter.
func classifyError(step string, err error) error {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case err == nil:
		return nil
	case !ok || reply.Code == codeAuthRequired:
		return serverError(step, err)
	case !reply.Temporary() && isSenderError(reply.EnhancedCode):
		return serverError(step, err)
	case !reply.Temporary() && !isAmbiguousPolicyError(reply.EnhancedCode):
		return fmt.Errorf("%s: %w: the mail server answers %s", step, ErrRejected, formatCodes(reply))
	case reply.Temporary() && isSystemError(reply):
		return serverError(step, err)
	}
	return fmt.Errorf("%s: %w: the mail server answers %s", step, ErrDeferred, formatCodes(reply))
}

// classifyMailFromError classifies a failure of MAIL FROM. It affects all letters, unless the server rejects the announced size (RFC 1870 §6.1).
func classifyMailFromError(err error) error {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	if ok && reply.Code == codeTooLarge && (reply.EnhancedCode[0] <= 0 || slices.Contains(sizeCodes, reply.EnhancedCode)) {
		return fmt.Errorf("announce the letter: %w: the mail server answers %s", ErrRejected, formatCodes(reply))
	}
	return serverError("name the sender", err)
}

// sizeCodes say that a message is too large for the system, or for the mailbox (RFC 3463).
var sizeCodes = []smtp.EnhancedCode{{5, 3, 4}, {5, 2, 3}}

const (
	codeTooLarge     = 552
	codeAuthRequired = 530 // RFC 4954 §6
	codeClosing      = 421 // RFC 5321 §4.2.3
	codeNoStorage    = 452
	subjectSystem    = 3 // the subject of an enhanced code (RFC 3463 §3.4)
	subjectPolicy    = 7 // likewise (§3.8)
)

// isSenderError reports whether a permanent-looking refusal is about the sender or a quota, not the letter, which will be accepted later. The codes
// are from RFC 3463, and those by which Google and Microsoft report an exhausted quota.
func isSenderError(e smtp.EnhancedCode) bool {
	switch e[1] {
	case 1:
		return e[2] == 7 || e[2] == 8 || e[2] == 90 // the sender's address; Microsoft's daily limit
	case 2:
		return e[2] == 252 // we may not send in this name
	case subjectSystem:
		return e[2] == 2 // it takes nothing now
	case 4:
		return e[2] == 5 // Google's daily limit
	case subjectPolicy:
		return !isAmbiguousPolicyError(e) && !isRecipientPolicyError(e)
	}
	return false
}

// isAmbiguousPolicyError reports whether a refusal may be about us or about this recipient. The letter is then deferred without delaying others.
func isAmbiguousPolicyError(e smtp.EnhancedCode) bool { return e[1] == subjectPolicy && e[2] <= 1 }

// isRecipientPolicyError reports whether a refusal comes from the recipient's policy: a list or mailbox that accepts only some senders, or has a new
// owner.
func isRecipientPolicyError(e smtp.EnhancedCode) bool {
	return e[2] == 2 || e[2] == 17 || e[2] == 18 || e[2] >= 100 && e[2] < 200
}

// isSystemError reports whether a temporary refusal affects the whole server.
func isSystemError(reply *smtp.SMTPError) bool {
	if e := reply.EnhancedCode; e[0] > 0 && reply.Code != codeClosing {
		return e[1] == subjectSystem
	}
	return reply.Code == codeClosing || reply.Code == codeNoStorage
}

func formatCodes(reply *smtp.SMTPError) string {
	if e := reply.EnhancedCode; e[0] > 0 {
		return fmt.Sprintf("%d %d.%d.%d", reply.Code, e[0], e[1], e[2])
	}
	return strconv.Itoa(reply.Code)
}
