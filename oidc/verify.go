package oidc

import (
	"context"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode"

	gooidc "github.com/coreos/go-oidc/v3/oidc"

	"domicile/fsm/directory"
	"domicile/oidc/provider"
)

const (
	maxTokenSize       = 256 << 10 // fits an ID token that lists a thousand groups
	maxProviderJWTSize = 32 << 10  // size limit for logout tokens and revocation JWTs
	maxSubject         = 255       // maximum length of the sub claim (OpenID Connect Core §2)

	// clockDrift is the maximum allowed skew between an identity provider's clock and ours. The limit can be generous
	// because a token is bound to its sign-in by the nonce, not by its timestamps.
	clockDrift = 5 * time.Minute
	// clockSlack is the tolerance for comparing two timestamps that come from the same clock.
	clockSlack = 60 * time.Second
)

// tokenExpectations holds the values that an ID token must match.
type tokenExpectations struct {
	issuer, clientID, nonce string
	algorithms              []string
	started                 time.Time // when the sign-in started
	accessToken, code       string    // for at_hash and c_hash
	maxAge                  int64     // requested max_age in seconds; 0 if not requested
	acrValues               []string  // acceptable acr values; if empty, any value is accepted
}

// verifyToken fully validates an ID token (OpenID Connect Core §3.1.3.7). The go-oidc library checks the signature,
// issuer and audience. This function repeats those checks and performs all the others. That way, each refusal has a
// precise reason, and a change in the library cannot weaken validation. Timestamps are checked only here, with an
// allowance for the identity provider's clock skew.
//
// The caller checks the pinned algorithm afterward, with checkPinnedAlgorithm. That check comes last because only a
// valid token proves that the identity provider uses a different algorithm.
func (s *Service) verifyToken(
	ctx context.Context, p *provider.Provider, raw string, want tokenExpectations,
) (claims claimSet, alg string, refusal *Refusal) {
	alg, id, refusal := checkTokenFormat(raw, want.algorithms)
	if refusal != nil {
		return nil, "", refusal
	}
	now := s.deps.Now()
	keys := p.KeySet(alg, id)
	verifier := gooidc.NewVerifier(want.issuer, keys, &gooidc.Config{
		ClientID:             want.clientID,
		SupportedSigningAlgs: want.algorithms,
		SkipExpiryCheck:      true,
	})
	_, err := verifier.Verify(ctx, raw)
	switch {
	case keys.LoadErr != nil:
		return nil, "", newRefusal(providerErrorReason(keys.LoadErr), keys.LoadErr)
	case keys.Payload == nil:
		return nil, "", newRefusal(ReasonTokenSignature, &tokenError{size: len(raw), cause: err})
	}
	claims, parseErr := parseClaims(keys.Payload)
	if parseErr != nil {
		return nil, "", newRefusal(ReasonTokenClaims, &tokenError{size: len(raw), cause: parseErr})
	}
	if reason := validateIDTokenClaims(claims, alg, now, want); reason != "" {
		return nil, "", newRefusal(reason, &tokenError{len(raw), claims, now, err})
	}
	if err != nil {
		return nil, "", newRefusal(ReasonTokenClaims, &tokenError{len(raw), claims, now, err})
	}
	return claims, alg, nil
}

// tokenError describes a rejected token. It reveals only sizes, counts and times, never the token's contents.
type tokenError struct {
	size   int      // token size in bytes
	claims claimSet // nil if the claims were not parsed
	now    time.Time
	cause  error
}

// Error implements error without revealing the token.
func (e *tokenError) Error() string { return "invalid token" }

// Unwrap returns the cause.
func (e *tokenError) Unwrap() error { return e.cause }

// LogAttrs returns the token's size, its number of audiences, and its timestamps as offsets in seconds from the local
// clock.
func (e *tokenError) LogAttrs() []slog.Attr {
	measures := []slog.Attr{slog.Int("bytes", e.size)}
	if e.claims == nil {
		return measures
	}
	measures = append(measures, slog.Int("audiences", len(e.claims.audience())))
	for _, claim := range []string{"iat", "nbf", "exp", "auth_time", "session_expiry"} {
		if at, ok := e.claims.numericDate(claim); ok {
			measures = append(measures, slog.Int64(claim+"_from_now", at-e.now.Unix()))
		}
	}
	return measures
}

// checkTokenFormat validates a token's compact serialization, size, algorithm and type before any key is used. It
// returns the algorithm and the key ID. If the typ header is present, it must be "JWT" or one of the given types.
func checkTokenFormat(raw string, algorithms []string, types ...string) (alg, keyID string, refusal *Refusal) {
	if len(raw) > maxTokenSize || strings.Count(raw, ".") != 2 {
		return "", "", newRefusal(ReasonTokenForm, &tokenError{size: len(raw)})
	}
	header, err := parseHeader(raw)
	if err != nil {
		return "", "", newRefusal(ReasonTokenForm, &tokenError{size: len(raw), cause: err})
	}
	alg, _ = header.stringClaim("alg")
	if _, ok := provider.LookupAlgorithm(alg); !ok || !slices.Contains(algorithms, alg) {
		return "", "", newRefusal(ReasonTokenAlgorithm, nil)
	}
	typ, _ := header.stringClaim("typ")
	isTyp := func(known string) bool { return strings.EqualFold(typ, known) }
	if header.has("typ") && !isTyp("JWT") && !slices.ContainsFunc(types, isTyp) {
		return "", "", newRefusal(ReasonTokenType, nil)
	}
	if header.has("crit") {
		return "", "", newRefusal(ReasonTokenForm, nil)
	}
	keyID, ok := header.stringClaim("kid")
	if header.has("kid") && !ok {
		return "", "", newRefusal(ReasonTokenForm, nil)
	}
	return alg, keyID, nil
}

// parseHeader parses a token's header without verifying the token.
func parseHeader(raw string) (claimSet, error) {
	head, _, _ := strings.Cut(raw, ".")
	text, err := base64.RawURLEncoding.DecodeString(head)
	if err != nil {
		return nil, err
	}
	return parseClaims(text)
}

// validateIDTokenClaims returns the reason why an ID token's claims are invalid, or "" if they are valid.
func validateIDTokenClaims(claims claimSet, alg string, now time.Time, want tokenExpectations) Reason {
	if claims.has("events") {
		return ReasonTokenType // a logout token or security event (RFC 8417), not an ID token
	}
	if !isIssuedBy(claims, want.issuer) {
		return ReasonTokenIssuer
	}
	if !isIssuedTo(claims, want.clientID) {
		return ReasonTokenAudience
	}
	if nonce, _ := claims.stringClaim("nonce"); subtle.ConstantTimeCompare([]byte(nonce), []byte(want.nonce)) != 1 {
		return ReasonTokenNonce
	}
	if !hasValidTimestamps(claims, now, want.started) {
		return ReasonTokenTime
	}
	subject, ok := claims.stringClaim("sub")
	if !ok || subject == "" || len(subject) > maxSubject || strings.ContainsFunc(subject, unicode.IsControl) {
		return ReasonTokenSubject
	}
	if !hashMatches(claims, "at_hash", alg, want.accessToken) || !hashMatches(claims, "c_hash", alg, want.code) {
		return ReasonTokenHash
	}
	return validateAuthentication(claims, now, want)
}

// isIssuedBy reports whether the iss claim matches issuer. Google's issuer also matches without the scheme, since Google
// documents both forms.
func isIssuedBy(claims claimSet, issuer string) bool {
	iss, _ := claims.stringClaim("iss")
	return iss == issuer || issuer == directory.GoogleIssuer && "https://"+iss == directory.GoogleIssuer
}

// isIssuedTo reports whether a token was issued to the given client. If the token has additional audiences, its azp
// claim must name the client (Core §3.1.3.7, steps 3 to 5). This rule rejects tokens that were requested by another
// client, in which azp is missing or names the other client.
func isIssuedTo(claims claimSet, client string) bool {
	audience := claims.audience()
	party, _ := claims.stringClaim("azp")
	return slices.Contains(audience, client) && (party == client || !claims.has("azp") && len(audience) == 1)
}

// validateAuthentication checks that the user authenticated as requested (Core §3.1.3.7, steps 12 and 13), and that the
// session at the identity provider has not expired.
func validateAuthentication(claims claimSet, now time.Time, want tokenExpectations) Reason {
	slack := int64(clockSlack / time.Second)
	drift := estimateClockOffset(claims, now, want.started)
	authTime, ok := claims.numericDate("auth_time")
	if claims.has("auth_time") && (!ok || authTime > now.Unix()+max(drift, 0)+slack) {
		return ReasonTokenAuthTime
	}
	// Measure max_age from the start of the sign-in, because the identity provider could have checked the
	// authentication age at any time since then.
	if want.maxAge > 0 && (!ok || authTime < want.started.Unix()+drift-want.maxAge-slack) {
		return ReasonTokenAuthTime
	}
	if acr, _ := claims.stringClaim("acr"); len(want.acrValues) > 0 && !slices.Contains(want.acrValues, acr) {
		return ReasonTokenContext
	}
	if ends, ok := claims.numericDate("session_expiry"); claims.has("session_expiry") && (!ok || ends <= now.Unix()) {
		return ReasonTokenTime
	}
	return ""
}

// estimateClockOffset estimates the offset of the identity provider's clock from ours, in seconds. The offset is positive if
// the provider's clock is ahead. The estimate assumes that the token was issued between the start of the sign-in and
// now.
func estimateClockOffset(claims claimSet, now, started time.Time) int64 {
	issued, ok := claims.numericDate("iat")
	switch {
	case ok && issued > now.Unix():
		return issued - now.Unix()
	case ok && issued < started.Unix():
		return issued - started.Unix()
	default:
		return 0
	}
}

// formatClockOffset formats the identity provider's clock offset for the sign-in log. It returns "" if network delay
// could explain the offset.
func formatClockOffset(claims claimSet, now time.Time) string {
	issued, _ := claims.numericDate("iat")
	if off := issued - now.Unix(); max(off, -off) > int64(clockSlack/time.Second) {
		return fmt.Sprintf("iat_from_now=%d", off)
	}
	return ""
}

// hasValidTimestamps reports whether exp, iat and nbf are valid. A token that was issued before the sign-in started is
// invalid, because it belongs to a different sign-in.
func hasValidTimestamps(claims claimSet, now, started time.Time) bool {
	drift := int64(clockDrift / time.Second)
	issued, ok := claims.numericDate("iat")
	if !ok || issued > now.Unix()+drift || issued < started.Unix()-drift {
		return false
	}
	expires, ok := claims.numericDate("exp")
	if !ok || expires+drift <= now.Unix() || expires < issued {
		return false
	}
	if !claims.has("nbf") {
		return true
	}
	from, ok := claims.numericDate("nbf")
	return ok && from <= now.Unix()+drift
}

// hashMatches reports whether the at_hash or c_hash claim matches the given value. The claim must equal the left half
// of the value's hash (Core §3.1.3.6). An absent claim counts as a match.
func hashMatches(claims claimSet, name, alg, value string) bool {
	if !claims.has(name) {
		return true
	}
	got, _ := claims.stringClaim(name)
	suite, ok := provider.LookupAlgorithm(alg)
	if !ok {
		return false
	}
	h := suite.Hash.New()
	h.Write([]byte(value))
	want := base64.RawURLEncoding.EncodeToString(h.Sum(nil)[:suite.Hash.Size()/2])
	return subtle.ConstantTimeCompare([]byte(got), []byte(want)) == 1
}
