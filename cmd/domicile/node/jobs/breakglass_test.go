package jobs

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestEmails_skipTheBreakGlassAccountOfALeaver(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example", "bo@acme.example")
	env.MustApply("acme", &command.CreateUser{ID: "bo", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "bo@acme.example", UserNameKey: "bo@acme.example", Attributes: "{}",
	}})
	env.MustApply("acme", &command.DeleteUser{ID: "bo"})
	var to []string
	notice := &directory.Message{Kind: directory.MessageBreakGlass, Organization: "acme", Subject: "ana@acme.example"}
	for _, email := range env.newComposer().composeEmails(env.FSM.View(), notice) {
		to = append(to, email.To)
	}
	if !slices.Equal(to, []string{"ana@acme.example", "rosa@acme.example"}) {
		t.Errorf("the recipients are %v", to)
	}
}
