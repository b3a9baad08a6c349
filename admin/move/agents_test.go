package move

import (
	"slices"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func (c *cluster) registerApplication(id directory.ApplicationID, forAgents bool) {
	put := &command.PutApplication{ID: id, ApplicationFields: directory.ApplicationFields{
		Name: string(id), RedirectURIs: []string{"http://127.0.0.1/"}, AgentGrants: forAgents,
	}}
	if old, exists := c.view().Application(id); exists {
		put.ExpectVersion = old.Version
	}
	c.log.MustApply("", put)
}

func TestAgentGrant_isNeitherCopiedNorMoved(t *testing.T) {
	from, staging, to := newSourceCluster(t, 0), newCluster(t, "us", "two"), newCluster(t, "us", "three")
	from.registerApplication("assistant", true)
	expiry := directory.Time(from.Now().Add(time.Hour).UnixMicro())
	from.log.MustApply(acme, &command.OpenLocalSession{
		ID: "browser", Hash: directory.Hash{11}, Email: "real-root@acme.example", User: "root", Challenge: directory.Hash{12},
		ChallengeExpiry: expiry, Lifetime: time.Hour.Microseconds(),
	})
	from.log.MustApply(acme, &command.OpenAgentGrant{
		ID: "agent", Hash: directory.Hash{13}, Session: directory.Hash{11}, Code: directory.Hash{14}, CodeExpiry: expiry,
		Grant: directory.AgentGrant{Application: "assistant"},
	})
	wantGrants := func(c *cluster, want int) {
		t.Helper()
		_, exists := c.view().SessionByID("agent")
		if got := c.view().AgentGrantCount(); got != want || exists != (want > 0) {
			t.Errorf("%d grants, want %d; the grant exists: %t", got, want, exists)
		}
	}
	must(staging.importArchive(parseEnvelopes(from.writeArchive(api.ArchiveOrder{CopyFor: new(toAPIDestination(staging.localCluster()))}))))
	wantGrants(from, 1)
	wantGrants(staging, 0)
	tasks := from.moveTo(to).Tasks
	wantGrants(from, 0)
	wantGrants(to, 0)
	if !slices.ContainsFunc(tasks, func(task api.MoveTask) bool { return task.Description == "Connect agents again." }) {
		t.Errorf("the tasks are %v", tasks)
	}
}

func TestMove_liftsNoBanOnAgents(t *testing.T) {
	for _, test := range []struct{ before, after []string }{{}, {[]string{"old"}, []string{"assistant", "plugin"}}} {
		from, to := newSourceCluster(t, 0), newCluster(t, "eu", "two")
		from.registerApplication("old", true)
		to.registerApplication("assistant", true)
		to.registerApplication("plugin", true)
		to.registerApplication("web", false)
		o, _ := from.view().Organization(acme)
		fields := command.OrganizationFields(o.Record().OrganizationFields)
		fields.ForbiddenApplications = test.before
		from.log.MustApply(acme, &command.UpdateOrganization{OrganizationFields: fields})
		from.moveTo(to)
		if o, _ = to.view().Organization(acme); !slices.Equal(o.Record().ForbiddenApplications, test.after) {
			t.Errorf("the bans %v became %v, want %v", test.before, o.Record().ForbiddenApplications, test.after)
		}
	}
}

func TestMove_isRefusedIfABanWouldBeLost(t *testing.T) {
	from, to := newSourceCluster(t, 0), newCluster(t, "eu", "two")
	from.registerApplication("old", false)
	to.registerApplication("assistant", false)
	o, _ := from.view().Organization(acme)
	fields := command.OrganizationFields(o.Record().OrganizationFields)
	fields.ForbiddenApplications = []string{"deleted", "old"}
	from.log.MustApply(acme, &command.UpdateOrganization{OrganizationFields: fields})
	from.requestAndConsentToMove(to)
	wantError(t, "forbids application old")(from.createArchive(t.Context(), operator, api.ArchiveOrder{}))

	from.registerApplication("old", true)
	must(from.freezeOrganization(t.Context(), operator, none))
	final := parseEnvelopes(from.writeArchive(api.ArchiveOrder{}))
	wantError(t, "the new cluster has none")(to.importArchive(final))

	to.registerApplication("assistant", true)
	must(to.importArchive(final))
	if o, _ = to.view().Organization(acme); !o.Record().ForbidsApplication("assistant") {
		t.Errorf("the bans are %v", o.Record().ForbiddenApplications)
	}
}
