package admin

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/service/paging"
)

// causeRevoked is the cause recorded in the audit log when a session is ended through the console or the API.
const causeRevoked = "revoked"

// listSessions returns a page of browser sessions.
func (s *Service) listSessions(ctx context.Context, call api.Call, in api.SessionQuery) (api.PersonSessions, error) {
	o, err := s.Organization(ctx, call)
	if err != nil {
		return api.PersonSessions{}, err
	}
	sessions, next, err := s.takeSessionPage(o, in, func(session *directory.Session) bool { return !session.IsAgentGrant() })
	return api.PersonSessions{NextPage: next, Sessions: collections.Map(sessions, func(s *directory.Session) api.PersonSession {
		return toAPISession(o, s)
	})}, err
}

// takeSessionPage returns a page of the active sessions that match, sorted by user and then by age, oldest first. Sessions that
// start or end between two page requests may be skipped.
func (s *Service) takeSessionPage(
	o *state.Organization, in api.SessionQuery, matches func(*directory.Session) bool,
) (page []*directory.Session, next api.NextPage, err error) {
	size, after, err := paging.Parse(in.Paging)
	if err != nil {
		return nil, next, err
	}
	last, ok := parseSessionPosition(after)
	if after != "" && !ok {
		return nil, next, paging.InvalidTokenError()
	}
	rows, err := userSessions(o, directory.ResourceID(in.User), last.user)
	if err != nil {
		return nil, next, err
	}
	now := directory.Time(s.deps.Now().UnixMicro())
	rest := collections.Filter(rows, func(session *directory.Session) bool {
		return !session.Expired(now) && (after == "" || last.isBefore(session)) && matches(session)
	})
	page, next = paging.TakePage(rest, size, func(session *directory.Session) string { return newSessionPosition(session).String() })
	return page, next, nil
}

func toAPISession(o *state.Organization, s *directory.Session) api.PersonSession {
	out := api.PersonSession{
		ID:         string(s.ID),
		User:       string(s.User),
		Kind:       s.Kind.String(),
		Connection: string(s.Connection),
		Email:      s.Email,
		Methods:    s.Methods,
		Agent:      s.Agent,
		Address:    s.Address,
		Created:    s.Created.UTC(),
		LastSeen:   s.Seen.UTCOrNil(),
		Expires:    s.EndsAt().UTC(),
		Replaced:   s.Replaced,
	}
	if user, ok := o.UserByNumber(s.UserNumber); ok {
		out.UserName = user.UserName
	}
	return out
}

// userSessions returns an iterator over a user's sessions, or if id is empty, over those of all users from a number on.
func userSessions(o *state.Organization, id directory.ResourceID, from directory.Number) (iter.Seq[*directory.Session], error) {
	if id == "" {
		return o.SessionsFrom(from), nil
	}
	user, ok := o.User(id)
	if !ok {
		return nil, userNotFoundError(id)
	}
	return o.SessionsOf(user.Number), nil
}

// sessionPosition is a pagination cursor for sessions. If two of a user's sessions started at the same time, the
// session ID breaks the tie.
type sessionPosition struct {
	user    directory.Number
	created directory.Time
	id      string
}

func newSessionPosition(s *directory.Session) sessionPosition {
	return sessionPosition{s.UserNumber, s.Created, string(s.ID)}
}

func (p sessionPosition) isBefore(s *directory.Session) bool {
	q := newSessionPosition(s)
	if p.user != q.user {
		return p.user < q.user
	}
	return p.created < q.created || p.created == q.created && p.id < q.id
}

// String returns the position in the canonical format, which is the only format that parseSessionPosition accepts.
func (p sessionPosition) String() string { return fmt.Sprintf("%d.%d.%s", p.user, p.created, p.id) }

func parseSessionPosition(text string) (sessionPosition, bool) {
	parts := strings.SplitN(text, ".", 3)
	if len(parts) != 3 {
		return sessionPosition{}, false
	}
	user, errUser := strconv.ParseUint(parts[0], 10, 32)
	created, errCreated := strconv.ParseInt(parts[1], 10, 64)
	p := sessionPosition{directory.Number(user), directory.Time(created), parts[2]}
	return p, errUser == nil && errCreated == nil && p.String() == text
}

// endSession ends one session. Each node rejects the session as soon as it has applied the command.
func (s *Service) endSession(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.None{}, err
	}
	id := directory.SessionID(call.ID)
	if session, ok := view.SessionByID(id); !ok || session.Organization != directory.OrganizationID(call.Organization) {
		return api.None{}, directory.Errorf(directory.KindNotFound, "", "session %q not found", id)
	}
	_, err = s.Propose(ctx, call, &command.EndSessions{ID: id, Cause: causeRevoked})
	return api.None{}, err
}

// endUserSessions ends all sessions of a user.
func (s *Service) endUserSessions(ctx context.Context, call api.Call, o *state.Organization, _ api.None) (api.None, error) {
	id := directory.ResourceID(call.ID)
	if _, ok := o.User(id); !ok {
		return api.None{}, userNotFoundError(id)
	}
	_, err := s.Propose(ctx, call, &command.EndSessions{User: id, Cause: causeRevoked})
	return api.None{}, err
}

// endAllSessions signs out all users of an organization.
func (s *Service) endAllSessions(ctx context.Context, call api.Call, _ api.None) (api.None, error) {
	_, err := s.Propose(ctx, call, &command.EndSessions{All: true, Cause: causeRevoked})
	return api.None{}, err
}
