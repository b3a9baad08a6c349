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

const (
	takeName      = `{"op":"replace","path":"userName","value":"taken"}`
	twoPrimaries  = `"phoneNumbers":[{"value":"1","primary":true},{"value":"2","primary":true}]`
	appliedPrefix = "the deactivation was applied, but no other change: "
)

func (env *testEnv) storedUser(t *testing.T, id string) *directory.User {
	t.Helper()
	user, ok := env.currentOrganization().User(directory.ResourceID(id))
	if !ok {
		t.Fatalf("user %s not found", id)
	}
	return user
}

func TestDeactivation_appliesAlthoughTheOtherChangesAreRefused(t *testing.T) {
	for name, c := range map[string]struct {
		patch, put string
		status     int
	}{
		"a taken name":              {patch: opSetInactive + "," + takeName, status: 409},
		"an earlier invalid path":   {patch: unknownPath + "," + opSetInactive, status: 400},
		"a string for the status":   {patch: `{"op":"Replace","path":"Active","value":"False"},` + takeName, status: 409},
		"one object without a path": {patch: `{"op":"replace","value":{"active":false,"addresses":7,` + twoPrimaries + `}}`, status: 400},
		"a qualified path":          {patch: `{"op":"add","path":"` + userURN + `:active","value":[{"value":"false"}]},` + unknownPath, status: 400},
		"the schema as the path":    {patch: `{"op":"replace","path":"` + userURN + `","value":{"active":false}},` + unknownPath, status: 400},
		"a filter without a match":  {patch: opSetInactive + `,{"op":"replace","path":"emails[value co \"x\"].type","value":"work"}`, status: 400},
		"too many operations":       {patch: strings.Repeat(opSetTitle+",", 2000) + opSetInactive, status: 413},
		"two primary numbers":       {put: `{"userName":"anna","active":false,` + twoPrimaries + `}`, status: 400},
		"a PUT of a taken name":     {put: `{"userName":"taken","active":false}`, status: 409},
		"a PUT without a name":      {put: `{"active":false}`, status: 400},
		"a name in Latin-1":         {put: "{\"userName\":\"anna\",\"displayName\":\"Ren\xe9e\",\"active\":false}", status: 400},
	} {
		t.Run(name, func(t *testing.T) {
			env := newTestEnvWithRecorder(t)
			env.create(t, scim.Users, userJSON("taken"))
			anna := env.create(t, scim.Users, userJSON("anna"))
			want := directory.WithActive(env.storedUser(t, anna).Attributes.Text(), false)
			send := func() (err error) {
				if c.put != "" {
					_, err = env.replace(scim.Users, anna, c.put, scim.Conditions{})
				} else {
					_, err = env.tryPatch(scim.Users, anna, c.patch, scim.Conditions{})
				}
				return err
			}
			err := send()
			if got := scim.ToError(err); got.Status != c.status || !strings.HasPrefix(got.Detail, appliedPrefix) {
				t.Fatalf("the error is %v, want status %d", err, c.status)
			}
			if user := env.storedUser(t, anna); user.Active || user.Attributes.Text() != want {
				t.Errorf("the user is %+v", user)
			}
			rows := env.readSyncLog(t)
			applied, failed := rows[len(rows)-2], rows[len(rows)-1]
			if !applied.Changed || strings.Contains(applied.Operations, "taken") || !slices.Contains(applied.Changes, "active") {
				t.Errorf("the entry of the deactivation is %+v", applied)
			}
			if !strings.HasPrefix(failed.Detail, appliedPrefix) || failed.Name != "anna" || string(failed.ID) != anna {
				t.Errorf("the entry of the failure is %+v", failed)
			}
			version := env.storedUser(t, anna).Version
			if again := send(); again == nil || again.Error() != err.Error() || env.storedUser(t, anna).Version != version {
				t.Errorf("a repetition returned %v, or changed the user", again)
			}
		})
	}
}

func TestDeactivation_isNotGuessedFromARefusedRequest(t *testing.T) {
	env := newTestEnv(t)
	anna := env.create(t, scim.Users, userJSON("anna"))
	version := env.storedUser(t, anna).Version
	for _, operations := range []string{
		opSetTitle,
		opSetInactive + "," + opSetActive,
		`{"op":"remove","path":"active","value":false}`,
		`{"op":"test","path":"active","value":false}`,
		`{"op":"replace","path":"active","value":"maybe"}`,
		`{"op":"replace","path":"emails","value":[{"value":"a@acme.example","active":false}]}`,
	} {
		_, err := env.tryPatch(scim.Users, anna, operations+","+unknownPath, scim.Conditions{})
		if err == nil || strings.Contains(err.Error(), appliedPrefix) || env.storedUser(t, anna).Version != version {
			t.Errorf("%s: the error is %v, or the user has changed", operations, err)
		}
	}
}

func TestDeactivation_inARefusedRequestObeysIfMatch(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	env.create(t, scim.Users, userJSON("taken"))
	anna := env.create(t, scim.Users, userJSON("anna"))
	stale := scim.Conditions{IfMatch: `W/"999"`}
	wantFailed := func(err error, status int) {
		t.Helper()
		rows := env.readSyncLog(t)
		row := rows[len(rows)-1]
		if scim.ToError(err).Status != status || !env.storedUser(t, anna).Active || !row.IsFailedDeactivation() || row.Name != "anna" {
			t.Errorf("the error is %v, and the entry %+v", err, row)
		}
	}
	_, err := env.tryPatch(scim.Users, anna, opSetInactive+","+takeName, stale)
	wantFailed(err, 412)
	_, err = env.tryPatch(scim.Users, anna, opSetInactive+","+unknownPath, stale)
	wantFailed(err, 400)
	_, err = env.Delete(t.Context(), env.actor, scim.Users, anna, stale)
	wantFailed(err, 412)

	_, err = env.tryPatch(scim.Users, anna, opSetInactive+","+unknownPath, scim.IfVersion(env.storedUser(t, anna).Version))
	if err == nil || env.storedUser(t, anna).Active {
		t.Errorf("with the current version, the error is %v, or the user is active", err)
	}
}

func TestDeactivation_appliesInARefusedBulkOperation(t *testing.T) {
	env := newTestEnv(t)
	for i, operation := range []string{unknownPath, `{"op":"replace","path":"title","value":"bulkId:missing"}`} {
		id := env.create(t, scim.Users, userJSON(fmt.Sprint("user", i)))
		env.sendBulk(t, fmt.Sprintf(`{"method":"PATCH","path":"/Users/%s","data":{"Operations":[%s,%s]}}`, id, opSetInactive, operation))
		if env.storedUser(t, id).Active {
			t.Errorf("%s: the user is active", operation)
		}
	}
}

func TestDeactivation_inARefusedRequestAppliesAfterAStall(t *testing.T) {
	withStallEnv(t, func(e *stallEnv) {
		time.Sleep(time.Minute)
		e.patch(e.t, scim.Users, e.ann, opSetTitle)
		if err := e.change(scim.Users, e.ann, opSetInactive+","+unknownPath); err == nil || e.storedUser(e.t, e.ann).Active {
			e.t.Errorf("the error is %v, or the user is active", err)
		}
	})
}

func TestSyncLog_marksADeactivationThatIsInvalidItself(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	anna := env.create(t, scim.Users, userJSON("anna"))
	left := env.create(t, scim.Users, userJSON("left"))
	env.patch(t, scim.Users, left, opSetInactive)
	const invalid = `{"op":"set","path":"active","value":false}`
	for _, c := range []struct {
		id, operation string
		want          bool
	}{
		{anna, invalid, true},
		{anna, opSetActive + "," + unknownPath, false},
		{anna, `{"op":"set","value":{"Active":"False"}}`, true},
		{anna, `{"op":"set","path":"emails","value":[{"value":"a@acme.example","active":false}]}`, false},
		{left, invalid, false},
		{"nobody", opSetInactive + "," + unknownPath, false},
	} {
		_, _ = env.tryPatch(scim.Users, c.id, c.operation, scim.Conditions{})
		rows := env.readSyncLog(t)
		if row := rows[len(rows)-1]; !row.Failed() || row.IsFailedDeactivation() != c.want || c.want && string(row.ID) != anna {
			t.Errorf("%s: %+v, want a failed deactivation: %v", c.operation, row, c.want)
		}
	}
}

func TestSyncLog_neverDropsFailedDeactivations(t *testing.T) {
	env := newTestEnvWithRecorder(t)
	env.ledger.Stop(time.Now())
	anna := env.create(t, scim.Users, userJSON("anna"))
	for i := range 100 {
		operations := unknownPath
		if i == 50 {
			operations += `,{"op":"set","path":"active","value":false}`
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
		{deactivate + "," + grow(4<<10), false, false},
		{activate, true, true},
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
