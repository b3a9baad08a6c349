package jobs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/internal/ui"
)

// holdEnv is an organization whose contractor Cy can only sign in after an owner's answer.
type holdEnv struct {
	*testEnv
	outbox *outbox
	seen   int // number of emails that wantEmail has seen
}

func newHoldEnv(t *testing.T, configure func(*Deps)) *holdEnv {
	env := &holdEnv{testEnv: newTestEnv(t)}
	t.Cleanup(env.startMailServer())
	env.createOrganization("acme", "rosa@acme.example")
	env.createConnection("acme", "idp", 0)
	env.MustApply("acme", &command.CreateUser{ID: "cy", Source: directory.SourceSCIM, UserFields: newContractor(true, "old")})
	env.outbox = env.newOutbox(configure)
	return env
}

func newContractor(active bool, externalID string) command.UserFields {
	return command.UserFields{
		Active: active, UserName: "cy", UserNameKey: "cy", ExternalID: externalID, Emails: []string{"cy@agency.example"}, Attributes: "{}",
	}
}

func (env *holdEnv) newHold(number int) command.Payload {
	connection, _ := env.FSM.View().Connection("idp")
	return &command.HoldSignIn{
		ConnectionVersion: connection.Version, Cause: directory.HoldOutsideDomains, Candidates: []directory.ResourceID{"cy"},
		HeldAccount: directory.HeldAccount{
			Connection: "idp", Issuer: connection.Issuer, Subject: fmt.Sprint("account-", number), Address: "cy@agency.example",
			EmailVerified: true, Account: directory.Account{Recorded: true, Source: directory.SourceSub, Email: "cy@agency.example"},
		},
	}
}

// wantEmail runs the job after some time. It expects one email with the given texts, or none if there are no texts.
func (env *holdEnv) wantEmail(after time.Duration, texts ...string) {
	env.Helper()
	env.Advance(after)
	if err := (holdReminderJob{env.deps()}).run(env.Context()); err != nil {
		env.Fatal(err)
	}
	env.runOutbox(env.outbox)
	env.runOutbox(env.outbox)
	emails := env.sink.Messages()[env.seen:]
	if env.seen += len(emails); len(emails) != min(len(texts), 1) {
		env.Fatalf("after %v, the emails are %+v, want one with %q", after, emails, texts)
	}
	for _, text := range texts {
		if body := strings.Join(strings.Fields(emails[0].Body), " "); !strings.Contains(body, text) || strings.Contains(body, "agency") {
			env.Errorf("the email lacks %q, or names an account: %s", text, body)
		}
	}
}

func TestHoldReminder_isSentAfterAnHourAndAtMostOnceADay(t *testing.T) {
	env := newHoldEnv(t, nil)
	env.MustApply("acme", env.newHold(1))
	env.wantEmail(59 * time.Minute)
	env.wantEmail(time.Minute, "Accounts waiting: 1", "https://us.example.com/console/acme/held-sign-ins")
	env.Advance(time.Minute)
	env.MustApply("acme", env.newHold(2))
	env.wantEmail(23 * time.Hour)
	env.wantEmail(time.Hour, "Accounts waiting: 2")
	env.wantEmail(3 * fullDay) // The last email has covered both.
}

func TestHoldReminder_isNotSentIfSCIMSettlesTheQuestion(t *testing.T) {
	env := newHoldEnv(t, nil)
	env.MustApply("acme", env.newHold(1))
	env.MustApply("acme", &command.ReplaceUser{ID: "cy", UserFields: newContractor(false, "old")})
	env.wantEmail(2 * time.Hour)
	env.MustApply("acme", new(command.RemindHolds)) // The question was still open when the email was queued.
	env.wantEmail(0)
}

func TestHoldReminder_coversAUserWithAChangedExternalID(t *testing.T) {
	env := newHoldEnv(t, func(d *Deps) { d.Language = ui.New().LanguageFor("de", "") })
	env.MustApply("acme", &command.ReplaceUser{ID: "cy", UserFields: newContractor(false, "new")})
	env.wantEmail(2 * time.Hour) // Nobody waits while the user is deactivated.
	env.MustApply("acme", &command.ReplaceUser{ID: "cy", UserFields: newContractor(true, "new")})
	env.wantEmail(time.Hour, "Wartende Benutzer: 1")
	env.wantEmail(2 * fullDay)
}

func TestHoldReminder_saysThatTheLimitIsReached(t *testing.T) {
	env := newHoldEnv(t, nil)
	holds := make([]command.Payload, directory.MaxHolds)
	for i := range holds {
		holds[i] = env.newHold(i)
	}
	env.MustApplyMany("acme", len(holds), func(i int) command.Payload { return holds[i] })
	env.wantEmail(time.Hour, "further ones are refused", "Accounts waiting: 1000")
}

func BenchmarkHoldReminder_withoutQuestions(b *testing.B) {
	ledger := fsmtest.New(b, identity, levels.Max)
	for i := range 20_000 {
		slug := fmt.Sprint("org-", i)
		ledger.MustApply(directory.OrganizationID(slug), &command.CreateOrganization{
			OrganizationFields: command.OrganizationFields{Slug: slug, Name: slug, Profile: directory.ProfileInterop},
		})
	}
	job := holdReminderJob{Deps{Viewer: ledger, Now: ledger.Now}}
	for b.Loop() {
		if err := job.run(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
}
