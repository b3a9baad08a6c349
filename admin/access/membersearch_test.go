package access

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/collections"
)

func TestSearchTeamMembers_agreesWithFullPass(t *testing.T) {
	const acme, users = "acme", 400
	r := rand.New(rand.NewPCG(1, 2))
	l := fsmtest.New(t, state.Identity{Region: "eu", Cluster: "cluster-1"}, levels.Max)
	l.MustApply(acme, &command.CreateOrganization{
		OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme", Profile: directory.ProfileInterop},
	})
	idOf := func(i int) directory.ResourceID { return directory.ResourceID(fmt.Sprint("user", i)) }
	l.MustApplyMany(acme, users, func(i int) command.Payload {
		return &command.CreateUser{ID: idOf(i), Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: r.IntN(9) > 0, UserName: string(idOf(i)), UserNameKey: string(idOf(i)), Attributes: "{}",
			DisplayName: fmt.Sprint([]string{"Jörg ", "ANN "}[r.IntN(2)], r.IntN(50)), Emails: []string{fmt.Sprint("hidden", i, "@acme.example")},
		}}
	})
	var members []directory.ResourceID
	for _, i := range r.Perm(users)[:300] {
		members = append(members, idOf(i))
	}
	l.MustApply(acme, &command.CreateGroup{
		ID: "staff", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayName: "staff", DisplayNameKey: "staff"}, Members: members,
	})
	o, _ := l.FSM.View().Organization(acme)
	team, err := ResolveTeam(o, "team", "staff")
	if err != nil {
		t.Fatal(err)
	}
	l.MustApplyMany(acme, 50, func(int) command.Payload {
		return &command.ChangeGrants{Put: []command.Grant{{User: idOf(r.IntN(users)), Team: team.ID, Role: directory.RoleMember}}}
	})
	o, _ = l.FSM.View().Organization(acme)
	for _, search := range []string{"", "joerg", "ann 1", "user3", "hidden", "user1 jörg", "nobody"} {
		for _, after := range []directory.Number{0, directory.Number(r.IntN(users))} {
			want := slices.Collect(collections.Filter(TeamMembers(o, team.ID, after, 0), func(u *directory.User) bool {
				return directory.ContainsWords(search, u.UserNameKey, directory.Fold(u.DisplayName))
			}))
			if got := slices.Collect(searchTeamMembers(o, team.ID, search, after, 0)); !slices.Equal(got, want) {
				t.Errorf("%q after %d finds %d members, want %d", search, after, len(got), len(want))
			}
		}
	}
}

func TestMergeUsers_yieldsEachUserOnceAndReadsLittleForAPage(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	users := make([]*directory.User, 5000)
	for i := range users {
		users[i] = &directory.User{Number: directory.Number(i + 1)}
	}
	for range 30 {
		var sources []userSource
		isMember, read := make(map[*directory.User]bool), 0
		for range r.IntN(100) {
			first := r.IntN(len(users))
			members := slices.Clone(users[first:min(len(users), first+r.IntN(300))])
			members = slices.DeleteFunc(members, func(*directory.User) bool { return r.IntN(3) == 0 })
			for _, user := range members {
				isMember[user] = true
			}
			sources = append(sources, func(n directory.Number) iter.Seq[*directory.User] {
				return collections.Filter(slices.Values(members), func(u *directory.User) bool {
					if u.Number > n {
						read++
					}
					return u.Number > n
				})
			})
		}
		after := r.IntN(len(users) / 2)
		for range mergeUsers(sources, directory.Number(after)) {
			break
		}
		if read > 1000 {
			t.Errorf("the first user of %d sources takes %d reads", len(sources), read)
		}
		want := slices.Collect(collections.Filter(slices.Values(users[after:]), func(u *directory.User) bool { return isMember[u] }))
		if got := slices.Collect(mergeUsers(sources, directory.Number(after))); !slices.Equal(got, want) {
			t.Fatalf("got %d users, want %d", len(got), len(want))
		}
	}
}
