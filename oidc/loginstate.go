package oidc

import (
	"errors"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"domicile/fsm/directory"
)

// loginState is the encrypted content of the state parameter (RFC 6749 §4.1.1). It holds a copy of the return URL, in
// case the cookie that tracks the sign-in is lost. Unlike that cookie, the state parameter does not prove that this
// browser started the sign-in.
type loginState struct {
	Connection    directory.ConnectionID `json:"c"`
	ReturnTo      string                 `json:"to,omitempty"` // short local path to open after sign-in
	SelectAccount bool                   `json:"s,omitempty"`  // the IdP was asked to prompt for account selection
	Retries       int                    `json:"n,omitempty"`  // number of automatic retries that led to this attempt
	Started       int64                  `json:"t"`            // Unix seconds
}

const (
	// maxRetries is the number of times a sign-in is retried automatically. If the first retry fails, more retries are
	// unlikely to help.
	maxRetries = 1
	// maxState is the maximum size of a state parameter, in bytes.
	maxState = 1 << 10
)

// stateAAD is the associated data for encrypting the state parameter. It differs from every cookie name, so the
// parameter's value cannot be passed off as a cookie.
var stateAAD = []byte("state")

// sealState encrypts a loginState for use as the state parameter. The result is unguessable because each ciphertext has
// a random nonce and its own authentication tag.
func (s *Service) sealState(state loginState) (string, error) {
	return s.box.SealJSON(state, stateAAD)
}

// legacyMarker returns the marker of a connection whose responses reach us through a forwarder, or "".
func (s *Service) legacyMarker(c *directory.Connection) string {
	if c.Legacy.URL() == "" {
		return ""
	}
	return s.deps.Region.LegacyMarker(c.ID)
}

// openState decrypts a state parameter that this region issued, regardless of its age.
func (s *Service) openState(text string) (state loginState, ok bool) {
	if strings.HasPrefix(text, directory.LegacyMarkerPrefix) {
		text = text[strings.LastIndexByte(text, '.')+1:]
	}
	err := s.box.OpenJSON(text, maxState, stateAAD, &state)
	return state, err == nil
}

// addRetryInfo copies the return URL from the callback's state parameter to the refusal. If a retry is likely to
// succeed, it also sets refusal.Retry.
func (s *Service) addRetryInfo(callback Callback, refusal *Refusal) {
	if callback.saml != nil {
		s.addSAMLRetryInfo(callback, refusal)
		return
	}
	login, ok := s.openState(callback.Values.Get("state"))
	if !ok || callback.Connection != "" && callback.Connection != login.Connection {
		return
	}
	refusal.Connection, refusal.ReturnTo, refusal.SelectAccount = login.Connection, SanitizeReturnURL(login.ReturnTo), login.SelectAccount
	if !isRetryable(refusal) {
		return
	}
	retry := &StartRequest{
		Connection:   login.Connection,
		ReturnTo:     refusal.ReturnTo,
		Requirements: AuthRequirements{Select: login.SelectAccount},
		retries:      1,
	}
	if s.deps.Now().Sub(time.Unix(login.Started, 0)) < transactionLifetime {
		// Carry over the retry count only if the sign-in started recently. An older state parameter comes from a
		// bookmark or the browser history.
		retry.retries = login.Retries + 1
	}
	switch {
	case retry.retries <= maxRetries:
		refusal.Retry = retry
	case refusal.Reason == ReasonTransactionMissing && len(callback.Cookies) == 0:
		refusal.Reason = ReasonNoCookies
	}
}

// isRetryable reports whether retrying a sign-in is likely to succeed. It returns true if the sign-in's state was lost
// or the callback was submitted twice, and false if the sign-in was denied.
func isRetryable(refusal *Refusal) bool {
	if tokenErr, ok := errors.AsType[*oauth2.RetrieveError](refusal.Err); ok && refusal.Reason == ReasonExchange {
		return tokenErr.ErrorCode == "invalid_grant" // the code has expired or was already used, possibly by another node
	}
	return refusal.Reason.Class() == ClassExpired && refusal.Reason != ReasonOtherConnection && refusal.Reason != ReasonNoCookies
}
