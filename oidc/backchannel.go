package oidc

import (
	"context"
	"strings"
	"time"
	"unicode"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	logoutEvent = "http://schemas.openid.net/event/backchannel-logout"
	logoutType  = "logout+jwt"
	// logoutLife is the maximum age of a logout token with exp: a provider repeats a token that got no response.
	logoutLife = 30 * time.Minute
	// logoutMaxAge is the maximum age of a logout token without exp.
	logoutMaxAge = 2 * time.Minute

	maxTokenID   = 255
	maxSessionID = 255
)

// BackchannelLogout ends the sessions that a provider reports as signed out (OpenID Connect Back-Channel Logout 1.0 §2.6):
// those of its session if the token names one, otherwise those of its subject, in both cases only sessions opened through this
// connection. It succeeds if there are none left. A token is accepted once in the region; if the provider repeats it because
// the response was lost, that succeeds unless the person has signed in since. The error is a *Refusal: of ClassUnavailable if
// the provider may send the same token again, and ReasonProviderDown or ReasonProviderUnreadable if the provider's keys could
// not be loaded.
func (s *Service) BackchannelLogout(ctx context.Context, id directory.ConnectionID, token string) error {
	return s.told(ctx, meansBackchannel, id, s.backchannelLogout(ctx, id, token))
}

func (s *Service) backchannelLogout(ctx context.Context, id directory.ConnectionID, token string) *Refusal {
	_, connection, refusal := s.serving(ctx, id)
	if refusal != nil {
		return refusal
	}
	claims, signed, refusal := s.verifyStatement(ctx, connection, token, logoutType)
	if refusal != nil {
		return refusal
	}
	notice, reason := readLogout(claims, s.deps.Now(), connection)
	if reason != "" {
		return refuse(reason, nil)
	}
	if signed.strays(connection) { // no offer: owners would accept an algorithm that sign-ins do not use
		return refuse(ReasonAlgorithmChanged, nil)
	}
	refusal = s.endSessions(ctx, connection, &command.EndSessions{
		Connection: connection.ID, Subject: notice.subject, ProviderSID: notice.session, Cause: "back-channel logout",
		Once:       onceFor(logoutType, connection.ID, notice.id),
		OnceExpiry: rememberUntil(notice.ends),
	})
	return s.sentAgain(ctx, id, refusal, func(o *state.Organization) bool {
		return len(o.SessionsThrough(connection.ID, notice.subject, notice.session)) == 0
	})
}

// sentAgain turns a repeated request into a success if its effect still holds. Providers repeat a request whose response was lost.
func (s *Service) sentAgain(ctx context.Context, id directory.ConnectionID, refusal *Refusal, done func(*state.Organization) bool) *Refusal {
	if refusal == nil || refusal.Reason != ReasonReplayed {
		return refusal
	}
	if o, _, gone := s.serving(ctx, id); gone != nil || !done(o) {
		return refusal
	}
	return nil
}

// serving returns an enabled connection and its organization from a confirmed view. It is for requests from a provider, which a node
// that is cut off must not answer from stale data.
func (s *Service) serving(ctx context.Context, id directory.ConnectionID) (*state.Organization, *directory.Connection, *Refusal) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, refuse(ReasonUnavailable, err)
	}
	connection, ok := view.Connection(id)
	if !ok || !connection.Enabled {
		return nil, nil, refuse(ReasonNoConnection, nil)
	}
	o, ok := view.Organization(connection.Organization)
	if !ok {
		return nil, nil, refuse(ReasonNoConnection, nil)
	}
	return o, connection, nil
}

// verifyStatement verifies a provider's JWT that is not an ID token. Format and signature follow the rules for ID tokens; the caller
// checks the claims and the connection's pinned algorithm.
func (s *Service) verifyStatement(ctx context.Context, connection *directory.Connection, raw, kind string) (claimSet, signature, *Refusal) {
	var signed signature
	if len(raw) > maxStatement || strings.Count(raw, ".") != 2 {
		return nil, signed, refuse(ReasonTokenForm, &tokenError{size: len(raw)}) // before the provider is asked for anything
	}
	meta, refusal := s.metadata(ctx, connection.Issuer)
	if refusal != nil {
		return nil, signed, refusal
	}
	p := s.providers.Of(connection.Issuer)
	leave, ok := p.Enter()
	if !ok {
		return nil, signed, refuse(ReasonProviderBusy, nil)
	}
	defer leave()
	meta = announcement(ctx, p, connection, meta, raw)
	alg, id, refusal := checkForm(raw, meta.Algorithms, kind)
	if refusal != nil {
		return nil, signed, refusal
	}
	keys := p.Keys(alg, id)
	payload, err := keys.VerifySignature(ctx, raw)
	switch {
	case keys.Down != nil:
		return nil, signed, refuse(troubleWith(keys.Down), keys.Down)
	case err != nil:
		return nil, signed, refuse(ReasonTokenSignature, err)
	}
	claims, err := parseClaims(payload)
	if err != nil {
		return nil, signed, refuse(ReasonTokenClaims, err)
	}
	return claims, signature{alg, meta.Algorithms}, nil
}

// logoutNotice is what a logout token says.
type logoutNotice struct {
	id, subject, session string
	ends                 time.Time // by the provider's clock
}

// readLogout validates the claims of a logout token (§2.4, §2.6); the reason is empty if they are acceptable.
func readLogout(claims claimSet, now time.Time, connection *directory.Connection) (logoutNotice, Reason) {
	var notice logoutNotice
	if !announcesLogout(claims) || claims.has("nonce") {
		return notice, ReasonTokenType // an ID token, or an event of another kind
	}
	if !issuedBy(claims, connection.Issuer) {
		return notice, ReasonTokenIssuer
	}
	if !issuedTo(claims, connection.ClientID) {
		return notice, ReasonTokenAudience
	}
	var ok bool
	if notice.ends, ok = logoutEnd(claims, now); !ok {
		return notice, ReasonTokenTime
	}
	if notice.id, ok = named(claims, "jti", maxTokenID); !ok {
		return notice, ReasonTokenClaims
	}
	for _, name := range []struct {
		claim string
		limit int
		value *string
	}{{"sub", maxSubject, &notice.subject}, {"sid", maxSessionID, &notice.session}} {
		if *name.value, ok = named(claims, name.claim, name.limit); !ok && claims.has(name.claim) {
			return notice, ReasonTokenSubject
		}
	}
	if notice.subject == "" && notice.session == "" {
		return notice, ReasonTokenSubject
	}
	return notice, ""
}

// announcesLogout looks for the event: a member of that name which is an object.
func announcesLogout(claims claimSet) bool {
	events, err := parseClaims(claims["events"])
	if err != nil {
		return false
	}
	_, err = parseClaims(events[logoutEvent])
	return err == nil
}

// addressed reports whether the token is for this one audience and no other.
func addressed(claims claimSet, audience string) bool {
	list := claims.audience()
	return len(list) == 1 && list[0] == audience
}

// logoutEnd validates the times of a logout token, and returns when it expires.
func logoutEnd(claims claimSet, now time.Time) (time.Time, bool) {
	if !claims.has("exp") {
		issued, ok := issuedWithin(claims, now, logoutMaxAge+clockDrift)
		return issued.Add(logoutMaxAge), ok
	}
	issued, ok := issuedWithin(claims, now, logoutLife)
	return issued.Add(logoutLife), ok && unexpired(claims, now)
}

// issuedWithin checks that iat is within the maximum age, and checks nbf if it is present.
func issuedWithin(claims claimSet, now time.Time, maxAge time.Duration) (time.Time, bool) {
	seconds, ok := claims.seconds("iat")
	issued := time.Unix(seconds, 0)
	if !ok || issued.After(now.Add(clockDrift)) || issued.Before(now.Add(-maxAge)) {
		return time.Time{}, false
	}
	if !claims.has("nbf") {
		return issued, true
	}
	from, ok := claims.seconds("nbf")
	return issued, ok && !time.Unix(from, 0).After(now.Add(clockDrift))
}

func unexpired(claims claimSet, now time.Time) bool {
	expires, ok := claims.seconds("exp")
	return ok && time.Unix(expires, 0).Add(clockDrift).After(now)
}

// named reads a claim that is the name of something: 1 to limit bytes without control characters.
func named(claims claimSet, claim string, limit int) (string, bool) {
	value, ok := claims.text(claim)
	if !ok || value == "" || len(value) > limit || strings.ContainsFunc(value, unicode.IsControl) {
		return "", false
	}
	return value, true
}

// onceFor returns the key under which the ledger records that a provider's token was used.
func onceFor(kind string, id directory.ConnectionID, token string) directory.Hash {
	return seal.HashToken(kind + "\x00" + string(id) + "\x00" + token)
}

// rememberUntil returns how long that record is kept: until no node accepts the token, whatever the clock skew.
func rememberUntil(end time.Time) directory.Time {
	return directory.Time(end.Add(clockDrift + rememberSlack).UnixMicro())
}

// endSessions writes the command of a logout that a provider asked for.
func (s *Service) endSessions(ctx context.Context, connection *directory.Connection, end *command.EndSessions) *Refusal {
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: connection.Organization,
		Actor:        "connection:" + string(connection.ID),
		Payload:      end,
	})
	if err != nil {
		return refuse(ledgerReason(err), err)
	}
	return nil
}
