package regiontest

import (
	"context"
	"sync"
	"testing"

	"domicile/admin/phone"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// FakePhoneSender records the messages that the nodes send to phone numbers.
type FakePhoneSender struct {
	mu       sync.Mutex
	Messages []phone.Message
}

// Send implements phone.Sender.
func (s *FakePhoneSender) Send(_ context.Context, m phone.Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Messages = append(s.Messages, m)
	return nil
}

// IdPPhone is the phone number that the identity provider reports for the user of NewPhoneEnv.
const IdPPhone = "+15550100"

// NewPhoneEnv returns an application test environment whose user has a phone number from the identity provider.
func NewPhoneEnv(t *testing.T, policy directory.PhonePolicy) *AppEnv {
	t.Helper()
	env := NewAppEnv(t, false)
	edited := NewUserFields(AppUserEmail, true, AppUserEmail)
	edited.Attributes = `{"phoneNumbers":[{"value":"+1 555 0100","type":"work"}]}`
	env.Propose(&command.ReplaceUser{ID: env.AppUserID, UserFields: edited})
	env.SetPhonePolicy(policy)
	return env
}

// SetPhonePolicy sets the organization's phone policy, and makes BreakGlassEmail its break-glass address.
func (env *AppEnv) SetPhonePolicy(policy directory.PhonePolicy) {
	env.Env.T.Helper()
	env.UpdateOrg(func(f *command.OrganizationFields) { f.Phone, f.BreakGlass = policy, []string{BreakGlassEmail} })
}
