package apps

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// logoutToken holds the claims of a logout token (OpenID Connect Back-Channel Logout §2.4).
type logoutToken struct {
	Issuer   string                  `json:"iss"`
	Audience directory.ApplicationID `json:"aud"`
	Subject  string                  `json:"sub"`
	Session  string                  `json:"sid"`
	ID       string                  `json:"jti"`
	Issued   int64                   `json:"iat"`
	Expires  int64                   `json:"exp"`
	Events   map[string]struct{}     `json:"events"`
}

const eventLogout = "http://schemas.openid.net/event/backchannel-logout"

// buildLogoutRequest builds the request that notifies an application that a session has ended. It returns the URL and
// the form body. The URL is empty if the application was deleted or has no back-channel logout URI. Each call creates a
// new token, because applications reject tokens that they have seen before. The call may fail with KindUnavailable.
func (s *Service) buildLogoutRequest(ctx context.Context, message *directory.Message) (uri, form string, err error) {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", "", err
	}
	application, ok := view.Application(message.Application)
	if !ok || application.BackChannelURI == "" {
		return "", "", nil
	}
	now := s.now()
	token, err := s.sign(view, application.SigningKeyUse(), typeLogoutToken, logoutToken{
		Issuer:   s.issuer,
		Audience: application.ID,
		Subject:  message.Subject,
		Session:  message.Detail,
		ID:       s.NewID(),
		Issued:   unixSeconds(now),
		Expires:  unixSeconds(s.timeFromNow(TokenLifetime)),
		Events:   map[string]struct{}{eventLogout: {}},
	})
	if err != nil {
		return "", "", err
	}
	return application.BackChannelURI, url.Values{"logout_token": {token}}.Encode(), nil
}

// DeliverLogout notifies an application that a session has ended (Back-Channel Logout §2.5). It returns nil if the
// application was notified or needs no notification. On error, the caller should retry. The error has KindInvalid if
// the application is healthy but rejected this particular logout.
func (s *Service) DeliverLogout(ctx context.Context, message *directory.Message) (err error) {
	defer func() {
		outcome := "ok"
		if err != nil {
			outcome = "failed"
		}
		s.outcomes.WithLabelValues("backchannel_logout", outcome).Inc()
	}()
	uri, form, err := s.buildLogoutRequest(ctx, message)
	if err != nil || uri == "" {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, uri, strings.NewReader(form))
	if err != nil {
		return fmt.Errorf("application %s: invalid back-channel logout URI", message.Application)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := s.HTTP.Do(req)
	if err != nil {
		return fmt.Errorf("application %s: %w", message.Application, err)
	}
	_ = resp.Body.Close() // The status suffices. net/http briefly drains the body in the background, to reuse the connection.
	switch status := resp.StatusCode; {
	case status/100 == 2:
		return nil
	case status/100 == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests:
		return directory.Errorf(directory.KindInvalid, "",
			"application %s responded to a logout request with status %d", message.Application, status)
	}
	return fmt.Errorf("application %s responded to a logout request with status %d", message.Application, resp.StatusCode)
}
