package oidc

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// causeSelf is why a session ended, in audit.
const causeSelf = "person"

// Sessions lists the sessions of the signed-in person, oldest first, including the current one. The error is a *directory.Error:
// KindForbidden for a break-glass session, KindUnavailable.
func (s *Service) Sessions(ctx context.Context, principal Principal) ([]*directory.Session, error) {
	if principal.Kind == directory.SessionBreakGlass {
		return nil, directory.Errorf(directory.KindForbidden, "", "a break-glass session is for the settings of connections only")
	}
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, err
	}
	o, ok := view.Organization(principal.Organization.ID)
	if !ok {
		return nil, nil
	}
	var sessions []*directory.Session
	for session := range o.SessionsOf(principal.User.Number) {
		if !session.Expired(s.now()) {
			sessions = append(sessions, session)
		}
	}
	return sessions, nil
}

// EndSession ends one session of the signed-in person, on every node as soon as it applies. The error is a *directory.Error:
// KindNotFound if the person has no such session; otherwise see Sessions.
func (s *Service) EndSession(ctx context.Context, principal Principal, id directory.SessionID) error {
	sessions, err := s.Sessions(ctx, principal)
	if err != nil {
		return err
	}
	for _, session := range sessions {
		if session.ID == id {
			return s.endOwnSession(ctx, principal, id)
		}
	}
	return directory.Errorf(directory.KindNotFound, "", "you have no session with this id")
}

// EndOtherSessions ends all sessions of the signed-in person except the current one, and counts them. After an error, some may have
// ended. Errors: see Sessions.
func (s *Service) EndOtherSessions(ctx context.Context, principal Principal) (int, error) {
	sessions, err := s.Sessions(ctx, principal)
	if err != nil {
		return 0, err
	}
	ended := 0
	for _, session := range sessions {
		if session.ID == principal.Session.ID {
			continue
		}
		if err := s.endOwnSession(ctx, principal, session.ID); err != nil {
			return ended, err
		}
		ended++
	}
	return ended, nil
}

func (s *Service) endOwnSession(ctx context.Context, principal Principal, id directory.SessionID) error {
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: principal.Organization.ID, Actor: "user:" + string(principal.User.ID),
		Payload: &command.EndSessions{ID: id, User: principal.User.ID, Cause: causeSelf},
	})
	return err
}
