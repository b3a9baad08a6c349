package fsm

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// onboarding is a ledger with automatic activation turned on, and a new organization, acme.
type onboarding struct{ *ledger }

func newOnboarding(t *testing.T) onboarding {
	l := onboarding{newLedger(t)}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.createAcme()
	l.changeSettings(func(s *command.SettingsFields) { s.AutoActivate = true })
	return l
}

func (l onboarding) createAcme() {
	l.mustApply("acme", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", RootEmail: "root@acme.example", Profile: directory.ProfileInterop,
	}})
}

func (l onboarding) changeSettings(change func(*command.SettingsFields)) {
	old := l.fsm.View().Settings()
	put := &command.PutSettings{ExpectVersion: old.Version, SettingsFields: command.SettingsFields(old.SettingsFields)}
	change(&put.SettingsFields)
	l.mustApply("", put)
}

func (l onboarding) changeAcme(change func(*command.OrganizationFields)) {
	update := &command.UpdateOrganization{OrganizationFields: command.OrganizationFields(l.acmeRecord().OrganizationFields)}
	change(&update.OrganizationFields)
	l.mustApply("acme", update)
}

// draft returns a command that creates or edits a request that needs no review.
func (l onboarding) draft(change ...func(*command.PutConnectionRequest)) *command.PutConnectionRequest {
	put := newPutConnectionRequestCommand("request", "new")
	put.Domains, put.BreakGlass = []string{"acme.example"}, nil
	if old, ok := l.organization("acme").ConnectionRequest("request"); ok {
		put.ExpectVersion = old.Version
	}
	for _, change := range change {
		change(put)
	}
	return put
}

func (l onboarding) request() *directory.ConnectionRequest {
	request, _ := l.organization("acme").ConnectionRequest("request")
	return request
}

func (l onboarding) verify() {
	l.mustApply("acme", &command.PutDomain{Name: "acme.example", Challenge: "proof"})
	l.mustApply("acme", &command.CheckDomain{Name: "acme.example", Challenge: "proof", Found: true})
}

func (l onboarding) test() {
	l.mustApply("acme", &command.RecordTestSignIn{ID: "request", ExpectVersion: l.request().Version})
}

func (l onboarding) submit() {
	l.advanceConnectionRequest("request", directory.ConnectionRequestSubmitted)
}

func (l onboarding) wantState(want directory.ConnectionRequestState) {
	l.Helper()
	_, connected := l.organization("acme").Connection("new")
	if got := l.request().State; got != want || connected != (want == directory.ConnectionRequestActive) {
		l.Fatalf("the request is %s, want %s; the connection exists: %t", got, want, connected)
	}
}

// restoreFrom replaces the ledger with a snapshot of the view.
func (l onboarding) restoreFrom(view *state.View) {
	var snapshot bytes.Buffer
	if err := view.WriteSnapshot(&snapshot); err != nil {
		l.Fatal(err)
	}
	l.fsm = newFSM(l.TB)
	if err := l.fsm.Restore(io.NopCloser(&snapshot)); err != nil {
		l.Fatal(err)
	}
}

// reloadFromArchive deletes acme and loads it from an archive.
func (l onboarding) reloadFromArchive(reason directory.ArrivalKind) {
	var archive strings.Builder
	if err := l.fsm.View().WriteArchive(&archive, l.organization("acme"), state.ForSameHost); err != nil {
		l.Fatal(err)
	}
	l.mustApply("acme", &command.DeleteOrganization{})
	l.mustApply("acme", &command.StagePart{Content: archive.String()})
	l.mustApply("acme", &command.Arrive{Reason: reason, Parts: make([]directory.PartID, 1)})
}

func (l onboarding) eventTypes() (types []string) {
	for row := range l.organization("acme").Feed().After(directory.EventPosition{}) {
		if strings.HasPrefix(row.Kind.String(), "connection") {
			types = append(types, row.Kind.String()+" "+string(row.ID)+" "+row.Name)
		}
	}
	return types
}

// Each step runs on a ledger that was restored from a snapshot, as it might be on a new leader.
func TestAutoActivation_worksInAnyOrder(t *testing.T) {
	steps := map[rune]func(onboarding){'v': onboarding.verify, 't': onboarding.test, 's': onboarding.submit}
	for _, order := range []string{"vts", "vst", "tvs", "tsv", "svt", "stv"} {
		t.Run(order, func(t *testing.T) {
			l := newOnboarding(t)
			l.mustApply("acme", l.draft(func(p *command.PutConnectionRequest) { p.DirectorySync = true }))
			for _, step := range order {
				if l.organization("acme").HasEnabledConnection() {
					t.Fatalf("connected before step %c", step)
				}
				l.restoreFrom(l.fsm.View())
				steps[step](l)
			}
			l.wantState(directory.ConnectionRequestActive)
			if got := l.acmeRecord().SCIM; got != directory.SCIMApproved {
				t.Errorf("SCIM is %s", got)
			}
			assertList(t, "events", l.eventTypes(),
				"connection_request.submitted request https://new.example", "connection.created new https://new.example")
			assertList(t, "audit log", l.auditLines()[:2],
				"request.active request "+directory.AutoActivationNote, "request.approved request "+directory.AutoActivationNote)
			rows := slices.Collect(l.organization("acme").AuditRows())
			if rows[0].Actor != "region" || rows[1].Actor != "region" || rows[2].Actor == "region" ||
				rows[2].Seq != rows[0].Seq {
				t.Errorf("the last audit rows are %+v, %+v and %+v", rows[2], rows[1], rows[0])
			}
			if rows[0].Values[0] == rows[1].Values[0] || rows[1].Values[0] == rows[2].Values[0] {
				t.Error("audit rows share a salt")
			}
			if err := l.fsm.View().Check(); err != nil {
				t.Error(err)
			}
		})
	}
}

func inviteOwnerCommand() *command.CreateUser {
	return &command.CreateUser{
		ID: "owner", Source: directory.SourceInvited, UserFields: testUserFields(1, true),
		Invitation: command.Invitation{Grants: []command.Grant{{Role: directory.RoleOwner}}},
	}
}

// Each exclusion arises just before the last step, as it would in a race.
func TestAutoActivation_leavesRiskyRequestsForReview(t *testing.T) {
	edit := func(change func(*command.PutConnectionRequest)) func(onboarding) {
		return func(l onboarding) { l.mustApply("acme", l.draft(change)) }
	}
	access := func(settings directory.AccessSettings) func(onboarding) {
		return func(l onboarding) { l.mustApply("acme", &command.PutAccess{Settings: settings}) }
	}
	connect := func(l onboarding) {
		l.mustApply("acme", &command.PutConnection{ID: "old", Issuer: "https://old.example", ClientID: "old"})
	}
	invite := func(options command.Invitation) func(onboarding) {
		return func(l onboarding) { l.mustApply("acme", inviteWithOptions(1, options)) }
	}
	provision := func(l onboarding) {
		l.mustApply("acme", &command.CreateUser{ID: userID(1), Source: directory.SourceSCIM, UserFields: testUserFields(1, true)})
	}
	restoreRegion := func(l onboarding) { l.restoreFrom(l.fsm.View().WithQuietSince(testEpoch)) }
	for name, c := range map[string]struct {
		change func(onboarding)
		want   directory.ReviewReason
	}{
		"setting off": {
			func(l onboarding) { l.changeSettings(func(s *command.SettingsFields) { s.AutoActivate = false }) },
			directory.ReviewSettingOff,
		},
		"disabled connection": {connect, directory.ReviewNotFirst},
		"deleted connection": {func(l onboarding) {
			connect(l)
			l.mustApply("acme", &command.DeleteConnection{ID: "old"})
			l.restoreFrom(l.fsm.View())
		}, directory.ReviewNotFirst},
		"moved":           {func(l onboarding) { l.reloadFromArchive(directory.ArrivalMoved) }, directory.ReviewNotFirst},
		"restored":        {func(l onboarding) { l.reloadFromArchive(directory.ArrivalRestored) }, directory.ReviewNotFirst},
		"region is quiet": {restoreRegion, directory.ReviewNotFirst},
		"region was restored": {func(l onboarding) {
			restoreRegion(l)
			l.mustApply("", &command.EndQuiet{})
		}, directory.ReviewNotFirst},
		"suspended": {
			func(l onboarding) { l.changeAcme(func(o *command.OrganizationFields) { o.Suspended = true }) },
			directory.ReviewSuspended,
		},
		"requested break-glass address": {
			edit(func(p *command.PutConnectionRequest) { p.BreakGlass = []string{"it@acme.example"} }),
			directory.ReviewBreakGlass,
		},
		"existing break-glass address": {func(l onboarding) {
			l.changeAcme(func(o *command.OrganizationFields) { o.BreakGlass = []string{"it@acme.example"} })
		}, directory.ReviewBreakGlass},
		"shared callback": {
			edit(func(p *command.PutConnectionRequest) { p.SharedRedirect = true }), directory.ReviewSharedCallback,
		},
		"issuer of identity assertions": {edit(func(p *command.PutConnectionRequest) {
			p.AssertionIssuer = p.Issuer
			p.ListChangedFields(directory.CurrentChoices(nil, new(directory.Organization)))
		}), directory.ReviewAssertionIssuer},
		"no domains": {edit(func(p *command.PutConnectionRequest) { p.Domains = nil }), directory.ReviewNoDomains},
		"plan without sign-in": {func(l onboarding) {
			l.changeSettings(func(s *command.SettingsFields) { s.Plans = []directory.Plan{{Name: "basic"}} })
		}, directory.ReviewPlan},
		"owner": {func(l onboarding) { l.mustApply("acme", inviteOwnerCommand()) }, directory.ReviewOwners},
		"deleted owner": {func(l onboarding) {
			l.mustApply("acme", inviteOwnerCommand())
			l.mustApply("acme", &command.DeleteUser{ID: "owner"})
		}, directory.ReviewOwners},
		"owners by group": {access(directory.AccessSettings{OwnerByGroup: true}), directory.ReviewOwners},
		"owner by default": {access(directory.AccessSettings{
			Auto:   directory.AccessRules{DefaultRole: directory.RoleOwner},
			Manual: directory.AccessRules{DefaultRole: directory.RoleOwner},
		}), directory.ReviewOwners},
		"invited administrator": {
			invite(command.Invitation{Grants: []command.Grant{{Role: directory.RoleAdministrator}}}), directory.ReviewUsers,
		},
		"invited user with a reference ID": {invite(command.Invitation{ReferenceID: "4711"}), directory.ReviewUsers},
		"provisioned user":                 {provision, directory.ReviewUsers},
		"deleted user": {func(l onboarding) {
			provision(l)
			l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
		}, directory.ReviewUsers},
		"returned": {func(l onboarding) {
			l.submit()
			l.advanceConnectionRequest("request", directory.ConnectionRequestReturned)
		}, directory.ReviewStarted},
		"another request was returned": {func(l onboarding) {
			l.mustApply("acme", l.draft(func(p *command.PutConnectionRequest) {
				p.ID, p.ExpectVersion, p.Connection = "earlier", 0, "earlier"
			}))
			l.advanceConnectionRequest("earlier", directory.ConnectionRequestSubmitted)
			l.advanceConnectionRequest("earlier", directory.ConnectionRequestReturned)
		}, directory.ReviewStarted},
	} {
		t.Run(name, func(t *testing.T) {
			l := newOnboarding(t)
			l.mustApply("acme", l.draft())
			l.verify()
			c.change(l)
			l.test()
			l.submit()
			l.wantState(directory.ConnectionRequestSubmitted)
			if got := l.fsm.View().ReviewReason(l.organization("acme"), l.request()); got != c.want {
				t.Errorf("the reason is %q, want %q", got, c.want)
			}
		})
	}
}

// An earlier release did not record whether an organization once had a connection.
func TestAutoActivation_skipsOrganizationsFromBeforeTheUpgrade(t *testing.T) {
	l := onboarding{newLedger(t)}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	l.createAcme()
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.changeSettings(func(s *command.SettingsFields) { s.AutoActivate = true })
	l.mustApply("acme", l.draft())
	l.verify()
	l.test()
	l.submit()
	l.wantState(directory.ConnectionRequestSubmitted)
}

func TestAutoActivation_acceptsRequestThatAnOwnerWrote(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", inviteOwnerCommand())
	put := l.newCommand("acme", l.draft())
	put.Actor = "user:owner"
	l.send(put)
	l.verify()
	l.test()
	l.submit()
	l.wantState(directory.ConnectionRequestActive)
}

// Without just-in-time users or SCIM, the administrator must be invited before a test sign-in can pass.
func TestAutoActivation_acceptsInvitedMemberWhoNeverSignedIn(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", inviteWithOptions(1, command.Invitation{}))
	l.mustApply("acme", l.draft())
	l.verify()
	l.test()
	l.submit()
	l.wantState(directory.ConnectionRequestActive)
}

// A link that was sent to the wrong person is revoked while its request waits for someone to verify the domain.
func TestAutoActivation_requiresTheAuthorsLinkToBeValid(t *testing.T) {
	for name, c := range map[string]struct {
		change func(onboarding)
		want   directory.ConnectionRequestState
	}{
		"valid": {func(onboarding) {}, directory.ConnectionRequestActive},
		"revoked": {
			func(l onboarding) { l.mustApply("acme", &command.DeleteKey{ID: "link"}) }, directory.ConnectionRequestSubmitted,
		},
		"expired": {func(l onboarding) { l.now += 2 * hour }, directory.ConnectionRequestSubmitted},
	} {
		t.Run(name, func(t *testing.T) {
			l := newOnboarding(t)
			l.mustApply("acme", l.newKeyCommand("link", 1, directory.KeySetupLink))
			put := l.newCommand("acme", l.draft())
			put.Actor = "key:link"
			l.send(put)
			l.test()
			l.submit()
			c.change(l)
			l.verify()
			l.wantState(c.want)
		})
	}
}

func TestAutoActivation_requiresTestOfCurrentSettings(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", l.draft())
	l.verify()
	l.test()
	tested := l.request().Version
	l.mustApply("acme", l.draft(func(p *command.PutConnectionRequest) { p.Issuer = "https://other.example" }))
	l.mustReject("acme", &command.RecordTestSignIn{ID: "request", ExpectVersion: tested}, directory.KindStale)
	l.mustReject("acme", &command.RecordTestSignIn{ID: "request"}, directory.KindStale)
	l.submit()
	l.wantState(directory.ConnectionRequestSubmitted)
	l.test()
	l.wantState(directory.ConnectionRequestActive)
}

func TestAutoActivation_waitsForEveryDomainAndForTheEndOfASuspension(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", l.draft(func(p *command.PutConnectionRequest) { p.Domains = append(p.Domains, "more.example") }))
	l.test()
	l.submit()
	l.verify()
	l.wantState(directory.ConnectionRequestSubmitted)
	l.changeAcme(func(o *command.OrganizationFields) {
		o.Suspended, o.Domains = true, []string{"acme.example", "more.example"}
	})
	l.wantState(directory.ConnectionRequestSubmitted)
	l.changeAcme(func(o *command.OrganizationFields) { o.Suspended = false })
	l.wantState(directory.ConnectionRequestActive)
}

func TestAutoActivation_activatesOnlyOneOfTwoCompleteRequests(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", l.draft())
	l.test()
	l.submit()
	second := l.mustApply("acme", l.draft(func(p *command.PutConnectionRequest) {
		p.ID, p.ExpectVersion, p.Connection, p.ClientID, p.Domains = "second", 0, "second", "second", []string{"more.example"}
	}))
	l.mustApply("acme", &command.RecordTestSignIn{ID: "second", ExpectVersion: second.Version})
	l.advanceConnectionRequest("second", directory.ConnectionRequestSubmitted)
	l.changeAcme(func(o *command.OrganizationFields) { o.Domains = []string{"acme.example", "more.example"} })
	if got := slices.Collect(l.organization("acme").Connections()); len(got) != 1 {
		t.Errorf("got %d connections, want 1", len(got))
	}
}

func TestAutoActivation_keepsRequestSubmittedIfItsClientWasTaken(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", l.draft())
	l.test()
	l.submit()
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	l.mustApply("other", &command.PutConnection{ID: "taken", Issuer: "https://new.example", ClientID: "new"})
	l.verify()
	l.wantState(directory.ConnectionRequestSubmitted)
	assertList(t, "audit log", l.auditLines()[:1], "domain.verified acme.example")
}

// Nodes of the previous release must compute the same state: they emit no such event, and do not know its type.
func TestSubmittedEvent_doesNotExistBeforeV0_19(t *testing.T) {
	l := onboarding{newLedger(t)}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	l.createAcme()
	l.mustApply("acme", l.draft())
	l.submit()
	assertList(t, "events", l.eventTypes())
	put := &command.PutWebhook{ID: "hook", WebhookFields: directory.WebhookFields{
		Name: "App", URL: "https://app.example", Types: []string{"connection_request."},
	}}
	l.mustReject("acme", put, directory.KindInvalid)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.mustApply("acme", put)
}

func TestSubmittedEvent_reachesOnlyWebhooksThatListIt(t *testing.T) {
	for types, want := range map[string]bool{
		"": false, "connection.": false, "connection_request.": true, "connection_request.submitted": true,
	} {
		hook := directory.Webhook{WebhookFields: directory.WebhookFields{Types: strings.Fields(types)}}
		if got := hook.SubscribesTo("connection_request.submitted"); got != want {
			t.Errorf("types %q: got %t", types, got)
		}
	}
}
