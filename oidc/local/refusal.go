package local

import (
	"errors"
	"strings"

	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Reason says precisely why something was refused: a code for logs and metric labels, never for the page.
type Reason string

// The reasons.
const (
	ReasonForm             Reason = "form_malformed" // an invalid address, or a code in the wrong format
	ReasonChallengeMissing Reason = "challenge_missing"
	ReasonChallengeInvalid Reason = "challenge_invalid"
	ReasonChallengeExpired Reason = "challenge_expired"
	ReasonReplayed         Reason = "replayed"
	ReasonTooManyAttempts  Reason = "too_many_tries" // of one challenge; a new one can be started. Looks like a wrong code
	ReasonCodeWrong        Reason = "code_wrong"
	ReasonPasskey          Reason = "passkey_refused"
	ReasonPasskeyUnknown   Reason = "passkey_unknown"
	ReasonPasskeyCloned    Reason = "passkey_cloned"
	ReasonNotAllowed       Reason = "not_allowed" // the address may not, or no longer, sign in here
	ReasonSuspended        Reason = "suspended"
	ReasonLink             Reason = "setup_link" // of another region, expired or used
	ReasonNotFresh         Reason = "not_fresh"
	ReasonNotLocal         Reason = "not_local"        // the session is from an identity provider, or is break-glass
	ReasonTooManyPasskeys  Reason = "full"             // the limit of passkeys is reached
	ReasonEmailUnavailable Reason = "mail_unavailable" // no mail server, or too many letters wait for it
	ReasonAddressTaken     Reason = "address_taken"    // by somebody else of the organization
	ReasonNoCredentials    Reason = "no_credentials"   // to sign in with at another address
	ReasonTooManyChanges   Reason = "too_many_changes" // of the root user's address
	ReasonTooManyEmails    Reason = "too_many_mails"   // to addresses that the root user wants to have
	ReasonUndoLink         Reason = "take_back_link"   // of another region, expired, used, or superseded
	ReasonUnavailable      Reason = "unavailable"
	ReasonInternal         Reason = "internal"
)

// Class groups reasons by what the person is told.
type Class uint8

const (
	// ClassInternal is a fault of ours.
	ClassInternal Class = iota
	// ClassForm is a form that must be filled in again.
	ClassForm
	// ClassExpired is a sign-in that cannot be finished and has to be started again.
	ClassExpired
	// ClassWrongCode is a wrong code, or one that is entered after too many attempts.
	ClassWrongCode
	// ClassRefused is a means of signing in that is not accepted.
	ClassRefused
	// ClassSuspended is an organization that is suspended.
	ClassSuspended
	// ClassLink is a link of a mail that no longer works.
	ClassLink
	// ClassNotFresh is a session that is too old for what was asked.
	ClassNotFresh
	// ClassNotLocal is a session that has nothing to manage here.
	ClassNotLocal
	// ClassEmail is a code that cannot be mailed now, for known and unknown people alike.
	ClassEmail
	// ClassAddress is an address that the root user cannot have, or not now.
	ClassAddress
	// ClassUndoLink is a link that can no longer undo a change of the root user's address.
	ClassUndoLink
	// ClassUnavailable is a temporary failure of this region.
	ClassUnavailable
)

// classes has a row per reason.
var classes = map[Reason]Class{
	ReasonForm:             ClassForm,
	ReasonTooManyPasskeys:  ClassForm,
	ReasonChallengeMissing: ClassExpired,
	ReasonChallengeInvalid: ClassExpired,
	ReasonChallengeExpired: ClassExpired,
	ReasonReplayed:         ClassExpired,
	ReasonTooManyAttempts:  ClassWrongCode,
	ReasonCodeWrong:        ClassWrongCode,
	ReasonPasskey:          ClassRefused,
	ReasonPasskeyUnknown:   ClassRefused,
	ReasonPasskeyCloned:    ClassRefused,
	ReasonNotAllowed:       ClassRefused,
	ReasonSuspended:        ClassSuspended,
	ReasonLink:             ClassLink,
	ReasonNotFresh:         ClassNotFresh,
	ReasonNotLocal:         ClassNotLocal,
	ReasonEmailUnavailable: ClassEmail,
	ReasonAddressTaken:     ClassAddress,
	ReasonNoCredentials:    ClassAddress,
	ReasonTooManyChanges:   ClassAddress,
	ReasonTooManyEmails:    ClassAddress,
	ReasonUndoLink:         ClassUndoLink,
	ReasonUnavailable:      ClassUnavailable,
	ReasonInternal:         ClassInternal,
}

// Class returns the group of a reason.
func (r Reason) Class() Class { return classes[r] }

// Refusal is why something was not done. It names no person and quotes nothing that came from outside.
type Refusal struct {
	Reason    Reason
	Reference string // eight letters and digits that the person can read out; the log line has the same
	Err       error  // the cause, for errors.Is; never shown, never logged
}

// Error returns the reason and the reference.
func (r *Refusal) Error() string {
	return "refused: " + string(r.Reason) + " (" + r.Reference + ")"
}

// Unwrap returns the cause.
func (r *Refusal) Unwrap() error { return r.Err }

// refuse makes a refusal with a new reference.
func refuse(reason Reason, cause error) *Refusal {
	return &Refusal{Reason: reason, Reference: strings.ToUpper(seal.NewID()[:8]), Err: cause}
}

// ledgerReason maps the ledger's refusal of a session or of credentials to a reason.
func ledgerReason(err error) Reason {
	if dirErr, ok := errors.AsType[*directory.Error](err); ok && dirErr.Field == "suspended" {
		return ReasonSuspended
	}
	switch directory.KindOf(err) {
	case directory.KindReplayed:
		return ReasonReplayed
	case directory.KindUnauthenticated:
		return ReasonChallengeExpired
	case directory.KindForbidden, directory.KindNotFound:
		return ReasonNotAllowed
	case directory.KindTooLarge:
		return ReasonTooManyPasskeys
	case directory.KindConflict:
		return ReasonPasskey // registered already
	case directory.KindUnavailable, directory.KindExpired:
		return ReasonUnavailable
	default:
		return ReasonInternal
	}
}
