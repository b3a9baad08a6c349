package sample

import (
	"errors"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/match"
)

// planQuestions leaves two questions for the owners: an account that was created again, and a rehire with a new employee number.
func (b *builder) planQuestions() {
	cast := b.cast(2, nil)
	recreated, rehired := cast[0], cast[1]
	b.plan(b.workday(3, 9, 12), func() { b.signIn(recreated, recreated.computer, recreated.homeAddress) })
	b.plan(b.Now.Add(-35*time.Minute), func() { b.holdNewAccount(recreated) })
	b.plan(b.workday(17, 17, 45), func() { b.deactivateUser(rehired) })
	b.plan(b.Now.Add(-25*time.Minute), func() { b.rehire(rehired) })
}

// holdNewAccount asks the rules, so that the hold is the one that a real sign-in would raise.
func (b *builder) holdNewAccount(e *employee) {
	view := b.ledger.Flush()
	o, _ := view.Organization(b.Organization)
	connection, _ := o.Connection(b.Connection)
	id := &match.Identity{
		IDs:  []directory.AccountID{{Source: directory.SourceSub, Subject: seal.NewID()}},
		Name: e.name, UserNames: []string{e.email}, Emails: []string{e.email}, EmailVerified: true,
	}
	hold := match.NewHold(o, connection, id, new(match.Decide(view, connection, id)))
	if hold == nil {
		b.ledger.Fail(errors.New("the sign-in of a new account is not held"))
		return
	}
	b.add(directory.ActorRegion, hold)
	b.refuse(directory.SignIn{
		Reason: "link_conflict", Rule: directory.RuleHeld, User: e.id, Email: e.email, Agent: e.computer, Address: e.homeAddress,
		Details: &directory.SignInDetails{Candidates: hold.Candidates, TypedEmail: e.email, Account: directory.ReceivedAccount{
			Issuer: hold.Issuer, Subject: hold.Subject, UserNames: id.UserNames, Email: e.email, EmailVerified: true, Name: e.name,
		}},
	})
}

// rehire leaves e inactive, because the employee cannot sign in until an owner answers.
func (b *builder) rehire(e *employee) {
	back := *e
	back.isActive, back.number = true, e.number+1000
	fields := back.userFields()
	b.patch(directory.WithTransition([]string{"active", "externalId"}, directory.SyncReactivated), &command.ReplaceUser{ID: e.id, UserFields: fields},
		patchOperation{"replace", "active", true}, patchOperation{"replace", "externalId", fields.ExternalID})
}
