package scim_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/fsmtest"
	"domicile/scim"
)

func requireSCIMError(t *testing.T, err error, status int, scimType string) *scim.Error {
	t.Helper()
	if err == nil {
		t.Errorf("accepted, want %d %s", status, scimType)
		return &scim.Error{}
	}
	scimErr := scim.ToError(err)
	if scimErr.Status != status || scimErr.ScimType != scimType {
		t.Errorf("%d %s (%v), want %d %s", scimErr.Status, scimErr.ScimType, err, status, scimType)
	}
	return scimErr
}

func (env *testEnv) replace(kind scim.Kind, id, body string, c scim.Conditions) (scim.Response, error) {
	return env.Replace(context.Background(), env.actor, kind, id, []byte(body), scim.Query{}, c)
}

// injectConcurrentWrite runs the given function once, just before the engine's next command is applied. By then, the
// engine has already loaded its view.
func (env *testEnv) injectConcurrentWrite(change func()) {
	env.ledger.SetBeforeApplyHook(func(command.Command) error {
		env.ledger.SetBeforeApplyHook(nil)
		change()
		return nil
	})
}

// TestWrite_retriesAfterConflict checks that a write is retried on a fresh view after a concurrent write, and that
// neither write is lost.
func TestWrite_retriesAfterConflict(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, userJSON("u"))
	env.injectConcurrentWrite(func() {
		env.patch(t, scim.Users, id, `{"op":"replace","path":"title","value":"theirs"}`)
	})
	r := env.patch(t, scim.Users, id, `{"op":"replace","path":"nickName","value":"ours"}`)
	if !bytes.Contains(r.Body, []byte(`"ours"`)) || !bytes.Contains(r.Body, []byte(`"theirs"`)) {
		t.Errorf("a write was lost: %s", r.Body)
	}

	env.injectConcurrentWrite(func() { env.patch(t, scim.Users, id, `{"op":"replace","path":"title","value":"again"}`) })
	_, err := env.tryPatch(scim.Users, id, `{"op":"replace","path":"nickName","value":"x"}`, scim.Conditions{IfMatch: r.ETag})
	requireSCIMError(t, err, 412, "")

	n := 0
	env.ledger.SetBeforeApplyHook(func(c command.Command) error {
		replace, ok := c.Payload.(*command.ReplaceUser)
		if !ok {
			return nil
		}
		n++
		next := *replace
		next.ExpectVersion, next.Attributes = 0, fmt.Sprintf(
			`{"schemas":[%q],"userName":"u","title":"%d","active":true}`, userURN, n)
		env.ledger.MustApply(env.org, &next)
		return nil
	})
	_, err = env.tryPatch(scim.Users, id, `{"op":"replace","path":"nickName","value":"never"}`, scim.Conditions{})
	if scimErr := requireSCIMError(t, err, 503, ""); scimErr.RetryAfter < 1 || n != 5 {
		t.Errorf("gave up after %d tries with Retry-After %d", n, scimErr.RetryAfter)
	}
}

// Changing members by ID takes one command and needs no version check, so concurrent changes do not conflict.
func TestMembers_updatingByIDNeverConflicts(t *testing.T) {
	env := newTestEnv(t)
	a := env.create(t, scim.Users, userJSON("a"))
	b := env.create(t, scim.Users, userJSON("b"))
	g := env.create(t, scim.Groups, groupJSON("g"))
	env.injectConcurrentWrite(func() {
		env.patch(t, scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+b+`"}]}`)
	})
	before := env.ledger.FSM.View().Seq()
	r := env.patch(t, scim.Groups, g, `{"op":"Add","path":"members","value":[{"value":"`+a+`"}]}`)
	if n := env.ledger.FSM.View().Seq() - before; n != 2 { // one command for the concurrent write and one for the PATCH
		t.Errorf("%d commands for two changes", n)
	}
	if page := decodeBody(t, r); len(page.Members) != 2 || r.Status != 200 {
		t.Errorf("got status %d with members %+v", r.Status, page.Members)
	}

	for name, operations := range map[string]string{
		"add existing members": `{"op":"add","path":"members","value":[{"value":"` + a + `"},{"value":"` + b + `"}]}`,
		"remove non-members": `{"op":"remove","path":"members[value eq \"` + g +
			`\"]"},{"op":"remove","path":"members","value":[{"value":"nobody"}]}`,
		"same name":                `{"op":"replace","value":{"displayName":"g"}}`,
		"the same list":            `{"op":"replace","path":"members","value":[{"value":"` + b + `"},{"value":"` + a + `"}]}`,
		"a filter without matches": `{"op":"remove","path":"members[display eq \"z\"]"}`,
	} {
		before := env.ledger.FSM.View().Seq()
		resp := env.patch(t, scim.Groups, g, operations)
		if !resp.NoOp || resp.ETag != r.ETag || env.ledger.FSM.View().Seq() != before {
			t.Errorf("%s: no-op %t, %s after %s", name, resp.NoOp, resp.ETag, r.ETag)
		}
	}
	_, err := env.tryPatch(scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"nobody"},{"value":"noone"}]}`,
		scim.Conditions{})
	if scimErr := requireSCIMError(t, err, 400, "invalidValue"); !strings.Contains(scimErr.Detail, "nobody") ||
		!strings.Contains(scimErr.Detail, "noone") {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
	env.patch(t, scim.Groups, g, `{"op":"remove","path":"members[display eq \"A\"]"}`)
	if remaining := env.memberIDs(t, g); !slices.Equal(remaining, []string{b}) {
		t.Errorf("remaining members are %v", remaining)
	}
	_, err = env.tryPatch(scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+g+`"}]}`, scim.Conditions{})
	requireSCIMError(t, err, 400, "invalidValue")
}

// TestMembers_concurrentChangesAreNotLost checks that no change is lost when 64 clients concurrently add and remove
// individual members of one group.
func TestMembers_concurrentChangesAreNotLost(t *testing.T) {
	env := newTestEnv(t)
	const clients, each = 64, 6
	var users [clients][each]string
	var all []string
	for i := range clients {
		for j := range each {
			users[i][j] = env.create(t, scim.Users, userJSON(fmt.Sprintf("u%d-%d", i, j)))
			all = append(all, users[i][j])
		}
	}
	g := env.create(t, scim.Groups, groupJSON("g", all[:clients]...))
	var wg sync.WaitGroup
	for i := range clients {
		wg.Go(func() {
			for j, id := range users[i] {
				operation := `{"op":"add","path":"members","value":[{"value":"` + id + `"}]}`
				if j%2 == 1 {
					operation = `{"op":"Remove","path":"members","value":[{"value":"` + id + `"}]}`
				}
				for _, op := range []string{operation, operation} {
					if _, err := env.tryPatch(scim.Groups, g, op, scim.Conditions{}); err != nil {
						t.Error(err)
					}
				}
			}
			// Unlike a member change, a rename needs a version check. It must either succeed or fail with a retryable
			// error.
			if _, err := env.tryPatch(scim.Groups, g,
				fmt.Sprintf(`{"op":"replace","path":"displayName","value":"g%d"}`, i), scim.Conditions{}); err != nil &&
				scim.ToError(err).Status != 503 {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	var want []string
	for i := range clients {
		want = append(want, users[i][0], users[i][2], users[i][4])
	}
	slices.Sort(want)
	if got := env.memberIDs(t, g); !slices.Equal(got, want) {
		t.Errorf("%d members, want %d", len(got), len(want))
	}
}

func TestWrite_rejectsDuplicateNamesAndUnknownIDs(t *testing.T) {
	env := newTestEnv(t)
	a := env.create(t, scim.Users, userJSON("Anna"))
	env.create(t, scim.Users, userJSON("bert"))
	_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("ANNA")), scim.Query{})
	if scimErr := requireSCIMError(t, err, 409, "uniqueness"); !strings.Contains(scimErr.Detail, "ANNA") {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
	_, err = env.replace(scim.Users, a, userJSON("BERT"), scim.Conditions{})
	requireSCIMError(t, err, 409, "uniqueness")
	_, err = env.tryPatch(scim.Users, a, `{"op":"replace","path":"userName","value":"Bert"}`, scim.Conditions{})
	requireSCIMError(t, err, 409, "uniqueness")
	env.create(t, scim.Groups, groupJSON("Team"))
	_, err = env.Create(t.Context(), env.actor, scim.Groups, []byte(groupJSON("TEAM")), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
	_, err = env.tryPatch(scim.Users, "nobody", `{"op":"replace","path":"active","value":"maybe"}`, scim.Conditions{})
	requireSCIMError(t, err, 400, "invalidValue") // the body is validated before the lookup
	_, err = env.tryPatch(scim.Users, "nobody", `{"op":"replace","path":"active","value":true}`, scim.Conditions{})
	requireSCIMError(t, err, 404, "")
	_, err = env.replace(scim.Groups, a, groupJSON("x"), scim.Conditions{})
	requireSCIMError(t, err, 404, "") // a user ID does not identify a group
}

// A POST with the userName and externalId of an inactive user reactivates that user under the same ID. Any other POST
// with that userName is a conflict.
func TestCreateUser_reactivatesInactiveUser(t *testing.T) {
	env := newTestEnv(t)
	body := func(external string, active bool) string {
		return fmt.Sprintf(`{"schemas":[%q],"userName":"anna","externalId":%q,"active":%t}`, userURN, external, active)
	}
	id := env.create(t, scim.Users, body("e1", true))
	_, err := env.Create(t.Context(), env.actor, scim.Users, []byte(body("e1", true)), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
	env.patch(t, scim.Users, id, `{"op":"replace","path":"active","value":"False"}`)
	_, err = env.Create(t.Context(), env.actor, scim.Users, []byte(body("e2", true)), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
	strict := env.actor
	strict.Profile = directory.ProfileStrict
	_, err = env.Create(t.Context(), strict, scim.Users, []byte(body("e1", true)), scim.Query{})
	requireSCIMError(t, err, 409, "uniqueness")
	if gotID := env.create(t, scim.Users, body("e1", true)); gotID != id {
		t.Errorf("the reactivated user has ID %s, want %s", gotID, id)
	}
	if a := env.get(t, scim.Users, id); a.Active == nil || !*a.Active {
		t.Error("the user was not reactivated")
	}
}

// If the body of a PUT omits the "active" attribute, the current value is kept. The same applies to externalId, unless
// the dialect is strict.
func TestReplaceUser_preservesActiveAndExternalID(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users,
		fmt.Sprintf(`{"schemas":[%q],"userName":"u","externalId":"e","active":false,"title":"T"}`, userURN))
	r, err := env.replace(scim.Users, id, userJSON("u"), scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	if text := string(r.Body); !strings.Contains(text, `"active":false`) ||
		!strings.Contains(text, `"externalId":"e"`) || strings.Contains(text, `"title"`) {
		t.Errorf("the user is %s", text)
	}
	repeated, err := env.replace(scim.Users, id, userJSON("u"), scim.Conditions{IfMatch: r.ETag})
	if err != nil || !repeated.NoOp || repeated.ETag != r.ETag {
		t.Errorf("repeated PUT: %+v, %v", repeated, err)
	}
	env.actor.Profile = directory.ProfileStrict
	if r, err = env.replace(scim.Users, id, userJSON("u"), scim.Conditions{}); err != nil ||
		strings.Contains(string(r.Body), "externalId") {
		t.Errorf("strict: %s, %v", r.Body, err)
	}
	_, err = env.tryPatch(scim.Users, id, `{"op":"remove","path":"active"}`, scim.Conditions{})
	requireSCIMError(t, err, 400, "mutability")
	if a := env.get(t, scim.Users, id); a.Active == nil || *a.Active {
		t.Error("removing active activated the user")
	}
}

// A PATCH on a small group returns the whole group. A PATCH on a large group returns no body. The Prefer header
// overrides these defaults.
func TestPatch_omitsBodyForLargeGroupsByDefault(t *testing.T) {
	env := newTestEnv(t)
	var users []string
	for i := range 201 {
		users = append(users, env.create(t, scim.Users, userJSON(fmt.Sprintf("u%d", i))))
	}
	g := env.create(t, scim.Groups, groupJSON("g", users[:200]...))
	add, remove := `{"op":"add","path":"members","value":[{"value":"`+users[200]+`"}]}`, `{"op":"remove","path":"members[value eq \"`+users[200]+`\"]"}`
	if r := env.patch(t, scim.Groups, g, add); r.Status != 204 || r.Body != nil || r.ETag == "" || r.Location == "" {
		t.Errorf("large group: got status %d", r.Status)
	}
	if r := env.patch(t, scim.Groups, g, remove); r.Status != 200 || len(decodeBody(t, r).Members) != 200 {
		t.Errorf("group with 200 members: got status %d", r.Status)
	}
	r, err := env.tryPatch(scim.Groups, g, add, scim.Conditions{Prefer: "respond-async, return=representation"})
	if err != nil || len(decodeBody(t, r).Members) != 201 {
		t.Errorf("return=representation: %d, %v", r.Status, err)
	}
	r, err = env.tryPatch(scim.Groups, g, remove, scim.Conditions{Prefer: "return = minimal"})
	if err != nil || r.Status != 204 {
		t.Errorf("return=minimal: %d, %v", r.Status, err)
	}
	body := []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + add + `]}`)
	r, err = env.Patch(t.Context(), env.actor, scim.Groups, g, body, scim.Query{Excluded: []string{"members"}},
		scim.Conditions{})
	if err != nil || r.Status != 200 || bytes.Contains(r.Body, []byte("members")) {
		t.Errorf("without members: %d, %v", r.Status, err)
	}
	r, err = env.tryPatch(scim.Users, users[0], `{"op":"add","path":"title","value":"x"}`,
		scim.Conditions{Prefer: "return=minimal"})
	if err != nil || r.Status != 204 || r.Body != nil {
		t.Errorf("user with return=minimal: %d, %v", r.Status, err)
	}
}

func TestEngine_reportsUnavailableLedger(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, userJSON("u"))
	env.ledger.SetUnavailable(true)
	_, getErr := env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	_, createErr := env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("v")), scim.Query{})
	_, patchErr := env.tryPatch(scim.Users, id, `{"op":"add","path":"title","value":"x"}`, scim.Conditions{})
	_, deleteErr := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{})
	for _, err := range []error{getErr, createErr, patchErr, deleteErr} {
		if scimErr := requireSCIMError(t, err, 503, ""); scimErr.RetryAfter != int(fsmtest.RetryAfter.Seconds()) ||
			strings.Contains(scimErr.Detail, "test") {
			t.Errorf("%+v", scimErr)
		}
	}
}

func TestConditionalRequests(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, userJSON("u"))
	r, err := env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	strong := strings.TrimPrefix(r.ETag, "W/")
	for header, want := range map[string]int{r.ETag: 304, strong: 304, "*": 304, `"0", ` + r.ETag: 304, `W/"0"`: 200, "": 200} {
		got, err := env.Get(t.Context(), env.actor, scim.Users, id, scim.Query{}, scim.Conditions{IfNoneMatch: header})
		if err != nil || got.Status != want || (got.Body == nil) != (want == 304) || got.ETag != r.ETag {
			t.Errorf("If-None-Match %s: %d, %v", header, got.Status, err)
		}
	}
	_, err = env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{IfMatch: `W/"0"`})
	if scimErr := requireSCIMError(t, err, 412, ""); !strings.HasSuffix(scimErr.Detail,
		`its current version is `+r.ETag+`, but If-Match specifies W/"0"`) {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
	_, err = env.Delete(t.Context(), env.actor, scim.Users, "nobody", scim.Conditions{IfMatch: "*"})
	requireSCIMError(t, err, 404, "")
	if _, err = env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{IfMatch: strong}); err != nil {
		t.Error(err)
	}
}
