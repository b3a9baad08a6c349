package oidc

import (
	"context"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// Principal is the person behind a session. The records are shared and immutable.
type Principal struct {
	// Kind says how the person signed in. A session of directory.SessionBreakGlass acts for the root user, on the settings of
	// connections and nothing else: code that asks who is signed in for any other purpose has to refuse it.
	Kind         directory.SessionKind
	Person       *directory.User // the break-glass person, if the organization has a user with that address; else nil
	User         *directory.User
	Organization *directory.Organization
	Session      *directory.Session
}

// Resolve finds the user of a session cookie, in this node's memory. Only a well-formed cookie that is not found there costs a
// confirmed view: the session may have been opened on another node a moment ago. The error is a *directory.Error:
// KindUnauthenticated if the cookie is not valid (unknown, expired, ended, user not active), KindUnavailable if this node is
// cut off and cannot know. Answer the latter with 503, never with 401.
func (s *Service) Resolve(ctx context.Context, cookieValue string) (Principal, error) {
	principal, ok, err := s.resolveWithFreshness(ctx, cookieValue, state.Local())
	if err == nil && !ok && strings.HasPrefix(cookieValue, s.SessionPrefix()) {
		principal, ok, err = s.resolveWithFreshness(ctx, cookieValue, state.Confirmed())
	}
	if err != nil {
		s.deps.Metrics.checkUnavailable.Inc()
		return Principal{}, err
	}
	if !ok {
		s.deps.Metrics.checkRefused.Inc()
		return Principal{}, directory.Errorf(directory.KindUnauthenticated, "", "nobody is signed in")
	}
	s.deps.Metrics.checkOK.Inc()
	return principal, nil
}

// SessionPrefix is what every session cookie of this region begins with.
func (s *Service) SessionPrefix() string { return "dom_" + s.deps.Identity.Region + "_session_" }

func (s *Service) resolveWithFreshness(ctx context.Context, cookieValue string, f state.Freshness) (Principal, bool, error) {
	view, err := s.deps.Viewer.View(ctx, f)
	if err != nil {
		return Principal{}, false, err
	}
	principal, ok := s.lookupSession(view, cookieValue)
	return principal, ok, nil
}

func (s *Service) lookupSession(view *state.View, cookieValue string) (Principal, bool) {
	if cookieValue == "" || len(cookieValue) > 200 {
		return Principal{}, false
	}
	now := s.now()
	session, ok := view.Session(seal.HashToken(cookieValue))
	if !ok || session.Expired(now) {
		return Principal{}, false
	}
	o, ok := view.Organization(session.Organization)
	if !ok {
		return Principal{}, false
	}
	user, ok := o.UserByNumber(session.UserNumber)
	if !ok || !user.Active {
		return Principal{}, false
	}
	s.touch(session, now)
	principal := Principal{Kind: session.Kind, User: user, Organization: o.Record(), Session: session}
	if session.Kind == directory.SessionBreakGlass {
		for person := range o.UsersByEmail(session.Email) {
			principal.Person = person
			break
		}
	}
	return principal, true
}

// Close ends the session of a cookie, on every node as soon as it applies. One that is not there is a no-op. The error is
// a *directory.Error of KindUnavailable: then the session may still be open.
func (s *Service) Close(ctx context.Context, cookieValue string) error {
	if cookieValue == "" {
		return nil
	}
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	hash := directory.Hash(seal.HashToken(cookieValue))
	session, ok := view.Session(hash)
	if !ok {
		return nil
	}
	_, err = propose(ctx, s.deps.Proposer, command.Command{
		Organization: session.Organization,
		Actor:        "user:" + string(session.User),
		Payload:      &command.CloseSession{Hash: hash},
	})
	return err
}
