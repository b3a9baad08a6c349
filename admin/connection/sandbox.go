package connection

import (
	"context"
	"fmt"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// Sandbox is a temporary copy of the ledger, together with what a test sign-in on it needs.
type Sandbox struct {
	*ledger.Sandbox

	version uint64              // see TestedVersion
	record  command.Payload     // records that the test sign-in passed; nil if nothing is to be recorded
	newIDs  *command.NoteNewIDs // what the test has shown about the client's IDs; nil if nothing

	awaitsUsers, lacksSCIM bool // see the methods of the same names
}

// newSandbox returns a temporary copy of the region's ledger and a Service that operates on it.
func (s *Service) newSandbox(ctx context.Context) (*Sandbox, *Service, error) {
	sandbox, err := s.Ledger.NewSandbox(ctx)
	if err != nil {
		return nil, nil, err
	}
	return &Sandbox{Sandbox: sandbox}, New(sandbox.Ledger(), s.deps), nil
}

// writeAfterTrial runs a function that proposes several commands, first on a copy of the ledger. If a later command is refused
// there, the earlier ones leave nothing behind.
func (s *Service) writeAfterTrial(ctx context.Context, write func(*Service) error) error {
	_, trial, err := s.newSandbox(ctx)
	if err != nil {
		return err
	}
	if err := write(trial); err != nil {
		return err
	}
	return write(s)
}

// PrepareTestSignIn returns a sandbox that is ready for a test sign-in. If the call names a connection, that connection
// is enabled in the sandbox. If the call names a connection request, the remaining workflow steps are run until the
// request is active. If a step fails, its error is returned. PrepareTestSignIn does not check permissions.
func (s *Service) PrepareTestSignIn(ctx context.Context, call api.Call) (*Sandbox, error) {
	sandbox, svc, err := s.newSandbox(ctx)
	if err != nil {
		return nil, err
	}
	call.Authority = api.Operator // the admin package has already authorized the caller
	call.FromConsole = false      // the steps below lead up to the test, and so cannot require it
	sandbox.prepareTest(ctx, call)
	request, err := svc.getConnectionRequest(ctx, call, api.None{})
	if directory.KindOf(err) == directory.KindNotFound {
		_, err := svc.newSetEnabledHandler(true)(ctx, call, api.None{})
		return sandbox, err
	}
	for _, step := range []directory.ConnectionRequestStep{
		directory.StepSubmit, directory.StepApprove, directory.StepActivate, directory.StepEnable,
	} {
		if err != nil {
			return nil, err
		}
		if current, _ := directory.ParseConnectionRequestState(request.State); current.AllowsStep(step) {
			request, err = svc.runRequestStep(ctx, call, step, api.ConnectionRequestApproval{
				ConnectionRequestStep: api.ConnectionRequestStep{Version: request.Version}, TrustSharedCallback: true,
			})
		}
	}
	return sandbox, err
}

// maxPreviewUsers limits the number of users that a preview lists.
const maxPreviewUsers = 100

// previewSignIn returns the users who would be signed out or locked out by a change. The input must describe exactly
// one change. If the change itself would fail, previewSignIn returns that error.
func (s *Service) previewSignIn(ctx context.Context, call api.Call, in api.SignInTrial) (api.SignInPreview, error) {
	sandbox, svc, err := s.newSandbox(ctx)
	if err != nil {
		return api.SignInPreview{}, err
	}
	call.Authority = api.Operator // the caller is already authorized, and some of these changes require operator authority
	switch in {
	case api.SignInTrial{}:
		err = singleChangeRequiredError()
	case api.SignInTrial{RequireSSO: in.RequireSSO, SessionLifetime: in.SessionLifetime, SessionIdle: in.SessionIdle}:
		_, err = s.deps.ChangeOrganization(ctx, svc.Ledger, call, buildPolicyPatch(in))
	case api.SignInTrial{Suspended: true}:
		_, err = s.deps.ChangeOrganization(ctx, svc.Ledger, call, `{"suspended":true}`)
	case api.SignInTrial{Disable: in.Disable}:
		call.ID = in.Disable
		_, err = svc.runRequestStep(ctx, call, directory.StepDisable, api.ConnectionRequestApproval{})
	case api.SignInTrial{Connection: in.Connection}:
		call.ID = in.Connection
		_, err = svc.newSetEnabledHandler(false)(ctx, call, api.None{})
	case api.SignInTrial{Domain: in.Domain}:
		call.ID = in.Domain
		_, err = svc.deleteDomain(ctx, call, api.None{})
	default:
		err = singleChangeRequiredError()
	}
	if err != nil {
		return api.SignInPreview{}, err
	}
	return s.CompareSignInAccess(sandbox.Sandbox, directory.OrganizationID(call.Organization)).SignInPreview, nil
}

// buildPolicyPatch returns the patch of an organization that sets the trial's fields of the sign-in policy, and keeps the others.
func buildPolicyPatch(in api.SignInTrial) string {
	var fields []string
	if in.RequireSSO {
		fields = append(fields, `"require_sso":true`)
	}
	if in.SessionLifetime != 0 {
		fields = append(fields, fmt.Sprintf(`"session_lifetime":%d`, in.SessionLifetime))
	}
	if in.SessionIdle != 0 {
		fields = append(fields, fmt.Sprintf(`"session_idle":%d`, in.SessionIdle))
	}
	return `{"sign_in":{` + strings.Join(fields, ",") + `}}`
}

func singleChangeRequiredError() error {
	return directory.Errorf(directory.KindInvalid, "",
		"specify exactly one of disable_request, disable_connection, delete_domain or suspended, or any of require_sso, session_lifetime and session_idle")
}
