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
	Connection directory.ConnectionID `json:"c"`
	ReturnTo   string                 `json:"to,omitempty"` // a short path of this origin
	Chosen     bool                   `json:"s,omitempty"`  // the provider was told to ask for the account
	Repeats    int                    `json:"n,omitempty"`  // automatic retries that led to this attempt
	Started    int64                  `json:"t"`            // unix seconds
}

const (
	// maxRepeats is how often a sign-in is retried automatically: if one retry did not help, another will not either.
	maxRepeats = 1
	// maxState bounds the state that is opened, in bytes.
	maxState = 1 << 10
)

// statePlace is what a sealed state is bound to; no cookie has this name.
var statePlace = []byte("state")

// sealState creates a state that cannot be guessed: each sealed text has a random nonce and its own tag.
func (s *Service) sealState(state loginState) (string, error) {
	return s.box.SealJSON(state, statePlace)
}

// openState reads the state of a sign-in of this region, however old it is.
func (s *Service) openState(text string) (state loginState, ok bool) {
	err := s.box.OpenJSON(text, maxState, statePlace, &state)
	return state, err == nil
}

// repeat adds the information in a callback's state to a refusal: the person's destination and, if a retry would help, that retry.
func (s *Service) repeat(callback Callback, refusal *Refusal) {
	begun, ok := s.openState(callback.Values.Get("state"))
	if !ok || callback.Connection != "" && callback.Connection != begun.Connection {
		return
	}
	refusal.Connection, refusal.ReturnTo, refusal.Chosen = begun.Connection, ReturnTo(begun.ReturnTo), begun.Chosen
	if !passing(refusal) {
		return
	}
	again := &StartRequest{Connection: begun.Connection, ReturnTo: refusal.ReturnTo, Demand: Demand{Select: begun.Chosen}, repeats: 1}
	if s.deps.Now().Sub(time.Unix(begun.Started, 0)) < transactionLifetime { // an older one is a bookmark, or Back after hours
		again.repeats = begun.Repeats + 1
	}
	switch {
	case again.repeats <= maxRepeats:
		refusal.Again = again
	case refusal.Reason == ReasonTransactionMissing && len(callback.Cookies) == 0:
		refusal.Reason = ReasonNoCookies
	}
}

// passing reports whether a retry is likely to succeed: the sign-in was lost or sent twice, not refused.
func passing(refusal *Refusal) bool {
	if refused, ok := errors.AsType[*oauth2.RetrieveError](refusal.Err); ok && refusal.Reason == ReasonExchange {
		return refused.ErrorCode == "invalid_grant" // the code was used, perhaps by another node, or is too old
	}
	return refusal.Reason.Class() == ClassExpired && refusal.Reason != ReasonOtherConnection
}
