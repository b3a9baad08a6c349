package scim_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"domicile/scim"
)

func TestGrowth_isRefusedWhileAccessCanStillBeRemoved(t *testing.T) {
	env, large := newTestEnv(t), strings.Repeat("x", 2000)
	user := func(name, title string, active bool) string {
		return fmt.Sprintf(`{"schemas":[%q],"userName":%q,"title":%q,"active":%t}`, userURN, name, title, active)
	}
	group := func(name string, ids ...string) string {
		members := make([]string, len(ids))
		for i, id := range ids {
			members[i] = fmt.Sprintf(`{"value":%q}`, id)
		}
		return fmt.Sprintf(`{"schemas":[%q],"displayName":%q,"members":[%s]}`, groupURN, name, strings.Join(members, ","))
	}
	var ids []string
	for i := range 110 {
		ids = append(ids, env.create(t, scim.Users, user(fmt.Sprint("u", i), "a", true)))
	}
	staff := env.create(t, scim.Groups, group("staff", ids[0]))
	env.RefusesGrowth = func() bool { return true }

	for _, step := range []struct {
		name      string
		kind      scim.Kind
		id, body  string // a create has no ID, and a deletion has no body
		isRefused bool
	}{
		{"a new user", scim.Users, "", user("new", "a", true), true},
		{"a new group", scim.Groups, "", group("new"), true},
		{"a much larger user", scim.Users, ids[0], user("u0", large, true), true},
		{"a small change", scim.Users, ids[0], user("u0", "Director", true), false},
		{"a deactivation that enlarges", scim.Users, ids[0], user("u0", large, false), false},
		{"a much larger inactive user", scim.Users, ids[0], user("u0", large+large, false), true},
		{"one more member", scim.Groups, staff, group("staff", ids[:2]...), false},
		{"many more members", scim.Groups, staff, group("staff", ids...), true},
		{"many more members and a removal", scim.Groups, staff, group("staff", ids[1:]...), false},
		{"a deleted user", scim.Users, ids[1], "", false},
		{"a deleted group", scim.Groups, staff, "", false},
	} {
		var err error
		before := env.ledger.FSM.View().Seq()
		switch {
		case step.id == "":
			_, err = env.Create(t.Context(), env.actor, step.kind, []byte(step.body), scim.Query{})
		case step.body == "":
			_, err = env.Delete(t.Context(), env.actor, step.kind, step.id, scim.Conditions{})
		default:
			_, err = env.Replace(t.Context(), env.actor, step.kind, step.id, []byte(step.body), scim.Query{}, scim.Conditions{})
		}
		wrote := env.ledger.FSM.View().Seq() != before
		if wrote == step.isRefused || scim.IsRefusedGrowth(err) != step.isRefused {
			t.Errorf("%s: wrote %t, with error %v", step.name, wrote, err)
		}
		if err == nil {
			continue
		}
		if response := scim.ToError(err); response.Status != http.StatusServiceUnavailable || response.RetryAfter == 0 {
			t.Errorf("%s: the response is %+v", step.name, response)
		}
	}
}

func TestGrowth_acceptsPatchThatDeactivatesAndEnlarges(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, userJSON("ann"))
	env.RefusesGrowth = func() bool { return true }
	for _, active := range []string{"True", "False"} {
		body := fmt.Sprintf(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[
			{"op":"Replace","path":"active","value":%q},{"op":"Add","path":"title","value":%q}]}`, active, strings.Repeat("x", 2000))
		_, err := env.Patch(t.Context(), env.actor, scim.Users, id, []byte(body), scim.Query{}, scim.Conditions{})
		if isRefused := active == "True"; (err != nil) != isRefused || scim.IsRefusedGrowth(err) != isRefused {
			t.Errorf("with active set to %s: %v", active, err)
		}
	}
}

func TestGrowth_isDecidedOnceForBulkRequest(t *testing.T) {
	for isFullAtFirst, want := range map[bool][]string{false: {"201", "201", "201", "204"}, true: {"503", "503", "503", "204"}} {
		env := newTestEnv(t)
		leaver := env.create(t, scim.Users, userJSON("leaver"))
		var calls atomic.Int32
		env.RefusesGrowth = func() bool { return (calls.Add(1) == 1) == isFullAtFirst }
		response := env.sendBulk(t,
			bulkPostJSON("Users", "a", userJSON("a")), bulkPostJSON("Users", "b", userJSON("b")),
			bulkPostJSON("Groups", "g", groupJSON("g")), fmt.Sprintf(`{"method":"DELETE","path":"/Users/%s"}`, leaver),
		)
		if got := response.statuses(); !slices.Equal(got, want) {
			t.Errorf("the statuses are %v, want %v", got, want)
		}
	}
}
