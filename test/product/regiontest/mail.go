package regiontest

import (
	"context"
	"sync"

	"domicile/mail"
)

// fakeMailbox records the emails that the nodes send to users who sign in without an identity provider.
type fakeMailbox struct {
	mu     sync.Mutex
	emails []mail.Message
}

func (m *fakeMailbox) deliver(_ context.Context, email mail.Message) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.emails = append(m.emails, email)
	return nil
}

// TakeEmails returns the emails that were sent since the last call.
func (e *Env) TakeEmails() []mail.Message {
	e.WaitForEmails()
	e.fakeMailbox.mu.Lock()
	defer e.fakeMailbox.mu.Unlock()
	emails := e.emails
	e.emails = nil
	return emails
}

// WaitForEmails waits until the nodes have sent all queued emails.
func (e *Env) WaitForEmails() {
	for _, n := range e.Nodes {
		n.Services().Local.DrainEmails(e.T.Context())
	}
}
