package scim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/scim"
	"domicile/scim/patch"
	"domicile/scim/schema"
)

// newEnvWithGroup returns a test environment with one group of all its users.
func newEnvWithGroup(t *testing.T, size int) (env *testEnv, group string, users []string) {
	env = newTestEnv(t)
	for i := range size {
		users = append(users, env.create(t, scim.Users, fmt.Sprintf(benchUser, i)))
	}
	members := `{"value":"` + strings.Join(users, `"},{"value":"`) + `"}`
	return env, env.create(t, scim.Groups, fmt.Sprintf(`{"schemas":[%q],"displayName":"all","members":[%s]}`, groupURN, members)), users
}

// Decoding a user or rendering a member allocates, so the allocations show how many of them a query decodes.
func TestList_decodesOnlyWhatItShows(t *testing.T) {
	const size = 500
	env, group, users := newEnvWithGroup(t, size)
	isGroup, hasMember := fmt.Sprintf("id eq %q", group), fmt.Sprintf("members[value eq %q]", users[size-1])
	for _, c := range []struct {
		kind           scim.Kind
		filter, sortBy string
	}{
		{scim.Groups, isGroup + " and " + hasMember, ""},
		{scim.Groups, hasMember + " and " + isGroup, ""},
		{scim.Groups, hasMember, ""},
		{scim.Groups, isGroup + " and not (" + hasMember + ")", ""},
		{scim.Groups, fmt.Sprintf(`%s and members[type eq "User" and value eq %q]`, isGroup, users[1]), ""},
		{scim.Groups, fmt.Sprintf(`members eq %q or members eq %q`, users[1], users[2]), ""},
		{scim.Users, `meta.lastModified gt "2001-01-01T00:00:00Z"`, ""},
		{scim.Users, schema.EnterpriseURN + `:employeeNumber eq "7"`, ""},
		{scim.Users, `active eq true`, ""},
		{scim.Users, `displayName eq "Given7 Family7"`, ""},
		{scim.Users, `name.familyName eq "Family7" or title ne "engineer"`, ""},
		{scim.Users, `phoneNumbers[type eq "work"].value eq "7"`, ""},
		{scim.Users, "", "meta.lastModified"},
		{scim.Users, "", schema.EnterpriseURN + ":employeeNumber"},
	} {
		q := scim.Query{Filter: c.filter, HasFilter: c.filter != "", SortBy: c.sortBy, Count: 2, HasCount: true, Excluded: []string{"members"}}
		allocations := testing.AllocsPerRun(3, func() {
			r, err := env.List(t.Context(), env.actor, c.kind, q)
			if err != nil {
				t.Fatal(err)
			}
			r.Release()
		})
		if allocations > size/2 {
			t.Errorf("filter %s, sortBy %s: %v allocations for %d users", c.filter, c.sortBy, allocations, size)
		}
	}
}

func TestBulk_sharesTheLimitOnComparisons(t *testing.T) {
	const size = 500
	env, group, users := newEnvWithGroup(t, size)
	removal := func(resource, path string) string {
		return fmt.Sprintf(`{"method":"PATCH","path":%q,"data":{"schemas":[%q],"Operations":[{"op":"remove","path":%q}]}}`, resource, patch.URN, path)
	}
	scan := removal("/Groups/"+group, `members[display co "x" or display co "z"]`)
	const allowed = patch.MaxMemberComparisons / (2 * size)
	response := env.sendBulk(t, append(slices.Repeat([]string{scan}, allowed+1),
		removal("/Groups/"+group, fmt.Sprintf(`members[value eq %q]`, users[0])),
		removal("/Groups/"+group, fmt.Sprintf(`members[value eq %q and type eq "User"]`, users[1])),
		removal("/Users/"+users[2], `phoneNumbers[type eq "work"]`))...)
	for i, status := range response.statuses() {
		if isRefused := status == "413"; isRefused != (i == allowed) || !isRefused && status[0] != '2' {
			t.Errorf("operation %d has status %s", i, status)
		}
	}
	if failure := response.Operations[allowed].Response; failure == nil || !strings.Contains(failure.Detail, "200000 comparisons with members") {
		t.Errorf("the refusal is %+v", failure)
	}
	if got := len(env.memberIDs(t, group)); got != size-2 {
		t.Errorf("the group has %d members, want %d", got, size-2)
	}
	if status := env.sendBulk(t, scan).statuses()[0]; status[0] != '2' {
		t.Errorf("the next request has status %s", status)
	}
}
