package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var (
	messages = declareTable(table[*directory.Message]{
		frame: frameMessage, fields: record.Message,
		order:      lessMessage,
		indexes:    []*index[*directory.Message]{messagesByRecipient},
		maxRecords: directory.MaxMessages,
		onErase:    eraseMessages,
		lifeCycle:  lifeCycle{notMoved, notCopied, notRestored, deleted},
		onDelete:   deleteMessages,
	})
	// messagesByRecipient indexes emails by recipient, so that they can be deleted when the recipient is erased. It
	// omits notices about the root user and break-glass addresses. Those notices warn of a possible account takeover,
	// so an erasure must not suppress them.
	messagesByRecipient = &index[*directory.Message]{
		filter: func(m *directory.Message) bool {
			return m.Kind == directory.MessageSetup || m.Kind == directory.MessageCredentials ||
				m.Kind == directory.MessageUserEmailChanged
		},
		less: func(a, b *directory.Message) bool {
			if a.Organization != b.Organization {
				return a.Organization < b.Organization
			}
			return a.Subject < b.Subject || a.Subject == b.Subject && lessMessage(a, b)
		},
	}
)

func lessMessage(a, b *directory.Message) bool {
	return a.Seq < b.Seq || a.Seq == b.Seq && a.Ordinal < b.Ordinal
}

// eraseMessages deletes undelivered emails that are addressed to an erased person.
func eraseMessages(t *table[*directory.Message], e *erasure) {
	if !e.isFullErasure() {
		return
	}
	org := e.organization.record.ID
	for _, name := range e.names {
		rows := tree.From(t.indexTree(e.state, messagesByRecipient), &directory.Message{Organization: org, Subject: name.value})
		t.deleteAll(e.state, tree.TakeWhile(rows, func(m *directory.Message) bool {
			return m.Organization == org && m.Subject == name.value && e.refersToPerson(name, m.At, "")
		}))
	}
}

// Messages iterates over the undelivered outbox messages, oldest first.
func (t *tables) Messages() iter.Seq[*directory.Message] { return messages.all(t) }

// MessageCount returns the number of undelivered outbox messages.
func (t *tables) MessageCount() int { return messages.Count(t) }

// AddMessage stamps a message with the current seq and time and appends it to the outbox. If the outbox is full,
// another message is dropped.
func (s *State) AddMessage(message directory.Message) {
	message.Seq = s.seq
	message.Ordinal = 0
	message.At = s.at
	if newest, ok := messages.last(s); ok && newest.Seq == s.seq {
		message.Ordinal = newest.Ordinal + 1
	}
	messages.Put(s, &message)
	if messages.Count(s) > directory.MaxMessages {
		messages.Delete(s, s.messageToDrop())
	}
}

// messageToDrop chooses the message that a full outbox drops. The logouts from one suspension are consecutive, so they
// include the middle message if they fill more than half of the outbox. Other organizations then keep their messages,
// except for those that a second such suspension pushes to the middle.
func (s *State) messageToDrop() *directory.Message {
	position := 0
	if s.level >= levels.V0_19 {
		position = directory.MaxMessages / 2
	}
	message, _ := messages.readOnlySet(s.ownRecordSets()).rows.GetAt(position)
	return message
}

// AckMessage removes a message from the outbox and reports whether it existed.
func (s *State) AckMessage(id directory.MessageID) bool {
	_, had := messages.Delete(s, &directory.Message{Seq: id.Seq, Ordinal: id.Ordinal})
	return had
}

// deleteMessages deletes an organization's outbox messages. It keeps logout messages, so that the
// organization's users are still signed out of applications.
func deleteMessages(t *table[*directory.Message], s *State, id directory.OrganizationID) {
	t.deleteFunc(s, func(m *directory.Message) bool { return m.Organization == id && m.Kind != directory.MessageLogout })
}

// sweepMessages deletes expired messages. It keeps the messages that have the latest command's seq, so that their IDs
// are not reused.
func (s *State) sweepMessages() {
	for range maxSweep {
		message, ok := messages.first(s)
		if !ok || s.at < message.At+directory.MessageTTL || message.Seq == s.seq {
			return
		}
		messages.Delete(s, message)
	}
}

func (c *checker) checkMessages(v *View) {
	for message := range v.Messages() {
		c.assert(message.Seq <= v.seq && message.At <= v.at, "message %d.%d is ahead of the ledger's seq or time", message.Seq,
			message.Ordinal)
		c.assert(message.Kind != 0, "message %d.%d has no kind", message.Seq, message.Ordinal)
	}
}
