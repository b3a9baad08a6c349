package google

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/internal/api"
	"domicile/internal/google/googletest"
)

func omitting(names ...string) googletest.Fault {
	return googletest.Fault{Omit: func(entry string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return id(n) == entry })
	}}
}

func TestSync_changesNothingOnDoubt(t *testing.T) {
	everything := googletest.Fault{Omit: func(string) bool { return true }}
	type faults = map[string]googletest.Fault
	for name, test := range map[string]struct {
		faults  faults
		failure string
	}{
		"no users":                      {faults{"users.list": everything}, "empty"},
		"an empty object":               {faults{"users.list": {Body: "{}"}}, "empty"},
		"HTML":                          {faults{"users.list": {Body: "<html>"}}, "unavailable"},
		"an outage":                     {faults{"users.list": googletest.Down}, "unavailable"},
		"a lasting quota error":         {faults{"users.list": googletest.QuotaUsedUp}, "unavailable"},
		"endless pages":                 {faults{"users.list": {Body: `{"nextPageToken":"1-0"}`}}, "too_large"},
		"some users":                    {faults{"users.list": omitting("ann", "dee")}, "none"},
		"some users, no lookup":         {faults{"users.list": omitting("ann"), "users.get": googletest.Down}, "partial"},
		"a proxy's 404":                 {faults{"users.list": omitting("ann"), "users.get": {Status: 404, Body: "not here"}}, "partial"},
		"an empty user":                 {faults{"users.list": omitting("ann"), "users.get": {Body: "{}"}}, "partial"},
		"short and empty pages":         {faults{"users.list": {PageSize: 1, Omit: omitting("ann").Omit}, "members.list": {PageSize: 1}}, "none"},
		"no groups":                     {faults{"groups.list": everything}, "none"},
		"no groups, no lookup":          {faults{"groups.list": everything, "groups.get": googletest.Down}, "partial"},
		"no list of groups":             {faults{"groups.list": googletest.Forbidden}, "partial"},
		"a nested group is dropped":     {faults{"members.list": omitting("inner")}, "none"},
		"some members":                  {faults{"members.list": omitting("ann")}, "none"},
		"some members, no lookup":       {faults{"members.list": omitting("ann"), "members.hasMember": googletest.Down}, "partial"},
		"no members":                    {faults{"members.list": everything}, "partial"},
		"a group vanishes during a run": {faults{"members.list": googletest.NotFound}, "partial"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, "ann", "bob")
			w.Customer.PutUser(googletest.User{ID: id("dee"), Email: "dee@labs.example"})
			w.putGroup("inner", "bob", "dee")
			w.putGroup("eng", "ann", "inner")
			w.Start(false, id("eng"))
			w.Customer.SetFault(func(r *googletest.Request) googletest.Fault { return test.faults[r.Method] })
			w.wantOutcome(w.wantOnlyReport(), test.failure)
			w.wantMembers("eng", "ann", "bob", "dee")
		})
	}
}

func TestSync_removesAMemberFromAnotherDomain(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Customer.PutUser(googletest.User{ID: id("dee"), Email: "dee@labs.example"})
	w.putGroup("eng", "ann", "dee")
	w.Start(true, id("eng"))
	w.putGroup("eng", "ann")
	w.wantOutcome(w.Sync(), "none")
	w.wantMembers("eng", "ann")
}

func TestSync_keepsAUserWhomAShortListOmits(t *testing.T) {
	w := newWorkspace(t, "ann", "bob")
	w.putGroup("eng", "ann", "bob")
	w.Start(true)
	w.Select(false, id("eng"))
	w.failAt("members.list", omitting("bob"))
	w.Sync()
	w.wantState("active", "bob")
	w.wantMembers("eng", "ann", "bob")
}

func TestSync_repeatsRequestsThatFailForAPassingReason(t *testing.T) {
	for _, fault := range []googletest.Fault{googletest.RateLimited, googletest.QuotaUsedUp, googletest.TooMany, googletest.Down} {
		t.Run(fault.Reason, func(t *testing.T) {
			w := newWorkspace(t, "ann")
			w.putGroup("eng")
			w.Start(true, id("eng"))
			w.putGroup("eng", "ann")
			var requests atomic.Int32
			w.Customer.SetFault(func(*googletest.Request) googletest.Fault {
				if w.Google.ExpireAccessTokens(); requests.Add(1)%3 != 0 {
					return fault
				}
				return googletest.Fault{}
			})
			w.wantOutcome(w.Sync(), "none")
			w.wantMembers("eng", "ann")
		})
	}
}

func TestSync_appliesTheSuspensionsOnPagesThatArrived(t *testing.T) {
	w := newWorkspace(t, "ann", "bob", "cy")
	w.Start(true)
	w.change(suspend, "ann", "cy")
	w.hire("al")
	w.failAfterUsers(3)
	w.wantOutcome(w.Sync(), "unavailable")
	w.wantState("inactive", "ann")
	w.wantState("active", "bob", "cy")
	w.wantState("missing", "al")

	w.Ledger.Advance(2 * time.Hour)
	w.wantOutcome(w.Sync(), "unavailable", "failing")
	w.Sync()
	w.wantEmails("failing")
	failing, err := api.Run(t.Context(), w.Nodes[0].Services().Console, do.ListFailingOrganizations,
		api.Call{Caller: api.Caller{Authority: api.Operator}}, api.FailingOrganizationQuery{})
	if err != nil || len(failing.Organizations) != 1 {
		t.Errorf("the operator sees %+v: %v", failing, err)
	}
}

func TestSync_continuesAfterAGroupThatCannotBeRead(t *testing.T) {
	w := newWorkspace(t, "ann", "bob", "cy")
	w.putGroup("eng", "ann")
	w.putGroup("ops", "bob")
	w.putGroup("old", "ann")
	w.Start(false, id("eng"), id("ops"), id("old"))
	w.putGroup("ops", "bob", "cy")
	w.Customer.DeleteGroup(id("old"))
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		return map[string]googletest.Fault{id("eng"): googletest.Down}[r.Group]
	})
	sync := w.Sync()
	w.wantFinding(sync, "unreadable_group", 1, "eng")
	w.wantFinding(sync, "deleted_group", 1)
	w.wantMembers("eng", "ann")
	w.wantMembers("ops", "bob", "cy")
	if w.wantState("active", "ann"); w.group("old") != nil {
		t.Error("a deleted group was kept")
	}
}

func TestSync_holdsLargeRemovalsButNoSuspension(t *testing.T) {
	names := numbered(40)
	for name, removeMany := range map[string]func(*workspace){
		"deleted users":     func(w *workspace) { w.change(remove, names[:11]...) },
		"removed members":   func(w *workspace) { w.putGroup("eng", names[11:]...) },
		"a deleted group":   func(w *workspace) { w.Customer.DeleteGroup(id("eng")) },
		"another selection": func(w *workspace) { w.Select(true) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, names...)
			w.putGroup("eng", names...)
			w.Start(true, id("eng"))
			removeMany(w)
			w.change(suspend, "u039")
			w.hire("new")
			sync := w.Sync()
			w.wantOutcome(sync, "none", "removals_held")
			w.wantState("active", "u000", "new")
			w.wantState("inactive", "u039")
			w.wantMembers("eng", names...)
			w.wantOnlyReport()
			w.wantEmails("removals_held")
			if sync = w.Approve(); len(sync.Applied) == 0 || sync.Plan != "" {
				t.Errorf("after the approval: %+v", sync)
			}
			w.wantOutcome(w.wantOnlyReport(), "none")
		})
	}
}

func TestSync_approvalCoversOnlyTheRemovalsThatWereShown(t *testing.T) {
	names := numbered(40)
	w := newWorkspace(t, names...)
	w.Start(true)
	w.change(remove, names[:11]...)
	w.wantFinding(w.Sync(), "loses_access", 11, address("u000"))
	w.change(remove, names[11:30]...)
	w.wantOutcome(w.Approve(), "none", "removals_held")
	w.wantState("inactive", names[:11]...)
	w.wantState("active", names[11:]...)
	w.hire(names...)
	w.wantOutcome(w.Approve(), "none")
	w.wantState("active", names...)

	w.change(remove, names[:30]...) // The earlier approval has been used up.
	w.wantOutcome(w.Sync(), "none", "removals_held")
}

func TestSync_holdsRemovalsEvenIfTheGuardIsOff(t *testing.T) {
	names := numbered(40)
	w := newWorkspace(t, names...)
	w.Start(true)
	settings := *w.State().Rules().Settings()
	settings.Guard.Percent = 100
	w.Propose(&command.PutAccess{Settings: settings})
	w.change(remove, names[:10]...)
	w.wantOutcome(w.Sync(), "none")
	w.change(remove, names[10:21]...)
	w.wantOutcome(w.Sync(), "none", "removals_held")
}

func TestSync_listsTheUsersInDoubt(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.Start(true)
	w.Customer.SetFault(func(r *googletest.Request) googletest.Fault {
		return map[string]googletest.Fault{"users.list": omitting("ann"), "users.get": googletest.Forbidden}[r.Method]
	})
	w.wantFinding(w.Sync(), "unconfirmed", 1, address("ann"))
}

func TestSync_findsAnOmittedNestedGroupAmongManyLeavers(t *testing.T) {
	names, groups := numbered(110), []string{id("eng")}
	w := newWorkspace(t, names...)
	w.putGroup("inner", "u000")
	w.putGroup("eng", "inner")
	for _, name := range names[:50] {
		w.putGroup("team-" + name)
		groups = append(groups, id("team-"+name))
	}
	w.Start(true)
	w.Select(false, groups...)
	w.failAt("members.list", omitting("inner"))
	before := w.Customer.CountRequests()
	w.wantFinding(w.Sync(), "loses_access", 110) // The administrator leaves too.
	if requests := w.Customer.CountRequests() - before; requests > 120 {
		t.Errorf("%d requests", requests)
	}
	w.wantMembers("eng", "u000")
}

func TestSync_asksTheGroupsAboutAConvertedUser(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.putGroup("inner", "ann")
	w.putGroup("eng", "inner")
	w.Start(false, id("eng"))
	w.detach("ann")
	w.failAt("members.list", omitting("inner"))
	if applied := w.Sync().Applied; len(applied) != 1 || applied[0].Kind != "take_over_user" {
		t.Errorf("the run applied %v, want only take_over_user", applied)
	}
	w.wantState("active", "ann")
}

func TestSync_keepsAConvertedUserWhoseNewGroupOmitsThem(t *testing.T) {
	w := newWorkspace(t, "ann")
	w.putGroup("eng", "ann")
	w.putGroup("ops")
	w.Start(false, id("eng"), id("ops"))
	w.detach("ann")
	w.putGroup("eng")
	w.putGroup("ops", "ann")
	w.failAt("members.list", omitting("ann"))
	w.Sync()
	w.wantState("active", "ann")
	w.wantMembers("ops", "ann")
}
