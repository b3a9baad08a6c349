package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestOpenSession_doesNotBringBackALinkThatEndedAfterItsDecision(t *testing.T) {
	changeClient := func(l *ledger) {
		connection, _ := l.organization("acme").Connection("connection")
		put := command.NewPutConnection(connection)
		put.ClientID = "another"
		l.mustApply("acme", put)
	}
	reset := func(l *ledger) { l.mustApply("acme", l.linkBatch(0)) }
	unlink := func(l *ledger) { l.mustApply("acme", &command.DeleteLink{All: true, User: userID(0)}) }
	for name, c := range map[string]struct {
		before   []func(*ledger)
		rule     directory.Rule
		isLinked bool
	}{
		"reset":                   {[]func(*ledger){reset}, directory.RuleKnownAccount, false},
		"unlinked":                {[]func(*ledger){unlink}, directory.RuleKnownAccount, false},
		"reset of a retired link": {[]func(*ledger){changeClient, reset}, directory.RuleKnownAccount, false},
		"retired link":            {[]func(*ledger){changeClient}, directory.RuleKnownAccount, true},
		"decided again by names":  {[]func(*ledger){reset}, directory.RuleNames, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLinkedLedger(t, 1)
			for _, change := range c.before {
				change(l)
			}
			signIn := l.signInCommand(0, 1)
			signIn.Rule = c.rule
			refusal := l.send(l.newCommand("acme", signIn))[0].Error
			_, isLinked := l.organization("acme").LinkOf(userID(0), "connection")
			asksToDecideAgain := refusal != nil && refusal.Kind == directory.KindForbidden && refusal.Field == "connection"
			if isLinked != c.isLinked || asksToDecideAgain == c.isLinked {
				t.Errorf("the user is linked: %t, and the refusal is %v", isLinked, refusal)
			}
		})
	}
}
