package scim_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/scim"
	"domicile/scim/schema"
	"domicile/scim/synclog"
)

// readSyncLog flushes the recorder and returns the sync log, oldest row first.
func (env *testEnv) readSyncLog(t testing.TB) []directory.SyncRow {
	t.Helper()
	env.Recorder.Flush(t.Context())
	var rows []directory.SyncRow
	for row := range env.currentOrganization().SyncLog() {
		rows = append(rows, *row)
	}
	slices.Reverse(rows)
	return rows
}

// newTestEnvWithRecorder returns a testEnv that records failures in the sync log. Its requests have a request ID and a
// client name.
func newTestEnvWithRecorder(t testing.TB) *testEnv {
	t.Helper()
	env := newTestEnv(t)
	env.Recorder = synclog.NewRecorder(env.ledger, env.Now, nil)
	env.actor.RequestID = "request-1"
	env.actor.Client = "Okta SCIM Client 1.0.0"
	return env
}

// TestSyncLog_omitsNoOpWrites checks that a write adds one row if it changes something, and that reads and
// no-op writes add none.
func TestSyncLog_omitsNoOpWrites(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	id := env.create(t, scim.Users,
		fmt.Sprintf(`{"schemas":[%q],"userName":"anna","password":"secret-1","nickName":"n","active":"True"}`, userURN))
	env.patch(t, scim.Users, id,
		`{"op":"Replace","path":"title","value":"Boss"},{"op":"replace","path":"password","value":"secret-2"}`)
	env.patch(t, scim.Users, id, `{"op":"replace","path":"title","value":"Boss"}`) // no-op
	if _, err := env.replace(scim.Users, id, userJSON("anna"), scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	g := env.create(t, scim.Groups, groupJSON("team", id))
	env.patch(t, scim.Groups, g,
		`{"op":"remove","path":"members","value":[{"value":"`+id+`"}]},{"op":"replace","path":"displayName","value":"crew"}`)
	env.list(t, scim.Users, filterQuery(`title eq "x"`))
	if _, err := env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	type row struct {
		method          directory.SyncMethod
		resource, name  string
		changes, quirks []string
		operations      string
	}
	want := []row{
		{directory.SyncPost, "User", "anna", nil, []string{"textForBoolean"}, ""},
		{
			directory.SyncPatch, "User", "anna", []string{"title"}, []string{"operationCase"},
			`[{"op":"replace","path":"title","value":"Boss"}]`,
		},
		{directory.SyncPut, "User", "anna", []string{"nickName", "title"}, nil, ""},
		{directory.SyncPost, "Group", "team", nil, nil, ""},
		{directory.SyncPatch, "Group", "crew", []string{"displayName", "members"}, []string{"removeByValue"},
			`[{"op":"remove","path":"members[value eq \"` + id + `\"]"},{"op":"replace","path":"displayName","value":"crew"}]`},
		{directory.SyncDelete, "User", "anna", nil, nil, ""},
	}
	rows := env.readSyncLog(t)
	if len(rows) != len(want) {
		t.Fatalf("%d rows: %+v", len(rows), rows)
	}
	for i, r := range rows {
		got := row{r.Method, r.Resource, r.Name, r.Changes, r.Quirks, r.Operations}
		if fmt.Sprint(got) != fmt.Sprint(want[i]) {
			t.Errorf("row %d is %+v\nwant %+v", i, got, want[i])
		}
		if r.Actor != "token:"+string(env.actor.Token) || r.Request != "request-1" ||
			r.Client != "Okta SCIM Client 1.0.0" || !r.Changed || r.Failed() {
			t.Errorf("row %d: %+v", i, r)
		}
		if strings.Contains(fmt.Sprintf("%+v", r), "secret-") {
			t.Errorf("row %d contains a password: %+v", i, r)
		}
	}
}

// TestSyncLog_listsIgnoredInput checks that unknown attributes and members are ignored and listed in the sync log, even
// if the request changes nothing else.
func TestSyncLog_listsIgnoredInput(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	id := env.create(t, scim.Users,
		fmt.Sprintf(`{"schemas":[%q],"userName":"anna","shoeSize":43,"emails":[{"value":"a@x","colour":"red"}]}`, userURN))
	env.create(t, scim.Groups, groupJSON("crew", id, "nobody"))
	long := "urn:example:params:scim:schemas:extension:somebody-else:and-a-very-long-name:2.0:User"
	env.patch(t, scim.Users, id,
		`{"op":"replace","value":{"`+long+`":{"Hat":1},"`+long+`:Hat":1,"`+userURN+`Shoe":1,"`+schema.EnterpriseURN+
			`":{"Glove":1},"EMAILS":[{"value":"a@x","Colour":1},{"value":"b@x","Colour":2}]}}`)
	env.patch(t, scim.Users, id, `{"op":"replace","value":{"hatSize":"L"}}`)
	env.patch(t, scim.Users, id, `{"op":"replace","value":{"userName":"anna"}}`)
	env.patch(t, scim.Users, id, `{"op":"add","path":"emails","value":{"type":"home","primary":true}}`)
	if _, err := env.replace(scim.Users, id,
		fmt.Sprintf(`{"schemas":[%q],"userName":"anna","emails":[{"value":"a@x"},{"value":"b@x"}],"gloveSize":"M"}`,
			userURN), scim.Conditions{}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range env.readSyncLog(t) {
		got = append(got, fmt.Sprint(r.Method, " ", r.Name, " ", r.Changed, " ", r.Ignored, " ", r.Quirks))
	}
	want := []string{
		`POST anna true [emails.colour shoeSize] [unknownAttribute]`,
		`POST crew true [members[value eq "nobody"]] [unknownMember]`,
		`PATCH anna true [emails.Colour ` + long + ` ` + long + `:Hat ` + userURN + `Shoe ` + schema.EnterpriseURN +
			`:Glove] [unknownAttribute]`,
		`PATCH anna false [hatSize] [unknownAttribute]`, `PATCH anna false [] [singleForList labelsOnly]`,
		`PUT anna false [gloveSize] [unknownAttribute]`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// TestSyncLog_recordsRejectedRequests checks that a rejected request adds a row with its redacted body, unless the
// error is unrelated to the request's content.
func TestSyncLog_recordsRejectedRequests(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	id := env.create(t, scim.Users, userJSON("anna"))
	wantRejected := func(_ scim.Response, err error) {
		t.Helper()
		if err == nil {
			t.Error("the request was accepted")
		}
	}
	wantRejected(env.Create(t.Context(), env.actor, scim.Users,
		[]byte(`{"schemas":["`+userURN+`"],"userName":"ANNA","password":"secret-1"}`), scim.Query{}))
	wantRejected(env.Create(t.Context(), env.actor, scim.Users, []byte(`{"userName":`), scim.Query{}))
	wantRejected(env.tryPatch(scim.Users, id,
		`{"op":"replace","path":"password","value":"secret-2"},{"op":"replace","path":"active","value":"perhaps"}`,
		scim.Conditions{}))
	wantRejected(env.tryPatch(scim.Users, id, `{"op":"add","path":"title","value":"x"}`, scim.Conditions{IfMatch: `W/"1"`}))
	wantRejected(env.replace(scim.Users, "nobody", userJSON("x"), scim.Conditions{}))
	wantRejected(env.Delete(t.Context(), env.actor, scim.Groups, "nobody", scim.Conditions{}))
	wantRejected(env.List(t.Context(), env.actor, scim.Users, scim.Query{Filter: `userName eq "a" or`, HasFilter: true}))
	wantRejected(env.List(t.Context(), env.actor, scim.Users, scim.Query{Filter: `password eq "secret-3"`, HasFilter: true}))
	wantRejected(env.List(t.Context(), env.actor, scim.Users, scim.Query{
		Filter: `title eq "x" "password secret-4"`, HasFilter: true,
	}))
	// This request only checks whether the user exists, so it is not logged.
	wantRejected(env.Get(t.Context(), env.actor, scim.Users, "nobody", scim.Query{}, scim.Conditions{}))
	_ = env.RecordRejection(env.actor, "POST", "/Users", &scim.Error{Status: 415, Detail: "send JSON"})
	_ = env.RecordRejection(env.actor, "HEAD", "/Users/1", &scim.Error{Status: 404, Detail: "not here"})
	_ = env.RecordRejection(env.actor, "PUT", "/Groups/1", &scim.Error{Status: 429, Detail: "slowly"})
	env.ledger.SetUnavailable(true)
	wantRejected(env.replace(scim.Users, id, userJSON("x"), scim.Conditions{}))
	env.ledger.SetUnavailable(false)

	want := []string{
		`409 uniqueness POST User//ANNA {"password":"(not kept)","schemas":["` + userURN + `"],"userName":"ANNA"}`,
		`400 invalidSyntax POST User// `,
		`400 invalidValue PATCH User/` + id + `/ {"Operations":[{"op":"replace","path":"password","value":"(not kept)"},` +
			`{"op":"replace","path":"active","value":"perhaps"}],"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"]}`,
		`412  PATCH User/` + id +
			`/anna [{"op":"add","path":"title","value":"x"}] {"Operations":[{"op":"add","path":"title","value":"x"}],` +
			`"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"]}`,
		`404  PUT User/nobody/x {"schemas":["` + userURN + `"],"userName":"x"}`,
		`404  DELETE Group/nobody/ `,
		`400 invalidFilter GET User// filter=userName eq "a" or `,
		`400 sensitive GET User//  `,
		`400 invalidFilter GET User//  `,
		`415  POST User// `,
	}
	rows := env.readSyncLog(t)[1:]
	if len(rows) != len(want) {
		t.Errorf("%d rows, want %d", len(rows), len(want))
	}
	for i, r := range rows {
		text := fmt.Sprintf("%d %s %s %s/%s/%s %s", r.Status, r.ScimType, r.Method, r.Resource, r.ID, r.Name, r.Document)
		if r.Operations != "" || strings.Contains(want[i], "GET") {
			text = fmt.Sprintf("%d %s %s %s/%s/%s %s %s", r.Status, r.ScimType, r.Method, r.Resource, r.ID, r.Name,
				r.Operations, r.Document)
		}
		if text != want[i] {
			t.Errorf("row %d is %s\nwant %s", i, text, want[i])
		}
		if r.Detail == "" || r.Changed || r.Request != "request-1" || r.Actor == "" || r.At == 0 {
			t.Errorf("row %d: %+v", i, r)
		}
		if strings.Contains(fmt.Sprintf("%+v", r), "secret-") {
			t.Errorf("row %d contains a secret: %+v", i, r)
		}
	}
}

func TestSyncLog_recordsEachBulkOperation(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	env.sendBulk(t,
		bulkPostJSON("Users", "a", userJSON("anna")),
		bulkPostJSON("Users", "b", `{"schemas":["`+userURN+`"],"userName":"Anna","password":"secret-1"}`),
		`{"method":"PATCH","path":"/Users/bulkId:a","data":{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[{"op":"add","path":"title","value":"T"}]}}`,
		`{"method":"DELETE","path":"/Printers/1"}`,
	)
	var got []string
	for _, r := range env.readSyncLog(t) {
		got = append(got, fmt.Sprintf("%s %s %s %d", r.Method, r.Resource, r.Name, r.Status))
		if text := fmt.Sprintf("%+v", r); strings.Contains(text, "secret-") {
			t.Error(text)
		}
	}
	slices.Sort(got)
	if want := []string{
		"DELETE   404", "PATCH User anna 0", "POST User Anna 409", "POST User anna 0",
	}; !slices.Equal(got, want) {
		t.Errorf("rows %q", got)
	}
}

// TestDryRun checks that a dry run returns the same response as the real request, reports its effects, and changes
// nothing.
func TestDryRun(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	a := env.create(t, scim.Users, userJSON("anna"))
	b := env.create(t, scim.Users, userJSON("bert"))
	g := env.create(t, scim.Groups, groupJSON("team", a))
	before, seq := len(env.readSyncLog(t)), env.ledger.FSM.View().Seq()
	patchBody := func(operations string) string {
		return `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[` + operations + `]}`
	}
	for name, c := range map[string]struct {
		request api.ScimTrial
		status  int
		body    string // substring of the response body
		effects string
	}{
		"create": {
			api.ScimTrial{Method: "POST", Path: "/Users", Body: []byte(userJSON("new"))}, 201, `"userName":"new"`,
			"POST User/new true [] [] []",
		},
		"duplicate name": {api.ScimTrial{Method: "POST", Path: "Users", Body: []byte(userJSON("ANNA"))}, 409, "uniqueness", ""},
		"patch": {api.ScimTrial{
			Method: "PATCH", Path: "/Users/" + a, Body: []byte(patchBody(`{"op":"Add","path":"title","value":"T"}`)),
		}, 200, `"title":"T"`,
			"PATCH User/anna true [title] [] []"},
		"no-op": {
			api.ScimTrial{
				Method: "PATCH", Path: "/Users/" + a, Body: []byte(patchBody(`{"op":"add","path":"active","value":true}`)),
			}, 200, "anna", "",
		},
		"members": {
			api.ScimTrial{Method: "PUT", Path: "/Groups/" + g, Body: []byte(groupJSON("crew", b))},
			200,
			b,
			"PUT Group/crew true [displayName members] [" + b + "] [" + a + "]",
		},
		"delete":    {api.ScimTrial{Method: "DELETE", Path: "/Users/" + a}, 204, "", "DELETE User/anna true [] [] []"},
		"stale":     {api.ScimTrial{Method: "DELETE", Path: "/Users/" + a, IfMatch: `W/"0"`}, 412, "If-Match", ""},
		"not found": {api.ScimTrial{Method: "GET", Path: "/Users/nobody"}, 404, "nobody", ""},
		"list": {
			api.ScimTrial{Method: "GET", Path: "/Users?" + filterQuery(`userName eq "bert"`)}, 200, `"totalResults":1`, "",
		},
		"root": {api.ScimTrial{Method: "GET", Path: "/"}, 200, `"totalResults":3`, ""},
		"search": {
			api.ScimTrial{Method: "POST", Path: "/.search", Body: []byte(`{"filter":"displayName eq \"team\""}`)}, 200,
			`"totalResults":1`, "",
		},
		"unknown endpoint": {api.ScimTrial{Method: "GET", Path: "/Printers"}, 404, "Printers", ""},
		"method":           {api.ScimTrial{Method: "DELETE", Path: "/Users"}, 405, "DELETE", ""},
		"query":            {api.ScimTrial{Method: "GET", Path: "/Users?count=x"}, 400, "count", ""},
		"bulk": {api.ScimTrial{
			Method: "POST", Path: "/Bulk",
			Body: fmt.Appendf(nil, `{"schemas":[%q],"Operations":[%s,%s]}`, scim.BulkRequestURN,
				bulkPostJSON("Users", "n", userJSON("new")), bulkPostJSON("Groups", "h", groupJSON("h", "bulkId:n"))),
		}, 200,
			`"201"`, "POST User/new true [] [] [] POST Group/h true [] [*] []"},
	} {
		got, err := env.DryRun(t.Context(), api.Call{Organization: string(env.org)}, c.request)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var effects []string
		for _, f := range got.Effects {
			added := fmt.Sprint(f.Added)
			if name == "bulk" && len(f.Added) == 1 {
				added = "[*]" // mask the random ID
			}
			effects = append(effects,
				fmt.Sprintf("%s %s/%s %t %v %s %v", f.Method, f.Resource, f.Name, f.Changed, f.Attributes, added, f.Removed))
		}
		if got.Status != c.status || !strings.Contains(string(got.Body), c.body) || strings.Join(effects, " ") != c.effects {
			t.Errorf("%s: %d %s\n%q", name, got.Status, got.Body, effects)
		}
	}
	if len(env.readSyncLog(t)) != before || env.ledger.FSM.View().Seq() != seq {
		t.Error("a dry run changed the ledger or the sync log")
	}
	if _, err := env.DryRun(t.Context(), api.Call{Organization: "nowhere"},
		api.ScimTrial{Method: "GET"}); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("an unknown organization: %v", err)
	}
}

// TestReplay checks which rows of the sync log can be replayed, and what each replay returns.
func TestReplay(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	id := env.create(t, scim.Users, userJSON("anna"))
	env.patch(t, scim.Users, id, `{"op":"Replace","path":"title","value":"A"}`)
	_, _ = env.Create(t.Context(), env.actor, scim.Users, []byte(userJSON("Anna")), scim.Query{})
	_, _ = env.List(t.Context(), env.actor, scim.Users, scim.Query{
		Filter: `userName zz "&="`, HasFilter: true, SortBy: "title",
	})
	_, _ = env.tryPatch(scim.Users, id, `{"op":"replace","path":"title","value":"B"}`, scim.Conditions{IfMatch: `W/"0"`})
	_, _ = env.replace(scim.Users, id, userJSON("berta"), scim.Conditions{})
	_, _ = env.Delete(t.Context(), env.actor, scim.Users, id, scim.Conditions{})
	env.ledger.MustApply(env.org, &command.AppendSyncLog{Rows: []directory.SyncRow{
		{SyncNote: directory.SyncNote{Method: directory.SyncRename}},
		{Resource: "User", SyncNote: directory.SyncNote{Method: directory.SyncPut}},
		{Resource: "User", SyncNote: directory.SyncNote{Method: directory.SyncGet}},
		{
			Resource: "User", ID: "1",
			SyncNote: directory.SyncNote{Method: directory.SyncPatch, Operations: `[{"op":"add","path":"title","value":"…`},
		},
	}})
	want := []string{
		"POST 201", "PATCH 404", "PUT 404", "DELETE 404", "POST 201", "GET 400", "PATCH invalid", "rename invalid",
		"PUT invalid", "GET invalid", "PATCH invalid",
	}
	var got []string
	for _, row := range env.readSyncLog(t) {
		r, err := env.Replay(t.Context(), api.Call{
			Organization: string(env.org), ID: directory.FormatPair(row.Seq, row.Ordinal),
		}, api.None{})
		text := fmt.Sprintf("%s %d", row.Method, r.Status)
		if err != nil {
			text = row.Method.String() + " " + directory.KindOf(err).String()
		}
		if r.Body != nil && !json.Valid(r.Body) {
			t.Errorf("%s: %s", text, r.Body)
		}
		got = append(got, text)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if _, err := env.Replay(t.Context(), api.Call{Organization: string(env.org), ID: directory.FormatPair(1<<40, 0)},
		api.None{}); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("replaying a missing row: %v", err)
	}
}
