package apps

import (
	"context"
	"net/url"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Goodbye is what a logout request of an application comes to.
type Goodbye struct {
	// Ask: the person has to say that this is wanted, because no ID token of this very session confirms it.
	Ask bool
	// Elsewhere: the logout is about a session that this browser does not have. The browser's own session, if any, must stay.
	Elsewhere bool
	// Location is the application's address to go to when the session has ended; empty: stay here.
	Location string
	// Kept is Location for a browser that first goes to its identity provider: to be kept there and given to Onward when it is
	// back. Empty where there is no Location, or where it does not fit a cookie.
	Kept string
	// Application and Person are what to call them when asking; Application is empty where none is named.
	Application string
	Person      string
	// Parameters are to be sent back with the answer.
	Parameters url.Values
}

// fieldSession is the parameter of the question's form that has a sealed hinted.
const fieldSession = "session"

// hinted is the session of an id_token_hint that the person is asked about. The form has it in place of the token, which names the
// person.
type hinted struct {
	Session   directory.SessionID `json:"sid"`
	Elsewhere bool                `json:"elsewhere,omitempty"`
}

// farewell is where an application wants a browser after a logout, sealed.
type farewell struct {
	Application directory.ApplicationID `json:"app"`
	Redirect    string                  `json:"uri"`
	State       string                  `json:"state,omitempty"`
	Expires     directory.Time          `json:"exp"`
}

func (f *farewell) location() string {
	answer := make(url.Values)
	if f.State != "" {
		answer.Set("state", f.State)
	}
	return withQuery(f.Redirect, answer)
}

// Logout judges a logout request (OpenID Connect RP-Initiated Logout §2) of a browser with this session cookie. The caller ends
// the browser's session, or asks and calls ConfirmLogout. Errors: *authserver.Error without Redirect; KindUnavailable.
func (s *Service) Logout(ctx context.Context, session string, values url.Values) (bye Goodbye, err error) {
	defer s.count("logout", &err)
	if fault := authserver.Once(values); fault != nil {
		return Goodbye{}, fault
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return Goodbye{}, err
	}
	hint, verified := s.readHint(view, values.Get("id_token_hint"))
	id := directory.ApplicationID(values.Get("client_id"))
	switch {
	case verified && id != "" && id != hint.Audience:
		return Goodbye{}, authserver.Refuse(authserver.CodeInvalidRequest, "client_id is not the application of id_token_hint")
	case verified:
		id = hint.Audience
	}
	if fault := s.destination(view, id, values, &bye); fault != nil {
		return Goodbye{}, fault
	}
	who, err := s.Resolve(ctx, session)
	if err != nil && directory.KindOf(err) != directory.KindUnauthenticated {
		return Goodbye{}, err
	}
	if err == nil {
		bye.Ask = !verified || hint.Session != who.Session.ID
		bye.Person = who.User.DisplayName
	}
	if !verified || err == nil && !bye.Ask {
		return bye, nil
	}
	other, err := s.liveSession(ctx, hint.Session)
	if err != nil || other == nil {
		return bye, err
	}
	// ID tokens appear in addresses and logs, so following a link that has one must not end a session.
	bye.Ask = true
	if who.Session == nil || who.Session.Organization != other.Organization || who.Session.User != other.User {
		bye.Elsewhere, bye.Person = true, ""
	}
	sealed, err := sealText(s.farewells, hinted{other.ID, bye.Elsewhere}, fieldSession)
	bye.Parameters.Set(fieldSession, sealed)
	return bye, err
}

// ConfirmLogout takes the Parameters of a question that the person has confirmed, and ends the session of the request's
// id_token_hint. The caller ends the browser's session, unless Elsewhere is set. Errors: as for Logout.
func (s *Service) ConfirmLogout(ctx context.Context, session string, values url.Values) (Goodbye, error) {
	bye, err := s.Logout(ctx, session, values)
	if err != nil || !values.Has(fieldSession) {
		return bye, err
	}
	var asked hinted
	if openText(s.farewells, values.Get(fieldSession), fieldSession, &asked) != nil {
		return Goodbye{}, authserver.Refuse(authserver.CodeInvalidRequest, "the form is damaged; sign out again")
	}
	bye.Elsewhere = asked.Elsewhere
	other, err := s.liveSession(ctx, asked.Session)
	if err != nil || other == nil {
		return bye, err
	}
	result, err := s.Proposer.Propose(ctx, command.Command{
		Organization: other.Organization, Actor: "user:" + string(other.User), Payload: &command.CloseSession{Hash: other.Hash},
	})
	if err != nil {
		return Goodbye{}, err
	}
	return bye, result.Err()
}

// liveSession finds a session by its id. It returns nil if the session has ended. Errors: KindUnavailable.
func (s *Service) liveSession(ctx context.Context, id directory.SessionID) (*directory.Session, error) {
	view, found, err := s.find(ctx, func(view *state.View) bool {
		session, ok := view.SessionByID(id)
		return ok && !session.Expired(s.now())
	})
	if !found {
		return nil, err
	}
	session, _ := view.SessionByID(id)
	return session, nil
}

// destination finds out where to go afterwards.
func (s *Service) destination(view *state.View, id directory.ApplicationID, values url.Values, bye *Goodbye) *authserver.Error {
	bye.Parameters = make(url.Values)
	application, known := view.Application(id)
	if known {
		bye.Application = application.Name
		bye.Parameters.Set("client_id", string(id))
	}
	redirect, echo := values.Get("post_logout_redirect_uri"), values.Get("state")
	if redirect == "" {
		return nil
	}
	if !known || !application.Registered(application.LogoutURIs, redirect) {
		return authserver.Refuse(authserver.CodeInvalidRequest, "post_logout_redirect_uri is not one of those that were registered for this application")
	}
	f := farewell{Application: id, Redirect: redirect, Expires: s.after(RequestLife)}
	bye.Parameters.Set("post_logout_redirect_uri", redirect)
	if echo != "" && len(echo) <= maxState {
		bye.Parameters.Set("state", echo)
		f.State = echo
	}
	bye.Location = f.location()
	if kept, err := sealText(s.farewells, f, ""); err == nil && len(kept) <= maxKept {
		bye.Kept = kept
	}
	return nil
}

// Onward returns where a browser goes that was at its identity provider to be signed out: the Location of what was kept, if it is
// not older than RequestLife and the application still has that address; else nothing.
func (s *Service) Onward(ctx context.Context, kept string) string {
	var f farewell
	if err := openText(s.farewells, kept, "", &f); err != nil || s.now() >= f.Expires {
		return ""
	}
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return ""
	}
	application, ok := view.Application(f.Application)
	if !ok || !application.Registered(application.LogoutURIs, f.Redirect) {
		return ""
	}
	return f.location()
}
