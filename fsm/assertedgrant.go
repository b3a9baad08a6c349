package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func openAssertedGrant(tx *txn, o *state.Organization, cmd *command.OpenAssertedGrant) (command.Result, *directory.Error) {
	user, ok := o.User(cmd.User)
	if !ok || user.Version != cmd.UserVersion || !isAssertionCurrent(o, cmd) {
		return command.Result{}, directory.Errorf(directory.KindStale, "connection", "the connection changed during the sign-in")
	}
	if user.Source == directory.SourceRoot || !o.CanAcceptInvitation(user, tx.now) {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "user", "the user is not allowed to sign in")
	}
	grant := cmd.Grant()
	if old, ok := o.AssertedGrant(user.Number, cmd.Connection, grant, tx.now); ok {
		grant.Scopes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(old.Grant.Scopes, grant.Scopes))))
		next := *old
		next.Grant = grant
		state.Sessions.Put(o, &next)
		return tx.resultForChange(old.Created), nil
	}
	_, refusal := tx.openAgentGrant(o, user, directory.Session{
		ID: cmd.ID, Hash: cmd.Hash, Grant: grant, Kind: directory.SessionSSO, Connection: cmd.Connection, Subject: cmd.Subject,
	})
	if refusal != nil {
		return command.Result{}, refusal
	}
	return tx.resultForChange(tx.now), nil
}

// isAssertionCurrent reports whether the connection and the link by which the service found the user still count.
func isAssertionCurrent(o *state.Organization, cmd *command.OpenAssertedGrant) bool {
	c, ok := o.Connection(cmd.Connection)
	if !ok || c.Version != cmd.ConnectionVersion || !c.Enabled || !c.IdentityAssertions {
		return false
	}
	link, linked := o.LinkOf(cmd.User, c.ID)
	if !linked {
		return cmd.Subject == ""
	}
	return link.Subject == cmd.Subject && !o.IsAccountRefused(directory.RefusedAccountID(link.Issuer, link.Subject, &link.Account))
}

// endAssertedGrants ends the agent grants that a connection's identity assertions have opened.
func endAssertedGrants(tx *txn, o *state.Organization, id directory.ConnectionID) {
	for _, session := range o.ConnectionSessions(id, "", "") {
		if session.IsAgentGrant() && session.Grant.Asserted {
			tx.state.DeleteSession(session)
		}
	}
}
