package jobs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/console"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc/local"
)

func (env *testEnv) newComposer(operators ...string) emailComposer {
	return emailComposer{
		directory.Region{ID: "us", Name: "United States", URL: "https://us.example.com"}, operators, ui.New().Languages()[0],
	}
}

// render returns the recipients and the subject of a message's emails. It also returns the text that the owner or the
// operators receive.
func (env *testEnv) render(m *directory.Message) (to []string, subject, text string) {
	env.Helper()
	for _, l := range env.newComposer("review@saas.example", "desk@saas.example").composeEmails(env.FSM.View(), m) {
		if subject != "" && l.Subject != subject {
			env.Errorf("recipients got different subjects: %s, %s", subject, l.Subject)
		}
		to, subject = append(to, l.To), l.Subject
		if l.To == "rosa@acme.example" || strings.HasSuffix(l.To, "@saas.example") {
			text = l.String() + l.Reason
		}
	}
	return to, subject, text
}

// Each message is sent to the right recipients. The email explains what happened, what to do, and why it was sent, and
// links to the relevant page.
func TestEmails_haveExpectedRecipientsAndContent(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example", "bo@acme.example")
	env.createConnection("acme", "idp", 0)
	env.MustApply("acme", &command.PutConnectionRequest{
		ID: "r1", Connection: "idp2",
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://login.example", ClientID: "c",
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		},
	})
	env.MustApply("acme", &command.StepConnectionRequest{ID: "r1", To: directory.ConnectionRequestSubmitted})
	env.MustApply("acme", &command.StepConnectionRequest{
		ID: "r1", To: directory.ConnectionRequestReturned, Note: "Please ask for a smaller set of scopes.",
	})
	operators := []string{"desk@saas.example", "review@saas.example"}
	owner := []string{"rosa@acme.example"}
	ownerAndBreakGlass := []string{"ana@acme.example", "bo@acme.example", "rosa@acme.example"}
	for _, tc := range []struct {
		kind            directory.MessageKind
		subject, detail string
		to              []string
		want            []string
	}{
		{
			directory.MessageConnectionRequest, "r1", "submitted", operators,
			[]string{"through https://login.example", "https://us.example.com/region/reviews\n"},
		},
		{directory.MessageConnectionRequest, "r1", "draft", owner, []string{"withdrawn or edited"}},
		{
			directory.MessageConnectionRequest, "r1", "changes_requested", owner,
			[]string{"Note from the reviewer: Please ask for a smaller set of scopes.\n"},
		},
		{directory.MessageConnectionRequest, "r1", "approved", owner, []string{"not active yet"}},
		{directory.MessageConnectionRequest, "r1", "active", owner, []string{"now sign in through"}},
		{directory.MessageConnectionRequest, "r1", "disabled", owner, []string{"have ended"}},
		{directory.MessageConnectionRequest, "gone", "disabled", owner, nil},
		{directory.MessageDirectorySync, "", "requested", operators, []string{"An owner of The acme has requested"}},
		{directory.MessageDirectorySync, "", "returned", owner, []string{"did not approve it"}},
		{directory.MessageDirectorySync, "", "approved", owner, []string{"You can now enable directory sync"}},
		{directory.MessageDirectorySync, "", "active", owner, []string{"can now provision"}},
		{directory.MessageRetiredCredential, "Okta", "bearer_token", owner, []string{"the SCIM token “Okta”", "/acme/directory-sync"}},
		{directory.MessageRetiredCredential, "Okta", "client_secret", owner, []string{"the OAuth client “Okta”"}},
		{directory.MessageRetiredCredential, "Okta", "refresh_token", owner, []string{"the OAuth client “Okta”"}},
		{directory.MessageSuspended, "", "", owner, []string{"All users were signed out"}},
		{directory.MessageSuspended, "", "resumed", owner, []string{"lifted the suspension"}},
		{directory.MessageSecret, "idp", "2026-12-01T12:00:00Z", owner, []string{
			"to https://idp.example expires on Dec 1, 2026, 12:00 PM UTC."}},
		{directory.MessageBreakGlass, "ana@acme.example", "", ownerAndBreakGlass, []string{"ana@acme.example signed in"}},
		{directory.MessageBreakGlassList, "", "", ownerAndBreakGlass, []string{"the list of email addresses"}},
		{directory.MessageBreakGlassList, "", "bo@acme.example, old@acme.example", []string{
			"ana@acme.example", "bo@acme.example", "old@acme.example", "rosa@acme.example"}, nil},
		{directory.MessageDomain, "acme.example", "verified", owner, []string{"We found the DNS record"}},
		{directory.MessageDomain, "acme.example", "missed", owner, []string{"TXT record _domicile-challenge.acme.example"}},
		{directory.MessageDomain, "acme.example", "lost", owner, []string{"missing for a week"}},
		{
			directory.MessageCredentials, "ana@acme.example", "passkey added",
			[]string{"ana@acme.example", "rosa@acme.example"}, []string{
				"Changed: New passkey\n"},
		},
		{directory.MessageConnection, "idp", "client_secret, disabled", owner, []string{
			"and https://idp.example was changed", "Changed: Client secret, Disabled\n"}},
		{directory.MessageConnection, "idp", directory.DetailAlgorithmOffered, owner, []string{
			"A sign-in to The acme was refused", "accept the new algorithm"}},
		{directory.MessageConnection, "idp", directory.DetailAlgorithmChanged, owner, []string{
			"https://idp.example now uses a new algorithm to sign ID tokens for The acme",
			"no longer advertises the previous one"}},
		{
			directory.MessageRootEmailReverted, "rosa@acme.example", "eve@evil.example",
			append([]string{"desk@saas.example"}, "review@saas.example", "rosa@acme.example"), []string{
				"changed to eve@evil.example, but someone at rosa@acme.example"},
		},
		{directory.MessageDomain, "acme.example", "painted", nil, nil},
		{99, "x", "", nil, nil},
	} {
		e := &directory.Message{
			Seq: 7, Ordinal: 1, At: toLedgerTime(env.Now()), Kind: tc.kind, Organization: "acme", Subject: tc.subject,
			Detail: tc.detail,
		}
		to, subject, text := env.render(e)
		if !slices.Equal(to, tc.to) {
			t.Errorf("%s %s goes to %v, want %v", kindName(e), tc.detail, to, tc.to)
		}
		if tc.to == nil {
			continue
		}
		for _, want := range append(tc.want, "Hello,\n", "\nWhen: Nov 22, 2026, 12:00 PM UTC\n",
			"You received this email because ") {
			if !strings.Contains(text, want) {
				t.Errorf("%s %s lacks %q:\n%s", kindName(e), tc.detail, want, text)
			}
		}
		if strings.ContainsAny(subject+text, "{}") || subject == "" {
			t.Errorf("%s %s has unfilled placeholders or no subject: %s\n%s", kindName(e), tc.detail, subject, text)
		}
		if strings.Contains(text, "Note from the reviewer") != (tc.detail == "changes_requested") {
			t.Errorf("%s %s: reviewer's note is missing or unexpected:\n%s", kindName(e), tc.detail, text)
		}
	}
}

// The operator's note on a directory sync request appears only in the email about that review step.
func TestEmails_includeOnlyRelevantReviewNote(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	env.MustApply("acme", &command.StepProvisioning{To: directory.SCIMRequested})
	env.MustApply("acme", &command.StepProvisioning{From: directory.SCIMRequested, Note: "Sign the contract."})
	o, _ := env.FSM.View().Organization("acme")
	since := o.Record().SCIMSince
	for at, want := range map[directory.Time]bool{since: true, since - 1: false} {
		_, _, text := env.render(&directory.Message{
			At: at, Kind: directory.MessageDirectorySync, Organization: "acme", Detail: directory.DetailReturned,
		})
		if strings.Contains(text, "Note from the reviewer: Sign the contract.\n") != want {
			t.Errorf("want note: %t; got:\n%s", want, text)
		}
	}
}

// When a user's email address changes, only the previous one is notified, because the new one may belong to someone
// else.
func TestEmailChange_notifiesOnlyPreviousAddress(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	emails := env.newComposer().composeEmails(env.FSM.View(), &directory.Message{
		Seq: 7, Kind: directory.MessageUserEmailChanged, Organization: "acme", Subject: "ann@else.example",
	})
	if len(emails) != 1 || emails[0].To != "ann@else.example" {
		t.Fatalf("unexpected emails: %+v", emails)
	}
	for _, want := range []string{
		"no longer sign in with ann@else.example", "contact the owner of The acme", "used to sign in to The acme",
	} {
		if text := emails[0].String() + emails[0].Reason; !strings.Contains(text, want) {
			t.Errorf("the email does not contain %q:\n%s", want, text)
		}
	}
}

// Recipients other than the owner are advised to contact the owner. Break-glass addresses also get a link to the
// break-glass sign-in page.
func TestEmails_adviseOtherRecipientsToContactOwner(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	env.setBreakGlassEmails("acme", "rosa@acme.example", "ana@acme.example", "bo@acme.example")
	const signIn, people, emergency = "https://us.example.com/console/acme/sign-in", "https://us.example.com/console/acme/people", "https://us.example.com/login/emergency"
	for _, tc := range []struct {
		kind            directory.MessageKind
		subject, detail string
		want            map[string]string // maps each recipient to the expected link
	}{
		{directory.MessageBreakGlass, "ana@acme.example", "", map[string]string{
			"rosa@acme.example": people, "ana@acme.example": emergency, "bo@acme.example": emergency}},
		{directory.MessageBreakGlassList, "", "old@acme.example", map[string]string{
			"rosa@acme.example": signIn, "ana@acme.example": emergency, "bo@acme.example": emergency, "old@acme.example": ""}},
		{
			directory.MessageCredentials, "bo@acme.example", "passkey added",
			map[string]string{"rosa@acme.example": people, "bo@acme.example": emergency},
		},
		{
			directory.MessageCredentials, "guest@contractor.org", "passkey added",
			map[string]string{"rosa@acme.example": people, "guest@contractor.org": ""},
		},
	} {
		e := &directory.Message{Seq: 7, Kind: tc.kind, Organization: "acme", Subject: tc.subject, Detail: tc.detail}
		emails := env.newComposer().composeEmails(env.FSM.View(), e)
		if len(emails) != len(tc.want) {
			t.Errorf("%s: got %d emails", kindName(e), len(emails))
		}
		for _, l := range emails {
			if l.Button.URL != tc.want[l.To] {
				t.Errorf("%s to %s links to %q", kindName(e), l.To, l.Button.URL)
			}
			if isOwner := l.To == "rosa@acme.example"; isOwner == strings.Contains(l.String(), "contact the owner") ||
				strings.ContainsAny(l.String()+l.Reason, "{}") {
				t.Errorf("%s to %s:\n%s", kindName(e), l.To, l.String())
			}
		}
	}
}

// The user who made a change gets a confirmation or no email at all. Other recipients get a notification.
func TestEmails_distinguishActorFromOtherRecipients(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "")
	env.MustApply("acme", &command.CreateUser{ID: "rosa", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: "rosa@acme.example", UserNameKey: "rosa@acme.example", DisplayName: "Rosa Lind",
		Emails: []string{"rosa@acme.example"}, Attributes: "{}",
	}})
	env.setBreakGlassEmails("acme", "rosa@acme.example") // the operator also makes Rosa the root user
	for i, tc := range []struct {
		actor string
		do    command.Payload
		want  []string // expected text for each recipient
	}{
		{
			"user:rosa",
			&command.PutConnection{
				ID: "a", Issuer: "https://a.example", ClientID: "c",
				ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
			}, nil,
		},
		{
			"operator",
			&command.PutConnection{
				ID: "b", Issuer: "https://b.example", ClientID: "c",
				ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
			},
			[]string{"Hello Rosa Lind,\n\nThe connection between The acme and https://b.example was changed"},
		},
		{
			"user:rosa", &command.PutRecovery{Email: "rosa@acme.example", Handle: "h", Hashes: []directory.Hash{{1}}},
			[]string{"You changed how you sign in"},
		},
		{"operator", &command.DeleteCredentials{Email: "rosa@acme.example"}, []string{"were changed"}},
	} {
		if _, err := env.Propose(t.Context(),
			command.Command{Organization: "acme", Actor: tc.actor, Payload: tc.do}); err != nil {
			t.Fatal(err)
		}
		var last *directory.Message
		for m := range env.FSM.View().Messages() {
			last = m
		}
		emails := env.newComposer().composeEmails(env.FSM.View(), last)
		if len(emails) != len(tc.want) {
			t.Errorf("%d: got %d emails about %s", i, len(emails), kindName(last))
			continue
		}
		for j, l := range emails {
			if !strings.Contains(l.String(), tc.want[j]) {
				t.Errorf("%d: no %q in\n%s", i, tc.want[j], l.String())
			}
		}
	}
}

func TestEmails_areNotSentWithoutRecipients(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("mute", "")
	for _, e := range []directory.Message{
		{Kind: directory.MessageDomain, Organization: "mute", Subject: "mute.example", Detail: "lost"},
		{Kind: directory.MessageDomain, Organization: "gone", Subject: "gone.example", Detail: "lost"},
	} {
		if to, _, _ := env.render(&e); to != nil {
			t.Errorf("%s goes to %v", e.Organization, to)
		}
	}
}

// If the organization has no root user, users with the owner role are notified.
func TestEmails_goToOwnersIfRootUserIsMissing(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "")
	for _, name := range []string{"ann", "bob"} {
		email := name + "@acme.example"
		env.MustApply("acme", &command.CreateUser{
			ID: directory.ResourceID(name), Source: directory.SourceInvited,
			UserFields: command.UserFields{
				Active: true, UserName: email, UserNameKey: email, DisplayName: name, Emails: []string{email}, Attributes: "{}",
			},
		})
	}
	env.MustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: "ann", Role: directory.RoleOwner}}})
	to, _, _ := env.render(&directory.Message{
		Kind: directory.MessageDomain, Organization: "acme", Subject: "acme.example", Detail: "lost",
	})
	if !slices.Equal(to, []string{"ann@acme.example"}) {
		t.Errorf("recipients are %v", to)
	}
}

// A message's email always has the same ID, regardless of which node sends it or when.
func TestEmails_haveStableIDs(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "rosa@acme.example")
	ids := make(map[string]bool)
	for range 2 {
		for _, ordinal := range []uint32{0, 1} {
			e := &directory.Message{
				Seq: 7, Ordinal: ordinal, Kind: directory.MessageDomain, Organization: "acme", Detail: "lost",
			}
			for _, l := range env.newComposer().composeEmails(env.FSM.View(), e) {
				ids[l.ID] = true
			}
		}
		env.Advance(time.Hour)
	}
	if len(ids) != 2 || !ids["errand.acme.7.1"] {
		t.Errorf("ids are %v", ids)
	}
}

// There is an email template for every connection request state and for every kind of message that is emailed. Every
// kind has a unique name.
func TestNotices_coverAllKindsAndStates(t *testing.T) {
	has := func(kind directory.MessageKind, detail string) bool {
		return slices.ContainsFunc(notices[:], func(n notice) bool {
			return n.kind == kind && (n.detail == "" || n.detail == detail)
		})
	}
	for state := directory.ConnectionRequestState(0); state.Valid(); state++ {
		if !has(directory.MessageConnectionRequest, state.String()) {
			t.Errorf("no notice for request state %s", state)
		}
	}
	names := make(map[string]bool)
	for kind := directory.MessageConnectionRequest; kind <= directory.MessageDirectorySync; kind++ {
		names[kindName(&directory.Message{Kind: kind})] = true
		if kind != directory.MessageLogout && kind != directory.MessageSetup &&
			kind != directory.MessageRootEmailChanged && !has(kind, directory.DomainLost.String()) &&
			kind != directory.MessageConnectionRequest && kind != directory.MessageDirectorySync {
			t.Errorf("no notice for message kind %d", kind)
		}
	}
	if len(names) != 12 || names["unknown"] || kindName(&directory.Message{Kind: 200}) != "unknown" {
		t.Errorf("kind names are %v", names)
	}
}

// Every link in an email points to an existing page that the recipient is allowed to open.
func TestNotices_linkToAccessiblePages(t *testing.T) {
	pathsOf := func(caller api.Caller) []string {
		paths := []string{reviewsPage.path}
		for _, page := range console.OrganizationPages {
			if page.Requires.Allows(caller) {
				paths = append(paths, console.RootURL("{slug}")+strings.Replace(page.Path, ":id", "{subject}", 1))
			}
		}
		return paths
	}
	allowed := pathsOf(api.Caller{Authority: api.Owner})
	for _, n := range append(notices[:], notice{subject: "failed requests", page: directorySyncPage}) {
		if paths := strings.NewReplacer("%7B", "{", "%7D",
			"}").Replace(strings.Join(allowed, " ")); n.page.path != "" &&
			!slices.Contains(strings.Fields(paths), n.page.path) {
			t.Errorf("%q: page %s is not among the owner's pages %s", n.subject, n.page.path, paths)
		}
	}
	if emergencyPage.path != local.EmergencyPath {
		t.Errorf("break-glass sign-in is at %s", local.EmergencyPath)
	}
}

func TestEmails_doNotAskForReviewOfAutomaticallyActivatedRequest(t *testing.T) {
	env := newTestEnv(t)
	env.MustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{AutoActivate: true}})
	env.createOrganization("acme", "rosa@acme.example")
	env.MustApply("acme", &command.PutDomain{Name: "new.example", Challenge: "proof"})
	env.MustApply("acme", &command.CheckDomain{Name: "new.example", Challenge: "proof", Found: true})
	env.MustApply("acme", &command.PutConnectionRequest{
		ID: "r1", Connection: "idp", ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: "https://login.example", ClientID: "c", Domains: []string{"new.example"},
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthPrivateKey},
		},
	})
	submitted := env.MustApply("acme", &command.StepConnectionRequest{ID: "r1", To: directory.ConnectionRequestSubmitted})
	env.MustApply("acme", &command.RecordTestSignIn{ID: "r1", ExpectVersion: submitted.Version})
	var sent []string
	for m := range env.FSM.View().Messages() {
		if m.Kind == directory.MessageConnectionRequest {
			to, _, _ := env.render(m)
			sent = append(sent, m.Detail+": "+strings.Join(to, ", "))
		}
	}
	if want := []string{"submitted: ", "active: rosa@acme.example"}; !slices.Equal(sent, want) {
		t.Errorf("got %q, want %q", sent, want)
	}
}

func TestRetiredCredentialEmail_goesToOperatorsWithoutRootUser(t *testing.T) {
	env := newTestEnv(t)
	env.createOrganization("acme", "")
	to, _, text := env.render(&directory.Message{
		Kind: directory.MessageRetiredCredential, Organization: "acme", Subject: "Okta", Detail: "bearer_token",
	})
	if !slices.Equal(to, []string{"desk@saas.example", "review@saas.example"}) || !strings.Contains(text, "“Okta”") {
		t.Errorf("the email goes to %v:\n%s", to, text)
	}
}
