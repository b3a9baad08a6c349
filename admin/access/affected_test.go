package access_test

import (
	"fmt"
	"slices"
	"testing"

	"domicile/admin/access"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/service/ledger"
)

// randomEdit returns the active mappings with one difference from randomPutAccess.
func (r *randomOrg) randomEdit() *command.PutAccess {
	put := r.randomPutAccess()
	from, next := put.Settings, *r.organization().Rules().Settings()
	pickOneOf(r,
		func() { next.Mode = from.Mode },
		func() { next.Waiting = from.Waiting },
		func() { next.Auto.Filter = from.Auto.Filter },
		func() { next.Auto.TeamRole = from.Auto.TeamRole },
		func() { next.Auto.DefaultRole = from.Auto.DefaultRole },
		func() { next.Auto.Roles, next.Manual.Roles = from.Auto.Roles, from.Manual.Roles },
		func() { next.Manual.Teams = from.Manual.Teams },
	)()
	next.OwnerByGroup = true
	put.Settings = next
	return put
}

func (r *randomOrg) randomRestore() command.Payload {
	restore := &command.RestoreLoss{Users: []directory.ResourceID{r.randomUser(), r.randomUser(), r.randomUser()}}
	if losses := slices.Collect(r.organization().Losses()); len(losses) > 0 {
		restore.Loss = pickOneOf(r, losses...).Seq
	}
	return restore
}

func TestCompare_equalsComparisonOfEverybody(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		for range 10 {
			before := r.organization()
			for range 1 + r.IntN(3) {
				name := r.newID("hire")
				hire := &command.CreateUser{ID: directory.ResourceID(name), Source: directory.SourceSCIM, UserFields: newUserFields(name, true)}
				r.propose(pickOneOf[command.Payload](r, r.randomEdit(), r.randomEdit(), r.randomCommand(), r.randomCommand(), r.randomRestore(), hire))
			}
			after, opts := r.organization(), access.CompareOptions{Size: 1 + r.IntN(4), Now: r.now()}
			for _, pair := range [][2]*state.Organization{{before, after}, {after, before}} {
				got, want := access.Compare(pair[0], pair[1], opts), access.CompareEverybody(pair[0], pair[1], opts)
				r.wantEqual("difference", fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", want)) // An empty list may be nil in only one.
			}
		}
	})
}

// countUnresolvedByEveryFact derives access for each fact of a loss.
func countUnresolvedByEveryFact(o *state.Organization, loss *directory.Loss, now directory.Time) int {
	isNotable, missing := loss.Notified || loss.People >= 5, make(map[directory.Number]bool)
	for fact := range o.LossFacts(loss.Seq, 0) {
		user, exists := o.UserByNumber(fact.User)
		var lost []directory.LossStep
		switch number, canRestore := o.FindGroupForRestore(fact); {
		case fact.Settled:
		case !exists || !user.Active:
			if !fact.IsMembership() && !fact.IsTeamOrRole() {
				missing[fact.User] = true
			}
		case fact.IsTeamOrRole():
			step, _ := o.LossStep(loss.Seq, fact.Step)
			lost = append(lost, *step)
		case canRestore:
			group, _ := o.ResolveGroup(number)
			targets := o.Rules().TargetsOf(group)
			for _, role := range targets.Roles {
				lost = append(lost, directory.LossStep{Role: role})
			}
			for _, team := range targets.Teams {
				lost = append(lost, directory.LossStep{Team: team.Team, Role: team.Role})
			}
			if len(lost) == 0 {
				missing[fact.User] = true
			}
		}
		for _, step := range lost {
			if !step.IsCoveredBy(o.DeriveAccess(user, now)) {
				missing[fact.User] = true
				isAdministrative := step.Role == directory.RoleOwner || step.Role == directory.RoleAdministrator
				isNotable = isNotable || step.Team == "" && isAdministrative && step.Cause != directory.LossManual
			}
		}
	}
	if !isNotable {
		return 0
	}
	return len(missing)
}

func TestCountUnresolved_equalsCheckOfEveryFact(t *testing.T) {
	checkProperty(t, func(r *randomOrg) {
		for range 5 {
			r.propose(r.randomEdit())
			r.propose(r.randomRestore())
			r.applyRandomCommands(5)
			o := r.organization()
			for loss := range o.Losses() {
				r.wantEqual(fmt.Sprint("loss ", loss.Seq), access.CountUnresolved(o, loss, r.now()), countUnresolvedByEveryFact(o, loss, r.now()))
			}
		}
	})
}

func TestPutGroupMappings_allocatesNoMoreForUnaffectedUsers(t *testing.T) {
	measure := func(users int) float64 {
		l := fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)
		l.MustApply(acme, &command.CreateOrganization{})
		var ids []directory.ResourceID
		l.MustApplyMany(acme, users, func(i int) command.Payload {
			ids = append(ids, benchUserID(i))
			return &command.CreateUser{ID: ids[i], Source: directory.SourceSCIM, UserFields: newUserFields(string(ids[i]), true)}
		})
		for i, members := range [][]directory.ResourceID{ids[:5], ids} {
			name := fmt.Sprint("group ", i)
			l.MustApply(acme, &command.CreateGroup{
				ID: groupID(i), Source: directory.SourceSCIM, Members: members, GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name},
			})
		}
		service := access.New(ledger.Ledger{Proposer: l, Viewer: l, Try: fsm.DryRun}, nil, l.Now)
		call := api.Call{Organization: string(acme), Caller: api.Caller{Authority: api.Operator}}
		return testing.AllocsPerRun(2, func() {
			for _, roles := range [][]api.GroupRole{{{Group: "group 0", Role: "administrator"}}, nil} {
				mappings := api.AccessFields{Auto: api.AutoAccess{Roles: roles}}
				preview, err := service.PreviewGroupMappings(t.Context(), call, api.AccessTrial{AccessFields: mappings})
				if err != nil || preview.Gain+preview.Lose != 5 || preview.People != users {
					t.Fatalf("the preview is %+v: %v", preview, err)
				}
				if _, err := service.PutGroupMappings(t.Context(), call, api.AccessChange{AccessFields: mappings, Preview: preview.Digest}); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
	if small, large := measure(50), measure(500); large > 1.2*small {
		t.Errorf("%.0f allocations with 50 users, and %.0f with 500", small, large)
	}
}

func TestFindAffectedUsers_prefersFullPassToListOfMostUsers(t *testing.T) {
	const users = 1200
	l := fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)
	l.MustApply(acme, &command.CreateOrganization{})
	var ids []directory.ResourceID
	l.MustApplyMany(acme, users, func(i int) command.Payload {
		ids = append(ids, benchUserID(i))
		return &command.CreateUser{ID: ids[i], Source: directory.SourceSCIM, UserFields: newUserFields(string(ids[i]), true)}
	})
	for i, members := range [][]directory.ResourceID{ids[:500], ids[500:1000], ids[1000:]} {
		name := fmt.Sprint("group ", i)
		l.MustApply(acme, &command.CreateGroup{
			ID: groupID(i), Source: directory.SourceSCIM, Members: members, GroupFields: command.GroupFields{DisplayName: name, DisplayNameKey: name},
		})
	}
	before, _ := l.FSM.View().Organization(acme)
	after := dryRunAll(l.FSM.View(), &command.PutAccess{Settings: directory.AccessSettings{Mode: directory.AccessManual}})
	if numbers, isLimited := after.FindAffectedUsers(before); isLimited {
		t.Errorf("%d of %d users were listed", len(numbers), users)
	}
	if d := access.Compare(before, after, access.CompareOptions{}); d.Lose != users {
		t.Errorf("%d of %d users lose their team", d.Lose, users)
	}
}
