package jobs

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/mail"
	"domicile/oidc/match"
)

// holdReminderJob is the job that tells owners about held sign-ins.
type holdReminderJob struct{ Deps }

func (j holdReminderJob) run(ctx context.Context) error {
	view, err := j.Viewer.View(ctx, state.Local()) // A stale view is safe, because the ledger sends at most one email a day.
	if err != nil {
		return fmt.Errorf("cannot check for held sign-ins: %w", err)
	}
	now := toLedgerTime(j.Now())
	var errs []error
	for o := range view.Organizations() {
		id := o.Record().ID
		if !isHoldReminderDue(view, o, now) || view.LatestMove(id).CheckWritable() != nil {
			continue
		}
		if !j.IsLeader() {
			return nil // The new leader takes over.
		}
		switch err := j.propose(ctx, id, new(command.RemindHolds)); directory.KindOf(err) {
		case 0, directory.KindNotFound: // KindNotFound means that the organization was deleted in the meantime.
		case directory.KindUnavailable, directory.KindExpired:
			return fmt.Errorf("cannot record the reminder about held sign-ins: %w", err)
		default:
			errs = append(errs, fmt.Errorf("cannot record the reminder about held sign-ins for organization %s: %w", id, err))
		}
	}
	return errors.Join(errs...)
}

// isHoldReminderDue reports whether an open question has waited long enough, and arose after the last email. An organization
// without questions costs only a look at three empty tables.
func isHoldReminderDue(view *state.View, o *state.Organization, now directory.Time) bool {
	reminded, askedBy := o.IdentityFacts().Reminded, now-directory.HoldReminderDelay
	if now < reminded+directory.HoldReminderInterval {
		return false
	}
	for hold := range o.Holds() {
		if hold.First > reminded && hold.First <= askedBy && match.IsOpen(view, o, hold) {
			return true
		}
	}
	for user, asked := range o.UnconfirmedUsers() {
		// The last email did not count a user who was still deactivated then, so a later change of the user counts too.
		if max(asked, user.Modified) > reminded && asked <= askedBy {
			return true
		}
	}
	return false
}

// holdLimitNotice replaces the notice about held sign-ins while the organization has directory.MaxHolds.
var holdLimitNotice = notice{
	kind: directory.MessageHolds, to: ownerRecipients, page: holdsPage,
	subject: "{organization} has reached the limit of held sign-ins",
	summary: "We could not tell which user in {organization} some accounts belong to. So many are waiting that further ones are refused, and you are not asked about them.",
	advice:  "Answer them in the console. Those with the same cause can be answered at once.",
	guide:   "docs/customers/held-sign-ins.md#answer-many-at-once",
}

// googleQuestionNotice replaces the notice about held sign-ins if only the sync with Google Workspace asks, so that nobody waits.
var googleQuestionNotice = notice{
	kind: directory.MessageHolds, to: ownerRecipients, page: holdsPage,
	subject: "The Google Workspace sync for {organization} has questions",
	summary: "Some Google accounts have the address or ID of an existing user, but nothing proves that they are the same person. Until an owner decides, these accounts get no user and no groups.",
	advice:  "Compare each account with its possible users in the console, and say whether they are the same person.",
	guide:   "docs/customers/google-findings.md#questions",
}

// countQuestions returns a fact for each kind of question that is open. The email names nobody, because an account's holder
// chooses its name.
func (c emailComposer) countQuestions(view *state.View, o *state.Organization) (facts []mail.Fact, isOnlyGoogle bool) {
	accounts, atGoogle, users := 0, 0, 0
	for hold := range o.Holds() {
		switch {
		case !match.IsOpen(view, o, hold):
		case hold.Cause == directory.HoldGoogleAccount:
			atGoogle++
		default:
			accounts++
		}
	}
	for range o.UnconfirmedUsers() {
		users++
	}
	if accounts > 0 {
		facts = append(facts, mail.Fact{Title: c.Text("Accounts waiting"), Text: strconv.Itoa(accounts)})
	}
	if atGoogle > 0 {
		facts = append(facts, mail.Fact{Title: c.Text("Questions of the Google Workspace sync"), Text: strconv.Itoa(atGoogle)})
	}
	if users > 0 {
		facts = append(facts, mail.Fact{Title: c.Text("Users waiting"), Text: strconv.Itoa(users)})
	}
	return facts, accounts+users == 0
}
