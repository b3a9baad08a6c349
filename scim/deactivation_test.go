package scim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/scim"
)

const unknownPath = `{"op":"replace","path":"noSuchAttribute[","value":"x"}`

func TestSyncLog_marksFailedDeactivations(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	anna := env.create(t, scim.Users, userJSON("anna"))
	left := env.create(t, scim.Users, userJSON("left"))
	const deactivate = `{"op":"replace","path":"active","value":false}`
	env.patch(t, scim.Users, left, deactivate)
	check := func(request string, want bool) {
		t.Helper()
		rows := env.readSyncLog(t)
		row := rows[len(rows)-1]
		if !row.Failed() || row.IsFailedDeactivation() != want || want && (row.Name != "anna" || string(row.ID) != anna) {
			t.Errorf("%s: %+v, want a failed deactivation: %v", request, row, want)
		}
	}
	for _, c := range []struct {
		id, operation string
		want          bool
	}{
		{anna, deactivate, true},
		{anna, `{"op":"replace","path":"active","value":true}`, false},
		{anna, `{"op":"Replace","path":"Active","value":"False"}`, true},
		{anna, `{"op":"replace","path":"emails","value":[{"value":"a@acme.example","active":false}]}`, false},
		{anna, `{"op":"replace","value":{"active":false}}`, true},
		{left, deactivate, false},
		{anna, `{"op":"add","path":"` + userURN + `:active","value":[{"value":"false"}]}`, true},
		{"nobody", deactivate, false},
	} {
		_, _ = env.tryPatch(scim.Users, c.id, c.operation+","+unknownPath, scim.Conditions{})
		check(c.operation, c.want)
	}
	_, _ = env.replace(scim.Users, anna, fmt.Sprintf(`{"schemas":[%q],"userName":"left","active":false}`, userURN),
		scim.Conditions{})
	check("PUT with a duplicate name", true)
	_, _ = env.replace(scim.Users, anna, userJSON("left"), scim.Conditions{})
	check("PUT without active", false)
	_, _ = env.Delete(t.Context(), env.actor, scim.Users, anna, scim.Conditions{IfMatch: `W/"999"`})
	check("DELETE with a stale version", true)
	env.sendBulk(t,
		fmt.Sprintf(`{"method":"PATCH","path":"/Users/%s","data":{"Operations":[%s,%s]}}`, anna, deactivate, unknownPath))
	if rows := env.readSyncLog(t); rows[len(rows)-1].Method != directory.SyncPatch {
		t.Errorf("the last entry is not from the bulk request: %+v", rows[len(rows)-1])
	}
	check("Bulk", true)
}

func TestSyncLog_neverDropsFailedDeactivations(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	env.ledger.Stop(time.Now())
	anna := env.create(t, scim.Users, userJSON("anna"))
	for i := range 100 {
		operations := unknownPath
		if i == 50 {
			operations += `,{"op":"replace","path":"active","value":false}`
		}
		_, _ = env.tryPatch(scim.Users, anna, operations, scim.Conditions{})
	}
	if !slices.ContainsFunc(env.readSyncLog(t), func(row directory.SyncRow) bool { return row.IsFailedDeactivation() }) {
		t.Error("the failed deactivation was counted, but has no entry of its own")
	}
}

func TestPatch_deactivatesAndReactivatesAUserAtTheSizeLimit(t *testing.T) {
	env := newTestEnv(t)
	id := env.create(t, scim.Users, userJSON("anna"))
	setText := func(path string, size int) string {
		return fmt.Sprintf(`{"op":"replace","path":%q,"value":%q}`, path, strings.Repeat("x", size))
	}
	for _, path := range []string{"title", "nickName", "userType", "name.middleName"} {
		env.patch(t, scim.Users, id, setText(path, 60_000))
	}
	env.patch(t, scim.Users, id, setText("name.honorificPrefix", 1))
	user, _ := env.currentOrganization().User(directory.ResourceID(id))
	fitting := 1 + 256<<10 - user.Attributes.Len()
	env.patch(t, scim.Users, id, setText("name.honorificPrefix", fitting))

	const deactivate, activate = `{"op":"replace","path":"active","value":false}`, `{"op":"replace","path":"active","value":true}`
	grow := func(bytes int) string { return setText("name.honorificPrefix", fitting+bytes) }
	for i, step := range []struct {
		operations           string
		isAccepted, isActive bool
	}{
		{grow(1), false, true},
		{deactivate, true, false},
		{deactivate, true, false},
		{grow(1), false, false},
		{activate, true, true},
		{deactivate + "," + grow(4<<10), false, true},
		{deactivate + "," + grow(4<<10-1), true, false}, // An identity provider may also rename a user whom it removes.
		{activate + "," + grow(4<<10), false, false},
		{activate, true, true},
		{deactivate, true, false},
	} {
		if _, err := env.tryPatch(scim.Users, id, step.operations, scim.Conditions{}); !step.isAccepted {
			requireSCIMError(t, err, 413, "")
		} else if err != nil {
			t.Fatalf("step %d: %v", i, err)
		}
		if user, _ := env.currentOrganization().User(user.ID); user.Active != step.isActive {
			t.Fatalf("step %d: active is %t", i, user.Active)
		}
	}
}
