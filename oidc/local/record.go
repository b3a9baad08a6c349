package local

import (
	"context"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Reasons that appear only in logs: the page is the same as for a successful step.
const (
	ReasonRecoveryWrong Reason = "recovery_wrong"
	ReasonEmailLimited  Reason = "mail_limited" // the address has reached its limit of mails
)

// recordFailure adds a failed step to an organization's sign-in log, if the organization knows the address. Unknown addresses leave no
// entry; the time differs only by adding a row in memory.
func (s *Service) recordFailure(ctx context.Context, organization directory.OrganizationID, email string, refusal *Refusal, browser *Browser) {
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
		Method: directory.SignInLocal, Reason: string(refusal.Reason), Reference: refusal.Reference, Agent: browser.Agent, Address: browser.Address,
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
