package oidc

import (
	"context"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/oidc/match"
)

// holdSignIn asks the owners about an account that no rule has settled, and returns the refusal that tells the person to wait. If
// the owners cannot be asked, or have answered already, it returns a plain refusal. The sign-in log names the rule "limits" for
// those, so that "held" always means that there was a question to answer.
func (s *Service) holdSignIn(
	ctx context.Context, view *state.View, connection *directory.Connection, id *identity, result *match.Result,
) *Refusal {
	refusal := newMatchRefusal(result, id).withRule(directory.RuleLimits)
	if s.test != nil {
		return refusal
	}
	if result.Cause.IsAboutUser() {
		return refusal.asHeld(match.UserReference(result.User))
	}
	o, _ := view.Organization(connection.Organization)
	hold := match.NewHold(o, connection, &id.Identity, result)
	if hold == nil {
		return refusal
	}
	stored, exists := o.HoldOf(hold.Connection, hold.Subject)
	if !exists && o.HoldCount() >= directory.MaxHolds {
		return refusal
	}
	isRepeat := exists && stored.Asks(&hold.HeldAccount, hold.Cause, hold.Candidates)
	var err error
	if !isRepeat || s.now() >= stored.Last+directory.HoldRefreshInterval {
		_, err = propose(ctx, s.deps.Proposer, command.Command{
			Organization: connection.Organization, Actor: "connection:" + string(connection.ID), Payload: hold,
		})
	}
	switch kind := directory.KindOf(err); {
	case isRepeat && stored.Declined:
		return newRefusal(ReasonNotProvisioned, nil).withRule(directory.RuleLimits)
	case isRepeat, err == nil:
		return refusal.asHeld(match.AccountReference(&hold.HeldAccount))
	case kind == directory.KindTooLarge: // concurrent sign-ins have reached the limit
		return refusal
	case kind == directory.KindStale:
		return newRefusal(ReasonConnectionChanged, err)
	}
	return newRefusal(ledgerErrorReason(err), err)
}

// asHeld turns r into the refusal of a held sign-in, and returns it.
func (r *Refusal) asHeld(reference string) *Refusal {
	r.logReason, r.Reason, r.HoldReference = r.Reason, ReasonHeld, reference
	return r.withRule(directory.RuleHeld)
}

// AccountReference returns the reference of the account with which a session was opened, or "" if it was opened without one.
// Whoever moves the account to an owner must get it from the person.
func (s *Service) AccountReference(ctx context.Context, principal Principal) (string, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", err
	}
	connection, ok := view.Connection(principal.Session.Connection)
	if !ok {
		return "", nil
	}
	o, _ := view.Organization(connection.Organization)
	link, ok := o.LinkOf(principal.User.ID, connection.ID)
	if !ok {
		return "", nil
	}
	return match.AccountReference(new(directory.HeldAccountOf(link, connection, principal.User))), nil
}
