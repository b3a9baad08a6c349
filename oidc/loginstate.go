package oidc

import (
	"errors"
	"time"

	"golang.org/x/oauth2"

	"domicile/fsm/directory"
)

// loginState is the sealed content of a sign-in's state parameter (RFC 6749 §4.1.1). Only the transaction's cookie proves that this
// browser started the sign-in; if the cookie is gone, the state still has the person's destination.
type loginState struct {
	Connection    directory.ConnectionID `json:"c"`
	ReturnTo      string                 `json:"to,omitempty"` // a short path of this origin
	SelectAccount bool                   `json:"s,omitempty"`  // the provider was told to ask for the account
	Retries       int                    `json:"n,omitempty"`  // automatic retries that led to this attempt
	Started       int64                  `json:"t"`            // unix seconds
}

const (
	// maxRetries is how often a sign-in is retried automatically: if one retry did not help, another will not either.
	maxRetries = 1
	// maxState bounds the state that is opened, in bytes.
	maxState = 1 << 10
)

// stateAAD is what a sealed state is bound to; no cookie has this name.
var stateAAD = []byte("state")

// sealState creates a state that cannot be guessed: each sealed text has a random nonce and its own tag.
func (s *Service) sealState(state loginState) (string, error) {
	return s.box.SealJSON(state, stateAAD)
}

// openState reads the state of a sign-in of this region, however old it is.
func (s *Service) openState(text string) (state loginState, ok bool) {
	err := s.box.OpenJSON(text, maxState, stateAAD, &state)
	return state, err == nil
}

// addRetryInfo adds the information in a callback's state to a refusal: the person's destination and, if a retry would help, that retry.
func (s *Service) addRetryInfo(callback Callback, refusal *Refusal) {
	login, ok := s.openState(callback.Values.Get("state"))
	if !ok || callback.Connection != "" && callback.Connection != login.Connection {
		return
	}
	refusal.Connection, refusal.ReturnTo, refusal.SelectAccount = login.Connection, SanitizeReturnTo(login.ReturnTo), login.SelectAccount
	if !isRetryable(refusal) {
		return
	}
	retry := &StartRequest{Connection: login.Connection, ReturnTo: refusal.ReturnTo, Requirements: AuthRequirements{Select: login.SelectAccount}, retries: 1}
	if s.deps.Now().Sub(time.Unix(login.Started, 0)) < transactionLifetime { // an older one is a bookmark, or Back after hours
		retry.retries = login.Retries + 1
	}
	switch {
	case retry.retries <= maxRetries:
		refusal.Retry = retry
	case refusal.Reason == ReasonTransactionMissing && len(callback.Cookies) == 0:
		refusal.Reason = ReasonNoCookies
	}
}

// isRetryable reports whether a retry is likely to succeed: the sign-in was lost or sent twice, not refused.
func isRetryable(refusal *Refusal) bool {
	if tokenErr, ok := errors.AsType[*oauth2.RetrieveError](refusal.Err); ok && refusal.Reason == ReasonExchange {
		return tokenErr.ErrorCode == "invalid_grant" // the code was used, perhaps by another node, or is too old
	}
	return refusal.Reason.Class() == ClassExpired && refusal.Reason != ReasonOtherConnection
}
