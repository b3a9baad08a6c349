package oidc

import (
	"context"
	"crypto/subtle"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

const (
	// LogoutStateLifetime is how long a browser may be at its provider for a logout.
	LogoutStateLifetime = 10 * time.Minute

	logoutDiscoveryTimeout = 3 * time.Second // for the discovery document; a logout must not wait for a provider that is down
	maxSealedHint          = 3500            // bytes of the cookie's value; browsers keep 4,096 of a cookie
)

// LogoutRedirect is where a browser goes after its session has ended here, for its provider to end its own.
type LogoutRedirect struct {
	URL   string // empty: nowhere, the provider announces no logout
	State string // for the cookie LogoutStateCookie, MaxAge LogoutStateLifetime
	Local bool   // the session was opened without a provider
}

// LogoutStateCookie names the cookie that a browser keeps while it is at its provider for a logout.
func (s *Service) LogoutStateCookie() string { return s.cookieName("domicile_logout") }

// HintCookie names the cookie that holds what SignedIn.LogoutHint gives.
func (s *Service) HintCookie() string { return s.cookieName("domicile_hint") }

// SignOut ends the session of a cookie, as Close does, and then says where the provider ends its own (OpenID Connect
// RP-Initiated Logout 1.0 §2). The hint is the value of HintCookie, empty if there is none. The error is a *directory.Error
// of KindUnavailable: then the session may still be open.
func (s *Service) SignOut(ctx context.Context, cookieValue, hint string) (LogoutRedirect, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err == nil {
		err = s.Close(ctx, cookieValue)
	}
	if err != nil {
		s.countLogout(logoutBrowser, string(ReasonUnavailable))
		return LogoutRedirect{}, err
	}
	s.countLogout(logoutBrowser, "ok")
	session, ok := view.Session(seal.HashToken(cookieValue))
	if !ok {
		return LogoutRedirect{}, nil
	}
	if session.Kind != directory.SessionSSO {
		return LogoutRedirect{Local: true}, nil
	}
	connection, ok := view.Connection(session.Connection)
	if !ok || !connection.Enabled {
		return LogoutRedirect{}, nil
	}
	return s.buildLogoutRedirect(ctx, connection, session.ID, hint), nil
}

// buildLogoutRedirect builds the logout request to the provider. If that fails, the person is still signed out here.
func (s *Service) buildLogoutRedirect(ctx context.Context, connection *directory.Connection, session directory.SessionID, hint string) LogoutRedirect {
	ctx, cancel := context.WithTimeout(ctx, logoutDiscoveryTimeout)
	defer cancel()
	meta, refusal := s.metadata(ctx, connection.Issuer)
	if refusal != nil || !s.providers.IsValidEndpoint(meta.EndSessionEndpoint) {
		return LogoutRedirect{}
	}
	state := seal.RandomText(32)
	query := url.Values{
		"client_id":                {connection.ClientID},
		"post_logout_redirect_uri": {s.deps.Region.SignedOutURI()},
		"state":                    {state},
	}
	if token, ok := s.openHint(session, connection.Issuer, hint); ok {
		query.Set("id_token_hint", token)
	}
	separator := "?"
	if strings.Contains(meta.EndSessionEndpoint, "?") {
		separator = "&"
	}
	return LogoutRedirect{URL: meta.EndSessionEndpoint + separator + query.Encode(), State: state}
}

// RecordLogoutReturn records that a browser is back from its provider's logout. It compares the returned state with the value of LogoutStateCookie,
// and reports whether they belong to different logouts. No session depends on it: it ended before the browser left.
func (s *Service) RecordLogoutReturn(stateParam, cookieValue string) (mismatch bool) {
	switch {
	case stateParam == "" || cookieValue == "":
		s.countLogout(logoutReturn, "no_state")
	case subtle.ConstantTimeCompare([]byte(stateParam), []byte(cookieValue)) != 1:
		s.countLogout(logoutReturn, "other_state")
		return true
	default:
		s.countLogout(logoutReturn, "ok")
	}
	return false
}

// sealHint encrypts an ID token for the cookie HintCookie: it opens in this region only, and for this session with this
// provider only. A token that is too long for a cookie gives no hint.
func (s *Service) sealHint(session directory.SessionID, issuer, token string) string {
	if token == "" {
		return ""
	}
	value := s.hints.SealText([]byte(token), s.hintAAD(session, issuer))
	if len(value) > maxSealedHint {
		return ""
	}
	return value
}

func (s *Service) openHint(session directory.SessionID, issuer, value string) (string, bool) {
	if value == "" || len(value) > maxSealedHint {
		return "", false
	}
	token, err := s.hints.OpenText(value, s.hintAAD(session, issuer))
	return string(token), err == nil
}

func (s *Service) hintAAD(session directory.SessionID, issuer string) []byte {
	return []byte(s.HintCookie() + "\x00" + string(session) + "\x00" + issuer)
}

// FrontchannelLogout ends the sessions that belong to one session at a provider, which calls this in a frame of its own page
// (OpenID Connect Front-Channel Logout 1.0 §2). The caller is not authenticated: to end a session one must know the provider's
// id for it. It returns the origin that may frame the response, which is the same whether or not there was such a session. The
// error is a *Refusal.
func (s *Service) FrontchannelLogout(ctx context.Context, id directory.ConnectionID, query url.Values) (string, error) {
	origin, refusal := s.frontchannelLogout(ctx, id, query)
	return origin, s.reportLogout(ctx, logoutFrontchannel, id, refusal)
}

func (s *Service) frontchannelLogout(ctx context.Context, id directory.ConnectionID, query url.Values) (string, *Refusal) {
	sid := query.Get("sid")
	if len(query["iss"]) != 1 || len(query["sid"]) != 1 || sid == "" || len(sid) > maxSessionID {
		return "", refuse(ReasonRequest, nil)
	}
	o, connection, refusal := s.enabledConnection(ctx, id)
	if refusal != nil {
		return "", refusal
	}
	if query.Get("iss") != connection.Issuer {
		return "", refuse(ReasonResponseIssuer, nil)
	}
	origin := directory.Origin(connection.Issuer)
	if strings.ContainsAny(origin, " ;,*'\"") {
		origin = "'none'" // a policy is made of it
	}
	if len(o.ConnectionSessions(connection.ID, "", sid)) == 0 {
		return origin, nil // anybody can call this, so only real changes are written
	}
	return origin, s.endSessions(ctx, connection, &command.EndSessions{
		Connection: connection.ID, ProviderSID: sid, Cause: "front-channel logout",
	})
}

// logoutMethod is a way in which sessions end before their time, in metrics and logs.
type logoutMethod string

const (
	logoutBrowser      logoutMethod = "browser" // the person, here
	logoutReturn       logoutMethod = "return"  // the person, back from the provider
	logoutBackchannel  logoutMethod = "backchannel"
	logoutFrontchannel logoutMethod = "frontchannel"
	logoutRevocation   logoutMethod = "revocation"
)

// logoutOutcomes lists the outcomes of each means, besides "ok".
func logoutOutcomes() map[logoutMethod][]string {
	var tokenReasons []string
	for _, reason := range []Reason{
		ReasonNoConnection, ReasonProviderDown, ReasonProviderUnreadable, ReasonProviderBusy, ReasonTokenForm,
		ReasonTokenAlgorithm, ReasonTokenType,
		ReasonTokenSignature, ReasonTokenClaims, ReasonTokenIssuer, ReasonTokenAudience, ReasonTokenTime, ReasonReplayed,
		ReasonUnavailable, ReasonInternal,
	} {
		tokenReasons = append(tokenReasons, string(reason))
	}
	return map[logoutMethod][]string{
		logoutBrowser:     {string(ReasonUnavailable)},
		logoutReturn:      {"no_state", "other_state"},
		logoutBackchannel: append([]string{string(ReasonTokenSubject)}, tokenReasons...),
		logoutFrontchannel: {
			string(ReasonRequest), string(ReasonNoConnection), string(ReasonResponseIssuer), string(ReasonUnavailable),
			string(ReasonInternal),
		},
		logoutRevocation: append([]string{
			string(ReasonRequest), string(ReasonSubjectUnknown), string(ReasonSubjectProtected),
		}, tokenReasons...),
	}
}

// newLogoutCounter creates the counter and initializes all of its series.
func newLogoutCounter() *prometheus.CounterVec {
	counter := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "domicile_oidc_logouts_total",
		Help: "Logouts, by means (the person's browser and its return, back channel, front channel, revocation) and outcome: ok or the reason of the refusal.",
	}, []string{"how", "outcome"})
	for method, outcomes := range logoutOutcomes() {
		for _, outcome := range append(outcomes, "ok") {
			counter.WithLabelValues(string(method), outcome)
		}
	}
	return counter
}

func (s *Service) countLogout(method logoutMethod, outcome string) {
	s.deps.Metrics.logouts.WithLabelValues(string(method), outcome).Inc()
}

// reportLogout counts and logs a logout that a provider asked for, and returns the refusal as an error.
func (s *Service) reportLogout(ctx context.Context, method logoutMethod, id directory.ConnectionID, refusal *Refusal) error {
	s.countLogout(method, outcomeLabel(refusal))
	if refusal != nil {
		s.logRefusal(ctx, "logout refused", refusal, id)
		return refusal
	}
	s.deps.Logger.InfoContext(ctx, "provider ended sessions", slog.String("how", string(method)), slog.String("connection", string(id)))
	return nil
}
