package scim_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"domicile/scim"
)

// membershipModel is the reference model of group membership. It maps each group ID to the set of its member IDs.
type membershipModel map[string]map[string]bool

// TestMembership_matchesModel applies random sequences of PATCH, PUT, POST and DELETE. It then checks each group's
// members and each user's groups against the model.
func TestMembership_matchesModel(t *testing.T) {
	for seed := range uint64(10) {
		checkMembership(t, seed)
	}
}

func FuzzMembership(f *testing.F) {
	f.Add(uint64(1))
	f.Fuzz(checkMembership)
}

func checkMembership(t *testing.T, seed uint64) {
	env := newRandomEnv(t, seed, 6, 0)
	model, users := membershipModel{}, map[string]bool{}
	for _, u := range env.listAllResources(t, scim.Users) {
		users[u["id"].(string)] = true
	}
	for step := range 40 {
		action := env.applyRandomChange(t, model, users)
		for id, want := range model {
			if got := env.memberSet(t, id); !maps.Equal(got, want) {
				t.Fatalf("seed %d, step %d: %s: group %s has %v, want %v", seed, step, action, id, got, want)
			}
		}
		for id := range users {
			direct, indirect := model.groupsOf(id)
			got := map[string]map[string]bool{"direct": {}, "indirect": {}}
			for _, g := range env.get(t, scim.Users, id).Groups {
				got[g.Type][g.Value] = true
			}
			if !maps.Equal(got["direct"], direct) || !maps.Equal(got["indirect"], indirect) {
				t.Fatalf("seed %d, step %d: %s: user %s is in %v, want %v and %v", seed, step, action, id, got, direct,
					indirect)
			}
		}
	}
}

func (env *randomEnv) memberSet(t testing.TB, group string) map[string]bool {
	t.Helper()
	set := map[string]bool{}
	for _, m := range env.get(t, scim.Groups, group).Members {
		set[m.Value] = true
	}
	return set
}

// groupsOf returns a member's direct groups and indirect groups. An indirect group contains the member only through
// other groups.
func (m membershipModel) groupsOf(member string) (direct, indirect map[string]bool) {
	direct, indirect = map[string]bool{}, map[string]bool{}
	queue := []string{member}
	for i := 0; i < len(queue); i++ {
		for id, members := range m {
			if !members[queue[i]] || direct[id] || indirect[id] {
				continue
			}
			if i == 0 {
				direct[id] = true
			} else {
				indirect[id] = true
			}
			queue = append(queue, id)
		}
	}
	return direct, indirect
}

// applyRandomChange applies one random change to both the model and the engine. It returns a description of the change.
func (env *randomEnv) applyRandomChange(t testing.TB, model membershipModel, users map[string]bool) string {
	t.Helper()
	groups := slices.Sorted(maps.Keys(model))
	candidates := slices.Sorted(maps.Keys(users))
	candidates = append(candidates, groups...)
	if len(groups) == 0 || len(groups) < 4 && env.IntN(6) == 0 {
		members := env.randomSample(candidates)
		id := env.create(t, scim.Groups, groupJSON(fmt.Sprintf("g%d", env.Uint32()), members...))
		model[id] = setOf(members)
		return "create"
	}
	id := env.randomChoice(groups...)
	if env.IntN(12) == 0 {
		return env.deleteResource(t, model, users, env.randomChoice(candidates...))
	}
	candidates = slices.DeleteFunc(candidates, func(other string) bool { return other == id }) // a group cannot contain itself
	if env.IntN(12) == 0 {
		members := env.randomSample(candidates)
		r, err := env.Replace(context.Background(), env.actor, scim.Groups, id, []byte(groupJSON("g."+id, members...)),
			scim.Query{}, scim.Conditions{})
		if err != nil {
			t.Fatal(err)
		}
		r.Release()
		model[id] = setOf(members)
		return "put"
	}
	var operations []string
	for range 1 + env.IntN(4) {
		operations = append(operations, env.randomMembersOp(model[id], candidates))
	}
	text := strings.Join(operations, ",")
	r := env.patch(t, scim.Groups, id, text)
	r.Release()
	return text
}

func (env *randomEnv) randomSample(candidates []string) (some []string) {
	for range env.IntN(4) {
		some = append(some, env.randomChoice(candidates...))
	}
	return some
}

func setOf(ids []string) map[string]bool {
	set := map[string]bool{}
	for _, id := range ids {
		set[id] = true
	}
	return set
}

// deleteResource deletes a user or group and its memberships from both the engine and the model.
func (env *randomEnv) deleteResource(t testing.TB, model membershipModel, users map[string]bool, id string) string {
	t.Helper()
	kind := scim.Groups
	if users[id] {
		kind = scim.Users
	}
	if len(users) == 2 && kind == scim.Users {
		return "nothing"
	}
	if _, err := env.Delete(context.Background(), env.actor, kind, id, scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	delete(users, id)
	delete(model, id)
	for _, members := range model {
		delete(members, id)
	}
	return "delete " + id
}

// randomMembersOp applies a random PATCH operation to a set of members. It returns the operation as JSON, in a form
// that real clients use.
func (env *randomEnv) randomMembersOp(members map[string]bool, candidates []string) string {
	a := env.randomChoice(candidates...)
	b := env.randomChoice(candidates...)
	list := fmt.Sprintf(`[{"$ref":null,"value":%q},{"value":%q}]`, a, b)
	switch env.IntN(9) {
	case 0, 1, 2:
		members[a], members[b] = true, true
		return env.randomChoice(`{"op":"Add","path":"members","value":`+list+`}`, `{"op":"add","value":{"members":`+list+`}}`)
	case 3:
		delete(members, a)
		delete(members, b)
		return `{"op":"Remove","path":"members","value":` + list + `}`
	case 4:
		delete(members, a)
		return fmt.Sprintf(`{"op":"remove","path":"members[value eq \"%s\"]"}`, a)
	case 5:
		delete(members, a)
		delete(members, b)
		return fmt.Sprintf(`{"op":"remove","path":"members[value eq \"%s\" or value eq \"%s\"]"}`, a, b)
	case 6:
		clear(members)
		members[a], members[b] = true, true
		return env.randomChoice(`{"op":"replace","path":"members","value":`+list+`}`,
			`{"op":"Replace","value":{"members":`+list+`}}`)
	case 7:
		maps.DeleteFunc(members, func(id string, _ bool) bool { return id != a })
		return fmt.Sprintf(`{"op":"remove","path":"members[not (value eq \"%s\")]"}`, a)
	}
	clear(members)
	return `{"op":"remove","path":"members"}`
}
