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

	"domicile/oidc/provider"
)

const (
	maxTokenSize       = 256 << 10 // enough for people in a thousand groups, which are ignored
	maxProviderJWTSize = 32 << 10  // of a provider's other JWTs
	maxSubject         = 255       // Core §2

	// clockDrift is how far a provider's clock may be from ours. The nonce, not the time, ties a token to its sign-in.
	clockDrift = 5 * time.Minute
	// clockSlack is by how much two moments of one clock may be in the wrong order.
	clockSlack = 60 * time.Second
)

// tokenExpectations is what an ID token has to match.
type tokenExpectations struct {
	issuer, clientID, nonce string
	algorithms              []string
	started                 time.Time // of the sign-in
	accessToken, code       string    // for at_hash and c_hash
	maxAge                  int64     // seconds that were asked for; 0: none
	acrValues               []string  // acr values of which one was asked for; none: any will do
}

// verifyToken is the one place where an ID token is validated (Core §3.1.3.7). go-oidc checks signature, issuer and audience. This
// function checks everything else, and repeats those checks, so that the reason of a refusal is known and a change in the library
// cannot let anybody in. Times are checked only here, against the provider's clock.
//
// The pinned algorithm is checked afterwards (Service.checkPinnedAlgorithm): only an otherwise valid token shows that the provider offers another
// one.
func (s *Service) verifyToken(ctx context.Context, p *provider.Provider, raw string, want tokenExpectations) (claims claimSet, alg string, refusal *Refusal) {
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
		return nil, "", refuse(providerErrorReason(keys.LoadErr), keys.LoadErr)
	case keys.Payload == nil:
		return nil, "", refuse(ReasonTokenSignature, &tokenError{size: len(raw), cause: err})
	}
	claims, parseErr := parseClaims(keys.Payload)
	if parseErr != nil {
		return nil, "", refuse(ReasonTokenClaims, &tokenError{size: len(raw), cause: parseErr})
	}
	if reason := validateIDTokenClaims(claims, alg, now, want); reason != "" {
		return nil, "", refuse(reason, &tokenError{len(raw), claims, now, err})
	}
	if err != nil {
		return nil, "", refuse(ReasonTokenClaims, &tokenError{len(raw), claims, now, err})
	}
	return claims, alg, nil
}

// tokenError describes a refused token in numbers.
type tokenError struct {
	size   int      // bytes
	claims claimSet // nil: they were not read
	now    time.Time
	cause  error
}

// Error implements error without revealing the token.
func (e *tokenError) Error() string { return "the token is not acceptable" }

// Unwrap returns the cause.
func (e *tokenError) Unwrap() error { return e.cause }

// LogAttrs returns the size, how many audiences there are, and the times, in seconds from our clock.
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

// checkTokenFormat looks at the token before any key is touched: compact serialization, size, algorithm, type. A token may always
// be of no type or of type JWT, and of the types that are named besides.
func checkTokenFormat(raw string, algorithms []string, types ...string) (alg, keyID string, refusal *Refusal) {
	if len(raw) > maxTokenSize || strings.Count(raw, ".") != 2 {
		return "", "", refuse(ReasonTokenForm, &tokenError{size: len(raw)})
	}
	header, err := parseHeader(raw)
	if err != nil {
		return "", "", refuse(ReasonTokenForm, &tokenError{size: len(raw), cause: err})
	}
	alg, _ = header.stringClaim("alg")
	if _, ok := provider.LookupAlgorithm(alg); !ok || !slices.Contains(algorithms, alg) {
		return "", "", refuse(ReasonTokenAlgorithm, nil)
	}
	typ, _ := header.stringClaim("typ")
	isTyp := func(known string) bool { return strings.EqualFold(typ, known) }
	if header.has("typ") && !isTyp("JWT") && !slices.ContainsFunc(types, isTyp) {
		return "", "", refuse(ReasonTokenType, nil)
	}
	if header.has("crit") {
		return "", "", refuse(ReasonTokenForm, nil)
	}
	keyID, ok := header.stringClaim("kid")
	if header.has("kid") && !ok {
		return "", "", refuse(ReasonTokenForm, nil)
	}
	return alg, keyID, nil
}

// parseHeader reads a token's header, before any verification.
func parseHeader(raw string) (claimSet, error) {
	head, _, _ := strings.Cut(raw, ".")
	text, err := base64.RawURLEncoding.DecodeString(head)
	if err != nil {
		return nil, err
	}
	return parseClaims(text)
}

// validateIDTokenClaims returns the reason why the claims are not acceptable, empty if they are.
func validateIDTokenClaims(claims claimSet, alg string, now time.Time, want tokenExpectations) Reason {
	if claims.has("events") {
		return ReasonTokenType // a logout token or security event (RFC 8417), not an ID token
	}
	if !issuedBy(claims, want.issuer) {
		return ReasonTokenIssuer
	}
	if !issuedTo(claims, want.clientID) {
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

// issuedBy reports whether the token's issuer is this one. Google may omit the scheme of its own, as it documents.
func issuedBy(claims claimSet, issuer string) bool {
	iss, _ := claims.stringClaim("iss")
	return iss == issuer || issuer == googleIssuer && "https://"+iss == googleIssuer
}

const googleIssuer = "https://accounts.google.com"

// issuedTo reports whether a token was issued to a client. A token may have further audiences if it names its authorized party
// (Core §3.1.3.7, steps 3 to 5): a token that another client requested names that client, or none.
func issuedTo(claims claimSet, client string) bool {
	audience := claims.audience()
	party, _ := claims.stringClaim("azp")
	return slices.Contains(audience, client) && (party == client || !claims.has("azp") && len(audience) == 1)
}

// validateAuthentication checks that the person authenticated as requested (Core §3.1.3.7 steps 12 and 13), and that the provider's
// session has not ended.
func validateAuthentication(claims claimSet, now time.Time, want tokenExpectations) Reason {
	slack := int64(clockSlack / time.Second)
	drift := estimateDrift(claims, now, want.started)
	authTime, ok := claims.numericDate("auth_time")
	if claims.has("auth_time") && (!ok || authTime > now.Unix()+max(drift, 0)+slack) {
		return ReasonTokenAuthTime
	}
	// The provider judges the age when it is asked, which was after the sign-in began.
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

// estimateDrift estimates by how many seconds the provider's clock is ahead of ours, negative if it is behind: a token that has just arrived
// was issued between the start of the sign-in and now.
func estimateDrift(claims claimSet, now, started time.Time) int64 {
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

// formatClockOffset returns the provider's clock offset, if it is more than network delay can explain.
func formatClockOffset(claims claimSet, now time.Time) string {
	issued, _ := claims.numericDate("iat")
	if off := issued - now.Unix(); max(off, -off) > int64(clockSlack/time.Second) {
		return fmt.Sprintf("iat_from_now=%d", off)
	}
	return ""
}

// hasValidTimestamps checks exp, iat and nbf. A token made before the sign-in began belongs to another one.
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

// hashMatches checks at_hash or c_hash where the provider sent one (Core §3.1.3.6): the left half of the value's hash.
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
