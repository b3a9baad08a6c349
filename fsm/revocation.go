package fsm

import (
	"cmp"

	"domicile/fsm/command"
	"domicile/fsm/state"
)

// routineKinds are the commands with which users sign in and out. They can revoke access, but are too frequent to be reported.
var routineKinds = map[command.Kind]bool{
	command.KindOpenSession: true, command.KindOpenLocalSession: true, command.KindCloseSession: true, command.KindRevokeAppTokens: true,
}

// providerEvents names the revocations that the audit log omits if an identity provider makes them.
var providerEvents = map[command.Kind]string{
	command.KindReplaceUser: "user.deactivated",
	command.KindDeleteUser:  "user.deleted",
	command.KindUpdateGroup: "group.members_changed",
	command.KindDeleteGroup: "group.deleted",
}

// listRevocations returns what an applied command may have taken away. The list is not part of the state.
func (tx *txn) listRevocations(c *command.Command, result command.Result) []state.Revocation {
	erasures, kind := tx.state.TakeErasures(), c.Payload.Kind()
	if result.Error != nil || !result.Changed || !c.RevokesAccess() || routineKinds[kind] {
		return erasures
	}
	r := state.Revocation{Event: cmp.Or(providerEvents[kind], kind.String()), Organization: tx.organizationID, Subject: string(tx.subject.id)}
	if replace, ok := c.Payload.(*command.ReplaceUser); ok && replace.Active {
		r.Event = "user.adopted"
	} else if reset, isReset := c.Payload.(*command.DeleteLink); isReset && reset.Batch != nil { // Later batches have no audit row.
		r.Event, r.Subject = "link.deleted", string(reset.Connection)
	} else if row := tx.auditRow; row != nil && !ok {
		r.Event, r.Subject = row.Event, row.Subject
	}
	if r.Event == state.EventErased {
		return erasures
	}
	return append(erasures, r)
}
