package apps

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/directory"
)

// methodS256 is the only supported challenge method. The default method, "plain", offers no protection because the
// challenge is the verifier itself (RFC 7636 §4.3).
const methodS256 = "S256"

// validateChallenge checks the PKCE parameters of an authorization request.
func validateChallenge(a *directory.Application, values url.Values) *authserver.Error {
	challenge := values.Get("code_challenge")
	method := values.Get("code_challenge_method")
	raw, err := base64.RawURLEncoding.Strict().DecodeString(challenge)
	switch {
	case challenge == "" && (a.IsPublic() || method != ""):
		return authserver.NewError(authserver.CodeInvalidRequest, "code_challenge is required")
	case challenge == "" && a.RequiresPKCE():
		return authserver.NewError(authserver.CodeInvalidRequest,
			"code_challenge is required; enable PKCE in the client, or set pkce_optional for this application")
	case challenge == "":
		return nil
	case method != methodS256:
		return authserver.NewError(authserver.CodeInvalidRequest, "code_challenge_method must be S256")
	case err != nil || len(raw) != sha256.Size:
		return authserver.NewError(authserver.CodeInvalidRequest,
			"code_challenge must be a base64url-encoded SHA-256 hash (43 characters)")
	}
	return nil
}

// verifyChallenge checks the verifier of a token request against the challenge of the authorization request (RFC 7636
// §4.6). Both are empty if the client does not use PKCE.
func verifyChallenge(a *directory.Application, challenge, verifier string) *authserver.Error {
	sum := sha256.Sum256([]byte(verifier))
	switch {
	case challenge == "" && verifier != "":
		// The client uses PKCE, so an attacker may have removed the challenge to get this code (RFC 9700 §4.8.2).
		return authserver.NewError(authserver.CodeInvalidGrant,
			"code_verifier was sent, but the authorization request had no code_challenge")
	case challenge == "" && a.RequiresPKCE(): // the setting has changed since the authorization request
		return authserver.NewError(authserver.CodeInvalidGrant,
			"the authorization request had no code_challenge, which this application now requires")
	case challenge == "":
		return nil
	case verifier == "": // even if the challenge is the hash of the empty string
		return authserver.NewError(authserver.CodeInvalidRequest, "code_verifier is required")
	case subtle.ConstantTimeCompare([]byte(base64.RawURLEncoding.EncodeToString(sum[:])), []byte(challenge)) != 1:
		return authserver.NewError(authserver.CodeInvalidGrant,
			"code_verifier does not match the code_challenge of the authorization request")
	}
	return nil
}
