package identity_test

import (
	"net/http"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/test/product/regiontest"
)

func TestReusedRecord_getsNoRoleFromTheLeaversOldImportRow(t *testing.T) {
	t.Parallel()
	c, ann := newCompany(t, withOkta), newPerson("Ann Lee", "ann@acme.example")
	row := object{"scim_id": "17", "roles": []string{"administrator"}, "resource": newOktaResource(ann)}
	runImport := func() api.ImportOutcome {
		body := toJSON(object{"organization": object{"known_as": c.Slug}, "people": []object{row}})
		request := regiontest.AdminRequest{Method: "POST", Path: "/api/v1/imports", Body: body}
		return regiontest.FetchJSON[api.ImportOutcomes](c.AdminEnv, request).People[0]
	}
	ann.user, ann.scimID = runImport().ID, "17"
	c.setActive(ann, false)
	andre := succeed(ann)
	c.hire(andre)
	c.want(directory.HoldChangedExternalID, c.account(andre))
	c.answerTruthfully(andre)

	wantDoubt := func() {
		t.Helper()
		if got, role := runImport(), c.access(andre.user).Role; !got.InDoubt || role != "member" {
			t.Errorf("the import returned %+v, and the new hire is %s", got, role)
		}
	}
	wantDoubt()
	c.Call("DELETE", "/deleted-users/"+ann.user, "", nil)
	wantDoubt()

	row["same_as"] = andre.user
	if got, role := runImport(), c.access(andre.user).Role; role != "administrator" {
		t.Errorf("with an answer, the import returned %+v, and the new hire is %s", got, role)
	}
}

func TestReusedRecord_logsTheNewHiresFailuresAfterTheLeaversErasure(t *testing.T) {
	t.Parallel()
	c, andre := reuseOwnersRecord(t)
	c.answerTruthfully(andre)
	c.Call("DELETE", "/deleted-users/"+andre.succeeds.user, "", nil)
	if got := c.sendSCIM(newPatch(andre, object{"op": "replace", "path": "active", "value": "maybe"})); got.Status != http.StatusBadRequest {
		t.Fatalf("the request got %d\n%s", got.Status, got.Body)
	}
	for _, node := range c.Nodes {
		node.Services().Recorder.Flush(t.Context())
	}
	failures := slices.Collect(c.State().SyncFailures())
	if len(failures) != 1 {
		t.Fatalf("the sync log has %d failures", len(failures))
	}
	if row := failures[0]; string(row.ID) != andre.user || row.Detail == directory.Erased {
		t.Errorf("the failure is %+v, want one about %s with its error", row, andre.user)
	}
}

// An imported user's SCIM ID is not their user ID, so nothing but the name connects the earlier entries with the new hire.
func TestReusedRecord_erasureOfTheNewHireFindsEntriesUnderTheImportedLeaver(t *testing.T) {
	t.Parallel()
	c, ann := newCompany(t, withOkta), newPerson("Ann Lee", "ann@acme.example")
	body := toJSON(object{"organization": object{"known_as": c.Slug}, "people": []object{{"scim_id": "17", "resource": newOktaResource(ann)}}})
	request := regiontest.AdminRequest{Method: "POST", Path: "/api/v1/imports", Body: body}
	ann.user, ann.scimID = regiontest.FetchJSON[api.ImportOutcomes](c.AdminEnv, request).People[0].ID, "17"
	c.setActive(ann, false)
	andre := succeed(ann)
	andre.email, andre.scimID = "andre@acme.example", ann.scimID
	c.setActive(andre, true)
	c.announce(andre)
	c.want(directory.HoldChangedExternalID, c.account(andre))
	c.answerTruthfully(andre)
	c.mustSendSCIM(scimRequest{method: "DELETE", path: "/Users/" + andre.scimID})
	c.Call("DELETE", "/deleted-users/"+andre.user, "", nil)

	var log api.SyncLog
	c.Call("GET", "/sync-log", "", &log)
	regiontest.WantTexts(t, toJSON(log), ann.email, "!"+andre.email, "!"+andre.name)
}
