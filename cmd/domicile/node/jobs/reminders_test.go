package jobs

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

const fullDay = 24 * time.Hour

// runReminders runs the reminder job once and delivers the resulting messages.
func (env *testEnv) runReminders(r reminderJob, o *outbox) {
	env.Helper()
	if err := r.run(env.Context()); err != nil {
		env.Errorf("the job failed: %v", err)
	}
	env.runOutbox(o)
	env.runOutbox(o)
}

// Owners get one reminder each at 30 days, 14 days, 7 days and 1 day before expiry, regardless of which node is the
// leader.
func TestReminders_areSentOncePerStage(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.createConnection("acme", "idp", toLedgerTime(env.Now().Add(40*fullDay)))
	env.createConnection("acme", "unknown", 0)
	o := env.newOutbox(nil)
	reminded := map[int]bool{}
	deps := env.deps()
	for hour := range 45 * 24 {
		before := len(env.sink.Messages())
		env.runReminders(reminderJob{deps}, o)
		if now := len(env.sink.Messages()); now != before {
			reminded[40-hour/24] = now == before+1
		}
		env.Advance(time.Hour)
	}
	for _, days := range []int{30, 14, 7, 1} {
		if !reminded[days] {
			t.Errorf("no reminder was sent %d days before expiry", days)
		}
	}
	emails := env.sink.Messages()
	if len(reminded) != 4 || len(emails) != 4 {
		t.Fatalf("reminders were sent at %v, in %d emails", reminded, len(emails))
	}
	if l := emails[0]; !strings.Contains(l.Body, "expires on Jan 1, 2027, 12:00 PM UTC") || l.To[0] != "rosa@acme.example" {
		t.Errorf("unexpected email: %+v", l)
	}
}

// Overdue reminders are combined into one email. A new secret restarts the reminders, and a disabled connection gets
// none.
func TestReminders_combineOverdueStages(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.createConnection("acme", "idp", toLedgerTime(env.Now().Add(5*fullDay)))
	r, o := reminderJob{env.deps()}, env.newOutbox(nil)
	env.runReminders(r, o)
	env.runReminders(r, o)
	env.checkRecipients("at five days", "rosa@acme.example")
	env.createConnection("acme", "idp", toLedgerTime(env.Now().Add(20*fullDay)))
	env.runReminders(r, o)
	env.checkRecipients("for the new secret", "rosa@acme.example", "rosa@acme.example")
	env.putConnection("acme", &command.PutConnection{ID: "idp", Issuer: "https://idp.example", ClientID: "client of idp",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		SecretExpires:      toLedgerTime(env.Now().Add(fullDay / 2))})
	env.runReminders(r, o)
	env.checkRecipients("while the connection is disabled", "rosa@acme.example", "rosa@acme.example")
}

func TestReminders_announceExpiryOfLastSAMLCertificate(t *testing.T) {
	env := newTestEnv(t)
	defer env.startMailServer()()
	env.createOrganization("acme", "rosa@acme.example")
	env.putConnection("acme", &command.PutConnection{
		ID: "idp", Issuer: "urn:idp", ClientID: "saml:idp", Enabled: true, ConnectionSettings: directory.ConnectionSettings{
			AuthMethod: directory.AuthSAML, SAML: directory.SAMLSettings{
				SSOURL: "https://idp.example/sso", Certificates: []string{"der"}, Expires: toLedgerTime(env.Now().Add(40 * fullDay)),
			},
		},
	})
	r, o := reminderJob{env.deps()}, env.newOutbox(nil)
	env.runReminders(r, o)
	env.checkRecipients("at 40 days")
	env.Advance(35 * fullDay)
	env.runReminders(r, o)
	env.checkRecipients("at five days", "rosa@acme.example")
	const want = "certificate with which urn:idp signs users in to The acme expires on Jan 1, 2027"
	if body := strings.Join(strings.Fields(env.sink.Messages()[0].Body), " "); !strings.Contains(body, want) {
		t.Errorf("the email lacks %q:\n%s", want, body)
	}
}

func TestReminders_requireLedgerAndLeadership(t *testing.T) {
	env := newTestEnv(t)
	env.address = "127.0.0.1:1"
	env.createOrganization("acme", "rosa@acme.example")
	env.createConnection("acme", "idp", toLedgerTime(env.Now().Add(fullDay)))
	r := reminderJob{env.deps()}
	env.SetBeforeApplyHook(returnUnavailableError)
	if err := r.run(t.Context()); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("with the ledger unavailable, run returned %v", err)
	}
	env.SetBeforeApplyHook(nil)
	env.isLeader.Store(false)
	before := env.countPendingMessages()
	if err := r.run(t.Context()); err != nil || env.countPendingMessages() != before {
		t.Errorf("on a follower, %d messages are pending, want %d (error: %v)", env.countPendingMessages(), before, err)
	}
}

func TestReminders_announceTheRolloverOfADFS(t *testing.T) {
	for name, c := range map[string]struct {
		ssoURL string
		want   string // the days of the reminders; a star marks those that name the switch
	}{
		"AD FS":            {"https://sts.acme.example/ADFS/ls/", "30* 19* 14 7 1"},
		"another provider": {"https://idp.example/sso", "30 14 7 1"},
	} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnv(t)
			defer env.startMailServer()()
			env.createOrganization("acme", "rosa@acme.example")
			env.putConnection("acme", &command.PutConnection{
				ID: "idp", Issuer: "urn:idp", ClientID: "saml:idp", Enabled: true, ConnectionSettings: directory.ConnectionSettings{
					AuthMethod: directory.AuthSAML, SAML: directory.SAMLSettings{
						SSOURL: c.ssoURL, Certificates: []string{"der"}, Expires: toLedgerTime(env.Now().Add(40 * fullDay)),
					},
				},
			})
			var got []string
			r, o := reminderJob{env.deps()}, env.newOutbox(nil)
			for days := 40; days > -5; days-- {
				env.runReminders(r, o)
				for _, email := range env.sink.Messages()[len(got):] {
					got = append(got, strconv.Itoa(days))
					if strings.Contains(strings.Join(strings.Fields(email.Body), " "), "on Dec 12, 2026, and switches to it on Dec 17, 2026") {
						got[len(got)-1] += "*"
					}
				}
				env.Advance(fullDay)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("reminders at %q, want %q", got, c.want)
			}
		})
	}
}

func TestReminders_announceFirstExpiryOfSCIMSecrets(t *testing.T) {
	for name, test := range map[string]struct {
		sync directory.ProvisioningState
		next time.Duration // lifetime of a second secret that is created 20 days before the first expires
		want string        // days before the first secret expires, and the first word of the subject
	}{
		"no rotation":              {directory.SCIMActive, 0, "30 Rotate, 14 Rotate, 7 Rotate, 1 Rotate"},
		"unfinished rotation":      {directory.SCIMActive, 365 * fullDay, "30 Rotate, 14 Finish, 7 Finish, 1 Finish"},
		"new secret expires first": {directory.SCIMActive, 2 * fullDay, "30 Rotate, 20 Rotate, 19 Rotate, 14 Rotate, 7 Rotate, 1 Rotate"},
		"sync is off":              {directory.SCIMOff, 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnv(t)
			defer env.startMailServer()()
			env.MustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
				Slug: "acme", Name: "Acme", RootEmail: "rosa@acme.example", Profile: directory.ProfileInterop, SCIM: test.sync,
			}})
			env.MustApply("acme", &command.CreateSCIMClient{ID: "lasting", Name: "Okta", SecretHash: directory.Hash{1}})
			env.MustApply("acme", &command.CreateSCIMClient{
				ID: "entra", Name: "Entra ID", SecretHash: directory.Hash{2}, SecretExpires: toLedgerTime(env.Now().Add(40 * fullDay)),
			})
			var got []string
			r, o := reminderJob{env.deps()}, env.newOutbox(nil)
			for days := 40; days > -5; days-- {
				if days == 20 && test.next != 0 {
					secret := directory.SCIMSecret{Hash: directory.Hash{3}, Expires: toLedgerTime(env.Now().Add(test.next))}
					env.MustApply("acme", &command.RotateSCIMSecret{ID: "entra", Secret: secret})
				}
				env.runReminders(r, o)
				for _, email := range env.sink.Messages()[len(got):] {
					if got = append(got, strconv.Itoa(days)+" "+strings.Fields(email.Subject)[0]); !strings.Contains(email.Body, "Entra ID") {
						t.Errorf("unexpected email: %s", email.Body)
					}
				}
				env.Advance(fullDay)
			}
			if strings.Join(got, ", ") != test.want {
				t.Errorf("reminders %q, want %s", got, test.want)
			}
		})
	}
}
