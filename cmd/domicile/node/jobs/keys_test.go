package jobs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
)

// keyEnv is an organization whose owner Ann holds the keys Payroll and Badges.
type keyEnv struct {
	*testEnv
	outbox *outbox
	seen   int
}

func newKeyEnv(t *testing.T, level uint64) *keyEnv {
	env := &keyEnv{testEnv: newTestEnv(t)}
	env.Ledger = fsmtest.New(t, env.FSM.View().Identity(), level)
	t.Cleanup(env.startMailServer())
	env.createOrganization("acme", "rosa@acme.example")
	env.MustApply("acme", &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: newContractor(true, "")})
	env.setOwner(0)
	for i, name := range []string{"Payroll", "Badges"} {
		env.MustApply("acme", &command.CreateKey{ID: directory.KeyID(name), Hash: directory.Hash{1, byte(i)}, KeyFields: directory.KeyFields{
			Name: name, Rights: []string{"people:read"}, Expires: toLedgerTime(env.Now().AddDate(1, 0, 0)), Creators: []string{"user:ann"},
		}})
	}
	env.outbox = env.newOutbox(nil)
	return env
}

func (env *keyEnv) setOwner(until directory.Time) {
	env.MustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner, Expires: until}}})
}

// wantEmails runs the job twice, and expects one email with the texts for each recipient.
func (env *keyEnv) wantEmails(to []string, texts ...string) {
	env.Helper()
	for range 2 {
		if err := (stoppedKeyJob{env.deps()}).run(env.Context()); err != nil {
			env.Fatal(err)
		}
		env.runOutbox(env.outbox)
	}
	var got []string
	for _, email := range env.sink.Messages()[env.seen:] {
		env.seen, got = env.seen+1, append(got, email.To...)
		for _, text := range texts {
			if body := strings.Join(strings.Fields(email.Body), " "); !strings.Contains(body, text) {
				env.Errorf("the email lacks %q: %s", text, body)
			}
		}
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(to))) {
		env.Fatalf("emails went to %q, want %q", got, to)
	}
}

var rosa = []string{"rosa@acme.example"}

func TestStoppedKeys_causeOneEmailForEachDeparture(t *testing.T) {
	env := newKeyEnv(t, levels.V0_43)
	env.wantEmails(nil)
	env.MustApply("acme", &command.BlockUser{ID: "ann", Blocked: true})
	env.wantEmails(rosa, "Stopped API key: Payroll", "Stopped API key: Badges", "/console/acme/keys")
	env.MustApply("acme", &command.BlockUser{ID: "ann"})
	env.setOwner(toLedgerTime(env.Now().Add(time.Hour)))
	env.wantEmails(nil)
	env.Advance(time.Hour)
	env.wantEmails(rosa, "Stopped API key: Payroll")
}

func TestStoppedKeys_areAnnouncedAtTheUpgradeAndWhenTheyStop(t *testing.T) {
	env := newKeyEnv(t, levels.V0_42)
	env.MustApply("acme", &command.DeleteUser{ID: "ann"})
	env.wantEmails(nil)
	env.MustApply("", &command.RaiseLevel{Level: levels.V0_43})
	env.wantEmails(slices.Concat(rosa, env.deps().Operators), "Stops on ", "Payroll")
	env.Advance(30 * 24 * time.Hour)
	env.wantEmails(rosa, "Stopped API key: Payroll")
}

func TestStoppingKey_losesItsGracePeriodWhenItsHolderReturns(t *testing.T) {
	env := newKeyEnv(t, levels.V0_42)
	demote := &command.ChangeGrants{Drop: []command.Grant{{User: "ann", Role: directory.RoleOwner}}}
	env.MustApply("acme", demote)
	env.MustApply("", &command.RaiseLevel{Level: levels.V0_43})
	env.setOwner(0)
	env.wantEmails(nil)
	env.MustApply("acme", demote)
	env.wantEmails(rosa, "Stopped API key: Payroll")
}
