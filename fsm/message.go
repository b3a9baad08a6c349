package fsm

import (
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// enqueueMessage leaves something to be delivered; position and time are the command's, and the organization where none is named. An import mails nobody.
func (tx *txn) enqueueMessage(m directory.Message) {
	if tx.importing {
		return
	}
	if m.Organization == "" {
		m.Organization = tx.organizationID
	}
	tx.state.AddMessage(m)
}

func ackMessages(tx *txn, p *command.AckMessages) (command.Result, *directory.Error) {
	if len(p.IDs) > command.MaxMessageIDs {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "ids", "at most %d errands at once", command.MaxMessageIDs)
	}
	changed := false
	for _, id := range p.IDs {
		changed = tx.state.AckMessage(id) || changed
	}
	return command.Result{Changed: changed}, nil
}

// remindSecret leaves the connection's version as it is, because sign-ins under way count on it.
func remindSecret(tx *txn, o *state.Organization, p *command.RemindSecret) (command.Result, *directory.Error) {
	connection, ok := o.Connection(p.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no connection %q", p.Connection)
	}
	result := command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}
	if p.Stage <= connection.Reminded || p.Stage > connection.RemindersDue(tx.now) { // sent before, or of the secret before
		return result, nil
	}
	next := *connection
	next.Reminded = p.Stage
	tx.state.PutConnection(o, &next)
	expires := time.UnixMicro(int64(connection.SecretExpires)).UTC()
	tx.enqueueMessage(directory.Message{
		Kind: directory.MessageSecret, Subject: string(connection.ID), Detail: expires.Format(time.RFC3339),
	})
	result.Changed = true
	return result, nil
}
