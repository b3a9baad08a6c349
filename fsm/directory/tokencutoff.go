package directory

import "slices"

// TokenCutoff revokes an application's older tokens in a session. Tokens are not stored, but each one contains the seq at
// which its authorization code was redeemed. Unlike a list of revoked tokens, a cutoff does not grow.
type TokenCutoff struct {
	Application ApplicationID
	Before      uint64 // tokens with a lower seq are revoked
}

// AreTokensRevoked reports whether the application's tokens with the given seq have been revoked.
func (s *Session) AreTokensRevoked(application ApplicationID, seq uint64) bool {
	return slices.ContainsFunc(s.Cutoffs, func(c TokenCutoff) bool { return c.Application == application && seq < c.Before })
}
