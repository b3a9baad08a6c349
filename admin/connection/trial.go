package connection

import (
	"context"

	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Trial is a throw-away ledger: whatever runs on it does all that it does, and nobody ever sees it.
type Trial struct {
	view *state.View
	try  func(*state.View, command.Command) (command.Result, *state.View)
}

// Propose implements command.Proposer.
func (t *Trial) Propose(_ context.Context, c command.Command) (command.Result, error) {
	result, after := t.try(t.view, c)
	if result.Error == nil {
		t.view = after
	}
	return result, nil
}

// View implements state.Viewer.
func (t *Trial) View(context.Context, state.Freshness) (*state.View, error) { return t.view, nil }

// Knows reports whether an organization has a person there.
func (t *Trial) Knows(organization directory.OrganizationID, user directory.ResourceID) bool {
	o, ok := t.view.Organization(organization)
	if ok {
		_, ok = o.User(user)
	}
	return ok
}

// onTrial returns a throw-away copy of the region's ledger, and a console that works on it.
func (s *Service) onTrial(ctx context.Context) (*Trial, *Service, error) {
	view, err := s.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return nil, nil, err
	}
	t := &Trial{view, s.Try}
	return t, New(ledger.Ledger{Proposer: t, Viewer: ledger.Viewer{Viewer: t}, Try: s.Try}, s.deps), nil
}

// TryRequest returns a throw-away ledger in which a connection request is in force, or a connection is on, for a sign-in that is only
// a test. It does not check permissions. Errors: those of the steps that the request still has before it.
func (s *Service) TryRequest(ctx context.Context, at api.At) (*Trial, error) {
	t, there, err := s.onTrial(ctx)
	if err != nil {
		return nil, err
	}
	at.Authority = api.Operator // package admin has authorized the caller
	request, err := there.getConnectionRequest(ctx, at, api.None{})
	if directory.KindOf(err) == directory.KindNotFound {
		_, err := there.switchConnection(true)(ctx, at, api.None{})
		return t, err
	}
	for _, step := range []directory.ConnectionRequestStep{directory.StepSubmit, directory.StepApprove, directory.StepActivate, directory.StepEnable} {
		if err != nil {
			return nil, err
		}
		if present, _ := directory.ParseConnectionRequestState(request.State); present.MayTake(step) {
			request, err = there.takeStep(ctx, at, step, api.ConnectionRequestApproval{
				ConnectionRequestStep: api.ConnectionRequestStep{Version: request.Version}, TrustSharedCallback: true,
			})
		}
	}
	return t, err
}

// maxLocked bounds the people in a preview.
const maxLocked = 100

// previewSignIn tells whom a change would sign out or lock out. Errors: KindInvalid unless it is one change; those of the change.
func (s *Service) previewSignIn(ctx context.Context, at api.At, in api.SignInTrial) (api.SignInPreview, error) {
	t, there, err := s.onTrial(ctx)
	if err != nil {
		return api.SignInPreview{}, err
	}
	view := t.view
	at.Authority = api.Operator // the caller was checked already; some of the changes are the operator's
	switch in {
	case api.SignInTrial{}:
		err = oneChange()
	case api.SignInTrial{RequireSSO: true}:
		_, err = s.deps.ChangeOrganization(ctx, there.Ledger, at, `{"sign_in":{"require_sso":true}}`)
	case api.SignInTrial{Suspended: true}:
		_, err = s.deps.ChangeOrganization(ctx, there.Ledger, at, `{"suspended":true}`)
	case api.SignInTrial{Disable: in.Disable}:
		at.ID = in.Disable
		_, err = there.takeStep(ctx, at, directory.StepDisable, api.ConnectionRequestApproval{})
	case api.SignInTrial{Connection: in.Connection}:
		at.ID = in.Connection
		_, err = there.switchConnection(false)(ctx, at, api.None{})
	case api.SignInTrial{Domain: in.Domain}:
		at.ID = in.Domain
		_, err = there.deleteDomain(ctx, at, api.None{})
	default:
		err = oneChange()
	}
	if err != nil {
		return api.SignInPreview{}, err
	}
	return s.compareSignIn(view, t.view, directory.OrganizationID(at.Organization)), nil
}

func oneChange() error {
	return directory.Errorf(directory.KindInvalid, "", "say one change: require_sso, disable_request, disable_connection, delete_domain or suspended")
}

func (s *Service) compareSignIn(current, changed *state.View, id directory.OrganizationID) api.SignInPreview {
	before, _ := current.Organization(id)
	after, _ := changed.Organization(id)
	now := directory.Time(s.deps.Now().UnixMicro())
	shown := api.SignInPreview{Worked: LastSignIn(before).UTCOrNil()}
	for user := range before.AllUsers() {
		person := api.LockedPerson{ID: string(user.ID), UserName: user.UserName, Locked: s.deps.LocksOut(current, changed, id, user, now)}
		for session := range before.SessionsOf(user.Number) {
			if !hasSession(after, session) {
				person.Sessions++
			}
		}
		if !person.Locked && person.Sessions == 0 {
			continue
		}
		shown.Sessions += person.Sessions
		if person.Locked {
			shown.LockedOut++
		}
		if len(shown.People) < maxLocked {
			shown.People = append(shown.People, person)
		}
	}
	return shown
}

func hasSession(o *state.Organization, session *directory.Session) bool {
	for other := range o.SessionsOf(session.UserNumber) {
		if other.ID == session.ID {
			return true
		}
	}
	return false
}

// LastSignIn is when somebody last signed in through an enabled connection, as far as the log of sign-ins has it; 0: nobody.
func LastSignIn(o *state.Organization) directory.Time {
	for row := range o.SignIns() {
		if connection, ok := o.Connection(row.Connection); ok && connection.Enabled && row.At >= connection.Created {
			return row.At
		}
	}
	return 0
}
