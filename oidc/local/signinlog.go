package local

import (
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// These reasons appear only in logs. The user sees the same page as after a successful step.
const (
	ReasonRecoveryWrong Reason = "recovery_wrong"
	ReasonEmailLimited  Reason = "mail_limited" // too many emails were sent to this email address
)

// recordFailure adds a failed step to an organization's sign-in log if the email address has an account in that
// organization. Nothing is recorded for unknown email addresses. The only timing difference between the two cases is
// the time to add a row in memory.
func (s *Service) recordFailure(
	ctx context.Context, organization directory.OrganizationID, email string, refusal *Refusal, browser *Browser,
) {
	if s.deps.Record == nil || refusal.Reason.Class() == ClassForm {
		return
	}
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return
	}
	o, ok := view.Organization(organization)
	if !ok {
		return
	}
	row := directory.SignIn{
		Method:    directory.SignInLocal,
		Reason:    string(refusal.Reason),
		Reference: refusal.Reference,
		Agent:     browser.Agent,
		Address:   browser.Address,
	}
	kind, user := o.AccountKind(email)
	switch kind {
	case directory.AccountNone:
		return
	case directory.AccountBreakGlass:
		row.Method, row.Email = directory.SignInBreakGlass, email
	case directory.AccountRoot:
		row.Email = email
	}
	if user != nil {
		row.User = user.ID
	}
	s.deps.Record(organization, row)
}
