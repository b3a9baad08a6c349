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

func wantError(t *testing.T, err error, status int, scimType string) *scim.Error {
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

func (w *testEnv) replace(kind scim.Kind, id, body string, c scim.Conditions) (scim.Response, error) {
	return w.Replace(context.Background(), w.actor, kind, id, []byte(body), scim.Query{}, c)
}

// injectConcurrentWrite runs change once, after the engine has loaded its view and before its next command is applied.
func (w *testEnv) injectConcurrentWrite(change func()) {
	w.ledger.BeforeApply(func(command.Command) error {
		w.ledger.BeforeApply(nil)
		change()
		return nil
	})
}

// TestWrite_retriesAfterConflict checks that a write is retried on a fresh view after a concurrent write, and that
// neither write is lost.
func TestWrite_retriesAfterConflict(t *testing.T) {
	w := newTestEnv(t)
	id := w.create(t, scim.Users, userJSON("u"))
	w.injectConcurrentWrite(func() {
		w.patch(t, scim.Users, id, `{"op":"replace","path":"title","value":"theirs"}`)
	})
	r := w.patch(t, scim.Users, id, `{"op":"replace","path":"nickName","value":"ours"}`)
	if !bytes.Contains(r.Body, []byte(`"ours"`)) || !bytes.Contains(r.Body, []byte(`"theirs"`)) {
		t.Errorf("a write was lost: %s", r.Body)
	}

	w.injectConcurrentWrite(func() { w.patch(t, scim.Users, id, `{"op":"replace","path":"title","value":"again"}`) })
	_, err := w.tryPatch(scim.Users, id, `{"op":"replace","path":"nickName","value":"x"}`, scim.Conditions{IfMatch: r.ETag})
	wantError(t, err, 412, "")

	n := 0
	w.ledger.BeforeApply(func(c command.Command) error {
		replace, ok := c.Payload.(*command.ReplaceUser)
		if !ok {
			return nil
		}
		n++
		next := *replace
		next.ExpectVersion, next.Attributes = 0, fmt.Sprintf(
			`{"schemas":[%q],"userName":"u","title":"%d","active":true}`, userURN, n)
		w.ledger.MustApply(w.org, &next)
		return nil
	})
	_, err = w.tryPatch(scim.Users, id, `{"op":"replace","path":"nickName","value":"never"}`, scim.Conditions{})
	if scimErr := wantError(t, err, 503, ""); scimErr.RetryAfter < 1 || n != 5 {
		t.Errorf("gave up after %d tries with Retry-After %d", n, scimErr.RetryAfter)
	}
}

// TestMembers_changesByIDDoNotConflict checks that changing members by ID takes one command without an expected
// version, so that concurrent changes do not conflict.
func TestMembers_changesByIDDoNotConflict(t *testing.T) {
	w := newTestEnv(t)
	a := w.create(t, scim.Users, userJSON("a"))
	b := w.create(t, scim.Users, userJSON("b"))
	g := w.create(t, scim.Groups, groupJSON("g"))
	w.injectConcurrentWrite(func() { w.patch(t, scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+b+`"}]}`) })
	before := w.ledger.FSM.View().Seq()
	r := w.patch(t, scim.Groups, g, `{"op":"Add","path":"members","value":[{"value":"`+a+`"}]}`)
	if n := w.ledger.FSM.View().Seq() - before; n != 2 { // the concurrent write and this one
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
		before := w.ledger.FSM.View().Seq()
		resp := w.patch(t, scim.Groups, g, operations)
		if !resp.NoOp || resp.ETag != r.ETag || w.ledger.FSM.View().Seq() != before {
			t.Errorf("%s: no-op %t, %s after %s", name, resp.NoOp, resp.ETag, r.ETag)
		}
	}
	_, err := w.tryPatch(scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"nobody"},{"value":"noone"}]}`,
		scim.Conditions{})
	if scimErr := wantError(t, err, 400, "invalidValue"); !strings.Contains(scimErr.Detail, "nobody") ||
		!strings.Contains(scimErr.Detail, "noone") {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
	w.patch(t, scim.Groups, g, `{"op":"remove","path":"members[display eq \"A\"]"}`)
	if remaining := w.memberIDs(t, g); !slices.Equal(remaining, []string{b}) {
		t.Errorf("remaining members are %v", remaining)
	}
	_, err = w.tryPatch(scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+g+`"}]}`, scim.Conditions{})
	wantError(t, err, 400, "invalidValue")
}

// TestMembers_concurrent checks that no change is lost when 64 clients concurrently add and remove individual members
// of one group.
func TestMembers_concurrent(t *testing.T) {
	w := newTestEnv(t)
	const clients, each = 64, 6
	var users [clients][each]string
	var all []string
	for i := range clients {
		for j := range each {
			users[i][j] = w.create(t, scim.Users, userJSON(fmt.Sprintf("u%d-%d", i, j)))
			all = append(all, users[i][j])
		}
	}
	g := w.create(t, scim.Groups, groupJSON("g", all[:clients]...))
	var wg sync.WaitGroup
	for i := range clients {
		wg.Go(func() {
			for j, id := range users[i] {
				operation := `{"op":"add","path":"members","value":[{"value":"` + id + `"}]}`
				if j%2 == 1 {
					operation = `{"op":"Remove","path":"members","value":[{"value":"` + id + `"}]}`
				}
				for _, op := range []string{operation, operation} {
					if _, err := w.tryPatch(scim.Groups, g, op, scim.Conditions{}); err != nil {
						t.Error(err)
					}
				}
			}
			// A concurrent rename expects a version. It must either succeed or fail with a retryable error.
			if _, err := w.tryPatch(scim.Groups, g,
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
	if got := w.memberIDs(t, g); !slices.Equal(got, want) {
		t.Errorf("%d members, want %d", len(got), len(want))
	}
}

func TestWrite_rejectsDuplicateNamesAndUnknownIDs(t *testing.T) {
	w := newTestEnv(t)
	a := w.create(t, scim.Users, userJSON("Anna"))
	w.create(t, scim.Users, userJSON("bert"))
	_, err := w.Create(t.Context(), w.actor, scim.Users, []byte(userJSON("ANNA")), scim.Query{})
	if scimErr := wantError(t, err, 409, "uniqueness"); !strings.Contains(scimErr.Detail, "ANNA") {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
	_, err = w.replace(scim.Users, a, userJSON("BERT"), scim.Conditions{})
	wantError(t, err, 409, "uniqueness")
	_, err = w.tryPatch(scim.Users, a, `{"op":"replace","path":"userName","value":"Bert"}`, scim.Conditions{})
	wantError(t, err, 409, "uniqueness")
	w.create(t, scim.Groups, groupJSON("Team"))
	_, err = w.Create(t.Context(), w.actor, scim.Groups, []byte(groupJSON("TEAM")), scim.Query{})
	wantError(t, err, 409, "uniqueness")
	_, err = w.tryPatch(scim.Users, "nobody", `{"op":"replace","path":"active","value":"maybe"}`, scim.Conditions{})
	wantError(t, err, 400, "invalidValue") // the body is validated before the lookup
	_, err = w.tryPatch(scim.Users, "nobody", `{"op":"replace","path":"active","value":true}`, scim.Conditions{})
	wantError(t, err, 404, "")
	_, err = w.replace(scim.Groups, a, groupJSON("x"), scim.Conditions{})
	wantError(t, err, 404, "") // a user ID does not identify a group
}

// TestCreateUser_reactivatesInactiveUser checks that creating a user with the userName and externalId of an inactive
// user reactivates that user under the same ID. Any other use of the name is a conflict.
func TestCreateUser_reactivatesInactiveUser(t *testing.T) {
	w := newTestEnv(t)
	body := func(external string, active bool) string {
		return fmt.Sprintf(`{"schemas":[%q],"userName":"anna","externalId":%q,"active":%t}`, userURN, external, active)
	}
	id := w.create(t, scim.Users, body("e1", true))
	_, err := w.Create(t.Context(), w.actor, scim.Users, []byte(body("e1", true)), scim.Query{})
	wantError(t, err, 409, "uniqueness")
	w.patch(t, scim.Users, id, `{"op":"replace","path":"active","value":"False"}`)
	_, err = w.Create(t.Context(), w.actor, scim.Users, []byte(body("e2", true)), scim.Query{})
	wantError(t, err, 409, "uniqueness")
	strict := w.actor
	strict.Profile = directory.ProfileStrict
	_, err = w.Create(t.Context(), strict, scim.Users, []byte(body("e1", true)), scim.Query{})
	wantError(t, err, 409, "uniqueness")
	if gotID := w.create(t, scim.Users, body("e1", true)); gotID != id {
		t.Errorf("the reactivated user has ID %s, want %s", gotID, id)
	}
	if a := w.get(t, scim.Users, id); a.Active == nil || !*a.Active {
		t.Error("the user was not reactivated")
	}
}

// TestReplaceUser_keepsOmittedActiveAndExternalID checks that a PUT keeps active if the body omits it, and also keeps
// externalId unless the dialect is strict.
func TestReplaceUser_keepsOmittedActiveAndExternalID(t *testing.T) {
	w := newTestEnv(t)
	id := w.create(t, scim.Users,
		fmt.Sprintf(`{"schemas":[%q],"userName":"u","externalId":"e","active":false,"title":"T"}`, userURN))
	r, err := w.replace(scim.Users, id, userJSON("u"), scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	if text := string(r.Body); !strings.Contains(text, `"active":false`) ||
		!strings.Contains(text, `"externalId":"e"`) || strings.Contains(text, `"title"`) {
		t.Errorf("the user is %s", text)
	}
	repeated, err := w.replace(scim.Users, id, userJSON("u"), scim.Conditions{IfMatch: r.ETag})
	if err != nil || !repeated.NoOp || repeated.ETag != r.ETag {
		t.Errorf("repeated PUT: %+v, %v", repeated, err)
	}
	w.actor.Profile = directory.ProfileStrict
	if r, err = w.replace(scim.Users, id, userJSON("u"), scim.Conditions{}); err != nil ||
		strings.Contains(string(r.Body), "externalId") {
		t.Errorf("strict: %s, %v", r.Body, err)
	}
	_, err = w.tryPatch(scim.Users, id, `{"op":"remove","path":"active"}`, scim.Conditions{})
	wantError(t, err, 400, "mutability")
	if a := w.get(t, scim.Users, id); a.Active == nil || *a.Active {
		t.Error("removing active activated the user")
	}
}

// TestPatch_responseDependsOnSizeAndPrefer checks that a PATCH returns small groups in full and large groups without a
// body, unless the client prefers otherwise.
func TestPatch_responseDependsOnSizeAndPrefer(t *testing.T) {
	w := newTestEnv(t)
	var users []string
	for i := range 201 {
		users = append(users, w.create(t, scim.Users, userJSON(fmt.Sprintf("u%d", i))))
	}
	g := w.create(t, scim.Groups, groupJSON("g", users[:200]...))
	add, remove := `{"op":"add","path":"members","value":[{"value":"`+users[200]+`"}]}`, `{"op":"remove","path":"members[value eq \"`+users[200]+`\"]"}`
	if r := w.patch(t, scim.Groups, g, add); r.Status != 204 || r.Body != nil || r.ETag == "" || r.Location == "" {
		t.Errorf("large group: got status %d", r.Status)
	}
	if r := w.patch(t, scim.Groups, g, remove); r.Status != 200 || len(decodeBody(t, r).Members) != 200 {
		t.Errorf("group with 200 members: got status %d", r.Status)
	}
	r, err := w.tryPatch(scim.Groups, g, add, scim.Conditions{Prefer: "respond-async, return=representation"})
	if err != nil || len(decodeBody(t, r).Members) != 201 {
		t.Errorf("return=representation: %d, %v", r.Status, err)
	}
	r, err = w.tryPatch(scim.Groups, g, remove, scim.Conditions{Prefer: "return = minimal"})
	if err != nil || r.Status != 204 {
		t.Errorf("return=minimal: %d, %v", r.Status, err)
	}
	body := []byte(`{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + add + `]}`)
	r, err = w.Patch(t.Context(), w.actor, scim.Groups, g, body, scim.Query{Excluded: []string{"members"}}, scim.Conditions{})
	if err != nil || r.Status != 200 || bytes.Contains(r.Body, []byte("members")) {
		t.Errorf("without members: %d, %v", r.Status, err)
	}
	r, err = w.tryPatch(scim.Users, users[0], `{"op":"add","path":"title","value":"x"}`,
		scim.Conditions{Prefer: "return=minimal"})
	if err != nil || r.Status != 204 || r.Body != nil {
		t.Errorf("user with return=minimal: %d, %v", r.Status, err)
	}
}

// TestGroup_supportsManyMembers creates a group with 50,000 members, replaces its members, and adds a single one.
func TestGroup_supportsManyMembers(t *testing.T) {
	w := newTestEnv(t)
	const size = 50_000
	users := w.populate(t, size)
	q := scim.Query{Excluded: []string{"members"}}
	r, err := w.Create(t.Context(), w.actor, scim.Groups, []byte(groupJSON("g", users...)), q)
	if err != nil {
		t.Fatal(err)
	}
	g := decodeBody(t, r).ID
	if n := len(w.memberIDs(t, g)); n != size {
		t.Fatalf("%d members", n)
	}
	half := users[size/2:]
	if _, err = w.Replace(t.Context(), w.actor, scim.Groups, g, []byte(groupJSON("g", half...)), q,
		scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	if got := w.memberIDs(t, g); !slices.Equal(got, half) {
		t.Errorf("%d members", len(got))
	}
	w.patch(t, scim.Groups, g, `{"op":"add","path":"members","value":[{"value":"`+users[0]+`"}]}`)
	if n := len(w.memberIDs(t, g)); n != size/2+1 {
		t.Errorf("%d members", n)
	}

	// A query that would examine too many members is rejected, and the error names the indexed attributes.
	list := make([]directory.ResourceID, 24_000)
	for i := range list {
		list[i] = directory.ResourceID(users[i])
	}
	for i := range 9 {
		name := fmt.Sprintf("more %d", i)
		w.ledger.MustApply(w.org, &command.CreateGroup{
			ID: directory.ResourceID(name), Source: directory.SourceSCIM,
			Members: list,
			GroupFields: command.GroupFields{
				DisplayName: name, DisplayNameKey: name, Attributes: `{"displayName":"` + name + `"}`,
			},
		})
	}
	_, err = w.List(t.Context(), w.actor, scim.Groups, scim.Query{Filter: `members[display ew "x"]`, HasFilter: true})
	if scimErr := wantError(t, err, 400, "tooMany"); !strings.Contains(scimErr.Detail, "externalId") {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
}

func TestUnavailable(t *testing.T) {
	w := newTestEnv(t)
	id := w.create(t, scim.Users, userJSON("u"))
	w.ledger.SetUnavailable(true)
	_, getErr := w.Get(t.Context(), w.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	_, createErr := w.Create(t.Context(), w.actor, scim.Users, []byte(userJSON("v")), scim.Query{})
	_, patchErr := w.tryPatch(scim.Users, id, `{"op":"add","path":"title","value":"x"}`, scim.Conditions{})
	_, deleteErr := w.Delete(t.Context(), w.actor, scim.Users, id, scim.Conditions{})
	for _, err := range []error{getErr, createErr, patchErr, deleteErr} {
		if scimErr := wantError(t, err, 503, ""); scimErr.RetryAfter != int(fsmtest.RetryAfter.Seconds()) ||
			strings.Contains(scimErr.Detail, "test") {
			t.Errorf("%+v", scimErr)
		}
	}
}

func TestConditions(t *testing.T) {
	w := newTestEnv(t)
	id := w.create(t, scim.Users, userJSON("u"))
	r, err := w.Get(t.Context(), w.actor, scim.Users, id, scim.Query{}, scim.Conditions{})
	if err != nil {
		t.Fatal(err)
	}
	strong := strings.TrimPrefix(r.ETag, "W/")
	for header, want := range map[string]int{r.ETag: 304, strong: 304, "*": 304, `"0", ` + r.ETag: 304, `W/"0"`: 200, "": 200} {
		got, err := w.Get(t.Context(), w.actor, scim.Users, id, scim.Query{}, scim.Conditions{IfNoneMatch: header})
		if err != nil || got.Status != want || (got.Body == nil) != (want == 304) || got.ETag != r.ETag {
			t.Errorf("If-None-Match %s: %d, %v", header, got.Status, err)
		}
	}
	_, err = w.Delete(t.Context(), w.actor, scim.Users, id, scim.Conditions{IfMatch: `W/"0"`})
	if scimErr := wantError(t, err, 412, ""); !strings.HasSuffix(scimErr.Detail,
		`it is at version `+r.ETag+`, but If-Match specifies W/"0"`) {
		t.Errorf("the detail is %q", scimErr.Detail)
	}
	_, err = w.Delete(t.Context(), w.actor, scim.Users, "nobody", scim.Conditions{IfMatch: "*"})
	wantError(t, err, 404, "")
	if _, err = w.Delete(t.Context(), w.actor, scim.Users, id, scim.Conditions{IfMatch: strong}); err != nil {
		t.Error(err)
	}
}
