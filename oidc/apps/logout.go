package apps

import (
	"context"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// LogoutResult is what a logout request of an application comes to.
type LogoutResult struct {
	// NeedsConfirmation: the person has to say that this is wanted, because no ID token of this very session confirms it.
	NeedsConfirmation bool
	// OtherSession: the logout is about a session that this browser does not have. The browser's own session, if any, must stay.
	OtherSession bool
	// Location is the application's address to go to when the session has ended; empty: stay here.
	Location string
	// SealedLocation is Location for a browser that first goes to its identity provider: to be kept there and given to Onward when it is
	// back. Empty where there is no Location, or where it does not fit a cookie.
	SealedLocation string
	// Application and Person are what to call them when asking; Application is empty where none is named.
	Application string
	DisplayName string
	// Parameters are to be sent back with the answer.
	Parameters url.Values
}

// fieldSession is the parameter of the question's form that has a sealed hinted.
const fieldSession = "session"

// logoutTarget is the session of an id_token_hint that the person is asked about. The form has it in place of the token, which names the
// person.
type logoutTarget struct {
	Session      directory.SessionID `json:"sid"`
	OtherSession bool                `json:"elsewhere,omitempty"`
}

// postLogoutRedirect is where an application wants a browser after a logout, sealed.
type postLogoutRedirect struct {
	Application directory.ApplicationID `json:"app"`
	Redirect    string                  `json:"uri"`
	State       string                  `json:"state,omitempty"`
	Expires     directory.Time          `json:"exp"`
}

func (r *postLogoutRedirect) location() string {
	query := make(url.Values)
	if r.State != "" {
		query.Set("state", r.State)
	}
	return withQuery(r.Redirect, query)
}

// Logout judges a logout request (OpenID Connect RP-Initiated Logout §2) of a browser with this session cookie. The caller ends
// the browser's session, or asks and calls ConfirmLogout. Errors: *authserver.Error without Redirect; KindUnavailable.
func (s *Service) Logout(ctx context.Context, session string, values url.Values) (res LogoutResult, err error) {
	defer s.countRequest("logout", &err)
	if authErr := authserver.RejectDuplicates(values); authErr != nil {
		return LogoutResult{}, authErr
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return LogoutResult{}, err
	}
	hint, verified := s.verifyIDTokenHint(view, values.Get("id_token_hint"))
	id := directory.ApplicationID(values.Get("client_id"))
	switch {
	case verified && id != "" && id != hint.Audience:
		return LogoutResult{}, authserver.NewError(authserver.CodeInvalidRequest, "client_id is not the application of id_token_hint")
	case verified:
		id = hint.Audience
	}
	if authErr := s.setPostLogoutRedirect(view, id, values, &res); authErr != nil {
		return LogoutResult{}, authErr
	}
	principal, err := s.Resolve(ctx, session)
	if err != nil && directory.KindOf(err) != directory.KindUnauthenticated {
		return LogoutResult{}, err
	}
	if err == nil {
		res.NeedsConfirmation = !verified || hint.Session != principal.Session.ID
		res.DisplayName = principal.User.DisplayName
	}
	if !verified || err == nil && !res.NeedsConfirmation {
		return res, nil
	}
	other, err := s.findLiveSession(ctx, hint.Session)
	if err != nil || other == nil {
		return res, err
	}
	// ID tokens appear in addresses and logs, so following a link that has one must not end a session.
	res.NeedsConfirmation = true
	if principal.Session == nil || principal.Session.Organization != other.Organization || principal.Session.User != other.User {
		res.OtherSession, res.DisplayName = true, ""
	}
	sealed, err := sealJSON(s.logouts, logoutTarget{other.ID, res.OtherSession}, fieldSession)
	res.Parameters.Set(fieldSession, sealed)
	return res, err
}

// ConfirmLogout takes the Parameters of a question that the person has confirmed, and ends the session of the request's
// id_token_hint. The caller ends the browser's session, unless Elsewhere is set. Errors: as for Logout.
func (s *Service) ConfirmLogout(ctx context.Context, session string, values url.Values) (LogoutResult, error) {
	res, err := s.Logout(ctx, session, values)
	if err != nil || !values.Has(fieldSession) {
		return res, err
	}
	var target logoutTarget
	if openJSON(s.logouts, values.Get(fieldSession), fieldSession, &target) != nil {
		return LogoutResult{}, authserver.NewError(authserver.CodeInvalidRequest, "the form is damaged; sign out again")
	}
	res.OtherSession = target.OtherSession
	other, err := s.findLiveSession(ctx, target.Session)
	if err != nil || other == nil {
		return res, err
	}
	result, err := s.Proposer.Propose(ctx, command.Command{
		Organization: other.Organization, Actor: "user:" + string(other.User), Payload: &command.CloseSession{Hash: other.Hash},
	})
	if err != nil {
		return LogoutResult{}, err
	}
	return res, result.Err()
}

// findLiveSession finds a session by its id. It returns nil if the session has ended. Errors: KindUnavailable.
func (s *Service) findLiveSession(ctx context.Context, id directory.SessionID) (*directory.Session, error) {
	view, found, err := s.findInView(ctx, func(view *state.View) bool {
		session, ok := view.SessionByID(id)
		return ok && !session.Expired(s.now())
	})
	if !found {
		return nil, err
	}
	session, _ := view.SessionByID(id)
	return session, nil
}

// setPostLogoutRedirect finds out where to go afterwards.
func (s *Service) setPostLogoutRedirect(view *state.View, id directory.ApplicationID, values url.Values, res *LogoutResult) *authserver.Error {
	res.Parameters = make(url.Values)
	application, known := view.Application(id)
	if known {
		res.Application = application.Name
		res.Parameters.Set("client_id", string(id))
	}
	redirect, stateParam := values.Get("post_logout_redirect_uri"), values.Get("state")
	if redirect == "" {
		return nil
	}
	if !known || !application.IsRegisteredURI(application.LogoutURIs, redirect) {
		return authserver.NewError(authserver.CodeInvalidRequest, "post_logout_redirect_uri is not one of those that were registered for this application")
	}
	target := postLogoutRedirect{Application: id, Redirect: redirect, Expires: s.fromNow(RequestLifetime)}
	res.Parameters.Set("post_logout_redirect_uri", redirect)
	if stateParam != "" && len(stateParam) <= maxState {
		res.Parameters.Set("state", stateParam)
		target.State = stateParam
	}
	res.Location = target.location()
	if sealed, err := sealJSON(s.logouts, target, ""); err == nil && len(sealed) <= maxPendingSize {
		res.SealedLocation = sealed
	}
	return nil
}

// ResumeLogout returns where a browser goes that was at its identity provider to be signed out: the Location of what was kept, if it is
// not older than RequestLifetime and the application still has that address; else nothing.
func (s *Service) ResumeLogout(ctx context.Context, sealed string) string {
	var target postLogoutRedirect
	if err := openJSON(s.logouts, sealed, "", &target); err != nil || s.now() >= target.Expires {
		return ""
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return ""
	}
	application, ok := view.Application(target.Application)
	if !ok || !application.IsRegisteredURI(application.LogoutURIs, target.Redirect) {
		return ""
	}
	return target.location()
}
