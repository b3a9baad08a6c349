package mail

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/emersion/go-smtp"

	"domicile/fsm/directory"
)

// Errors returned by Send. Any other error indicates a temporary mail server failure that affects all emails.
var (
	// ErrRejected means that the mail server permanently rejected this email.
	ErrRejected error = directory.Errorf(directory.KindInvalid, "", "email rejected")
	// ErrDenied means that the mail server rejects all emails, for example because the password is wrong. The error
	// persists until the SMTP settings are fixed, either here or on the mail server.
	ErrDenied error = directory.Errorf(directory.KindForbidden, "", "access denied")
	// ErrDeferred means that the mail server deferred this email, for example because of greylisting or a full mailbox.
	// Other emails can still be sent.
	ErrDeferred = errors.New("email deferred")
	// ErrUnconfirmed means that the email was transmitted, but the mail server did not confirm it. If it is sent again,
	// it may arrive twice.
	ErrUnconfirmed = errors.New("the mail server did not confirm that it accepted the email")
)

// newServerError wraps an error that affects all emails, not just the current one. It keeps the status codes of the
// server's response and discards the text.
func newServerError(step string, err error) error {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case !ok:
		return fmt.Errorf("%s: %w", step, err)
	case reply.Temporary():
		return fmt.Errorf("%s: the mail server responded with %s", step, formatCodes(reply))
	}
	return fmt.Errorf("%s: the mail server responded with %s (%w)", step, formatCodes(reply), ErrDenied)
}

// classifyError converts the result of an SMTP command to one of the errors that Send returns. If the failure is not
// specific to this email, it is wrapped with newServerError. A nil error stays nil.
func classifyError(step string, err error) error {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case err == nil:
		return nil
	case !ok || reply.Code == codeAuthRequired:
		return newServerError(step, err)
	case !reply.Temporary() && isSenderError(reply.EnhancedCode):
		return newServerError(step, err)
	case !reply.Temporary() && !isAmbiguousPolicyError(reply.EnhancedCode):
		return fmt.Errorf("%s: %w (the mail server responded with %s)", step, ErrRejected, formatCodes(reply))
	case reply.Temporary() && isSystemError(reply):
		return newServerError(step, err)
	}
	return fmt.Errorf("%s: %w (the mail server responded with %s)", step, ErrDeferred, formatCodes(reply))
}

// classifyMailFromError classifies a failure of MAIL FROM. Such a failure affects all emails, unless the server
// rejected the declared message size (RFC 1870 §6.1).
func classifyMailFromError(err error) error {
	reply, ok := errors.AsType[*smtp.SMTPError](err)
	if ok && reply.Code == codeTooLarge && (reply.EnhancedCode[0] <= 0 || slices.Contains(sizeCodes, reply.EnhancedCode)) {
		return fmt.Errorf("%w because it is too large: the mail server responded with %s", ErrRejected, formatCodes(reply))
	}
	return newServerError("cannot set the sender address", err)
}

// sizeCodes are the enhanced status codes for a message that is too large for the system or the mailbox (RFC 3463).
var sizeCodes = []smtp.EnhancedCode{{5, 3, 4}, {5, 2, 3}}

const (
	codeTooLarge     = 552
	codeAuthRequired = 530 // RFC 4954 §6
	codeClosing      = 421 // RFC 5321 §4.2.3
	codeNoStorage    = 452
	subjectSystem    = 3 // second number of an enhanced status code: mail system status (RFC 3463 §3.4)
	subjectPolicy    = 7 // second number of an enhanced status code: security or policy status (RFC 3463 §3.8)
)

// isSenderError reports whether a permanent error code refers to the sender or a quota. If so, the email itself is
// valid and may be accepted later. It recognizes the codes in RFC 3463, as well as Google's and Microsoft's codes for
// an exhausted quota.
func isSenderError(e smtp.EnhancedCode) bool {
	switch e[1] {
	case 1:
		return e[2] == 7 || e[2] == 8 || e[2] == 90 // bad sender address, or Microsoft's daily limit
	case 2:
		return e[2] == 252 // not allowed to send from this email address
	case subjectSystem:
		return e[2] == 2 // the system is not accepting messages
	case 4:
		return e[2] == 5 // Google's daily limit
	case subjectPolicy:
		return !isAmbiguousPolicyError(e) && !isRecipientPolicyError(e)
	}
	return false
}

// isAmbiguousPolicyError reports whether a policy rejection is too vague to attribute to the sender or the recipient.
// In that case, only this email is deferred, and other emails are not delayed.
func isAmbiguousPolicyError(e smtp.EnhancedCode) bool { return e[1] == subjectPolicy && e[2] <= 1 }

// isRecipientPolicyError reports whether a rejection is due to the recipient's policy. For example, a mailing list may
// accept only certain senders, or a mailbox may have a new owner.
func isRecipientPolicyError(e smtp.EnhancedCode) bool {
	return e[2] == 2 || e[2] == 17 || e[2] == 18 || e[2] >= 100 && e[2] < 200
}

// isSystemError reports whether a temporary error affects the whole server.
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
