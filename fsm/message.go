package fsm

import (
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// enqueueMessage adds a message to the outbox, taking its position and time from the command. If the message has no
// organization, the command's organization is used. Imports send no messages.
func (tx *txn) enqueueMessage(m directory.Message) {
	if tx.importing {
		return
	}
	if m.Organization == "" {
		m.Organization = tx.organizationID
	}
	tx.state.AddMessage(m)
}

func ackMessages(tx *txn, m *command.AckMessages) (command.Result, *directory.Error) {
	if len(m.IDs) > command.MaxMessageIDs {
		return command.Result{}, directory.Errorf(directory.KindTooLarge, "ids",
			"at most %d messages can be acknowledged at once", command.MaxMessageIDs)
	}
	changed := false
	for _, id := range m.IDs {
		changed = tx.state.AckMessage(id) || changed
	}
	return command.Result{Changed: changed}, nil
}

// queueSecretExpiryReminder queues a reminder that a connection's client secret is about to expire. The connection's
// version does not change, because sign-ins in progress depend on that version.
func queueSecretExpiryReminder(tx *txn, o *state.Organization, s *command.RemindSecret) (command.Result, *directory.Error) {
	connection, ok := o.Connection(s.Connection)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "connection %q not found", s.Connection)
	}
	result := command.Result{Version: connection.Version, Created: connection.Created, Modified: connection.Modified}
	if !connection.IsReminderDue(s.Stage, tx.now) || s.Stage == directory.RolloverReminder && tx.state.Level() < levels.V0_41 {
		// The reminder was already sent, or was meant for the previous secret.
		return result, nil
	}
	next := *connection
	next.Reminded = s.Stage
	tx.state.PutConnection(o, &next)
	expires := time.UnixMicro(int64(connection.SecretExpires)).UTC()
	tx.enqueueMessage(directory.Message{
		Kind: directory.MessageSecret, Subject: string(connection.ID), Detail: expires.Format(time.RFC3339),
	})
	result.Changed = true
	return result, nil
}
