//go:build slow

package scim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/scim"
)

// TestGroup_supportsManyMembers creates a group with 50,000 members, replaces all of them, and then adds one more
// member.
func TestGroup_supportsManyMembers(t *testing.T) {
	env := newTestEnv(t)
	const size = 50_000
	users := env.seedUsers(t, size)
	q := scim.Query{Excluded: []string{"members"}}
	r, err := env.Create(t.Context(), env.actor, scim.Groups, []byte(groupJSON("g", users...)), q)
	if err != nil {
		t.Fatal(err)
	}
	g := decodeBody(t, r).ID
	if n := len(env.memberIDs(t, g)); n != size {
		t.Fatalf("%d members", n)
	}
	half := users[size/2:]
	if _, err = env.Replace(t.Context(), env.actor, scim.Groups, g, []byte(groupJSON("g", half...)), q,
		scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	if got := env.memberIDs(t, g); !slices.Equal(got, half) {
		t.Errorf("%d members", len(got))
	}
	env.patch(t, scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+users[0]+`"}]}`)
	if n := len(env.memberIDs(t, g)); n != size/2+1 {
		t.Errorf("%d members", n)
	}

	// A query that would examine too many members is rejected, and the error names the indexed attributes.
	list := make([]directory.ResourceID, 24_000)
	for i := range list {
		list[i] = directory.ResourceID(users[i])
	}
	for i := range 9 {
		name := fmt.Sprintf("more %d", i)
		env.ledger.MustApply(env.org, &command.CreateGroup{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			Members: list,
			GroupFields: command.GroupFields{
				DisplayName: name, DisplayNameKey: name, Attributes: `{"displayName":"` + name + `"}`,
			},
		})
	}
	_, err = env.List(t.Context(), env.actor, scim.Groups, scim.Query{Filter: `members[display ew "x"]`, HasFilter: true})
	if scimErr := requireSCIMError(t, err, 400, "tooMany"); !strings.Contains(scimErr.Detail, "externalId") {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
}
